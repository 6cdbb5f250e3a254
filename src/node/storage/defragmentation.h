// Defragmentation: decides when a DefragPass runs, and runs it in slices between the main worker's
// clients (`activedefrag`). While the memory of the process is short (memory_guard.h), it runs
// whatever the settings say, because nothing else turns deleted data into room for new ones.
//
// Vocabulary   *Waste* is the free room in pages that the allocator cannot give back because they
//              are partly in use. The *effort* is the share of the main worker's time, in per cent.
// Invariants   Nothing moves while a snapshot is being taken: its walk has pointers into values.
// Threads      The main worker's. The figures: alone on the node.
#pragma once

#include <optional>

#include "data/store/defrag_pass.h"
#include "node/node.h"

namespace banyan::node {

// The effort that the allocator's figures call for; 0: none. `limit` is maxmemory.
int defrag_effort(const config::Memory& settings, const ProcessStats& memory, std::int64_t limit);

class Defragmentation {
 public:
  explicit Defragmentation(Node& node) : node_(node), mover_(node.env().block_mover()) {}

  void tick();
  void stop();

  int effort() const { return effort_; }
  std::string info_lines() const;
  void reset_statistics();

 private:
  bool must_wait() const;
  bool is_needed_for_budget(const ProcessStats& memory) const;
  void look();
  void run_slice();
  void end_pass();
  Duration running_for() const;

  Node& node_;
  BlockMover* const mover_;  // null: the allocator does not support it
  std::optional<store::DefragPass> pass_;
  int effort_ = 0;
  bool is_for_budget_ = false;  // the pass goes on to its end even with `activedefrag no`
  Instant began_{}, next_look_{};
  std::uint64_t waste_before_ = 0;  // when the pass began
  // Passes that achieve little are repeated only for more waste than they left, or after a while.
  int futile_passes_ = 0;
  std::uint64_t futile_waste_ = 0;
  Instant futile_until_{};
  TimerId next_slice_ = TimerId::none;
  store::DefragPass::KeyCounts keys_;
  Duration total_{};
};

}  // namespace banyan::node
