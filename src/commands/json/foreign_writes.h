// Decides whether a JSON write that another server has logged gives the same data here. RedisJSON
// and valkey-json log the client's command unchanged, and their rules are not all ours.
//
// Vocabulary   Documents are the *same* if they differ only in the order of members and in the
//              spelling of numbers.
// Invariants   A doubtful write is refused. A write that its handler will refuse may pass.
// Threads      The caller is inside the gate and holds no partition.
// Failure      The error says what the other module would do differently. Nothing is changed.
#pragma once

#include <span>
#include <vector>

#include "commands/context.h"

namespace banyan::json_commands {

// The kind of server that has logged a write. For `unknown`, both modules must agree with us.
enum class Author : std::uint8_t { banyan, redis, valkey, unknown };

inline bool is_json_command(Bytes name) { return equals_ignoring_case(name.substr(0, 5), "json."); }

// Call this right before the write runs. It returns the keys whose expiry the author has removed
// and our handler would keep. The caller must remove or replace that expiry, or refuse the write.
Result<std::vector<Bytes>> check_foreign_write(commands::Context& context, unsigned database,
                                               Author author, std::span<const Bytes> words);

// The error for a caller that refuses such a write.
std::unexpected<Error> expiry_differs();

}  // namespace banyan::json_commands
