// ColdReads: some records that are read at the same time.
//
// Threads   Its owner's.
// Failure   Each record has its own error.
#pragma once

#include <vector>

#include "base/env.h"
#include "data/store/cold_read.h"

namespace banyan::node {

class ColdReads : public std::enable_shared_from_this<ColdReads> {
 public:
  // Requires at least one record. At most `width` of them are being read at a time.
  static std::shared_ptr<ColdReads> make(Env& env, std::vector<store::ColdRead> reads,
                                         std::size_t width) {
    return std::make_shared<ColdReads>(env, std::move(reads), width);
  }
  ColdReads(Env& env, std::vector<store::ColdRead> reads, std::size_t width);

  // One of these three functions begins the reading.
  // The caller's loop reads, and `on_end` runs on a later turn of it.
  void start(Loop& loop, std::move_only_function<void(ColdReads&)> on_end = nullptr);
  // For records that are close together in one segment, and not in a buffer: a thread reads them
  // with one call, and then gives the main loop a turn.
  void start_together();
  // For a caller that cannot return to its loop, and calls finish() instead.
  void start_threads();
  // It reads what no thread has taken yet, so it never depends on one that has not begun, which in
  // a simulation would never run. Then it blocks until the others have ended.
  void finish();

  bool is_done() const { return unfinished_ == 0; }
  // Requires is_done().
  std::vector<store::ColdRead>& reads() { return reads_; }

 private:
  void start_next(Loop& loop);
  void on_part(Loop& loop);
  void work(std::size_t count);
  void read_together();

  Env& env_;
  std::vector<store::ColdRead> reads_;
  const std::size_t width_;
  std::atomic<std::uint32_t> next_ = 0, unfinished_;
  std::move_only_function<void(ColdReads&)> on_end_;
};

}  // namespace banyan::node
