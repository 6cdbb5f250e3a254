// Channels: what the clients of one worker are subscribed to. One connection to each server brings
// every message once, for all of them.
//
// Vocabulary   A channel is subscribed by its name, by a pattern, or sharded: `Way`.
// Invariants   A client hears that it is subscribed when the server has confirmed it, and gets no
//              message of the channel before that. A server of a ring that is down and has no
//              replicas is not waited for: it has no messages, and is subscribed when it returns.
// Threads      The loop's.
// Failure      A client whose channels are not confirmed in time gets an error, and is closed. What
//              is sent while a connection is made anew is missed, as without a proxy.
#pragma once

#include <map>
#include <memory>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "client/alarm.h"
#include "client/subscriber.h"
#include "programs/proxy/core/pending_reply.h"

namespace banyan::proxy {

class ChannelClient {
 public:
  using Channel = std::pair<client::Subscriber::Way, std::string>;

  virtual void deliver(const client::Message& message) = 0;
  // These were refused.
  virtual void forget_channels(std::span<const Channel> forgotten) = 0;
  // When all is answered and sent.
  virtual void end_later() = 0;

 protected:
  ~ChannelClient() = default;
};

class Channels {
 public:
  using Way = client::Subscriber::Way;
  using Channel = ChannelClient::Channel;

  Channels(Loop& loop, const client::Router& router)
      : loop_(loop),
        router_(router),
        deadline_(loop, [this] { expire(); }),
        ring_changed_(loop, [this] { follow_ring(); }) {}

  void add(ChannelClient& client, const Channel& channel);
  void remove(ChannelClient& client, const Channel& channel);
  // Is told `reply` when those that were `added` for it are confirmed. If the server refuses one of
  // them, it gets the error and none of them.
  void confirm(ChannelClient& client, PendingReply& pending, std::string reply,
               std::vector<Channel> added, Duration timeout);
  // Now and then: ends connections without channels.
  void tidy_up();
  // A server has been ejected or put back. The channels move on the next turn of the loop.
  void follow_ring_soon() { ring_changed_.ring_by(loop_.now()); }
  // Returns the places whose servers have not confirmed all their channels.
  std::vector<client::Place> incomplete_places() const;
  bool is_idle() const { return subscribers_.empty(); }

 private:
  using Clients = std::map<ChannelClient*, bool>;  // false: it waits for the confirmation
  struct Waiting {
    ChannelClient* client;  // unless `pending` says that it has gone
    PendingReply* pending;
    std::string reply;
    std::vector<Channel> added;
    Instant deadline;
    std::size_t confirmed = 0;  // the first so many of `added`
  };

  std::vector<client::Place> places_for(const Channel& channel) const;
  client::Subscriber& subscriber_at(client::Place place);
  void on_message(const client::Message& message);
  void set_hearing(ChannelClient& client, const std::vector<Channel>& channels, bool hears);
  bool is_confirmed(Waiting& waiting) const;
  bool is_awaited(client::Place place) const;
  void on_complete();
  void expire();
  void follow_ring();
  void on_refused(const Channel& channel, const std::string& error);

  Loop& loop_;
  const client::Router& router_;
  std::map<Channel, Clients> clients_;
  std::map<client::Place, std::unique_ptr<client::Subscriber>> subscribers_;
  std::vector<Waiting> waiting_;
  client::Alarm deadline_, ring_changed_;
};

}  // namespace banyan::proxy
