// What a client must know of a command to send it: where its keys are, whether it may run twice,
// and what to do when its keys are on several servers. Written from the command tables (./dev
// docs).
//
// Threads   Pure functions over constant data.
#pragma once

#include <cstdint>
#include <span>
#include <string_view>
#include <vector>

#include "base/bytes.h"

namespace banyan::client {

// Whether a command goes to one server, to each that has one of its keys, or to all.
enum class Spread : std::uint8_t { none, keys, everywhere };
// What the replies of several servers become.
enum class Gather : std::uint8_t {
  in_order,  // a list, with an element for each key
  sum,
  least,
  all_ok,
  any_ok,
  all_true,  // a list of 0 and 1: 1 where all servers have it
  counts,    // a list of names and numbers: these are added up
  one,       // any of them that is not null, by chance
  list,      // one behind the other
  names,     // the same, but each element once
};

struct CommandFacts {
  static constexpr std::uint8_t kContainer = 255;  // as first_key: look for the subcommand

  std::string_view name;  // lower case; "container|subcommand"
  bool is_readonly = false;
  bool blocks = false;              // or may do so
  bool changes_connection = false;  // for all that comes behind it: not for shared ones
  std::uint8_t first_key = 0;       // a word, if `keyword` is not there; 0: none
  std::uint8_t count_at = 0;        // a word that tells how many keys there are; 0: there is none
  std::uint8_t step = 1;            // from key to key, where these can be on several servers
  std::string_view keyword = {};    // the keys are behind it
  std::uint8_t keyword_from = 1;    // the word where it can be first
  std::uint8_t options_from = 0;    // where STORE and its like can be; 0: it has none
  std::int8_t last_key = 0;  // counted from the first; negative: from the last word, which is -1
  std::uint8_t share = 1;    // only the first of so many parts of them are keys
  struct Run {               // more keys, elsewhere
    std::uint8_t first = 0, count_at = 0;  // words
    std::int8_t last = 0;
  } more = {};
  std::int16_t arity = -1;  // words; negative: at least so many
  Spread spread = Spread::none;
  Gather gather = Gather::in_order;

  // That have to be in one place.
  bool has_many_keys() const {
    return count_at != 0 || (spread == Spread::none && (last_key != 0 || more.first != 0 ||
                                                        !keyword.empty() || options_from != 0));
  }
};

std::span<const CommandFacts> all_commands();
// Null when it is not known.
const CommandFacts* find_command(std::span<const Bytes> words);

// False for reads, and for commands that concern no data, such as PING. `facts` may be null.
inline bool may_write(const CommandFacts* facts) {
  return facts == nullptr ||
         (!facts->is_readonly && (facts->first_key != 0 || facts->count_at != 0 ||
                                  !facts->keyword.empty() || facts->spread == Spread::everywhere));
}

// For a command that reads no keys, and so is not `is_readonly`: whether it may run twice all the
// same, as TIME and SCRIPT LOAD may.
bool is_harmless(const CommandFacts& facts);

// Whether the name is that of a command with subcommands.
bool is_container(Bytes name);

// The word that is the first key; 0: there is none.
std::size_t find_first_key(const CommandFacts& facts, std::span<const Bytes> words);
// The words that are keys.
void find_keys(const CommandFacts& facts, std::span<const Bytes> words,
               std::vector<std::size_t>& keys);
// Those that stand for any number of keys: patterns of SORT.
void find_patterns(const CommandFacts& facts, std::span<const Bytes> words,
                   std::vector<std::size_t>& patterns);
inline bool has_right_arity(const CommandFacts& facts, std::size_t words) {
  return facts.arity >= 0 ? words == static_cast<std::size_t>(facts.arity)
                          : words >= static_cast<std::size_t>(-facts.arity);
}
inline bool runs_script(const CommandFacts& facts) {
  return facts.count_at != 0 && (facts.name.starts_with("eval") || facts.name.starts_with("fcall"));
}
// The word that says how long a command waits for its keys; 0 if it does not.
std::size_t find_timeout(const CommandFacts& facts, std::span<const Bytes> words);
// It waits at the server, as its words say.
bool will_block(const CommandFacts& facts, std::span<const Bytes> words);

}  // namespace banyan::client
