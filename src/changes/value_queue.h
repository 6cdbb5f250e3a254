// ValueQueue: reads the values of keys from one primary, and keeps them until its stream has
// reached the offsets at which they were read.
//
// Invariants   The stream must not advance while is_reading() is true, because it could pass these
//              offsets. Every added key is eventually returned by take_due() or take_all(), or
//              reported as refused.
// Threads      The loop's thread.
// Failure      The queue retries after a pause, and trouble() reports the reason in the meantime.
#pragma once

#include <deque>

#include "changes/unsure_keys.h"
#include "changes/value_reading.h"

namespace banyan::changes {

class ValueQueue {
 public:
  struct Listener {
    std::function<void()> on_step;
    std::function<void(WantedKey wanted)> on_elsewhere;  // the server has redirected the request
    // The server has refused the request permanently.
    std::function<void(const WantedKey& wanted, Bytes error)> on_refused;
  };
  ValueQueue(Loop& loop, const client::Login& login, const UnsureKeys& unsure,
             ValueReading::Mode mode, Listener listener);

  void add(WantedKey wanted) { waiting_.push_back(std::move(wanted)); }
  // Starts the next read if one is due.
  void go_on(const Address& primary);
  // Returns the next value that was read at or before `offset`.
  std::optional<ReadValue> take_due(std::int64_t offset);
  // Discards the values that were read and queues their keys again, because the values may belong
  // to another history.
  void start_again();
  std::deque<WantedKey> take_all();

  bool is_reading() const { return line_.is_busy(); }
  std::size_t count_unread() const { return waiting_.size(); }
  std::size_t size() const { return waiting_.size() + reading_count_ + read_.size(); }
  std::optional<std::int64_t> next_offset() const;
  const std::string& trouble() const { return trouble_; }

 private:
  static constexpr std::size_t kFirstPiece = 16;

  void on_replies(Result<Replies> replies);
  void take(ReadValue value, bool had_transactions, std::vector<WantedKey>& again);
  void wait_first(std::vector<WantedKey> keys);

  Loop& loop_;
  const UnsureKeys& unsure_;
  ValueReading::Mode mode_;
  const Listener listener_;
  ServerLine line_;
  std::deque<WantedKey> waiting_;
  std::optional<ValueReading> reading_;
  std::size_t reading_count_ = 0;
  std::deque<ReadValue> read_;
  std::size_t read_bytes_ = 0;
  std::size_t piece_ = kFirstPiece;  // the number of keys that are requested at once
  Instant asked_at_{}, next_at_{};
  std::string trouble_;
};

}  // namespace banyan::changes
