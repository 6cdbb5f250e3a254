// Features that Redis Sentinel does not have: notice a dead process at once, promote the replica
// with the newest data, give the role back, resolve names, forget servers that are gone, and ignore
// messages without a valid signature.
#include "protocols/sentinel/upkeep.h"

#include "protocols/sentinel/group_for_test.h"

namespace banyan::sentinel {
namespace {

struct UpkeepTest : GroupForTest {
  Result<> set(const std::string& option, std::vector<std::string> values) {
    const GroupOption chosen{option, std::move(values)};
    Result<> result;
    tell([&](Actions& out) { result = core.set("g", std::span(&chosen, 1), now, out); });
    return result;
  }
  // Published on a data server.
  void publish(const Peer& server, const std::string& text) {
    std::vector<resp::Value> items;
    for (const std::string& item : {std::string("message"), std::string(kHelloChannel), text})
      items.push_back(resp::Value::of_text(resp::Value::Kind::bulk, item));
    tell(Replied{server.messages.id(),
                 resp::Value::of_items(resp::Value::Kind::array, std::move(items))});
  }
  void restart(const Configuration& with, Sign sign = nullptr) {
    links.clear();
    core = Sentinel(with, 1, now, sign);
  }
};

// ---- A process that has ended.

TEST_F(UpkeepTest, a_killed_primary_is_replaced_before_down_after) {
  ASSERT_TRUE(set("down-after-milliseconds", {"30000"}));
  run_for(5s);
  end_process("p");
  run_for(600ms);
  EXPECT_NE(group().current_primary().host, "p");
}

TEST_F(UpkeepTest, that_we_alone_are_refused_says_nothing) {
  ASSERT_TRUE(set("down-after-milliseconds", {"30000"}));
  ASSERT_TRUE(set("quorum", {"1"}));
  others["s1"].says_down = others["s2"].says_down = false;
  run_for(5s);
  end_process("p");
  run_for(20s);
  EXPECT_TRUE(heard("+sdown"));
  EXPECT_FALSE(heard("+odown")) << "it takes a majority, whatever the quorum is";
  run_for(15s);
  EXPECT_TRUE(heard("+odown")) << "it has been silent for down-after";
}

TEST_F(UpkeepTest, a_server_that_we_never_saw_may_not_have_begun) {
  unreachable.insert("p");
  refusing.insert("p");
  ASSERT_TRUE(set("down-after-milliseconds", {"30000"}));
  run_for(10s);
  EXPECT_FALSE(heard("+sdown"));
}

TEST_F(UpkeepTest, refusals_count_for_nothing_where_that_is_wished) {
  ASSERT_TRUE(set("down-after-milliseconds", {"30000"}));
  ASSERT_TRUE(set("down-if-refused", {"no"}));
  run_for(5s);
  end_process("p");
  run_for(20s);
  EXPECT_FALSE(heard("+sdown"));
}

// ---- Which server gets the role.

TEST_F(UpkeepTest, offsets_are_those_of_the_election_and_not_of_the_last_info) {
  run_for(5s);
  servers["r1"].offset = 500;
  run_for(10s);
  servers["r2"].offset = 900;
  kill("p");
  run_for(3s);
  EXPECT_EQ(text_of("+switch-master"), "g p 6379 r2 6379");
}

// The first primary failed; the second accepted writes and failed; the first is back without them.
TEST_F(UpkeepTest, an_old_primary_with_old_data_is_the_last_choice_or_none) {
  run_for(5s);
  servers["r1"].replid = servers["r2"].replid = std::string(40, '0');
  servers["r1"].offset = servers["r2"].offset = 1'000'000;
  run_for(11s);
  ASSERT_TRUE(set("strict-history", {"yes"}));
  kill("p");
  run_for(5s);
  EXPECT_TRUE(heard("-failover-abort-no-good-slave"));
  EXPECT_EQ(group().current_primary().host, "p");
  ASSERT_TRUE(set("strict-history", {"no"}));
  run_for(60s);
  EXPECT_TRUE(heard("+switch-master"));
}

// The same, with a second primary that has just started: its earlier INFO says nothing about its
// history.
TEST_F(UpkeepTest, a_new_primary_tells_its_history_at_once) {
  run_for(5s);
  servers["r1"] = {.is_replica = false, .replid = std::string(40, '2')};
  servers["r2"] = {.follows = "r1", .replid = std::string(40, '2')};
  servers["p"].offset = 1'000'000;
  hear_hello("s1", 'a', Epoch{7}, "r1");
  run_for(1s);
  kill("r1");
  run_for(5s);
  EXPECT_EQ(group().current_primary().host, "r2");
}

TEST_F(UpkeepTest, a_coordinated_failover_asks_the_primary_to_hand_over) {
  run_for(5s);
  tell([&](Actions& out) { EXPECT_TRUE(core.fail_over("g", Manner::coordinated, now, out)); });
  run_for(1s);
  EXPECT_TRUE(was_sent("p", "FAILOVER TO r1 6379 TIMEOUT 5000"));
  EXPECT_FALSE(was_sent("r1", "SLAVEOF NO ONE"));
  EXPECT_FALSE(heard("+promoted-slave"));
  servers["r1"].is_replica = false;
  servers["p"] = {.follows = "r1"};
  run_for(2s);
  EXPECT_EQ(text_of("+switch-master"), "g p 6379 r1 6379");
}

TEST_F(UpkeepTest, a_server_that_reports_a_role_change_is_asked_at_once) {
  run_for(5s);
  tell([&](Actions& out) { EXPECT_TRUE(core.fail_over("g", Manner::coordinated, now, out)); });
  run_for(1s);
  servers["r1"].is_replica = false;
  servers["p"] = {.follows = "r1"};
  publish(group().replicas.front(), kRoleChanged);
  EXPECT_EQ(group().current_primary().host, "r1") << "clients ask where to go now";
  EXPECT_TRUE(was_sent("r1", "CONFIG REWRITE")) << "it would follow the old one after a restart";
}

TEST_F(UpkeepTest, writes_that_a_server_had_to_drop_are_told_of_once) {
  run_for(15s);
  servers["r1"].more = "dropped_writes:3\r\ndropped_writes_file:a.resp\r\n";
  run_for(40s);
  EXPECT_EQ(std::ranges::count(events, "+dropped-writes", &Announce::name), 1);
  EXPECT_EQ(text_of("+dropped-writes"), "slave r1:6379 r1 6379 @ g p 6379 3 a.resp");
}

TEST_F(UpkeepTest, a_primary_that_does_not_hand_over_keeps_its_role) {
  run_for(5s);
  refusals = {"FAILOVER"};
  tell([&](Actions& out) { EXPECT_TRUE(core.fail_over("g", Manner::coordinated, now, out)); });
  run_for(1s);
  EXPECT_TRUE(heard("-failover-abort-refused"));
  EXPECT_EQ(group().primary.address.host, "p");
}

TEST_F(UpkeepTest, the_role_returns_to_the_preferred_server_when_it_is_in_sync) {
  ASSERT_TRUE(set("preferred-primary", {"r2", "6379"}));
  ASSERT_TRUE(set("failover-timeout", {"1000"}));
  servers["r2"].is_link_up = false;
  run_for(60s);
  EXPECT_FALSE(heard("+try-failover")) << "it is not in sync";
  servers["r2"].is_link_up = true;
  servers["r1"].offset = 1000;
  run_for(Periods{}.stable);
  EXPECT_FALSE(heard("+try-failover"));
  run_for(3s);
  EXPECT_TRUE(was_sent("p", "FAILOVER TO r2 6379")) << events.back().name;
}

TEST_F(UpkeepTest, after_a_partition_nothing_is_repaired_before_the_others_were_heard) {
  run_for(10s);
  for (const char* const host : {"s1", "s2", "r1", "r2"}) kill(host);
  run_for(3s);
  servers["r1"].is_replica = false;
  servers["r2"].follows = "r1";
  unreachable.erase("r1"), unreachable.erase("r2");
  run_for(20s);
  EXPECT_FALSE(heard("+convert-to-slave") || heard("+fix-slave-config"));
}

TEST_F(UpkeepTest, after_a_partition_what_was_on_its_way_is_no_news) {
  run_for(10s);
  hears_hellos = false;
  for (const char* const host : {"s1", "s2", "r1", "r2"}) kill(host);
  run_for(3s);
  servers["r1"].is_replica = false;
  servers["r2"].follows = "r1";
  unreachable.clear();
  hear_hello("s1", 'a', Epoch{}, "p");
  run_for(20s);
  EXPECT_FALSE(heard("+convert-to-slave") || heard("+fix-slave-config"));
}

TEST_F(UpkeepTest, after_a_short_partition_a_promoted_replica_is_left_alone_until_hellos_arrive) {
  run_for(10s);
  hears_hellos = false;
  servers["r1"].is_replica = false;
  servers["r2"].follows = "r1";
  run_for(30s);
  hear_hello("s1", 'a', Epoch{}, "p");  // it was on its way, and comes over each server
  hear_hello("s1", 'a', Epoch{}, "p");
  run_for(1s);
  EXPECT_FALSE(heard("+sdown"));
  EXPECT_FALSE(was_sent("r1", "SLAVEOF") || was_sent("r2", "SLAVEOF"));
  hear_hello("s1", 'a', Epoch{1}, "r1");
  run_for(30s);
  EXPECT_FALSE(was_sent("r1", "SLAVEOF") || was_sent("r2", "SLAVEOF"));
}

TEST_F(UpkeepTest, a_replica_that_a_person_has_promoted_follows_again_when_a_majority_agrees) {
  run_for(10s);
  servers["r1"].is_replica = false;
  run_for(30s);
  EXPECT_TRUE(was_sent("r1", "SLAVEOF p 6379"));
}

// ---- Names and addresses.

TEST_F(UpkeepTest, a_name_and_its_address_are_one_server) {
  Configuration named = configuration();
  named.announces_hostnames = false;
  ips = {{"p", "10.0.0.1"}, {"r1", "10.0.0.2"}};
  restart(named);
  run_for(1s);
  hear_hello("s1", 'a', Epoch{3}, "10.0.0.1");
  EXPECT_FALSE(heard("+switch-master"));
  EXPECT_EQ(core.self().told(group().primary.address).host, "10.0.0.1");
  tell(Resolved{"p", {}});
  EXPECT_EQ(core.self().told(group().primary.address).host, "10.0.0.1") << "DNS is away";
  servers["r2"].follows = "10.0.0.1";
  run_for(30s);
  EXPECT_FALSE(heard("+fix-slave-config"));
  hear_hello("s1", 'a', Epoch{4}, "10.0.0.2");
  EXPECT_EQ(group().primary.address.host, "r1");
}

TEST_F(UpkeepTest, servers_stay_reachable_without_the_name_server) {
  ips = {{"p", "10.0.0.1"}};
  run_for(5s);
  resolves = false;
  break_links("p");
  run_for(5s);
  EXPECT_FALSE(heard("+sdown"));
}

TEST_F(UpkeepTest, of_two_addresses_of_a_name_the_one_that_works_is_told) {
  Configuration named = configuration();
  named.announces_hostnames = false;
  resolves = false;
  ips = {{"p", "10.0.0.1"}};
  unreachable.insert("::1");
  restart(named);
  run_for(1s);
  tell(Resolved{"p", {"::1", "10.0.0.1"}});
  run_for(3s);
  EXPECT_TRUE(group().primary.commands.is_up());
  EXPECT_EQ(core.self().told(group().primary.address).host, "10.0.0.1");
}

TEST_F(UpkeepTest, names_that_the_file_may_not_hold_are_not_written) {
  ips = {{"p", "10.0.0.1"}, {"r1", "10.0.0.2"}, {"r2", "10.0.0.3"}};
  run_for(1s);
  Configuration general = core.configuration();
  general.resolves_hostnames = false;
  tell([&](Actions& out) { core.configure(general, now, out); });
  const GroupConfiguration saved = core.configuration().groups[0];
  EXPECT_EQ(saved.primary.host, "10.0.0.1");
  EXPECT_EQ(saved.replicas[0].host, "10.0.0.2");
  hear_hello("s1", 'a', Epoch{7}, "another-name");
  EXPECT_EQ(group().primary.address.host, "p");
}

TEST_F(UpkeepTest, a_primary_is_never_told_to_follow_itself) {
  servers["p"].run_id = id('x');
  servers["r2"] = {.is_replica = false, .run_id = id('x')};  // p by another address
  run_for(60s);
  EXPECT_FALSE(was_sent("r2", "SLAVEOF"));
  EXPECT_EQ(group().replicas.size(), 1U);
}

TEST_F(UpkeepTest, a_new_primary_is_not_told_to_follow_itself) {
  servers["r1"].run_id = servers["r2"].run_id = id('x');
  run_for(5s);
  kill("p");
  run_for(5s);
  EXPECT_TRUE(heard("+switch-master"));
  EXPECT_FALSE(was_sent("r2", "SLAVEOF r"));
}

TEST_F(UpkeepTest, of_two_addresses_of_a_replica_that_stays_which_the_primary_gives) {
  servers["r1"].run_id = servers["r2"].run_id = id('x');
  servers["p"].more = "slave0:ip=r2,port=6379,state=online\r\n";
  run_for(5s);
  ASSERT_EQ(group().replicas.size(), 1U);
  EXPECT_EQ(group().replicas.front().address.host, "r2");
}

TEST_F(UpkeepTest, a_sentinel_that_took_the_address_of_another_votes_once_in_every_group) {
  Configuration two = configuration();
  two.groups.push_back(two.groups[0]);
  two.groups[1].settings.name = "h";
  restart(two);
  run_for(3s);
  kill("s1");
  kill("s2");
  hear_hello("s2", 'a', Epoch{}, "p");
  const std::list<Peer>& known = core.groups().back().sentinels;
  ASSERT_EQ(known.size(), 2U) << "the other one keeps its seat";
  for (const Peer& peer : known) EXPECT_EQ(peer.address.host == "s2", peer.run_id == id('a'));
}

TEST_F(UpkeepTest, a_sentinel_with_two_addresses_does_not_move_to_and_fro) {
  run_for(3s);
  for (const char* address : {"s1b", "s1", "s1b"}) hear_hello(address, 'a', Epoch{0}, "p");
  EXPECT_FALSE(heard("+sentinel-address-switch"));
  kill("s1");
  hear_hello("s1b", 'a', Epoch{0}, "p");
  EXPECT_TRUE(heard("+sentinel-address-switch"));
}

TEST_F(UpkeepTest, a_majority_forgets_a_sentinel_only_when_another_has_taken_its_place) {
  run_for(5s);
  kill("s1");
  kill("r1");
  run_for(kGoneAfter + 10s);
  EXPECT_EQ(group().sentinels.size(), 2U);
  EXPECT_EQ(group().replicas.size(), 1U);
  hear_hello("s3", 'c', Epoch{0}, "p");
  run_for(1s);
  EXPECT_EQ(group().sentinels.size(), 2U);
  EXPECT_EQ(group().sentinels.front().address.host, "s2");
}

TEST_F(UpkeepTest, a_replica_that_has_another_address_is_known_once) {
  servers["r1"].run_id = servers["r2"].run_id = id('r');
  run_for(5s);
  EXPECT_EQ(group().replicas.size(), 2U) << "both addresses work";
  kill("r1");
  run_for(3s);
  ASSERT_EQ(group().replicas.size(), 1U);
  EXPECT_EQ(group().replicas.front().address.host, "r2");
}

TEST_F(UpkeepTest, a_minority_forgets_no_sentinel) {
  run_for(5s);
  kill("s1");
  kill("s2");
  run_for(kGoneAfter + 10s);
  EXPECT_EQ(group().sentinels.size(), 2U) << "or it would take itself for a majority";
}

TEST_F(UpkeepTest, an_old_primary_is_expected_for_ever) {
  run_for(5s);
  kill("p");
  run_for(kGoneAfter + 10s);
  EXPECT_EQ(group().replicas.size(), 2U);
}

// ---- Which messages are believed.

TEST_F(UpkeepTest, a_hello_on_a_server_of_data_counts_only_when_it_is_signed) {
  Configuration secret = configuration();
  secret.password = "pw";
  restart(secret, [](Bytes key, Bytes text) {
    return std::string(key) + std::to_string(std::hash<Bytes>()(text));
  });
  run_for(3s);
  const auto message = [&](const std::string& text) { publish(group().primary, text); };
  const std::string hello = write_hello({.sentinel = {"s1", 26379},
                                         .run_id = id('a'),
                                         .current_epoch = Epoch{9},
                                         .group = "g",
                                         .primary = {"evil", 6379},
                                         .config_epoch = Epoch{9}});
  message(hello);
  message(sign_hello(hello, core.self().sign, "guess"));
  EXPECT_EQ(group().primary.address.host, "p");
  EXPECT_EQ(core.self().current_epoch, Epoch{});
  EXPECT_TRUE(was_sent("p", ",g,p,6379,0,pw")) << "ours are signed";
  message(sign_hello(hello, core.self().sign, "pw"));
  EXPECT_EQ(group().primary.address.host, "evil");
}

// ---- Scripts.

TEST_F(UpkeepTest, scripts_hear_of_warnings_and_are_tried_again) {
  Configuration scripted = configuration();
  scripted.groups[0].settings.notification_script = "/n";
  restart(scripted);
  run_for(3s);
  kill("p");
  run_for(1200ms);
  ASSERT_FALSE(programs.empty());
  EXPECT_EQ(programs[0].words, (std::vector<std::string>{"/n", "+sdown", "master g p 6379"}));
  const RunProgram first = programs[0];
  programs.clear();
  const auto runs_again = [&] {
    return std::ranges::find(programs, first.number, &RunProgram::number) != programs.end();
  };
  tell(ProgramStarted{first.number, 42});
  tell(ProgramEnded{first.number, 1, 0});
  run_for(25s);
  EXPECT_FALSE(runs_again());
  run_for(10s);
  EXPECT_TRUE(runs_again()) << "after script-retry-delay";
  tell(ProgramEnded{first.number, 2, 0});
  EXPECT_EQ(text_of("-script-error"), "/n 0 2");
}

TEST_F(UpkeepTest, no_more_scripts_run_than_may) {
  Scripts scripts;
  Actions out;
  const AwakeInstant start{};
  for (int i = 0; i < 1000; ++i) scripts.add({"/n", std::to_string(i)}, start);
  EXPECT_EQ(scripts.all().size(), Scripts::kQueueMax);
  scripts.tick({}, start, out);
  scripts.tick({}, start, out);
  EXPECT_EQ(out.size(), Scripts::kRunningMax);
  scripts.tick({}, start + 61s, out);
  EXPECT_TRUE(std::holds_alternative<KillProgram>(out.back()));
}

}  // namespace
}  // namespace banyan::sentinel
