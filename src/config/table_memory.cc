#include "config/table.h"

namespace banyan::config {
namespace {

template <auto Field>
using In = Path<&Settings::memory, Field>;

constexpr ChoiceName kPolicies[] = {
    {"volatile-lru", int(EvictionPolicy::volatile_lru)},
    {"volatile-lfu", int(EvictionPolicy::volatile_lfu)},
    {"volatile-random", int(EvictionPolicy::volatile_random)},
    {"volatile-ttl", int(EvictionPolicy::volatile_ttl)},
    {"allkeys-lru", int(EvictionPolicy::allkeys_lru)},
    {"allkeys-lfu", int(EvictionPolicy::allkeys_lfu)},
    {"allkeys-random", int(EvictionPolicy::allkeys_random)},
    {"volatile-lrm", int(EvictionPolicy::volatile_lrm)},
    {"allkeys-lrm", int(EvictionPolicy::allkeys_lrm)},
    {"noeviction", int(EvictionPolicy::no_eviction)},
};

constexpr Setting kTable[] = {
    {.name = "maxmemory",
     .kind = integer<In<&Memory::max_bytes>>(0, kInt64Max, Notation::memory),
     .summary =
         "Limits the memory in use. When the limit is reached, the server evicts keys according to "
         "`maxmemory-policy`, or refuses writes that need memory; 0 sets no limit."},
    {.name = "maxmemory-auto",
     .kind = boolean<In<&Memory::is_automatic>>(),
     .summary = "Derives the memory limit from `memory-budget`, of which the data get about three "
                "quarters. If `maxmemory` is set too, the lower limit applies."},
    {.name = "memory-budget",
     .kind = integer<In<&Memory::budget_bytes>>(0, kInt64Max, Notation::memory),
     .extreme = {1, 16 * 1024 * 1024},
     .summary = "The memory that the whole process may use; 0 stands for the memory of the "
                "container or the machine. Snapshots, slot moves and replication [continue on "
                "disk](operation/memory.md#data-in-transit) when they would exceed it."},
    {.name = "data-disk-size",
     .kind = integer<In<&Memory::disk_bytes>>(0, std::int64_t{1} << 50, Notation::memory),
     .summary = "The room on the disk of `dir` for [values that do not fit into "
                "`maxmemory`](operation/data-on-disk.md), at least `64mb`. With 0, all values stay "
                "in memory."},
    {.name = "data-disk-eager",
     .kind = boolean<In<&Memory::disk_is_eager>>(),
     .flags = Flag::hidden,
     .summary = "For tests: moves all values that can move to the disk before each command, also "
                "small ones."},
    {.name = "maxmemory-policy",
     .kind = choice<In<&Memory::policy>>(kPolicies),
     .summary = "Selects the keys that are evicted when `maxmemory` is reached: the least recently "
                "used (`lru`), the least frequently used (`lfu`), the least recently modified "
                "(`lrm`), random keys (`random`), or those that expire first (`ttl`). The "
                "`allkeys` policies consider all keys, and the `volatile` policies only keys with "
                "an expiry. `noeviction` refuses writes instead."},
    {.name = "maxmemory-samples",
     .kind = integer<In<&Memory::samples>>(1, kIntMax),
     .extreme = {1, 3},
     .summary = "How many keys are sampled to find one to evict. A larger sample gives a better "
                "choice but takes longer. Values above 64 are treated as 64."},
    {.name = "maxmemory-eviction-tenacity",
     .kind = integer<In<&Memory::eviction_tenacity>>(0, 100),
     .extreme = {0, 100},
     .summary = "Controls how long a write may wait while keys are evicted. Up to 10, the time is "
                "0.05 ms multiplied by the value. Larger values allow progressively longer waits, "
                "and 100 sets no limit. Any remaining keys are evicted later."},
    {.name = "maxmemory-clients",
     .kind = integer<In<&Memory::clients_max>>(-100, kInt64Max, Notation::memory_or_percent),
     .summary = "Limits the memory that the buffers of all clients may use together, in bytes or "
                "as a percentage of `maxmemory`. Above the limit, the clients that use the most "
                "are disconnected. 0 sets no limit, except that with `maxmemory-auto` it means "
                "a share of `memory-budget`."},
    {.name = "lfu-log-factor",
     .kind = integer<In<&Memory::lfu_log_factor>>(0, kIntMax),
     .extreme = {0, 100},
     .summary = "Controls how slowly the access counter of a key grows. A larger value "
                "distinguishes better between very frequently used keys."},
    {.name = "lfu-decay-time",
     .kind = integer<In<&Memory::lfu_decay_time>>(0, kMinutesMax),
     .extreme = {0, 2},
     .summary = "Minutes after which the access counter of an unused key decreases by one; 0 "
                "disables the decay."},
    {.name = "lazyfree-lazy-eviction",
     .kind = boolean<In<&Memory::lazy_eviction>>(),
     .summary = "Replicates the deletion of an evicted key as UNLINK. With `no`, it is replicated "
                "as DEL. Large values are freed in the background in either case."},
    {.name = "lazyfree-lazy-expire",
     .kind = boolean<In<&Memory::lazy_expire>>(),
     .summary = "Replicates the deletion of an expired key as UNLINK. With `no`, it is replicated "
                "as DEL."},
    {.name = "lazyfree-lazy-server-del",
     .kind = boolean<In<&Memory::lazy_server_del>>(),
     .summary = "When another command deletes a key as a side effect, replicates that deletion as "
                "UNLINK. With `no`, it is replicated as DEL."},
    {.name = "lazyfree-lazy-user-del",
     .kind = boolean<In<&Memory::lazy_user_del>>(),
     .effect = Effect::none,
     .summary = "No effect: DEL frees values at once; UNLINK frees large ones in the background."},
    {.name = "lazyfree-lazy-user-flush",
     .kind = boolean<In<&Memory::lazy_user_flush>>(),
     .summary = "Lets FLUSHALL and FLUSHDB without an option free memory in the background."},
    {.name = "active-expire-effort",
     .kind = integer<In<&Memory::active_expire_effort>>(1, 10),
     .effect = Effect::none,
     .extreme = {1, 10},
     .summary = "No effect: the search for expired keys adapts to how many it finds."},
    {.name = "activerehashing",
     .kind = boolean<In<&Memory::active_rehashing>>(),
     .effect = Effect::none,
     .summary = "No effect: tables grow in small steps with each write."},
    {.name = "activedefrag",
     .kind = boolean<In<&Memory::active_defrag>>(),
     .summary = "Moves data out of memory pages that are only partly in use, so that those pages "
                "can be returned to the kernel. A server that nears its `memory-budget` does this "
                "even with `no`."},
    {.name = "active-defrag-cycle-us",
     .kind = integer<In<&Memory::defrag_slice>>(0, 100'000),
     .summary =
         "Microseconds for which defragmentation runs at a time before clients are served again."},
    {.name = "active-defrag-ignore-bytes",
     .kind = integer<In<&Memory::defrag_ignore_bytes>>(1, kInt64Max, Notation::memory),
     .summary = "Defragmentation begins only when at least this many bytes are wasted, unless the "
                "pages in use exceed `maxmemory`."},
    {.name = "active-defrag-threshold-lower",
     .kind = integer<In<&Memory::defrag_threshold_lower>>(0, 1000),
     .summary =
         "The wasted memory, as a percentage of the memory in use, at which defragmentation "
         "begins. When the pages in use exceed `maxmemory`, it begins at half of this value."},
    {.name = "active-defrag-threshold-upper",
     .kind = integer<In<&Memory::defrag_threshold_upper>>(0, 1000),
     .summary = "The wasted memory, as a percentage of the memory in use, at which defragmentation "
                "uses its maximum share of CPU time."},
    {.name = "active-defrag-cycle-min",
     .kind = integer<In<&Memory::defrag_cycle_min>>(1, 99),
     .summary = "The minimum percentage of one core that defragmentation uses while it runs."},
    {.name = "active-defrag-cycle-max",
     .kind = integer<In<&Memory::defrag_cycle_max>>(1, 99),
     .summary = "The maximum percentage of one core that defragmentation uses."},
    {.name = "active-defrag-max-scan-fields",
     .kind = integer<In<&Memory::defrag_scan_fields_max>>(1, kInt64Max),
     .summary = "No effect: large values are always defragmented in small steps."},
};
static_assert(valid(kTable));

}  // namespace

std::span<const Setting> memory_settings() { return kTable; }

}  // namespace banyan::config
