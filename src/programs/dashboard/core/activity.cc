#include "programs/dashboard/core/activity.h"

#include <fmt/format.h>

#include "base/check.h"

namespace banyan::dashboard {
namespace {

std::string length_text(UnixMs length) {
  if (length < 60'000) return fmt::format("{:.1f} s", static_cast<double>(length) / 1000);
  if (length < 3'600'000) return fmt::format("{} min", length / 60'000);
  return fmt::format("{} h", length / 3'600'000);
}

}  // namespace

void Activity::add(Entry entry) {
  DCHECK(entries_.size() <= kEntriesMax &&
         (entries_.empty() || entries_.back().number == last_number_));
  if (entries_.size() == kEntriesMax) entries_.pop_front();
  entry.number = ++last_number_;
  entries_.push_back(std::move(entry));
}

std::size_t Activity::look(const Survey& survey, const Verdict& verdict, UnixMs now) {
  const std::uint64_t before = last_number_;
  for (Entry& entry : std::exchange(reported_, {})) add(std::move(entry));
  for (const auto& [address, node] : survey.nodes()) look_at_node(address, node, now);
  std::erase_if(nodes_, [&](const auto& entry) { return !survey.nodes().contains(entry.first); });
  std::erase_if(leads_, [&](const auto& entry) { return !survey.groups().contains(entry.first); });
  for (const auto& [number, group] : survey.groups()) look_at_group(number, group, survey, now);
  look_at_verdict(verdict, now);
  return std::min<std::size_t>(last_number_ - before, entries_.size());
}

void Activity::restore(std::deque<Entry> older) {
  if (!entries_.empty())
    std::erase_if(
        older, [first = entries_.front().time](const Entry& entry) { return entry.time >= first; });
  entries_.insert(entries_.begin(), older.begin(), older.end());
  while (entries_.size() > kEntriesMax) entries_.pop_front();
  last_number_ = 0;
  for (Entry& entry : entries_) entry.number = ++last_number_;
}

Activity::Lead Activity::lead_of(std::size_t group) const {
  const auto found = leads_.find(group);
  return found == leads_.end() ? Lead() : found->second;
}

// An outage may not be over merely because the dashboard cannot see it any more.
void Activity::look_at_verdict(const Verdict& verdict, UnixMs now) {
  if (verdict.headline.starts_with("Serving")) {
    if (outage_ && !outage_->entered.empty())
      add(now, fmt::format("The outage is over, after {}.", length_text(now - outage_->began)));
    has_served_ = true;
    return outage_.reset();
  }
  if (verdict.level != Level::bad || !has_served_) return;
  if (!outage_) outage_ = {now, now, verdict.headline};
  if (std::exchange(outage_->headline, verdict.headline) != verdict.headline)
    outage_->changed = now;
  if (outage_->entered == verdict.headline || now < outage_->changed + kOutageMin) return;
  const bool is_first = std::exchange(outage_->entered, verdict.headline).empty();
  add(is_first ? outage_->began : outage_->changed,
      fmt::format("{} {}", is_first ? "An outage has begun." : "The outage has changed.",
                  verdict.headline));
}

void Activity::look_at_node(const std::string& address, const Node& node, UnixMs now) {
  if (node.state == Node::State::waiting) return;
  const auto [entry, is_new] =
      nodes_.try_emplace(address, Before{node.state, node.since, node.facts.run_id});
  if (is_new) return;
  const Before before = std::exchange(entry->second, {node.state, node.since, node.facts.run_id});
  const bool was_up = before.state == Node::State::up;
  const std::string name = (node.is_sentinel ? "Sentinel " : "") + address;
  if (was_up && !node.is_up()) add(node.since, fmt::format("{} is silent: {}.", name, node.error));
  if (!was_up && node.is_up())
    add(now, fmt::format("{} is back, after {}.", name, length_text(node.since - before.since)));
  if (was_up && node.is_up() && before.run_id != node.facts.run_id)
    add(now, fmt::format("{} has restarted.", name));
}

void Activity::look_at_group(std::size_t number, const Group& group, const Survey& survey,
                             UnixMs now) {
  if (group.primary.empty()) return;
  Lead& lead = leads_[number];
  const std::string before = std::exchange(lead.primary, group.primary);
  if (before.empty() || before == group.primary) return;
  lead.changed = now;
  lead.former = before;
  lead.silent = 0;
  std::string text = fmt::format("{}: {} is the new primary, in the place of {}", group.name,
                                 group.primary, before);
  const auto old = survey.nodes().find(before);
  if (old != survey.nodes().end() && !old->second.is_up() && old->second.heard != 0) {
    lead.silent = now - old->second.heard;
    text += fmt::format(", which was last heard {} before", length_text(lead.silent));
  }
  add(now, text + ".");
}

}  // namespace banyan::dashboard
