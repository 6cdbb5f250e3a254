// ListPieces beside a plain vector of elements, in histories long enough to make the tree deep.
#include "protocols/active/list_pieces.h"

#include <gtest/gtest.h>

#include "base/rng.h"
#include "base/seeds_for_test.h"

namespace banyan::active {
namespace {

using End = ListPieces::End;
using Piece = ListPieces::Piece;

// Three writers change one list, and now and then learn of each other's writes.
class ListWriters {
 public:
  explicit ListWriters(std::uint64_t seed) : rng_(seed) {}

  void step(double chance_to_learn) {
    const std::size_t writer = rng_.below(had_.size());
    Seen& had = had_[writer];
    if (rng_.chance(chance_to_learn)) had.add(had_[rng_.below(had_.size())]);
    // Times follow what a writer has seen, so the writes of different ones arrive out of order.
    const Dot dot{had.latest() + 1 + rng_.below(3), writer + 1, had.of(writer + 1) + 1};
    Seen before = had;
    had.add(dot);
    pieces_.begin_write(dot, before);
    std::vector<std::size_t> view;
    for (std::size_t i = 0; i < model_.size(); ++i)
      if (model_[i].is_in(had)) view.push_back(i);
    ASSERT_EQ(pieces_.length(), view.size());
    view.empty() || rng_.chance(0.7) ? add(dot, view) : remove(dot, view);
  }

  void rest() {
    const Seen seen = had_[0].common(had_[1]).common(had_[2]);
    std::vector<std::shared_ptr<void>> garbage;
    pieces_.rest(seen, garbage);
    rested_ = seen;
  }
  void learn_all() {
    for (int round = 0; round < 2; ++round)
      for (Seen& had : had_)
        for (const Seen& other : had_) had.add(Seen(other));
  }

  // Of the elements that are left, which write has added each. Those at rest look the same.
  void expect_same_order() const {
    std::vector<Dot> expected, found;
    for (const Piece& element : model_)
      if (element.removed.empty())
        expected.push_back(rested_.has(element.added) ? Dot() : element.added);
    pieces_.for_each([&](const Piece& piece) {
      if (piece.removed.empty()) found.insert(found.end(), piece.count, piece.added);
    });
    ASSERT_TRUE(found == expected);
    ASSERT_EQ(pieces_.shown_length(), expected.size());
  }
  std::size_t size() const { return pieces_.size(); }

 private:
  void add(const Dot& dot, const std::vector<std::size_t>& view) {
    const End end = view.empty() ? End::tail : static_cast<End>(rng_.below(3));
    const std::size_t index = end == End::none ? 1 + rng_.below(view.size()) : 0;
    const std::size_t count = end == End::none ? 1 : 1 + rng_.below(3);
    pieces_.insert({.added = dot, .count = count, .pushed = end}, index);
    const auto from = model_.begin() + (index > 0 ? std::ptrdiff_t(view[index - 1]) + 1 : 0);
    const auto before = std::find_if(from, model_.end(), [&](const Piece& other) {
      return end == End::tail ? other.pushed == End::tail && other.added > dot
                              : other.pushed == End::tail || other.added < dot;
    });
    model_.insert(model_.insert(before, {.added = dot, .count = 1, .pushed = end}) + 1, count - 1,
                  {.added = dot, .count = 1});
  }

  void remove(const Dot& dot, const std::vector<std::size_t>& view) {
    const std::size_t index = rng_.below(view.size()), count = 1 + rng_.below(4);
    pieces_.change(index, count, [&](Piece& piece) {
      piece.removed.push_back(dot);
      piece.is_shown = false;
    });
    for (std::size_t i = index; i < std::min(index + count, view.size()); ++i)
      model_[view[i]].removed.push_back(dot);
  }

  Rng rng_;
  std::array<Seen, 3> had_;
  Seen rested_;
  std::vector<Piece> model_;  // one for each element; nothing comes to rest here
  ListPieces pieces_{{Piece()}};
};

TEST(ListPieces, count_and_order_the_elements_as_each_author_saw_them) {
  for (const std::uint64_t seed : seeds_for_test(4)) {
    ListWriters writers(seed);
    for (const double chance_to_learn : {0.0, 0.3, 0.005, 0.05}) {
      for (int step = 1; step <= 500; ++step) {
        ASSERT_NO_FATAL_FAILURE(writers.step(chance_to_learn)) << "seed " << seed;
        if (step % 100 != 0) continue;
        writers.rest();
        ASSERT_NO_FATAL_FAILURE(writers.expect_same_order()) << "seed " << seed;
      }
    }
    writers.learn_all();
    writers.rest();
    writers.expect_same_order();
    EXPECT_EQ(writers.size(), 1U);
  }
}

}  // namespace
}  // namespace banyan::active
