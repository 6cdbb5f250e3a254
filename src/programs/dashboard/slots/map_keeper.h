// MapKeeper: maintains the SlotMap of a deployment in the Store, and on the primary of each group,
// where clients read it.
//
// How it works A map is written to the Store before any server receives it, so one version never
//              denotes two maps. Only the leader changes the map. There is one exception, because
//              clients must not wait for an unavailable Store: the successor of a map with closed
//              slots is derived from a *decision*, which the primary that owns those slots stores
//              in the field "verdict". The decision says whether the slots move or stay, and the
//              first one written wins. Any dashboard may decide that they stay. The map also lists
//              the servers of groups without Sentinels; see server_list.h.
// Invariants   A map with closed slots is followed only by the map that its decision implies. All
//              slots are open while no move is in progress.
// Threads      The event loop's thread.
// Failure      A change reports why it failed. A server that misses a map receives it within
//              kInterval of becoming reachable.
#pragma once

#include <deque>
#include <functional>
#include <string>
#include <vector>

#include "operations/caller.h"
#include "operations/survey.h"
#include "programs/dashboard/core/operations.h"
#include "programs/dashboard/store/store.h"
#include "topology/slot_map.h"

namespace banyan::dashboard::slots {

class MapKeeper {
 public:
  static constexpr Duration kInterval = 1s, kDecisionRetry = 100ms;
  static constexpr Duration kSurveyTime = 3s;   // time after startup to discover all groups
  static constexpr std::uint64_t kForgets = 5;  // intervals between checks for dead clients
  using Edit = std::function<void(topology::SlotMap& map)>;
  using OnPublished = std::move_only_function<void(Result<std::uint64_t> version)>;

  // `groups` are the groups that the user has given.
  MapKeeper(Loop& loop, Store& store, Survey& survey, Caller& caller,
            const client::Deployment& groups);
  ~MapKeeper();
  MapKeeper(const MapKeeper&) = delete;
  MapKeeper& operator=(const MapKeeper&) = delete;

  const topology::SlotMap& map() const { return map_; }  // version 0: there is none yet
  std::string trouble() const;  // a message for users; empty if all is well
  // Creates the next map. `on_published` is called when the map is stored and `servers` have it.
  void change(Edit edit, std::vector<std::string> servers, OnPublished on_published);
  // Gives the slots that are closed in map `version` to `group`, unless a different decision has
  // already been recorded.
  void settle(std::uint64_t version, std::uint32_t group, OnPublished on_published);
  // Reopens the slots that a move has left closed. If another dashboard closed them, it first waits
  // for kInterval. Call this frequently.
  void open_all();
  // A group can be removed only if it has no slots and is not among the URLs that the user has
  // given.
  void add_group(const client::Origin& group, OnPublished on_published);
  void remove_group(const std::string& name, OnPublished on_published);
  void read();  // adopts the Store's map if that is newer
  bool is_changing() const { return !changes_.empty() || is_closed_; }

  bool is_moving = false;          // a move is in progress and may close slots
  std::string sweep_trouble = {};  // why the keys that a move left could not be deleted
  // The owner of each slot in the first map, as an index into the given groups. If this is empty,
  // the slots are divided evenly.
  std::vector<std::uint32_t> first_owners = {};

 private:
  struct Change {
    Edit edit;
    std::vector<std::string> servers;
    OnPublished on_published;
  };

  void tick();
  void adopt(topology::SlotMap map);
  void keep_closed_slots();
  void make_first();
  void adopt_or_divide(const std::vector<resp::Value>& maps);
  void add_groups();
  std::string mapped_name_of(const topology::SlotMap::Group& group) const;
  void list_servers();
  bool has_later(const std::string& server, const std::string& text);
  void store_next();
  void publish(const std::vector<std::string>& servers, OnPublished on_published);
  void forget_silent(const std::string& server);
  std::vector<std::string> primaries() const;
  std::vector<std::string> claimants() const;  // primaries(), and others that claim the role

  Loop& loop_;
  Store& store_;
  Survey& survey_;
  Caller& caller_;
  const std::uint32_t slots_;
  const Instant started_ = loop_.now();
  std::vector<topology::SlotMap::Group> given_;
  topology::SlotMap map_;
  std::string record_, trouble_;
  std::map<std::string, std::string> refusals_;  // the errors of primaries that reject the map
  bool is_making_ = false;                       // the first map is being created
  bool is_storing_ = false;                      // the next map is being stored
  bool is_closed_ = false;                       // some slots are closed
  std::uint64_t ticks_ = 0;
  std::uint64_t stored_ = 0, made_here_ = 0;  // the last versions stored, and created here
  Instant adopted_{}, next_decision_{};
  std::deque<Change> changes_;  // the first one is being stored
  // The last report of each client, by server and client name, and since when it has been
  // unchanged.
  std::map<std::pair<std::string, std::string>, std::pair<std::string, Instant>> client_reports_;
  TimerId timer_ = TimerId::none;
};

}  // namespace banyan::dashboard::slots
