// Sentinels that lose their files, are replaced, or meet those of another group.
#include <fmt/format.h>

#include "sim/worlds/sentinel/sentinel_scenario.h"

namespace banyan::sim {

void SentinelScenario::change_voters() {
  if (settings_.preferred_primary.port != 0) return;
  const HostId primary = write_everywhere();
  if (primary == 0) return;
  rng_.chance(0.5) ? lose_file_beside_old_primary(primary) : replace_sentinel(primary);
  expect_marker();
}

// The machine of the primary and of one Sentinel is cut off, and restarts with a first
// sentinel.conf. LeaseChecker sees whether that Sentinel passes for a majority.
void SentinelScenario::lose_file_beside_old_primary(HostId primary) {
  SentinelHost& lone = *sentinels_[rng_.below(sentinels_.size())];
  note(fmt::format("-- {} and {} are cut off", primary, lone.host()));
  for (HostId other = 1; other <= host_count(); ++other) {
    if (other == primary || other == lone.host()) continue;
    for (const HostId alone : {primary, lone.host()}) {
      wires_.cut(alone, other);
      wires_.cut(other, alone);
    }
  }
  go_on(15s);
  note(fmt::format("-- {} loses its file", lone.host()));
  crash(primary);
  lone.stop();
  lone.replace_file(first_file(primary));
  go_on(15s);
  wires_.heal();
  wait_for("the group does not recover when a Sentinel has lost its file", 40s);
}

// As the manual says. Afterwards the group must do without any one of its Sentinels.
void SentinelScenario::replace_sentinel(HostId primary) {
  std::unique_ptr<SentinelHost>& seat = sentinels_[rng_.below(sentinels_.size())];
  const HostId vacated = seat->host();
  note(fmt::format("-- {} is replaced", vacated));
  seat->stop();
  outsiders_.push_back(std::exchange(seat, make_sentinel(host_count() - 1, primary)));
  seat->start();
  go_on(5s);
  meet_other_group(vacated, primary);
  for (const auto& host : sentinels_) {
    host->reset();
    go_on(5s);
  }
  wait_for("the group does not recover when a Sentinel is replaced", 20s);
  const HostId frozen = sentinels_[rng_.below(sentinels_.size())]->host();
  for (int second = 0; second < 5; ++second) {
    wires_.freeze(frozen, 1500ms);
    go_on(1s);
  }
  if (!data_node(primary).acknowledges())
    checker_.fail("the primary takes no writes without one of its Sentinels");
  wait_for("the group does not recover when a Sentinel thaws", 20s);
}

// Its Sentinel has an address that ours remember, and remembers an address that one of ours has.
void SentinelScenario::meet_other_group(HostId at, HostId primary) {
  const HostId theirs = host_count();
  foreign_data_.push_back(std::make_unique<DataNode>(scheduler_, wires_, rng_, theirs, std::nullopt,
                                                     DataNode::Make{are_ours_, {}}));
  sentinel::Configuration file = first_file(theirs);
  file.groups[0].config_epoch = sentinel::Epoch{rng_.chance(0.5) ? 1'000'000U : 0U};
  file.groups[0].sentinels = {{address_of(sentinels_[0]->host()), first_file(theirs).run_id}};
  outsiders_.push_back(std::make_unique<SentinelHost>(scheduler_, wires_, rng_, at, file,
                                                      [](const auto&, const auto&) {}));
  SentinelHost& foreigner = *outsiders_.back();
  foreigner.start();
  go_on(20s);
  if (host_of(foreigner.group().primary.address) != theirs || agreed_primary() != primary)
    checker_.fail("two groups of one name have merged");
  foreigner.stop();
}

}  // namespace banyan::sim
