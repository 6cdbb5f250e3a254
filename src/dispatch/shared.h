// Shared: what the dispatchers of all workers of a node share.
//
// Threads   As each member says; the members behind references have rules of their own.
#pragma once

#include <atomic>
#include <limits>
#include <span>
#include <vector>

#include "base/log_line.h"
#include "base/ticks.h"
#include "commands/call.h"
#include "commands/registry.h"
#include "config/choices.h"
#include "data/log/log.h"
#include "data/store/gate.h"
#include "dispatch/key_interest.h"
#include "dispatch/keys_in_flight.h"
#include "dispatch/memory_allowance.h"
#include "dispatch/observation.h"
#include "dispatch/policy.h"
#include "dispatch/pubsub.h"
#include "dispatch/receipts.h"
#include "dispatch/routes.h"
#include "dispatch/tracking.h"
#include "scripts/compiled_functions.h"
#include "scripts/function_libraries.h"
#include "scripts/script_cache.h"
#include "users/denial_log.h"
#include "users/users.h"

namespace banyan::dispatch {

struct LargePart {
  bool is_reply = false;
  std::size_t bytes = 0;
  UnixMs time = 0;
};

// Hears of commands that took long. Called by the worker that ran it, inside the gate. The
// worker may hold the locks of partitions.
class SlowCommands {
 public:
  virtual void on_slow(unsigned worker, const commands::Session& session,
                       const commands::CommandSpec& spec, std::span<const Bytes> words, Ticks took,
                       UnixMs now) = 0;
  // The same for what is no command: an event of the LATENCY command.
  virtual void on_slow_event(unsigned /*worker*/, std::string_view /*event*/, Ticks /*took*/,
                             UnixMs /*now*/) {}

  // The request or the reply of this command is larger than the settings of COMMANDLOG say.
  virtual void on_large(unsigned /*worker*/, const commands::Session& /*session*/,
                        const commands::CommandSpec& /*spec*/, std::span<const Bytes> /*words*/,
                        const LargePart& /*part*/) {}

 protected:
  ~SlowCommands() = default;
};

// A command that its client's user may not run.
struct Refusal {
  const commands::Session& session;
  users::DenialReason reason;
  users::DenialContext context;
  Bytes object;                 // the command, key or channel
  bool has_connection = false;  // or the session is a copy: the client waits for keys
};
// Hears of refused commands. Called by the worker that runs the client's commands, inside the gate.
class Refusals {
 public:
  virtual void on_refused(const Refusal& refusal) = 0;

 protected:
  ~Refusals() = default;
};

// Of a cluster: they have subscribers, too.
class OtherNodes {
 public:
  // Any worker, inside the gate.
  virtual void pass_on(Topic topic, Bytes channel, Bytes text) = 0;
  // Alone on the node: a whole database was emptied, or exchanged.
  virtual void on_replaced_data() = 0;
  // A command of our primary wrote these; it was no DEL.
  virtual void on_replicated_write(std::span<const store::Key> keys) = 0;
  // The main worker: a sync with our primary is complete.
  virtual void on_in_step() = 0;

 protected:
  ~OtherNodes() = default;
};

class ColdDisk;
class Dispatcher;
class MessageDelivery;
class Scripts;

// The node, as scripts need it.
class ScriptHost {
 public:
  virtual void on_begin() = 0;  // of a script
  virtual void log_of_script(LogLevel level, Bytes text) = 0;
  // The script was interrupted since it runs for long. It goes on when this returns; an error ends
  // it. On its worker, inside the gate, under the script's hold.
  virtual Result<> on_long_script(unsigned worker) = 0;

 protected:
  ~ScriptHost() = default;
};

// What all workers of a node share.
struct Shared {
  const commands::Registry& registry;
  store::Keyspace& keyspace;
  store::Gate& gate;
  log::Log& log;
  Policy& policy;
  KeyInterest& interest;
  PubSub& pubsub;
  users::Users& users;
  commands::NodeBase* node = nullptr;
  std::size_t string_bytes_max = 512UL * 1024 * 1024;  // changed under the exclusive gate
  bool track_latency = true;                           // this too
  // Changed under the exclusive gate, as the settings say.
  ColdDisk* cold_disk = nullptr;  // null as long as no value can be on disk
  Observation observation = {};
  config::KeyEvents key_events = {};
  SlowCommands* slow_commands = nullptr;
  Refusals* refusals = nullptr;
  MemoryLimit* memory_limit = nullptr;  // asked while allowances are limited
  Routes routes = {};
  OtherNodes* other_nodes = nullptr;  // in a cluster
  KeysInFlight keys_in_flight = {};
  TrackingTable tracking{keyspace.secret(), keyspace.partition_count()};
  Receipts receipts = {};
  scripts::ScriptCache script_cache = {};
  scripts::FunctionLibraries functions = {};
  scripts::CompiledFunctions compiled_functions = {};
  ScriptHost* script_host = nullptr;
  // Scripts that have run for so long that clients are told to come again. Any thread.
  std::atomic<unsigned> long_scripts = 0;
  std::atomic<bool> runs_long_function = false;  // the last of them is one
  // Set when a Sentinel publishes its hello here; the node clears it. Any thread.
  std::atomic<bool> has_heard_sentinel = false;
  // What takes as long is slow: that is told, and the clock is looked at behind it.
  std::atomic<Ticks> slow_ticks = std::numeric_limits<Ticks>::max();
  // By worker; complete before any of them runs.
  std::vector<Dispatcher*> dispatchers = {};
  std::vector<MessageDelivery*> deliveries = {};
};

}  // namespace banyan::dispatch
