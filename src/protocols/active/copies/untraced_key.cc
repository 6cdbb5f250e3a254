#include "protocols/active/copies/untraced_key.h"

#include <tuple>

namespace banyan::active {

namespace {

// A value without its deadline, in a form that does not depend on the order in a hash table.
struct Content {
  std::vector<Bytes> ordered;
  std::vector<std::tuple<Bytes, Bytes, Bytes>> unordered;

  friend bool operator==(const Content&, const Content&) = default;
};

// The result holds views of `commands`, which come from whole_commands().
Content content_of(Bytes commands) {
  Content content;
  Writes writes(commands, 0, 0);
  while (const Write* const write = writes.next()) {
    const std::vector<Bytes>& words = write->words;
    if (words[0] == "SADD") {
      for (std::size_t i = 2; i < words.size(); ++i)
        content.unordered.emplace_back(words[0], words[i], "");
    } else if (words[0] == "HSET") {
      for (std::size_t i = 2; i + 1 < words.size(); i += 2)
        content.unordered.emplace_back(words[0], words[i], words[i + 1]);
    } else if (words[0] == "HPEXPIREAT") {
      content.unordered.emplace_back(words[0], words.back(), words[2]);
    } else if (words[0] != "PEXPIREAT") {
      content.ordered.insert(content.ordered.end(), words.begin(),
                             words[0] == "SET" ? words.begin() + 3 : words.end());
    }
  }
  std::ranges::sort(content.unordered);
  return content;
}

bool has_content(Bytes name, const store::Entry& entry, Bytes commands) {
  const std::string present = whole_commands(name, &entry);
  return present == commands || content_of(present) == content_of(commands);
}

}  // namespace

bool decide_untraced_key(unsigned database, Bytes name, ReplayedKey& key, bool is_outdated,
                         Replayed& out) {
  Data& data = out.outcome.data();
  const bool has_expired = key.deadline != kNoExpiry && key.deadline < data.now();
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
