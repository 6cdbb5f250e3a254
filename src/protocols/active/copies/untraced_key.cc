#include "protocols/active/copies/untraced_key.h"

#include <set>
#include <tuple>

#include "base/number.h"
#include "protocols/active/expiry.h"

namespace banyan::active {

namespace {

// A value in a form that does not depend on the order in a hash table.
struct Content {
  std::vector<Bytes> ordered;
  std::vector<std::tuple<Bytes, Bytes, Bytes>> unordered;
  UnixMs deadline = kNoExpiry;

  bool is_like(const Content& other) const {
    return ordered == other.ordered && unordered == other.unordered;
  }
};

// The result holds views of `commands`, which come from whole_commands(). It lacks the data
// that have expired at `now`.
Content content_of(Bytes commands, UnixMs now = 0) {
  Content content;
  std::set<Bytes> expired;
  for (const Write& write : Writes(commands)) {
    const std::vector<Bytes>& words = write.words;
    if (const std::size_t step = words[0] == "HSET" ? 2 : 1; step == 2 || words[0] == "SADD") {
      for (std::size_t i = 2; i + step <= words.size(); i += step)
        content.unordered.emplace_back(words[0], words[i], words[i + step - 1]);
    } else if (words[0] == "HPEXPIREAT") {
      content.unordered.emplace_back(words[0], words.back(), words[2]);
      if (has_passed(parse_int(words[2]).value_or(0), now)) expired.insert(words.back());
    } else if (words[0] == "PEXPIREAT") {
      content.deadline = parse_int(words[2]).value_or(kNoExpiry);
    } else if (words[0] != "DEL") {
      if (words[0] == "SET" && words.size() > 4) content.deadline = parse_int(words[4]).value_or(0);
      content.ordered.insert(content.ordered.end(), words.begin(),
                             words[0] == "SET" ? words.begin() + 3 : words.end());
    }
  }
  std::erase_if(content.unordered,
                [&](const auto& each) { return expired.contains(std::get<1>(each)); });
  std::ranges::sort(content.unordered);
  const bool is_empty = content.ordered.empty() && content.unordered.empty();
  return is_empty || has_passed(content.deadline, now) ? Content() : content;
}

bool has_content(Bytes name, const store::Entry& entry, Bytes commands) {
  const std::string present = whole_commands(name, &entry);
  return present == commands || content_of(present).is_like(content_of(commands));
}

}  // namespace

bool differs(Bytes name, const store::Entry* entry, Bytes value, UnixMs now) {
  const std::string present = whole_commands(name, entry);
  if (present == value) return false;
  const Content one = content_of(present, now), other = content_of(value, now);
  return !one.is_like(other) || one.deadline != other.deadline;
}

bool decide_untraced_key(unsigned database, Bytes name, ReplayedKey& key, bool is_outdated,
                         Replayed& out) {
  Data& data = out.outcome.data();
  const bool has_expired = has_passed(key.deadline, data.now());
  // Returns true if the entry is our value, with a lifetime that either site may have renewed.
  const auto is_renewal = [&](const store::Entry& entry) {
    return !is_outdated && key.deadline != kNoExpiry && entry.has_expiry() &&
           has_content(name, entry, key.value);
  };
  const store::Entry* entry = data.find(database, name);
  if (!is_outdated && !has_expired && key.their_time == 0 && key.theirs.empty() &&
      (entry == nullptr || entry->is_expired(data.now()) ||
       (entry->expiry() < key.deadline && is_renewal(*entry)))) {
    out.run_all(database, key.value, key.our_time);
    return true;
  }
  if (!key.ours.empty()) (void)replay_key(database, name, key, out);
  entry = data.find(database, name);
  const bool is_kept =
      entry != nullptr &&
      (entry->expiry() == key.deadline ? has_content(name, *entry, key.value)
                                       : entry->expiry() > key.deadline && is_renewal(*entry));
  if (!is_kept && !has_expired) out.set_aside(database, key.value);
  return key.is_whole;
}

}  // namespace banyan::active
