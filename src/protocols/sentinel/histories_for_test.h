// Fixtures for groups whose servers report lineages and histories.
//
// Threads   None.
#pragma once

#include "protocols/quorum/lineage.h"
#include "protocols/sentinel/group_for_test.h"

namespace banyan::sentinel {

struct IdentityTest : GroupForTest {
  static std::string history(char group, char random, std::uint32_t term = 0) {
    return quorum::Lineage{std::string(12, group), term}.mark(std::string(40, random));
  }
  static constexpr const char* kKeys = "db0:keys=1\r\n";
  static constexpr const char* kOffset = "master_repl_offset:500\r\n";
  static constexpr const char* kOnlyLoaded = "replica_only_loaded:1\r\n";

  void begin(bool have_lineage = true) {
    for (auto& [host, server] : servers) {
      server.run_id = host;
      server.more = kKeys;
      if (have_lineage) server.replid = history('a', '1', 1);
    }
    speak_for(20s);
    run_for(300ms);
  }
  // Another process has the address, and it is a primary.
  void replace(const std::string& host, std::string replid, std::string more) {
    servers[host] = {.is_replica = false,
                     .follows = "",
                     .replid = std::move(replid),
                     .run_id = "new " + host,
                     .more = std::move(more)};
    commands.clear();
    break_links(host);
  }
  void speak_for(Duration length) {
    for (const Instant end = now + length; now < end; run_for(1s)) {
      hear_hello("s1", 'a', group().config_epoch, group().current_primary().host);
      hear_hello("s2", 'b', group().config_epoch, group().current_primary().host);
    }
  }
};

// Lines of INFO. The history has the group's first id up to `end`, and then the id `own`.
inline std::string told(std::int64_t end, const std::string& own, std::int64_t own_writes,
                        const char* tenure) {
  const quorum::Position first{IdentityTest::history('a', '1', 1), end};
  const quorum::Position present{own, end + own_writes};
  const quorum::History history{{first, present}, own_writes > 0 ? present : first};
  return "db0:keys=1\r\nrepl_history:" + history.text() + "\r\nprimary_tenure:" + tenure + "\r\n";
}

struct HistoriesTest : IdentityTest {
  const std::string first = history('a', '1', 1);

  void begin_with_histories() {
    begin();
    for (auto& [host, server] : servers) server.more = told(500, first, 0, "settled");
    speak_for(11s);
  }
};

}  // namespace banyan::sentinel
