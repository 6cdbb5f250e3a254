// Values as DUMP payloads, and back: the value part is what an RDB file holds.
//
// Threads   Pure functions.
#pragma once

#include <string>

#include "base/result.h"
#include "config/choices.h"
#include "data/persist/dump.h"
#include "data/persist/values.h"

namespace banyan::keys {

// The payload has the oldest version that can hold the value in this format.
std::string dump_value(const store::Entry& entry,
                       config::RdbFormat format = config::RdbFormat::automatic);

// An entry without expiry that holds what `payload` says. "ERR DUMP payload version or checksum are
// wrong", "ERR Bad data format", or that Banyan lacks the type.
Result<store::Entry*> restore_value(Bytes key, Bytes payload, const persist::LoadOptions& options);

}  // namespace banyan::keys
