// Finds the best completions of a prefix. The scores are those of RediSearch: that of the entry is
// divided by the square root of one more than the difference in length, and multiplied by e^-2 for
// an edit. The prefix itself counts as if it had the score 2^31.
#include <algorithm>
#include <array>
#include <cmath>
#include <queue>

#include "data/suggestions/entry.h"
#include "data/suggestions/suggestions.h"

namespace banyan::suggestions {

class Suggestions::Search {
 public:
  Search(Bytes prefix, bool is_fuzzy)
      : characters_(folded_characters(prefix)),
        bytes_(prefix.size()),
        edits_max_(is_fuzzy ? 1 : 0) {}

  std::vector<Suggestion> run(const Node& root, std::size_t count) {
    std::vector<Suggestion> best;
    best.reserve(std::min<std::size_t>(count, root.count));
    count_ = count;
    const bool is_empty = characters_.empty();
    expand({.node = &root,
            .edits = {.near = {kMany, 0, is_empty ? kMany : Cost{1}},
                      .found = is_empty                  ? Cost{0}
                               : characters_.size() == 1 ? Cost{1}
                                                         : kMany}});
    while (!queue_.empty() && best.size() < count) {
      Candidate top = queue_.top();
      queue_.pop();
      if (top.node != nullptr) {
        expand(top);
        continue;
      }
      const Entry entry = Entry::take(top.entry);
      best.push_back({entry.text, top.score, entry.payload});
    }
    return best;
  }

 private:
  template <class Item>
  static std::vector<Item> with_room() {
    std::vector<Item> items;
    items.reserve(128);
    return items;
  }

  using Cost = std::uint8_t;
  static constexpr Cost kMany = 2;
  static constexpr float kOwnScore = 0x1p31F;

  // Compares the beginning of a text, which has `depth` characters, with the prefix.
  struct Edits {
    // The distances from the beginnings of the prefix that are one shorter, as long, and one
    // longer.
    std::array<Cost, 3> near = {};
    Cost found = kMany;  // the least distance of any beginning of the text from the whole prefix
    std::uint8_t depth = 0;

    Cost least() const { return std::min({found, near[0], near[1], near[2]}); }
  };

  // Either a node, with a score that nothing below it exceeds, or an entry.
  struct Candidate {
    float score = 0;
    std::uint64_t rank = 0;
    const Node* node = nullptr;
    Edits edits = {};
    Bytes entry = {};

    bool operator<(const Candidate& other) const {
      return score != other.score ? score < other.score : rank > other.rank;
    }
  };

  Edits after(const Edits& old, char32_t next) const {
    if (old.found == 0) return {{kMany, kMany, kMany}, 0};
    if (edits_max_ == 0 && characters_[old.depth] != next) return {{kMany, kMany, kMany}};
    Edits now{.near = {kMany, kMany, kMany},
              .found = old.found,
              .depth = static_cast<std::uint8_t>(old.depth + 1)};
    for (std::size_t i = 0; i < 3 && old.depth + i <= characters_.size(); ++i) {
      const std::size_t length = old.depth + i;
      int cost = i < 2 ? old.near[i + 1] + 1 : kMany;
      if (length > 0)
        cost = std::min(cost, old.near[i] + (characters_[length - 1] == next ? 0 : 1));
      if (i > 0) cost = std::min(cost, now.near[i - 1] + 1);
      now.near[i] = static_cast<Cost>(std::min<int>(cost, kMany));
      if (length == characters_.size()) now.found = std::min(now.found, now.near[i]);
    }
    return now;
  }

  static float weighted(float score, Cost edits, std::size_t difference) {
    constexpr double kOfOneEdit = 0.1353352832366127;
    if (edits != 0) score = static_cast<float>(score * kOfOneEdit);
    return static_cast<float>(score / std::sqrt(static_cast<double>(1 + difference)));
  }

  float bound_of(const Node& node, const Edits& edits) const {
    const bool may_have_prefix = edits.near[1] == 0 && node.shortest <= characters_.size();
    const float best = std::max(node.best, may_have_prefix ? kOwnScore : 0);
    return weighted(best, edits.least(), node.shortest > bytes_ ? node.shortest - bytes_ : 0);
  }

  // The best `count_` scores of the entries so far decide what is not worth queueing.
  void push(const Candidate& candidate) {
    if (candidate.score < floor_) return;
    queue_.push(candidate);
    if (candidate.node != nullptr) return;
    scores_.push(candidate.score);
    if (scores_.size() > count_) scores_.pop();
    if (scores_.size() == count_) floor_ = scores_.top();
  }

  void offer(const Entry& entry, Edits edits, std::uint64_t rank) {
    if (std::max(entry.score, 0.0F) < floor_ && entry.characters != characters_.size()) return;
    if (edits.least() < edits.found) {
      Bytes rest = entry.text;
      for (std::size_t i = 0; i < edits.depth; ++i) take_folded(rest);
      while (!rest.empty() && edits.least() < edits.found && edits.least() <= edits_max_)
        edits = after(edits, take_folded(rest));
    }
    if (edits.found > edits_max_) return;
    const bool is_prefix =
        edits.found == 0 && entry.characters == characters_.size() && is_in_lower_case(entry.text);
    const std::size_t length = entry.characters;
    push({weighted(is_prefix ? kOwnScore : entry.score, edits.found,
                   std::max(length, bytes_) - std::min(length, bytes_)),
          rank,
          nullptr,
          {},
          entry.packed});
  }

  // Requires: the text has the characters of the prefix.
  bool is_in_lower_case(Bytes text) const {
    for (const char32_t character : characters_) {
      std::array<utf8proc_uint8_t, 4> bytes{};
      const auto size = static_cast<std::size_t>(
          utf8proc_encode_char(static_cast<utf8proc_int32_t>(character), bytes.data()));
      if (!text.starts_with(Bytes(reinterpret_cast<const char*>(bytes.data()), size))) return false;
      take_folded(text);
    }
    return true;
  }

  void expand(const Candidate& parent) {
    std::uint64_t rank = parent.rank;
    for (Bytes rest = parent.node->entries; !rest.empty();)
      offer(Entry::take(rest), parent.edits, rank++);
    if (parent.node->fork == nullptr) return;
    for (const Node& child : parent.node->fork->children) {
      if (const Edits edits = after(parent.edits, child.label); edits.least() <= edits_max_)
        push({bound_of(child, edits), rank, &child, edits});
      rank += child.count;
    }
  }

  const std::u32string characters_;
  const std::size_t bytes_;
  const Cost edits_max_;
  std::size_t count_ = 0;
  float floor_ = -INFINITY;
  std::priority_queue<Candidate> queue_{{}, with_room<Candidate>()};
  std::priority_queue<float, std::vector<float>, std::greater<>> scores_{{}, with_room<float>()};
};

std::vector<Suggestion> Suggestions::complete(Bytes prefix, bool is_fuzzy,
                                              std::size_t count) const {
  return Search(prefix, is_fuzzy).run(root_, count);
}

}  // namespace banyan::suggestions
