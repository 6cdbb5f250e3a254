// Output: where changes go.
//
// Invariants   What is added leaves with send(), and only once it has arrived may a restart go on
//              behind it: a change may come twice, none is lost.
// Threads      The loop's.
// Failure      An output tries again until it succeeds, and reports each failure; what can never
//              succeed ends the copy (OutputOwner::on_hopeless).
#pragma once

#include <functional>

#include "base/env.h"
#include "changes/changed_keys.h"
#include "changes/held.h"
#include "changes/progress.h"

namespace banyan::changes {

inline constexpr Duration kRetryPause = 1s;

// The keys for which one stream speaks.
struct Part {
  std::string shard{};                     // empty unless all shards of the source are followed
  SlotSet slots{};                         // empty: all keys
  std::optional<std::int64_t> database{};  // nullopt: all
  bool has(const KeyView& key) const;
};

class OutputOwner {
 public:
  // The output cannot go on at present. on_recovered() follows when it can.
  virtual void on_trouble(const Error& error) = 0;
  virtual void on_recovered() = 0;
  virtual void on_hopeless(const Error& error) = 0;
  virtual void on_notice(const std::string& text) = 0;
  // The target differs from the source, and the output cannot mend that.
  virtual void on_difference(const std::string& why) = 0;
  // The key may differ from that of the source.
  virtual void on_unsure(const KeyView& key) = 0;
  virtual bool takes_more_keys() const = 0;
  // The target has given up all keys of these slots.
  virtual void on_discarded(const SlotSet& slots) = 0;
  // The target is not where the output had left it. All that was added is dropped, no callback of
  // send() follows, and that of start() is called again.
  virtual void on_displaced() = 0;

 protected:
  ~OutputOwner() = default;
};

class Output {
 public:
  virtual ~Output() = default;

  // Comes first, once. Tells where an earlier run has ended; without one, there are no shards.
  using Found = std::function<void(const Progress& progress)>;
  virtual void start(Found found) = 0;

  // `history` is the replication id of the source.
  virtual void begin_snapshot(const Part& part, Bytes history) = 0;
  virtual void add_key(Bytes shard, std::int64_t database, const persist::RdbKey& key,
                       int version) = 0;
  virtual void add_function(Bytes code) = 0;
  virtual void end_snapshot(Bytes shard, const StreamPosition& at) = 0;
  virtual void add(Bytes shard, const Change& change) = 0;
  // The key holds this from here on. `offset` is given if the value stands for a change.
  virtual void add_value(Bytes shard, const Key& key, const Held& held,
                         std::optional<std::int64_t> offset) = 0;
  // The key should hold this here, and is reported as unsure if it does not. Only a server can
  // tell.
  virtual void compare(Key&& /*key*/, Held&& /*held*/) {}
  // The source may have deleted keys of the part without naming them. `is_certain`: it has.
  virtual void doubt(const Part& part, bool is_certain) = 0;

  // The target runs the commands, and so must get nothing for keys that it is not meant to have.
  virtual bool is_server() const = 0;
  // Whether what was added may still make keys unsure.
  virtual bool may_doubt() const { return false; }
  // Bytes that were added and have not left.
  virtual std::size_t size() const = 0;
  // Not while an earlier one is under way. If `progress` is not `noted`, a restart may go on at an
  // earlier one. `done` is told whether all keys that this makes unsure have been reported.
  using Done = std::move_only_function<void(bool is_checked)>;
  virtual void send(Progress progress, bool noted, Done done) = 0;
  // Nothing follows, and the target has nothing beyond the progress that was noted last.
  virtual void finish() {}
};

}  // namespace banyan::changes
