#include "programs/proxy/hot/hot_values.h"

#include <utility>

#include "base/number.h"
#include "resp/request_writer.h"

namespace banyan::proxy {
namespace {

// The shortest time between two reads of a key that has not changed. Without it, a client that
// alternates writes and reads would cause an extra read for each of its own.
constexpr Duration kPause = 10ms;
constexpr Duration kRenewedAfter = 500ms, kAgeMax = 1s;

client::Deployment tracked(client::Deployment servers) {
  servers.login.protocol = 3;
  servers.tracking = {{"CLIENT", "TRACKING", "ON"}};
  return servers;
}

// The result of the transaction that read() sends. Its replies have the form "+OK +QUEUED +QUEUED
// *2 :ttl $5 hello", with line ends in place of the spaces.
struct Found {
  std::int64_t ttl_ms;  // negative if the key does not expire
  Bytes reply;
};
std::optional<Found> parse(Bytes replies) {
  constexpr Bytes kBoth = "*2\r\n:";
  while (replies.starts_with('+')) replies.remove_prefix(replies.find('\n') + 1);
  if (!replies.starts_with(kBoth)) return std::nullopt;
  replies.remove_prefix(kBoth.size());
  const auto life = parse_int(replies.substr(0, replies.find('\r')));
  replies.remove_prefix(replies.find('\n') + 1);
  if (!life) return std::nullopt;
  return Found{*life, replies};
}

// Only GET is cached, because its reply is the same in both protocols and for all clients.
bool is_get(std::span<const Bytes> words) {
  return words.size() == 2 && equals_ignoring_case(words[0], "get");
}

}  // namespace

HotValues::HotValues(Loop& loop, client::Deployment servers, std::uint64_t seed,
                     const HotLimits& limits)
    : loop_(loop), limits_(limits), router_(loop, tracked(std::move(servers)), seed) {
  router_.set_tracker(this);
}

HotValues::~HotValues() { router_.set_tracker(nullptr); }

void HotValues::want(std::span<const Bytes> words) {
  if (!is_get(words) || by_key_.contains(words[1])) return;
  make_room(limits_.keys - 1);
  Entry& entry = entries_.emplace_back(*this, words[1]);
  by_key_.emplace(entry.key, std::prev(entries_.end()));
  read(entry);
}

Bytes HotValues::find(std::span<const Bytes> words, Instant since) {
  const auto found = is_get(words) ? by_key_.find(words[1]) : by_key_.end();
  if (found == by_key_.end()) return {};
  Entry& entry = *found->second;
  entry.was_used = true;
  const Instant now = loop_.now();
  const bool is_known = (entry.is_uncacheable || !entry.reply.empty()) && entry.ends > now;
  if (is_known && entry.is_uncacheable) return {};
  if (is_known && entry.read_at >= since && entry.read_at + kAgeMax > now) {
    if (entry.asked_at + kRenewedAfter <= now) read(entry);
    return entry.reply;
  }
  if (entry.has_changed || entry.asked_at + kPause <= now) read(entry);
  return {};
}

// PTTL and GET run in one transaction, so that the time to live belongs to the value.
void HotValues::read(Entry& entry) {
  if (std::exchange(entry.is_asked, true)) return;
  entry.has_changed = false;
  entry.asked_at = loop_.now();
  client::Command command{.replies = 4, .is_readonly = true, .is_transaction = true};
  resp::append_command(command.bytes, {"MULTI"});
  resp::append_command(command.bytes, {"PTTL", entry.key});
  resp::append_command(command.bytes, {"GET", entry.key});
  resp::append_command(command.bytes, {"EXEC"});
  command.place = router_.has_one_group() ? 0 : router_.place_of(entry.key);
  entry.ticket = router_.start(std::move(command), entry);
}

void HotValues::on_read(Entry& entry, Bytes replies) {
  entry.is_asked = false;
  const std::optional<Found> found = parse(replies);
  if (!found || entry.has_changed) return;
  forget(entry);
  entry.has_changed = false;
  entry.read_at = entry.asked_at;
  entry.ends = found->ttl_ms < 0 ? Instant::max() : entry.read_at + found->ttl_ms * 1ms;
  entry.is_uncacheable = !found->reply.starts_with('$') || found->reply.size() > limits_.bytes / 4;
  if (entry.is_uncacheable) return;
  entry.reply = found->reply;
  bytes_ += entry.reply.size();
  make_room(limits_.keys);
}

void HotValues::forget(Entry& entry) {
  bytes_ -= entry.reply.size();
  std::string().swap(entry.reply);
  entry.is_uncacheable = false;
  entry.has_changed = true;  // a read in progress may return an older value
}

// Entries that have not been used since the previous pass are removed first.
void HotValues::make_room(std::size_t keys_max) {
  while (entries_.size() > keys_max || bytes_ > limits_.bytes) {
    Entry& first = entries_.front();
    if (std::exchange(first.was_used, false)) {
      entries_.splice(entries_.end(), entries_, entries_.begin());
      continue;
    }
    forget(first);
    if (first.is_asked) router_.cancel(first.ticket);
    by_key_.erase(first.key);
    entries_.pop_front();
  }
}

void HotValues::on_changed(const resp::Value& invalidation) {
  if (invalidation.items[1].is_null()) return on_forgotten();
  for (const resp::Value& key : invalidation.items[1].items)
    if (const auto found = by_key_.find(key.text); found != by_key_.end()) forget(*found->second);
}

void HotValues::on_forgotten() {
  for (Entry& entry : entries_) forget(entry);
}

}  // namespace banyan::proxy
