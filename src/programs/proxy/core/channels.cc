#include "programs/proxy/core/channels.h"

#include <algorithm>
#include <ranges>
#include <utility>

#include "client/subscriptions.h"

namespace banyan::proxy {

std::vector<client::Place> Channels::places_for(const Channel& channel) const {
  return client::find_channel_places(router_, channel.first, channel.second);
}

client::Subscriber& Channels::subscriber_at(client::Place place) {
  std::unique_ptr<client::Subscriber>& subscriber = subscribers_[place];
  if (subscriber == nullptr) {
    subscriber = client::make_subscriber(
        loop_, router_, place, [this](const client::Message& message) { on_message(message); });
    subscriber->set_on_complete([this] { on_complete(); });
    subscriber->set_on_unreachable([this] { on_complete(); });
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
  // There may be a subscriber for each slot. In a ring, an ejection may have changed the place.
  if (router_.deployment().has_slots())
    return subscriber_at(places_for(channel).front()).remove(channel.first, channel.second);
  for (const auto& [place, subscriber] : subscribers_)
    subscriber->remove(channel.first, channel.second);
}

void Channels::follow_ring() {
  if (router_.has_one_group() || router_.deployment().has_slots()) return;
  const std::vector<client::Place> members = router_.all_places();
  std::erase_if(subscribers_,
                [&](const auto& each) { return std::ranges::count(members, each.first) == 0; });
  for (const Channel& channel : std::views::keys(clients_)) {
    const std::vector<client::Place> places = places_for(channel);
    for (const auto& [place, subscriber] : subscribers_)
      if (std::ranges::count(places, place) == 0) subscriber->remove(channel.first, channel.second);
    for (const client::Place place : places)
      subscriber_at(place).add(channel.first, channel.second);
  }
  for (Waiting& waiting : waiting_) waiting.confirmed = 0;
  on_complete();
}

std::vector<client::Place> Channels::incomplete_places() const {
  std::vector<client::Place> places;
  for (const auto& [place, subscriber] : subscribers_)
    if (!subscriber->is_complete()) places.push_back(place);
  return places;
}

void Channels::confirm(ChannelClient& client, PendingReply& pending, std::string reply,
                       std::vector<Channel> added, Duration timeout) {
  Waiting waiting{&client, &pending, std::move(reply), std::move(added), loop_.now() + timeout};
  if (is_confirmed(waiting)) return pending.on_reply(waiting.reply);
  set_receiving(client, waiting.added, false);
  deadline_.ring_by(waiting.deadline);
  waiting_.push_back(std::move(waiting));
}

void Channels::set_receiving(ChannelClient& client, const std::vector<Channel>& channels,
                             bool is_receiving) {
  for (const Channel& channel : channels)
    if (const auto found = clients_.find(channel);
        found != clients_.end() && found->second.contains(&client))
      found->second[&client] = is_receiving;
}

// Only the servers that hold one of the added channels are waited for.
bool Channels::is_confirmed(Waiting& waiting) const {
  for (; waiting.confirmed < waiting.added.size(); ++waiting.confirmed)
    for (const client::Place place : places_for(waiting.added[waiting.confirmed]))
      if (is_awaited(place)) return false;
  return true;
}

bool Channels::is_awaited(client::Place place) const {
  const auto found = subscribers_.find(place);
  if (found == subscribers_.end() || found->second->is_complete()) return false;
  const bool is_in_ring = place != client::kAnywhere && !router_.deployment().has_slots();
  return !is_in_ring || !found->second->is_unreachable() ||
         router_.find_group(place)->has_alternatives;
}

void Channels::on_complete() {
  std::vector<Waiting> confirmed;
  std::erase_if(waiting_, [&](Waiting& waiting) {
    if (!is_confirmed(waiting)) return false;
    confirmed.push_back(std::move(waiting));
    return true;
  });
  for (const Waiting& waiting : confirmed) {
    if (waiting.pending->is_awaited()) set_receiving(*waiting.client, waiting.added, true);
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
    if (waiting == waiting_.end()) {  // the client was subscribed, and has lost the permission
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
  if (!clients_.empty()) return;
  subscribers_.clear();
  on_complete();  // for clients that have left
}

void Channels::expire() {
  const Instant now = loop_.now();
  std::vector<Waiting> late;
  std::erase_if(waiting_, [&](Waiting& waiting) {
    if (waiting.deadline > now) return false;
    late.push_back(std::move(waiting));
    return true;
  });
  for (const Waiting& waiting : waiting_) deadline_.ring_by(waiting.deadline);
  std::string reason;
  for (const auto& [place, subscriber] : subscribers_)
    if (!subscriber->error().empty()) reason = ": " + subscriber->error();
  for (const Waiting& waiting : late) {
    if (waiting.pending->is_awaited()) waiting.client->end_later();
    waiting.pending->on_failure(
        {Error(Errc::err, "timed out waiting for the server to confirm the subscription" + reason),
         false});
  }
}

void Channels::on_message(const client::Message& message) {
  if (message.kind != client::Message::Kind::message) return;
  const Way way = !message.pattern.empty() ? Way::pattern
                  : message.is_sharded     ? Way::shard
                                           : Way::channel;
  const auto found = clients_.find({way, way == Way::pattern ? message.pattern : message.channel});
  if (found == clients_.end()) return;
  for (const auto& [client, is_receiving] : found->second)
    if (is_receiving) client->deliver(message);
}

}  // namespace banyan::proxy
