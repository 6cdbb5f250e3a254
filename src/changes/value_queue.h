// ValueQueue: reads the values of keys from one primary, and keeps them until its stream has
// reached the offsets at which they were read.
//
// Invariants   The stream must not advance while is_reading(), or it could pass these offsets.
//              Every key that is added comes back: from take_due() or take_all(), or as refused.
// Threads      The loop's.
// Failure      It tries again after a pause, and tells trouble() meanwhile.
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
    std::function<void(const WantedKey& wanted, Bytes error)> on_refused;  // for good
  };
  ValueQueue(Loop& loop, const client::Login& login, const UnsureKeys& unsure,
             ValueReading::Manner manner, Listener listener);

  void add(WantedKey wanted) { waiting_.push_back(std::move(wanted)); }
  // Begins the next reading, if it is time for one.
  void go_on(const Address& primary);
  // The next value that was read at `offset` or before.
  std::optional<ReadValue> take_due(std::int64_t offset);
  // What has been read may be of another history now.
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
  ValueReading::Manner manner_;
  const Listener listener_;
  ServerLine line_;
  std::deque<WantedKey> waiting_;
  std::optional<ValueReading> reading_;
  std::size_t reading_count_ = 0;
  std::deque<ReadValue> read_;
  std::size_t read_bytes_ = 0;
  std::size_t piece_ = kFirstPiece;  // keys that are asked for at once
  Instant asked_at_{}, next_at_{};
  std::string trouble_;
};

}  // namespace banyan::changes
