// What the handlers of time series share: how they find, create and log a series.
//
// Threads   See Call.
// Failure   The errors have the texts of RedisTimeSeries.
#pragma once

#include "commands/call.h"
#include "data/time_series/queries/range_query.h"
#include "data/values/opaque_body.h"

namespace banyan::series_commands {

using commands::Call;
using time_series::Options;
using time_series::refuse;
using time_series::Sample;
using time_series::Series;
using time_series::Timestamp;
using time_series::wrong_word_count;
using values::SeriesBody;

// Completes an entry of a command table. Unless it names its keys, the first argument is the key.
constexpr commands::CommandSpec on_series(commands::CommandSpec spec) {
  using enum commands::KeyFlag;
  spec.group = commands::Group::time_series;
  spec.since = "8.0.0";
  spec.flags = spec.flags | commands::Flag::follows_links;
  if (spec.keys[0].begin == commands::KeySpec::Begin::none)
    spec.keys = {commands::key_at(
        1, has(spec.flags, commands::Flag::write) ? rw | access | update : ro | access)};
  return spec;
}

std::unexpected<Error> wrong_type();

// These functions fail if the key is missing or has another type.
Result<const Series*> read_series(Call& call);
Result<commands::Database::Place> find_to_change(Call& call, const store::Key& key);

inline const Series& series_at(const commands::Database::Place& place) {
  return SeriesBody::of(place.entry()->body());
}
inline Series& writable(commands::Database& db, const commands::Database::Place& place) {
  return SeriesBody::of(db.writable(place)->body());
}

// The key must not exist.
Series& insert_series(Call& call, const store::Key& key, Series series);
// Logs a TS.CREATE or TS.ALTER with all options, so that a replica needs no settings of its own.
void log_definition(Call& call, Bytes command, const Series& series);

}  // namespace banyan::series_commands
