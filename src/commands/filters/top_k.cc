// TOPK.*: the items that are counted most often.
#include <limits>
#include <vector>

#include "commands/filters/families.h"
#include "commands/filters/filter_access.h"

namespace banyan::filters {

using namespace commands;

namespace {

using sketches::TopK;
using values::TopKBody;

Result<const TopK*> existing_top(Call& call) {
  TRY(const TopK* top, find_filter<TopKBody>(call, call.key()));
  if (top == nullptr) return fail_plainly("TopK: key does not exist");
  return top;
}

Result<TopK*> open_top(Call& call) {
  TRY(TopK * top, open_filter<TopKBody>(call));
  if (top == nullptr) return fail_plainly("TopK: key does not exist");
  return top;
}

Result<std::uint64_t> size_arg(const Call& call, std::size_t i, Bytes name) {
  const auto size = parse_int(call.arg(i));
  if (!size || *size < 1 || *size > std::numeric_limits<std::uint32_t>::max())
    return fail_plainly("TopK: invalid " + std::string(name));
  return static_cast<std::uint64_t>(*size);
}

Result<> topk_reserve(Call& call) {
  if (call.size() != 3 && call.size() != 6) return wrong_arity(call);
  if (call.db.place(call.key())) return fail_plainly("TopK: key already exists");
  TopK::Options options;
  TRY(options.k, size_arg(call, 2, "k"));
  if (call.size() == 6) {
    TRY(options.width, size_arg(call, 3, "width"));
    TRY(options.depth, size_arg(call, 4, "depth"));
    const auto decay = parse_double(call.arg(5));
    if (!decay || *decay <= 0 || *decay > 1)
      return fail_plainly("TopK: invalid decay value. must be '<= 1' & '> 0'");
    options.decay = *decay;
  }
  auto made = TopK::make(options);
  if (!made)
    return fail(
        "Insufficient memory to create topk data structure: at most 1048576 items, 1000 rows and "
        "64 GiB are possible");
  TRY_DO(create_filter<TopKBody>(call, *std::move(made)));
  call.reply.ok();
  return {};
}

void count_item(Call& call, TopK& top, Bytes item, std::uint32_t times) {
  const auto expelled = top.add(item, times);
  expelled ? call.reply.bulk(*expelled) : call.reply.null();
  call.db.changed_quietly(call.key());
}

Result<> topk_add(Call& call) {
  TRY(TopK * top, open_top(call));
  call.reply.array(call.size() - 2);
  for (const Bytes item : call.words.subspan(2)) count_item(call, *top, item, 1);
  return {};
}

Result<> topk_incrby(Call& call) {
  constexpr std::int64_t kTimesMax = 100'000;
  if (call.size() % 2 != 0) return wrong_arity(call);
  TRY(TopK * top, open_top(call));
  std::vector<std::uint32_t> times;
  for (std::size_t i = 3; i < call.size(); i += 2) {
    const auto number = parse_int(call.arg(i));
    if (!number || *number < 0 || *number > kTimesMax)
      return fail_plainly(
          "TopK: increment must be an integer greater or equal to 0 and smaller or equal to "
          "100,000");
    times.push_back(static_cast<std::uint32_t>(*number));
  }
  call.reply.array(times.size());
  for (std::size_t i = 0; i < times.size(); ++i)
    count_item(call, *top, call.arg(2 + 2 * i), times[i]);
  return {};
}

Result<> topk_query(Call& call) {
  TRY(const TopK* top, existing_top(call));
  call.reply.array(call.size() - 2);
  for (const Bytes item : call.words.subspan(2)) call.reply.boolean(top->contains(item));
  return {};
}

Result<> topk_count(Call& call) {
  TRY(const TopK* top, existing_top(call));
  call.reply.array(call.size() - 2);
  for (const Bytes item : call.words.subspan(2)) call.reply.integer(top->count(item));
  return {};
}

Result<> topk_list(Call& call) {
  if (call.size() > 3) return wrong_arity(call);
  const bool with_count = call.size() == 3;
  if (with_count && !call.is(2, "withcount")) return fail_plainly("WITHCOUNT keyword expected");
  TRY(const TopK* top, existing_top(call));
  const std::vector<TopK::Kept> items = top->list();
  call.reply.array(items.size() * (with_count ? 2 : 1));
  for (const TopK::Kept& kept : items) {
    call.reply.bulk(kept.item);
    if (with_count) call.reply.integer(kept.count);
  }
  return {};
}

Result<> topk_info(Call& call) {
  TRY(const TopK* top, existing_top(call));
  const TopK::Options& options = top->options();
  call.reply.map(4);
  call.reply.simple("k");
  call.reply.integer(static_cast<std::int64_t>(options.k));
  call.reply.simple("width");
  call.reply.integer(static_cast<std::int64_t>(options.width));
  call.reply.simple("depth");
  call.reply.integer(static_cast<std::int64_t>(options.depth));
  call.reply.simple("decay");
  call.reply.real(options.decay);
  return {};
}

constexpr CommandSpec kTable[] = {
    filter_command({.name = "topk.add",
                    .summary = "Counts items in a top-k list, and returns the items that they "
                               "pushed out of the list.",
                    .complexity = "O(N*(D+K)) for N items, D rows and a list of K.",
                    .since = "2.0.0",
                    .arity = at_least(3),
                    .flags = kGrowFilter,
                    .keys = kChangesFilter,
                    .syntax = "key items:string ...",
                    .run = topk_add}),
    filter_command(
        {.name = "topk.count",
         .summary =
             "Estimates how often items were counted in a top-k list. An estimate can be too low.",
         .complexity = "O(N*(D+K)) for N items, D rows and a list of K.",
         .since = "2.0.0",
         .arity = at_least(3),
         .flags = Flag::readonly,
         .keys = kReadsFilter,
         .syntax = "key item...",
         .deprecated_since = "2.4.0",
         .run = topk_count}),
    filter_command(
        {.name = "topk.incrby",
         .summary = "Adds the given increment to the count of each item in a top-k list.",
         .complexity = "O(N*(D*I+K)) for N items, D rows, increments I and a list of K.",
         .since = "2.0.0",
         .arity = at_least(4),
         .flags = kGrowFilter,
         .keys = kChangesFilter,
         .syntax = "key <items: item increment:integer> ...",
         .run = topk_incrby}),
    filter_command(
        {.name = "topk.info",
         .summary = "Returns the dimensions of a top-k list and the decay rate of its counts.",
         .complexity = "O(1)",
         .since = "2.0.0",
         .arity = exactly(2),
         .flags = Flag::readonly,
         .keys = kReadsFilter,
         .syntax = "key",
         .run = topk_info}),
    filter_command({.name = "topk.list",
                    .summary = "Returns the items that were counted most often.",
                    .complexity = "O(K*log(K)) for a list of K.",
                    .since = "2.0.0",
                    .arity = at_least(2),
                    .flags = Flag::readonly,
                    .keys = kReadsFilter,
                    .syntax = "key [WITHCOUNT]",
                    .run = topk_list}),
    filter_command({.name = "topk.query",
                    .summary = "Reports for each item whether it is in a top-k list.",
                    .complexity = "O(N*K) for N items and a list of K.",
                    .since = "2.0.0",
                    .arity = at_least(3),
                    .flags = Flag::readonly,
                    .keys = kReadsFilter,
                    .syntax = "key item...",
                    .run = topk_query}),
    filter_command({.name = "topk.reserve",
                    .summary = "Creates a top-k list, which keeps the K most frequent items.",
                    .complexity = "O(1)",
                    .since = "2.0.0",
                    .arity = at_least(3),
                    .flags = kGrowFilter,
                    .keys = kChangesFilter,
                    .syntax = "key topk:integer [params: width:integer depth:integer decay:double]",
                    .run = topk_reserve}),
};
static_assert(valid(kTable));

}  // namespace

Family top_k_commands() { return kTable; }

}  // namespace banyan::filters
