// The map of the slots, with a store that shows what was written only later.
#include "programs/dashboard/slots/map_keeper.h"

#include <gtest/gtest.h>

#include "client/url.h"
#include "json/writer.h"
#include "net/kernel_env.h"

namespace banyan::dashboard::slots {
namespace {

using topology::SlotMap;

class SlowStore final : public Store {
 public:
  bool leads() const override { return false; }
  std::string leader() const override { return {}; }
  std::string trouble() const override { return {}; }
  const Records& records() const override { return shown; }
  void write(std::vector<Change> changes, OnDone on_done) override {
    written = *changes.at(0).record;
    done = std::move(on_done);
  }
  Records shown;
  std::string written;
  OnDone done;
};

struct DashboardMapKeeper : testing::Test {
  DashboardMapKeeper() {
    const SlotMap first{.version = 3,
                        .groups = {{"g1", "redis://a:1"}, {"g2", "redis://b:1"}},
                        .owners = std::vector<std::uint32_t>(1024),
                        .closed = std::vector<bool>(1024)};
    store.shown["slot-map"] = json::write(first.text());
    maps.read();
  }
  void move_slot(std::uint32_t slot) {
    maps.change([slot](SlotMap& map) { map.owners[slot] = 1; }, {}, [](const auto&) {});
  }

  net::KernelEnv env;
  client::Deployment servers = [] {
    client::Deployment made = *client::parse_url("redis://a:1");
    made.slots = 1024;
    return made;
  }();
  Survey survey{servers};
  Caller caller{env.main_loop(), servers, [](const std::string&) { return false; }};
  SlowStore store;
  MapKeeper maps{env.main_loop(), store, survey, caller, servers};
};

TEST_F(DashboardMapKeeper, does_not_go_back_to_the_map_before_its_own) {
  ASSERT_EQ(maps.map().version, 3U);
  move_slot(7);
  store.done({});
  maps.read();
  EXPECT_EQ(maps.map().version, 4U);
  EXPECT_EQ(maps.map().owners[7], 1U);
}

TEST_F(DashboardMapKeeper, goes_on_from_a_write_that_was_done_without_an_answer) {
  move_slot(7);
  store.done(fail(Errc::timed_out, "no answer"));
  EXPECT_EQ(maps.map().version, 3U);
  store.shown["slot-map"] = store.written;
  move_slot(8);
  store.done({});
  EXPECT_EQ(maps.map().version, 5U);
  EXPECT_EQ(maps.map().owners[7], 1U);
  EXPECT_EQ(maps.map().owners[8], 1U);
}

}  // namespace
}  // namespace banyan::dashboard::slots
