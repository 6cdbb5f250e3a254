// Sentinel: the core: watches groups, agrees with other Sentinels on which servers are down, and
// replaces primaries. Input: events and the time; output: actions.
//
//   monitoring  PING, INFO, links     opinion   down, agreed down   election  leader of a failover
//   failover    promotes a replica    repair    wrong roles         discovery other Sentinels
//
// Vocabulary   All parts use awake time (quorum/awake_clock.h), which does not advance while this
//              process was suspended or late. A gap of tilt_trigger starts *TILT*: for a while we
//              only observe.
// Invariants   Epochs never decrease, also across a restart from configuration(). The driver calls
//              tick() every kTick, or every kUrgentTick while is_urgent().
// Threads      None.
// Failure      None of its own. While the disk refuses writes, we go on, and vote only in epochs
//              that the file already covers (protocols/quorum/epoch_reserve.h).
#pragma once

#include <list>
#include <map>
#include <span>

#include "base/after_step.h"
#include "base/result.h"
#include "protocols/quorum/awake_clock.h"
#include "protocols/quorum/timing.h"
#include "protocols/sentinel/group.h"
#include "protocols/sentinel/hello.h"

namespace banyan::sentinel {

struct GroupOption {  // as SENTINEL SET names them
  std::string name;
  std::vector<std::string> values;
};

class Sentinel {
 public:
  static constexpr Duration kTick = quorum::kTick, kUrgentTick = quorum::kUrgentTick;

  // `seed` must differ between Sentinels. Without `sign`, hellos are only as trustworthy as the
  // data servers that pass them on.
  Sentinel(const Configuration& configuration, std::uint64_t seed, Instant now,
           Sign sign = nullptr);

  void on(const Event& event, Instant now, Actions& out);
  void tick(Instant now, Actions& out);

  // True if tick() should be called every kUrgentTick: a process has ended, and may be back soon.
  bool is_urgent() const;
  // Whether a client that asked for the primary at `asked` must wait, because the answer may change
  // in a moment.
  bool must_wait(Bytes group, Instant asked, Instant now) const;

  // How far the epoch in the file is ahead of the present one; tests reduce it.
  void reserve_epochs(std::uint64_t ahead);

  // What Persist writes.
  Configuration configuration() const;
  const std::list<Group>& groups() const { return groups_; }
  const Self& self() const { return self_; }
  Periods& periods() { return self_.periods; }
  // Our port, and the password that clients need. Other Sentinels are assumed to have the same
  // password, unless another is set.
  void serve_at(int port, std::string password) {
    self_.listening_port = port;
    self_.own_password = std::move(password);
  }
  // The login for the servers of all groups that have no `auth-pass`.
  void log_in_with(std::string user, std::string password) {
    self_.server_user = std::move(user);
    self_.server_password = std::move(password);
  }
  // The clock that the times of groups and peers use.
  AwakeInstant awake_now() const { return clock_.now(); }
  std::optional<AwakeInstant> tilted_at() const { return tilted_at_; }

  // ---- Orders of administrators (orders.cc).
  void introduce_groups(Instant now, Actions& out);  // after a start
  Result<> monitor(const GroupConfiguration& group, Instant now, Actions& out);
  Result<> remove(const std::string& name, Instant now, Actions& out);
  Result<> fail_over(const std::string& name, Manner manner, Instant now, Actions& out);
  // Changes all of the options or, if one is refused, none.
  Result<> set(const std::string& name, std::span<const GroupOption> options, Instant now,
               Actions& out);
  // Forgets everything that was discovered about the matching groups: replicas, Sentinels,
  // failovers.
  std::size_t reset(Bytes pattern, Instant now, Actions& out);
  // `general` is configuration() with other settings; its groups are ignored.
  void configure(const Configuration& general, Instant now, Actions& out);
  // Writes the present configuration. Returns the number of the promise.
  quorum::Promises::Number save(Instant now, Actions& out);

 private:
  class Invariants;

  struct Pending {  // a question whose answer has a vote that is not on disk yet
    VotePromise promise{};
    Answer answer;
  };

  void handle(const Connected& event, Step& step);
  void handle(const Closed& event, Step& step);
  void handle(const Unacknowledged& event, Step& step);
  void handle(const Replied& event, Step& step);
  void handle(const HelloHeard& event, Step& step);
  void handle(const Asked& event, Step& step);
  void handle(const Stored& event, Step& step);
  void handle(const Resolved& event, Step&) { self_.names.on(event); }
  void handle(const ProgramStarted& event, Step& step) { self_.scripts.on(event, step.out); }
  void handle(const ProgramEnded& event, Step& step) {
    self_.scripts.on(event, self_.periods, step.now, step.out);
  }
  void hear(const std::optional<Hello>& hello, Step& step);

  AwakeInstant advance_clock(Instant now, Actions& out);
  void follow_general();
  void add_group(const GroupConfiguration& configuration, Step& step);
  void decide(Group& group, Step& step);
  void end_step(Step& step);
  void answer_pending(Step& step);
  Group* find_group(const std::string& name);
  Group* find_group(PeerId id);

  Self self_;
  Configuration general_;  // what is not in groups
  std::list<Group> groups_;
  std::vector<Pending> pending_;
  quorum::AwakeClock clock_;
  std::optional<AwakeInstant> tilted_at_;
};

// The invariants above, as checks (invariants.cc).
class Sentinel::Invariants {
 public:
  explicit Invariants(const Sentinel& sentinel)
      : sentinel_(sentinel), epoch_(sentinel.self_.current_epoch) {}
  void check() const;

 private:
  const Sentinel& sentinel_;
  Epoch epoch_;
};

}  // namespace banyan::sentinel
