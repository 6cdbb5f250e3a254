// ZooKeeperStore: a Store in ZooKeeper, for any number of dashboards.
//
// How it works  The node /banyan/NAME holds all records as one text. /banyan/NAME/leader is an
//               ephemeral node of the leader and contains the address of its page. Every dashboard
//               polls both nodes five times a second, and tries to create the leader's node when it
//               is gone. With ZooKeeper's default settings a session lasts at least 4 s. For a
//               faster failover, the leader rewrites its node regularly, and the others remove the
//               node when it has not changed for kLease.
// Vocabulary    A new leader writes the records once as they are, so that no write of its
//               predecessor can follow. It is then *fenced*.
// Invariants    Each write names the version that it replaces. A dashboard that cannot write the
//               records does not keep the leader's node from the others. Versions can decrease,
//               because ZooKeeper can be restored from a backup.
// Threads       The event loop's thread.
// Failure       trouble() names the server and what is wrong with it.
#pragma once

#include <deque>

#include "programs/dashboard/store/jodis_nodes.h"
#include "programs/dashboard/store/store.h"
#include "programs/dashboard/store/troubles.h"
#include "programs/dashboard/store/zookeeper.h"

namespace banyan::dashboard {

class ZooKeeperStore final : public Store {
 public:
  static constexpr Duration kInterval = 200ms, kRenewal = 300ms, kLease = 1800ms;
  static constexpr Duration kFencePause = 1s;  // after a refusal

  // `page` is the address at which the other dashboards reach this one.
  ZooKeeperStore(Loop& loop, const StorePlace& place, std::string page, StoreLog log);
  ~ZooKeeperStore() override;

  bool leads() const override { return is_fenced_ && loop_.now() < lease_end_; }
  std::string leader() const override { return leader_; }
  std::string trouble() const override { return troubles_.text(); }
  PastTrouble last_trouble() const override { return troubles_.last(); }
  const Records& records() const override { return records_; }
  void write(std::vector<Change> changes, OnDone on_done) override;
  void publish_proxies(const std::vector<std::string>& running) override;

 private:
  using Task = Troubles::Task;
  using Code = ZooKeeper::Code;
  using Reply = ZooKeeper::Reply;
  struct Waiting {
    std::vector<Change> changes;
    OnDone on_done;
  };

  void look();
  void look_at_records();
  void create_records();
  void take_records(const Reply& reply);
  void end_look(const std::string& failure);
  void check_leadership();
  void take_node();
  void renew();
  void fence();
  void report_changes();
  void send_next();
  Result<> check_write(const Result<Reply>& reply, Task on_refusal);
  void end_write(Result<> done);

  Loop& loop_;
  ZooKeeper client_;
  const std::string path_, leader_path_, page_;
  Troubles troubles_;
  JodisNodes proxies_;
  TimerId timer_ = TimerId::none;

  Records records_;
  std::string text_;           // the data of the records' node
  std::int32_t version_ = -1;  // of that node; -1: it has never been read
  std::int64_t changed_ = 0;   // its zxid
  bool must_read_ = true;      // the text may differ even if version and zxid do not

  std::string leader_;
  std::optional<std::int64_t> leading_;  // the owner of the leader's node; 0: it is not ephemeral
  std::int32_t beat_ = 0;                // the version of that node
  bool is_fenced_ = false;
  Instant lease_end_{}, renewed_{}, beaten_{}, next_fence_{};
  bool was_leading_ = false, has_news_ = false;
  std::deque<Waiting> writes_;  // the first one is under way
};

// Returns the records as the text of a node. If that would be longer than `size_max`, the oldest
// activity is removed.
std::string write_records_within(std::size_t size_max, Records& records);

}  // namespace banyan::dashboard
