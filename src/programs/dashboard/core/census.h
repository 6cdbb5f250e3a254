// Census: counts all keys of a database by prefix, and optionally measures their memory. All users
// of the dashboard share the result.
//
// Invariants   It keeps the counts of at most kCountsMax databases, and drops the oldest one first.
// Threads      The event loop's thread.
// Failure      The walk of a count says what it could not examine.
#pragma once

#include <map>

#include "programs/dashboard/core/key_tree.h"
#include "programs/dashboard/core/key_walks.h"

namespace banyan::dashboard {

class Census {
 public:
  static constexpr std::size_t kCountsMax = 4;

  struct Count {
    KeyTree tree;
    std::vector<std::int64_t> keys_by_slot;
    std::shared_ptr<KeyWalks::Walk> walk;  // null: the database has not been counted
  };

  Census(KeyWalks& walks, const Survey& survey) : walks_(walks), survey_(survey) {}

  // Starts a new count, unless one of this database is running.
  void start(std::int64_t database, bool weighs);
  const Count& count_of(std::int64_t database) const;

  // These return the parts of the count of the database that the deployment's URL names.
  const KeyTree& tree() const { return usual().tree; }
  const std::vector<std::int64_t>& keys_by_slot() const { return usual().keys_by_slot; }
  const KeyWalks::Walk* walk() const { return usual().walk.get(); }

 private:
  const Count& usual() const { return count_of(walks_.default_database()); }

  KeyWalks& walks_;
  const Survey& survey_;
  std::map<std::int64_t, Count> counts_;  // by database
  const Count none_ = {};
};

}  // namespace banyan::dashboard
