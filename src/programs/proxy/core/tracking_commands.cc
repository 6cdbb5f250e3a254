// CLIENT TRACKING, CACHING, TRACKINGINFO: client-side caching. The client has server connections of
// its own, on which the servers track what it reads; what they say of it goes to the client.
#include <fmt/core.h>

#include <algorithm>

#include "programs/proxy/core/session.h"

namespace banyan::proxy {
namespace {

using client::Caching;

constexpr Bytes kForgotten = ">2\r\n$10\r\ninvalidate\r\n_\r\n";

// Among those of CLIENT TRACKING ON.
template <class Word>
bool has_option(std::span<const Word> words, Bytes option) {
  for (std::size_t i = 3; i < words.size(); ++i) {
    if (equals_ignoring_case(words[i], option)) return true;
    if (equals_ignoring_case(words[i], "prefix")) ++i;
  }
  return false;
}

}  // namespace

// The servers check the options, with those of earlier commands: prefixes add up, all else must
// agree with the last one.
void Session::track(Words words) {
  Access access = access_;
  if (equals_ignoring_case(words[2], "off")) {
    access.stop_tracking();
    return change_access(access, "+OK\r\n", false);
  }
  if (!equals_ignoring_case(words[2], "on")) return reply_error("ERR syntax error");
  if (access.protocol == 2 || has_option(words, "redirect"))
    return reply_error(
        "ERR CLIENT TRACKING through a proxy needs RESP3 (HELLO 3), and has no REDIRECT");
  const client::Words command(words.begin(), words.end());
  std::vector<client::Words>& tracking = access.tracking;
  if (!has_option(words, "prefix")) {
    if (!tracking.empty() && tracking.back() == command) return reply_ok();
    if (tracking.size() > 1 && !has_option(words, "bcast"))
      tracking.erase(tracking.begin(), tracking.end() - 1);
  }
  tracking.push_back(command);
  access.tracker = facts_.id;
  change_access(access, "+OK\r\n", false);
}

void Session::cache_next(Words words) {
  const std::span<const std::string> mode =
      access_.is_tracking() ? std::span<const std::string>(access_.tracking.back())
                            : std::span<const std::string>();
  const bool opts_in = has_option(mode, "optin"), is_yes = equals_ignoring_case(words[2], "yes");
  if (!opts_in && !has_option(mode, "optout"))
    return reply_error(
        "ERR CLIENT CACHING can be called only when the client is in tracking mode with OPTIN or "
        "OPTOUT mode enabled");
  if (!is_yes && !equals_ignoring_case(words[2], "no")) return reply_error("ERR syntax error");
  if (is_yes != opts_in)
    return reply_error(
        fmt::format("ERR CLIENT CACHING {} is only valid when tracking is enabled in {} mode.",
                    is_yes ? "YES" : "NO", is_yes ? "OPTIN" : "OPTOUT"));
  caching_ = is_yes ? Caching::yes : Caching::no;
  update_way();
  reply_ok();
}

// ---- What the servers say.

void Session::on_changed(const resp::Value& invalidation) {
  const resp::Value& keys = invalidation.items[1];
  if (keys.is_null()) return push_invalidation(kForgotten);
  std::string push = fmt::format(">2\r\n$10\r\ninvalidate\r\n*{}\r\n", keys.items.size());
  for (const resp::Value& key : keys.items) {
    push += fmt::format("${}\r\n", key.text.size());
    push += key.text;
    push += "\r\n";
  }
  push_invalidation(push);
}

void Session::on_forgotten() { push_invalidation(kForgotten); }

void Session::push_invalidation(Bytes push) {
  if (!is_open() || ends_) return;
  append(push);
  // Of the replies that are held back until others have come, some may be older than the change.
  if (pending_ > 0 && !is_blocked()) settle(enqueue(0), push);
}

}  // namespace banyan::proxy
