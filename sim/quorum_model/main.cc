// banyan-voting-model [--epochs N] [--writes N] [--crashes N] [--mutant NAME|all]
//
// Visits every state of model.h, the nearest first. Prints their number, or a shortest way to a
// violation. Ends with 0 if there is none; with `--mutant all`, if each mutant has one.
#include <fmt/core.h>

#include <algorithm>
#include <optional>
#include <span>

#include "base/number.h"
#include "sim/quorum_model/model.h"

namespace banyan::sim::voting_model {
namespace {

class Search {
 public:
  explicit Search(const Bounds& bounds) : bounds_(bounds) {}

  // The steps to a violation; empty: there is none.
  std::string run() {
    add(pack(State{}), 0);
    std::vector<Step> steps;
    std::vector<Packed> packed;
    for (std::uint32_t at = 0; at < states_.size(); ++at) {
      find_steps(unpack(states_[at]), bounds_, steps);
      packed.clear();
      for (const Step& step : steps) {
        if (step.violation != nullptr) return story_of(at) + line_of(step) + step.violation + "\n";
        __builtin_prefetch(&table_[home_of(packed.emplace_back(pack(step.next)))]);
      }
      for (const Packed& each : packed) add(each, at);
    }
    return "";
  }
  std::size_t count() const { return states_.size(); }

 private:
  static constexpr Packed kFree{};  // a voter that has not crashed is sure: no state is all zeros

  std::size_t home_of(const Packed& state) const {
    std::uint64_t hash = state[0] * 0x9e3779b97f4a7c15;
    hash = (hash ^ hash >> 32U ^ state[1]) * 0xbf58476d1ce4e5b9;
    hash = (hash ^ hash >> 32U) * 0x94d049bb133111eb;
    return (hash >> 32U) & (table_.size() - 1);
  }
  Packed& slot_of(const Packed& state) {
    std::size_t at = home_of(state);
    while (table_[at] != kFree && table_[at] != state) at = (at + 1) & (table_.size() - 1);
    return table_[at];
  }
  void add(const Packed& state, std::uint32_t parent) {
    Packed& slot = slot_of(state);
    if (slot == state) return;
    slot = state;
    states_.push_back(state);
    parents_.push_back(parent);
    if (states_.size() * 3 < table_.size() * 2) return;
    table_.assign(table_.size() * 2, kFree);
    for (const Packed& each : states_) slot_of(each) = each;
  }

  static std::string line_of(const Step& step) {
    return fmt::format("{:<25}{}\n", step.name, describe(unpack(pack(step.next))));
  }
  std::string story_of(std::uint32_t at) const {
    std::string story;
    std::vector<Step> steps;
    for (; at != 0; at = parents_[at]) {
      find_steps(unpack(states_[parents_[at]]), bounds_, steps);
      story.insert(0, line_of(*std::ranges::find(steps, states_[at],
                                                 [](const Step& s) { return pack(s.next); })));
    }
    return story;
  }

  const Bounds bounds_;
  std::vector<Packed> table_ = std::vector<Packed>(1024), states_;
  std::vector<std::uint32_t> parents_;
};

// Each at the smallest size that can show it: the others need no fourth epoch.
bool catch_all_mutants() {
  bool are_caught = true;
  for (std::size_t i = 1; i < kMutantNames.size(); ++i) {
    const auto mutant = Mutant(i);
    const bool needs_more = mutant == Mutant::certain_before_the_marker;
    Search search({.epochs = needs_more ? 4U : 3U,
                   .writes = 1,
                   .crashes = needs_more ? 0U : 1U,
                   .mutant = mutant});
    const std::string story = search.run();
    are_caught = are_caught && !story.empty();
    fmt::print("{} {}: {} steps, {} states\n", story.empty() ? "MISSED" : "caught", kMutantNames[i],
               std::max<std::ptrdiff_t>(std::ranges::count(story, '\n') - 1, 0), search.count());
  }
  return are_caught;
}

std::optional<Bounds> parse(std::span<const std::string_view> words) {
  if (words.size() % 2 != 0) return std::nullopt;
  Bounds bounds;
  for (std::size_t i = 0; i < words.size(); i += 2) {
    const auto number = parse_unsigned(words[i + 1]);
    const auto* const mutant = std::ranges::find(kMutantNames, words[i + 1]);
    if (words[i] == "--mutant" && mutant != kMutantNames.end())
      bounds.mutant = Mutant(mutant - kMutantNames.begin());
    else if (words[i] == "--epochs" && number && *number <= kEpochsMax)
      bounds.epochs = unsigned(*number);
    else if (words[i] == "--writes" && number && *number <= kWritesMax)
      bounds.writes = unsigned(*number);
    else if (words[i] == "--crashes" && number && *number <= kVoters)
      bounds.crashes = unsigned(*number);
    else
      return std::nullopt;
  }
  return bounds;
}

int run(std::span<const std::string_view> words) {
  if (words.size() == 2 && words[0] == "--mutant" && words[1] == "all")
    return catch_all_mutants() ? 0 : 1;
  const std::optional<Bounds> bounds = parse(words);
  if (!bounds) {
    fmt::print(stderr,
               "usage: banyan-voting-model [--epochs 0..{}] [--writes 0..{}] [--crashes 0..{}] "
               "[--mutant NAME]\n       banyan-voting-model --mutant all\n",
               kEpochsMax, kWritesMax, kVoters);
    return 2;
  }
  Search search(*bounds);
  const std::string story = search.run();
  fmt::print("{}{} epochs, {} writes, {} crashes: {} {} states\n", story, bounds->epochs,
             bounds->writes, bounds->crashes,
             story.empty() ? "no violation in all" : "a violation after", search.count());
  return story.empty() ? 0 : 1;
}

}  // namespace
}  // namespace banyan::sim::voting_model

int main(int count, char** words) {
  return banyan::sim::voting_model::run(std::vector<std::string_view>(words + 1, words + count));
}
