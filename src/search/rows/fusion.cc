#include "search/rows/fusion.h"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <ranges>

namespace banyan::search {

void Fuser::add(const Row& row, std::int64_t& work) {
  constexpr std::int64_t kWorkOfFusing = 40;
  Row& kept = rows_.emplace_back(row).row;
  kept.resize(std::max<std::size_t>(kept.size(), kFusedSlots));
  bytes_ += sizeof(Ranked) + memory_of(kept);
  work -= kWorkOfFusing;
}

// Of equal rows, the one that has arrived first comes first.
void Fuser::rank() {
  std::vector<std::pair<double, Ranked*>> list;
  const auto sort_by = [&](std::size_t slot, double sign, std::size_t most) {
    list.clear();
    for (Ranked& each : rows_)
      if (const Value& value = each.row[slot]; value.has_content() && !std::isnan(value.number))
        list.emplace_back(sign * value.number, &each);
    std::ranges::sort(list);
    list.resize(std::min(list.size(), most));
  };
  sort_by(kTextScoreSlot, -1, fusion_.window);
  for (std::size_t rank = 0; const auto& [score, each] : list) each->text_rank = ++rank;
  sort_by(kVectorScoreSlot, 1, fusion_.nearest);
  for (std::size_t rank = 0; const auto& [distance, each] : list)
    if (distance <= fusion_.radius.value_or(INFINITY)) each->vector_rank = ++rank;
  for (Ranked& each : rows_) finish(each);
  sort_by(kFusedScoreSlot, -1, SIZE_MAX);
  order_.emplace();
  for (const auto& [score, each] : list | std::views::reverse) order_->push_back(each);
}

void Fuser::finish(Ranked& ranked) const {
  Value &text = ranked.row[kTextScoreSlot], &vector = ranked.row[kVectorScoreSlot];
  vector.number = fusion_.is_euclidean ? 1 / (1 + vector.number) : 1 - vector.number / 2;
  double score = 0;
  const auto add = [&](Value& value, std::size_t rank, double weight) {
    if (rank == 0) return void(value = {});
    score += fusion_.is_linear ? weight * value.number
                               : 1 / (fusion_.constant + static_cast<double>(rank));
  };
  add(text, ranked.text_rank, fusion_.text_weight);
  add(vector, ranked.vector_rank, fusion_.vector_weight);
  ranked.row[kFusedScoreSlot] =
      ranked.text_rank + ranked.vector_rank == 0 ? Value() : Value::of_number(score);
}

// The texts are those of Redis.
tree::Tree Fuser::explain(const Ranked& ranked) const {
  const bool is_linear = fusion_.is_linear;
  std::vector<std::string> summands;
  const auto line_of = [&](Bytes side, std::size_t rank, double weight, double value) {
    summands.push_back(
        rank == 0   ? fmt::format("0 [{}: no match]", side)
        : is_linear ? fmt::format("{:.4f} * {:.4f}", weight, value)
                    : fmt::format("1 / (constant {:.2f} + rank {})", fusion_.constant, rank));
    return fmt::format("{} {} = {}", side, is_linear ? "contribution" : "rank",
                       rank == 0   ? "<no match>"
                       : is_linear ? fmt::format("{} = {:.4f}", summands.back(), weight * value)
                                   : std::to_string(rank));
  };
  const double text = ranked.row[kTextScoreSlot].number,
               vector = ranked.row[kVectorScoreSlot].number;
  std::vector<tree::Tree> of_scorer, of_text, of_vector;
  if (is_linear)
    of_scorer.push_back(tree::text(fmt::format("normalized text score = {:.4f}", text)));
  of_scorer.push_back(ranked.row[kFusedReasonSlot].as_tree());
  if (ranked.text_rank != 0)
    of_text.push_back(tree::reason("Text scorer: " + fusion_.scorer, of_scorer));
  const tree::Tree text_branch =
      tree::reason(line_of("text", ranked.text_rank, fusion_.text_weight, text), of_text);
  std::string way = "KNN";
  if (fusion_.radius) {
    way = fmt::format("RANGE: radius={:.4f}{}{}", *fusion_.radius,
                      fusion_.epsilon.empty() ? "" : ", epsilon=", fusion_.epsilon);
    of_vector.push_back(
        tree::text(fmt::format("matched within radius = {}", ranked.vector_rank != 0)));
  }
  of_vector.push_back(
      tree::text(line_of("vector", ranked.vector_rank, fusion_.vector_weight, vector)));
  if (is_linear && ranked.vector_rank != 0)
    of_vector.push_back(tree::text(fmt::format("normalized vector score = {:.4f}", vector)));
  const std::string method =
      is_linear ? fmt::format("LINEAR: alpha={:.4f}, beta={:.4f}, window={}", fusion_.text_weight,
                              fusion_.vector_weight, fusion_.window)
                : fmt::format("RRF: window={}, constant={:.2f}", fusion_.window, fusion_.constant);
  const double score = ranked.row[kFusedScoreSlot].number;
  return tree::list(
      {tree::real(score),
       tree::reason(fmt::format("final score: {} + {} = {:.17g}", summands[0], summands[1], score),
                    {tree::reason(fmt::format("Hybrid score ({})", method),
                                  {text_branch, tree::reason(fmt::format("vector branch ({})", way),
                                                             of_vector)})})});
}

Emitted Fuser::emit(Row& row, std::int64_t& work) {
  if (!order_) rank();
  if (order_->empty()) return Emitted::all;
  Ranked& next = *order_->back();
  order_->pop_back();
  work -= fusion_.explains ? 1000 : 10;
  if (fusion_.explains) next.row[kFusedReasonSlot] = Value::of_tree(explain(next));
  row = std::move(next.row);
  return Emitted::row;
}

}  // namespace banyan::search
