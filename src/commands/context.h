// Context: what all commands of one worker share while they run.
//
// Threads   One per worker.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>

#include "base/rng.h"
#include "base/time.h"
#include "commands/effects.h"
#include "commands/waiting.h"
#include "config/choices.h"
#include "config/time_series.h"
#include "data/store/interest.h"
#include "data/store/keyspace.h"
#include "data/values/encoding_limits.h"

namespace banyan::documents {
class Parser;
}

namespace banyan::commands {

// What a command does with the expired keys and fields that it meets. Runner::begin() decides that
// once for each command.
enum class ExpiryMode : std::uint8_t {
  remove,          // it deletes them, and logs that
  remove_locally,  // the same on a writable replica, which must itself expire what it is given
  hide,            // it does not see them, but leaves them to whoever may still renew them
  ignore,          // it sees them, because it repeats what another server has decided
};

// Kinds of keyspace events, by the letters of notify-keyspace-events.
enum class EventKind : std::uint8_t {
  generic,
  string,
  list,
  set,
  hash,
  sorted_set,
  stream,
  array,
  module,  // of the types that Redis has as modules
  expired,
  evicted,
  new_key,
  overwritten,
  type_changed,
  key_miss,  // no change: a lookup of a missing key
  none,      // a change reported only to clients that watch the key
};

// Hears of every change of a key, under the lock of its partition.
class ChangeObserver {
 public:
  virtual void on_change(unsigned database, Bytes key, EventKind kind, Bytes event) = 0;
  // The fields of a hash that the last event concerned.
  virtual void on_fields(unsigned /*database*/, Bytes /*key*/, Bytes /*event*/,
                         std::span<const Bytes> /*fields*/) {}
  // All keys of `database` are about to be replaced by those of `by` (null: by nothing). Under the
  // exclusive gate.
  virtual void on_replace(unsigned /*database*/, const store::TableSet* /*by*/) {}

 protected:
  ~ChangeObserver() = default;
};

// For commands that hold no locks, but meet expired keys.
class EffectLog {
 public:
  // Deletes those of `keys` that are (still) expired, and logs that, each under its lock.
  virtual void drop_expired(unsigned database, std::span<const std::string> keys) = 0;

 protected:
  ~EffectLog() = default;
};

// Frees entries that are too large to be freed while others wait.
class Reclaimer {
 public:
  // Takes ownership. Any lock may be held.
  virtual void free_later(store::Entry* entry) = 0;
  // Detached tables, with so many keys together.
  virtual void free_later(std::vector<std::shared_ptr<store::TableSet>> tables,
                          std::uint64_t keys) = 0;

 protected:
  ~Reclaimer() = default;
};

struct KeyCounters {
  std::uint64_t hits = 0;
  std::uint64_t misses = 0;
  std::uint64_t expired = 0;
  std::uint64_t expired_fields = 0;                               // of hashes
  std::uint64_t expired_unasked = 0, expired_fields_unasked = 0;  // in the background
  std::uint64_t evicted = 0;
};

// A key that a client of a writable replica gave an expiry: no primary will say when it goes.
struct OwnKey {
  unsigned database;
  std::string key;
};

class SiteRules;
struct ColdCopies;  // cold_values.h
struct FetchedValues;

struct Context {
  store::Keyspace& keyspace;
  Rng rng;
  Effects effects = {};
  KeyCounters counters = {};
  UnixMs now = 0;  // of the batch being run
  ExpiryMode expiry = ExpiryMode::remove;
  bool touch = true;  // reading a key renews its access clock (CLIENT NO-TOUCH: not)
  bool lfu = false;   // the access clock counts uses instead of seconds
  bool lrm = false;   // only writes renew it
  std::uint32_t lfu_decay_minutes = 1;
  double lfu_log_factor = 10;
  // By expiry. A key whose expiry was changed is listed more than once; the expiry in its entry
  // counts.
  std::multimap<UnixMs, OwnKey> own_expiring = {};
  ChangeObserver* observer = nullptr;
  // Whether there is any need to tell the observer of a change.
  const store::Interest* interest = &store::kAlwaysInterested;
  bool tells_misses = false;  // the observer hears of keys that were looked for in vain, too
  bool tells_fields = false;  // and of the fields that an event concerns
  EffectLog* effect_log = nullptr;
  bool may_wait = false;                 // the command being run may make its client wait
  std::optional<WaitRequest> wait = {};  // it does
  bool aftermath = false;                // the dispatcher has something to do behind the command
  values::EncodingLimits limits = {};
  std::size_t memory_limit = SIZE_MAX;      // maxmemory
  std::size_t script_bytes_max = SIZE_MAX;  // for an interpreter, under maxmemory-auto
  bool in_script = false;
  bool verifies_dumps = true;  // RESTORE looks at the checksum
  config::RdbFormat rdb_format = config::RdbFormat::automatic;
  // Words of the command that lie in blobs of their own, for Database::value_of().
  std::span<BlobPtr> apart = {};
  Reclaimer* reclaimer = nullptr;
  // What the log calls the deletions that an expiry, and that other commands, bring about.
  Bytes expiry_deletion = "DEL";
  Bytes own_deletion = "DEL";
  // Of one of several active sites: the log then names each member that a command changes.
  const SiteRules* site = nullptr;
  std::shared_ptr<documents::Parser> json_parser = {};  // null until a command needs it
  config::TimeSeries time_series = {};
  const FetchedValues* fetched = nullptr;        // for the client whose commands are running
  std::shared_ptr<ColdCopies> cold_copies = {};  // null unless the last command has made some

  bool removes_expired() const { return expiry <= ExpiryMode::remove_locally; }

  // Copies the time, and the members that follow from the node's settings, for a thread that runs
  // commands in place of the owner of `other`.
  void copy_settings(const Context& other) {
    now = other.now;
    lfu = other.lfu;
    lrm = other.lrm;
    lfu_decay_minutes = other.lfu_decay_minutes;
    lfu_log_factor = other.lfu_log_factor;
    interest = other.interest;
    limits = other.limits;
    time_series = other.time_series;
    memory_limit = other.memory_limit;
    verifies_dumps = other.verifies_dumps;
    reclaimer = other.reclaimer;
  }
};

}  // namespace banyan::commands
