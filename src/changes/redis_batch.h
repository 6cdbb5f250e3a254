// RedisBatch: the commands of one transaction for a target server, and what their results say about
// its keys.
//
// How it works  A target expires keys by its own clock, and so may have dropped a key that the
//               source still had. Once anything can expire, a *probe* (EXISTS or HEXISTS) therefore
//               precedes each command that builds on an earlier value. If the probe finds nothing,
//               the key is either new or lost, and only the source can tell which: the keys that
//               the command changes are unsure. So are the keys of a command that fails, and all
//               that are made from unsure ones.
// Threads       None.
#pragma once

#include <set>

#include "changes/changed_keys.h"
#include "changes/held.h"
#include "changes/progress.h"
#include "changes/questions.h"

namespace banyan::changes {

class RedisBatch {
 public:
  struct Findings {
    std::set<Key, KeyOrder> unsure{};
    std::string failure{};     // of a change whose keys are now unsure, or that has none
    std::string difference{};  // a value that the target does not take
  };

  // `may_probe`: the target allows the commands that a probe needs.
  explicit RedisBatch(Expiring expiring = Expiring::none, bool may_probe = true)
      : expiring_(expiring), may_probe_(may_probe) {}

  void add_change(const Command& command);
  void add_key(std::int64_t database, const persist::RdbKey& key, int version);
  void add_value(const Key& key, const Held& held);
  void add_comparison(Key key, Held held);
  // A command that is no change of the source.
  void add_own(std::int64_t database, std::initializer_list<Bytes> words);

  const Questions& commands() const { return commands_; }
  std::size_t size() const { return commands_.bytes.size() + compared_bytes_; }
  std::int64_t last_database() const { return last_database_; }  // the highest that it selects
  Expiring expiring() const { return expiring_; }
  bool has_checks() const { return !probes_.empty() || !comparisons_.empty(); }

  // `results` has one for each command, or none if the batch has run but its reply was lost.
  void check(std::span<const resp::Value> results, Findings& findings) const;
  // For a batch that has not run yet: adds the keys that it makes from unsure ones.
  void follow(Findings& findings) const;

 private:
  struct Comparison {
    std::uint32_t at;
    Key key;
    Held held;
  };
  enum class Outcome : std::uint8_t { known, lost, pending };

  void select(std::int64_t database);
  void add_probes(std::int64_t database);
  void mark_own(std::uint32_t begin);
  void trace(Outcome outcome, std::span<const resp::Value> results, Findings& findings) const;

  Questions commands_;
  std::optional<std::int64_t> database_;  // that the last command has selected
  std::int64_t last_database_ = 0;
  Expiring expiring_;
  bool may_probe_;
  KeyUse use_;
  std::vector<std::uint32_t> probes_;
  std::vector<std::pair<std::uint32_t, std::uint32_t>> own_;  // runs of commands: begin and end
  std::vector<Comparison> comparisons_;
  std::size_t compared_bytes_ = 0;
  bool has_pattern_ = false;  // a command reads keys that cannot be probed
};

}  // namespace banyan::changes
