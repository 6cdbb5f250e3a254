#include "programs/proxy/core/subscriptions.h"

#include <fmt/core.h>

#include "base/check.h"
#include "programs/proxy/core/reply_text.h"

namespace banyan::proxy {
namespace {

constexpr std::size_t kUnreadMessagesMax = 32UL * 1024 * 1024;

// The client, its worker and the connection to the server each have the name in a tree.
std::size_t bytes_of(const Channels::Channel& channel) { return 3 * (channel.second.size() + 112); }

}  // namespace

Subscriptions::~Subscriptions() { CHECK(channels_.empty()); }

bool Subscriptions::add(const Channel& channel, bool is_restored) {
  if (!channels_.insert(channel).second) return false;
  login_.channels().add(*this, channel, is_restored);
  sharded_ += channel.first == Channels::Way::shard ? 1 : 0;
  bytes_ += bytes_of(channel);
  connection_.worker().note_memory(bytes_of(channel));
  return true;
}

void Subscriptions::remove(const Channel& channel) {
  if (channels_.erase(channel) == 0) return;
  login_.channels().remove(*this, channel);
  sharded_ -= channel.first == Channels::Way::shard ? 1 : 0;
  bytes_ -= bytes_of(channel);
}

void Subscriptions::clear() { forget_channels(std::vector(channels_.begin(), channels_.end())); }

void Subscriptions::forget_channels(std::span<const Channel> forgotten) {
  for (const Channel& channel : forgotten) remove(channel);
}

void Subscriptions::deliver(const client::Message& message) {
  if (!replies_.accepts_pushes()) return;
  if (replies_.unsent() > kUnreadMessagesMax)
    return connection_.evict("it has more than 32 MiB of unread messages");
  const bool has_pattern = !message.pattern.empty();
  std::string text =
      fmt::format("{}{}\r\n", login_.protocol() == 3 ? '>' : '*', has_pattern ? 4 : 3);
  append_bulk(text, has_pattern ? "pmessage" : message.is_sharded ? "smessage" : "message");
  if (has_pattern) append_bulk(text, message.pattern);
  append_bulk(text, message.channel);
  append_bulk(text, message.text);
  replies_.push(text);
}

}  // namespace banyan::proxy
