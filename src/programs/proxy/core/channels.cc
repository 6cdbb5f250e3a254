#include "programs/proxy/core/channels.h"

#include <algorithm>
#include <ranges>
#include <utility>

#include "client/subscriptions.h"

namespace banyan::proxy {
namespace {

constexpr Duration kPatience = 10s;

}  // namespace

std::vector<client::Place> Channels::places_for(const Channel& channel) const {
  return client::find_channel_places(router_, channel.first, channel.second);
}

client::Subscriber& Channels::subscriber_at(client::Place place) {
  std::unique_ptr<client::Subscriber>& subscriber = subscribers_[place];
  if (subscriber == nullptr) {
    subscriber = client::make_subscriber(
        loop_, router_, place, [this](const client::Message& message) { on_message(message); });
    subscriber->set_on_complete([this] { on_complete(); });
    subscriber->set_on_refused(
        [this](const Channel& channel, const std::string& error) { on_refused(channel, error); });
  }
  return *subscriber;
}

void Channels::add(ChannelClient& client, const Channel& channel) {
  Clients& clients = clients_[channel];
  if (clients.empty())
    for (const client::Place place : places_for(channel))
      subscriber_at(place).add(channel.first, channel.second);
  clients.emplace(&client, true);
}

void Channels::remove(ChannelClient& client, const Channel& channel) {
  const auto found = clients_.find(channel);
  if (found == clients_.end() || found->second.erase(&client) == 0 || !found->second.empty())
    return;
  clients_.erase(found);
  for (const auto& [place, subscriber] : subscribers_)
    subscriber->remove(channel.first, channel.second);
}

void Channels::confirm(ChannelClient& client, PendingReply& pending, std::string reply,
                       std::vector<Channel> added) {
  set_hearing(client, added, false);
  waiting_.push_back(
      {&client, &pending, std::move(reply), std::move(added), loop_.now() + kPatience});
  on_complete();
}

void Channels::set_hearing(ChannelClient& client, const std::vector<Channel>& channels,
                           bool hears) {
  for (const Channel& channel : channels)
    if (const auto found = clients_.find(channel);
        found != clients_.end() && found->second.contains(&client))
      found->second[&client] = hears;
}

// Servers that have none of them do not matter.
bool Channels::are_confirmed(const std::vector<Channel>& channels) const {
  for (const Channel& channel : channels)
    for (const client::Place place : places_for(channel))
      if (const auto found = subscribers_.find(place);
          found != subscribers_.end() && !found->second->is_complete())
        return false;
  return true;
}

void Channels::on_complete() {
  std::vector<Waiting> confirmed;
  std::erase_if(waiting_, [&](Waiting& waiting) {
    if (!are_confirmed(waiting.added)) return false;
    confirmed.push_back(std::move(waiting));
    return true;
  });
  for (const Waiting& waiting : confirmed) {
    if (waiting.pending->is_awaited()) set_hearing(*waiting.client, waiting.added, true);
    waiting.pending->on_reply(waiting.reply);
  }
}

void Channels::on_refused(const Channel& channel, const std::string& error) {
  const auto found = clients_.find(channel);
  if (found == clients_.end()) return;
  const Clients clients = std::move(found->second);
  clients_.erase(found);
  for (ChannelClient* client : std::views::keys(clients)) {
    const auto waiting = std::ranges::find_if(waiting_, [client](const Waiting& each) {
      return each.client == client && each.pending->is_awaited();
    });
    if (waiting == waiting_.end()) {  // it had the channel, and lost the right to it
      client->end_later();
      continue;
    }
    const Waiting refused = std::move(*waiting);
    waiting_.erase(waiting);
    client->forget_channels(refused.added);
    refused.pending->on_reply("-" + error + "\r\n");
  }
}

void Channels::tidy_up() {
  if (clients_.empty()) subscribers_.clear();
  const Instant now = loop_.now();
  std::vector<Waiting> late;
  std::erase_if(waiting_, [&](Waiting& waiting) {
    if (waiting.deadline > now) return false;
    late.push_back(std::move(waiting));
    return true;
  });
  std::string reason;
  for (const auto& [place, subscriber] : subscribers_)
    if (!subscriber->error().empty()) reason = ": " + subscriber->error();
  for (const Waiting& waiting : late) {
    if (waiting.pending->is_awaited()) waiting.client->end_later();
    waiting.pending->on_failure({Error(Errc::err, "no subscription in time" + reason), false});
  }
}

void Channels::on_message(const client::Message& message) {
  if (message.kind != client::Message::Kind::message) return;
  const Way way = !message.pattern.empty() ? Way::pattern
                  : message.is_sharded     ? Way::shard
                                           : Way::channel;
  const auto found = clients_.find({way, way == Way::pattern ? message.pattern : message.channel});
  if (found == clients_.end()) return;
  for (const auto& [client, hears] : found->second)
    if (hears) client->deliver(message);
}

}  // namespace banyan::proxy
