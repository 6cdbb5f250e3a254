// Server: one server as a Router uses it: a connection that all commands share, connections of
// their own for those that may wait at the server, and pauses between attempts to reach it.
//
// Vocabulary   A link is *leased* to one request, or to a session of several. A *retired* link has
//              been silent for too long: it gets no new requests, and ends when nothing waits for
//              its replies any more. The *side link* ends in the same way. It carries repeated
//              requests, one of which may have made the server close the shared link.
// Threads      The loop's.
// Failure      on_lost(): a link has ended; so have its requests.
// Callbacks    Never run inside a call of this class, but for close().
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
    // An open connection is gone, for whatever reason; also inside a call.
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
  // An attempt has failed, and the next one has to wait.
  bool is_resting() const { return rests_until_ > world_.loop.now(); }
  bool is_reachable() const { return link_ != nullptr && link_->is_open(); }
  // It has failed and not answered since, or it has owed a reply for a while.
  bool is_stalled() const { return is_lost || (link_ != nullptr && link_->is_silent(250ms)); }
  // It has answered the last login with an error.
  bool has_refused() const { return has_refused_; }
  const std::string& last_error() const { return last_error_; }
  const std::string& zone() const { return zone_; }
  std::int64_t connections() const;

  void send(Request& request);
  void flush();
  Link* shared_link() { return link_.get(); }
  // New requests get a new connection: a replica that is promoted closes those of its clients.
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

  // For a link on which a request has been given up. True: it is retired now, and what is sent from
  // now on may arrive before what is still on its way there.
  bool look_for_silence(const Link& link);
  // Ends links that nothing waits for; returns their requests.
  std::vector<Link::Lost> drop_forgotten();
  // For a server that others stand in for: ends what it still owes replies to. Calls on_lost().
  void close_silent(const Error& cause);
  // The same for the shared link alone.
  void close_shared(const Error& cause) {
    if (link_ != nullptr) end(link_.get(), true, cause);
  }

  Group* group = nullptr;   // in which it serves
  Instant current_as_of{};  // as a replica: it has all that its primary had then
  Instant leased_until{};   // as SlotLeases have it
  Instant checks_until{};   // it may get checked commands, as SlotLeases has them
  Instant broke_at{};       // when it last lost an open connection
  Instant failed_at{};      // when it last refused a read, or a question about the topology
  Instant checked_at{};     // when a reader last had it asked for its role
  // It may have restarted or lost its role, and has not been seen as a connected replica since.
  bool is_unproven = false;
  bool is_asked = false;  // for its role
  bool is_asked_map = false;
  bool is_used = false;  // it has had a connection, or a subscriber depends on it
  bool is_pinged = false, is_probed = false, is_silent = false;  // see heartbeat.h
  bool has_answered = false;  // since it was last reported as lost
  bool is_lost = false;       // that was the last report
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
  unsigned failures_ = 0;  // since it was last reached
  bool has_refused_ = false;
  Instant rests_until_{};
  std::string last_error_, zone_;
};

}  // namespace banyan::client
