#include "programs/dashboard/core/searches.h"

#include <algorithm>

namespace banyan::dashboard {

std::uint64_t Searches::start(std::string pattern, std::int64_t database) {
  if (searches_.size() == kSearchesMax) {
    searches_.front().walk->stop();
    searches_.pop_front();
  }
  Search& search = searches_.emplace_back(Search{.number = ++last_number_, .asked = loop_.now()});
  search.walk = walks_.start({.pattern = std::move(pattern), .database = database},
                             [this, &search](const std::vector<resp::Value>& names, std::size_t) {
                               on_names(search, names);
                             });
  return search.number;
}

void Searches::on_names(Search& search, const std::vector<resp::Value>& names) const {
  const auto is_full = [&] {
    return search.names.size() == kNamesMax || search.bytes >= kBytesMax;
  };
  for (const resp::Value& name : names)
    if (!is_full() && search.names.insert(name.text).second) search.bytes += name.text.size();
  if (is_full() || search.asked + kForgetTime < loop_.now()) search.walk->stop();
}

const Search* Searches::find(std::uint64_t number) {
  const auto search = std::ranges::find(searches_, number, &Search::number);
  if (search == searches_.end()) return nullptr;
  search->asked = loop_.now();
  return &*search;
}

void Searches::stop(std::uint64_t number) {
  const auto search = std::ranges::find(searches_, number, &Search::number);
  if (search != searches_.end()) search->walk->stop();
}

}  // namespace banyan::dashboard
