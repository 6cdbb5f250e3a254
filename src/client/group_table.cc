#include "client/group_table.h"

#include <algorithm>
#include <set>

namespace banyan::client {

GroupTable::GroupTable(const Deployment& deployment)
    : is_cluster_(deployment.is_cluster), has_sites_(deployment.has_sites()) {
  if (deployment.slots != 0)
    slots_.resize(deployment.slots);
  else if (is_cluster_)
    slots_.resize(kClusterSlots);
}

Group& GroupTable::add() { return *groups_.emplace_back(std::make_unique<Group>()); }

void GroupTable::make_first(const Group& group) {
  const std::size_t index = index_of(&group);
  CHECK(index < groups_.size() && !slots_.empty());
  groups_[0].swap(groups_[index]);
}

void GroupTable::assign_slots(std::size_t first, std::size_t count, Group& owner) {
  CHECK(first + count <= slots_.size());
  std::ranges::fill(std::span(slots_).subspan(first, count), &owner);
}

// Prefers a group whose primary seems to work. A server that has no replacement gets no heartbeat,
// so only its outstanding requests show whether it is frozen.
Group* GroupTable::find_any() const {
  if (has_sites_) return groups_[0].get();
  Group *found = nullptr, *stalled = nullptr;
  for (const auto& group : groups_) {
    if (group->primary == nullptr || group->is_retired) continue;
    found = group.get();
    if (group->is_unsettled() || group->primary->is_backing_off()) continue;
    if (group->has_alternatives || !group->primary->is_stalled()) return found;
    if (stalled == nullptr) stalled = found;
  }
  if (stalled != nullptr) return stalled;
  return found == nullptr && !is_cluster_ ? groups_[0].get() : found;
}

std::size_t GroupTable::index_of(const Group* group) const {
  const auto found = std::ranges::find(groups_, group, [](const auto& each) { return each.get(); });
  return static_cast<std::size_t>(found - groups_.begin());
}

std::vector<Place> GroupTable::group_places() const {
  std::vector<Place> places;
  for (std::size_t i = 0; i < groups_.size(); ++i)
    if (!groups_[i]->is_retired) places.push_back(place_of_group(i));
  return places;
}

std::vector<Place> GroupTable::all_places() const {
  if (has_sites_) return {0};
  if (!is_cluster_) return group_places();
  std::vector<Place> places;
  std::set<const Group*> seen;
  for (Place slot = 0; slot < slots_.size(); ++slot)
    if (slots_[slot] != nullptr && seen.insert(slots_[slot]).second) places.push_back(slot);
  return places;
}

std::optional<Address> GroupTable::primary_at(Place place) const {
  const Group* const group = find(place);
  if (group == nullptr || group->primary == nullptr) return std::nullopt;
  return group->primary->address();
}

bool GroupTable::is_primary(const Address& address) const {
  return std::ranges::any_of(groups_, [&](const auto& group) {
    return !group->is_retired && group->primary != nullptr && group->primary->address() == address;
  });
}

}  // namespace banyan::client
