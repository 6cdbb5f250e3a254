#include "config/specials.h"
#include "config/table.h"

namespace banyan::config {
namespace {

template <auto Field>
using In = Path<&Settings::logging, Field>;

constexpr ChoiceName kLevels[] = {
    {"debug", int(LogLevel::debug)},     {"verbose", int(LogLevel::verbose)},
    {"notice", int(LogLevel::notice)},   {"warning", int(LogLevel::warning)},
    {"nothing", int(LogLevel::nothing)},
};
constexpr ChoiceName kFacilities[] = {
    {"user", int(SyslogFacility::user)},     {"local0", int(SyslogFacility::local0)},
    {"local1", int(SyslogFacility::local1)}, {"local2", int(SyslogFacility::local2)},
    {"local3", int(SyslogFacility::local3)}, {"local4", int(SyslogFacility::local4)},
    {"local5", int(SyslogFacility::local5)}, {"local6", int(SyslogFacility::local6)},
    {"local7", int(SyslogFacility::local7)},
};

// As large as Redis takes it: it is only compared, never added to a time.
consteval Kind any_threshold() {
  auto kind = std::get<Integer>(integer<In<&Logging::latency_monitor_threshold>>(0, 0));
  kind.high = kInt64Max;
  return kind;
}
constexpr Kind kMonitorThreshold = any_threshold();

constexpr Setting kTable[] = {
    {.name = "loglevel",
     .kind = choice<In<&Logging::level>>(kLevels),
     .summary = "The lowest severity of the messages that are logged; `nothing` disables logging."},
    {.name = "logfile",
     .kind = text<In<&Logging::file>>(),
     .flags = Flag::immutable,
     .summary = "The file for log messages. If the value is empty, they go to standard output."},
    {.name = "syslog-enabled",
     .kind = boolean<In<&Logging::syslog>>(),
     .flags = Flag::immutable,
     .summary = "Sends log messages to the system log as well."},
    {.name = "syslog-ident",
     .kind = text<In<&Logging::syslog_identity>>(),
     .flags = Flag::immutable,
     .summary = "The name of the server in the system log."},
    {.name = "syslog-facility",
     .kind = choice<In<&Logging::syslog_facility>>(kFacilities),
     .flags = Flag::immutable,
     .summary = "The facility of the messages in the system log."},
    {.name = "hide-user-data-from-log",
     .kind = boolean<In<&Logging::hide_user_data>>(),
     .summary =
         "Makes crash reports show only the lengths of a command's arguments, not their contents."},
    {.name = "slowlog-log-slower-than",
     .aliases = {Alias{"commandlog-execution-slower-than"}},
     .kind = integer<In<&Logging::slow_log_threshold_us>>(-1, kInt64Max),
     .extreme = {-1, 10},
     .summary = "Records commands in SLOWLOG that take more than this many microseconds; 0 records "
                "every command, and -1 records none."},
    {.name = "slowlog-max-len",
     .aliases = {Alias{"commandlog-slow-execution-max-len"}},
     .kind = integer<In<&Logging::slow_log_length_max>>(0, kInt64Max),
     .extreme = {0, 3},
     .summary = "How many commands SLOWLOG keeps."},
    {.name = "commandlog-request-larger-than",
     .kind = integer<In<&Logging::large_request_bytes>>(-1, kInt64Max),
     .summary = "Records commands in COMMANDLOG whose request has more than this many bytes; -1 "
                "records none."},
    {.name = "commandlog-large-request-max-len",
     .kind = integer<In<&Logging::large_request_length_max>>(0, kInt64Max),
     .summary = "How many commands with a large request COMMANDLOG keeps."},
    {.name = "commandlog-reply-larger-than",
     .kind = integer<In<&Logging::large_reply_bytes>>(-1, kInt64Max),
     .summary = "Records commands in COMMANDLOG whose reply has more than this many bytes; -1 "
                "records none."},
    {.name = "commandlog-large-reply-max-len",
     .kind = integer<In<&Logging::large_reply_length_max>>(0, kInt64Max),
     .summary = "How many commands with a large reply COMMANDLOG keeps."},
    {.name = "latency-monitor-threshold",
     .kind = kMonitorThreshold,
     .extreme = {0, 2},
     .summary =
         "Records events for LATENCY that take at least this many milliseconds; 0 records none."},
    {.name = "latency-tracking",
     .kind = boolean<In<&Logging::latency_tracking>>(),
     .summary = "Shows percentiles of the time that each command takes in INFO latencystats."},
    {.name = "latency-tracking-info-percentiles",
     .kind = kPercentiles,
     .flags = Flag::several_words,
     .summary = "The percentiles that INFO latencystats shows."},
    {.name = "req-res-logfile",
     .kind = optional_text<In<&Logging::request_log_file>>(),
     .flags = Flag::immutable | Flag::hidden,
     .effect = Effect::none,
     .summary = "No effect: requests and replies are not logged."},
};
static_assert(valid(kTable));

}  // namespace

std::span<const Setting> logging_settings() { return kTable; }

}  // namespace banyan::config
