// SlotLeases: whether commands for a slot may be sent to a server, where groups without cluster
// mode share the keys by a SlotMap.
//
// How it works  Each primary holds the map. Its followers ask it for the version again and again,
//               and tell first which version they follow, in one field each. An answer is a
//               *lease*: for kLease after the question, the map cannot have changed for that server
//               without this follower. So all clients stop using a slot before its owner changes,
//               also those that cannot be reached; and none needs more than the servers to go on.
//               A server that takes no writes cannot record a follower, so no dashboard waits for
//               that one. It sends *checked* commands instead: a question for the version follows
//               each of them, and the reply counts only if the server had no later map.
// Vocabulary    A follower *follows* a version when it sends nothing by an earlier one any more,
//               and has the replies to all that it had sent.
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
  // A change of the map waits longer for a silent follower: for kPatience.
  static constexpr Duration kLease = 3s, kPatience = 4s;
  static constexpr Duration kPace = 500ms, kHurriedPace = 5ms, kPaceWithoutMap = 50ms;

  explicit SlotLeases(std::uint64_t id) : name_("client " + std::to_string(id)) {}

  const topology::SlotMap& map() const { return map_; }
  bool has_map() const { return map_.version != 0; }
  Duration pace() const {
    if (!has_map()) return kPaceWithoutMap;
    return map_.is_hurried ? kHurriedPace : kPace;
  }

  // The field of this follower, and what it says; no two values are equal. Empty: nothing yet.
  const std::string& name() const { return name_; }
  std::string tell() {
    return has_map() ? std::to_string(followed_) + " " + std::to_string(++told_) : std::string();
  }
  // After a question that was asked at `asked`, behind what tell() had said: how long the server
  // may be used. None: as before.
  std::optional<Instant> judge(std::uint64_t version, Instant asked, bool has_told) const {
    if (version == 0 || version > map_.version || !has_told) return std::nullopt;
    return asked + kLease;
  }
  bool is_outdated(std::uint64_t version) const { return version > map_.version; }
  // False: it is an old one.
  bool adopt(topology::SlotMap map) {
    if (map.version <= map_.version) return false;
    map_ = std::move(map);
    return true;
  }
  // Nothing is under way that the present map forbids.
  void follow() { followed_ = map_.version; }
  bool is_following() const { return followed_ == map_.version; }

  std::string trouble = {};  // the last one with the map, for users

 private:
  const std::string name_;
  topology::SlotMap map_;
  std::uint64_t followed_ = 0, told_ = 0;
};

}  // namespace banyan::client
