// Fuser: merges the two rankings of FT.HYBRID into one. It runs where the rows of all shards meet,
// because a rank within one shard means nothing.
//
// Vocabulary   A row that arrives has the score of its text, its distance, or both. In a row that
//              leaves, the distance has become a *similarity* between 0 and 1. A row loses either
//              value unless it is within the *window* of that ranking.
// Threads      None.
#pragma once

#include "search/rows/ranking.h"

namespace banyan::search {

// The slots of a row of FT.HYBRID. The loaded values follow them.
enum FusedSlot : std::uint8_t {
  kFusedKeySlot,
  kFusedScoreSlot,
  kTextScoreSlot,
  kVectorScoreSlot,
  kFusedReasonSlot,
  kFusedSlots
};

struct Fusion {
  bool is_linear = false;  // otherwise the reciprocals of the ranks are added
  double constant = 60, text_weight = 0.3, vector_weight = 0.7;
  std::size_t window = 20, nearest = 10;
  std::optional<double> radius = {};
  bool is_euclidean = false;
  // Only for EXPLAINSCORE.
  bool explains = false;
  std::string scorer = {}, epsilon = {};
};

class Fuser {
 public:
  explicit Fuser(Fusion fusion) : fusion_(std::move(fusion)) {}

  void add(const Row& row, std::int64_t& work);
  // Hands the rows out by descending score. No row may be added after the first call.
  Emitted emit(Row& row, std::int64_t& work);
  std::size_t memory_bytes() const { return bytes_; }

 private:
  struct Ranked {
    Row row;
    std::size_t text_rank = 0, vector_rank = 0;  // from 1
  };

  void rank();
  void finish(Ranked& ranked) const;
  tree::Tree explain(const Ranked& ranked) const;

  const Fusion fusion_;
  std::vector<Ranked> rows_;
  std::optional<std::vector<Ranked*>> order_;  // from the last row to the first
  std::size_t bytes_ = 0;
};

}  // namespace banyan::search
