// RejoinLedger: generates writes to active sites that each leave a mark, and checks the marks.
//
// Vocabulary   A mark is *owed* from the moment that a site has it, unless that site fails while no
//              other one has it. Such an *orphan* may still arrive, but too late to renew a
//              session.
// Invariants   Each owed mark is in a value of each type exactly once, a job that was done does not
//              return, and a session that was renewed in time exists. If journals may overflow, a
//              mark may be in a file of dropped writes instead.
#pragma once

#include <set>

#include "base/rng.h"
#include "programs/server/server.h"

namespace banyan::sim {

class RejoinLedger {
 public:
  // All keys of the ledger begin with `tag`.
  explicit RejoinLedger(std::string tag) : tag_(std::move(tag)) {}

  std::vector<std::string> draw(Rng& rng);
  void observe(server::Server& server) { owed_.merge(marks_of(server)); }
  void before_failure(server::Server& failing, std::span<server::Server* const> others,
                      Bytes dropped);
  // `dropped` has the commands of the files that count.
  // A site that has forgotten another one deletes expired keys without waiting for its renewals,
  // and keeps no trace of a list of jobs that it has emptied. `may_forget` allows for both.
  Result<> check(server::Server& server, Bytes dropped, bool may_forget) const;
  std::size_t owed() const { return owed_.size(); }

 private:
  using Marks = std::multiset<std::string>;
  std::set<std::string> marks_of(server::Server& server) const;
  Marks marks_in(server::Server& server, Bytes name) const;
  Marks marks_in(Bytes commands, Bytes name) const;

  const std::string tag_;
  std::uint64_t count_ = 0;
  std::set<std::string> owed_, orphans_;
};

}  // namespace banyan::sim
