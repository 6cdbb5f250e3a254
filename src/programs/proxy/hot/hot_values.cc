#include "programs/proxy/hot/hot_values.h"

#include <algorithm>
#include <utility>

#include "base/number.h"
#include "client/run_command.h"
#include "resp/request_writer.h"

namespace banyan::proxy {
namespace {

// The shortest time between two reads of a key that has not changed. Without it, a client that
// alternates writes and reads would cause an extra read for each of its own.
constexpr Duration kPause = 10ms;
constexpr Duration kRenewedAfter = 500ms, kAgeMax = 1s;
constexpr std::size_t kNameBytesMax = 4096;

client::Deployment tracked(client::Deployment servers) {
  servers.login.protocol = 3;
  servers.tracking = {{"CLIENT", "TRACKING", "ON"}};
  return servers;
}

// The result of the transaction that read() sends. Its replies have the form "+OK +QUEUED +QUEUED
// *2 :ttl $5 hello", with line ends in place of the spaces.
struct Found {
  std::int64_t ttl_ms;  // -1 if the key does not expire, and -2 if it is missing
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

// The replies of these reads depend on nothing but the value of their key. With FORMAT, that of
// JSON.GET also depends on the protocol.
bool can_be_cached(std::span<const Bytes> words) {
  static constexpr Bytes kReads[] = {"get",   "hget",  "hgetall", "hmget",   "json.get",
                                     "hkeys", "hvals", "hlen",    "hexists", "hstrlen"};
  const auto is_command = [&](Bytes name) { return equals_ignoring_case(words[0], name); };
  const auto is_format = [](Bytes word) { return equals_ignoring_case(word, "format"); };
  return words.size() > 1 && std::ranges::any_of(kReads, is_command) &&
         (!is_command("json.get") || std::ranges::none_of(words.subspan(2), is_format));
}

// The name of an entry consists of its command in lower case and the arguments after the key.
void write_name(std::string& name, std::span<const Bytes> words) {
  name.clear();
  for (const char c : words[0]) name += to_lower(c);
  if (words.size() > 2) resp::append_command(name, words.subspan(2));
}

// Tracking needs RESP3. In the replies of those reads, only maps and nulls differ from RESP2.
std::string in_resp2(Bytes reply) {
  if (reply.starts_with('_')) return "$-1\r\n";
  if (!reply.starts_with('*') && !reply.starts_with('%')) return std::string(reply);
  std::string elements;
  std::size_t count = 0;
  for (reply.remove_prefix(reply.find('\n') + 1); !reply.empty(); ++count) {
    const Bytes element = client::take_reply(reply);
    elements += element.starts_with('_') ? "$-1\r\n" : element;
  }
  return '*' + std::to_string(count) + "\r\n" + elements;
}

}  // namespace

HotValues::HotValues(Loop& loop, client::Deployment servers, std::uint64_t seed,
                     const HotLimits& limits)
    : loop_(loop),
      limits_(limits),
      protocol_(servers.login.protocol),
      router_(loop, tracked(std::move(servers)), seed) {
  router_.set_tracker(this);
}

HotValues::~HotValues() { router_.set_tracker(nullptr); }

HotValues::Entry* HotValues::find_entry(std::span<const Bytes> words) {
  const auto of_key = words.size() > 1 ? by_key_.find(words[1]) : by_key_.end();
  if (of_key == by_key_.end() || !can_be_cached(words)) return nullptr;
  write_name(name_, words);
  const auto found = of_key->second.find(name_);
  return found == of_key->second.end() ? nullptr : found->second;
}

void HotValues::want(std::span<const Bytes> words) {
  if (!can_be_cached(words) || find_entry(words) != nullptr) return;
  write_name(name_, words);
  if (name_.size() > kNameBytesMax) return;
  if (!by_key_.contains(words[1])) make_room(limits_.keys - 1);
  Entry& entry = entries_.emplace_back(*this, words, name_);
  auto& of_key = by_key_[entry.key()];
  if (!of_key.empty()) entry.counted_bytes = sizeof(Entry) + entry.key().size() + 2 * name_.size();
  bytes_ += entry.counted_bytes;
  of_key.emplace(entry.name, &entry);
  read(entry);
  make_room(limits_.keys);
}

Bytes HotValues::find(std::span<const Bytes> words, Instant since) {
  Entry* const found = find_entry(words);
  if (found == nullptr) return {};
  Entry& entry = *found;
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

// PTTL and the read run in one transaction, so that the time to live belongs to the value.
void HotValues::read(Entry& entry) {
  if (std::exchange(entry.is_asked, true)) return;
  entry.has_changed = false;
  entry.asked_at = loop_.now();
  client::Command command{.replies = 4, .is_readonly = true, .is_transaction = true};
  resp::append_command(command.bytes, {"MULTI"});
  resp::append_command(command.bytes, {"PTTL", entry.key()});
  resp::append_command(command.bytes, std::vector<Bytes>(entry.words.begin(), entry.words.end()));
  resp::append_command(command.bytes, {"EXEC"});
  command.place = router_.has_one_group() ? 0 : router_.place_of(entry.key());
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
  entry.is_uncacheable = found->ttl_ms == -2 || found->reply.starts_with('-') ||
                         found->reply.size() > limits_.bytes / 4;
  if (entry.is_uncacheable) return;
  entry.reply = protocol_ == 2 ? in_resp2(found->reply) : std::string(found->reply);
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
  while (by_key_.size() > keys_max || bytes_ > limits_.bytes) {
    Entry& first = entries_.front();
    if (std::exchange(first.was_used, false)) {
      entries_.splice(entries_.end(), entries_, entries_.begin());
      continue;
    }
    forget(first);
    if (first.is_asked) router_.cancel(first.ticket);
    bytes_ -= first.counted_bytes;
    const auto of_key = by_key_.find(first.key());
    of_key->second.erase(first.name);
    if (of_key->second.empty()) by_key_.erase(of_key);
    entries_.pop_front();
  }
}

void HotValues::on_changed(const resp::Value& invalidation) {
  if (invalidation.items[1].is_null()) return on_forgotten();
  for (const resp::Value& key : invalidation.items[1].items) {
    const auto of_key = by_key_.find(key.text);
    if (of_key == by_key_.end()) continue;
    for (const auto& [name, entry] : of_key->second) forget(*entry);
  }
}

void HotValues::on_forgotten() {
  for (Entry& entry : entries_) forget(entry);
}

}  // namespace banyan::proxy
