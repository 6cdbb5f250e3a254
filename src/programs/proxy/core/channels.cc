#include "programs/proxy/core/channels.h"

#include <algorithm>
#include <ranges>
#include <utility>

#include "programs/proxy/core/channel_places.h"

namespace banyan::proxy {
namespace {

constexpr Duration kPatience = 1s;

}  // namespace

std::vector<client::Place> Channels::places_for(const Channel& channel) const {
  return find_places(router_, channel.first, channel.second);
}

client::Subscriber& Channels::subscriber_at(client::Place place) {
  std::unique_ptr<client::Subscriber>& subscriber = subscribers_[place];
  if (subscriber == nullptr) {
    subscriber = client::make_subscriber(
        loop_, router_, place,
        [this, place](const client::Message& message) { on_message(place, message); });
    subscriber->set_on_complete([this] { on_complete(); });
    subscriber->set_on_unreachable([this] { on_complete(); });
    subscriber->set_on_refused(
        [this](const Channel& channel, const std::string& error) { on_refused(channel, error); });
  }
  return *subscriber;
}

void Channels::add(ChannelClient& client, const Channel& channel, bool is_restored) {
  Clients& clients = clients_[channel];
  if (clients.empty())
    for (const client::Place place : places_for(channel))
      subscriber_at(place).add(channel.first, channel.second, is_restored);
  clients.emplace(&client, true);
}

void Channels::remove(ChannelClient& client, const Channel& channel) {
  const auto found = clients_.find(channel);
  if (found == clients_.end() || found->second.erase(&client) == 0 || !found->second.empty())
    return;
  clients_.erase(found);
  // A cluster has a subscriber for each slot that has sharded channels.
  if (router_.is_cluster() && channel.first == Way::shard)
    return subscriber_at(places_for(channel).front()).remove(channel.first, channel.second);
  for (const auto& [place, subscriber] : subscribers_)
    subscriber->remove(channel.first, channel.second);
}

void Channels::follow_servers() {
  if (router_.has_one_group()) return;
  const bool has_slots = router_.deployment().has_slots();
  const std::vector<client::Place> members =
      has_slots ? router_.group_places() : router_.all_places();
  if (has_slots && std::exchange(groups_, members) == members) return;
  std::erase_if(subscribers_, [&](const auto& each) {
    return router_.names_group(each.first) && std::ranges::count(members, each.first) == 0;
  });
  for (const Channel& channel : std::views::keys(clients_)) {
    const std::vector<client::Place> places = places_for(channel);
    if (!has_slots)
      for (const auto& [place, subscriber] : subscribers_)
        if (std::ranges::count(places, place) == 0)
          subscriber->remove(channel.first, channel.second);
    for (const client::Place place : places)
      subscriber_at(place).add(channel.first, channel.second, true);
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
  Waiting waiting{.client = &client,
                  .pending = &pending,
                  .reply = std::move(reply),
                  .added = std::move(added),
                  .deadline = loop_.now() + timeout,
                  .patient_until = loop_.now() + std::min(kPatience, timeout / 2)};
  if (is_confirmed(waiting)) return pending.on_reply(waiting.reply);
  set_receiving(client, waiting.added, false);
  deadline_.ring_by(waiting.patient_until);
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
  for (; waiting.confirmed < waiting.added.size(); ++waiting.confirmed) {
    const std::vector<client::Place> places = places_for(waiting.added[waiting.confirmed]);
    for (const client::Place place : places)
      if (is_awaited(place, place == places.front(), waiting)) return false;
  }
  return true;
}

bool Channels::is_awaited(client::Place place, bool is_first, const Waiting& waiting) const {
  const auto found = subscribers_.find(place);
  if (found == subscribers_.end() || found->second->is_complete()) return false;
  if (router_.deployment().has_slots())
    return is_first || (!found->second->is_unreachable() && loop_.now() < waiting.patient_until);
  return place == client::kAnywhere || !found->second->is_unreachable() ||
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
  groups_.clear();
  on_complete();  // for clients that have left
}

void Channels::expire() {
  on_complete();  // for those whose patience has ended
  const Instant now = loop_.now();
  std::vector<Waiting> late;
  std::erase_if(waiting_, [&](Waiting& waiting) {
    if (waiting.deadline > now) return false;
    late.push_back(std::move(waiting));
    return true;
  });
  for (const Waiting& waiting : waiting_)
    deadline_.ring_by(waiting.patient_until > now ? waiting.patient_until : waiting.deadline);
  std::string reason;
  for (const auto& [place, subscriber] : subscribers_)
    if (!subscriber->error().empty()) reason = ": " + subscriber->error();
  for (const Waiting& waiting : late) {
    if (waiting.pending->is_awaited()) waiting.client->end_later();
    waiting.pending->on_failure(
        {Error(Errc::timed_out,
               "timed out waiting for the server to confirm the subscription" + reason),
         false});
  }
}

void Channels::on_message(client::Place place, const client::Message& message) {
  if (message.kind != client::Message::Kind::message || !is_passed_on(router_, place, message))
    return;
  const Way way = !message.pattern.empty() ? Way::pattern
                  : message.is_sharded     ? Way::shard
                                           : Way::channel;
  const auto found = clients_.find({way, way == Way::pattern ? message.pattern : message.channel});
  if (found == clients_.end()) return;
  for (const auto& [client, is_receiving] : found->second)
    if (is_receiving) client->deliver(message);
}

}  // namespace banyan::proxy
