// What the commands for arrays have in common: keys, indices and elements as arguments and replies.
//
// Threads   The worker that runs the command.
#pragma once

#include "commands/call.h"
#include "data/arrays/walk.h"

namespace banyan::arrays {

inline constexpr commands::KeySpecs kReadsArray = {
    commands::key_at(1, commands::KeyFlag::ro | commands::KeyFlag::access)};

// Returns an empty array if the key is missing.
Result<const Array*> find_array(commands::Call& call);

Result<Index> parse_index(Bytes word, Index max = kIndexMax);
// Reads the two indices from the word `at` on.
Result<Range> parse_range(const commands::Call& call, std::size_t at);
Result<std::uint64_t> parse_limit(const commands::Call& call, std::size_t at);
std::unexpected<Error> wrong_number_of_arguments(const commands::Call& call);

// A number above the signed range is a big number in RESP3, and a string in RESP2.
void reply_unsigned(resp::ReplyWriter& reply, std::uint64_t number);
void reply_cell(resp::ReplyWriter& reply, Cell cell);
// Writes an array of the index and the value.
void reply_element(resp::ReplyWriter& reply, Index index, Cell cell);

}  // namespace banyan::arrays
