// SlotTransfer: decides each step by which slots go from one group to another, where a SlotMap says
// which group has them.
//
//   clearing    --no key of these slots is at the target--> marking
//   marking     --the map says that what comes there is a copy--> copying
//   copying     --the target has all but the last writes, compared--> hurrying
//   hurrying    --all clients look for new maps at once--> closing
//   closing     --none of them uses the slots any more--> draining
//   draining    --the last write has arrived--> confirming
//   confirming  --a replica of the target has it, too--> switching
//   switching   --the source has noted the new owner--> over
//   any --failure--> resting --kRetryPause--> clearing, up to kTriesMax times
//
// Vocabulary   A client is *silent* when it has not told its version for SlotLeases::kPatience:
//              then it has no lease any more.
// Invariants   Until it has, the source has the slots, and the copy has no effect.
//              Requests wait for at most kPauseMax, and what that note takes.
//              It waits at most kWaitMax for a primary, and kHurryMax for the clients to hurry.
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

// What a new map says.
enum class MapChange : std::uint8_t { begin, hurry, close, move };

// ---- Events.
struct Arrived {};  // in answer to Clear: an earlier attempt has succeeded after all
struct Cleared {};
struct Copied {};
struct Published {  // source and target have it
  std::uint64_t version = 0;
};
struct Clients {  // of the source: what each of them has told
  std::map<std::string, std::string> told;
};
struct Drained {};
struct Confirmed {};
struct Failed {
  std::string why;
  bool is_final = false;    // trying again is of no use
  bool is_waiting = false;  // for a new primary: it does not count as a try
};
using Event =
    std::variant<Arrived, Cleared, Copied, Published, Clients, Drained, Confirmed, Failed>;

// ---- Actions.
struct Clear {};  // delete what an earlier attempt has left at the target
struct Publish {
  MapChange change;
};
struct Copy {};
struct AskClients {
  bool unblocks = false;  // those that wait at the source for an element
};
struct Mark {};     // report when all that was written until now has arrived
struct Confirm {};  // that a replica of the target has it, if there are any
struct Stop {};     // this attempt is over: open the slots
using Action = std::variant<Clear, Publish, Copy, AskClients, Mark, Confirm, Stop>;
using Actions = std::vector<Action>;

class SlotTransfer {
 public:
  static constexpr Duration kRetryPause = 1s, kPauseMax = 2s, kUnblockPause = 50ms;
  static constexpr Duration kWaitMax = 60s, kHurryMax = 15s;
  static constexpr int kTriesMax = 5;
  enum class End : std::uint8_t { none, success, failed, cancelled };

  void on(const Event& event, Instant now, Actions& out);
  void tick(Instant now, Actions& out);
  void cancel(Actions& out);  // nothing once the new owner is being noted

  End end() const { return end_; }
  const char* state() const;  // for users
  const std::string& message() const { return message_; }
  Duration pause() const { return pause_; }  // of requests

 private:
  enum class Stage : std::uint8_t {
    resting,
    clearing,
    marking,
    copying,
    hurrying,
    closing,
    draining,
    confirming,
    switching,
  };
  struct Told {
    std::string text;
    Instant since{};  // it has not told anything else since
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
  std::uint64_t version_ = 0;  // that all clients have to follow; 0: it is not published yet
  bool is_asking_ = false;
  std::map<std::string, Told> clients_;
};

}  // namespace banyan::dashboard::slots
