// GroupTable: the groups that a Router knows, and which group serves each place. The table only
// stores this knowledge; discovery.h describes where it comes from.
//
// Vocabulary   The first places are the slots, if the deployment has any. The places after them
//              name the groups directly, in the order of the table.
// Invariants   A Group is never removed, so pointers to it stay valid as long as the table exists.
//              The number of slots is fixed. Without slots, group i belongs to origin i.
// Threads      None.
// Failure      None.
#pragma once

#include <memory>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "base/check.h"
#include "client/deployment.h"
#include "client/group.h"

namespace banyan::client {

class GroupTable {
 public:
  explicit GroupTable(const Deployment& deployment);

  std::size_t size() const { return groups_.size(); }
  Group& at(std::size_t index) const { return *groups_[index]; }
  // The result is valid until the next add().
  std::span<const std::unique_ptr<Group>> all() const { return groups_; }
  Group& add();
  // Exchanges `group` with the first group of the table.
  void make_first(const Group& group);

  // The owner of each slot, or null where it is not known.
  std::span<Group* const> slots() const { return slots_; }
  bool is_slot(Place place) const { return place < slots_.size(); }
  void assign_slots(std::size_t first, std::size_t count, Group& owner);

  // Returns null if the group is not known yet.
  Group* find(Place place) const {
    if (is_slot(place)) return slots_[place];
    if (place == kAnywhere) return find_any();
    DCHECK(place - slots_.size() < groups_.size());
    return groups_[place - slots_.size()].get();
  }
  Place place_of_group(std::size_t index) const {
    return static_cast<Place>(slots_.size() + index);
  }
  // Returns one place for each group that has keys.
  std::vector<Place> all_places() const;
  // Returns the places that name the groups directly, without the retired ones.
  std::vector<Place> group_places() const;
  std::size_t index_of(const Group* group) const;  // size() if it is null
  // Returns the index of the group that serves `place`.
  std::size_t group_at(Place place) const { return index_of(find(place)); }
  std::optional<Address> primary_at(Place place) const;
  bool is_primary(const Address& address) const;

 private:
  Group* find_any() const;

  const bool is_cluster_;
  const bool has_sites_;  // if so, the first group has all keys
  std::vector<std::unique_ptr<Group>> groups_;
  std::vector<Group*> slots_;
};

}  // namespace banyan::client
