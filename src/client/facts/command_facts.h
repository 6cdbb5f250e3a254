// What a client must know about a command to route it: where its keys are, whether it may run
// twice, and what to do when its keys are on several servers. `./dev docs` generates the data from
// the command tables.
//
// Threads   Pure functions over constant data.
#pragma once

#include <cstdint>
#include <span>
#include <string_view>
#include <vector>

#include "base/bytes.h"

namespace banyan::client {

// Whether a command goes to one server, to every server that has one of its keys, or to all
// servers.
enum class Spread : std::uint8_t { none, keys, everywhere };
// How the replies of several servers are combined into one.
enum class Gather : std::uint8_t {
  in_order,  // a list, with an element for each key
  sum,
  least,
  all_ok,
  any_ok,
  all_true,  // a list of 0 and 1, with 1 where every server returned 1
  counts,    // a list of names and numbers; the numbers are added up
  one,       // one of the non-null replies, chosen at random
  list,      // the concatenation of the lists
  names,     // the concatenation of the lists, without duplicates
};

struct CommandFacts {
  // The value of `first_key` for a command whose subcommand must be looked up.
  static constexpr std::uint8_t kContainer = 255;

  std::string_view name;  // lower case; "container|subcommand"
  bool is_readonly = false;
  bool blocks = false;  // it can block, depending on its arguments
  // It affects later commands on the connection, so it cannot use a shared one.
  bool changes_connection = false;
  // The index of the first key if `keyword` is absent, or 0 if there is none.
  std::uint8_t first_key = 0;
  // The index of the argument that gives the number of keys, or 0 if there is none.
  std::uint8_t count_at = 0;
  // The distance between keys, for commands whose keys can be on several servers.
  std::uint8_t step = 1;
  std::string_view keyword = {};  // the keys follow this keyword
  std::uint8_t keyword_from = 1;  // the first index at which `keyword` can appear
  // The first index at which STORE and similar options can appear, or 0 if there are none.
  std::uint8_t options_from = 0;
  // The last key, relative to the first. Negative values count from the end: -1 is the last word.
  std::int8_t last_key = 0;
  // Only the first 1/share of that range consists of keys.
  std::uint8_t share = 1;
  struct Run {                             // a second range of keys
    std::uint8_t first = 0, count_at = 0;  // indexes of words
    std::int8_t last = 0;
  } more = {};
  std::int16_t arity = -1;  // the number of words; -N means at least N
  Spread spread = Spread::none;
  Gather gather = Gather::in_order;

  // Returns whether the command can have several keys that must all be in one place.
  bool has_many_keys() const {
    return count_at != 0 || (spread == Spread::none && (last_key != 0 || more.first != 0 ||
                                                        !keyword.empty() || options_from != 0));
  }
};

std::span<const CommandFacts> all_commands();
// Returns null if the command is unknown.
const CommandFacts* find_command(std::span<const Bytes> words);

// Returns false for reads, and for commands that access no data, such as PING. `facts` may be null.
inline bool may_write(const CommandFacts* facts) {
  return facts == nullptr ||
         (!facts->is_readonly &&
          (facts->first_key != 0 || facts->count_at != 0 || !facts->keyword.empty() ||
           (facts->name.starts_with("ft.") && !facts->name.starts_with("ft.config")) ||
           facts->spread == Spread::everywhere));
}

// Returns whether a command that reads no keys, and therefore is not `is_readonly`, can safely run
// twice anyway. TIME and SCRIPT LOAD are examples.
bool is_harmless(const CommandFacts& facts);

// Returns whether the command concerns a whole index or the labels of all time series, and not keys
// or settings.
inline bool is_search(const CommandFacts& facts) {
  return (facts.name.starts_with("ft.") || facts.name.starts_with("ts.")) && facts.first_key == 0 &&
         !facts.name.starts_with("ft.config");
}

// Whether the name is that of a command with subcommands.
bool is_container(Bytes name);

// Returns the index of the first key, or 0 if there is none.
std::size_t find_first_key(const CommandFacts& facts, std::span<const Bytes> words);
// Appends the indexes of all keys to `keys`.
void find_keys(const CommandFacts& facts, std::span<const Bytes> words,
               std::vector<std::size_t>& keys);
// Appends the indexes of the patterns of SORT, each of which can stand for any number of keys.
void find_patterns(const CommandFacts& facts, std::span<const Bytes> words,
                   std::vector<std::size_t>& patterns);
inline bool has_right_arity(const CommandFacts& facts, std::size_t words) {
  return facts.arity >= 0 ? words == static_cast<std::size_t>(facts.arity)
                          : words >= static_cast<std::size_t>(-facts.arity);
}
inline bool runs_script(const CommandFacts& facts) {
  return facts.count_at != 0 && (facts.name.starts_with("eval") || facts.name.starts_with("fcall"));
}
// Returns the index of the timeout of a blocking command, or 0 if it has none.
std::size_t find_timeout(const CommandFacts& facts, std::span<const Bytes> words);
// Returns whether the command can block at the server with these arguments.
bool will_block(const CommandFacts& facts, std::span<const Bytes> words);

}  // namespace banyan::client
