// SimilarSearch: finds the elements of a vector set that are most similar to a vector.
//
// How it works  The graph proposes candidates, which are ranked by their exact distances. If a
//               filter rejects so many that the walk becomes expensive, all elements are compared
//               instead. The search runs in slices, between which the set may change or be deleted.
// Invariants    The matches are elements as they were when the search was created.
// Threads       The search is created, and its first slice is run, under one hold of the lock of
//               the entry's partition. The other slices need no lock.
#pragma once

#include "data/vector_sets/vector_set.h"

namespace banyan::vector_sets {

struct Likeness {
  std::size_t count = 10;
  std::size_t extra_width = 100;  // the candidates beyond `count`
  bool compares_all = false;
  // Subtracts the work that it has done.
  std::function<bool(const Element&, std::int64_t& work)> accepts = {};
  // With `accepts`, a search ends after about so many nodes with what it has found. 0 is no limit.
  std::size_t effort = 0;
};

struct Match {
  float distance;
  const Element* element;
  bool operator<(const Match& other) const {
    return distance != other.distance ? distance < other.distance
                                      : element->name() < other.element->name();
  }
};

class SimilarSearch {
 public:
  // `vector` is a stored one.
  SimilarSearch(const VectorSet& set, std::string vector, Likeness wanted);
  SimilarSearch(const SimilarSearch&) = delete;
  SimilarSearch& operator=(const SimilarSearch&) = delete;

  // Runs a slice, and returns true when the matches are complete. A unit of work takes about a
  // nanosecond.
  bool advance(std::int64_t work);
  // The best comes first. If there has been only one slice, they last until the set changes, and
  // otherwise as long as the search.
  std::vector<Match>& matches() { return best_; }

 private:
  bool has_few_waiting() const;
  bool accepts(const Element& element);
  void propose(NodeId node);
  void continue_walk();
  void end_walk(bool is_complete);
  void compare(const Element& element);
  void continue_comparing();

  VectorSet::Moment set_;
  const std::string vector_;
  const Likeness wanted_;
  std::int64_t work_ = 0;  // what is left of the slice

  vectors::Target target_;
  std::optional<vectors::Walk> walk_;
  std::size_t budget_ = SIZE_MAX;  // of the walk's estimates
  bool is_limited_ = false;        // by the effort
  // nullopt if all elements are compared.
  std::optional<std::vector<const Element*>> candidates_;
  std::size_t compared_ = 0;
  std::vector<Match> best_;  // a heap with the worst on top, and behind it those that are sorted
  std::size_t sorted_ = 0;
};

// Runs a whole search at once.
std::vector<Match> find_similar(const VectorSet& set, Bytes vector, const Likeness& wanted);

}  // namespace banyan::vector_sets
