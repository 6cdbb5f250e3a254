// What is asked of a Router, and how it ends.
//
// Vocabulary   The *place* of a command is where its keys are, in the numbers of one Router: a slot
//              of a cluster, or else the number of a group.
//              What *may have run* was sent, and its reply is not known. What has not run never
//              will.
// Threads      None.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <utility>

#include "base/result.h"
#include "base/time.h"
#include "client/transport/connection.h"

namespace banyan::client {

using Place = std::uint32_t;
inline constexpr Place kAnywhere = ~Place{0};  // any primary

// As in the client library's interface, and one more.
enum class ReadFrom : std::uint8_t {
  primary,
  replica,  // or the primary, while no replica will do
  nearest,
  only_replica,  // it waits for one
};
// CLIENT CACHING, for one command: what its connection tracks of it.
enum class Caching : std::uint8_t { as_usual, yes, no };
enum class SessionId : std::uint64_t { none = 0 };

struct Command {
  std::string bytes = {};     // encoded; several commands travel in one piece
  std::uint32_t replies = 1;  // one for each of them
  Place place = kAnywhere;
  bool is_readonly = false;  // running twice does no harm, for all of them
  bool may_write = true;     // unless it is read-only
  bool blocks = false;       // it may wait at the server: it gets a connection of its own
  ReadFrom from = ReadFrom::primary;
  // The first bytes may be a *preface*: harmless commands that prepare whichever server gets the
  // others. Their replies are dropped, and are not counted in `replies`.
  std::uint8_t preface_replies = 0;
  std::uint32_t preface_bytes = 0;
  // A replica must have all that its primary had then. Instant::max(): the command is behind a
  // write of the same sender, and must find it.
  Instant as_of{};
  SessionId session = SessionId::none;
  Caching caching = Caching::as_usual;
  std::uint64_t sender = 0;  // of those with one number, none overtakes an earlier one; 0: any may
  bool is_part = false;      // of a command for several groups
  bool is_transaction = false;  // MULTI ... EXEC: if it is refused, nothing of it has run
  bool runs_script = false;     // see is_refusal() and Answer::script()
  // It blocks, and is sent again when its connection is lost, although it may have run. It waits
  // for any server to return, for as long as Answer::renew() agrees.
  bool is_patient = false;
  bool has_cursor = false;  // see Answer::note_process()
  Duration timeout = 10s;
};

struct Failure {
  Error error;
  bool may_have_run;
};

struct Script {
  std::uint64_t id;  // no other text has it, among those that one Router sees
  std::string text;
};

// Exactly one of the first two is called, once. Either may start other commands.
class Answer {
 public:
  // The replies as they came, errors of the server included. Valid until this returns.
  virtual void on_reply(Bytes replies) = 0;
  virtual void on_failure(const Failure& failure) = 0;

  // Is called before each further attempt to send a patient command, and may rewrite its `bytes`.
  // If it returns false, the command fails. It must not use the Router.
  virtual bool renew(std::string& /*bytes*/) { return true; }
  // Returns the script that the command names by its digest, or null. Each connection loads a
  // script once, ahead of the first command that needs it.
  virtual const Script* script() const { return nullptr; }
  // Returns the encoded CLIENT RECEIPT that goes ahead of each attempt of a patient command, or
  // nothing. A connection stops sending these when its server has refused one.
  virtual Bytes receipt() const { return {}; }
  // Is called ahead of each reply to a command that has a cursor. `name` is the run ID of the
  // server that has replied, or its address if it does not tell that. It must not use the Router.
  virtual void note_process(Bytes /*name*/) {}

 protected:
  ~Answer() = default;
};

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

// A command on its way. Of the Router.
//
//   parked: no server can take it -> sent: a link has it -> ended
//
// It has whole cache lines, of which most requests need the first three.
struct alignas(64) Request final : RawRequest {
  explicit Request(RequestOwner& of) : owner(of) {}
  void on_replies(Bytes replies) override { owner.on_replies(*this, replies); }

  // Why it is not answered yet.
  struct Delay {
    std::optional<Failure> verdict = {};  // to be told, on a later turn
    Instant not_before{};
    Duration pause{};
    std::uint16_t redirections = 0;
    // How many connections to `server` have ended in a row, after the request had been sent.
    std::uint8_t losses = 0;
    Instant lost_at{};
    bool may_have_run = false;  // it is a write, and an earlier attempt has an unknown outcome
    std::string last_error = {};
    std::uint64_t map_version = 0;  // by which it was sent, if `checks_map` is set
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
  // awaited. It is meaningful only if the sender is not 0.
  bool must_follow(const Request& other) const {
    return other.command.sender == command.sender && other.number < number &&
           other.command.place == command.place && other.answer != nullptr;
  }

  RequestOwner& owner;
  Command command;
  Answer* answer = nullptr;  // null: given up; only its place on a link is left, or nothing
  std::uint64_t number = 0;  // of this use of the object
  Server* only = nullptr;    // no other server will do
  Server* target = nullptr;  // after ASK: where it goes this time
  Server* server = nullptr;  // and where it is
  Link* link = nullptr;      // that has it
  Instant deadline{};
  bool reads_replica = false;  // of a cluster, where the connection has to say so
  bool checks_map = false;     // it is a checked command: see slot_leases.h
  bool is_parked = false;
  bool has_lease = false;  // of `link`, which it gives back when it ends
  bool was_sent_before = false, is_on_detour = false;  // sent again

 private:
  bool is_delayed_ = false;
  Delay delay_;  // most requests have none, and do not touch it
};

}  // namespace banyan::client
