#include "search/rows/pipeline.h"

#include <fmt/core.h>

#include <algorithm>

namespace banyan::search {
namespace {

constexpr std::int64_t kWorkOfRow = 20, kWorkOfOrdering = 100;
constexpr std::size_t kGroupsOfRowMax = 65536;

}  // namespace

std::unexpected<Error> too_much_memory(std::size_t bytes_max) {
  return fail(fmt::format(
      "the query needs more than {} bytes of memory; select fewer documents or load fewer fields",
      bytes_max));
}

auto Pipeline::order_of(const Stage& stage) {
  return [&keys = stage.keys](const Ranked& a, const Ranked& b) {
    for (const SortKey& key : keys)
      if (const int order =
              compare_for_sorting(cell(a.row, key.slot), cell(b.row, key.slot), key.is_descending))
        return order < 0;
    return a.arrival < b.arrival;
  };
}

Result<bool> Pipeline::advance(std::int64_t& work) {
  while (stage_ < stages_.size()) {
    if (work <= 0) return false;
    const Stage& stage = stages_[stage_];
    if (!found_.rows.empty()) {
      TRY_DO(consume(stage, std::move(found_.rows.front()), work));
      found_.rows.pop_front();
      if (bytes_ > bytes_max_) return too_much_memory(bytes_max_);
    } else if (!emit(stage, work)) {
      if (stage.kind == Stage::Kind::filter || stage.kind == Stage::Kind::group || stage.sets_total)
        found_.total = output_.size();
      found_.rows.swap(output_);
      arrivals_ = 0;
      ++stage_;
    }
  }
  return true;
}

Result<> Pipeline::consume(const Stage& stage, Row row, std::int64_t& work) {
  work -= kWorkOfRow;
  if (stage.kind == Stage::Kind::group) return join_groups(stage, row, work);
  if (stage.kind == Stage::Kind::arrange) {
    work -= stage.keys.empty() ? 0 : kWorkOfOrdering;
    rank(stage, std::move(row));
    return {};
  }
  work -= static_cast<std::int64_t>(size_of(stage.expression) * (8 + memory_of(row) / 64));
  TRY(Value value, evaluate(stage.expression, row));
  if (stage.kind == Stage::Kind::filter && !value.is_true()) return {};
  if (stage.kind == Stage::Kind::apply) {
    bytes_ += sizeof value + value.text.size();
    set_cell(row, stage.slot, std::move(value));
  }
  output_.push_back(std::move(row));
  return {};
}

// The heap has the last of the rows that are kept at its top.
void Pipeline::rank(const Stage& stage, Row row) {
  const std::size_t arrival = arrivals_++, kept = stage.offset + stage.count;
  if (stage.keys.empty()) {
    if (arrival >= stage.offset && arrival < kept) output_.push_back(std::move(row));
    return;
  }
  const auto order = order_of(stage);
  Ranked ranked{std::move(row), arrival};
  if (heap_.size() == kept) {
    if (kept == 0 || !order(ranked, heap_.front())) return;
    std::pop_heap(heap_.begin(), heap_.end(), order);
    heap_.pop_back();
  }
  heap_.push_back(std::move(ranked));
  std::push_heap(heap_.begin(), heap_.end(), order);
}

// A row whose key is a list belongs to a group for each of its items.
Result<> Pipeline::join_groups(const Stage& stage, const Row& row, std::int64_t& work) {
  std::vector<Row> choices;
  std::size_t combinations = 1;
  for (const SortKey& key : stage.keys) {
    const Value& value = cell(row, key.slot);
    Row& items = choices.emplace_back();
    if (value.is(Value::Kind::list)) items = value.items();
    if (items.empty())
      items.push_back(value.has_content() && !value.is(Value::Kind::list) ? value : Value::null());
    combinations *= items.size();
    if (combinations > kGroupsOfRowMax)
      return fail(fmt::format("a row may belong to at most {} groups", kGroupsOfRowMax));
  }
  for (std::size_t combination = 0; combination < combinations; ++combination) {
    Row keys;
    std::string packed;
    for (std::size_t rest = combination; const Row& items : choices) {
      keys.push_back(items[rest % items.size()]);
      keys.back().pack(packed);
      rest /= items.size();
    }
    const auto [at, is_new] = group_numbers_.try_emplace(std::move(packed), groups_.size());
    if (is_new) {
      bytes_ += 2 * memory_of(keys) + stage.reductions.size() * sizeof(Accumulator);
      groups_.push_back({std::move(keys), std::vector<Accumulator>(stage.reductions.size())});
    }
    for (std::size_t i = 0; i < stage.reductions.size(); ++i)
      bytes_ += groups_[at->second].accumulators[i].add(stage.reductions[i], row);
    work -= kWorkOfOrdering + kWorkOfRow * std::ssize(stage.reductions);
    if (bytes_ > bytes_max_) break;
  }
  return {};
}

// Passes on one of the rows that a stage has held back. Returns false if there is none.
bool Pipeline::emit(const Stage& stage, std::int64_t& work) {
  work -= kWorkOfOrdering;
  if (!groups_.empty()) {
    Group& group = groups_.front();
    for (std::size_t i = 0; i < stage.reductions.size(); ++i)
      group.row.push_back(group.accumulators[i].finish(stage.reductions[i]));
    output_.push_back(std::move(group.row));
    groups_.pop_front();
    group_numbers_.erase(group_numbers_.begin());
    return true;
  }
  if (heap_.size() <= stage.offset) {
    heap_.clear();
    return false;
  }
  std::pop_heap(heap_.begin(), heap_.end(), order_of(stage));
  output_.push_front(std::move(heap_.back().row));
  heap_.pop_back();
  return true;
}

}  // namespace banyan::search
