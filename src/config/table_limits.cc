#include "config/specials.h"
#include "config/table.h"

namespace banyan::config {
namespace {

template <auto Field>
using In = Path<&Settings::limits, Field>;

constexpr std::int64_t kMebibyte = 1024 * 1024;

constexpr Setting kTable[] = {
    {.name = "databases",
     .kind = integer<In<&Limits::databases>>(1, kIntMax),
     .flags = Flag::immutable,
     .summary = "The number of databases when cluster mode is off."},
    {.name = "client-output-buffer-limit",
     .kind = kOutputLimits,
     .flags = Flag::several_words,
     .summary = "Disconnects a client of the given class (normal, replica or pubsub) when its "
                "unsent output exceeds the hard limit, or stays above the soft limit for the given "
                "number of seconds."},
    {.name = "client-query-buffer-limit",
     .kind = integer<In<&Limits::query_buffer_bytes>>(kMebibyte, kInt64Max, Notation::memory),
     .extreme = {kMebibyte, kMebibyte},
     .summary = "Disconnects a client whose unprocessed input is larger than this."},
    {.name = "proto-max-bulk-len",
     .kind = integer<In<&Limits::bulk_bytes>>(kMebibyte, kInt64Max, Notation::memory),
     .extreme = {kMebibyte, kMebibyte},
     .summary = "The maximum size of one argument of a command, and of a string value."},
    {.name = "busy-reply-threshold",
     .aliases = {{{"lua-time-limit"}}},
     .kind = integer<In<&Limits::busy_reply_threshold>>(0, kMillisecondsMax),
     .extreme = {0, 20},
     .summary =
         "When a script has run for this many milliseconds, the clients that wait for it receive a "
         "BUSY error, and SCRIPT KILL can stop it; 0 lets scripts run indefinitely."},
    {.name = "search-timeout",
     .kind = integer<In<&Limits::search_timeout>>(0, kMillisecondsMax),
     .summary = "A [query](search.md) without a TIMEOUT of its own returns an error after this "
                "many milliseconds; 0 sets no limit."},
    {.name = "tracking-table-max-keys",
     .kind = integer<In<&Limits::tracking_table_keys>>(0, kInt64Max),
     .extreme = {1, 8},
     .summary = "How many keys the server tracks for clients that cache them (CLIENT TRACKING). "
                "Above this limit, the server invalidates keys even though they have not changed; "
                "0 sets no limit."},
    {.name = "notify-keyspace-events",
     .kind = kKeyEvents,
     .summary = "The classes of keyspace events that are published to clients, with one letter for "
                "each class. An empty value disables these events."},
    {.name = "client-default-resp",
     .kind = integer<In<&Limits::default_resp>>(2, 3),
     .flags = Flag::immutable | Flag::hidden,
     .effect = Effect::none,
     .summary = "No effect: connections begin with RESP 2."},
};
static_assert(valid(kTable));

}  // namespace

std::span<const Setting> limit_settings() { return kTable; }

}  // namespace banyan::config
