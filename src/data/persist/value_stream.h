// Streams as RDB holds them: their blocks as they are, then counters, groups, consumers and what is
// pending. stream_loader.h reads them.
//
// Threads   None.
#pragma once

#include <string>

#include "config/encodings.h"
#include "data/persist/rdb_append.h"
#include "data/persist/rdb_format.h"
#include "data/persist/value_progress.h"
#include "data/values/stream_value.h"

namespace banyan::persist {

// The newest type that Redis 7.0 reads. It does not hold when a consumer was active: when it was
// last seen is taken for that.
inline constexpr RdbType kStreamTypeWritten = RdbType::stream_listpacks_2;

constexpr bool is_stream(RdbType type) {
  return type == RdbType::stream_listpacks || type == RdbType::stream_listpacks_2 ||
         type == RdbType::stream_listpacks_3 || type == RdbType::stream_with_producers ||
         type == RdbType::stream_with_released;
}

// kStreamTypeWritten, unless the stream needs a type of Redis 8 and the format allows that.
RdbType stream_rdb_type(const values::StreamValue& stream, config::RdbFormat format);

// A piece of it; see value_progress.h.
bool append_stream(std::string& out, const values::StreamValue& stream, ValueForm form,
                   ValueProgress& progress);

// See values.h.
void go_on_with(const values::StreamValue& copy, const values::StreamValue& stream,
                ValueProgress& progress);

}  // namespace banyan::persist
