// ClusterHost: a node's core on a simulated machine: carries out the core's actions, with a model
// of the node's data and disk.
//
// Vocabulary   The data of a host belong to a *term*: a new primary begins a new term, and a
//              complete copy has the term of its source. So terms tell which history is newer. An
//              *ear* gets every action before it is carried out: the checker is one. A host's
//              *place* is the last number of its address; at first that is the host's own number.
// Threads      None.
#pragma once

#include <memory>

#include "protocols/cluster/cluster.h"
#include "sim/worlds/sentinel/sentinel_wires.h"

namespace banyan::sim {

struct ClusterHabits {
  Duration sync_mean = 2ms;  // how long the disk takes
  double disk_failure = 0;   // of one write
  double crash = 0;          // between two actions
};

class ClusterHost final : public Service {
 public:
  using Ear = std::function<void(ClusterHost&, const cluster::Action&)>;
  using All = std::vector<std::unique_ptr<ClusterHost>>;
  struct Data {
    std::uint64_t term = 0, offset = 0;
    HostId source = 0;  // 0: leads
    cluster::NodeId primary{};
    bool is_whole = true;
    cluster::NodeId copy_of{};  // if it is not: the node of the last complete copy
    Instant heard_at{};
    Instant whole_at{};  // when the sync under way will be complete
    bool is_paused = false;
    std::map<cluster::Slot, std::uint64_t> writes{};  // the last one, of slots that are watched
    bool is_new_leader = false;                       // it may lack the last writes of the old one
    bool is_lost = false;    // it has restarted without them; replicas do not copy it
    bool is_behind = false;  // and a replica has told it so
    Instant asks_at{};       // a replica notices by then that its link is of an earlier process
  };

  ClusterHost(Scheduler& scheduler, Wires& wires, Rng& rng, const All& all, Ear ear);

  void start();
  void stop();
  void on_words(WireId, const Words&) override {}
  void on_wire_closed(WireId wire) override { tell(cluster::Closed{{wire, true}}); }
  // A moment of replication, or of writes.
  void live(std::uint64_t& last_term);
  template <class F>
  void order(F&& act) {  // by a person
    cluster::Actions actions;
    act(*core_, time(), actions);
    carry_out(actions);
  }

  HostId host() const { return host_; }
  const cluster::NodeId& id() const { return id_; }
  bool is_running() const { return core_ != nullptr; }
  Instant started_at() const { return started_at_; }
  const cluster::Cluster& core() const { return *core_; }
  const cluster::State& state() const { return core_->state(); }
  const cluster::Configuration& disk() const { return disk_; }
  const Data& data() const { return data_; }
  Data& data() { return data_; }
  cluster::Address address() const;
  std::string name() const;
  HostId place;
  cluster::Settings settings;
  ClusterHabits habits;
  std::int64_t wall_offset_ms = 0;

 private:
  cluster::Time time() const;
  void tell(const cluster::Event& event);
  void carry_out(const cluster::Actions& actions);
  void connect(const cluster::Connect& action);
  void disconnect(cluster::LinkId link);
  void send(const cluster::Send& action);
  void receive(WireId wire, HostId from, cluster::LinkId link,
               std::shared_ptr<const cluster::Message> message);
  void persist(const cluster::Persist& action);
  void follow(const cluster::Follow& action);
  void reconnect();
  void pause();
  void copy();
  void report_unacknowledged();
  HostId locate(const cluster::Address& address) const;  // 0: no host has it
  void schedule_tick();

  Scheduler& scheduler_;
  Wires& wires_;
  Rng& rng_;
  const All& all_;
  const HostId host_;
  const Ear ear_;
  const cluster::NodeId id_;
  cluster::Configuration disk_;
  std::unique_ptr<cluster::Cluster> core_;
  Instant started_at_{};
  std::map<std::uint64_t, WireId> links_;  // 0: under way
  std::map<HostId, Instant> reached_at_;   // when the way to each host was last whole
  Data data_;
  bool begins_term_ = true;
};

cluster::Address bus_address(HostId place);

}  // namespace banyan::sim
