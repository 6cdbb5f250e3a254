// PairWords: turns a map, or any other range of pairs, into the words of a command.
//
// Threads   A value. It refers to the range, which must outlive it.
#pragma once

#include <initializer_list>
#include <iterator>
#include <list>
#include <type_traits>
#include <utility>
#include <vector>

#include <banyan/words.h>

namespace banyan::v1::detail {

using PairList = std::initializer_list<std::pair<Word, Word>>;

// The element type of a range of pairs. Any other type causes a substitution failure.
template <class Range, class Pair = std::decay_t<decltype(*std::begin(std::declval<Range&>()))>>
using PairOf = std::enable_if_t<std::is_convertible_v<typename Pair::first_type, Word> &&
                                    std::is_convertible_v<typename Pair::second_type, Word>,
                                Pair>;

// The score is the half that is a number or, if both are, the floating-point one.
template <class Pair>
constexpr bool is_score_second() {
  using First = std::decay_t<typename Pair::first_type>;
  using Second = std::decay_t<typename Pair::second_type>;
  constexpr int kFirstRank = std::is_arithmetic_v<First> + std::is_floating_point_v<First>;
  constexpr int kSecondRank = std::is_arithmetic_v<Second> + std::is_floating_point_v<Second>;
  static_assert(kFirstRank != kSecondRank,
                "zadd() cannot tell the score from the member: make only the score a double");
  return kSecondRank > kFirstRank;
}

template <class Pair>
class PairWords {
 public:
  template <class Range>
  explicit PairWords(Range& pairs, bool swaps_halves = false) {
    for (auto&& pair : pairs) {
      if constexpr (std::is_lvalue_reference_v<decltype(pair)>)
        add(pair, swaps_halves);
      else
        add(kept_.emplace_back(std::forward<decltype(pair)>(pair)), swaps_halves);
    }
  }

  Words words() const { return words_; }

 private:
  void add(const Pair& pair, bool swaps_halves) {
    const Word first(pair.first), second(pair.second);
    words_.push_back(swaps_halves ? second : first);
    words_.push_back(swaps_halves ? first : second);
  }

  std::list<Pair> kept_;  // A view may compute its pairs, and words only refer to their texts.
  std::vector<Word> words_;
};

}  // namespace banyan::v1::detail
