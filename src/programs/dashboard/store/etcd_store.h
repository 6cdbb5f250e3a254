// EtcdStore: a Store in etcd 3, for any number of dashboards.
//
// How it works  Each dashboard has a lease, which ends with its process. The leader has the key
//               /NAME/leader, which hangs on its lease; the value is the address of its page. All
//               look for that key five times a second, together with the records that have changed,
//               and take it when it is gone. No request names a past revision, so compaction does
//               not affect them.
// Vocabulary    The *fence* is the revision of the leader's key. Every write is a transaction that
//               compares it.
// Invariants    What this dashboard has written is in its records at once.
//               This dashboard leads from the time when it has read all records behind its fence
//               until its lease may have run out by its own clock. After a write that may still be
//               carried out, it writes its key anew, so that the fence of that write does not hold
//               any more. Revisions can go back, because etcd can be restored from a backup.
// Threads       The loop's.
// Failure       trouble() names the server and what is wrong with it.
#pragma once

#include <deque>

#include "programs/dashboard/store/etcd.h"
#include "programs/dashboard/store/store.h"
#include "programs/dashboard/store/troubles.h"

namespace banyan::dashboard {

class EtcdStore final : public Store {
 public:
  static constexpr Duration kInterval = 200ms, kRenewal = 500ms;
  static constexpr Duration kPatience = 1s, kPatienceForAll = 3s;
  static constexpr std::int64_t kLeaseSeconds = 2;  // etcd grants no less as it is set up
  static constexpr int kIdleRenewalsMax = 8;        // of a lease whose key is of no use
  static constexpr Duration kOrphanAge = 5s;        // a leader's key without a lease is then taken

  // `page`: where the other dashboards reach this one.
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
  struct Holder {  // what the leader's key says; without a revision there is none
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
  void judge_leader(bool has_read_all);
  void take_key();
  void give_up_fence();
  void keep_lease();
  void take_lease(const resp::Value& lease, Instant asked);
  void send_next();
  Result<> judge_write(const Result<resp::Value>& reply);
  void end_write(Result<> done);
  std::string key(Bytes name) const { return to_base64(prefix_ + std::string(name)); }

  Loop& loop_;
  Etcd etcd_;
  const std::string prefix_, page_;
  Troubles troubles_;
  TimerId look_timer_ = TimerId::none, lease_timer_ = TimerId::none;

  Records records_;
  std::string cluster_;        // the id of the etcd that they come from
  std::int64_t revision_ = 0;  // up to which they are known; 0: they have never been read
  bool needs_all_ = true;      // the next look() reads all records, not only the changed ones
  bool has_written_ = false;   // since the last look() has asked: its answer may be older
  Instant answered_{};         // the last look()
  Holder holder_;
  Instant held_since_{}, next_election_{};

  std::int64_t lease_ = 0;
  Instant lease_end_{};
  int idle_renewals_ = 0;
  std::int64_t fence_ = 0;                       // 0: it does not lead
  std::int64_t spent_fence_ = 0;                 // it does not lead again with this one
  bool was_leading_ = false, has_news_ = false;  // for on_change

  std::deque<Waiting> writes_;  // the first one is under way
};

}  // namespace banyan::dashboard
