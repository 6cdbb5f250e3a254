// Checksums: detects that the disk has changed the bytes of a volume of the journal (shelf.h).
//
// How it works Each block of 4 KB has a checksum that stays in memory. A reader names the bytes
//              that it needs, and only their blocks are checked. The system may read a block from
//              the disk again at any time, so a check counts only for one *round*, which the owner
//              keeps as short as a turn of its loop.
// Cost         A thousandth of the volume in memory. Nothing is checked before enable().
// Threads      None, but compute() may run on another thread.
// Failure      Damage ends the process (decision 0028).
#pragma once

#include <functional>
#include <memory>
#include <vector>

#include "base/bytes.h"

namespace banyan::active {

class Checksums {
 public:
  static constexpr std::size_t kBlockBytes = 4096;
  static std::size_t memory_for(std::size_t bytes) { return bytes / kBlockBytes * sizeof(Sum); }

  // What all volumes of a shelf have in common.
  struct Shared {
    std::uint64_t round = 0;
    std::function<void()> on_damage{};  // should end the process; if it returns, a CHECK fails
  };
  explicit Checksums(std::shared_ptr<const Shared> shared) : shared_(std::move(shared)) {}

  // Nobody may change `all` afterwards. The call does nothing once the checks are enabled.
  void compute(Bytes all);
  void enable() { is_enabled_ = true; }  // after compute()
  // Returns `part` if it is intact, or lies outside the volume.
  Bytes check(Bytes part) const {
    if (is_enabled_) check_blocks(part);
    return part;
  }

 private:
  using Sum = std::uint32_t;

  Sum sum_of(std::size_t block) const;
  void check_blocks(Bytes part) const;

  const std::shared_ptr<const Shared> shared_;
  bool is_enabled_ = false;
  Bytes all_;
  std::vector<Sum> sums_;
  mutable std::vector<bool> is_checked_;  // by block, in `round_`
  mutable std::uint64_t round_ = 0;
};

}  // namespace banyan::active
