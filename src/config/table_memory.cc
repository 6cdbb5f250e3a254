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
         "Limits the memory in use. When it is reached, keys are evicted as "
         "`maxmemory-policy` says, or writes that need memory are refused; 0 sets no limit."},
    {.name = "maxmemory-auto",
     .kind = boolean<In<&Memory::is_automatic>>(),
     .summary =
         "Derives the limit from the memory of the container or the machine, and leaves room for "
         "buffers and a full synchronisation. If `maxmemory` is set too, the lower limit applies."},
    {.name = "maxmemory-policy",
     .kind = choice<In<&Memory::policy>>(kPolicies),
     .summary =
         "Which keys are evicted when `maxmemory` is reached: those used longest ago (LRU), "
         "least often (LFU), any (random), or those that expire first (ttl); of all keys, or "
         "of those with an expiry (volatile). `noeviction` refuses writes instead."},
    {.name = "maxmemory-samples",
     .kind = integer<In<&Memory::samples>>(1, kIntMax),
     .extreme = {1, 3},
     .summary = "How many keys are looked at to find one to evict; more choose better and take "
                "longer. More than 64 count as 64."},
    {.name = "maxmemory-eviction-tenacity",
     .kind = integer<In<&Memory::eviction_tenacity>>(0, 100),
     .extreme = {0, 100},
     .summary = "How long a write may wait while keys are evicted: 0.05 ms times the value up to "
                "10, longer and longer above; 100 sets no limit. The rest is evicted later."},
    {.name = "maxmemory-clients",
     .kind = integer<In<&Memory::clients_max>>(-100, kInt64Max, Notation::memory_or_percent),
     .summary = "What all clients together may take for their buffers, in bytes or in per cent of "
                "`maxmemory`; beyond it, the clients that take most are closed. 0 is no limit, or "
                "half of the limit that `maxmemory-auto` derives."},
    {.name = "lfu-log-factor",
     .kind = integer<In<&Memory::lfu_log_factor>>(0, kIntMax),
     .extreme = {0, 100},
     .summary =
         "How slowly the use counter of a key grows; a larger number tells very busy keys apart."},
    {.name = "lfu-decay-time",
     .kind = integer<In<&Memory::lfu_decay_time>>(0, kMinutesMax),
     .extreme = {0, 2},
     .summary =
         "Minutes after which the use counter of an unused key falls by one; 0 never lowers it."},
    {.name = "lazyfree-lazy-eviction",
     .kind = boolean<In<&Memory::lazy_eviction>>(),
     .summary =
         "Replicates the deletion of an evicted key as UNLINK; `no` as DEL. Large values are "
         "freed in the background in either case."},
    {.name = "lazyfree-lazy-expire",
     .kind = boolean<In<&Memory::lazy_expire>>(),
     .summary = "Replicates the deletion of an expired key as UNLINK; `no` as DEL."},
    {.name = "lazyfree-lazy-server-del",
     .kind = boolean<In<&Memory::lazy_server_del>>(),
     .summary = "Replicates the deletion of a key by another command as UNLINK; `no` as DEL."},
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
     .summary = "Moves data out of pages that are only partly in use, so that these pages go back "
                "to the kernel."},
    {.name = "active-defrag-cycle-us",
     .kind = integer<In<&Memory::defrag_slice>>(0, 100'000),
     .summary = "For how many microseconds defragmentation runs before clients are served again."},
    {.name = "active-defrag-ignore-bytes",
     .kind = integer<In<&Memory::defrag_ignore_bytes>>(1, kInt64Max, Notation::memory),
     .summary = "Defragmentation begins only when so many bytes are wasted, unless the pages in "
                "use exceed `maxmemory`."},
    {.name = "active-defrag-threshold-lower",
     .kind = integer<In<&Memory::defrag_threshold_lower>>(0, 1000),
     .summary = "The waste, in per cent of the memory in use, at which defragmentation begins. "
                "Half of it is enough when the pages in use exceed `maxmemory`."},
    {.name = "active-defrag-threshold-upper",
     .kind = integer<In<&Memory::defrag_threshold_upper>>(0, 1000),
     .summary = "The waste, in per cent of the memory in use, at which defragmentation makes its "
                "greatest effort."},
    {.name = "active-defrag-cycle-min",
     .kind = integer<In<&Memory::defrag_cycle_min>>(1, 99),
     .summary =
         "The least share of one core that defragmentation takes while it runs, in per cent."},
    {.name = "active-defrag-cycle-max",
     .kind = integer<In<&Memory::defrag_cycle_max>>(1, 99),
     .summary = "The greatest share of one core that defragmentation takes, in per cent."},
    {.name = "active-defrag-max-scan-fields",
     .kind = integer<In<&Memory::defrag_scan_fields_max>>(1, kInt64Max),
     .summary = "No effect: large values are always defragmented in small steps."},
};
static_assert(valid(kTable));

}  // namespace

std::span<const Setting> memory_settings() { return kTable; }

}  // namespace banyan::config
