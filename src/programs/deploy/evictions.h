// Evictions: counts the keys that servers evict after a step has left them less free memory.
//
// Threads   None.
#pragma once

#include <algorithm>

#include "base/amounts.h"
#include "deploy/view.h"

namespace banyan::deploy {

class Evictions {
 public:
  // Counts from now on for this server.
  void watch(const Seen& server) {
    servers_.try_emplace(server.facts.run_id, Watch{server.name, server.facts.evictions});
  }
  void update(const View& view) {
    for (const Seen& member : view.members)
      if (const auto found = servers_.find(member.facts.run_id); found != servers_.end())
        found->second.keys =
            std::max(found->second.keys, member.facts.evictions - found->second.before);
  }

  bool is_watching() const { return !servers_.empty(); }
  // Returns a clause for each server that has evicted keys, as in "10.0.0.1:7000 has evicted 5
  // keys".
  std::vector<std::string> report() const {
    std::vector<std::string> clauses;
    for (const auto& [run_id, its] : servers_)
      if (its.keys > 0) clauses.push_back(its.name + " has evicted " + counted(its.keys, "key"));
    return clauses;
  }

 private:
  struct Watch {
    std::string name;
    std::int64_t before, keys = 0;
  };
  std::map<std::string, Watch> servers_;  // by run id
};

}  // namespace banyan::deploy
