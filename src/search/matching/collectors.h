// Collectors keep what a query must know of its matches besides their numbers (hits.h).
//
// Vocabulary   The *rank* of a match is a number, and the lowest is the best. The *floor* is the
//              best match that has been dropped for lack of room.
// Invariants   Best has all matches that are better than the floor. If matches change while the
//              query runs, fewer than the wanted number may be left, and the query must begin again
//              with more room.
// Threads      As for Hits.
#pragma once

#include "search/matching/measure.h"
#include "search/postings/document_set.h"

namespace banyan::search {

class Collector {
 public:
  virtual ~Collector() = default;

  // `scores` has a place for each offset, or is null if all scores are 0.
  virtual void add(DocId base, const Window& matches, const double* scores, std::int64_t& work) = 0;
  // These documents have changed. Those that still match are added again afterwards.
  virtual void forget(const DocumentSet& documents) = 0;
  virtual std::size_t memory_bytes() const = 0;
};

// Best: the matches with the highest scores, or the first ones by a numeric field. As in
// RediSearch, the number of the document decides between equal ranks.
class Best : public Collector {
 public:
  struct Match {
    double rank = 0, score = 0;
    DocId doc = kNoDoc;
    bool is_forgotten = false;
  };

  explicit Best(std::size_t room, const Numbers* numbers = nullptr, bool is_descending = false)
      : room_(room), numbers_(numbers), is_descending_(is_descending) {}

  void add(DocId base, const Window& matches, const double* scores, std::int64_t& work) override;
  void forget(const DocumentSet& documents) override;
  std::size_t memory_bytes() const override { return heap_.capacity() * sizeof(Match); }

  void offer(const Match& match, std::int64_t& work) {
    if (!floor_ || precedes(match, *floor_)) insert(match, work);
  }
  bool may_take(double rank) const { return !floor_ || rank <= floor_->rank; }
  std::size_t size() const { return size_; }
  std::size_t room() const { return room_; }
  bool has_first(std::size_t count) const { return !floor_ || size_ >= count; }
  // Requires: size() is not 0.
  Match take_worst(std::int64_t& work);
  template <class Visit>
  void for_each(const Visit& visit) const {
    for (const Match& match : heap_)
      if (!match.is_forgotten) visit(match);
  }

 private:
  bool precedes(const Match& a, const Match& b) const {
    return a.rank != b.rank ? a.rank < b.rank : is_descending_ ? b.doc < a.doc : a.doc < b.doc;
  }
  auto order() const;
  void insert(const Match& match, std::int64_t& work);

  std::size_t room_;
  const Numbers* numbers_;
  bool is_descending_;
  std::vector<Match> heap_;  // with the worst at the top
  std::size_t size_ = 0;     // without those that are forgotten
  std::optional<Match> floor_;
};

// Scores: the scores of all matches, for a query that shows them but does not rank by them.
class Scores final : public Collector {
 public:
  void add(DocId base, const Window& matches, const double* scores, std::int64_t& work) override;
  void forget(const DocumentSet& documents) override;
  std::size_t memory_bytes() const override { return count_ * sizeof(Scored) * 3 / 2; }
  double of(DocId doc) const;

 private:
  struct Scored {
    DocId doc;
    double score;
  };
  std::vector<std::vector<Scored>> by_window_;
  std::size_t count_ = 0;
};

}  // namespace banyan::search
