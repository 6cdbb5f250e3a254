// Node: one server, as its parts and commands see it: gives access to settings, data, log, workers
// and all other parts. The composition root (programs/server/server.h) derives from it and owns the
// parts.
//
// Vocabulary   A *part* does one job of the node: Replication, Snapshots, Aof and so on. The
//              headers of the parts document them; this one only names them.
// Invariants   The parts exist from the end of the root's constructor on. Only cluster_driver() and
//              sentinel() may be null.
// Threads      As stated for each member. policy(), settings() and what depends on them change
//              under the exclusive gate.
#pragma once

#include <atomic>
#include <memory>
#include <span>
#include <vector>

#include "commands/call.h"
#include "config/config.h"
#include "data/persist/rdb_encoder.h"
#include "dispatch/key_interest.h"
#include "dispatch/shared.h"
#include "node/logger.h"

namespace banyan::node {

class Acknowledgements;
class ActiveExpiry;
class ActiveSite;
class Aof;
class CertainReplies;
class Certificates;
class ClusterDriver;
class DataDisk;
class Defragmentation;
class Durability;
class Eviction;
class Listeners;
class LogHistory;
class Metrics;
class Migrations;
class Pause;
class Persistence;
class Replication;
class SearchDriver;
class SentinelDriver;
class Shutdown;
class SlowLog;
class Snapshots;
class Transit;
class Worker;
struct Restored;

// What the server program, which owns the parts, does for them.
class NodeHooks {
 public:
  // The port for clients without TLS or, if there is none, the one with TLS.
  virtual std::uint16_t listening_port() const = 0;
  // The database selected at the end of the log; on a replica, by the primary's stream.
  virtual unsigned stream_database() const = 0;
  // The header of a snapshot taken now.
  virtual persist::RdbInfo rdb_info(bool is_aof_base) = 0;
  // The data were loaded, and belong to this history.
  virtual void on_loaded(const Restored& restored) = 0;
  // This node has become a replica, or a primary.
  virtual void on_role() = 0;
  // Sentinels need not wait for their next INFO, nor clients for the Sentinels.
  virtual void wake_sentinels() = 0;
  // Ends the service: no new connections, no more periodic work.
  virtual void close_for_good() = 0;
  // DEBUG PAUSE-CRON: stops the periodic work.
  virtual void pause_ticks(bool paused) = 0;

 protected:
  ~NodeHooks() = default;
};

class Node : public commands::NodeBase, public NodeHooks {
 public:
  Node(const Node&) = delete;
  Node& operator=(const Node&) = delete;

  Env& env() { return env_; }
  config::Config& config() { return config_; }
  const config::Settings& settings() const { return config_.settings(); }
  Logger& logger() { return logger_; }
  const commands::Registry& registry() const { return registry_; }
  store::Keyspace& keyspace() { return keyspace_; }
  log::Log& log() { return log_; }
  dispatch::Policy& policy() { return policy_; }
  dispatch::Shared& shared() { return shared_; }
  const std::string& run_id() const { return run_id_; }
  Instant started() const { return started_; }

  // Worker 0 runs on the main loop.
  Worker& main_worker() { return *workers_.front(); }
  std::span<const std::unique_ptr<Worker>> workers() const { return workers_; }
  // Ids for incoming and outgoing connections. Any thread.
  std::uint64_t next_client_id() { return next_client_id_.fetch_add(1) + 1; }
  // For connections to other nodes: tls-replication or tls-cluster says whether they use TLS.
  ConnectOptions connect_options(bool is_encrypted) const {
    return {.source = {settings().network.bind_source_address, 0, {}},
            .is_encrypted = is_encrypted};
  }
  // Makes the main loop run another turn, with the parts' work of each turn. Any thread.
  void wake_main();

  Acknowledgements& acknowledgements() { return *parts_.acknowledgements; }
  ActiveExpiry& active_expiry() { return *parts_.active_expiry; }
  ActiveSite& active_site() { return *parts_.active_site; }
  Aof& aof() { return *parts_.aof; }
  CertainReplies& certain_replies() { return *parts_.certain_replies; }
  ClusterDriver* cluster_driver() { return parts_.cluster_driver; }  // null: not in cluster mode
  DataDisk& data_disk() { return *parts_.data_disk; }
  Defragmentation& defragmentation() { return *parts_.defragmentation; }
  Durability& durability() { return *parts_.durability; }
  Eviction& eviction() { return *parts_.eviction; }
  Listeners& listeners() { return *parts_.listeners; }
  LogHistory& log_history() { return *parts_.log_history; }
  Metrics& metrics() { return *parts_.metrics; }
  Migrations& migrations() { return *parts_.migrations; }
  Pause& pause() { return *parts_.pause; }
  Persistence& persistence() { return *parts_.persistence; }
  Replication& replication() { return *parts_.replication; }
  SearchDriver& search() { return *parts_.search; }
  SentinelDriver* sentinel() { return parts_.sentinel; }  // null: this node holds data
  Shutdown& shutdown() { return *parts_.shutdown; }
  Certificates& certificates() { return *parts_.certificates; }
  SlowLog& slow_log() { return *parts_.slow_log; }
  Snapshots& snapshots() { return *parts_.snapshots; }
  Transit& transit() { return *parts_.transit; }

 protected:
  Node(Env& env, config::Loaded loaded, std::span<const commands::Family> families);
  ~Node();

  unsigned worker_count() const;

  struct Parts {
    Acknowledgements* acknowledgements = nullptr;
    ActiveExpiry* active_expiry = nullptr;
    ActiveSite* active_site = nullptr;
    Aof* aof = nullptr;
    CertainReplies* certain_replies = nullptr;
    Certificates* certificates = nullptr;
    ClusterDriver* cluster_driver = nullptr;
    DataDisk* data_disk = nullptr;
    Defragmentation* defragmentation = nullptr;
    Durability* durability = nullptr;
    Eviction* eviction = nullptr;
    Listeners* listeners = nullptr;
    LogHistory* log_history = nullptr;
    Metrics* metrics = nullptr;
    Migrations* migrations = nullptr;
    Pause* pause = nullptr;
    Persistence* persistence = nullptr;
    Replication* replication = nullptr;
    SearchDriver* search = nullptr;
    SentinelDriver* sentinel = nullptr;
    Shutdown* shutdown = nullptr;
    SlowLog* slow_log = nullptr;
    Snapshots* snapshots = nullptr;
    Transit* transit = nullptr;
  };

  Env& env_;
  Logger logger_;
  config::Config config_;
  commands::Registry registry_;
  store::Gate gate_;
  store::Keyspace keyspace_;
  log::Log log_;
  dispatch::Policy policy_;
  dispatch::KeyInterest interest_;
  dispatch::PubSub pubsub_;
  users::Users users_;
  dispatch::Shared shared_;
  Parts parts_;
  std::span<const std::unique_ptr<Worker>> workers_;  // the composition root's

 private:
  const std::string run_id_;
  const Instant started_;
  std::atomic<std::uint64_t> next_client_id_ = 0;
};

// The port that replicas and Sentinels announce.
inline std::uint16_t replication_port(const Node& node) {
  const config::Tls& tls = node.settings().tls;
  return tls.replication && tls.port != 0 ? tls.port : node.listening_port();
}

inline Node& node_of(const commands::Call& call) { return static_cast<Node&>(*call.node); }

}  // namespace banyan::node
