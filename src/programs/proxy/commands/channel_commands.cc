#include "programs/proxy/commands/channel_commands.h"

#include <fmt/core.h>

#include <algorithm>

#include "programs/proxy/core/forwarding.h"

namespace banyan::proxy {
namespace {

using Way = Channels::Way;

// "(p|s)subscribe", "(p|s)unsubscribe".
Way way_of(Bytes verb) {
  const char first = to_lower(verb[0]);
  if (first == 'p') return Way::pattern;
  return first == 's' && !equals_ignoring_case(verb, "subscribe") ? Way::shard : Way::channel;
}

// `channel` is null if an UNSUBSCRIBE has found no channel.
void append_channel_reply(std::string& out, const Call& call, const std::string* channel) {
  const Bytes verb = call.words()[0];
  out += call.protocol() == 3 ? ">3\r\n" : "*3\r\n";
  append_bulk(out, lower(verb));
  if (channel != nullptr)
    append_bulk(out, *channel);
  else
    out += null_bulk(call.protocol());
  out += fmt::format(
      ":{}\r\n", call.client.is_subscriber() ? call.client.subscriptions().count(way_of(verb)) : 0);
}

}  // namespace

void run_subscribe(const Call& call) {
  Client& client = call.client;
  Subscriptions& subscriptions = client.subscriptions();
  const Way way = way_of(call.words()[0]);
  std::string text;
  std::vector<Channels::Channel> added;
  for (const Bytes name : call.words().subspan(1)) {
    const Channels::Channel channel(way, name);
    if (subscriptions.add(channel)) added.push_back(channel);
    append_channel_reply(text, call, &channel.second);
  }
  PendingReply& pending = client.replies().begin();
  client.replies().hold_up_later_requests();
  client.login().channels().confirm(subscriptions, pending, std::move(text), std::move(added),
                                    request_timeout(client.login()));
}

void run_unsubscribe(const Call& call) {
  Client& client = call.client;
  const Way way = way_of(call.words()[0]);
  std::vector<std::string> names(call.words().begin() + 1, call.words().end());
  if (names.empty())
    for (const auto& [of, name] : client.channels())
      if (of == way) names.push_back(name);
  std::string text;
  for (const std::string& name : names) {
    if (client.is_subscriber()) client.subscriptions().remove({way, name});
    append_channel_reply(text, call, &name);
  }
  if (names.empty()) append_channel_reply(text, call, nullptr);
  call.reply(text);
}

}  // namespace banyan::proxy
