// Numbers: the values of one NUMERIC or GEO field, by document and in order. A narrow range reads
// the order, and a wide one tests the documents that the rest of the query has left.
//
// Invariants   No value is NaN.
// Threads      None.
#pragma once

#include <cmath>
#include <map>
#include <span>

#include "base/bytes.h"
#include "search/postings/ordered_set.h"
#include "search/postings/window.h"

namespace banyan::search {

class Numbers {
 public:
  // `values` are doubles in a row. Requires: there is at least one, and the document has none yet.
  void add(DocId doc, Bytes values);
  void remove(DocId doc);
  // Each step fetches one more level of what adding or removing these values will read.
  // A step leaves in `place` what it has found, and the next one continues from there.
  void prefetch(DocId doc, Bytes values, int step, const void*& place) const;
  void clear_window(DocId number) { first_.clear_window(number); }

  // Returns NaN if the document has no value.
  double first_of(DocId doc) const { return first_.get(doc); }
  template <class Test>
  bool any_of(DocId doc, const Test& test) const {
    const double first = first_.get(doc);
    if (std::isnan(first) || test(first)) return !std::isnan(first);
    const auto further = further_.find(doc);
    return further != further_.end() && std::ranges::any_of(further->second, test);
  }
  // Visits the values from `low` to `high` with their documents, until `visit` returns false.
  // Returns true if it has visited all.
  template <class Visit>
  bool visit_between(double low, double high, const Visit& visit) const {
    bool is_cut = false;
    const std::uint64_t first = ordinal_of(low), last = ordinal_of(high);
    if (low <= high)
      order_.visit_from([first](const Point& point) { return point.ordinal < first; },
                        [&](const Point& point) {
                          return point.ordinal <= last && !(is_cut = !visit(DocId{point.doc}));
                        });
    return !is_cut;
  }
  std::size_t memory_bytes() const;

 private:
  struct [[gnu::packed]] Point {
    DocId doc;
    std::uint64_t ordinal;
    bool operator<(const Point& other) const {
      return (__uint128_t{ordinal} << 64 | doc) < (__uint128_t{other.ordinal} << 64 | other.doc);
    }
  };
  // Returns an integer that sorts like the number.
  static std::uint64_t ordinal_of(double number) {
    const auto bits = std::bit_cast<std::uint64_t>(number + 0.0);  // the sum turns -0 into 0
    return bits >> 63 != 0 ? ~bits : bits | std::uint64_t{1} << 63;
  }

  DocumentValues<double> first_{NAN};
  std::map<DocId, std::vector<double>> further_;  // of JSON paths with several matches
  OrderedSet<Point> order_;
};

}  // namespace banyan::search
