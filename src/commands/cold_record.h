// The records of cold values (data/store/cold_segment.h): which values may have one, and its
// format.
//
// Layout    The record of a string is its text. Any other begins with an RDB type, and continues
//           with the payload of that type. Records end with the process, so this can change freely.
// Threads   None; the caller owns the entry, or holds the lock of its partition.
// Failure   A record has been verified before it gets here, so loading it cannot fail.
#pragma once

#include "data/persist/owned_entry.h"
#include "data/store/cold_read.h"
#include "data/values/encoding_limits.h"

namespace banyan::commands {

// A smaller value saves too little, and a larger one takes too long to encode under a lock.
inline constexpr std::size_t kColdBytesMin = 256, kColdBytesMax = 1024UL * 1024;

// Returns whether the value is in memory, and has a type and a size that let it move to disk.
bool may_go_cold(const store::Entry& entry, std::size_t bytes_min = kColdBytesMin);
void append_cold_record(std::string& out, const store::Entry& entry);
// Returns the entry for which this is the stub, with the encoding that it had.
persist::OwnedEntry load_cold_record(const store::Entry& stub, Bytes record,
                                     const values::EncodingLimits& limits);
persist::OwnedEntry load_cold_record(const store::ColdRead& read,
                                     const values::EncodingLimits& limits);

// The same for a caller that cannot wait for the record, and may be in the middle of a change. It
// blocks. If the record cannot be read, the process ends, because neither skipping the key nor
// taking it for missing would be right.
persist::OwnedEntry read_cold_value_now(const store::Entry& stub,
                                        const values::EncodingLimits& limits);

}  // namespace banyan::commands
