// Streams as commands, with their groups, pending entries and producers.
//
// Threads   None; the caller owns the stream, or holds its partition's lock.
#pragma once

#include "data/persist/command_writer.h"
#include "data/values/stream_value.h"

namespace banyan::persist {

// Writes a piece, and returns true if it was the last.
bool write_stream_commands(CommandWriter& out, const values::StreamValue& stream);

}  // namespace banyan::persist
