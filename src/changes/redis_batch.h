// RedisBatch: the commands of one transaction for a target server, and the conclusions that their
// results allow about the target's keys.
//
// How it works  A target expires keys by its own clock, and so may have dropped a key that the
//               source still had. Once anything can expire, a *probe* (EXISTS or HEXISTS) therefore
//               precedes each command that depends on an earlier value. If the probe finds nothing,
//               the key is either new or lost, and only the source knows which. The keys that the
//               command changes then become unsure. So do the keys of a command that fails, and all
//               keys that are computed from unsure ones.
// Threads       None.
#pragma once

#include <deque>
#include <set>

#include "changes/changed_keys.h"
#include "changes/held.h"
#include "changes/large_key.h"
#include "changes/progress.h"
#include "changes/replies.h"

namespace banyan::changes {

class RedisBatch {
 public:
  struct Findings {
    std::set<Key, KeyOrder> unsure{};
    // The error of a failed change. Its keys, if it has any, are now unsure.
    std::string failure{};
    std::string difference{};  // the error for a value that the target rejects
  };

  // `may_probe` means that the target allows the commands that a probe needs.
  explicit RedisBatch(Expiring expiring = Expiring::none, bool may_probe = true)
      : expiring_(expiring), may_probe_(may_probe) {}

  void add_change(const Command& command);
  // If `purpose` is given, a large value is left to large_keys(), and the batch only renames it.
  void add_key(std::int64_t database, const persist::RdbKey& key, int version, Bytes purpose = {});
  void add_value(const Key& key, const Held& held);
  void add_comparison(Key key, Held held);
  // Adds a command that does not come from the source's stream.
  void add_own(std::int64_t database, std::span<const Bytes> words);
  void add_own(std::int64_t database, std::initializer_list<Bytes> words) {
    add_own(database, std::span(words.begin(), words.size()));
  }
  // These two functions replace commands about search indexes by others without effect, and return
  // true. The first replaces all if the one with this number is among them. The second replaces
  // those of the highest database if the batch has no others there.
  bool leave_out_indexes(std::size_t refused, std::int64_t home);
  bool leave_out_last_database(std::int64_t home);

  const Questions& commands() const { return commands_; }
  std::size_t size() const { return commands_.bytes.size() + held_bytes_; }
  // These must be built before the commands run.
  std::deque<LargeKey>& large_keys() { return large_keys_; }
  // Makes the batch write these values itself, and delete the first `built` temporary keys.
  void include_large_keys(std::size_t built);
  // The highest database that the batch selects.
  std::int64_t last_database() const { return last_database_; }
  Expiring expiring() const { return expiring_; }
  bool has_checks() const { return !probes_.empty() || !comparisons_.empty(); }

  // `results` has one entry for each command. It is empty if the batch ran but its reply was lost.
  void check(std::span<const resp::Value> results, Findings& findings) const;
  // For a batch that has not run yet, adds the keys that the batch computes from unsure ones.
  void follow(Findings& findings) const;

 private:
  struct Comparison {
    std::uint32_t at;
    Key key;
    Held held;
  };
  enum class Outcome : std::uint8_t { known, lost, pending };

  // Calls visit(number, database, words) for each command.
  template <class Visit>
  void for_each_command(const Visit& visit) const;
  void replace_index_commands(std::int64_t first_database, std::int64_t home);
  void select(std::int64_t database);
  void add_probes(std::int64_t database);
  void mark_own(std::uint32_t begin);
  void trace(Outcome outcome, std::span<const resp::Value> results, Findings& findings) const;

  Questions commands_;
  std::optional<std::int64_t> database_;  // the database that was selected last
  std::int64_t last_database_ = 0;
  Expiring expiring_;
  bool may_probe_;
  KeyUse use_;
  std::vector<std::uint32_t> probes_;
  // The ranges of commands that are not changes of the source, each as begin and end.
  std::vector<std::pair<std::uint32_t, std::uint32_t>> own_;
  std::vector<Comparison> comparisons_;
  std::deque<LargeKey> large_keys_;
  std::size_t held_bytes_ = 0;   // of these two
  bool removes_others_ = false;  // a command deletes or moves keys that it does not name
  bool has_pattern_ = false;     // a command reads keys that cannot be probed
};

}  // namespace banyan::changes
