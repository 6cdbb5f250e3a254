// Reads a command line by a table of options (table.h), and calls the setters in the order of the
// words. There are three syntaxes, because two of our programs take the place of other programs.
//
// Invariants   A setter gets at least as many values as its entry requires. No setter is called
//              after the first error.
// Threads      None. The functions keep no state.
// Failure      A word that the table does not allow, or a missing value, is an error with the code
//              Errc::syntax. The error of a setter is returned as it is. An error may quote a word
//              that contains a password, so it is printed through passwords.h.
#pragma once

#include <string>
#include <vector>

#include "options/table.h"

namespace banyan::options {

// Banyan's own syntax. Each name is a word of its own and is written in full, and its values are
// the words after it. `words` does not include the name of the program.
Result<> parse(const Table& table, Words words);

// The syntax of GNU getopt_long(), for options with no value or one: `-dv7`, `--name=value`,
// abbreviations of long names that are not ambiguous, and `--` before operands. No entry takes the
// rest: the words after --help are read like all others.
Result<> parse_like_getopt(const Table& table, Words words);

// The name of the entry that receives the settings in parse_like_redis().
inline constexpr Bytes kAnySetting = "--SETTING";

// The syntax of redis-server: `[FILE] [--name value...]... [-]`.
//
// - An entry that takes the rest is recognized only as the first word.
// - The first word is an operand unless it begins with a dash.
// - The entry "-" is recognized as the first word and as the last.
// - Any other entry is recognized, in upper or lower case, where no value follows it.
// - All other words are settings, and go to the entry kAnySetting, which the table must have. A
//   setting ends before the next word that begins with two dashes, but its first value may begin
//   with them. A name may include its values, as in "--port 6380". Words before the first name
//   form a setting whose name is empty.
Result<> parse_like_redis(const Table& table, Words words);

// Reads the options of `section` wherever they are, and returns the other words in their order.
Result<std::vector<std::string>> extract(const Section& section, Words words);

// Returns whether any word, even one in the place of a value, names an option of `section`.
bool mentions(const Section& section, Words words);

}  // namespace banyan::options
