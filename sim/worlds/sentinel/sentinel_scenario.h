// SentinelScenario: one run of the Sentinel world (sentinel_world.h).
//
//   sentinel_world.cc    the group, the passing of time, and the phase of random trouble
//   sentinel_faults.cc   single faults of the servers and the network, each with its own check
//   sentinel_voters.cc   Sentinels that lose their files, are replaced, or meet another group
//
// Vocabulary   Hosts 1 to d are servers of data, the next ones Sentinels, and two more are spare.
// Threads      None.
#pragma once

#include "sim/worlds/sentinel/sentinel_checker.h"
#include "sim/worlds/sentinel/sentinel_data.h"
#include "sim/worlds/sentinel/sentinel_leases.h"
#include "sim/worlds/sentinel/sentinel_world.h"

namespace banyan::sim {

class SentinelScenario {
 public:
  SentinelScenario(std::uint64_t seed, bool trace);
  Result<SentinelReport> run();

 private:
  using Start = DataNode::Start;
  static constexpr Duration kStable = 8s;

  HostId host_count() const { return data_count_ + sentinel_count_ + 2; }
  sentinel::Configuration first_file(HostId primary);
  std::unique_ptr<SentinelHost> make_sentinel(HostId host, HostId primary);
  void add_sentinels();
  void hear(const SentinelHost& actor, const sentinel::Action& action);
  void note(const std::string& text);
  void go_on(Duration length);
  void moment();
  void draw_trouble();
  HostId any_host();
  bool happens(double per_s);
  void trouble();
  void crash(HostId id);
  void lose_unseen(HostId heir);
  void cut();
  void cut_off(HostId alone);
  void restart_stopped();
  void heal();
  std::optional<HostId> agreed_primary() const;
  void wait_for(const char* trouble, Duration limit);
  DataNode& data_node(HostId host);
  std::string describe() const;

  HostId write_everywhere();
  void expect_marker();
  void lose_power(HostId host);
  void come_back_changed();
  void restart_all(HostId first, Start how);
  void return_in_the_worst_order();
  void return_after_the_successor();
  void return_with_less();
  void give_address_to_stranger();
  void freeze_primary();
  void restart_primary_at_once();
  Duration replace_dead_primary();
  void end_tcp_proxy();
  void cut_everybody_off();

  void change_voters();
  void lose_file_beside_old_primary(HostId primary);
  void replace_sentinel(HostId primary);
  void meet_other_group(HostId at, HostId primary);

  const bool trace_;
  Rng rng_;
  const HostId data_count_, sentinel_count_;
  Scheduler scheduler_;
  Wires wires_;
  SentinelChecker checker_;
  LeaseChecker leases_;
  Duration lease_{};
  sentinel::GroupSettings settings_;
  std::vector<std::unique_ptr<DataNode>> data_;
  std::vector<std::unique_ptr<SentinelHost>> sentinels_;
  // Hosts that have left the group, or belong to another one. Pending events refer to them.
  std::vector<std::unique_ptr<SentinelHost>> outsiders_;
  DataNode::All foreign_data_;
  std::deque<std::string> lines_;
  HostId dead_ = 0;  // stays so
  bool is_troubled_ = false, are_ours_ = false;
  bool is_supervised_ = true;  // servers that have ended are started again
  double crashes_per_s_ = 0, freezes_per_s_ = 0, cuts_per_s_ = 0, orders_per_s_ = 0;
};

}  // namespace banyan::sim
