#include "programs/proxy/core/subscriptions.h"

#include <fmt/core.h>

#include "base/check.h"
#include "programs/proxy/core/reply_text.h"

namespace banyan::proxy {
namespace {

constexpr std::size_t kUntakenMessagesMax = 32UL * 1024 * 1024;

}  // namespace

Subscriptions::~Subscriptions() { CHECK(channels_.empty()); }

bool Subscriptions::add(const Channel& channel) {
  if (!channels_.insert(channel).second) return false;
  login_.channels().add(*this, channel);
  return true;
}

void Subscriptions::remove(const Channel& channel) {
  if (channels_.erase(channel) > 0) login_.channels().remove(*this, channel);
}

void Subscriptions::clear() { forget_channels(std::vector(channels_.begin(), channels_.end())); }

void Subscriptions::forget_channels(std::span<const Channel> forgotten) {
  for (const Channel& channel : forgotten) remove(channel);
}

void Subscriptions::deliver(const client::Message& message) {
  if (!replies_.accepts_pushes()) return;
  if (replies_.unsent() > kUntakenMessagesMax) return connection_.mark_overdue();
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
