// Subscriptions: the channels that one client is subscribed to, and the delivery of their messages.
//
// Invariants   Each of the channels has been added to the Channels of the client's login. They must
//              all be removed before the login gets another user, and before this is destroyed.
// Threads      Only the worker's thread uses it.
// Failure      A client that leaves more than 32 MiB unread is disconnected at the next message.
#pragma once

#include <set>
#include <span>

#include "programs/proxy/core/channels.h"
#include "programs/proxy/core/connection.h"
#include "programs/proxy/core/login.h"
#include "programs/proxy/core/reply_queue.h"

namespace banyan::proxy {

class Subscriptions final : public ChannelClient {
 public:
  Subscriptions(Connection& connection, const Login& login, ReplyQueue& replies)
      : connection_(connection), login_(login), replies_(replies) {}
  ~Subscriptions();
  Subscriptions(const Subscriptions&) = delete;
  Subscriptions& operator=(const Subscriptions&) = delete;

  const std::set<Channel>& channels() const { return channels_; }
  // Sharded channels are counted apart from the others, as in Redis.
  std::size_t count(Channels::Way way) const {
    return way == Channels::Way::shard ? sharded_ : channels_.size() - sharded_;
  }
  std::size_t held_bytes() const { return bytes_; }
  // Returns false if the client already has the channel. `is_restored`: it had the channel in the
  // process that this one replaces.
  bool add(const Channel& channel, bool is_restored = false);
  void remove(const Channel& channel);
  void clear();

 private:
  void deliver(const client::Message& message) override;
  void forget_channels(std::span<const Channel> forgotten) override;
  void end_later() override { connection_.end_later(); }

  Connection& connection_;
  const Login& login_;
  ReplyQueue& replies_;
  std::set<Channel> channels_;
  std::size_t sharded_ = 0, bytes_ = 0;
};

}  // namespace banyan::proxy
