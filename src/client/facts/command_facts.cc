#include "client/facts/command_facts.h"

#include <algorithm>
#include <array>
#include <string>

#include "base/number.h"

namespace banyan::client {
namespace {

constexpr CommandFacts kCommands[] = {
#include "client/facts/command_table.inc"
};

constexpr std::size_t kPlaces = 2048;  // a power of two, several times the number of commands
static_assert(std::size(kCommands) < kPlaces / 3);

constexpr std::uint32_t add_to_hash(std::uint32_t hash, std::string_view text) {
  for (const char c : text) hash = (hash ^ static_cast<std::uint32_t>(c | 0x20)) * 0x01000193;
  return hash;
}
constexpr std::size_t place_of(std::uint32_t hash) { return (hash ^ hash >> 15) % kPlaces; }

constexpr auto kTable = [] {
  std::array<std::uint16_t, kPlaces> table{};  // an index into kCommands plus 1; 0 is empty
  for (std::size_t i = 0; i < std::size(kCommands); ++i) {
    std::size_t at = place_of(add_to_hash(0, kCommands[i].name));
    while (table[at] != 0) at = (at + 1) % kPlaces;
    table[at] = static_cast<std::uint16_t>(i + 1);
  }
  return table;
}();

// `name` is in lower case. This is inline because most names are so short that a call would cost
// more than the comparison.
inline bool is_name(Bytes name, Bytes given) {
  if (name.size() != given.size()) return false;
  for (std::size_t i = 0; i < name.size(); ++i)
    if (to_lower(given[i]) != name[i]) return false;
  return true;
}

bool is_named(const CommandFacts& facts, Bytes name, Bytes sub) {
  if (sub.empty()) return is_name(facts.name, name);
  return facts.name.size() == name.size() + 1 + sub.size() && facts.name[name.size()] == '|' &&
         equals_ignoring_case(facts.name.substr(0, name.size()), name) &&
         equals_ignoring_case(facts.name.substr(name.size() + 1), sub);
}

const CommandFacts* find(Bytes name, Bytes sub) {
  std::uint32_t hash = add_to_hash(0, name);
  if (!sub.empty()) hash = add_to_hash(add_to_hash(hash, "|"), sub);
  for (std::size_t at = place_of(hash); kTable[at] != 0; at = (at + 1) % kPlaces)
    if (is_named(kCommands[kTable[at] - 1], name, sub)) return &kCommands[kTable[at] - 1];
  return nullptr;
}

std::size_t find_word(std::span<const Bytes> words, Bytes wanted, std::size_t from = 1) {
  for (std::size_t i = from; i < words.size(); ++i)
    if (equals_ignoring_case(words[i], wanted)) return i;
  return 0;
}

}  // namespace

std::span<const CommandFacts> all_commands() { return kCommands; }

const CommandFacts* find_command(std::span<const Bytes> words) {
  if (words.empty()) return nullptr;
  const CommandFacts* const found = find(words[0], {});
  // Commands with subcommands have a placeholder entry, so all other commands need only one lookup.
  if (found == nullptr || found->first_key != CommandFacts::kContainer) return found;
  return words.size() > 1 && !words[1].empty() ? find(words[0], words[1]) : nullptr;
}

std::size_t find_first_key(const CommandFacts& facts, std::span<const Bytes> words) {
  std::size_t key = facts.first_key;
  if (!facts.keyword.empty()) {
    const std::size_t at = find_word(words, facts.keyword, facts.keyword_from);
    if (at != 0) key = at + 1;
  }
  if (facts.count_at != 0 && (facts.count_at >= words.size() || words[facts.count_at] == "0"))
    return 0;
  return key < words.size() ? key : 0;
}

namespace {

struct KeyRun {
  std::size_t first, count_at;
  std::int8_t last;
  std::size_t step, share;
};

void add_run(const KeyRun& run, std::span<const Bytes> words, std::vector<std::size_t>& keys) {
  std::size_t end = words.size();  // one past the last key
  if (run.count_at != 0) {
    const auto count = run.count_at < words.size() ? parse_unsigned(words[run.count_at]) : 0;
    const std::size_t given = words.size() - std::min(run.first, words.size());
    // If the count is too large, no keys are returned, and the server refuses the command.
    end = run.first + (count && *count <= given ? *count * run.step : 0);
  } else if (run.last >= 0) {
    end = run.first + static_cast<std::size_t>(run.last) + 1;
  } else {
    const auto trailing = static_cast<std::size_t>(-1 - run.last);
    end = words.size() - std::min(trailing, words.size());
    if (end > run.first) end = run.first + (end - run.first) / run.share;
  }
  for (std::size_t at = run.first; at < std::min(end, words.size()); at += run.step)
    keys.push_back(at);
}

bool is_one_of(std::initializer_list<Bytes> names, Bytes given) {
  return std::ranges::any_of(names, [given](Bytes name) { return is_name(name, given); });
}

// The value of an option is skipped, because it may look like the name of another option.
void find_option_values(std::size_t from, std::span<const Bytes> words, bool of_patterns,
                        std::vector<std::size_t>& values) {
  for (std::size_t i = from; from != 0 && i + 1 < words.size(); ++i) {
    const bool is_pattern = is_one_of({"by", "get"}, words[i]);
    if (!is_pattern && !is_one_of({"store", "storedist"}, words[i])) continue;
    ++i;
    if (is_pattern == of_patterns) values.push_back(i);
  }
}

}  // namespace

void find_keys(const CommandFacts& facts, std::span<const Bytes> words,
               std::vector<std::size_t>& keys) {
  if (const std::size_t first = find_first_key(facts, words); first != 0) {
    const bool is_single = !facts.keyword.empty() && first == facts.first_key;
    const std::int8_t last = is_single ? std::int8_t{0} : facts.last_key;
    add_run({first, facts.count_at, last, facts.step, facts.share}, words, keys);
  }
  if (facts.more.first != 0)
    add_run({facts.more.first, facts.more.count_at, facts.more.last, 1, 1}, words, keys);
  find_option_values(facts.options_from, words, false, keys);
}

void find_patterns(const CommandFacts& facts, std::span<const Bytes> words,
                   std::vector<std::size_t>& patterns) {
  find_option_values(facts.options_from, words, true, patterns);
  std::erase_if(patterns, [words](std::size_t at) { return words[at].find('*') == Bytes::npos; });
}

bool is_harmless(const CommandFacts& facts) {
  static constexpr Bytes kNames[] = {"acl|cat",  "acl|dryrun",    "acl|genpass",   "acl|getuser",
                                     "acl|list", "acl|users",     "acl|whoami",    "config|get",
                                     "echo",     "function|dump", "function|list", "function|stats",
                                     "info",     "lastsave",      "module|list",   "ping",
                                     "role",     "script|exists", "script|load",   "script|show",
                                     "time"};
  return facts.name.starts_with("command|") || facts.name.starts_with("pubsub|") ||
         facts.name.ends_with("|help") || std::ranges::count(kNames, facts.name) > 0;
}

bool is_container(Bytes name) {
  const CommandFacts* const found = find(name, {});
  return found != nullptr && found->first_key == CommandFacts::kContainer;
}

std::size_t find_timeout(const CommandFacts& facts, std::span<const Bytes> words) {
  if (!facts.blocks || !has_right_arity(facts, words.size())) return 0;
  if (facts.name == "blmovem") return 5;  // options follow it
  if (facts.keyword.empty())
    return facts.first_key == 0 ? 0 : facts.count_at != 0 ? 1 : words.size() - 1;
  std::size_t found = 0;  // XREAD uses the last BLOCK option
  for (std::size_t i = 1; i + 1 < words.size() && !is_name("streams", words[i]); ++i) {
    if (is_name("group", words[i]))
      i += 2;
    else if (is_name("block", words[i]))
      found = ++i;
  }
  return found;
}

bool will_block(const CommandFacts& facts, std::span<const Bytes> words) {
  return facts.blocks && (facts.keyword.empty() || find_timeout(facts, words) != 0);
}

}  // namespace banyan::client
