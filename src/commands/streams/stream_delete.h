// Deletions of stream entries that take the consumer groups into account.
//
// Invariants   They are logged as XACK, XDEL and XTRIM MAXLEN, which every version knows.
// Threads      See Call.
#pragma once

#include <cstdint>

#include "commands/streams/stream_args.h"

namespace banyan::streams {

// Trims the stream of call.key() and logs that. Returns the number of dropped entries.
std::uint64_t trim_with_references(Call& call, values::StreamValue& stream,
                                   const values::StreamTrim& trim, References references);

}  // namespace banyan::streams
