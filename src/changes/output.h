// Output: the interface of a destination for changes.
//
// Invariants   Added changes are sent by send(). A restart may resume after a change only once that
//              change has arrived. A change may therefore be delivered twice, but is never lost.
// Threads      The loop's thread.
// Failure      An output retries until it succeeds, and reports each failure. An error that no
//              retry can fix ends the copy (OutputOwner::on_fatal_error).
#pragma once

#include <functional>

#include "base/env.h"
#include "changes/changed_keys.h"
#include "changes/held.h"
#include "changes/progress.h"
#include "changes/stray_keys.h"

namespace banyan::changes {

inline constexpr Duration kRetryPause = 1s;

// The set of keys that one stream is responsible for.
struct Part {
  std::string shard{};                     // empty unless all shards of the source are followed
  SlotSet slots{};                         // empty: all keys
  std::optional<std::int64_t> database{};  // nullopt: all
  bool has(const KeyView& key) const;
};

class OutputOwner {
 public:
  // The output cannot make progress at present. on_recovered() is called when it can again.
  virtual void on_trouble(const Error& error) = 0;
  virtual void on_recovered() = 0;
  virtual void on_fatal_error(const Error& error) = 0;
  virtual void on_notice(const std::string& text) = 0;
  // The target differs from the source, and the output cannot repair the difference.
  virtual void on_difference(const std::string& why) = 0;
  // The target's copy of the key may differ from the source's.
  virtual void on_unsure(const KeyView& key) = 0;
  // The target has this key, which is stray unless the source has it too.
  virtual void on_listed(const KeyView& key) = 0;
  virtual StrayKeys& strays() = 0;
  virtual bool takes_more_keys() const = 0;
  // The target has discarded all keys of these slots.
  virtual void on_discarded(const SlotSet& slots) = 0;
  // The target is not at the position where the output left it. Everything that was added is
  // dropped, the callback of send() is not called, and the callback of start() is called again.
  virtual void on_position_mismatch() = 0;

 protected:
  ~OutputOwner() = default;
};

class Output {
 public:
  virtual ~Output() = default;

  // start() must be called first, and only once. It passes to `found` the progress at which an
  // earlier run ended. If there was no earlier run, the progress has no shards.
  using Found = std::function<void(const Progress& progress)>;
  virtual void start(Found found) = 0;

  // `history` is the replication id of the source.
  virtual void begin_snapshot(const Part& part, Bytes history) = 0;
  virtual void add_key(Bytes shard, std::int64_t database, const persist::RdbKey& key,
                       int version) = 0;
  virtual void add_function(Bytes code) = 0;
  // Only an output to a server gets the commands by which a snapshot defines search indexes.
  virtual void add_indexes(const Command& /*command*/) {}
  virtual void end_snapshot(Bytes shard, const StreamPosition& at) = 0;
  virtual void add(Bytes shard, const Change& change) = 0;
  // Sets the key to `held` at this point of the stream. `offset` is given if the value represents a
  // change.
  virtual void add_value(Bytes shard, const Key& key, const Held& held,
                         std::optional<std::int64_t> offset) = 0;
  // Checks that the key has the value `held` at this point of the stream, and reports the key as
  // unsure otherwise. Only an output to a server can do this.
  virtual void compare(Key&& /*key*/, Held&& /*held*/) {}
  // Reports that the source may have deleted keys of `part` without naming them. `is_certain` means
  // that it definitely has.
  virtual void doubt(const Part& part, bool is_certain) = 0;

  // True if the target executes the commands. It must then receive no commands for keys that it is
  // not meant to have.
  virtual bool is_server() const = 0;
  // Returns the name of this run (see upstream_relays.h), or nothing if the target is no server.
  virtual Bytes run() const { return {}; }
  // Returns true if changes that were already added may still make keys unsure.
  virtual bool may_doubt() const { return false; }
  // Returns the number of bytes that were added and have not been sent.
  virtual std::size_t size() const = 0;
  // send() must not be called while an earlier call is in progress. Unless `noted` is set, the
  // output need not store `progress`, so a restart may resume from an earlier position. The
  // argument of `done` is true if all keys that this batch makes unsure have been reported.
  using Done = std::move_only_function<void(bool is_checked)>;
  virtual void send(Progress progress, bool noted, Done done) = 0;
  // Called at the end of a run if the target has nothing beyond the progress that was stored last.
  virtual void finish() {}
};

}  // namespace banyan::changes
