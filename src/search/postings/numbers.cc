#include "search/postings/numbers.h"

namespace banyan::search {

void Numbers::add(DocId doc, std::span<const double> values) {
  first_.set(doc, values[0]);
  order_.insert({doc, ordinal_of(values[0])});
  if (values.size() == 1) return;
  std::vector<double> further(values.begin() + 1, values.end());
  std::ranges::sort(further);
  further.erase(std::unique(further.begin(), further.end()), further.end());
  std::erase(further, values[0]);
  for (const double value : further) order_.insert({doc, ordinal_of(value)});
  further_.emplace(doc, std::move(further));
}

void Numbers::remove(DocId doc) {
  order_.erase({doc, ordinal_of(first_.get(doc))});
  first_.set(doc, NAN);
  if (const auto further = further_.extract(doc))
    for (const double value : further.mapped()) order_.erase({doc, ordinal_of(value)});
}

std::size_t Numbers::memory_bytes() const {
  return first_.memory_bytes() + order_.memory_bytes() + further_.size() * 96;
}

}  // namespace banyan::search
