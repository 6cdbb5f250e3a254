// SlotTransfer: the state machine that moves slots from one group of a SlotMap to another.
//
// The source primary, and not the dashboard's store, records whether the slots move or stay.
// Clients are waiting for that decision, so it must not depend on the store being available.
//
//   clearing    --the target has no keys in these slots--> marking
//   marking     --the map marks the target's keys in these slots as copies--> copying
//   copying     --all keys are copied and compared, except for the latest writes--> securing
//   securing    --the target's group has secured and saved them--> following
//   following   --only the latest writes are missing again--> hurrying
//   hurrying    --all clients poll for new maps without delay--> closing
//   closing     --no client uses the slots any more--> draining
//   draining    --the last write has arrived--> confirming
//   confirming  --a replica of the target has that write too--> switching
//   switching   --the source has recorded the new owner--> done
//   any --failure--> resting --kRetryPause--> clearing, up to kTriesMax times
//
// Vocabulary   A client is *silent* when it has not reported its map version for
//              SlotLeases::kFollowerTimeout. Its lease has then expired.
// Invariants   The source owns the slots until it records the new owner, and until then the copy
//              has no effect. Requests wait for at most kPauseMax, plus the time to record the new
//              owner. The transfer waits at most kWaitMax for a primary, and at most kHurryMax for
//              the clients to start polling for maps without delay.
// Threads      None.
// Failure      message() says why the last attempt has failed.
//
// The driver   carries out the actions in order, and reports results as later events, none after
//              Stop. It calls tick() every few milliseconds.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "base/time.h"

namespace banyan::dashboard::slots {

// The purpose of a new map.
enum class MapChange : std::uint8_t { begin, hurry, close, move };

// ---- Events.
struct Arrived {};  // in response to Clear: an earlier attempt did succeed
struct Cleared {};
struct Copied {};
struct Secured {};
struct Published {  // the source and the target have the new map
  std::uint64_t version = 0;
};
struct Clients {  // what each client has reported to the source
  std::map<std::string, std::string> reported;
};
struct Drained {};
struct Confirmed {};
struct Failed {
  std::string why;
  bool is_final = false;    // a retry would fail too
  bool is_waiting = false;  // waiting for a new primary, which does not count as a try
};
using Event =
    std::variant<Arrived, Cleared, Copied, Secured, Published, Clients, Drained, Confirmed, Failed>;

// ---- Actions.
struct Clear {};  // delete what an earlier attempt has left at the target
struct Publish {
  MapChange change;
};
struct Copy {};
struct Secure {};  // wait until the target's group holds the keys as safely as its own
struct AskClients {
  bool unblocks = false;  // also unblock clients that wait for an element at the source
};
struct Mark {};     // report when all writes so far have reached the target
struct Confirm {};  // wait until a replica of the target, if any, has them too
struct Stop {};     // this attempt is over; reopen the slots
using Action = std::variant<Clear, Publish, Copy, Secure, AskClients, Mark, Confirm, Stop>;
using Actions = std::vector<Action>;

class SlotTransfer {
 public:
  static constexpr Duration kRetryPause = 1s, kPauseMax = 2s, kUnblockPause = 50ms;
  static constexpr Duration kWaitMax = 60s, kHurryMax = 15s;
  static constexpr int kTriesMax = 5;
  enum class End : std::uint8_t { none, success, failed, cancelled };

  void on(const Event& event, Instant now, Actions& out);
  void tick(Instant now, Actions& out);
  void cancel(Actions& out);  // ignored once the new owner is being recorded

  End end() const { return end_; }
  const char* state() const;  // for users
  const std::string& message() const { return message_; }
  Duration pause() const { return pause_; }  // how long requests had to wait

 private:
  enum class Stage : std::uint8_t {
    resting,
    clearing,
    marking,
    copying,
    securing,
    following,
    hurrying,
    closing,
    draining,
    confirming,
    switching,
  };
  struct ClientReport {
    std::string text;
    Instant since{};  // since when the report has been unchanged
  };

  void publish(Stage stage, MapChange change, Actions& out);
  void on_clients(const Clients& event, Instant now, Actions& out);
  std::string describe_delay() const;
  void fail(const Failed& event, Instant now, Actions& out);

  Stage stage_ = Stage::resting;
  End end_ = End::none;
  std::string message_;
  Instant next_at_{}, hurried_at_{}, closed_at_{}, unblocks_at_{};
  std::optional<Instant> waiting_since_;  // no attempt has got beyond clearing since then
  Duration pause_{};
  int tries_ = 0;
  std::uint64_t version_ = 0;  // the map that all clients must follow; 0: not published yet
  bool is_asking_ = false;
  std::map<std::string, ClientReport> clients_;
};

}  // namespace banyan::dashboard::slots
