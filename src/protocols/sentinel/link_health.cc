#include "protocols/sentinel/link_health.h"

#include <utility>

namespace banyan::sentinel {
namespace {

// A server sends these to a new connection, which it then closes.
bool is_turned_away(Bytes error) {
  return error.starts_with("DENIED") || error.starts_with("ERR max number of clients");
}

}  // namespace

void LinkHealth::on_connected() {
  has_replied_ = false;
  greeting_error_.clear();
  probed_at.reset();
}

void LinkHealth::on_closed(const Closed& event, bool was_up) {
  if (event.link.kind == LinkKind::messages) return;  // both links meet the same network
  if (!was_up || event.is_invalid)
    commands_ = event.error;
  else if (!has_replied_)
    commands_ = closed_before_reply(event.error);
}

void LinkHealth::on_reply(const CommandLink::Sent& sent, const resp::Value& reply) {
  const Bytes text = reply.is_error() ? Bytes(reply.text) : Bytes();
  if (!std::exchange(has_replied_, true)) greeting_error_ = text;
  if (is_turned_away(text)) {
    commands_ = text;
  } else if (sent.request == CommandLink::Request::ping) {
    // A wrong password explains why all later commands get NOAUTH.
    const bool is_explained = text.starts_with("NOAUTH") && !greeting_error_.empty();
    commands_ = is_explained ? Bytes(greeting_error_) : is_sign_of_life(text) ? Bytes() : text;
  } else if (text.contains("NOPERM") && !sent.command.empty()) {  // EXEC puts its own code first
    refused_[sent.command] = text.substr(text.find("NOPERM"));
  } else {
    refused_.erase(sent.command);
  }
}

// The reply to SUBSCRIBE comes last, and is an array like the messages that follow it.
void LinkHealth::on_message(const resp::Value& reply) {
  if (!reply.items.empty()) messages_.clear();
  if (reply.is_error() && (reply.text.starts_with("NOPERM") || is_turned_away(reply.text)))
    messages_ = reply.text;
}

Bytes LinkHealth::cause() const {
  if (!commands_.empty()) return commands_;
  return refused_.empty() ? messages_ : refused_.begin()->second;
}

}  // namespace banyan::sentinel
