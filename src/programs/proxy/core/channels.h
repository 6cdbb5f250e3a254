// Channels: the subscriptions of all clients of one worker. The worker has one connection to each
// server, which receives each message once for all of these clients.
//
// Vocabulary   The `Way` of a subscription says whether it is by name, by pattern, or sharded.
// Invariants   A client gets the reply to SUBSCRIBE after the server has confirmed the
//              subscription, and gets no message of the channel before that. The reply does not
//              wait for a server of a ring that is down and has no replicas: that server has no
//              messages, and the subscription is made when it returns. With slots, it waits for a
//              second at most for the groups that take no part in PUBLISH (see channel_places.h).
// Threads      Only the worker's thread uses it.
// Failure      A client whose channels are not confirmed in time gets an error and is disconnected.
//              Messages published during a reconnection are lost, as they are without a proxy.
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
  // Drops the channels that a server has refused.
  virtual void forget_channels(std::span<const Channel> forgotten) = 0;
  // Closes the connection after all replies have been sent.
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
        servers_changed_(loop, [this] { follow_servers(); }) {}

  void add(ChannelClient& client, const Channel& channel, bool is_restored);
  void remove(ChannelClient& client, const Channel& channel);
  // Answers `pending` with `reply` when the servers have confirmed the channels in `added`. If a
  // server refuses one of them, the client gets the error and none of these channels.
  void confirm(ChannelClient& client, PendingReply& pending, std::string reply,
               std::vector<Channel> added, Duration timeout);
  // Closes the connections if no channel is left. It is called periodically.
  void tidy_up();
  // The ring or the groups may have changed. The channels move on the next turn of the loop.
  void follow_soon() {
    if (!is_idle()) servers_changed_.ring_by(loop_.now());
  }
  // Returns the places whose servers have not confirmed all their channels.
  std::vector<client::Place> incomplete_places() const;
  bool is_idle() const { return subscribers_.empty(); }

 private:
  // False while the client waits for the confirmation.
  using Clients = std::map<ChannelClient*, bool>;
  struct Waiting {
    ChannelClient* client;  // valid only while `pending` is awaited
    PendingReply* pending;
    std::string reply;
    std::vector<Channel> added;
    Instant deadline;
    Instant patient_until;      // until then, it waits for the additional groups too
    std::size_t confirmed = 0;  // how many channels at the start of `added` are confirmed
  };

  std::vector<client::Place> places_for(const Channel& channel) const;
  client::Subscriber& subscriber_at(client::Place place);
  void on_message(client::Place place, const client::Message& message);
  void set_receiving(ChannelClient& client, const std::vector<Channel>& channels,
                     bool is_receiving);
  bool is_confirmed(Waiting& waiting) const;
  bool is_awaited(client::Place place, bool is_first, const Waiting& waiting) const;
  void on_complete();
  void expire();
  void follow_servers();
  void on_refused(const Channel& channel, const std::string& error);

  Loop& loop_;
  const client::Router& router_;
  std::map<Channel, Clients> clients_;
  std::map<client::Place, std::unique_ptr<client::Subscriber>> subscribers_;
  std::vector<client::Place> groups_;  // with slots, the groups when the channels last moved
  std::vector<Waiting> waiting_;
  client::Alarm deadline_, servers_changed_;
};

}  // namespace banyan::proxy
