// The formulas of the scorers that several parts use. Their constants have single precision and
// their operations this order, so that the scores equal those of Redis in all digits.
//
// Threads   None; pure functions.
#pragma once

#include <algorithm>
#include <cmath>

namespace banyan::search {

inline constexpr float kBm25K1 = 1.2F;

// The inverse document frequency of a word that `ours` of `all` documents have, for BM25STD and for
// the older scorers.
inline double bm25_rarity(double all, double ours) {
  return std::log(1 + (all - ours + 0.5) / (ours + 0.5));
}
inline double tfidf_rarity(double all, double ours) {
  return std::logb(1 + (all + 1) / std::max(ours, 1.0));
}

// `rarity` includes the weight.
inline double bm25_score(double rarity, double frequency, double length, double mean_length) {
  return rarity * frequency * double{kBm25K1 + 1} /
         (frequency + double{kBm25K1} * (0.25 + 0.75 * length / mean_length));
}

}  // namespace banyan::search
