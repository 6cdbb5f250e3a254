// Finding: what one series contributes to the answer of a LabelQuery. A shard computes its findings
// in slices, and either answers with them or sends them to a coordinator.
//
// Threads   None.
// Failure   unpack_finding() refuses bytes that pack_finding() cannot have made.
#pragma once

#include "data/time_series/queries/label_query.h"
#include "data/time_series/queries/reading.h"

namespace banyan::time_series {

struct Finding {
  std::string identity;  // packed; without the labels, unless the query needs them
  std::string rows = {};
};

void pack_finding(std::string& out, const Finding& finding);
// Removes the first finding from `packed`.
std::optional<Finding> unpack_finding(Bytes& packed, const LabelQuery& query);

class Finder {
 public:
  explicit Finder(const LabelQuery& query);  // which must outlive the object

  // Works on this view, and returns its finding at the end. Until then, the view must be the same.
  std::optional<Finding> advance(const View& view, std::int64_t& work);
  std::size_t memory_bytes() const { return rows_.capacity(); }

 private:
  const LabelQuery& query_;
  RangeQuery range_;
  std::optional<Reading> reading_;
  std::string rows_;
};

}  // namespace banyan::time_series
