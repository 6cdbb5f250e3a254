// SlotLeases: decides whether commands for a slot may be sent to a server, in a deployment where
// groups without cluster mode share the keys according to a SlotMap.
//
// How it works  Each primary stores the map. The followers of the map poll each primary for its
//               version. Before each poll, a follower writes the version that it follows to a field
//               of its own. The reply is a *lease*: for kLease after the poll was sent, the map
//               cannot change for that server without this follower's confirmation. All clients
//               therefore stop using a slot before its owner changes, even those that are
//               unreachable, and a client needs only the servers to keep working.
//               A server that accepts no writes cannot record a follower, so no dashboard waits for
//               that follower. The follower then sends *checked* commands instead. Each of them is
//               followed by a request for the version, and its reply counts only if the server had
//               no later map.
// Vocabulary    A follower *follows* a version when it no longer routes by an earlier version, and
//               has received the replies to everything that it sent that way.
// Threads       None.
// Failure       Commands wait while the server has not confirmed the map in either way.
#pragma once

#include <optional>
#include <string>

#include "base/time.h"
#include "topology/slot_map.h"

namespace banyan::client {

class SlotLeases {
 public:
  // A change of the map waits kFollowerTimeout for a silent follower, which is longer than a lease.
  static constexpr Duration kLease = 3s, kFollowerTimeout = 4s;
  static constexpr Duration kPace = 500ms, kHurriedPace = 5ms, kPaceWithoutMap = 50ms;

  explicit SlotLeases(std::uint64_t id) : name_("client " + std::to_string(id)) {}

  const topology::SlotMap& map() const { return map_; }
  bool has_map() const { return map_.version != 0; }
  Duration pace() const {
    if (!has_map()) return kPaceWithoutMap;
    return map_.is_hurried ? kHurriedPace : kPace;
  }

  // The name of this follower's field, and the next value to write to it. No two values are equal.
  // The value is empty while there is no map.
  const std::string& name() const { return name_; }
  std::string next_report() {
    return has_map() ? std::to_string(followed_) + " " + std::to_string(++reports_) : std::string();
  }
  // Returns until when the server may be used, given its reply to a poll that was sent at `asked`.
  // `has_reported` is whether next_report() was written first. nullopt leaves the lease unchanged.
  std::optional<Instant> lease_end(std::uint64_t version, Instant asked, bool has_reported) const {
    if (version == 0 || version > map_.version || !has_reported) return std::nullopt;
    return asked + kLease;
  }
  bool is_outdated(std::uint64_t version) const { return version > map_.version; }
  // Returns false if `map` is not newer than the current one.
  bool adopt(topology::SlotMap map) {
    if (map.version <= map_.version) return false;
    map_ = std::move(map);
    return true;
  }
  // Call this when no request that the current map forbids is outstanding.
  void follow() { followed_ = map_.version; }
  bool is_following() const { return followed_ == map_.version; }

  std::string last_error = {};  // the last problem with the map, for error messages

 private:
  const std::string name_;
  topology::SlotMap map_;
  std::uint64_t followed_ = 0, reports_ = 0;
};

}  // namespace banyan::client
