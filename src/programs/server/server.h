// Server: a node. Owns everything; several live in one process (tests, the simulator).
//
// Vocabulary   Worker 0 runs on the main loop: it accepts connections, keeps time, follows a
//              primary, feeds replicas and takes snapshots, besides serving clients.
// Threads      Made, started and destroyed on the main loop's thread. Command handlers reach it
//              through Call::node; those that look beyond their own client are `exclusive`.
// Failure      start() says why a node cannot serve. Afterwards a node ends only by shut_down().
#pragma once

#include <memory>
#include <vector>

#include "node/active/active_site.h"
#include "node/admin/certificates.h"
#include "node/admin/shutdown.h"
#include "node/admin/slowlog.h"
#include "node/admin/status_pages.h"
#include "node/clients/client_memory.h"
#include "node/clients/denials.h"
#include "node/clients/listeners.h"
#include "node/clients/long_scripts.h"
#include "node/clients/metrics.h"
#include "node/clients/pause.h"
#include "node/clients/slices.h"
#include "node/disk/data_disk.h"
#include "node/log/certain_replies.h"
#include "node/migration/migration.h"
#include "node/node.h"
#include "node/replication/replication.h"
#include "node/search/search_driver.h"
#include "node/storage/active_expiry.h"
#include "node/storage/aof.h"
#include "node/storage/background_reclaimer.h"
#include "node/storage/defragmentation.h"
#include "node/storage/eviction.h"
#include "node/storage/persistence.h"
#include "node/storage/snapshots.h"
#include "node/storage/transit.h"
#include "programs/server/oom_score.h"

namespace banyan {
class HostServices;
namespace node {
class SentinelDriver;
}
}  // namespace banyan

namespace banyan::server {

using namespace node;

// The phase of a node, for the program around it (service.h).
enum class Phase : std::uint8_t {
  starting,   // the settings are known, nothing is open yet
  listening,  // it has its addresses; it may still load its data
  ready,
  stopping,  // what had to be saved is
};

class Server final : public Node {
 public:
  // Only a Sentinel needs `services`.
  Server(Env& env, config::Loaded loaded, HostServices* services = nullptr);
  ~Server();

  Result<> start();
  // An error ends start().
  using OnPhase = std::function<Result<>(Phase)>;
  void set_on_phase(OnPhase hook) { on_phase_ = std::move(hook); }

  // Makes what connections and dispatch read agree with the settings. Alone on the node.
  void apply_limits();
  // The machine or the container has another size.
  void set_machine_memory(std::uint64_t bytes);
  void pause_ticks(bool paused) override { ticks_paused_ = paused; }
  // Once, before start(): ends scripts that run for too long. `loop`: of a thread of its own.
  void watch_scripts(Loop& loop) { long_scripts_.start(loop); }
  std::uint16_t listening_port() const override;
  unsigned stream_database() const override { return replication_->upstream().database(); }
  persist::RdbInfo rdb_info(bool is_aof_base) override;
  void on_loaded(const Restored& restored) override;
  void on_role() override;
  void wake_sentinels() override;
  void close_for_good() override;
  Result<> run_in_slices(commands::Call& call,
                         std::shared_ptr<commands::LongCommand> command) override {
    return node::run_in_slices(call, std::move(command));
  }

 private:
  static constexpr Duration kTickPeriod = 100ms;
  static constexpr unsigned kTicksPerSecond = 1s / kTickPeriod;

  void accept(std::unique_ptr<Stream> stream);
  void admit(Worker& worker, std::unique_ptr<Stream> stream, std::uint64_t id);
  void refuse(Stream& stream, Bytes why);
  bool is_protected_from(const Address& peer) const;
  void tick();
  void apply_budget();
  void watch_disk();
  void account_for_load(bool is_from_aof);
  void follow_machine(Bytes change);
  void lend_memory(const Loans& loans);
  void set_slow_thresholds();
  void set_key_events();
  void add_settings_hooks();  // server_settings.cc
  bool end_turn();
  void start_workers();
  Result<> start_loading();
  void handle_signals();
  Result<> begin_serving(const node::Restored& restored);
  void add_network_hooks();
  void add_tls_hooks();
  Result<> load_certificates(const config::Settings& settings);
  void reload_certificates();
  void reload_passwords();
  void watch_certificates();
  void add_file_hooks();
  void add_process_hooks();
  void add_aof_hooks();
  Result<> apply_oom_score();
  void check_oom_scores();
  void check_memory_limit();
  void show_title();

  OnPhase on_phase_ = [](Phase) { return Result<>(); };
  ConnectionLimits limits_;
  ClientMemory client_memory_;
  Metrics metrics_;
  std::vector<std::unique_ptr<Worker>> own_workers_;
  std::vector<std::unique_ptr<BackgroundReclaimer>> reclaimers_;  // one per worker
  // The parts, in the order in which they need each other.
  Listeners listeners_;
  Certificates certificates_;
  StatusPages status_pages_;
  ActiveExpiry active_expiry_;
  Eviction eviction_;
  DataDisk data_disk_{*this, [this] { return eviction_.level(); }};
  Transit transit_{*this};
  Defragmentation defragmentation_{*this};
  SlowLog slow_log_;
  Pause pause_;
  LongScripts long_scripts_;
  LogHistory log_history_;
  Acknowledgements acknowledgements_;
  Denials denials_;
  Aof aof_;
  CertainReplies certain_replies_;
  std::unique_ptr<Snapshots> snapshots_;
  std::unique_ptr<Replication> replication_;
  ActiveSite active_site_;
  Persistence persistence_;
  Shutdown shutdown_;
  Migrations migrations_;
  SearchDriver search_{*this, [this] { return eviction_.usage_for_builds(); }};
  std::unique_ptr<ClusterDriver> cluster_driver_;  // null: not in cluster mode
  std::unique_ptr<SentinelDriver> sentinel_;       // null: this node holds data
  OomScore oom_score_;
  std::atomic<bool> ticks_paused_ = false;
  std::atomic<std::uint64_t> connected_ = 0;
  unsigned next_worker_ = 0;
  std::uint64_t ticks_ = 0;
  Loans loans_;
  TimerId tick_timer_ = TimerId::none;
};

}  // namespace banyan::server
