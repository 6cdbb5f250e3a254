// SlotMapFollower: reads the SlotMap from the primaries of groups without cluster mode, applies it
// to the GroupTable, and decides whether a request may use a slot. slot_leases.h describes the
// protocol and its vocabulary.
//
// Invariants   The adopted map has as many slots as the GroupTable. The first group of the map is
//              the first group of the table. A server has at most one question for the version of
//              the map outstanding.
// Threads      Only the event loop's thread.
// Failure      A map that is invalid or cannot be read is ignored. Requests wait without a lease,
//              and the reason appears in their error if they time out.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "client/alarm.h"
#include "client/primary_search.h"
#include "client/slot_leases.h"

namespace banyan::client {

// Removes the reply to the version check from the replies to a checked command. Returns the version
// in it, or 0 if it has none.
std::uint64_t take_map_version(const Request& request, Bytes& replies);

class SlotMapFollower {
 public:
  // `id` distinguishes this follower from the others. `tick` is the alarm of Discovery, which
  // finds the primaries of the groups that a new map adds.
  SlotMapFollower(Loop& loop, std::uint64_t id, ServerSet& servers, GroupTable& groups,
                  PrimarySearch& search, Alarm& tick, TopologyOwner& owner)
      : loop_(loop),
        servers_(servers),
        groups_(groups),
        search_(search),
        tick_(tick),
        owner_(owner),
        leases_(id) {}
  ~SlotMapFollower() { loop_.cancel(timer_); }
  SlotMapFollower(const SlotMapFollower&) = delete;
  SlotMapFollower& operator=(const SlotMapFollower&) = delete;

  // Asks all primaries for the version of the map. After the first call, it repeats by itself.
  void poll();
  const topology::SlotMap& map() const { return leases_.map(); }
  bool has_map() const { return leases_.has_map(); }
  bool has_recent_map() const;  // a primary has just confirmed it

  // Returns the reason why `request` must wait instead of going to `server`, if there is one. A
  // missing lease is requested at once. `server` is null if none could be chosen.
  std::optional<std::string> find_obstacle(const Request& request, const Server* server);
  // Returns whether `request` must go to `server` as a checked command. If so, it notes the version
  // of the map in the request.
  bool prepare_check(Request& request, const Server& server) const;
  // Returns whether the lease had ended when the reply arrived. That happens when this process was
  // delayed, and another server may then have received the slot before the command ran. For a
  // checked command, the decision depends instead on `version`, the result of take_map_version().
  bool is_too_late(const Request& request, Server& from, std::uint64_t version) const;

 private:
  // How this follower writes its field before it asks for the version.
  enum class FieldWrite : std::uint8_t { none, plain, by_script };

  void poll_at(Instant when);
  void ask_version(Server& server, FieldWrite field_write);
  void on_version(Server& server, FieldWrite field_write, Instant asked,
                  const std::vector<resp::Value>& answers);
  void on_map(Bytes text);
  void apply_map(const std::vector<Origin>& origins);
  Group& find_or_add(const topology::SlotMap::Group& named, const Origin& origin);
  RouteTest forbidden_routes() const;

  Loop& loop_;
  ServerSet& servers_;
  GroupTable& groups_;
  PrimarySearch& search_;
  Alarm& tick_;
  TopologyOwner& owner_;
  SlotLeases leases_;
  TimerId timer_ = TimerId::none;
};

}  // namespace banyan::client
