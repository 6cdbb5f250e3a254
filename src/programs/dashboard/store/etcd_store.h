// EtcdStore: a Store in etcd 3, for any number of dashboards.
//
// How it works  Each dashboard has a lease, which ends with its process. The leader has the key
//               PREFIX/leader, which hangs on its lease; the value is the address of its page. All
//               look for that key five times a second, together with the records that have changed,
//               and take it when it is gone.
// Vocabulary    The *fence* is the revision of the leader's key. Every write is a transaction that
//               compares it.
// Invariants    What this dashboard has written is in its records at once.
//               This dashboard leads from the time when it has read all records behind its fence
//               until its lease may have run out by its own clock. After a write that failed, it
//               writes its key anew, so that the fence of that write does not hold any more.
// Threads       The loop's.
// Failure       trouble() names the server and what is wrong with it.
#pragma once

#include <deque>

#include "programs/dashboard/store/etcd.h"
#include "programs/dashboard/store/store.h"

namespace banyan::dashboard {

class EtcdStore final : public Store {
 public:
  static constexpr Duration kInterval = 200ms, kRenewal = 500ms, kPatience = 1s;
  static constexpr std::int64_t kLeaseSeconds = 2;  // etcd grants no less as it is set up

  // `page`: where the other dashboards reach this one.
  EtcdStore(Loop& loop, std::unique_ptr<HttpClient> http, std::vector<Address> servers,
            const std::string& prefix, std::string page);
  ~EtcdStore() override;

  bool leads() const override { return fence_ != 0 && loop_.now() < lease_end_; }
  std::string leader() const override { return holder_.page; }
  std::string trouble() const override { return trouble_; }
  const Records& records() const override { return records_; }
  void write(std::vector<Change> changes, OnDone on_done) override;

 private:
  struct Holder {  // what the leader's key says; without a revision there is none
    std::string page = {};
    std::int64_t lease = 0, revision = 0;
  };
  struct Waiting {
    std::vector<Change> changes;
    OnDone on_done;
  };

  void look();
  bool merge(const resp::Value& reply);
  void judge_leader();
  void keep_lease();
  void take_key();
  void send_next();
  void end_write(Result<> done);
  std::string key(Bytes name) const { return to_base64(prefix_ + std::string(name)); }

  Loop& loop_;
  Etcd etcd_;
  const std::string prefix_, page_;
  TimerId timer_ = TimerId::none;

  Records records_;
  std::int64_t revision_ = 0;  // up to which they are known; 0: all must be read
  bool has_written_ = false;   // since the last look() has asked: its answer may be older
  Holder holder_;
  std::string trouble_ = "etcd has not answered yet";

  std::int64_t lease_ = 0;
  Instant lease_end_{}, renewed_{};
  std::int64_t fence_ = 0, fence_min_ = 1;       // 0: it does not lead
  bool was_leading_ = false, has_news_ = false;  // for on_change

  std::deque<Waiting> writes_;  // the first one is under way
};

}  // namespace banyan::dashboard
