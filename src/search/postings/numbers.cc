#include "search/postings/numbers.h"

namespace banyan::search {

void Numbers::add(DocId doc, Bytes values) {
  const auto first = load<double>(values.data());
  first_.set(doc, first);
  order_.insert({doc, ordinal_of(first)});
  values.remove_prefix(sizeof first);
  if (values.empty()) return;
  std::vector<double> further(values.size() / sizeof first);
  std::memcpy(further.data(), values.data(), values.size());
  std::ranges::sort(further);
  further.erase(std::unique(further.begin(), further.end()), further.end());
  std::erase(further, first);
  for (const double value : further) order_.insert({doc, ordinal_of(value)});
  further_.emplace(doc, std::move(further));
}

void Numbers::remove(DocId doc) {
  order_.erase({doc, ordinal_of(first_.get(doc))});
  first_.set(doc, NAN);
  if (further_.empty()) return;
  if (const auto further = further_.extract(doc))
    for (const double value : further.mapped()) order_.erase({doc, ordinal_of(value)});
}

void Numbers::prefetch(DocId doc, Bytes values, int step, const void*& place) const {
  if (step == 0) return prefetch_line(this), prefetch_line(&order_), prefetch_line(this + 1);
  if (values.empty()) return;
  if (step <= 2) first_.prefetch(doc, step - 1);
  order_.prefetch({doc, ordinal_of(load<double>(values.data()))}, static_cast<unsigned>(step - 1),
                  place);
}

std::size_t Numbers::memory_bytes() const {
  return first_.memory_bytes() + order_.memory_bytes() + further_.size() * 96;
}

}  // namespace banyan::search
