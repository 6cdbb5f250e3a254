// The commands that a Router accepts, and the interfaces through which it reports their outcome.
//
// Vocabulary   The *place* of a command identifies where its keys are, and is meaningful only
//              within one Router. It is a slot of a cluster, or otherwise the number of a group.
//              A command *may have run* if it was sent and its reply is unknown. A command that is
//              reported as not run will never run.
// Threads      None.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "base/result.h"
#include "base/time.h"
#include "client/transport/connection.h"

namespace banyan::client {

using Place = std::uint32_t;
inline constexpr Place kAnywhere = ~Place{0};  // any primary

// The values of the client library's ReadFrom, plus `only_replica`.
enum class ReadFrom : std::uint8_t {
  primary,
  replica,  // falls back to the primary while no replica is usable
  nearest,
  only_replica,  // waits until a replica is usable
};
// The CLIENT CACHING mode for one command, which decides whether the server tracks its keys.
enum class Caching : std::uint8_t { as_usual, yes, no };
enum class SessionId : std::uint64_t { none = 0 };

struct Command {
  std::string bytes = {};     // one or more encoded commands, which are sent together
  std::uint32_t replies = 1;  // one for each command in `bytes`
  Place place = kAnywhere;
  bool is_readonly = false;  // all the commands can safely run twice
  bool may_write = true;     // ignored if `is_readonly` is set
  bool blocks = false;       // it can block, so it gets a connection of its own
  ReadFrom from = ReadFrom::primary;
  // `bytes` may begin with a *preface*: harmless commands that prepare whichever server receives
  // the rest. Their replies are discarded, and are not counted in `replies`.
  std::uint8_t preface_replies = 0;
  std::uint32_t preface_bytes = 0;
  // A replica may serve this command only if it has all writes that its primary had at this time.
  // Instant::max() means that the command follows a write of the same sender and must see it.
  Instant as_of{};
  SessionId session = SessionId::none;
  Caching caching = Caching::as_usual;
  // Commands with the same nonzero sender stay in order. With 0, the order is not guaranteed.
  std::uint64_t sender = 0;
  bool is_part = false;         // it is one part of a command for several groups
  bool is_transaction = false;  // MULTI ... EXEC; if it is refused, none of it has run
  bool runs_script = false;     // see is_refusal() and Answer::script()
  // A *resumable* command is a blocking command that is sent again when its connection is lost,
  // although it may have run. It waits for a server to become available for as long as
  // Answer::renew() returns true.
  bool is_resumable = false;
  bool has_cursor = false;  // see Answer::note_process()
  // The commands after the first only ask about it, and are harmless if it has been refused.
  bool has_questions = false;
  Duration timeout = 10s;
};

struct Failure {
  Error error;  // its code is Errc::err only if the command itself is wrong
  bool may_have_run;
};

struct Script {
  std::uint64_t id;  // unique among the scripts that one Router sees
  std::string text;
};

// Receives the outcome of a command. Either on_reply() or on_failure() is called, exactly once.
// Both may start other commands.
class Answer {
 public:
  // Receives the raw replies, including errors from the server. They are valid until this returns.
  virtual void on_reply(Bytes replies) = 0;
  virtual void on_failure(const Failure& failure) = 0;

  // Called before each retry of a resumable command, and may rewrite its `bytes`. If it returns
  // false, the command fails. It must not use the Router.
  virtual bool renew(std::string& /*bytes*/) { return true; }
  // Returns the script that the command names by its digest, or null. Each connection loads a
  // script once, ahead of the first command that needs it.
  virtual const Script* script() const { return nullptr; }
  // Returns the encoded CLIENT RECEIPT to send in front of each attempt of a resumable command, or
  // an empty string. A connection stops sending these when its server has refused one.
  virtual Bytes receipt() const { return {}; }
  // Called before each reply to a command that has a cursor. `name` is the run ID of the server
  // that has replied, or its address if the run ID is unknown. It must not use the Router.
  virtual void note_process(Bytes /*name*/) {}

 protected:
  ~Answer() = default;
};

class Delivery;
class Link;
class Server;
struct Request;

// A condition on a place and the server that a request or a session uses for it.
using RouteTest = std::function<bool(Place place, const Server& server)>;

class RequestOwner {
 public:
  virtual void on_replies(Request& request, Bytes replies) = 0;

 protected:
  ~RequestOwner() = default;
};

// The Router's record of a command in progress. It passes through these states:
//
//   parked (no server can accept it) -> sent (a link holds it) -> ended
//
// The object is aligned to cache lines, and most requests touch only the first three.
struct alignas(64) Request final : RawRequest {
  explicit Request(RequestOwner& of) : owner(of) {}
  void on_replies(Bytes replies) override { owner.on_replies(*this, replies); }

  // The state of a request that has had to wait or be retried.
  struct Delay {
    std::optional<Failure> rejection = {};  // the failure to report on a later turn
    Instant not_before{};
    Duration pause{};
    std::uint16_t redirections = 0;
    // How many connections to `server` have ended in a row, after the request had been sent.
    std::uint8_t losses = 0;
    Instant lost_at{};
    bool may_have_run = false;  // it is a write, and an earlier attempt has an unknown outcome
    std::string last_error = {};
    std::uint64_t map_version = 0;  // the map version used to send it, if `checks_map` is set
    std::shared_ptr<Delivery> delivery = {};  // set if `spans_sites` is
    // If the command ran at another site, its reply waits here until the local site has received
    // what the command wrote, but no longer than `held_until`.
    std::string held_reply = {};
    Instant held_until{};
  };
  Delay& delay() {
    is_delayed_ = true;
    return delay_;
  }
  const Delay& delay() const { return delay_; }
  bool is_delayed() const { return is_delayed_; }
  void forget_delay() {
    if (std::exchange(is_delayed_, false)) [[unlikely]]
      delay_ = {};
  }
  // Returns whether `other` is an earlier request of the same sender and place that is still
  // awaited. A request with keys of two sites counts for every place. The result is meaningful only
  // if the sender is not 0.
  bool must_follow(const Request& other) const {
    return other.command.sender == command.sender && other.number < number &&
           (other.command.place == command.place || spans_sites || other.spans_sites) &&
           other.answer != nullptr;
  }

  RequestOwner& owner;
  Command command;
  // This is null once the request is given up. A link may still hold it, to discard the reply.
  Answer* answer = nullptr;
  std::uint64_t number = 0;  // identifies this use of the object
  Server* only = nullptr;    // if set, the request must go to this server
  Server* target = nullptr;  // the server that an ASK has named for the next attempt
  Server* server = nullptr;  // the server to which it was last sent
  Link* link = nullptr;      // the link that holds it
  Instant deadline{};
  bool reads_replica = false;  // it goes to a cluster replica, which requires READONLY
  bool checks_map = false;     // it is a checked command; see slot_leases.h
  bool spans_sites = false;    // it has keys that another site writes; see delivery.h
  bool is_parked = false;
  bool has_lease = false;  // it has leased `link`, and returns it when it ends
  bool was_sent_before = false, is_on_detour = false;  // see detours.h

 private:
  bool is_delayed_ = false;
  Delay delay_;  // placed last, because most requests never touch it
};

}  // namespace banyan::client
