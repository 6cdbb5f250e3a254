// Channels: what the clients of one worker are subscribed to. One connection to each server brings
// every message once, for all of them.
//
// Vocabulary   A channel is subscribed by its name, by a pattern, or sharded: `Way`.
// Invariants   A client hears that it is subscribed when the server has confirmed it, and gets no
//              message of the channel before that.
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

  Channels(Loop& loop, const client::Router& router) : loop_(loop), router_(router) {}

  void add(ChannelClient& client, const Channel& channel);
  void remove(ChannelClient& client, const Channel& channel);
  // Is told `reply` when those that were `added` for it are confirmed. If the server refuses one of
  // them, it gets the error and none of them.
  void confirm(ChannelClient& client, PendingReply& pending, std::string reply,
               std::vector<Channel> added);
  // Now and then: ends connections without channels, and what waits for too long.
  void tidy_up();
  bool is_idle() const { return subscribers_.empty(); }

 private:
  using Clients = std::map<ChannelClient*, bool>;  // false: it waits for the confirmation
  struct Waiting {
    ChannelClient* client;  // unless `pending` says that it has gone
    PendingReply* pending;
    std::string reply;
    std::vector<Channel> added;
    Instant deadline;
  };

  std::vector<client::Place> places_for(const Channel& channel) const;
  client::Subscriber& subscriber_at(client::Place place);
  void on_message(const client::Message& message);
  void set_hearing(ChannelClient& client, const std::vector<Channel>& channels, bool hears);
  bool are_confirmed(const std::vector<Channel>& channels) const;
  void on_complete();
  void on_refused(const Channel& channel, const std::string& error);

  Loop& loop_;
  const client::Router& router_;
  std::map<Channel, Clients> clients_;
  std::map<client::Place, std::unique_ptr<client::Subscriber>> subscribers_;
  std::vector<Waiting> waiting_;
};

}  // namespace banyan::proxy
