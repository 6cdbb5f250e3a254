// Server: the connections of a Router to one server. All commands share one connection, except that
// blocking commands get their own. After a failed attempt to connect, the Server backs off.
//
// Vocabulary   A link is *leased* to one request, or to a session of several. A *retired* link has
//              been silent for too long: it gets no new requests, and ends when nothing waits for
//              its replies any more. The *side link* ends in the same way. It carries repeated
//              requests, one of which may have made the server close the shared link.
// Threads      Only the event loop's thread.
// Failure      on_lost() reports that a link has ended, together with its unanswered requests.
// Callbacks    They never run inside a call to this class, except in the methods that close links.
#pragma once

#include <memory>
#include <vector>

#include "base/rng.h"
#include "client/link.h"
#include "client/private_links.h"

namespace banyan::client {

struct Group;

class Server final : private Link::Owner {
 public:
  class Owner {
   public:
    virtual void on_reachable(Server& server) = 0;
    virtual void on_lost(Server& server, Link& link, std::vector<Link::Lost> lost,
                         const Error& cause) = 0;
    virtual void on_push(const resp::Value&) {}
    // Called when a connection that was open is destroyed, for any reason. Unlike the other
    // callbacks, it can run inside a call.
    virtual void on_gone() {}

   protected:
    ~Owner() = default;
  };
  struct World {
    Loop& loop;
    Rng& rng;
    Owner& owner;
  };

  Server(const World& world, Address address, const Login& login, std::vector<Words> more)
      : world_(world),
        address_(std::move(address)),
        login_(login),
        more_(std::move(more)),
        private_(world.loop) {}

  const Address& address() const { return address_; }
  // Returns whether an attempt to connect has failed, and the next one has to wait.
  bool is_backing_off() const { return backoff_until_ > world_.loop.now(); }
  bool is_reachable() const { return link_ != nullptr && link_->is_open(); }
  // Returns whether the server has failed and not replied since, or a reply is overdue.
  bool is_stalled() const { return is_lost || (link_ != nullptr && link_->is_silent(250ms)); }
  // Returns whether the server has answered the last login with an error.
  bool has_refused() const { return has_refused_; }
  const std::string& last_error() const { return last_error_; }
  const std::string& zone() const { return zone_; }
  std::int64_t connections() const;

  void send(Request& request);
  void flush();
  Link* shared_link() { return link_.get(); }
  // Makes new requests use a new connection. This is needed because a replica closes the
  // connections of its clients when it is promoted.
  void renew() {
    if (link_ != nullptr) retired_.push_back(std::move(link_));
  }

  Link* side_link() { return side_; }  // null if there is none at present
  Link& open_side_link();
  // The user of a leased link flushes it.
  // With `pings_first`, a new one sends its requests only after the server has answered a PING.
  Link& lease(bool pings_first = false);
  void give_back(Link& link, bool is_clean) { private_.give_back(link, is_clean); }

  void close_idle() { private_.close_idle(); }

  // Called for a link on which a request has been given up. Returns true if the link has been
  // retired, in which case later requests may arrive before those that are still in transit on it.
  bool retire_if_silent(const Link& link);
  // Closes the retired links that have no awaited requests, and returns their given-up requests.
  std::vector<Link::Lost> close_unused_retired();
  // Closes the connections that have outstanding replies, when other servers have taken over from
  // this one. Calls on_lost().
  void close_silent(const Error& cause);
  // Works like close_silent(), but only for the shared link.
  void close_shared(const Error& cause) {
    if (link_ != nullptr) end(link_.get(), true, cause);
  }

  Group* group = nullptr;  // the group to which it belongs
  // As a replica, it has all writes that its primary had at this time.
  Instant current_as_of{};
  Instant leased_until{};  // the end of its lease; see SlotLeases
  Instant checks_until{};  // until when it may get checked commands; see SlotLeases
  Instant broke_at{};      // when it last lost an open connection
  Instant failed_at{};     // when it last refused a read, or a question about the topology
  Instant checked_at{};    // when its role was last checked for a read
  // It may have restarted or lost its role, and has not been seen as a connected replica since.
  bool is_unproven = false;
  bool is_asked = false;  // a question for its role is outstanding
  bool is_asked_map = false;
  bool is_used = false;  // it has had a connection, or a subscriber depends on it
  bool is_pinged = false, is_probed = false, is_silent = false;  // see heartbeat.h
  bool is_sentinel = false;
  bool has_answered = false;  // properly, since it was last reported as lost or a connection ended
  bool is_lost = false;       // the last event reported it as lost
  bool is_dirty = false;      // it has something to flush

 private:
  using Links = std::vector<std::unique_ptr<Link>>;

  void on_open(Link& link) override;
  void on_ended(Link& link, const Error& cause) override;
  void on_push(Link&, const resp::Value& value) override { world_.owner.on_push(value); }
  void on_gone() override { world_.owner.on_gone(); }
  std::unique_ptr<Link> make_link(bool pings_first = false);
  std::unique_ptr<Link> take(const Link* link);
  void end(const Link* link, bool was_open, const Error& cause);

  World world_;
  const Address address_;
  const Login& login_;
  const std::vector<Words> more_;
  std::unique_ptr<Link> link_;
  Links retired_;
  Link* side_ = nullptr;  // one of `retired_`
  PrivateLinks private_;
  unsigned failures_ = 0;  // failed attempts since it was last reached
  bool has_refused_ = false;
  Instant backoff_until_{};
  std::string last_error_, zone_;
};

}  // namespace banyan::client
