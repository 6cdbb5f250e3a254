// HistoryFollower: a replica without data that records a node's log in a history.
//
// Invariants   What it records has no gaps: after a lost connection it continues where it was. A
//              node that cannot (see is_lost()) has lost a part of its own log.
// Threads      The loop's, which is that of all that record in one History.
#pragma once

#include <functional>

#include "resp/request_parser.h"
#include "sim/history/history.h"
#include "sim/history/wire.h"

namespace banyan::sim {

class HistoryFollower final : public Wire {
 public:
  using Wire::Wire;

  void start(const Address& to);
  // From now on the log goes there.
  void record_in(History* history) {
    history_ = history;
    is_lost_ = false;
  }

  bool is_in_stream() const { return state_ == State::stream; }
  bool is_lost() const { return is_lost_; }
  std::int64_t offset() const { return offset_; }
  // The text of the last PUBLISH to the channel "follower": how others learn how far it is.
  const std::string& last_sign() const { return last_sign_; }

 private:
  enum class State : std::uint8_t { idle, greeting, length, payload, stream };

  void on_bytes(Bytes bytes) override;
  void on_end() override;
  void connect_again();
  void beat();
  bool take_line();
  bool take_payload();
  bool take_commands();
  void on_line(Bytes line);
  void on_command(const std::vector<Bytes>& words);
  void acknowledge();

  Address to_;
  State state_ = State::idle;
  History* history_ = nullptr;
  std::string unread_, id_ = "?", mark_;
  std::size_t payload_ = 0;  // bytes still to come
  std::int64_t offset_ = -1;
  bool is_lost_ = false;
  resp::RequestParser parser_;
  unsigned database_ = 0;
  std::optional<std::vector<Words>> block_;  // since MULTI
  unsigned block_database_ = 0;              // there
  std::string last_sign_;
};

}  // namespace banyan::sim
