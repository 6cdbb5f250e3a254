#include "config/checks.h"
#include "config/process_title.h"
#include "config/specials.h"
#include "config/table.h"

namespace banyan::config {
namespace {

template <auto Field>
using In = Path<&Settings::process, Field>;

constexpr ChoiceName kSupervised[] = {
    {"upstart", int(Supervised::upstart)},
    {"systemd", int(Supervised::systemd)},
    {"auto", int(Supervised::automatic)},
    {"no", int(Supervised::none)},
};
constexpr ChoiceName kOomScoreAdjust[] = {
    {"no", int(OomScoreAdjust::off)},
    {"yes", int(OomScoreAdjust::relative)},
    {"relative", int(OomScoreAdjust::relative)},
    {"absolute", int(OomScoreAdjust::absolute)},
};
constexpr ChoiceName kShutdown[] = {
    {"default", 0},
    {"save", int(ShutdownOption::save)},
    {"nosave", int(ShutdownOption::nosave)},
    {"now", int(ShutdownOption::now)},
    {"force", int(ShutdownOption::force)},
    {"failover", int(ShutdownOption::failover)},  // Valkey's word for what a signal does anyway
    {"safe", int(ShutdownOption::safe)},
};

// Settings that Redis 7.2 has not and that cannot be set at run time stay out of `CONFIG GET *`:
// tools set back whatever it lists.
constexpr Flag kUnlisted = Flag::immutable | Flag::hidden;

constexpr Setting kTable[] = {
    {.name = "threads",
     .kind = integer<In<&Process::threads>>(0, 1024),
     .flags = kUnlisted,
     .summary = "The number of worker threads. With 0, the server starts one fewer than there are "
                "processor cores."},
    {.name = "described-settings",
     .kind = optional_text<In<&Process::described_settings>>(),
     .summary = "The names of the settings that come from the description of a deployment. `banyan "
                "deploy` and the Kubernetes operator maintain this list, so that they can reset a "
                "setting that was removed from the description. The server only stores it."},
    {.name = "io-threads",
     .kind = integer<In<&Process::io_threads>>(1, 128),
     .flags = Flag::immutable,
     .effect = Effect::none,
     .summary = "No effect: `threads` sets the number of worker threads."},
    {.name = "io-threads-do-reads",
     .kind = boolean<In<&Process::io_threads_do_reads>>(),
     .flags = Flag::immutable,
     .effect = Effect::none,
     .summary = "No effect: each worker thread reads and writes for its own clients."},
    {.name = "events-per-io-thread",
     .kind = integer<In<&Process::events_per_io_thread>>(0, kIntMax),
     .effect = Effect::none,
     .summary = "No effect: each worker thread reads and writes for its own clients."},
    {.name = "prefetch-batch-max-size",
     .kind = integer<In<&Process::prefetch_batch_max>>(0, 128),
     .effect = Effect::none,
     .summary = "No effect: the server decides how many keys of a batch it prefetches."},
    {.name = "daemonize",
     .kind = boolean<In<&Process::daemonize>>(),
     .flags = Flag::immutable,
     .summary = "Runs the server in the background, unless a supervisor started it."},
    {.name = "supervised",
     .kind = choice<In<&Process::supervised>>(kSupervised),
     .flags = Flag::immutable,
     .summary = "Notifies systemd or upstart when the server starts and stops."},
    {.name = "pidfile",
     .kind = optional_text<In<&Process::pid_file>>(),
     .flags = Flag::immutable,
     .summary = "The file that holds the process id while the server runs."},
    {.name = "set-proc-title",
     .kind = boolean<In<&Process::set_title>>(),
     .flags = Flag::immutable,
     .summary = "Shows the address and the mode of the server in the process list."},
    {.name = "proc-title-template",
     .kind = text<In<&Process::title_template>>(check_title_template),
     .summary = "The text shown by `set-proc-title`. It can contain the fields `{title}`, "
                "`{listen-addr}`, `{server-mode}`, `{port}`, `{tls-port}`, `{unixsocket}` and "
                "`{config-file}`. Write `{{` for a literal brace."},
    {.name = "always-show-logo",
     .kind = boolean<In<&Process::always_show_logo>>(),
     .flags = Flag::immutable,
     .effect = Effect::none,
     .summary = "No effect: the server prints no logo."},
    {.name = "locale-collate",
     .kind = text<In<&Process::locale_collate>>(),
     .effect = Effect::none,
     .summary =
         "No effect: strings are compared byte by byte, so that all nodes sort in the same order."},
    {.name = "disable-thp",
     .kind = boolean<In<&Process::disable_transparent_huge_pages>>(),
     .flags = Flag::immutable,
     .summary = "Uses transparent huge pages only for the data that is loaded at startup, if the "
                "memory budget is at least 1 GB. With `no`, they are used for all data."},
    {.name = "jemalloc-bg-thread",
     .kind = boolean<In<&Process::jemalloc_background_thread>>(),
     .summary = "Returns freed memory to the system in the background. With `no`, memory is "
                "returned only while commands allocate memory."},
    {.name = "server_cpulist",
     .aliases = {{{"server-cpulist", true}}},
     .kind = optional_text<In<&Process::server_cpus>>(),
     .flags = Flag::immutable,
     .effect = Effect::none,
     .summary = "No effect: the kernel chooses the cores; `taskset` can limit them."},
    {.name = "bio_cpulist",
     .aliases = {{{"bio-cpulist", true}}},
     .kind = optional_text<In<&Process::bio_cpus>>(),
     .flags = Flag::immutable,
     .effect = Effect::none,
     .summary = "No effect: the kernel chooses the cores; `taskset` can limit them."},
    {.name = "aof_rewrite_cpulist",
     .aliases = {{{"aof-rewrite-cpulist", true}}},
     .kind = optional_text<In<&Process::aof_rewrite_cpus>>(),
     .flags = Flag::immutable,
     .effect = Effect::none,
     .summary = "No effect: no child process rewrites the append-only file."},
    {.name = "bgsave_cpulist",
     .aliases = {{{"bgsave-cpulist", true}}},
     .kind = optional_text<In<&Process::bgsave_cpus>>(),
     .flags = Flag::immutable,
     .effect = Effect::none,
     .summary = "No effect: no child process saves snapshots."},
    {.name = "oom-score-adj",
     .kind = choice<In<&Process::oom_score_adjust>>(kOomScoreAdjust),
     .summary = "Sets the score by which the kernel chooses a process to kill when memory runs "
                "out; `relative` and `yes` add to the score that the process started with."},
    {.name = "oom-score-adj-values",
     .kind = kOomScores,
     .flags = Flag::several_words,
     .summary = "The scores for `oom-score-adj`, each from -2000 to 2000: for a primary, for a "
                "replica, and for a child process. The third is unused, because the server has no "
                "child processes."},
    {.name = "hz",
     .kind = integer<In<&Process::hz>>(0, kIntMax),
     .effect = Effect::none,
     .extreme = {1, 500},
     .summary = "No effect: background work runs when it is due, not at a fixed rate."},
    {.name = "dynamic-hz",
     .kind = boolean<In<&Process::dynamic_hz>>(),
     .effect = Effect::none,
     .summary = "No effect: see `hz`."},
    {.name = "shutdown-timeout",
     .kind = integer<In<&Process::shutdown_timeout>>(0, kIntMax),
     .extreme = {0, 2},
     .summary = "Seconds that a shutdown waits for replicas and other active sites to receive the "
                "last writes."},
    {.name = "shutdown-on-sigint",
     .kind = choices<In<&Process::shutdown_on_sigint>>(kShutdown, check_shutdown_options),
     .flags = Flag::several_words,
     .summary = "How the server shuts down on SIGINT, with the options of SHUTDOWN."},
    {.name = "shutdown-on-sigterm",
     .kind = choices<In<&Process::shutdown_on_sigterm>>(kShutdown, check_shutdown_options),
     .flags = Flag::several_words,
     .summary = "How the server shuts down on SIGTERM, with the options of SHUTDOWN."},
    {.name = "crash-log-enabled",
     .kind = boolean<In<&Process::crash_log>>(),
     .summary = "Writes a report with a stack trace to the log when the server crashes."},
    {.name = "crash-memcheck-enabled",
     .kind = boolean<In<&Process::crash_memory_check>>(),
     .summary = "No effect: a crash does not start a memory test."},
    {.name = "use-exit-on-panic",
     .kind = boolean<In<&Process::exit_on_panic>>(),
     .flags = Flag::hidden,
     .summary = "Terminates the process with `exit` instead of `abort` after a failed assertion, "
                "so that no core file is written."},
    {.name = "enable-debug-assert",
     .kind = boolean<In<&Process::debug_assert>>(),
     .flags = kUnlisted,
     .effect = Effect::none,
     .summary = "No effect: these assertions are always enabled in test builds and are absent from "
                "other builds."},
    {.name = "debug-context",
     .kind = text<In<&Process::debug_context>>(),
     .flags = Flag::hidden,
     .effect = Effect::none,
     .summary = "No effect: a crash report does not contain this text."},
    {.name = "watchdog-period",
     .kind = integer<In<&Process::watchdog_period>>(0, kIntMax),
     .flags = Flag::hidden,
     .summary = "If a worker thread is busy for this many milliseconds (at least 200), the server "
                "logs what it is doing, with a stack trace; 0 disables the watchdog."},
    {.name = "ignore-warnings",
     .kind = text<In<&Process::ignore_warnings>>(),
     .effect = Effect::none,
     .summary =
         "No effect: Banyan does not issue the warnings that this setting suppresses in Redis."},
    {.name = "availability-zone",
     .kind = text<In<&Process::availability_zone>>(),
     .summary = "The name of the zone in which this node runs, for clients that prefer a nearby "
                "node. HELLO, INFO and CLUSTER SHARDS report it."},
    {.name = "extended-redis-compatibility",
     .kind = boolean<In<&Process::extended_redis_compatibility>>(),
     .effect = Effect::none,
     .summary = "No effect: the server always presents itself as Redis."},
};
static_assert(valid(kTable));

}  // namespace

std::span<const Setting> process_settings() { return kTable; }

}  // namespace banyan::config
