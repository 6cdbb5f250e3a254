// Measure: the distances of the documents of an index from the vector of a query.
//
// Vocabulary   The *bound* of a document comes from its codes, and is not above its distance
//              (data/vectors/coder.h). The distance itself is computed from the key. A document
//              with several vectors is as near as the nearest one.
// Threads      None. The caller holds all partitions or reads them shared, and holds the mutex of
//              the indexes at least shared.
#pragma once

#include "search/index/indexes.h"
#include "search/query/query.h"

namespace banyan::search {

class Measure {
 public:
  struct Near {
    double distance;  // or its bound
    DocId doc;
    double score = 0;
    bool operator<(const Near& other) const {
      return std::tie(distance, doc) < std::tie(other.distance, other.doc);
    }
  };

  // The vector must outlive the object.
  Measure(const Indexes& indexes, const Index& index, const FieldVector& vector);

  const VectorOptions& options() const { return index_.definition().fields[field_].vector; }
  std::size_t vector_count() const { return vectors_.graph().size(); }
  std::int64_t work_of_bound() const { return 8 + options().graph.space.dimension / 32; }
  std::int64_t work_of_distance() const { return 150 + options().graph.space.dimension / 4; }
  // The number of bounds that a query may compute without letting other clients run.
  std::size_t bounds_at_once() const {
    return static_cast<std::size_t>(4 * kWorkOfSlice / work_of_bound());
  }

  // Both return NaN if the document has no vector. Its entry is looked up unless it is given.
  double bound(DocId doc) const;
  double distance(DocId doc, const store::Entry* entry = nullptr) const;
  void prefetch_codes(DocId doc) const;

  // Returns the nearest documents from the graph, with their bounds. The result is nullopt if
  // there is no graph, if too much of it is not linked yet, or if the walk would compute more than
  // `budget` bounds.
  std::optional<std::vector<Near>> walk(vectors::Breadth breadth,
                                        const std::function<bool(DocId)>& admit,
                                        std::size_t budget) const;
  // Replaces documents with bounds by the nearest `count` of them with their distances, in order.
  void keep_nearest(std::vector<Near>& all, std::size_t count) const;

 private:
  // Requires: the documents have vectors.
  void compute_distances(std::span<Near> some) const;
  double distance_in(const store::Entry& entry) const;

  const Indexes& indexes_;
  const Index& index_;
  const std::size_t field_;
  const VectorField& vectors_;
  const vectors::Probe probe_;
  mutable std::string room_;
};

}  // namespace banyan::search
