// EtcdStore: a Store in etcd 3, for any number of dashboards.
//
// The store uses etcd's JSON gateway, because gRPC would need a large library. It polls, because a
// watch would have to be repaired after each error.
//
// How it works  Each dashboard has a lease, which expires when its process ends. The leader holds
//               the key /NAME/leader, which is attached to its lease and contains the address of
//               its page. Every dashboard polls that key and the changed records five times a
//               second, and tries to create the key when it is gone. No request names a past
//               revision, so compaction does not affect the requests.
// Vocabulary    The *fence* is the revision of the leader's key. Every write is a transaction that
//               compares it.
// Invariants    A write of this dashboard is visible in its records at once. This dashboard is the
//               leader from when it has read all records after obtaining its fence until its lease
//               may have expired by its own clock. After a write with an unknown outcome, it
//               rewrites its key, so that the fence of that write is no longer valid. Revisions can
//               decrease, because etcd can be restored from a backup.
// Threads       The event loop's thread.
// Failure       trouble() names the server and what is wrong with it.
#pragma once

#include <deque>

#include "base/base64.h"
#include "programs/dashboard/store/etcd.h"
#include "programs/dashboard/store/store.h"
#include "programs/dashboard/store/troubles.h"

namespace banyan::dashboard {

class EtcdStore final : public Store {
 public:
  static constexpr Duration kInterval = 200ms, kRenewal = 500ms;
  static constexpr Duration kRequestTimeout = 1s, kFullReadTimeout = 3s;
  static constexpr std::int64_t kLeaseSeconds = 2;  // the minimum with etcd's default settings
  static constexpr int kIdleRenewalsMax = 8;        // renewals of a lease whose holder cannot lead
  static constexpr Duration kOrphanAge = 5s;  // age at which a key without a lease is taken over

  // `page` is the address at which the other dashboards reach this one.
  EtcdStore(Loop& loop, std::unique_ptr<HttpClient> http, const StorePlace& place, std::string page,
            StoreLog log);
  ~EtcdStore() override;

  bool leads() const override { return fence_ != 0 && loop_.now() < lease_end_; }
  std::string leader() const override { return holder_.page; }
  std::string trouble() const override { return troubles_.text(); }
  PastTrouble last_trouble() const override { return troubles_.last(); }
  const Records& records() const override { return records_; }
  void write(std::vector<Change> changes, OnDone on_done) override;

 private:
  using Task = Troubles::Task;
  struct Holder {  // the leader's key; `revision` is 0 if it does not exist
    std::string page = {};
    std::int64_t lease = 0, revision = 0;
  };
  struct Waiting {
    std::vector<Change> changes;
    OnDone on_done;
  };

  void look();
  void end_look(const Result<resp::Value>& reply, bool is_all);
  bool merge(const resp::Value& reply, bool is_all);
  void check_leadership(bool has_read_all);
  void take_key();
  void give_up_fence();
  void keep_lease();
  void take_lease(const resp::Value& lease, Instant asked);
  void send_next();
  Result<> check_write(const Result<resp::Value>& reply);
  void end_write(Result<> done);
  std::string key(Bytes name) const { return to_base64(prefix_ + std::string(name)); }

  Loop& loop_;
  Etcd etcd_;
  const std::string prefix_, page_;
  Troubles troubles_;
  TimerId look_timer_ = TimerId::none, lease_timer_ = TimerId::none;

  Records records_;
  std::string cluster_;        // the ID of the etcd cluster that holds the records
  std::int64_t revision_ = 0;  // the revision of `records_`; 0: never read
  bool needs_all_ = true;      // the next look() reads all records, not only the changed ones
  bool has_written_ = false;   // since look() sent its request, whose reply may be stale
  Instant answered_{};         // when look() last got a reply
  Holder holder_;
  Instant held_since_{}, next_election_{};

  std::int64_t lease_ = 0;
  Instant lease_end_{};
  int idle_renewals_ = 0;
  std::int64_t fence_ = 0;                       // 0: this dashboard is not the leader
  std::int64_t spent_fence_ = 0;                 // a fence that must not be used again
  bool was_leading_ = false, has_news_ = false;  // for on_change

  std::deque<Waiting> writes_;  // the first one is under way
};

}  // namespace banyan::dashboard
