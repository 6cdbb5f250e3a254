// MapKeeper: the SlotMap of a deployment, in the Store, and at the primary of each group, where
// clients look for it.
//
// How it works The Store has a map before any server does, so versions never stand for two maps;
//              only the leader changes it. But clients must not wait for a Store that is lost: the
//              map after one with closed slots follows from a *verdict*, which the primary that
//              has these slots keeps. The first one written there counts: they move, or they stay.
//              Any dashboard may write that they stay.
//              The map also lists the servers of groups without Sentinels: see server_list.h.
// Invariants   No other change follows a map with closed slots. While nothing moves, all are open.
// Threads      The loop's.
// Failure      Changes say why they failed. A server that misses a map gets it within kInterval of
//              being reachable.
#pragma once

#include <deque>
#include <functional>
#include <string>
#include <vector>

#include "operations/caller.h"
#include "operations/survey.h"
#include "programs/dashboard/store/store.h"
#include "topology/slot_map.h"

namespace banyan::dashboard::slots {

class MapKeeper {
 public:
  static constexpr Duration kInterval = 1s, kVerdictRetry = 100ms;
  static constexpr Duration kSurveyTime = 3s;   // after the start, until all groups have been seen
  static constexpr std::uint64_t kForgets = 5;  // intervals between looks for clients that ended
  using Edit = std::function<void(topology::SlotMap& map)>;
  using OnTold = std::move_only_function<void(Result<std::uint64_t> version)>;

  // `groups`: as users have given them.
  MapKeeper(Loop& loop, Store& store, Survey& survey, Caller& caller,
            const client::Deployment& groups);
  ~MapKeeper();
  MapKeeper(const MapKeeper&) = delete;
  MapKeeper& operator=(const MapKeeper&) = delete;

  const topology::SlotMap& map() const { return map_; }  // version 0: there is none yet
  std::string trouble() const;                           // for users; empty: there is none
  // Makes the next map. `on_told`: it is stored, and these servers have it.
  void change(Edit edit, std::vector<std::string> servers, OnTold on_told);
  // Gives the slots that map `version` has closed to a group, unless there is another verdict.
  void settle(std::uint64_t version, std::uint32_t group, OnTold on_told);
  // Call it often. Ends what a move has left unfinished, that of another dashboard after kInterval.
  void open_all();
  // Only one that has no slots can be removed, and none that users have given.
  void add_group(const client::Origin& group, OnTold on_told);
  void remove_group(const std::string& name, OnTold on_told);
  void read();  // what the store has, if that is later
  bool is_changing() const { return !changes_.empty() || is_closed_; }

  bool is_moving = false;          // slots may be closed
  std::string sweep_trouble = {};  // why keys that a move has left are still there
  // Of the first map, by slot: numbers of the given groups. Empty: equal parts.
  std::vector<std::uint32_t> first_owners = {};

 private:
  struct Change {
    Edit edit;
    std::vector<std::string> servers;
    OnTold on_told;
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
  void tell(const std::vector<std::string>& servers, OnTold on_told);
  void forget_silent(const std::string& server);
  std::vector<std::string> primaries() const;
  std::vector<std::string> claimants() const;  // also the other servers that claim that role

  Loop& loop_;
  Store& store_;
  Survey& survey_;
  Caller& caller_;
  const std::uint32_t slots_;
  const Instant started_ = loop_.now();
  std::vector<topology::SlotMap::Group> given_;
  topology::SlotMap map_;
  std::string record_, trouble_;
  std::map<std::string, std::string> refusals_;  // of primaries that do not take the map
  bool is_making_ = false;                       // the first map
  bool is_storing_ = false;                      // the next one
  bool is_closed_ = false;                       // some slots
  std::uint64_t ticks_ = 0;
  std::uint64_t stored_ = 0, made_here_ = 0;  // versions: the last one in the Store, and of this
  Instant adopted_{}, next_verdict_{};
  std::deque<Change> changes_;  // the first one is being stored
  // What the clients have told, by server and name, and since when they say the same.
  std::map<std::pair<std::string, std::string>, std::pair<std::string, Instant>> told_;
  TimerId timer_ = TimerId::none;
};

}  // namespace banyan::dashboard::slots
