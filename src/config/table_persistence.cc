#include "config/checks.h"
#include "config/specials.h"
#include "config/table.h"

namespace banyan::config {
namespace {

template <auto Field>
using In = Path<&Settings::persistence, Field>;

constexpr ChoiceName kFsync[] = {
    {"everysec", int(FsyncPolicy::every_second)},
    {"always", int(FsyncPolicy::always)},
    {"no", int(FsyncPolicy::never)},
};

constexpr ChoiceName kRdbCompressions[] = {
    {"yes", int(Compression::yes)},   {"no", int(Compression::no)},
    {"lzf", int(Compression::lzf)},   {"lz4", int(Compression::lz4)},
    {"zstd", int(Compression::zstd)},
};

constexpr ChoiceName kRdbFormats[] = {
    {"auto", int(RdbFormat::automatic)},
    {"redis-7", int(RdbFormat::redis_7)},
    {"valkey", int(RdbFormat::valkey)},
};

constexpr Setting kTable[] = {
    {.name = "dir",
     .kind = text<In<&Persistence::directory>>(),
     .flags = Flag::guarded | Flag::denied_while_loading | Flag::always_applied,
     .summary = "The data directory. The server makes it its working directory and writes all its "
                "files there."},
    {.name = "dbfilename",
     .kind = text<In<&Persistence::rdb_file>>(check_rdb_file),
     .flags = Flag::guarded,
     .summary = "The name of the snapshot file."},
    {.name = "save",
     .kind = kSave,
     .flags = Flag::several_words,
     .summary = "Saves a snapshot when the given number of seconds has passed and there have been "
                "at least the given number of writes; `\"\"` disables automatic snapshots."},
    {.name = "rdbcompression",
     .kind = choice<In<&Persistence::rdb_compression>>(kRdbCompressions),
     .summary = "Compresses long strings in snapshots with LZF, unless the value is `no`. Banyan "
                "reads the files that Valkey compresses whole, but does not write them."},
    {.name = "rdbchecksum",
     .kind = boolean<In<&Persistence::rdb_checksum>>(),
     .flags = Flag::immutable,
     .summary = "Writes and verifies a checksum at the end of snapshots."},
    {.name = "rdb-format",
     .kind = choice<In<&Persistence::rdb_format>>(kRdbFormats),
     .summary = "Determines which servers can read snapshots and DUMP payloads. `auto` writes the "
                "oldest Redis format that can represent the data. `redis-7` and `valkey` keep the "
                "data readable for those servers, and refuse the stream commands whose state those "
                "servers cannot store."},
    {.name = "rdb-del-sync-files",
     .kind = boolean<In<&Persistence::rdb_delete_sync_files>>(),
     .summary =
         "Deletes the snapshot file made for a full synchronisation when persistence is off."},
    {.name = "rdb-save-incremental-fsync",
     .kind = boolean<In<&Persistence::rdb_incremental_fsync>>(),
     .summary = "Flushes a snapshot to the disk in small steps while it is written, to avoid a "
                "long stall at its end."},
    {.name = "stop-writes-on-bgsave-error",
     .kind = boolean<In<&Persistence::stop_writes_on_save_error>>(),
     .summary = "Refuses writes after a snapshot has failed, until a later snapshot succeeds."},
    {.name = "rdb-key-save-delay",
     .kind = integer<In<&Persistence::key_save_delay>>(kIntMin, kIntMax),
     .flags = Flag::hidden,
     .summary = "For tests: microseconds to wait after each key of a snapshot; -N waits one "
                "microsecond after every N keys."},
    {.name = "key-load-delay",
     .kind = integer<In<&Persistence::key_load_delay>>(kIntMin, kIntMax),
     .flags = Flag::hidden,
     .summary = "For tests: microseconds to wait after each loaded key; -N waits one microsecond "
                "after every N keys."},
    {.name = "loading-process-events-interval-bytes",
     .kind = integer<In<&Persistence::loading_events_interval_bytes>>(1024, kIntMax),
     .flags = Flag::hidden,
     .extreme = {1024, 4096},
     .summary = "How many bytes the server loads before it serves clients again. Values above 256 "
                "KiB are treated as 256 KiB."},
    {.name = "appendonly",
     .kind = boolean<In<&Persistence::append_only>>(),
     .flags = Flag::denied_while_loading,
     .summary = "Logs every write to the append-only file."},
    {.name = "appendfilename",
     .kind = text<In<&Persistence::aof_file>>(check_aof_file),
     .flags = Flag::immutable,
     .summary = "The prefix of the names of the append-only files."},
    {.name = "appenddirname",
     .kind = text<In<&Persistence::aof_directory>>(check_aof_directory),
     .flags = Flag::immutable,
     .summary = "The directory for the append-only files, inside `dir`."},
    {.name = "appendfsync",
     .kind = choice<In<&Persistence::fsync>>(kFsync),
     .summary = "When the append-only file is flushed to the disk: before each reply to a write, "
                "once a second, or when the kernel decides."},
    {.name = "no-appendfsync-on-rewrite",
     .kind = boolean<In<&Persistence::no_fsync_on_rewrite>>(),
     .summary =
         "Skips the flush of `appendfsync everysec` while a snapshot or a rewrite is running."},
    {.name = "auto-aof-rewrite-percentage",
     .kind = integer<In<&Persistence::aof_rewrite_percentage>>(0, kIntMax),
     .extreme = {0, 20},
     .summary = "Rewrites the append-only file when it has grown by this percentage since the last "
                "rewrite; 0 disables automatic rewrites."},
    {.name = "auto-aof-rewrite-min-size",
     .kind = integer<In<&Persistence::aof_rewrite_min_bytes>>(0, kInt64Max, Notation::memory),
     .extreme = {0, 16 * 1024},
     .summary = "An append-only file that is smaller than this is not rewritten automatically."},
    {.name = "aof-load-truncated",
     .kind = boolean<In<&Persistence::aof_load_truncated>>(),
     .summary =
         "Lets the server start when the end of the append-only file is missing. The file is then "
         "truncated after the last complete command. With `no`, the server refuses to start."},
    {.name = "aof-use-rdb-preamble",
     .kind = boolean<In<&Persistence::aof_rdb_preamble>>(),
     .summary = "Writes the base of the append-only file as a snapshot. With `no`, it is written "
                "as commands."},
    {.name = "aof-timestamp-enabled",
     .kind = boolean<In<&Persistence::aof_timestamps>>(),
     .summary = "Adds timestamps to the append-only file, so that it can be restored up to a "
                "chosen second."},
    {.name = "aof-rewrite-incremental-fsync",
     .kind = boolean<In<&Persistence::aof_incremental_fsync>>(),
     .summary = "Flushes the new base to the disk in small steps during a rewrite, to avoid a long "
                "stall at its end."},
    {.name = "aof-disable-auto-gc",
     .kind = boolean<In<&Persistence::aof_keep_history>>(),
     .flags = Flag::hidden,
     .summary = "Keeps the append-only files that a rewrite has replaced."},
};
static_assert(valid(kTable));

}  // namespace

std::span<const Setting> persistence_settings() { return kTable; }

}  // namespace banyan::config
