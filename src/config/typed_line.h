// Lines as people type or paste them, where Redis reads something else or refuses them:
// `port=6379`, `timeout 5 # seconds`, curly quotes and no-break spaces from a web page.
//
// Vocabulary   An *oddity* is a character that looks like a quote, a blank or a hyphen and is none.
// Invariants   What Redis accepts is read as Redis reads it; only a line that it refuses is read a
//              second time, as it was probably meant.
// Threads      None; pure functions.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/bytes.h"

namespace banyan::config {

struct TypedLine {
  std::vector<std::string> words;  // may be none
  std::string cause;               // "a comment after the value": what Redis does not read
};
// nullopt: the line has nothing of this sort.
std::optional<TypedLine> read_as_typed(Bytes line);
// The same for words that split_words gave.
std::optional<TypedLine> read_as_typed(const std::vector<std::string>& words);

// "curly quotes": what looks like something else in `text`; empty = nothing.
std::string oddities(Bytes text);

}  // namespace banyan::config
