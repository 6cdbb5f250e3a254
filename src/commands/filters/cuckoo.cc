// CF.*: cuckoo filters.
#include <fmt/core.h>

#include "commands/filters/families.h"
#include "commands/filters/filter_access.h"
#include "data/sketches/dump_chunks.h"

namespace banyan::filters {

using namespace commands;

namespace {

using sketches::Added;
using sketches::CuckooFilter;
using values::CuckooBody;

CuckooFilter::Options usual_cuckoo(const Call& call) {
  const config::Encodings& settings = filter_settings(call);
  return {settings.cuckoo_bucket_size, settings.cuckoo_iterations, settings.cuckoo_expansion};
}

std::uint64_t usual_capacity(const Call& call) {
  return std::max<std::uint64_t>(filter_settings(call).cuckoo_capacity,
                                 2 * std::uint64_t{usual_cuckoo(call).bucket_size});
}

Result<CuckooFilter*> existing_cuckoo(Call& call) {
  TRY(CuckooFilter * filter, find_filter<CuckooBody>(call, call.key()));
  if (filter == nullptr) return fail("not found");
  return filter;
}

// --- CF.RESERVE.

struct Limit {
  Bytes option;
  std::int64_t least, most;
};

// The value of an option, which must be a number between two others.
Result<std::uint16_t> option_value(Bytes text, const Limit& limit) {
  const auto value = parse_int(text);
  if (!value) return fail_plainly(fmt::format("Couldn't parse {}", limit.option));
  if (*value < limit.least || *value > limit.most)
    return fail_plainly(fmt::format("{}: value must be an integer between {} and {}, inclusive.",
                                    limit.option, limit.least, limit.most));
  return static_cast<std::uint16_t>(*value);
}

Result<CuckooFilter::Options> cuckoo_options(const Call& call) {
  CuckooFilter::Options options = usual_cuckoo(call);
  for (std::size_t i = 3; i < call.size(); i += 2) {
    if (call.is(i, "maxiterations")) {
      TRY(options.iterations, option_value(call.arg(i + 1), {"MAXITERATIONS", 1, 65535}));
    } else if (call.is(i, "bucketsize")) {
      TRY(options.bucket_size, option_value(call.arg(i + 1), {"BUCKETSIZE", 1, 255}));
    } else if (call.is(i, "expansion")) {
      TRY(options.expansion, option_value(call.arg(i + 1), {"EXPANSION", 0, 32768}));
    } else {
      return fail(Errc::syntax);
    }
  }
  return options;
}

Result<CuckooFilter*> create_cuckoo(Call& call, std::uint64_t capacity,
                                    const CuckooFilter::Options& options) {
  auto made = CuckooFilter::make(capacity, options);
  if (!made) return fail("Insufficient memory to create filter");
  TRY(CuckooFilter * filter, create_filter<CuckooBody>(call, *std::move(made)));
  if (usual_cuckoo(call) == CuckooFilter::Options() &&
      usual_capacity(call) == config::Encodings().cuckoo_capacity)
    return filter;
  if (call.spec.name == "cf.reserve") call.effects().nothing();
  call.effects().before({"CF.RESERVE", call.arg(1), std::to_string(capacity), "BUCKETSIZE",
                         std::to_string(options.bucket_size), "MAXITERATIONS",
                         std::to_string(options.iterations), "EXPANSION",
                         std::to_string(options.expansion)});
  return filter;
}

Result<std::uint64_t> capacity_arg(const Call& call, std::size_t i, std::uint16_t bucket_size) {
  const auto capacity = parse_int(call.arg(i));
  if (!capacity) return fail_plainly("Bad capacity");
  if (*capacity < 2 * std::int64_t{bucket_size})
    return fail_plainly("Capacity must be at least (BucketSize * 2)");
  return static_cast<std::uint64_t>(*capacity);
}

Result<> cf_reserve(Call& call) {
  if (call.size() % 2 == 0) return wrong_arity(call);
  if (!parse_int(call.arg(2))) return fail_plainly("Bad capacity");
  TRY(const CuckooFilter::Options options, cuckoo_options(call));
  TRY(const std::uint64_t capacity, capacity_arg(call, 2, options.bucket_size));
  TRY(const Database::Place place, call.db.place(call.key(), CuckooBody::kType));
  if (place) return fail("item exists");
  TRY_DO(create_cuckoo(call, capacity, options));
  call.reply.ok();
  return {};
}

// --- Adding.

// Whether only items are added that are not there yet.
bool adds_new_only(const Call& call) { return call.spec.name.ends_with("nx"); }

Result<CuckooFilter*> filter_to_fill(Call& call, std::uint64_t capacity, bool creates) {
  TRY(CuckooFilter * filter, open_filter<CuckooBody>(call));
  if (filter == nullptr) {
    if (!creates) return fail("not found");
    return create_cuckoo(call, capacity, usual_cuckoo(call));
  }
  if (!call.is_replayed() && filter->layers().size() >= filter_settings(call).cuckoo_layers_max)
    return fail_plainly("Maximum expansions reached");
  return filter;
}

Added add_item(Call& call, CuckooFilter& filter, Bytes item) {
  const std::size_t limit = filter_bytes_max(call);
  const Added added = adds_new_only(call) ? filter.add_new(item, limit) : filter.add(item, limit);
  if (added == Added::yes) call.db.changed_quietly(call.key());
  return added;
}

Result<> cf_add(Call& call) {
  TRY(CuckooFilter * filter, filter_to_fill(call, usual_capacity(call), true));
  const Added added = add_item(call, *filter, call.arg(2));
  if (added == Added::full) return fail_plainly("Filter is full");
  if (added == Added::too_large) return fail_plainly("Memory allocation failure");
  if (added == Added::over_limit) return std::unexpected(filter_over_limit());
  call.reply.boolean(added == Added::yes);
  return {};
}

struct CuckooInsertion {
  std::uint64_t capacity = 0;
  bool creates = true;
  std::size_t first_item = 0;
};

Result<CuckooInsertion> cuckoo_insertion(const Call& call) {
  CuckooInsertion result{usual_capacity(call)};
  for (std::size_t i = 2; i < call.size() && result.first_item == 0; ++i) {
    if (call.is(i, "items")) {
      result.first_item = i + 1;
    } else if (call.is(i, "nocreate")) {
      result.creates = false;
    } else if (call.is(i, "capacity")) {
      if (++i == call.size()) return wrong_arity(call);
      TRY(result.capacity, capacity_arg(call, i, usual_cuckoo(call).bucket_size));
    } else {
      return fail_plainly("Unknown argument received");
    }
  }
  if (result.first_item == 0 || result.first_item == call.size()) return wrong_arity(call);
  return result;
}

// CF.INSERTNX tells "exists" from "full", and so has no booleans.
void reply_added(Call& call, Added added) {
  if (added == Added::too_large) return call.reply.integer(-1);
  const bool has_booleans = call.reply.protocol() == resp::Protocol::resp3 && !adds_new_only(call);
  if (has_booleans) return call.reply.boolean(added == Added::yes);
  call.reply.integer(added == Added::yes ? 1 : added == Added::exists ? 0 : -1);
}

Result<> cf_insert(Call& call) {
  TRY(const CuckooInsertion wanted, cuckoo_insertion(call));
  TRY(CuckooFilter * filter, filter_to_fill(call, wanted.capacity, wanted.creates));
  call.reply.array(call.size() - wanted.first_item);
  for (std::size_t i = wanted.first_item; i < call.size(); ++i) {
    const Added added = add_item(call, *filter, call.arg(i));
    if (added == Added::over_limit) {
      refuse_items_from(call, i, i > wanted.first_item);
      break;
    }
    reply_added(call, added);
  }
  return {};
}

// --- Reading and removing.

Result<> cf_count(Call& call) {
  const CuckooFilter* const filter = find_any<CuckooBody>(call);
  call.reply.integer(filter == nullptr ? 0 : static_cast<std::int64_t>(filter->count(call.arg(2))));
  return {};
}

// The filter to be changed; an error of these words when there is none.
Result<CuckooFilter*> open_any(Call& call, std::string missing) {
  const Database::Place place = call.db.place(call.key());
  if (!place || place.entry()->type() != CuckooBody::kType) return fail_plainly(std::move(missing));
  return &CuckooBody::of(call.db.writable(place)->body());
}

Result<> cf_del(Call& call) {
  TRY(CuckooFilter * filter, open_any(call, "Not found"));
  const bool is_removed = filter->remove(call.arg(2));
  if (is_removed) call.db.changed_quietly(call.key());
  call.reply.boolean(is_removed);
  return {};
}

Result<> cf_compact(Call& call) {
  TRY(CuckooFilter * filter, open_any(call, "Cuckoo filter was not found"));
  filter->compact(true);
  call.db.changed_quietly(call.key());
  call.reply.ok();
  return {};
}

// What RedisBloom says that such a filter takes.
std::uint64_t told_bytes(const CuckooFilter& filter) {
  constexpr std::uint64_t kFilterBytes = 40, kLayerBytes = 16;
  std::uint64_t bytes = kFilterBytes;
  for (const sketches::PagedBytes& layer : filter.layers()) bytes += kLayerBytes + layer.size();
  return bytes;
}

Result<> cf_info(Call& call) {
  TRY(const CuckooFilter* filter, existing_cuckoo(call));
  const std::pair<Bytes, std::uint64_t> fields[] = {
      {"Size", told_bytes(*filter)},
      {"Number of buckets", filter->buckets()},
      {"Number of filters", filter->layers().size()},
      {"Number of items inserted", filter->counters().items},
      {"Number of items deleted", filter->counters().deleted},
      {"Bucket size", filter->options().bucket_size},
      {"Expansion rate", filter->options().expansion},
      {"Max iterations", filter->options().iterations},
  };
  call.reply.map(std::size(fields));
  for (const auto& [name, value] : fields) {
    call.reply.simple(name);
    call.reply.integer(static_cast<std::int64_t>(value));
  }
  return {};
}

Result<> cf_debug(Call& call) {
  TRY(const CuckooFilter* filter, existing_cuckoo(call));
  const CuckooFilter::Options& options = filter->options();
  call.reply.bulk(fmt::format(
      "bktsize:{} buckets:{} items:{} deletes:{} filters:{} max_iterations:{} expansion:{}",
      options.bucket_size, filter->buckets(), filter->counters().items, filter->counters().deleted,
      filter->layers().size(), options.iterations, options.expansion));
  return {};
}

// --- Dumps in pieces.

Result<> cf_scandump(Call& call) {
  const auto position = parse_int(call.arg(2));
  if (!position || *position < 0) return fail_plainly("Invalid position");
  TRY(const CuckooFilter* filter, existing_cuckoo(call));
  call.reply.array(2);
  if (*position == 0 && filter->counters().items != 0) {
    call.reply.integer(1);
    call.reply.bulk(header_of(*filter));
    return {};
  }
  sketches::Chunk chunk;
  if (filter->counters().items != 0)
    chunk = chunk_at(*filter, static_cast<std::uint64_t>(*position));
  call.reply.integer(static_cast<std::int64_t>(chunk.next));
  chunk.next == 0 ? call.reply.null() : call.reply.bulk(chunk.bytes);
  return {};
}

Result<> cf_loadchunk(Call& call) {
  const auto position = parse_int(call.arg(2));
  if (!position || *position == 0) return fail_plainly("Invalid position");
  const Bytes data = call.arg(3);
  TRY(CuckooFilter * filter, open_filter<CuckooBody>(call));
  if (*position == 1) {
    if (filter != nullptr) return fail("item exists");
    auto made = sketches::cuckoo_of_header(data);
    if (!made) return fail_plainly("Invalid header");
    TRY_DO(create_filter<CuckooBody>(call, *std::move(made)));
    call.reply.ok();
    return {};
  }
  if (filter == nullptr) return fail("not found");
  const auto end = static_cast<std::uint64_t>(*position);
  if (*position < 0 || data.empty() || end <= data.size() ||
      !filter->load_slots(end - 1 - data.size(), data))
    return fail_plainly("Couldn't load chunk!");
  call.db.changed_quietly(call.key());
  call.reply.ok();
  return {};
}

constexpr Bytes kInsertSyntax = "key [CAPACITY capacity:integer] [NOCREATE] <items: ITEMS item...>";
constexpr Bytes kAddCost = "O(K+I) for K layers and I fingerprints that have to move.";
constexpr Bytes kInsertCost = "O(N*(K+I)) for N items, K layers and I fingerprints that move.";

constexpr CommandSpec kTable[] = {
    filter_command(
        {.name = "cf.add",
         .summary = "Adds an item to a cuckoo filter, creating the filter if it does not exist.",
         .complexity = kAddCost,
         .since = "1.0.0",
         .arity = exactly(3),
         .flags = kGrowFilter,
         .keys = kChangesFilter,
         .syntax = "key item",
         .run = cf_add}),
    filter_command({.name = "cf.addnx",
                    .summary = "Adds an item to a cuckoo filter, unless it is there already.",
                    .complexity = kAddCost,
                    .since = "1.0.0",
                    .arity = exactly(3),
                    .flags = kGrowFilter,
                    .keys = kChangesFilter,
                    .syntax = "key item",
                    .run = cf_add}),
    filter_command({.name = "cf.compact",
                    .summary = "Moves the items of a cuckoo filter into as few layers as possible.",
                    .complexity = "O(N) in the bytes of the filter.",
                    .since = "1.0.0",
                    .arity = exactly(2),
                    .flags = Flag::write,
                    .keys = kChangesFilter,
                    .syntax = "key",
                    .run = cf_compact}),
    filter_command({.name = "cf.count",
                    .summary = "Estimates how many times an item is in a cuckoo filter. The "
                               "estimate can be too high, but never too low.",
                    .complexity = "O(K) for K layers.",
                    .since = "1.0.0",
                    .arity = exactly(3),
                    .flags = kReadFast,
                    .keys = kReadsFilter,
                    .syntax = "key item",
                    .run = cf_count}),
    filter_command({.name = "cf.debug",
                    .summary = "Shows the properties of a cuckoo filter in one line.",
                    .complexity = "O(1)",
                    .since = "1.0.0",
                    .arity = exactly(2),
                    .flags = kReadFast,
                    .keys = kReadsFilter,
                    .syntax = "key",
                    .run = cf_debug}),
    filter_command({.name = "cf.del",
                    .summary = "Removes an item from a cuckoo filter. Removing an item that was "
                               "never added can remove a different item instead.",
                    .complexity = "O(K) for K layers.",
                    .since = "1.0.0",
                    .arity = exactly(3),
                    .flags = Flag::write | Flag::fast,
                    .keys = kChangesFilter,
                    .syntax = "key item",
                    .run = cf_del}),
    filter_command({.name = "cf.exists",
                    .summary = "Reports whether a cuckoo filter probably contains an item. A "
                               "negative answer is certain.",
                    .complexity = "O(K) for K layers.",
                    .since = "1.0.0",
                    .arity = exactly(3),
                    .flags = kReadFast,
                    .keys = kReadsFilter,
                    .syntax = "key item",
                    .run = run_exists<CuckooBody>}),
    filter_command({.name = "cf.info",
                    .summary = "Returns the properties of a cuckoo filter.",
                    .complexity = "O(1)",
                    .since = "1.0.0",
                    .arity = exactly(2),
                    .flags = kReadFast,
                    .keys = kReadsFilter,
                    .syntax = "key",
                    .run = cf_info}),
    filter_command({.name = "cf.insert",
                    .summary = "Adds items to a cuckoo filter. If the filter does not exist, it "
                               "can be created with a given capacity.",
                    .complexity = kInsertCost,
                    .since = "1.0.0",
                    .arity = at_least(4),
                    .flags = kGrowFilter,
                    .keys = kChangesFilter,
                    .syntax = kInsertSyntax,
                    .run = cf_insert}),
    filter_command({.name = "cf.insertnx",
                    .summary = "Adds those items to a cuckoo filter that are not there already.",
                    .complexity = kInsertCost,
                    .since = "1.0.0",
                    .arity = at_least(4),
                    .flags = kGrowFilter,
                    .keys = kChangesFilter,
                    .syntax = kInsertSyntax,
                    .run = cf_insert}),
    filter_command({.name = "cf.loadchunk",
                    .summary = "Restores a chunk of a cuckoo filter that CF.SCANDUMP has returned.",
                    .complexity = "O(N) in the bytes of the chunk.",
                    .since = "1.0.0",
                    .arity = exactly(4),
                    .flags = kGrowFilter,
                    .keys = kChangesFilter,
                    .syntax = "key iterator:integer data",
                    .run = cf_loadchunk}),
    filter_command(
        {.name = "cf.mexists",
         .summary = "Reports for each item whether a cuckoo filter probably contains it.",
         .complexity = "O(K*N) for K layers and N items.",
         .since = "1.0.0",
         .arity = at_least(3),
         .flags = kReadFast,
         .keys = kReadsFilter,
         .syntax = "key item...",
         .run = run_mexists<CuckooBody>}),
    filter_command({.name = "cf.reserve",
                    .summary = "Creates a cuckoo filter with a given capacity.",
                    .complexity = "O(1)",
                    .since = "1.0.0",
                    .arity = at_least(3),
                    .flags = kGrowFilter,
                    .keys = kChangesFilter,
                    .syntax = "key capacity:integer [BUCKETSIZE bucketsize:integer] "
                              "[MAXITERATIONS maxiterations:integer] [EXPANSION expansion:integer]",
                    .run = cf_reserve}),
    filter_command(
        {.name = "cf.scandump",
         .summary =
             "Returns a cuckoo filter in chunks. Use it for filters that are too large for DUMP.",
         .complexity = "O(N) in the bytes of the chunk.",
         .since = "1.0.0",
         .arity = exactly(3),
         .flags = kReadFast,
         .keys = kReadsFilter,
         .syntax = "key iterator:integer",
         .run = cf_scandump}),
};
static_assert(valid(kTable));

}  // namespace

Family cuckoo_commands() { return kTable; }

}  // namespace banyan::filters
