// The headline says that a machine or a zone may fail only if a failover would succeed.
#include "operations/judge.h"

#include "operations/judged_for_test.h"

namespace banyan::operations {
namespace {

TEST_F(JudgeOfGroup, a_replica_with_priority_0_is_no_successor) {
  EXPECT_EQ(headline(), kAnyMachine);
  all.set_fields(server_on(2), "slave_priority:0\n");
  EXPECT_EQ(headline(), kNotTheFirst);
  EXPECT_TRUE(all.has_problem("10.0.0.2:6379 has replica-priority 0."));
}

TEST_F(JudgeOfGroup, the_replica_of_a_replica_is_no_successor) {
  all.set_fields(server_on(2), "slave_priority:0\nslave0:ip=10.0.0.3,port=6379,offset=0\n");
  headline();
  all.replica(server_on(3), server_on(2));
  EXPECT_EQ(headline(), kNotTheFirst);
}

TEST_F(JudgeOfGroup, the_sentinels_that_are_left_must_reach_their_quorum) {
  change = [](const std::string&, Watch& its) { its.primary.quorum = 3; };
  EXPECT_EQ(headline(), kNotTheFirst);
}

TEST_F(JudgeOfGroup, a_primary_that_needs_a_replica_needs_one_after_the_failure_too) {
  all.set_fields(server_on(1), "min_slaves_good_slaves:1\n");
  EXPECT_EQ(headline(), "Serving, but 10.0.0.2 must not fail.");
  for (const int i : {2, 3}) all.set_fields(server_on(i), "min_slaves_good_slaves:0\n");
  EXPECT_EQ(headline(), "Serving, but 10.0.0.1 and 10.0.0.2 must not fail.");
  replicas = 2;
  EXPECT_EQ(headline(), kAnyMachine);
}

TEST_F(JudgeOfGroup, a_primary_with_a_lease_needs_most_of_its_sentinels) {
  sentinels = {"10.0.0.1", "10.0.0.3", "10.0.0.4"};
  all.set_fields(server_on(1), "primary_lease_state:leading\n");
  EXPECT_EQ(headline(), kAnyMachine);
  all.silent("10.0.0.4:26379");
  EXPECT_EQ(
      all.headline(),
      "Serving, but 10.0.0.4:26379 does not answer, and 10.0.0.1 and 10.0.0.3 must not fail.");
}

TEST_F(JudgeOfGroup, a_majority_of_the_voters_must_be_left) {
  replicas = 2;
  make_voters(2);
  EXPECT_EQ(headline(), "Serving, but 10.0.0.1 and 10.0.0.2 must not fail.");
  make_voters(3);
  EXPECT_EQ(headline(), kAnyMachine);
  all.silent(server_on(3));
  EXPECT_EQ(all.headline(),
            "Serving, but 10.0.0.3:6379 does not answer, and 10.0.0.1 and 10.0.0.2 must not fail.");
  EXPECT_TRUE(all.has_problem("2 of 3 voters answer, and 2 are required"));
}

TEST_F(JudgeOfGroup, a_zone_that_has_both_copies_must_not_fail) {
  all.set_fields(server_on(1), "availability_zone:a\n");
  all.set_fields(server_on(2), "availability_zone:a\n");
  EXPECT_EQ(headline(), kAnyMachine) << "one zone is no promise about zones";
  all.set_fields("10.0.0.3:26379", "availability_zone:c\n");
  EXPECT_EQ(headline(), "Serving, but zone a must not fail.");
  all.set_fields(server_on(2), "availability_zone:b\n");
  EXPECT_EQ(headline(), "Serving; any one machine or zone may fail.");
  all.set_fields("10.0.0.3:26379", "");
  EXPECT_EQ(headline(), kAnyMachine) << "the zone of one Sentinel is not known";
}

TEST_F(JudgeOfGroup, clients_need_a_proxy) {
  using State = ProxyView::State;
  const auto with = [this](State first, State second) {
    all.proxies = {{"10.0.0.8:6380", first}, {"10.0.0.9:6380", second}};
    return headline();
  };
  EXPECT_EQ(with(State::waiting, State::waiting), kAnyMachine);
  EXPECT_EQ(with(State::up, State::up), kAnyMachine);
  EXPECT_EQ(with(State::up, State::draining), "Serving, but 10.0.0.8 must not fail.");
  EXPECT_EQ(with(State::down, State::draining), "No proxy is offered to new clients.");
  EXPECT_EQ(with(State::down, State::down), "No proxy answers.");
  EXPECT_EQ(all.verdict.level, Level::bad);
}

TEST_F(JudgeOfGroup, a_site_without_a_link_is_in_the_headline) {
  all.set_fields(server_on(1), "active_site:east\nactive_peer0:name=west,state=online,lag_ms=3\n");
  EXPECT_EQ(headline(), kAnyMachine);
  all.set_fields(server_on(1), "active_site:east\nactive_peer0:name=west,state=down,lag_ms=9\n");
  EXPECT_EQ(headline(), "Serving, but there is no link to site west; any one machine may fail.");
}

TEST_F(JudgeOfGroup, a_replica_of_redis_needs_its_settings_for_time_series) {
  const auto report = [this](int machine, const char* policy) {
    all.survey().on_report(
        server_on(machine),
        {.settings = {{"ts-encoding", "compressed"}, {"ts-duplicate-policy", policy}}}, all.now());
  };
  (void)headline();
  report(1, "last");
  for (const char* policy : {"block", "last"}) {
    report(2, policy);
    (void)headline();
    EXPECT_EQ(all.codes().contains("series_settings_differ"), policy != Bytes("last"));
  }
}

TEST_F(JudgeOfGroup, a_second_primary_that_takes_writes_is_in_the_headline) {
  replicas = 2;
  EXPECT_EQ(headline(), kAnyMachine);
  all.primary(server_on(3));
  EXPECT_EQ(all.headline(),
            "Serving, but 10.0.0.3:6379 is a second primary; any one machine may fail.");
}

TEST_F(JudgeOfGroup, a_group_that_the_sentinel_does_not_know_is_an_outage) {
  all.info("10.0.0.1:26379", "run_id:s\n");
  EXPECT_EQ(all.headline(), "Looking for the servers.");
  all.survey().on_report("10.0.0.1:26379", {.refusal = "ERR No such master with that name"}, 0);
  EXPECT_EQ(all.headline(), "The servers cannot be found.");
  EXPECT_FALSE(all.verdict.is_searching);
}

TEST_F(JudgeOfGroup, a_redis_that_refuses_writes_does_not_serve) {
  const std::string full = "used_memory:120\nmaxmemory:100\nmaxmemory_policy:noeviction\n";
  for (const std::string& fields :
       {full, std::string("min_slaves_good_slaves:0\n"),
        std::string("rdb_last_bgsave_status:err\nerrorstat_MISCONF:count=1\n")}) {
    all.set_fields(server_on(1), fields);
    EXPECT_EQ(headline(), "g: 10.0.0.1:6379 refuses writes.") << fields;
  }
  for (const std::string& fields :
       {full + "mem_not_counted_for_evict:30\n", full + "serves_writes:1\n",
        std::string("rdb_last_bgsave_status:err\n")}) {
    all.set_fields(server_on(1), fields);
    EXPECT_TRUE(headline().ends_with("; any one machine may fail.")) << fields;
  }
}

TEST_F(JudgeOfGroup, a_server_with_values_on_disk_is_full_when_the_disk_or_its_keys_say_so) {
  const auto text_of = [&](Code code, Bytes status, int value_bytes) {
    all.set_fields(server_on(1), fmt::format("serves_writes:1\nmaxmemory:500\nused_memory:480\n"
                                             "data_disk_status:{}\ndata_disk_capacity:1000\n"
                                             "data_disk_values:1\ndata_disk_value_bytes:{}\n",
                                             status, value_bytes));
    headline();
    const auto found = std::ranges::find(all.verdict.findings, code, &Finding::code);
    return found == all.verdict.findings.end() ? "" : found->text;
  };
  EXPECT_EQ(text_of(Code::memory_full, "ok", 800), "");
  EXPECT_NE(text_of(Code::values_on_disk, "ok", 800), "");
  EXPECT_TRUE(text_of(Code::memory_full, "ok", 950).contains("room for values on disk"));
  EXPECT_TRUE(text_of(Code::memory_full, "few-values", 100).contains("maxmemory"));
  EXPECT_TRUE(text_of(Code::disk_error, "unwritable", 100).contains("cannot move values"));
}

TEST(Facts, the_limit_of_the_data_includes_the_disk_as_far_as_the_keys_fit) {
  Facts facts{.memory = 900, .memory_max = 1000};
  EXPECT_EQ(facts.data_max(), 1000);
  facts.disk = {.capacity = 50'000, .value_bytes = 9100, .movable_memory = 800};
  EXPECT_EQ(facts.data_max(), 51'000);
  facts.disk.movable_memory = 451;
  EXPECT_EQ(facts.data_max(), 20'000);
}

TEST_F(JudgeOfGroup, a_full_server_gets_the_remedy_for_what_takes_its_memory) {
  const auto remedy_with = [&](Bytes limit, Bytes holders) {
    all.set_fields(server_on(1),
                   fmt::format("writes_refusal:OOM full\nmaxmemory:500\nmemory_budget:1000\n"
                               "memory_full_limit:{}\nmemory_full_holders:{}\n",
                               limit, holders));
    headline();
    const auto found =
        std::ranges::find(all.verdict.findings, Code::writes_refused, &Finding::code);
    return found == all.verdict.findings.end() ? "" : found->remedy.text();
  };
  EXPECT_TRUE(remedy_with("memory-budget", "data=500,site_journal=300,novel=150,clients=5")
                  .contains("ACTIVE STATUS"));
  EXPECT_TRUE(all.has_problem(
      "With a memory-budget of 1000 bytes, it uses 500 bytes for keys and values, 300 bytes for "
      "the journal for other sites, 150 bytes for novel."));
  EXPECT_TRUE(remedy_with("maxmemory", "clients=300,data=210").contains("CLIENT LIST"));
  EXPECT_TRUE(remedy_with("maxmemory", "data=490,clients=20").starts_with("Delete keys"));
  const std::string for_budget = remedy_with("memory-budget", "data=900,clients=50,=,x=-1");
  EXPECT_TRUE(for_budget.starts_with("Delete keys, or raise memory-budget")) << for_budget;
}

TEST_F(JudgeOfGroup, sentinels_count_only_if_they_reach_the_servers) {
  change = [](const std::string& host, Watch& its) {
    its.replicas[0].is_reached = host != "10.0.0.3";
  };
  all.set_fields(
      "10.0.0.3:26379",
      "link_error0:kind=sentinel,peer=10.0.0.2:6379,name=g,age_s=1,text=WRONGPASS a,b\n");
  EXPECT_EQ(headline(),
            "Serving, but a link of 10.0.0.3:26379 does not work, and 10.0.0.1 must not fail.");
  EXPECT_TRUE(all.has_problem("to 10.0.0.2:6379. It reports: WRONGPASS a,b."));
  EXPECT_TRUE(all.has_problem("Sentinel 10.0.0.3:26379 could not promote 10.0.0.2:6379"));
}

TEST_F(JudgeOfGroup, a_replica_counts_only_when_the_sentinels_have_seen_its_process) {
  change = [](const std::string&, Watch& its) { its.replicas.clear(); };
  EXPECT_EQ(headline(), kNotTheFirst);
  change = [](const std::string&, Watch& its) { its.replicas[0].run_id = "earlier"; };
  EXPECT_EQ(headline(), kNotTheFirst);
}

TEST_F(JudgeOfGroup, sentinels_that_are_gone_still_count_for_the_majority) {
  change = [](const std::string&, Watch& its) {
    its.sentinels.push_back({.address = "10.0.0.9:26379", .is_down = true, .is_reached = false});
  };
  headline();
  all.silent("10.0.0.9:26379");
  EXPECT_EQ(all.headline(),
            "Serving, but 10.0.0.9:26379 does not answer, and 10.0.0.1 must not fail.");
  change = nullptr;
  for (int second = 0; second < 6; ++second) headline();
  EXPECT_EQ(headline(), kAnyMachine) << "the Sentinels were reset";
}

TEST_F(JudgeOfGroup, the_sentinels_own_checks_count) {
  change = [](const std::string&, Watch& its) { its.quorum_error = "NOQUORUM 1 usable"; };
  EXPECT_EQ(headline(), kNotTheFirst);
  EXPECT_EQ(all.codes(), "critical_machine no_quorum");
  change = nullptr;
  all.set_fields("10.0.0.2:26379", "sentinel_tilt:1\n");
  EXPECT_EQ(headline(), kNotTheFirst);
  EXPECT_EQ(all.codes(), "critical_machine sentinel_tilted");
}

TEST_F(JudgeOfGroup, what_cannot_be_seen_is_unknown) {
  EXPECT_EQ(headline(), kAnyMachine);
  all.survey().on_failure(server_on(2), "WRONGPASS", all.now(), true);
  EXPECT_EQ(all.headline(),
            "Serving, but 10.0.0.2:6379 does not answer, and 10.0.0.1 must not fail.");
  EXPECT_EQ(all.codes(), "critical_machine? no_successor? node_unseen?");
  change = [](const std::string&, Watch& its) { its.replicas[0].is_reached = false; };
  headline();
  all.silent(server_on(2));
  all.headline();
  EXPECT_EQ(all.codes(), "critical_machine no_successor node_down");
}

TEST_F(JudgeOfGroup, a_replica_needs_the_users_of_its_primary) {
  const auto with = [this](const std::string& rules) {
    headline();
    all.survey().on_report(server_on(1), {.users = {{"app", "user app on #1 ~* +@all"}}}, 0);
    all.survey().on_report(server_on(2), {.users = {{"other", "user other on"}, {"app", rules}}},
                           0);
    return all.headline();
  };
  for (const char* rules :
       {"user app on #1 ~* +@all", "user app on #1 #2 ~* &* +@all", "user app on nopass ~* +@all"})
    EXPECT_EQ(with(rules), kAnyMachine) << rules;
  EXPECT_TRUE(with("user app on #2 ~* +@all").ends_with("and 10.0.0.1 must not fail."));
  EXPECT_EQ(all.codes(), "critical_machine password_differs users_differ");
  for (const char* rules : {"", "user app off #1 ~* +@all", "user app on #1 ~* +@read",
                            "user app on #1 ~* +@all -set"}) {
    EXPECT_EQ(with(rules), kNotTheFirst) << rules;
    EXPECT_EQ(all.codes(), "critical_machine users_differ");
  }
}

TEST_F(JudgeOfGroup, a_replica_needs_the_roles_of_those_users) {
  const auto with = [this](const std::string& writer) {
    headline();
    Report report = {.users = {{"app", "user app on #1 -@all role=reader,writer"}},
                     .roles = {{"reader", "role reader ~* -@all +get"},
                               {"writer", "role writer ~* -@all +set"},
                               {"unused", "role unused ~* +@all"}}};
    all.survey().on_report(server_on(1), report, 0);
    report.roles.erase("unused");
    report.roles["writer"] = writer;
    all.survey().on_report(server_on(2), report, 0);
    all.headline();
    return all.codes();
  };
  EXPECT_EQ(with("role writer ~* -@all +set +del"), "");
  EXPECT_EQ(with("role writer ~* -@all"), "critical_machine users_differ");
  EXPECT_EQ(with("role writer ~app:* -@all +set"), "critical_machine users_differ");
}

TEST_F(JudgeOfGroup, replicas_may_call_the_primary_by_another_name_than_the_sentinels) {
  for (int second = 0; second < 3; ++second) {
    all.watch(sentinels, server_on(1), {server_on(2)});
    all.replica(server_on(2), "db1:6379");
    all.primary(server_on(1), {server_on(2)});
    all.info("db1:6379", "role:master\nrun_id:10.0.0.1:6379\n");
    EXPECT_EQ(all.headline(), kAnyMachine);
    EXPECT_EQ(all.codes(), "");
    EXPECT_FALSE(all.survey().nodes().contains("db1:6379"));
  }
}

TEST_F(JudgeOfGroup, a_replica_must_be_able_to_serve_once_it_is_promoted) {
  const auto with = [this](const std::string& fields, const Report& report) {
    all.set_fields(server_on(2), fields);
    headline();
    all.survey().on_report(server_on(2), report, 0);
    return all.headline();
  };
  const Report cache = {.settings = {{"maxmemory-policy", "allkeys-lru"}}};
  EXPECT_EQ(with("used_memory:105\nmaxmemory:100\n", {}), kNotTheFirst);
  EXPECT_EQ(with("used_memory:105\nmaxmemory:100\n", cache), kAnyMachine);
  EXPECT_EQ(with("used_memory:300\nmaxmemory:100\n", cache), kNotTheFirst);
  EXPECT_EQ(with("", {.lacking_commands = {"slaveof"}}), kNotTheFirst);
  const Report leased = {.settings = {{"primary-lease", "1000"}}};
  EXPECT_EQ(with("", leased), kAnyMachine);
  all.set_fields("10.0.0.3:26379", "redis_version:8.8.0\n");
  EXPECT_EQ(with("", leased), kNotTheFirst);
}

TEST_F(JudgeOfGroup, a_replica_with_an_outdated_login_would_not_follow_a_new_primary) {
  replicas = 2;
  all.set_fields(server_on(2), "min_slaves_good_slaves:0\n");
  all.set_fields(server_on(3), "acl_accepts_masterauth:0\n");
  EXPECT_TRUE(headline().starts_with("Serving, but 10.0.0.1"));
  EXPECT_EQ(all.codes(), "critical_machine login_refused");
}

TEST_F(JudgeOfGroup, the_platform_may_put_several_addresses_on_one_machine) {
  EXPECT_EQ(headline(), kAnyMachine);
  for (const char* address : {"10.0.0.1:6379", "10.0.0.2:6379"})
    all.survey().on_machine(address, "node1");
  EXPECT_EQ(all.headline(), "Serving, but node1 must not fail.");
}

TEST_F(JudgeOfGroup, voters_must_agree_and_keep_their_writes) {
  replicas = 2;
  make_voters(3);
  headline();
  for (int i = 1; i <= 3; ++i)
    all.survey().on_report(server_on(i),
                           {.settings = {{"repl-voters", i == 1 ? "a b" : "a b c"},
                                         {"appendonly", "yes"},
                                         {"appendfsync", i == 2 ? "no" : "always"}}},
                           0);
  all.headline();
  EXPECT_EQ(all.verdict.find({Code::voters_differ})->subject, server_on(1));
  EXPECT_EQ(all.verdict.find({Code::voter_not_durable})->subject, server_on(2));
  EXPECT_EQ(all.codes(), "voter_not_durable voters_differ");
}

TEST(JudgeOfServers, a_voter_that_follows_nobody_is_found) {
  Judged all("redis://10.0.0.1");
  all.set_fields(server_on(1),
                 "quorum_state:leading\nquorum_self:10.0.0.1:6379\nquorum_complete:1\n"
                 "quorum_members:10.0.0.1:6379 10.0.0.2:6379\n");
  all.primary(server_on(1));
  all.headline();
  all.set_fields(server_on(2), "quorum_state:asking\nwrites_refusal:NOREPLICAS\n");
  all.primary(server_on(2));
  EXPECT_TRUE(all.headline().starts_with("Serving"));
  EXPECT_EQ(all.verdict.find({Code::former_primary})->subject, server_on(2));
}

TEST(JudgeOfServers, servers_without_sentinels_only_need_to_be_apart) {
  Judged all("redis://10.0.0.1");
  all.primary(server_on(1));
  EXPECT_EQ(all.headline(), kNotTheFirst);
  EXPECT_EQ(all.codes(), "");
  for (const auto& [replica, codes] :
       {std::pair("10.0.0.1:6380", "critical_machine"), {"10.0.0.2:6379", ""}}) {
    all.primary(server_on(1), {replica});
    all.replica(replica, server_on(1));
    all.headline();
    EXPECT_EQ(all.codes(), codes);
  }
}

TEST(JudgeOfCluster, a_replica_needs_links_to_the_primaries_that_elect_it) {
  const std::string others =
      "a 10.0.0.1:1@2 master - 0 0 1 connected 0-5000\n"
      "c 10.0.0.3:1@2 master - 0 0 3 connected 10001-16383\n"
      "d 10.0.0.4:1@2 slave a 0 0 1 connected\n"
      "e 10.0.0.4:2@2 slave b 0 0 2 connected\n"
      "f 10.0.0.4:3@2 slave c 0 0 3 connected\n";
  Judged all("redis+cluster://10.0.0.1:1");
  all.map("10.0.0.1:1", others + "b 10.0.0.2:1@2 master - 0 0 2 connected 5001-10000\n");
  for (int i = 1; i <= 3; ++i) {
    all.primary(fmt::format("10.0.0.{}:1", i));
    all.replica(fmt::format("10.0.0.4:{}", i), fmt::format("10.0.0.{}:1", i));
  }
  EXPECT_EQ(all.headline(), kAnyMachine);
  const std::string cut = others + "b 10.0.0.2:1@2 master,fail? - 0 0 2 connected 5001-10000\n";
  all.survey().on_report("10.0.0.4:1", {.known = read_cluster_nodes(cut)}, all.now());
  EXPECT_EQ(all.headline(),
            "Serving, but a link of 10.0.0.4:1 does not work, and 10.0.0.1 must not fail.");
}

TEST(JudgeOfCluster, voters_need_no_majority_of_the_primaries) {
  for (const bool has_voters : {false, true}) {
    Judged all("redis+cluster://10.0.0.1:6379");
    all.map(server_on(1),
            "a 10.0.0.1:6379@2 myself,master - 0 0 1 connected 0-16383\n"
            "b 10.0.0.2:6379@2 slave a 0 0 1 connected\n"
            "c 10.0.0.3:6379@2 slave a 0 0 1 connected\n");
    for (int i = 1; i <= 3 && has_voters; ++i)
      all.set_fields(server_on(i), fmt::format("quorum_state:x\nquorum_self:{:c}\n"
                                               "quorum_members:a b c\nquorum_complete:1\n",
                                               'a' + i - 1));
    all.primary(server_on(1));
    for (const int i : {2, 3}) all.replica(server_on(i), server_on(1));
    EXPECT_EQ(all.headline(), has_voters ? kAnyMachine : kNotTheFirst);
  }
}

TEST(JudgeOfCluster, a_replica_that_never_stands_is_no_successor) {
  Judged all("redis+cluster://10.0.0.1:1");
  all.map("10.0.0.1:1",
          "a 10.0.0.1:1@2 myself,master - 0 0 1 connected 0-5000\n"
          "b 10.0.0.2:1@2 master - 0 0 2 connected 5001-10000\n"
          "c 10.0.0.3:1@2 master - 0 0 3 connected 10001-16383\n"
          "d 10.0.0.4:1@2 slave,nofailover a 0 0 1 connected\n"
          "e 10.0.0.4:2@2 slave b 0 0 2 connected\n"
          "f 10.0.0.4:3@2 slave c 0 0 3 connected\n");
  for (int i = 1; i <= 3; ++i) {
    all.primary(fmt::format("10.0.0.{}:1", i));
    all.replica(fmt::format("10.0.0.4:{}", i), fmt::format("10.0.0.{}:1", i));
  }
  EXPECT_EQ(all.headline(), kNotTheFirst);
}

TEST(JudgeAtTheStart, a_primary_that_was_not_asked_yet_is_no_outage) {
  Judged all("redis://10.0.0.2");
  all.replica(server_on(2), server_on(1), false);
  EXPECT_EQ(all.headline(), "Looking for the servers.");
  EXPECT_TRUE(all.verdict.is_searching);
  all.silent(server_on(1));
  all.headline();
  EXPECT_EQ(all.verdict.level, Level::bad);
}

}  // namespace
}  // namespace banyan::operations
