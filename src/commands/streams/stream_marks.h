// The state of a stream that only Redis 8 can store: its producers and its released entries.
//
// Threads   See Call.
#pragma once

#include "commands/call.h"
#include "data/values/stream_value.h"

namespace banyan::streams {

using commands::Call;

// Fails for a client if rdb-format promises files that could not hold what `feature` creates.
Result<> check_format(const Call& call, Bytes feature);

// Both take the writable entry of call.key(), and tell its table.
values::StreamProducers& open_producers(Call& call, store::Entry& entry);
void mark_released(Call& call, store::Entry& entry);

// Remembers the message, and logs that as XIDMPRECORD.
void record_message(Call& call, store::Entry& entry, Bytes producer, Bytes name,
                    values::StreamId id);

}  // namespace banyan::streams
