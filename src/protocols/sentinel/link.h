// Link, CommandLink: one connection to a peer: decides when to connect, and tracks requests without
// a reply and how long the peer has been silent.
//
// Vocabulary   *Silence* is how long a PING has been unanswered; for a peer that cannot be reached,
//              the time since its last answer.
// Invariants   Two attempts to connect are at least `pause` apart. Replies come in the order of the
//              requests. If there is one too many, take_request() reports a broken peer.
// Threads      None.
// Failure      None of its own; a failed link is retried for ever.
#pragma once

#include <deque>

#include "protocols/quorum/refusals.h"
#include "protocols/quorum/vanishing.h"
#include "protocols/sentinel/types.h"

namespace banyan::sentinel {

// Whether this answer to PING, which is PONG or an error, shows that the peer is alive.
bool is_sign_of_life(Bytes text);

class Link {
 public:
  static constexpr Duration kConnectMax = 3s;
  enum class State : std::uint8_t { down, connecting, up };

  explicit Link(LinkId id) : id_(id) {}

  LinkId id() const { return id_; }
  bool is_up() const { return state_ == State::up; }
  bool is_down() const { return state_ == State::down; }
  AwakeInstant since() const { return since_; }  // of its state
  const std::string& local_host() const { return local_host_; }
  const std::string& remote_host() const { return remote_host_; }  // where it leads, or shall lead
  std::size_t attempts() const { return attempts_; }  // to connect, since the last that succeeded

  void connect_if_due(const Address& to, Duration pause, AwakeInstant now, Actions& out);
  void on_connected(std::string local_host, AwakeInstant now);
  void on_closed(AwakeInstant now);
  void drop(AwakeInstant now, Actions& out);

 private:
  void enter(State state, AwakeInstant now) {
    state_ = state;
    since_ = now;
  }

  LinkId id_;
  State state_ = State::down;
  AwakeInstant since_{};
  std::optional<AwakeInstant> attempted_at_;
  std::size_t attempts_ = 0;
  std::string local_host_, remote_host_;
};

class CommandLink : public Link {
 public:
  enum class Request : std::uint8_t {
    ping,
    info,
    id,
    opinion,
    handover,
    lease,
    floor,
    route,
    rights,
    other
  };
  struct Sent {
    Request request;
    std::string command;  // as permissions know it: "INFO", "CLIENT KILL"; see link.cc
  };
  static constexpr std::size_t kPendingMax = 100;

  CommandLink(PeerId peer, AwakeInstant now)
      : Link({peer, LinkKind::commands}), owed_since_(now), alive_at_(now) {}

  void send(Request request, std::vector<std::string> words, Actions& out);
  void ping_if_due(std::string command, Duration period, AwakeInstant now, Actions& out);
  // The request that the next reply belongs to; nullopt: there is none.
  std::optional<Sent> take_request();
  void on_ping_reply(bool is_alive, AwakeInstant now);
  void on_closed(AwakeInstant now);
  void on_refused(AwakeInstant now);
  void on_unacknowledged(Duration length, AwakeInstant now);
  void on_connected(std::string local_host, AwakeInstant now);
  void drop(AwakeInstant now, Actions& out);

  Duration silence(AwakeInstant now) const;
  bool is_overloaded() const { return pending_.size() >= kPendingMax; }
  std::size_t pending() const { return pending_.size(); }
  std::optional<AwakeInstant> owed_since() const { return owed_since_; }
  // For how long every attempt to connect has been refused; 0: the last one was not, or is the
  // first.
  Duration refused_for() const { return refusals_.length(); }
  quorum::Vanishing& vanishing() { return vanishing_; }  // of the peer's machine
  const quorum::Vanishing& vanishing() const { return vanishing_; }
  bool is_refused() const { return refusals_.is_on(); }
  AwakeInstant refused_at() const { return refusals_.last(); }
  AwakeInstant alive_at() const { return alive_at_; }  // the last answer that counts as life
  AwakeInstant answered_at() const {
    return answered_at_;
  }  // the last answer to PING, errors included

 private:
  std::deque<Sent> pending_;
  std::optional<AwakeInstant> owed_since_;  // the first PING that was not answered
  AwakeInstant alive_at_;
  AwakeInstant answered_at_{};
  std::optional<AwakeInstant> pinged_at_;
  quorum::Refusals refusals_;
  quorum::Vanishing vanishing_;
};

}  // namespace banyan::sentinel
