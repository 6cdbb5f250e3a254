#include "client/group_ring.h"

#include <utility>

#include "base/check.h"

namespace banyan::client {

Place GroupRing::place_of(Bytes key, std::uint64_t request_number) const {
  const std::uint64_t chance = request_number * 0x9E3779B97F4A7C15 >> 32;
  const topology::Placement& placement = *deployment_.placement;
  return ejections_.is_any() ? placement.member_of(key, ejections_.is_ejected(), chance)
                             : placement.member_of(key, chance);
}

void GroupRing::on_failure(const Server& server) {
  if (deployment_.has_slots()) return;
  CHECK(groups_.size() == ejections_.is_ejected().size());
  bool has_changed = false;
  for (Place member = 0; member < groups_.size(); ++member) {
    const Group& group = groups_.at(member);
    if (group.has_alternatives || group.primary != &server ||
        !ejections_.on_failure(member, loop_.now()))
      continue;
    has_changed = true;
    // When the last member fails, all members return instead.
    if (is_ejected(member)) {
      traffic_.count_ejection(member, loop_.unix_ms());
      owner_.events().report(ServerEvent::Kind::ejected, *group.primary);
    } else {
      for (const auto& each : groups_.all())
        if (!each->has_alternatives)
          owner_.events().report(ServerEvent::Kind::put_back, *each->primary);
    }
  }
  if (has_changed) on_changed();
}

void GroupRing::adopt(const Address& server, bool is_ejected) {
  if (deployment_.has_slots()) return;
  for (Place member = 0; member < groups_.size(); ++member) {
    const Group& group = groups_.at(member);
    if (!group.has_alternatives && group.primary->address() == server &&
        ejections_.adopt(member, is_ejected, loop_.now()))
      on_changed();
  }
}

void GroupRing::on_changed() {
  ++changes_;
  owner_.on_route_changed();
  owner_.on_tracking_lost();
  wait_for_test();
}

void GroupRing::wait_for_test() {
  loop_.cancel(std::exchange(test_, TimerId::none));
  if (const auto when = ejections_.next_test())
    test_ = loop_.call_at(*when, [this] {
      test_ = TimerId::none;
      test_ejected();
    });
}

void GroupRing::test_ejected() {
  for (const std::size_t member : ejections_.take_due(loop_.now())) {
    const Group& group = groups_.at(member);
    CHECK(!group.has_alternatives);
    owner_.ask(*group.primary, {{"PING"}},
               [this, member](const Result<std::vector<resp::Value>>& answers) {
                 if (!answers || answers->front().is_error() || !ejections_.is_ejected()[member])
                   return;
                 ejections_.put_back(member);
                 owner_.events().report(ServerEvent::Kind::put_back, *groups_.at(member).primary);
                 on_changed();
               });
  }
  wait_for_test();
}

}  // namespace banyan::client
