// Activity that is kept for the next start, and for the next leader.
#include "programs/dashboard/store/keeper.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include "client/url.h"
#include "net/kernel_env.h"

namespace banyan::dashboard {
namespace {

class MemoryStore final : public Store {
 public:
  bool leads() const override { return is_leader; }
  std::string leader() const override { return {}; }
  std::string trouble() const override { return {}; }
  const Records& records() const override { return all; }
  void write(std::vector<Change> changes, OnDone on_done) override {
    if (is_full) return on_done(fail("full"));
    EXPECT_LE(changes.size(), kChangesMax);
    for (const Change& change : changes) {
      if (change.record) all[change.name] = *change.record;
      if (!change.record) all.erase(change.name);
    }
  }
  bool is_leader = false, is_full = false;
  Records all;
};

struct DashboardKeeper : testing::Test {
  net::KernelEnv env;
  client::Deployment servers = *client::parse_url("redis://a:1");
  Survey survey{servers};
  Caller caller{env.main_loop(), servers, [](const std::string&) { return false; }};
  Jobs jobs{env.main_loop(),
            survey,
            caller,
            {.on_change = [](const std::string&) {}, .on_end = {}, .keep = {}}};
  MemoryStore store;
  Activity activity;
  Keeper keeper{store, jobs, activity, [] {}};

  // A new primary at each time.
  void happen(UnixMs from, UnixMs to) {
    for (UnixMs now = from; now <= to; ++now) {
      const std::string primary = now % 2 == 0 ? "a:1" : "b:1";
      for (const char* each : {"a:1", "b:1"})
        survey.on_info(
            each,
            read_info(primary == each ? fmt::format("role:master\nrun_id:{}\n", each)
                                      : fmt::format("role:slave\nrun_id:{}\nmaster_host:{}\n"
                                                    "master_port:1\n",
                                                    each, primary[0])),
            now);
      survey.conclude(now);
      activity.look(survey, {}, now);
    }
  }
  std::size_t stored() const { return store.all.size(); }
};

TEST_F(DashboardKeeper, keeps_what_has_happened_while_none_led) {
  happen(1000, 1004);
  const std::size_t seen = activity.entries().size();
  ASSERT_GE(seen, 3U);
  keeper.refresh();
  keeper.keep_activity();
  EXPECT_EQ(stored(), 0U) << "another one leads";
  store.all["activity/1002-1"] = R"({"time":1002,"text":"as the last leader saw it"})";
  store.is_leader = true;
  keeper.refresh();
  EXPECT_EQ(stored(), 3U) << "that, 1003 and 1004";
  happen(1005, 1005);
  keeper.keep_activity();
  keeper.keep_activity();
  EXPECT_EQ(stored(), 4U);
}

TEST_F(DashboardKeeper, keeps_an_event_once_that_two_dashboards_have_seen) {
  happen(1000, 1004);
  ASSERT_FALSE(activity.entries().empty());
  for (const Activity::Entry& seen : activity.entries())
    store.all[fmt::format("activity/{}-{}", seen.time - 100, seen.number)] =
        fmt::format(R"({{"time":{},"text":"{}"}})", seen.time - 100, seen.text);
  const std::size_t before = stored();
  store.is_leader = true;
  keeper.refresh();
  EXPECT_EQ(stored(), before);
}

TEST_F(DashboardKeeper, keeps_later_what_the_store_has_refused) {
  store.is_leader = store.is_full = true;
  keeper.refresh();
  happen(1000, 1004);
  keeper.keep_activity();
  store.is_full = false;
  keeper.keep_activity();
  EXPECT_GT(stored(), 0U);
  EXPECT_EQ(stored(), activity.entries().size());
}

TEST_F(DashboardKeeper, brings_the_latest_entries_back) {
  store.is_leader = true;
  keeper.refresh();
  happen(1000, 1000 + Activity::kEntriesMax + 150);
  keeper.keep_activity();
  happen(5000, 5010);
  keeper.keep_activity();
  EXPECT_EQ(stored(), Activity::kEntriesMax);
  Activity later;
  Keeper(store, jobs, later, [] {}).refresh();
  ASSERT_EQ(later.entries().size(), Activity::kEntriesMax);
  EXPECT_EQ(later.entries().back().text, activity.entries().back().text);
  EXPECT_EQ(later.entries().back().time, 5010);
  EXPECT_EQ(later.entries().back().number, Activity::kEntriesMax);
}

}  // namespace
}  // namespace banyan::dashboard
