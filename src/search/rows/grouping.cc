#include "search/rows/grouping.h"

#include <fmt/core.h>

#include <bit>

#include "search/rows/account.h"

namespace banyan::search {
namespace {

constexpr std::int64_t kWorkOfReducer = 20, kWorkOfGroup = 100;
constexpr std::size_t kGroupsOfRowMax = 65536, kBytesOfTreeNode = 80;

}  // namespace

Grouping::Group& Grouping::find_group(std::int64_t& work) {
  const std::int64_t levels = std::bit_width(groups_.size());
  work -=
      kWorkOfReducer * (1 + std::ssize(reductions_)) + levels * levels + std::ssize(packed_) / 8;
  const auto place = numbers_.lower_bound(packed_);
  if (place != numbers_.end() && place->first == packed_) return groups_[place->second];
  const std::size_t bytes =
      sizeof(Group) + kBytesOfTreeNode + packed_.size() + reductions_.size() * sizeof(Accumulator);
  bytes_ += bytes;
  return groups_.emplace_back(numbers_.emplace_hint(place, packed_, groups_.size()),
                              std::vector<Accumulator>(reductions_.size()), bytes);
}

Result<> Grouping::grow(Group& group, std::size_t bytes) {
  group.bytes += bytes;
  bytes_ += bytes;
  if (std::ssize(groups_) > limits_.groups)
    return fail(
        fmt::format("the aggregation has more than {} groups, which is the limit in "
                    "search-max-aggregate-groups (MAX_AGGREGATE_GROUPS)",
                    limits_.groups));
  return bytes_ <= limits_.bytes ? Result<>() : too_much_memory(limits_.bytes);
}

Result<> Grouping::add(const Row& row, std::int64_t& work) {
  std::size_t combinations = 1;
  for (const SortKey& key : keys_)
    if (const Value& value = cell(row, key.slot); value.is(Value::Kind::list)) {
      combinations *= std::max<std::size_t>(value.items().size(), 1);
      if (combinations > kGroupsOfRowMax)
        return fail(fmt::format("a row may belong to at most {} groups", kGroupsOfRowMax));
    }
  packed_.clear();
  return add_to_each(row, 0, work);
}

// A row whose key is a list belongs to a group for each of its items. `packed_` has the keys before
// the one with this number.
Result<> Grouping::add_to_each(const Row& row, std::size_t key, std::int64_t& work) {
  for (; key < keys_.size(); ++key) {
    const Value& value = cell(row, keys_[key].slot);
    if (!value.is(Value::Kind::list)) {
      value.has_content() ? value.pack(packed_) : Value::null().pack(packed_);
      continue;
    }
    const std::vector<Value> items = value.items();
    for (const std::size_t size = packed_.size(); const Value& item : items) {
      if (&item == &items.back()) break;
      item.pack(packed_);
      TRY_DO(add_to_each(row, key + 1, work));
      packed_.resize(size);
    }
    items.empty() ? Value::null().pack(packed_) : items.back().pack(packed_);
  }
  Group& group = find_group(work);
  std::size_t bytes = 0;
  for (std::size_t i = 0; i < reductions_.size(); ++i)
    bytes += group.accumulators[i].add(reductions_[i], row, work);
  return grow(group, bytes);
}

Result<> Grouping::add_partial(const Row& row, std::int64_t& work) {
  packed_.clear();
  for (std::size_t i = 0; i < keys_.size(); ++i) cell(row, i).pack(packed_);
  Group& group = find_group(work);
  std::size_t bytes = 0;
  for (std::size_t i = 0; i < reductions_.size(); ++i) {
    Unpacker state(cell(row, keys_.size() + i).text);
    bytes += group.accumulators[i].merge(reductions_[i], state, work);
    if (!state.is_good()) return fail("a shard has sent a damaged group");
  }
  return grow(group, bytes);
}

Emitted Grouping::emit(Row& row, bool is_partial, std::int64_t& work) {
  if (groups_.empty()) return Emitted::all;
  work -= kWorkOfGroup + kWorkOfReducer * std::ssize(reductions_);
  Group& group = groups_.front();
  for (std::size_t i = 0; !is_partial && i < reductions_.size(); ++i)
    if (group.accumulators[i].shed(reductions_[i], work)) return Emitted::nothing_yet;
  row.assign(keys_.size(), {});
  for (Unpacker keys(group.keys->first); Value& value : row) value.unpack(keys);
  bool has_more = false;
  for (std::size_t i = 0; i < reductions_.size(); ++i) {
    Accumulator& each = group.accumulators[i];
    row.push_back(is_partial ? Value::of_text("") : each.finish(reductions_[i]));
    if (is_partial) has_more |= each.pack_some(reductions_[i], row.back().text, work);
  }
  if (has_more) return Emitted::row;
  bytes_ -= group.bytes;
  numbers_.erase(group.keys);
  groups_.pop_front();
  return Emitted::row;
}

}  // namespace banyan::search
