// ZooKeeperStore: a Store in ZooKeeper, for any number of dashboards.
//
// How it works  /banyan/NAME has all records as one text; /banyan/NAME/leader is an ephemeral node
//               of the leader, with the address of its page. All look five times a second whether
//               either has changed, and make the second when it is gone. A session lasts 4 s at
//               least as ZooKeeper is set up, so the leader writes its node again and again, and
//               the others remove it when it has stayed the same for kLease.
// Invariants    Each write names the version that it replaces. A new leader writes the records once
//               as they are, so that no write of its predecessor can follow.
//               /jodis/NAME has a node for each proxy that runs, as Codis's clients for Java look
//               for them. These nodes stay without a dashboard. Only those that a dashboard has
//               made are removed, and none while no proxy is known to run.
// Threads       The loop's.
// Failure       trouble() names the server and what is wrong with it.
#pragma once

#include <deque>

#include "programs/dashboard/store/store.h"
#include "programs/dashboard/store/zookeeper.h"

namespace banyan::dashboard {

class ZooKeeperStore final : public Store {
 public:
  static constexpr Duration kInterval = 200ms, kRenewal = 300ms, kLease = 1800ms;

  // `page`: where the other dashboards reach this one.
  ZooKeeperStore(Loop& loop, std::vector<Address> servers, const std::string& name,
                 std::string page);
  ~ZooKeeperStore() override;

  bool leads() const override { return is_fenced_ && loop_.now() < lease_end_; }
  std::string leader() const override { return leader_; }
  std::string trouble() const override { return trouble_; }
  const Records& records() const override { return records_; }
  void write(std::vector<Change> changes, OnDone on_done) override;
  void tell_proxies(const std::vector<std::string>& running) override;

 private:
  struct Waiting {
    std::vector<Change> changes;
    OnDone on_done;
  };

  void make_paths();
  void look();
  void look_at_records();
  void take_records(const ZooKeeper::Reply& reply);
  void judge_leader();
  void renew();
  void end_look();
  void tell_news();
  void send_next();
  void end_write(Result<> done);

  Loop& loop_;
  ZooKeeper client_;
  const std::string path_, proxies_path_, page_;
  TimerId timer_ = TimerId::none;
  Records records_;
  std::string text_, trouble_ = "ZooKeeper has not answered yet", leader_;
  std::int32_t version_ = -1;  // of the records; -1: they must be read
  std::int64_t leading_ = 0;   // the session of the leader; 0: none leads
  bool is_fenced_ = false;     // no earlier leader can write
  std::int32_t beat_ = 0;      // the version of the leader's node
  Instant lease_end_{}, renewed_{}, beaten_{};
  bool was_leading_ = false, has_news_ = false;
  std::deque<Waiting> writes_;  // the first one is under way
};

// As the text of a node. If it is longer than `size_max`, the oldest activity is removed.
std::string write_records_within(std::size_t size_max, Records& records);

}  // namespace banyan::dashboard
