// BF.*: Bloom filters.
#include <fmt/core.h>

#include <cctype>
#include <limits>

#include "commands/filters/families.h"
#include "commands/filters/filter_access.h"
#include "data/sketches/dump_chunks.h"

namespace banyan::filters {

using namespace commands;

namespace {

using sketches::Added;
using sketches::BloomFilter;
using values::BloomBody;

constexpr std::uint64_t kGrowthMax = std::numeric_limits<std::uint32_t>::max();

Result<BloomFilter*> existing_bloom(Call& call) {
  TRY(BloomFilter * filter, find_filter<BloomBody>(call, call.key()));
  if (filter == nullptr) return fail("not found");
  return filter;
}

// --- BF.RESERVE.

Result<double> error_rate_arg(const Call& call, std::size_t i) {
  const auto rate = parse_double(call.arg(i));
  if (!rate) return fail("bad error rate");
  if (*rate <= 0 || *rate >= 1) return fail("(0 < error rate range < 1) ");
  return *rate;
}

Result<std::uint64_t> capacity_arg(const Call& call, std::size_t i) {
  const auto capacity = parse_int(call.arg(i));
  if (!capacity) return fail("bad capacity");
  if (*capacity <= 0) return fail("(capacity should be larger than 0)");
  return static_cast<std::uint64_t>(*capacity);
}

BloomFilter::Options usual_bloom(const config::Encodings& settings) {
  return {settings.bloom_error_rate, settings.bloom_capacity,
          settings.bloom_growth == 0 ? 2 : settings.bloom_growth, settings.bloom_growth == 0};
}

Result<BloomFilter::Options> bloom_options(const Call& call) {
  BloomFilter::Options options = usual_bloom(filter_settings(call));
  const bool is_usually_fixed = std::exchange(options.is_fixed, false);
  TRY(options.error_rate, error_rate_arg(call, 2));
  TRY(options.capacity, capacity_arg(call, 3));
  bool has_growth = false;
  for (std::size_t i = 4; i < call.size(); ++i) {
    if (call.is(i, "nonscaling")) {
      options.is_fixed = true;
    } else if (call.is(i, "expansion")) {
      if (++i == call.size()) return fail("no expansion");
      const auto growth = parse_int(call.arg(i));
      if (!growth || *growth > static_cast<std::int64_t>(kGrowthMax)) return fail("bad expansion");
      if (*growth < 1) return fail("expansion should be greater or equal to 1");
      options.growth = static_cast<std::uint32_t>(*growth);
      has_growth = true;
    } else {
      return fail(Errc::syntax);
    }
  }
  if (options.is_fixed && has_growth) return fail_plainly("Nonscaling filters cannot expand");
  options.is_fixed |= is_usually_fixed && !has_growth;
  return options;
}

Result<BloomFilter*> create_bloom(Call& call, const BloomFilter::Options& options) {
  auto made = BloomFilter::make(options);
  if (!made) return fail("could not create filter");
  TRY(BloomFilter * filter, create_filter<BloomBody>(call, *std::move(made)));
  if (usual_bloom(filter_settings(call)) == BloomFilter::Options()) return filter;
  const std::string rate = format_double(options.error_rate),
                    capacity = std::to_string(options.capacity),
                    growth = std::to_string(options.growth);
  if (call.spec.name == "bf.reserve") call.effects().nothing();
  options.is_fixed
      ? call.effects().before({"BF.RESERVE", call.arg(1), rate, capacity, "NONSCALING"})
      : call.effects().before({"BF.RESERVE", call.arg(1), rate, capacity, "EXPANSION", growth});
  return filter;
}

Result<> bf_reserve(Call& call) {
  TRY(const BloomFilter::Options options, bloom_options(call));
  TRY(const Database::Place place, call.db.place(call.key(), BloomBody::kType));
  if (place) return fail("item exists");
  TRY_DO(create_bloom(call, options));
  call.reply.ok();
  return {};
}

// --- Adding.

Error bloom_refusal(Added added) {
  return Error(Errc::err, added == Added::full ? "non scaling filter is full"
                                               : "problem inserting into filter");
}

Result<> bf_add(Call& call) {
  TRY(BloomFilter * filter, open_filter<BloomBody>(call));
  if (filter == nullptr) {
    TRY(filter, create_bloom(call, usual_bloom(filter_settings(call))));
  }
  const Added added = filter->add(call.arg(2), filter_bytes_max(call));
  if (added == Added::over_limit) return std::unexpected(filter_over_limit());
  if (added == Added::full || added == Added::too_large)
    return std::unexpected(bloom_refusal(added));
  if (added == Added::yes) call.db.changed_quietly(call.key());
  call.reply.boolean(added == Added::yes);
  return {};
}

// Replies with an array of an answer to each item. A full filter ends it.
void add_all(Call& call, BloomFilter& filter, std::size_t first) {
  const auto array = call.reply.begin_array();
  std::size_t answers = 0;
  for (std::size_t i = first; i < call.size(); ++i) {
    const Added added = filter.add(call.arg(i), filter_bytes_max(call));
    if (added == Added::over_limit) {
      refuse_items_from(call, i, i > first);
      answers = call.size() - first;
      break;
    }
    ++answers;
    if (added == Added::yes || added == Added::exists) {
      call.reply.boolean(added == Added::yes);
    } else {
      call.reply.error(bloom_refusal(added));
    }
    if (added == Added::yes) call.db.changed_quietly(call.key());
    if (added == Added::full) break;
  }
  call.reply.end_array(array, answers);
}

Result<> bf_madd(Call& call) {
  TRY(BloomFilter * filter, open_filter<BloomBody>(call));
  if (filter == nullptr) {
    TRY(filter, create_bloom(call, usual_bloom(filter_settings(call))));
  }
  add_all(call, *filter, 2);
  return {};
}

struct BloomInsertion {
  BloomFilter::Options options = {};
  bool creates = true;
  std::size_t first_item = 0;
};

Result<BloomInsertion> bloom_insertion(const Call& call) {
  BloomInsertion result{usual_bloom(filter_settings(call))};
  bool is_fixed = result.options.is_fixed;
  result.options.is_fixed = false;
  std::int64_t capacity = filter_settings(call).bloom_capacity, growth = result.options.growth;
  for (std::size_t i = 2; i < call.size() && result.first_item == 0; ++i) {
    const bool has_value = call.is(i, "error") || call.is(i, "capacity") || call.is(i, "expansion");
    if (has_value && i + 1 == call.size()) return wrong_arity(call);
    if (call.is(i, "items")) {
      result.first_item = i + 1;
    } else if (call.is(i, "nocreate")) {
      result.creates = false;
    } else if (call.is(i, "nonscaling")) {
      result.options.is_fixed = true;
    } else if (call.is(i, "error")) {
      const auto rate = parse_double(call.arg(++i));
      if (!rate) return fail_plainly("Bad error rate");
      result.options.error_rate = *rate;
    } else if (has_value) {
      const bool is_capacity = call.is(i, "capacity");
      const auto value = parse_int(call.arg(++i));
      if (!value) return fail_plainly(is_capacity ? "Bad capacity" : "Bad expansion");
      (is_capacity ? capacity : growth) = *value;
      is_fixed &= is_capacity;
    } else {
      return fail_plainly("Unknown argument received");
    }
  }
  if (result.first_item == 0 || result.first_item == call.size()) return wrong_arity(call);
  const bool is_rate = result.options.error_rate > 0 && result.options.error_rate < 1;
  if (!is_rate || capacity < 1 || growth < 1 || growth > static_cast<std::int64_t>(kGrowthMax))
    return fail_plainly("Bad argument received");
  result.options.is_fixed |= is_fixed;
  result.options.capacity = static_cast<std::uint64_t>(capacity);
  result.options.growth = static_cast<std::uint32_t>(growth);
  return result;
}

Result<> bf_insert(Call& call) {
  TRY(const BloomInsertion wanted, bloom_insertion(call));
  TRY(BloomFilter * filter, open_filter<BloomBody>(call));
  if (filter == nullptr) {
    if (!wanted.creates) return fail("not found");
    TRY(filter, create_bloom(call, wanted.options));
  }
  add_all(call, *filter, wanted.first_item);
  return {};
}

// --- Reading.

Result<> bf_card(Call& call) {
  TRY(const BloomFilter* filter, find_filter<BloomBody>(call, call.key()));
  call.reply.integer(filter == nullptr ? 0 : static_cast<std::int64_t>(filter->items()));
  return {};
}

// What RedisBloom says that such a filter takes.
std::int64_t told_bytes(const BloomFilter& filter) {
  constexpr std::size_t kFilterBytes = 32, kLayerBytes = 64;
  std::size_t bytes = kFilterBytes;
  for (const BloomFilter::Layer& layer : filter.layers()) bytes += kLayerBytes + layer.bits.size();
  return static_cast<std::int64_t>(bytes);
}

struct InfoField {
  Bytes option, name;
  std::int64_t (*value)(const BloomFilter&);
};
constexpr InfoField kInfoFields[] = {
    {"capacity", "Capacity",
     [](const BloomFilter& f) { return static_cast<std::int64_t>(f.capacity()); }},
    {"size", "Size", told_bytes},
    {"filters", "Number of filters",
     [](const BloomFilter& f) { return static_cast<std::int64_t>(f.layers().size()); }},
    {"items", "Number of items inserted",
     [](const BloomFilter& f) { return static_cast<std::int64_t>(f.items()); }},
    {"expansion", "Expansion rate",
     [](const BloomFilter& f) { return f.is_fixed() ? -1 : std::int64_t{f.growth()}; }},
};

void reply_value(Call& call, const InfoField& field, const BloomFilter& filter) {
  const std::int64_t value = field.value(filter);
  value < 0 ? call.reply.null() : call.reply.integer(value);
}

Result<> bf_info(Call& call) {
  if (call.size() > 3) return wrong_arity(call);
  TRY(const BloomFilter* filter, existing_bloom(call));
  if (call.size() == 2) {
    call.reply.map(std::size(kInfoFields));
    for (const InfoField& field : kInfoFields) {
      call.reply.simple(field.name);
      reply_value(call, field, *filter);
    }
    return {};
  }
  for (const InfoField& field : kInfoFields) {
    if (!call.is(2, field.option)) continue;
    if (call.reply.protocol() == resp::Protocol::resp3) {
      call.reply.map(1);
      call.reply.simple(field.name);
    } else {
      call.reply.array(1);
    }
    reply_value(call, field, *filter);
    return {};
  }
  return fail_plainly("Invalid information value");
}

Result<> bf_debug(Call& call) {
  TRY(const BloomFilter* filter, existing_bloom(call));
  call.reply.array(1 + filter->layers().size());
  call.reply.bulk(fmt::format("size:{}", filter->items()));
  const int width = (filter->options() & BloomFilter::kWideHashes) != 0 ? 64 : 32;
  for (const BloomFilter::Layer& layer : filter->layers())
    call.reply.bulk(
        fmt::format("bytes:{} bits:{} hashes:{} hashwidth:{} capacity:{} size:{} ratio:{:g}",
                    layer.bits.size(), layer.figures.bits, layer.figures.hashes, width,
                    layer.figures.capacity, layer.figures.items, layer.figures.error_rate));
  return {};
}

// --- Dumps in pieces.

Result<> bf_scandump(Call& call) {
  TRY(const BloomFilter* filter, existing_bloom(call));
  const auto position = parse_int(call.arg(2));
  if (!position) return fail_plainly("Second argument must be numeric");
  call.reply.array(2);
  if (*position == 0) {
    call.reply.integer(1);
    call.reply.bulk(header_of(*filter));
    return {};
  }
  const std::uint64_t from = *position < 0 ? 0 : static_cast<std::uint64_t>(*position);
  const sketches::Chunk chunk = chunk_at(*filter, from);
  call.reply.integer(static_cast<std::int64_t>(chunk.next));
  call.reply.bulk(chunk.bytes);
  return {};
}

Result<> bf_loadchunk(Call& call) {
  const auto position = parse_int(call.arg(2));
  if (!position) return fail("Second argument must be numeric");
  const Bytes data = call.arg(3);
  TRY(BloomFilter * filter, open_filter<BloomBody>(call));
  if (filter == nullptr) {
    if (*position != 1) return fail("not found");
    auto made = sketches::bloom_of_header(data);
    if (!made) return fail("received bad data");
    TRY_DO(create_filter<BloomBody>(call, *std::move(made)));
    call.reply.ok();
    return {};
  }
  const auto end = static_cast<std::uint64_t>(*position);
  if (*position <= 0 || end <= data.size()) return fail("received bad data");
  if (!filter->load_bits(end - 1 - data.size(), data))
    return fail("invalid chunk - Too big for current filter");
  call.db.changed_quietly(call.key());
  call.reply.ok();
  return {};
}

constexpr CommandSpec kTable[] = {
    filter_command(
        {.name = "bf.add",
         .summary = "Adds an item to a Bloom filter, creating the filter if it does not exist.",
         .complexity = "O(K) for K hash functions.",
         .since = "1.0.0",
         .arity = exactly(3),
         .flags = kGrowFilter,
         .keys = kChangesFilter,
         .members = {2},
         .syntax = "key item",
         .run = bf_add}),
    filter_command({.name = "bf.card",
                    .summary = "Returns how many items a Bloom filter has.",
                    .complexity = "O(1)",
                    .since = "2.4.4",
                    .arity = exactly(2),
                    .flags = kReadFast,
                    .keys = kReadsFilter,
                    .syntax = "key",
                    .run = bf_card}),
    filter_command({.name = "bf.debug",
                    .summary = "Shows the layers (sub-filters) of a Bloom filter.",
                    .complexity = "O(N) for N layers.",
                    .since = "1.0.0",
                    .arity = exactly(2),
                    .flags = kReadFast,
                    .keys = kReadsFilter,
                    .syntax = "key",
                    .run = bf_debug}),
    filter_command({.name = "bf.exists",
                    .summary = "Reports whether a Bloom filter probably contains an item. A "
                               "negative answer is certain.",
                    .complexity = "O(K) for K hash functions.",
                    .since = "1.0.0",
                    .arity = exactly(3),
                    .flags = kReadFast,
                    .keys = kReadsFilter,
                    .members = {2},
                    .syntax = "key item",
                    .run = run_exists<BloomBody>}),
    filter_command({.name = "bf.info",
                    .summary = "Returns the properties of a Bloom filter, or one of them.",
                    .complexity = "O(1)",
                    .since = "1.0.0",
                    .arity = at_least(2),
                    .flags = kReadFast,
                    .keys = kReadsFilter,
                    .syntax = "key [single_value: CAPACITY | SIZE | FILTERS | ITEMS | EXPANSION]",
                    .run = bf_info}),
    filter_command(
        {.name = "bf.insert",
         .summary = "Adds items to a Bloom filter. If the filter does not exist, it is created "
                    "with the given options.",
         .complexity = "O(K*N) for K hash functions and N items.",
         .since = "1.0.0",
         .arity = at_least(4),
         .flags = kGrowFilter,
         .keys = kChangesFilter,
         .syntax = "key [CAPACITY capacity] [ERROR error:double] [EXPANSION expansion:integer] "
                   "[NOCREATE] [NONSCALING] <items: ITEMS item...>",
         .run = bf_insert}),
    filter_command({.name = "bf.loadchunk",
                    .summary = "Restores a chunk of a Bloom filter that BF.SCANDUMP has returned.",
                    .complexity = "O(N) in the bytes of the chunk.",
                    .since = "1.0.0",
                    .arity = exactly(4),
                    .flags = kGrowFilter,
                    .keys = kChangesFilter,
                    .syntax = "key iterator:integer data",
                    .run = bf_loadchunk}),
    filter_command(
        {.name = "bf.madd",
         .summary = "Adds items to a Bloom filter, creating the filter if it does not exist.",
         .complexity = "O(K*N) for K hash functions and N items.",
         .since = "1.0.0",
         .arity = at_least(3),
         .flags = kGrowFilter,
         .keys = kChangesFilter,
         .syntax = "key item...",
         .run = bf_madd}),
    filter_command({.name = "bf.mexists",
                    .summary = "Reports for each item whether a Bloom filter probably contains it.",
                    .complexity = "O(K*N) for K hash functions and N items.",
                    .since = "1.0.0",
                    .arity = at_least(3),
                    .flags = kReadFast,
                    .keys = kReadsFilter,
                    .syntax = "key item...",
                    .run = run_mexists<BloomBody>}),
    filter_command(
        {.name = "bf.reserve",
         .summary = "Creates a Bloom filter with a given capacity and rate of false positives.",
         .complexity = "O(1)",
         .since = "1.0.0",
         .arity = at_least(4),
         .flags = kGrowFilter,
         .keys = kChangesFilter,
         .syntax = "key error_rate:double capacity:integer [EXPANSION expansion:integer] "
                   "[NONSCALING]",
         .run = bf_reserve}),
    filter_command(
        {.name = "bf.scandump",
         .summary =
             "Returns a Bloom filter in chunks. Use it for filters that are too large for DUMP.",
         .complexity = "O(N) in the bytes of the chunk.",
         .since = "1.0.0",
         .arity = exactly(3),
         .flags = kReadFast,
         .keys = kReadsFilter,
         .syntax = "key iterator:integer",
         .run = bf_scandump}),
};
static_assert(valid(kTable));

}  // namespace

Family bloom_commands() { return kTable; }

}  // namespace banyan::filters
