// ActiveChecker: writes to active sites whose outcome is known, and what must hold of it.
//
// Invariants   A sum has each increment at most once, and all that were acknowledged. A member that
//              was removed never returns; one that was added and never removed is there. A site
//              that has a write has all that its author had seen. Of a site that loses writes, the
//              increments count as acknowledged that another site had.
#pragma once

#include <functional>
#include <map>
#include <set>

#include "base/rng.h"
#include "programs/server/server.h"

namespace banyan::sim {

class ActiveChecker {
 public:
  // All its keys begin with `tag`.
  explicit ActiveChecker(std::string tag) : tag_(std::move(tag)) {}
  const std::string& tag() const { return tag_; }

  struct Write {
    std::vector<std::string> words;
    std::function<void()> on_acknowledged = [] {};
  };
  // For a client of `server`, which has the keys.
  Write draw(Rng& rng, server::Server& server);
  void note_sum(server::Server& server);             // of a site that loses nothing
  Result<> check_now(server::Server& server) const;  // unless sites copy each other
  Result<> check_end(server::Server& server, bool may_repeat) const;

 private:
  std::int64_t number(server::Server& server, Bytes name) const;
  std::set<std::string> members(server::Server& server) const;

  const std::string tag_;
  std::int64_t sum_sent_ = 0, sum_acknowledged_ = 0, sum_had_ = 0, next_member_ = 0;
  std::set<std::string> added_, removal_sent_, removed_;
};

}  // namespace banyan::sim
