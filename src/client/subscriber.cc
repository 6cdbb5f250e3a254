#include "client/subscriber.h"

#include <array>
#include <utility>

#include "base/resubscription.h"

namespace banyan::client {
namespace {

constexpr Duration kPause = 50ms, kCheckInterval = 25ms;
// A new connection loses messages, so a server that is only busy gets ample time.
constexpr Duration kPingAfter = 1s, kVanishedAfter = 10s;
// Of the command names, indexed by Way.
constexpr std::array<const char*, 3> kPrefixes = {"", "P", "S"};

}  // namespace

Subscriber::Subscriber(Loop& loop, const Login& login, Where where, OnMessage on_message)
    : loop_(loop), login_(login), where_(std::move(where)), on_message_(std::move(on_message)) {
  connect();
}

Subscriber::~Subscriber() {
  loop_.cancel(retry_);
  loop_.cancel(check_timer_);
}

void Subscriber::follow(IsAcceptable is_acceptable) {
  is_acceptable_ = std::move(is_acceptable);
  check_server();
}

void Subscriber::check_server() {
  check_timer_ = loop_.call_after(kCheckInterval, [this] { check_server(); });
  const std::optional<Address> named = where_();
  // After MOVED, the link is more up to date than `where_`. It therefore moves only when the result
  // of `where_` changes.
  if (named && named != address_ && named != named_ &&
      (link_ == nullptr || !link_->is_open() || !is_acceptable_(address_))) {
    has_gap_ = has_gap_ || (link_ != nullptr && link_->is_open());
    loop_.cancel(std::exchange(retry_, TimerId::none));
    connect();
  }
  if (link_ != nullptr && link_->is_open()) test_connection();
}

// A machine that loses its power closes no connection, and a subscriber has nothing else to send.
void Subscriber::test_connection() {
  const Duration quiet = loop_.now() - heard_;
  if (is_pinged_ || !unconfirmed_.empty()) {
    if (quiet >= kVanishedAfter) reconnect();
  } else if (quiet >= kPingAfter) {
    is_pinged_ = true;
    heard_ = loop_.now();  // restart the timeout, since this process may have been suspended
    link_->send_quietly({"PING"});
    link_->flush();
  }
}

void Subscriber::add(Way way, const std::string& name, bool is_restored) {
  const auto [channel, is_new] = channels_.emplace(way, name);
  if (is_new && !is_restored) new_channels_.insert(*channel);
  if (!is_new || link_ == nullptr || !link_->is_open()) return;
  send_command("SUBSCRIBE", *channel);
  unconfirmed_.push_back(*channel);
  link_->flush();
}

void Subscriber::remove(Way way, const std::string& name) {
  const Channel channel(way, name);
  new_channels_.erase(channel);
  if (channels_.erase(channel) == 0 || link_ == nullptr || !link_->is_open()) return;
  send_command("UNSUBSCRIBE", channel);
  link_->flush();
}

void Subscriber::reconnect() {
  if (link_ == nullptr) return;
  has_gap_ = has_gap_ || link_->is_open();
  link_.reset();
  try_later();
}

void Subscriber::send_command(const char* verb, const Channel& channel) {
  link_->send_quietly(
      {kPrefixes[static_cast<std::size_t>(channel.first)] + std::string(verb), channel.second});
}

void Subscriber::connect() {
  named_ = where_();
  const std::optional<Address> to = moved_to_ ? std::exchange(moved_to_, std::nullopt) : named_;
  if (!to) return try_later();
  address_ = *to;
  Login login = login_;
  if (std::exchange(needs_exemption_, false)) {
    const std::string name = std::exchange(login.client_name, "");
    login.tool_name = std::string(kResubscriberName) + (name.empty() ? "" : ":") + name;
  }
  link_ = std::make_unique<Link>(loop_, address_, login, static_cast<Link::Owner&>(*this));
}

void Subscriber::try_later() {
  loop_.cancel(retry_);
  retry_ = loop_.call_after(kPause, [this] {
    retry_ = TimerId::none;
    connect();
  });
}

void Subscriber::on_open(Link& link) {
  error_.clear();
  is_unreachable_ = false;
  heard_ = loop_.now();
  is_pinged_ = false;
  unconfirmed_.assign(channels_.begin(), channels_.end());
  for (const Channel& channel : channels_) send_command("SUBSCRIBE", channel);
  link.flush();
  if (channels_.empty() && on_complete_) on_complete_();
}

void Subscriber::on_ended(Link& link, const Error& cause) {
  error_ = cause.describe();
  has_gap_ = has_gap_ || link.was_open();
  is_unreachable_ = !link.was_open() && cause.code() != Errc::custom;
  link_.reset();
  try_later();
  if (is_unreachable_ && on_unreachable_) on_unreachable_();
}

void Subscriber::confirm() {
  if (unconfirmed_.empty()) return;
  new_channels_.erase(unconfirmed_.front());
  unconfirmed_.pop_front();
  if (!unconfirmed_.empty()) return;
  if (std::exchange(has_gap_, false))
    on_message_({.kind = Message::Kind::gap, .channel = {}, .text = {}, .pattern = {}});
  if (on_complete_) on_complete_();
}

// The user lacks permission, memory is full, or the slot has moved.
void Subscriber::on_error(const std::string& text) {
  error_ = text;
  if (error_.starts_with("MOVED "))  // "MOVED 3999 127.0.0.1:6381"
    moved_to_ = parse_endpoint(Bytes(error_).substr(error_.rfind(' ') + 1), address_);
  if (unconfirmed_.empty()) return reconnect();
  const Channel refused = unconfirmed_.front();
  const bool is_full = error_.starts_with("OOM");
  if (is_full && !channels_.contains(refused)) return confirm();  // it is no longer wanted
  needs_exemption_ = is_full && !new_channels_.contains(refused);
  if (!on_refused_ || needs_exemption_ || !(is_full || error_.starts_with("NOPERM")))
    return reconnect();
  channels_.erase(refused);
  on_refused_(refused, error_);
  confirm();
}

void Subscriber::on_push(Link&, const resp::Value& value) {
  const std::vector<resp::Value>& items = value.items;
  heard_ = loop_.now();
  // PING was sent when no subscription was unconfirmed, so the first error is its reply.
  const bool is_pong = items.empty() || items[0].text == "pong";
  if (is_pong && std::exchange(is_pinged_, false)) return;
  if (value.is_error()) return on_error(value.text);
  if (items.size() < 3) return;
  const std::string& kind = items[0].text;
  if (kind == "subscribe" || kind == "psubscribe" || kind == "ssubscribe") return confirm();
  if (kind == "sunsubscribe" && channels_.contains({Way::shard, items[1].text}))
    return reconnect();  // its slot has moved
  if (kind == "message" || kind == "smessage") {
    on_message_({.channel = items[1].text,
                 .text = items[2].text,
                 .pattern = {},
                 .is_sharded = kind == "smessage"});
  } else if (kind == "pmessage" && items.size() == 4) {
    on_message_({.channel = items[2].text, .text = items[3].text, .pattern = items[1].text});
  }
}

}  // namespace banyan::client
