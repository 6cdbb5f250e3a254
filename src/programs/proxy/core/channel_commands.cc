// SUBSCRIBE, UNSUBSCRIBE and their kind; messages.
#include <fmt/core.h>

#include "programs/proxy/core/channels.h"
#include "programs/proxy/core/worker.h"

namespace banyan::proxy {
namespace {

using Way = Channels::Way;

constexpr std::size_t kUntakenMessagesMax = 32UL * 1024 * 1024;

// "(p|s)subscribe", "(p|s)unsubscribe".
Way way_of(Bytes verb) {
  const char first = to_lower(verb[0]);
  return first == 'p'                               ? Way::pattern
         : first == 's' && to_lower(verb[1]) != 'u' ? Way::shard
                                                    : Way::channel;
}

void add_bulk(std::string& out, Bytes text) {
  out += fmt::format("${}\r\n", text.size());
  out += text;
  out += "\r\n";
}

}  // namespace

// As Redis counts: sharded channels apart from the others.
std::size_t Session::count_channels(Way way) const {
  const auto is_counted = [way](const Channels::Channel& channel) {
    return (channel.first == Way::shard) == (way == Way::shard);
  };
  return static_cast<std::size_t>(std::ranges::count_if(channels_, is_counted));
}

void Session::add_channel_reply(std::string& out, Bytes verb, const std::string* channel,
                                Way way) const {
  out += access_.protocol == 3 ? ">3\r\n" : "*3\r\n";
  add_bulk(out, lower(verb));
  if (channel != nullptr)
    add_bulk(out, *channel);
  else
    out += access_.protocol == 3 ? "_\r\n" : "$-1\r\n";
  out += fmt::format(":{}\r\n", count_channels(way));
}

void Session::subscribe(const Request& request) {
  const Bytes verb = request.words[0];
  const Way way = way_of(verb);
  Channels& channels = pool_.channels(access_);
  std::string text;
  std::vector<Channels::Channel> added;
  for (const Bytes name : request.words.subspan(1)) {
    const auto& [channel, is_new] = channels_.emplace(way, name);
    if (is_new) channels.add(*this, added.emplace_back(*channel));
    add_channel_reply(text, verb, &channel->second, way);
  }
  update_way();
  is_alone_ = true;
  channels.confirm(*this, begin(0), std::move(text), std::move(added));
}

void Session::unsubscribe(const Request& request) {
  const Bytes verb = request.words[0];
  const Way way = way_of(verb);
  std::vector<std::string> names(request.words.begin() + 1, request.words.end());
  if (names.empty())
    for (const auto& [of, name] : channels_)
      if (of == way) names.push_back(name);
  std::string text;
  for (const std::string& name : names) {
    const Channels::Channel channel(way, name);
    if (channels_.erase(channel) > 0) pool_.channels(access_).remove(*this, channel);
    add_channel_reply(text, verb, &name, way);
  }
  if (names.empty()) add_channel_reply(text, verb, nullptr, way);
  update_way();
  reply(text);
}

void Session::forget_channels(std::span<const Channels::Channel> forgotten) {
  for (const Channels::Channel& channel : forgotten)
    if (channels_.erase(channel) > 0) pool_.channels(access_).remove(*this, channel);
  update_way();
}

void Session::forget_channels() {
  if (!channels_.empty()) forget_channels(std::vector(channels_.begin(), channels_.end()));
}

void Session::deliver(const client::Message& message) {
  if (!is_open() || ends_) return;
  if (unsent() > kUntakenMessagesMax) {
    is_overdue_ = true;
    return worker_.expect_to_send(*this);
  }
  const bool has_pattern = !message.pattern.empty();
  std::string text =
      fmt::format("{}{}\r\n", access_.protocol == 3 ? '>' : '*', has_pattern ? 4 : 3);
  add_bulk(text, has_pattern ? "pmessage" : message.is_sharded ? "smessage" : "message");
  if (has_pattern) add_bulk(text, message.pattern);
  add_bulk(text, message.channel);
  add_bulk(text, message.text);
  append(text);
}

}  // namespace banyan::proxy
