// SentinelChecker: the invariants of a group and its Sentinels, which hold whatever happens.
//
//   - One vote per Sentinel and epoch, also across crashes. It is sent only when it is on disk or,
//     while the disk refuses writes, when the file covers its epoch.
//   - One leader per epoch; only a leader with the votes of a majority promotes a replica.
//   - One primary per configuration epoch, in all hellos ever sent.
//   - Epochs that are sent never decrease, nor do those that one Sentinel tells its clients.
//   - In TILT a Sentinel changes no roles, and reports no server as down.
//   - Nothing is repaired for an old configuration while a Sentinel that we voted for may lead,
//     except a former primary that no leader has chosen.
//
// Vocabulary   A forced failover without a majority is *alone*: its epoch may not be unique, and is
//              not checked.
// Threads      None.
#pragma once

#include "sim/worlds/sentinel/sentinel_host.h"

namespace banyan::sim {

class SentinelChecker {
 public:
  SentinelChecker(const Scheduler& scheduler, std::size_t sentinels)
      : scheduler_(scheduler), sentinels_(sentinels) {}

  void hear(const SentinelHost& host, const sentinel::Action& action);
  // What its clients are told now.
  void look(const SentinelHost& host);
  // It may have forgotten the last configuration, but no epoch.
  void on_restart(const SentinelHost& host);

  void fail(std::string what) {
    if (failure_.empty()) failure_ = std::move(what);
  }
  const std::string& failure() const { return failure_; }
  std::uint64_t role_commands() const { return role_commands_; }
  std::uint64_t promotions() const { return promotions_; }

 private:
  using Epoch = sentinel::Epoch;
  struct Told {
    Epoch epoch{};
    sentinel::Address primary;
  };
  static bool has_bad_disk(const SentinelHost& host);
  void on_vote(const SentinelHost& host, const quorum::Vote& vote);
  void on_hello(const SentinelHost& host, const std::string& text);
  void on_role_command(const SentinelHost& host, bool is_promotion);
  void on_announced(const SentinelHost& host, const sentinel::Announce& event);

  const Scheduler& scheduler_;
  const std::size_t sentinels_;
  std::map<std::pair<std::string, Epoch>, std::string> votes_;       // voter and epoch → leader
  std::map<std::string, std::pair<Instant, std::string>> voted_at_;  // and for which other one
  std::map<std::string, bool> is_forced_;  // by candidate: its last attempt
  std::map<Epoch, std::string> leaders_;
  std::map<Epoch, sentinel::Address> primaries_;
  std::map<std::string, Epoch> promoted_in_;  // by host: the last order to lead
  std::set<Epoch> alone_;
  std::map<std::string, std::pair<Epoch, Epoch>> told_epochs_;  // current, configuration
  std::map<HostId, Told> told_clients_;
  std::uint64_t role_commands_ = 0, promotions_ = 0;
  std::string failure_;
};

}  // namespace banyan::sim
