#include "config/table.h"

namespace banyan::config {
namespace {

template <auto Field>
using In = Path<&Settings::encodings, Field>;

constexpr Setting kTable[] = {
    {.name = "hash-max-listpack-entries",
     .aliases = {{{"hash-max-ziplist-entries"}}},
     .kind = integer<In<&Encodings::hash_listpack_entries>>(0, kInt64Max),
     .extreme = {0, 8},
     .summary = "A hash with more fields than this becomes a `hashtable`."},
    {.name = "hash-max-listpack-value",
     .aliases = {{{"hash-max-ziplist-value"}}},
     .kind = integer<In<&Encodings::hash_listpack_value_bytes>>(0, kInt64Max, Notation::memory),
     .extreme = {0, 16},
     .summary = "A hash with a longer field or value than this becomes a `hashtable`."},
    {.name = "list-max-listpack-size",
     .aliases = {{{"list-max-ziplist-size"}}},
     .kind = integer<In<&Encodings::list_listpack_size>>(kIntMin, kIntMax),
     .extreme = {1, 4},
     .summary = "The maximum size of one node of a list. A positive value is a number of elements; "
                "-1 to -5 mean 4, 8, 16, 32 or 64 KiB."},
    {.name = "list-compress-depth",
     .kind = integer<In<&Encodings::list_compress_depth>>(0, kIntMax),
     .extreme = {0, 3},
     .summary = "Compresses the nodes of a list, except for this many at each end; 0 disables "
                "compression."},
    {.name = "set-max-intset-entries",
     .kind = integer<In<&Encodings::set_intset_entries>>(0, kInt64Max),
     .extreme = {0, 8},
     .summary = "A set of integers with more members than this stops being an `intset`."},
    {.name = "set-max-listpack-entries",
     .kind = integer<In<&Encodings::set_listpack_entries>>(0, kInt64Max),
     .extreme = {0, 8},
     .summary = "A set with more members than this becomes a `hashtable`."},
    {.name = "set-max-listpack-value",
     .kind = integer<In<&Encodings::set_listpack_value_bytes>>(0, kInt64Max),
     .extreme = {0, 16},
     .summary = "A set with a longer member than this becomes a `hashtable`."},
    {.name = "zset-max-listpack-entries",
     .aliases = {{{"zset-max-ziplist-entries"}}},
     .kind = integer<In<&Encodings::zset_listpack_entries>>(0, kInt64Max),
     .extreme = {0, 8},
     .summary = "A sorted set with more members than this becomes a `skiplist`."},
    {.name = "zset-max-listpack-value",
     .aliases = {{{"zset-max-ziplist-value"}}},
     .kind = integer<In<&Encodings::zset_listpack_value_bytes>>(0, kInt64Max, Notation::memory),
     .extreme = {0, 16},
     .summary = "A sorted set with a longer member than this becomes a `skiplist`."},
    {.name = "hll-sparse-max-bytes",
     .kind = integer<In<&Encodings::hll_sparse_bytes>>(0, kInt64Max, Notation::memory),
     .extreme = {0, 100},
     .summary = "A HyperLogLog larger than this changes to the dense encoding of 12 KiB."},
    {.name = "stream-node-max-bytes",
     .kind = integer<In<&Encodings::stream_node_bytes>>(0, kInt64Max, Notation::memory),
     .extreme = {32, 256},
     .summary = "The largest size of a block of stream entries; 0 sets no limit."},
    {.name = "stream-node-max-entries",
     .kind = integer<In<&Encodings::stream_node_entries>>(0, kInt64Max),
     .extreme = {1, 4},
     .summary = "The largest number of entries in a block of a stream; 0 sets no limit."},
    {.name = "stream-idmp-duration",
     .kind = integer<In<&Encodings::stream_idmp_seconds>>(1, 86'400),
     .summary = "Seconds for which a stream remembers an ID that a producer passed to XADD IDMP. "
                "XCFGSET overrides this for one stream."},
    {.name = "stream-idmp-maxsize",
     .kind = integer<In<&Encodings::stream_idmp_size>>(1, 10'000),
     .summary = "How many of the IDs passed to XADD IDMP a stream remembers for each producer. "
                "XCFGSET overrides this for one stream."},
};
static_assert(valid(kTable));

}  // namespace

std::span<const Setting> encoding_settings() { return kTable; }

}  // namespace banyan::config
