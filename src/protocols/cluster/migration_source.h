// MigrationSource: the source's side of a slot migration (CLUSTER MIGRATESLOTS): decides each step,
// and when to try again.
//
//   connecting   --the target accepts IMPORT--> copying
//   copying      --all keys are sent--> following
//   following    --little is left to send--> comparing
//   comparing    --both sides have the same digest--> replicating
//   replicating  --the data are copied in the target's shard--> securing
//   securing     --they are secured there--> pausing
//   pausing      --all writes are sent--> confirming
//   confirming   --the last writes are copied there too--> granting
//   granting     --the slots are the target's on our disk--> granted --the target serves--> over
//   any --failure--> resting --kRetryPause--> connecting, up to kTriesMax times
//
// Vocabulary   *Copied* and *secured* are the terms of protocols/replication/custody.h.
// Invariants   Before the grant, this node owns and serves the slots, and the target's copy has no
//              effect. From then on grants.h ensures that one of the two nodes serves them. Writers
//              wait for at most kPauseMax.
// Threads      None.
// Failure      The migration record says why the last attempt failed.
//
// The driver   carries out the actions in order, reports results as later events, and calls tick()
//              at the end of each turn of its loop and at least every kTick. After Stop it reports
//              nothing more of that attempt.
#pragma once

#include "base/after_step.h"
#include "protocols/cluster/slot_migration.h"
#include "protocols/cluster/state.h"
#include "protocols/quorum/timing.h"
#include "resp/value.h"

namespace banyan::cluster::slot_migration {

// The replies to SYNCSLOTS IMPORT. The second adds that only Banyan follows the target. A target
// that replies only OK is too old.
inline constexpr Bytes kAcceptedWithChecksum = "OK checksum";
inline constexpr Bytes kAcceptedByBanyanAlone = "OK checksum banyan";

// ---- Events.
struct Connected {};
struct Disconnected {  // or could not be connected
  std::string cause;
};
struct Replied {  // to Ask
  resp::Value reply;
};
// The target answers a key or a write with an error.
struct Refused {
  std::string error;
};
// All keys have been handed to the connection.
struct Copied {};
// The keys, or the writes to them, cannot be sent.
struct CopyFailed {
  std::string why;
};
struct Digested {  // the answer to TakeDigest
  std::string digest;
};
struct Granted {  // the answer to Grant
  std::string error{};
};
using Event =
    std::variant<Connected, Disconnected, Replied, Refused, Copied, CopyFailed, Digested, Granted>;

// ---- Actions.
struct Connect {  // to the target, and authenticate
  Address to;
};
struct Ask {  // behind all that was sent or collected before
  std::vector<std::string> words;
};
// Begin to send the keys as they are at this moment, and to collect the writes since.
struct Copy {
  bool is_for_banyan = false;  // as in data/encodings/recipe.h
};
// Send the collected writes, and those that follow, behind the keys.
struct SendWrites {};
// Take a digest of the data at this moment, and send no later writes.
struct TakeDigest {};
// Pause the writers of this node, and send no later writes.
struct PauseWriters {
  Duration length{};
};
struct Grant {};  // Cluster::grant()
struct Stop {};   // this attempt is over: close the connection, let the writers go on
using Action =
    std::variant<Connect, Ask, Copy, SendWrites, TakeDigest, PauseWriters, Grant, Stop, LogLine>;
using Actions = std::vector<Action>;

// How far the data have come, in bytes.
struct Progress {
  std::int64_t unsent = 0;         // keys and writes
  std::int64_t unsent_max = 0;     // the setting: with so many the last steps may begin; -1: any
  std::int64_t collected = 0;      // writes that wait for the keys
  std::int64_t collected_max = 0;  // the setting; 0: any
  bool is_at_mark = false;         // all writes up to the last digest, or pause, are collected
  bool is_blocked = false;         // the connection takes nothing more now
  Instant last_io{};               // of the connection
};

// What the source has to know of the cluster.
struct View {
  bool is_primary = false;
  std::size_t owned = 0;        // of the slots, by this node
  bool has_grant = false;       // the target has neither taken nor refused it
  std::optional<Address> to{};  // the target; none: it was forgotten
  bool is_lost = false;         // the target has failed, or was forgotten
};
View look(const State& state, const SlotMigration& migration);

class MigrationSource {
 public:
  static constexpr Duration kTick = quorum::kTick;
  static constexpr Duration kPauseMax = 2s;
  static constexpr Duration kPatience = 10s;  // with a target that says nothing
  static_assert(kPauseMax > quorum::kAckPeriod && kPauseMax < kPatience,
                "the pause must outlast one wait for the target's replicas, and end before a "
                "silent target is given up");
  static constexpr Duration kRetryPause = 1s;
  static constexpr int kTriesMax = 5;

  // `migration` gets state and message.
  explicit MigrationSource(SlotMigration& migration) : migration_(migration) {}

  void on(const Event& event, const View& view, Instant now, Actions& out);
  void tick(const Progress& progress, const View& view, Instant now, Actions& out);
  // Requires: there is no grant any more.
  void cancel(Actions& out);
  bool is_over() const { return migration_.is_over(); }

 private:
  class Invariants;

  enum class Stage : std::uint8_t {
    resting,
    connecting,
    preparing,  // IMPORT was sent, or will be again
    copying,
    following,
    comparing,
    replicating,
    securing,
    pausing,
    confirming,
    readying,  // READY was sent
    granting,
    granted,
  };

  void enter(Stage stage);
  void advance(const Progress& progress, const View& view, Instant now, Actions& out);
  void begin(const View& view, Instant now, Actions& out);
  // Whether this attempt has come to an end.
  bool judge_failure(const Progress& progress, const View& view, Instant now, Actions& out);
  void ask(std::vector<std::string> words, Actions& out);
  void prepare(const View& view, Actions& out);
  void on_reply(const resp::Value& reply, const View& view, Instant now, Actions& out);
  void judge_digests(Actions& out);
  void await_copy(Actions& out);
  void await_security(Actions& out);
  void confirm_last_writes(Actions& out);
  void on_custody(const resp::Value& reply, Instant now, Actions& out);
  void pause_writers(Instant now, Actions& out);
  void fail(std::string why, bool may_try_again, Actions& out);
  void log(LogLevel level, std::string text, Actions& out) const {
    out.push_back(LogLine{level, std::move(text)});
  }

  SlotMigration& migration_;
  Stage stage_ = Stage::resting;
  // Then the next attempt begins, or IMPORT is sent again. None: the next tick decides.
  std::optional<Instant> next_at_ = Instant{};
  bool is_asking_ = false;  // a reply is awaited
  bool has_asked_digest_ = false;
  bool is_near_ = false;       // little is left to send
  bool is_served_ = false;     // by the target
  std::string ours_, theirs_;  // digests
  std::int64_t copied_ = 0;    // the offset of the target's log that is to be secured
  Instant active_at_{}, paused_at_{};
  int tries_ = 0;
};

// The invariants above, as checks (invariants.cc).
class MigrationSource::Invariants {
 public:
  Invariants(const MigrationSource& source, bool is_tick, Instant now, const Actions& out)
      : source_(source), is_tick_(is_tick), now_(now), actions_(out) {}
  void check() const;

 private:
  const MigrationSource& source_;
  bool is_tick_;
  Instant now_;
  NewActions<Action> actions_;
};

}  // namespace banyan::cluster::slot_migration
