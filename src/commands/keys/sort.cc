// SORT and SORT_RO.
//
// With BY or GET they may look at keys that no word names: then they hold the locks of all keys.
#include <algorithm>
#include <cmath>
#include <limits>
#include <numeric>

#include "base/size.h"
#include "commands/effect_batch.h"
#include "commands/keys/families.h"
#include "commands/keys/sort_elements.h"
#include "commands/keys/sort_pattern.h"
#include "commands/option_keys.h"
#include "commands/registry.h"
#include "data/values/list.h"

namespace banyan::keys {

using namespace commands;

namespace {

using store::Entry;
using values::Type;

struct SortOptions {
  bool descending = false;
  bool alpha = false;
  std::int64_t offset = 0;
  std::int64_t count = -1;  // negative: all
  bool keeps_order = false;
  bool logs_result = false;  // a replica might refuse the command itself
  std::optional<SortPattern> by = std::nullopt;
  std::vector<SortPattern> get = {};
  bool stores = false;  // then the target is the call's last key
};

// Its patterns may name any key.
bool may_read_all(const Call& call) {
  return !call.session.is_limited() ||
         call.session.user->may_run(call.registry.resolve_in_stream(call.words), call.words,
                                    call.session.database, true);
}

// In a cluster, a pattern needs a tag before its star, and that must give the slot of the list.
Result<> check_slot(const Call& call, Bytes option, Bytes pattern) {
  if (!call.db.context().keyspace.has_slots() || pattern == "#") return {};
  const Bytes fixed = pattern.substr(0, pattern.find_first_of("*?[\\"));
  const std::size_t open = fixed.find('{'), close = fixed.find('}', open);
  const bool has_one_slot = fixed == pattern || (close != Bytes::npos && close > open + 1);
  if (has_one_slot && store::slot_of(fixed) == store::slot_of(call.arg(1))) return {};
  return fail(std::string(option) +
              " option of SORT denied in Cluster mode when keys formed by the pattern may be in "
              "different slots.");
}

Result<SortOptions> parse_options(const Call& call) {
  const bool may_store = has(call.spec.flags, Flag::write);
  SortOptions options;
  for (std::size_t i = 2; i < call.size(); ++i) {
    const std::size_t left = call.size() - i - 1;
    if (call.is(i, "asc") || call.is(i, "desc")) {
      options.descending = call.is(i, "desc");
    } else if (call.is(i, "alpha")) {
      options.alpha = true;
    } else if (call.is(i, "limit") && left >= 2) {
      TRY(options.offset, call.int_arg(i + 1));
      TRY(options.count, call.int_arg(i + 2));
      i += 2;
    } else if (may_store && call.is(i, "store") && left >= 1) {
      options.stores = true;
      ++i;
    } else if (call.is(i, "by") && left >= 1) {
      options.by.emplace(call.arg(++i));
      if (!options.by->names_keys()) {
        options.keeps_order = true;
        continue;
      }
      TRY_DO(check_slot(call, "BY", call.arg(i)));
      if (!may_read_all(call))
        return fail("BY option of SORT denied due to insufficient ACL permissions.");
    } else if (call.is(i, "get") && left >= 1) {
      TRY_DO(check_slot(call, "GET", call.arg(i + 1)));
      if (!may_read_all(call))
        return fail("GET option of SORT denied due to insufficient ACL permissions.");
      options.get.emplace_back(call.arg(++i));
    } else {
      return fail(Errc::syntax);
    }
  }
  // Cluster nodes of Redis 7.0 refuse all patterns, also those of their primary.
  const bool has_patterns = !options.get.empty() || (options.by && options.by->names_keys());
  options.logs_result = options.stores && has_patterns && call.db.context().keyspace.has_slots();
  return options;
}

// Which elements of the order are wanted.
Range wanted_range(const SortOptions& options, std::size_t size) {
  const auto n = static_cast<std::int64_t>(size);
  const std::int64_t first = std::clamp<std::int64_t>(options.offset, 0, n);
  const std::int64_t left = n - first;
  const std::int64_t count = options.count < 0 ? left : std::min(options.count, left);
  return {static_cast<std::size_t>(first), static_cast<std::size_t>(count)};
}

// Redis 8 and Valkey refuse some weights that Redis 7.2 takes for numbers, such as the empty
// string.
bool is_plain_number(Bytes text) {
  if (text.empty() || text.find_first_not_of("0123456789+-.eE") != Bytes::npos) return false;
  const double number = sort_number(text).value_or(0);  // Redis 7 refuses the tiniest ones
  return number == 0 || std::abs(number) > std::numeric_limits<double>::min();
}

// The weights, by key or of the elements themselves.
Result<SortWeights> weights_of(Call& call, SortOptions& options, const SortElements& elements) {
  SortWeights weights{.alpha = options.alpha};
  if (options.alpha && !options.by) return weights;
  bool all_numbers = true;
  for (std::size_t i = 0; i < elements.size(); ++i) {
    IntegerText room;
    if (!options.by) {
      const auto number = elements.number(i);
      if (options.stores && !is_plain_number(elements.text(i, room))) options.logs_result = true;
      all_numbers = all_numbers && number;
      weights.numbers.push_back(number.value_or(0));
      continue;
    }
    const auto found = options.by->look_up(call, elements.text(i, room));
    if (options.alpha) {
      weights.texts.emplace_back(found);
      continue;
    }
    const auto number = found ? sort_number(*found) : 0;
    if (options.stores && found && !is_plain_number(*found)) options.logs_result = true;
    all_numbers = all_numbers && number;
    weights.numbers.push_back(number.value_or(0));
  }
  if (!all_numbers) return fail("One or more scores can't be converted into double");
  return weights;
}

// fn(value) for every value of the result; nullopt for one that a GET did not find.
template <class Fn>
void for_each_value(Call& call, SortOptions& options, const SortElements& elements,
                    std::span<const std::uint32_t> order, const Fn& fn) {
  for (const std::uint32_t index : order) {
    IntegerText room;
    const Bytes element = elements.text(index, room);
    if (options.get.empty()) fn(std::optional<Bytes>(element));
    for (SortPattern& pattern : options.get) fn(pattern.look_up(call, element));
  }
}

void reply_values(Call& call, SortOptions& options, const SortElements& elements,
                  std::span<const std::uint32_t> order) {
  call.reply.array(order.size() * std::max<std::size_t>(options.get.size(), 1));
  for_each_value(call, options, elements, order, [&](std::optional<Bytes> value) {
    value ? call.reply.bulk(*value) : call.reply.null();
  });
}

// As a list; what was not found as an empty element. No element: no list.
void store_values(Call& call, SortOptions& options, const SortElements& elements,
                  std::span<const std::uint32_t> order) {
  const store::Key& target = call.keys.back();
  if (options.logs_result) call.effects().instead({"DEL", target.text});
  if (order.empty()) {
    if (call.db.erase(target)) call.db.changed(target, EventKind::generic, "del");
    call.reply.integer(0);
    return;
  }
  Entry* entry = Entry::make_collection(target.text, Type::list);
  values::List list(entry->body(), call.db.context().limits);
  commands::EffectBatch pushed(call.effects());
  for_each_value(call, options, elements, order, [&](std::optional<Bytes> value) {
    const Bytes text = value.value_or(Bytes());
    list.push(encodings::ListEnd::tail, {&text, 1});
    if (!options.logs_result) return;
    pushed.add(text);
    if (pushed.is_full(target.text.size())) pushed.log({"RPUSH", target.text});
  });
  pushed.log({"RPUSH", target.text});
  const std::size_t size = list.size();
  call.db.put(target, entry);
  call.db.changed(target, EventKind::list, "sortstore");
  call.effects().changed(size - 1);
  call.reply.integer(static_cast<std::int64_t>(size));
}

bool can_be_sorted(const Entry& entry) {
  return entry.type() == Type::set || entry.type() == Type::list ||
         entry.type() == Type::sorted_set;
}

// With LIMIT, only the sorted order tells which keys GET reads. If there are many elements, those
// are left out, because most of them would be fetched in vain.
void add_pattern_keys(std::span<const Bytes> words, const Entry& entry,
                      std::vector<std::string>& out) {
  constexpr std::size_t kKeysMax = 100'000, kFewElements = 256;
  if (!can_be_sorted(entry)) return;
  const auto is = [&](std::size_t i, Bytes name) { return equals_ignoring_case(words[i], name); };
  std::vector<SortPattern> patterns, gets;
  bool is_limited = false;
  for (std::size_t i = 2; i + 1 < words.size(); ++i) {
    if (is(i, "by")) {
      patterns.emplace_back(words[++i]);
    } else if (is(i, "get")) {
      gets.emplace_back(words[++i]);
    } else if (is(i, "store")) {
      ++i;
    } else if (is(i, "limit")) {
      is_limited = true;
    }
  }
  const std::size_t size = SortElements::count(entry);
  if (!is_limited || size <= kFewElements) patterns.append_range(gets);
  std::erase_if(patterns, [](const SortPattern& pattern) { return !pattern.names_keys(); });
  if (patterns.empty()) return;
  const SortElements elements(entry, Range{0, std::min(size, kKeysMax / patterns.size())}, false);
  for (std::size_t i = 0; i < elements.size(); ++i) {
    IntegerText room;
    for (SortPattern& pattern : patterns) out.emplace_back(pattern.key_of(elements.text(i, room)));
  }
}

Result<> sort(Call& call) {
  TRY(SortOptions options, parse_options(call));
  const Entry* entry = call.db.find(call.key());
  if (entry != nullptr && !can_be_sorted(*entry)) return fail(Errc::wrong_type);
  // A set has no order that replicas, or a script run again, would agree with.
  const bool must_agree =
      options.stores || call.db.context().in_script || call.session.kind == SessionKind::internal;
  if (options.keeps_order && entry != nullptr && entry->type() == Type::set && must_agree) {
    options.keeps_order = false;
    options.alpha = true;
    options.by.reset();
  }
  const std::size_t size = entry == nullptr ? 0 : SortElements::count(*entry);
  Range wanted = wanted_range(options, size);
  SortElements elements;
  if (entry != nullptr) {
    const bool backward = options.keeps_order && options.descending;
    elements = SortElements(*entry, options.keeps_order ? wanted : Range{0, size}, backward);
  }
  std::vector<std::uint32_t> order;
  if (options.keeps_order) {
    wanted.first = 0;
    order.resize(wanted.count);
    std::iota(order.begin(), order.end(), 0U);
  } else {
    TRY(const SortWeights weights, weights_of(call, options, elements));
    order = sort_elements(elements, weights, options.descending, wanted.first, wanted.count);
  }
  const auto chosen = std::span<const std::uint32_t>(order).subspan(wanted.first, wanted.count);
  if (options.stores) {
    store_values(call, options, elements, chosen);
  } else {
    reply_values(call, options, elements, chosen);
  }
  return {};
}

constexpr KeyFlag kRead = KeyFlag::ro | KeyFlag::access;
constexpr Category kCategories =
    Category::set | Category::sorted_set | Category::list | Category::dangerous;
constexpr std::string_view kComplexity =
    "O(N+M*log(M)) for N elements of which M are returned; O(N) if no sorting is needed.";
constexpr KeySpec kPatternKeys = {
    .flags = kRead,
    .begin = KeySpec::Begin::unknown,
    .notes = "The keys that BY and GET read depend on the elements being sorted."};
constexpr KeySpec kTarget = {
    .flags = KeyFlag::ow | KeyFlag::update,
    .begin = KeySpec::Begin::unknown,
    .notes = "The key that follows STORE, an option that can appear at any position."};

constexpr CommandSpec kTable[] = {
    {.name = "sort",
     .summary = "Sorts the elements of a list, a set or a sorted set, and can store the result.",
     .complexity = kComplexity,
     .since = "1.0.0",
     .group = Group::generic,
     .arity = at_least(2),
     .flags = Flag::write | Flag::deny_oom,
     .categories = kCategories,
     .keys = {key_at(1, kRead), kPatternKeys, kTarget},
     .syntax = "key [BY by-pattern:pattern] [LIMIT offset count] [GET get-pattern:pattern [GET "
               "get-pattern:pattern ...]] [ASC | DESC] [ALPHA] [STORE destination]",
     .more_keys = add_sort_target,
     .reads_any_key = sorts_by_any_key,
     .implied_keys = add_pattern_keys,
     .run = sort},
    {.name = "sort_ro",
     .summary = "Sorts the elements of a list, a set or a sorted set.",
     .complexity = kComplexity,
     .since = "7.0.0",
     .group = Group::generic,
     .arity = at_least(2),
     .flags = Flag::readonly | Flag::shares_keys,
     .categories = kCategories,
     .keys = {key_at(1, kRead), kPatternKeys},
     .syntax = "key [BY by-pattern:pattern] [LIMIT offset count] [GET get-pattern:pattern [GET "
               "get-pattern:pattern ...]] [ASC | DESC] [ALPHA]",
     .reads_any_key = sorts_by_any_key,
     .implied_keys = add_pattern_keys,
     .run = sort},
};
static_assert(valid(kTable));

}  // namespace

Family sort_commands() { return kTable; }

}  // namespace banyan::keys
