// HotKeyLink: keeps those values in the memory of a replica that its primary's clients are using,
// so that a failover does not start with the wrong ones on disk.
//
// How it works The replica goes round its primary's keys with REPLCONF HOT, on a connection of its
//              own. The replication stream is not used, because reads would then fill the backlog
//              and the append-only file.
// Cost         Nothing while no value is on disk. Otherwise the primary looks at up to 200,000 keys
//              a second. One round brings at most half of the memory limit back from the disk.
// Threads      The main worker's.
// Failure      After an error, it logs the cause once, and asks again a minute later. Redis and
//              Valkey refuse the question.
#pragma once

#include "client/transport/connection.h"
#include "node/node.h"
#include "protocols/replication/replica_link.h"

namespace banyan::node {

// REPLCONF HOT database cursor. The reply has the next database and cursor, which are both 0 at the
// end of a round, and then some keys of this database.
Result<> list_hot_keys(commands::Call& call);

class HotKeyLink final : client::ConnectionHandler {
 public:
  HotKeyLink(Node& node, const replication::ReplicaLink& link) : node_(node), link_(link) {}
  ~HotKeyLink() { close(); }
  HotKeyLink(const HotKeyLink&) = delete;
  HotKeyLink& operator=(const HotKeyLink&) = delete;

  void tick();

 private:
  static constexpr Duration kPause = 10ms, kRoundPause = 2s, kIdlePause = 10s, kErrorPause = 1min;

  void on_failed(const Error& cause) override { give_up(cause.text(), kRoundPause); }
  void on_closed(const Error& cause) override { give_up(cause.text(), kRoundPause); }
  void ask();
  void on_reply(const resp::Value& reply);
  void ask_later(Duration pause);
  void give_up(Bytes why, Duration pause);
  void close();

  Node& node_;
  const replication::ReplicaLink& link_;
  std::unique_ptr<client::Connection> connection_;
  replication::Address primary_;
  std::int64_t database_ = 0, cursor_ = 0;
  std::int64_t round_keys_ = 0, round_bytes_ = 0;
  std::uint64_t closings_ = 0;
  TimerId timer_ = TimerId::none;
  Instant asked_at_{}, next_attempt_{};
  bool has_logged_ = false;
};

}  // namespace banyan::node
