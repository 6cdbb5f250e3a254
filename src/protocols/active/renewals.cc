#include "protocols/active/renewals.h"

#include "protocols/active/expiry.h"

namespace banyan::active {

void Renewals::begin(const Author& by) {
  remove_if([&](const Dot& dot) { return by.has_seen(dot); });
  beginnings_.push_back(by.dot);
}

void Renewals::remove_if(const std::function<bool(const Dot&)>& is_removed) {
  std::erase_if(beginnings_, is_removed);
  std::erase_if(renewals_, [&](const Renewal& each) { return is_removed(each.by.dot); });
}

void Renewals::Renewal::add(const Origin& origin) {
  const auto known = std::ranges::find(origins, origin.beginning.writer,
                                       [](const Origin& each) { return each.beginning.writer; });
  if (known == origins.end())
    origins.push_back(origin);
  else if (std::tie(origin.beginning, origin.renewed) < std::tie(known->beginning, known->renewed))
    *known = origin;
}

void Renewals::set_deadline(const Author& by, UnixMs deadline) {
  Renewal renewal{by, deadline};
  std::erase_if(renewals_, [&](const Renewal& earlier) {
    if (!by.has_seen(earlier.by.dot)) return false;
    if (!has_passed(earlier.deadline, by.dot))
      for (const Origin& origin : earlier.origins) renewal.add(origin);
    return true;
  });
  for (const Dot& beginning : beginnings_)
    if (by.has_seen(beginning)) renewal.add({beginning, by.dot});
  if (renewal.origins.empty()) renewal.add({{}, by.dot});
  renewals_.push_back(std::move(renewal));
}

// If the data have several origins, those that the expiry removes may have arrived only after their
// deadline, and have been renewed by accident with the others. Only then do the clocks decide.
bool Renewals::outlive(const Author& by, UnixMs deadline, UnixMs now) const {
  const auto is_seen = [&](const Origin& origin) { return had_seen(by, origin.beginning); };
  const auto is_in_time = [&](const Origin& origin) {
    return is_seen(origin) && !has_passed(deadline, origin.renewed);
  };
  return std::ranges::any_of(renewals_, [&](const Renewal& each) {
    return !had_seen(by, each.by.dot) && !had_seen(each.by, by.dot) &&
           !has_passed(each.deadline, now) &&
           (each.deadline == kNoExpiry || each.deadline > deadline) &&
           (std::ranges::all_of(each.origins, is_seen) ||
            std::ranges::any_of(each.origins, is_in_time));
  });
}

}  // namespace banyan::active
