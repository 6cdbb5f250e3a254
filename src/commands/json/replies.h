// The forms in which JSON values are sent to clients.
//
// Threads   See Call.
#pragma once

#include "commands/json/arguments.h"
#include "data/documents/text.h"

namespace banyan::json_commands {

// The words after FORMAT. `expand` uses the types of RESP3 throughout, and `expand_scalars` only
// for null, booleans and numbers.
enum class Format : std::uint8_t { string, strings, expand_scalars, expand };
// `usual` is the one of the first two formats that the command has.
Result<Format> format_arg(const Call& call, std::size_t i, Format usual);

std::unexpected<Error> reply_too_long();
// Subtracts the text of the matches from `room`.
Result<> claim_room(std::size_t& room, std::span<const Match> matches);

// Writes one bulk string: the text of the first match, or of an array of all.
void reply_text(resp::ReplyWriter& reply, std::span<const Match> matches, bool as_array);
inline void reply_text(resp::ReplyWriter& reply, Value value) {
  const Match only{value, {}};
  reply_text(reply, {&only, 1}, false);
}
void reply_string(resp::ReplyWriter& reply, Value string);
void reply_value(resp::ReplyWriter& reply, Value value, Format format);

}  // namespace banyan::json_commands
