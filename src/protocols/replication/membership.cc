#include "protocols/replication/membership.h"

#include <fmt/core.h>

#include <algorithm>
#include <utility>

#include "base/number.h"
#include "base/take_until.h"

namespace banyan::replication {

Membership Membership::parse(Bytes text, Instant now) {
  Membership stored;
  while (!text.empty()) {
    Bytes line = trim(take_until(text, '\n'));
    const Bytes name = take_until(line, ' '), value = take_until(line, ' ');
    const std::int64_t port = parse_int(line).value_or(0);
    if (name == "history" && is_replid(value)) stored.see_group(value, now);
    if (name == "member" && std::in_range<std::uint16_t>(port))
      stored.see_member({std::string(value), static_cast<int>(port)}, now);
  }
  return stored;
}

std::string Membership::text() const {
  if (!has_group()) return "";
  std::string text = fmt::format("history {}\n", replid_);
  for (const Member& member : members_)
    text += fmt::format("member {} {}\n", member.address.host, member.address.port);
  return text;
}

void Membership::see_group(Bytes replid, Instant now) {
  replid_ = replid;
  group_seen_at_ = now;
}

// A replica may announce any text as its address. One without a port is a tool, such as the relay.
void Membership::see_member(const Address& address, Instant now) {
  const bool is_word =
      std::ranges::all_of(address.host, [](char c) { return c > ' ' && c <= '~'; });
  if (address.port <= 0 || address.host.empty() || !is_word) return;
  auto place = std::ranges::find(members_, address, &Member::address);
  if (place == members_.end() && members_.size() < kMembersMax)
    return members_.push_back({address, now});
  if (place == members_.end()) place = std::ranges::min_element(members_, {}, &Member::seen_at);
  if (place->seen_at < now) *place = {address, now};
}

void Membership::tick(Instant now) {
  std::erase_if(members_, [&](const Member& each) { return now - each.seen_at > kRemembered; });
  if (now - group_seen_at_ > kRemembered) replid_.clear();
}

std::size_t Membership::count_seen_since(Instant since) const {
  return static_cast<std::size_t>(
      std::ranges::count_if(members_, [&](const Member& each) { return each.seen_at >= since; }));
}

std::vector<Address> Membership::members() const {
  std::vector<Address> addresses;
  if (has_group())
    for (const Member& member : members_) addresses.push_back(member.address);
  return addresses;
}

}  // namespace banyan::replication
