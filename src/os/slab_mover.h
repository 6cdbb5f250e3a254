// SlabMover: the BlockMover for jemalloc, which keeps blocks of less than 16 KiB in *slabs*, runs
// of pages for one size class. The slabs of one class in one arena are a *bin*.
//
// How it works jemalloc fills one slab of a bin completely before it turns to the next. So if every
//              block of a slab with gaps is allocated anew, some slabs end up full and the others
//              empty. A block stays in its arena, so moving never takes more pages.
// Threads      One thread at a time.
#pragma once

#include <array>
#include <memory>

#include "base/block_mover.h"

namespace banyan::os {

class SlabMover final : public BlockMover {
 public:
  // Returns null if the program does not use a jemalloc that reports on its slabs.
  static std::unique_ptr<SlabMover> make();

 private:
  void* move(void* block) override;

  // The names of two mallctl() calls, translated once.
  std::array<std::size_t, 3> utilization_{};
  std::array<std::size_t, 2> arena_{};
};

}  // namespace banyan::os
