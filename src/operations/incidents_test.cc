// Findings form incidents, and their remedies fit the state and the platform.
#include "operations/judged_for_test.h"
#include "operations/plan.h"
#include "operations/platform.h"

namespace banyan::operations {
namespace {

// Returns for example "node_down(no_successor critical_machine) disk_error()".
std::string outline_of(const Verdict& verdict) {
  std::vector<std::string> all;
  for (const Incident& incident : verdict.incidents) {
    std::vector<Bytes> codes;
    for (const Finding& each : std::span(incident.findings).subspan(1))
      if (codes.empty() || codes.back() != code_name(each.code))
        codes.push_back(code_name(each.code));
    all.push_back(fmt::format("{}({})", code_name(incident.cause().code), fmt::join(codes, " ")));
  }
  return fmt::format("{}", fmt::join(all, " "));
}

struct Incidents : JudgeOfGroup {
  void lose_second_machine() {
    change = [](const std::string&, Watch& its) {
      its.replicas[0].is_reached = false;
      for (Watched& each : its.sentinels) each.is_reached = !each.address.starts_with("10.0.0.2");
    };
    headline();
    for (const char* address : {"10.0.0.2:6379", "10.0.0.2:26379"}) all.silent(address);
  }
};

TEST_F(Incidents, a_dead_machine_is_one_incident_and_a_full_disk_elsewhere_another) {
  all.proxies = {{"10.0.0.1:6390", ProxyView::State::up},
                 {"10.0.0.2:6390", ProxyView::State::down}};
  lose_second_machine();
  EXPECT_TRUE(
      all.headline().starts_with("Serving, but the machine 10.0.0.2 does not answer, and "));
  const std::string machine = "machine_down(node_down proxy_down no_successor critical_machine)";
  EXPECT_EQ(outline_of(all.verdict), machine);
  all.set_fields(server_on(1), "aof_last_write_status:err\n");
  all.primary(server_on(1));
  EXPECT_EQ(all.headline(), "g: 10.0.0.1:6379 refuses writes.");
  EXPECT_EQ(outline_of(all.verdict),
            "disk_error(writes_refused) machine_down(node_down proxy_down no_successor)");
}

TEST_F(Incidents, a_machine_on_which_anything_answers_is_not_down) {
  lose_second_machine();
  all.survey().on_failure("10.0.0.2:26379", "NOAUTH Authentication required", all.now(), true);
  all.headline();
  EXPECT_EQ(all.verdict.find({Code::machine_down, Code::machine_unseen}), nullptr);
}

TEST_F(Incidents, a_node_that_never_answered_is_started_like_the_others) {
  all.set_fields(server_on(1), "config_file:/etc/banyan/banyan@6379.conf\n");
  change = [](const std::string&, Watch& its) {
    its.replicas.push_back({.address = "10.0.0.9:7001", .is_down = true});
  };
  headline();
  all.silent("10.0.0.9:7001");
  all.headline();
  EXPECT_EQ(all.verdict.find({Code::node_down})->remedy.lines,
            std::vector<std::string>{"ssh root@10.0.0.9 systemctl restart banyan@7001"});
  all.survey().on_machine("10.0.0.9:7001", "node1",
                          "shop-server-2.shop-pods.team.svc.cluster.local");
  all.headline();
  EXPECT_EQ(all.verdict.find({Code::node_down})->remedy.lines.back(),
            "kubectl -n team delete pod shop-server-2");
}

TEST_F(Incidents, what_a_server_says_cannot_become_a_command) {
  all.set_fields(server_on(1), "aof_last_write_status:err\n");
  headline();
  all.survey().on_report(server_on(1), {.settings = {{"dir", "/a'; id\n"}}}, 0);
  all.headline();
  EXPECT_EQ(shell_word("/a'; id\n"), R"('/a'\''; id?')");
  EXPECT_EQ(all.verdict.find({Code::disk_error})->remedy.lines[0],
            "ssh root@10.0.0.1 " + shell_word("df -h " + shell_word("/a'; id\n")));
}

TEST_F(Incidents, an_error_of_the_server_is_evidence_unless_it_is_about_the_login) {
  const auto after = [this](Bytes error) {
    headline();
    all.survey().on_failure(server_on(1), error, all.now(), true);
    all.headline();
    return all.codes();
  };
  EXPECT_EQ(after("AUTH: ERR max number of clients reached"), "clients_full");
  EXPECT_EQ(all.verdict.level, Level::bad);
  EXPECT_EQ(after("BUSY Redis is busy running a script"), "node_refuses");
  EXPECT_EQ(after("AUTH: WRONGPASS invalid"), "node_unseen? password_differs primary_unseen?");
  EXPECT_EQ(outline_of(all.verdict), "password_differs(node_unseen primary_unseen)");
  for (const Bytes error : {"NOPERM no", "AUTH: ERR invalid password"})
    EXPECT_EQ(after(error), "node_unseen? primary_unseen?");
  all.survey().on_failure(server_on(1), "CLIENT: BUSY Redis is busy running a script", all.now());
  all.headline();
  EXPECT_EQ(all.verdict.findings.at(0).remedy.lines.back(),
            "if redis-cli -h 10.0.0.1 -p 6379 SCRIPT KILL 2>&1 | grep UNKILLABLE; then "
            "redis-cli -h 10.0.0.1 -p 6379 SHUTDOWN NOSAVE NOW; fi");
}

TEST_F(Incidents, a_certificate_is_a_warning_and_then_the_cause_of_an_outage) {
  const auto with_days = [this](int days) {
    all.set_fields(server_on(1),
                   fmt::format("tls_server_cert_expires_in_seconds:{}\n", days * 86'400));
    return headline();
  };
  EXPECT_EQ(with_days(31), kAnyMachine);
  EXPECT_EQ(with_days(29),
            "Serving, but a certificate of 10.0.0.1:6379 expires soon; any one machine may fail.");
  EXPECT_EQ(all.verdict.level, Level::warn);
  with_days(0);
  all.survey().on_trial(server_on(1), "certificate verify failed");
  EXPECT_EQ(all.headline(), "10.0.0.1:6379 accepts no new connections.");
  EXPECT_EQ(outline_of(all.verdict), "certificate_expired(connections_fail)");
}

TEST_F(Incidents, a_password_that_only_the_primary_has_explains_the_differing_users) {
  replicas = 2;
  headline();
  const auto with_hashes = [this](std::array<const char*, 3> hashes) {
    for (int i = 0; const char* const hash : hashes)
      all.survey().on_report(server_on(++i),
                             {.users = {{"app", fmt::format("user app on #{}", hash)}}}, 0);
    all.headline();
    return outline_of(all.verdict);
  };
  EXPECT_EQ(with_hashes({"b1", "a1", "a1"}), "password_differs(users_differ critical_machine)");
  EXPECT_EQ(with_hashes({"b1", "b1", "a1"}), "users_differ(critical_machine)");
  EXPECT_EQ(with_hashes({"b1", "b1", "b1"}), "");
}

TEST_F(Incidents, a_missing_right_is_one_incident_with_the_links_that_it_breaks) {
  all.set_fields("10.0.0.3:26379", "link_error0:peer=10.0.0.1:6379,name=g,text=NOPERM no info\n");
  headline();
  all.survey().on_report(server_on(1), {.users = {{"node", "user node on +@all -info"}}}, 0);
  all.survey().on_report(server_on(2), {.users = {{"node", "user node on +@all"}}}, 0);
  all.headline();
  EXPECT_EQ(outline_of(all.verdict), "users_differ(link_failing critical_machine)");
}

TEST_F(Incidents, a_single_proxy_is_another_incident_than_a_setting_of_the_servers) {
  all.proxies = {{"10.0.0.0:6390", ProxyView::State::up}};
  change = [](const std::string&, Watch& its) { its.primary.quorum = 3; };
  headline();
  EXPECT_EQ(outline_of(all.verdict), "critical_machine() critical_machine()");
}

TEST_F(Incidents, a_second_primary_is_known_at_first_sight) {
  all.watch(sentinels, server_on(1), {server_on(2)});
  for (const int i : {1, 2}) all.primary(server_on(i));
  all.headline();
  const Finding* const rival = all.verdict.find({Code::two_primaries});
  ASSERT_NE(rival, nullptr) << all.codes();
  EXPECT_EQ(rival->remedy.lines.at(0), "redis-cli -h 10.0.0.2 -p 6379 REPLICAOF 10.0.0.1 6379");
  EXPECT_EQ(all.verdict.find({Code::sentinel_disagrees}), nullptr);
}

// The shard of 10.0.0.1 has had a failover before anybody asked its former primary 10.0.0.9.
struct IncidentsOfCluster : testing::Test {
  void SetUp() override {
    all.map(server_on(1), std::string(kNodes));
    for (const int i : {1, 2, 3}) all.primary(server_on(i));
    all.silent(server_on(9));
  }
  static constexpr Bytes kNodes =
      "a 10.0.0.1:6379@2 myself,master - 0 0 4 connected 0-5000\n"
      "b 10.0.0.2:6379@2 master - 0 0 2 connected 5001-10000\n"
      "c 10.0.0.3:6379@2 master - 0 0 3 connected 10001-16383\n"
      "d 10.0.0.9:6379@2 master,fail - 0 0 1 disconnected\n";
  Judged all{"redis+cluster://10.0.0.1:6379"};
};

TEST_F(IncidentsOfCluster, a_former_primary_explains_why_a_shard_has_no_replica) {
  all.headline();
  EXPECT_EQ(outline_of(all.verdict), "node_down(no_successor critical_machine)");
}

TEST_F(IncidentsOfCluster, searches_fail_at_a_primary_that_cannot_log_in) {
  all.set_fields(server_on(2), "acl_accepts_masterauth:0\n");
  all.primary(server_on(2));
  EXPECT_TRUE(all.headline().starts_with("Serving"));
  all.survey().on_report(server_on(2), {.has_indexes = true}, 0);
  EXPECT_EQ(all.headline(), "Searches that are sent to 10.0.0.2:6379 fail.");
}

TEST(Handover, is_no_outage_while_only_the_former_primary_has_been_asked) {
  Judged all("redis://10.0.0.1:6379");
  all.primary(server_on(1), {server_on(2)});
  all.replica(server_on(2), server_on(1));
  all.headline();
  all.replica(server_on(1), server_on(2));
  EXPECT_TRUE(all.headline().starts_with("Serving"));
  all.replica(server_on(2), server_on(1));  // so both are replicas after all
  EXPECT_EQ(all.headline(), "Group 1: no primary is available.");
}

TEST(Handover, is_no_outage_in_a_cluster_in_any_order_of_the_polls) {
  constexpr Bytes kOther = "c 10.0.0.3:6379@2 master - 0 0 2 connected 5001-16383\n";
  std::string order = "123";
  do {
    Judged all("redis+cluster://10.0.0.3:6379");
    all.map(server_on(3), fmt::format("a 10.0.0.1:6379@2 master - 0 0 1 connected 0-5000\n"
                                      "b 10.0.0.2:6379@2 slave a 0 0 1 connected\n{}",
                                      kOther));
    for (const int i : {1, 3}) all.primary(server_on(i));
    all.replica(server_on(2), server_on(1));
    all.headline();
    for (const char polled : order) {
      if (polled == '1') all.replica(server_on(1), server_on(2));
      if (polled == '2') all.primary(server_on(2));
      if (polled == '3')
        all.map(server_on(3), fmt::format("a 10.0.0.1:6379@2 slave b 0 0 3 connected\n"
                                          "b 10.0.0.2:6379@2 master - 0 0 3 connected 0-5000\n{}",
                                          kOther));
      const std::string headline = all.headline();
      EXPECT_TRUE(headline.starts_with("Serving")) << order << ", " << polled << ": " << headline;
    }
  } while (std::ranges::next_permutation(order).found);
}

TEST_F(Incidents, a_remedy_is_not_done_merely_because_its_node_fell_silent) {
  all.set_fields(server_on(2), "slave_priority:0\n");
  headline();
  const Plan plan = plan_remedy(all.survey(), "no_successor", server_on(1)).value();
  EXPECT_EQ(plan.commands(),
            std::vector<std::string>{"10.0.0.2:6379> CONFIG SET replica-priority 100"});
  EXPECT_EQ(plan.look(0, all.survey(), {}).state, Progress::State::running);
  all.set_fields(server_on(2), "");
  headline();
  EXPECT_EQ(plan.look(0, all.survey(), {}).state, Progress::State::done);
  all.silent(server_on(1));
  all.headline();
  EXPECT_EQ(plan.look(0, all.survey(), {}).state, Progress::State::running);
}

TEST_F(Incidents, promoting_a_replica_that_lacks_the_data_needs_consent) {
  for (const auto& [keys, is_loss] : {std::pair(0, true), {400, true}, {990, false}}) {
    all.set_fields(server_on(1), "db0:keys=1000,expires=0\n");
    all.set_fields(server_on(2), keys == 0 ? "" : fmt::format("db0:keys={},expires=0\n", keys));
    change = nullptr;
    headline();
    all.watch(sentinels, server_on(1), {server_on(2)},
              [](const std::string&, Watch& its) { its.primary.is_down = true; });
    all.silent(server_on(1));
    all.replica(server_on(2), server_on(1), false);
    all.headline();
    const Finding* const outage = all.verdict.find({Code::no_primary});
    ASSERT_NE(outage, nullptr) << all.codes();
    EXPECT_EQ(outage->remedy.loss.has_value(), is_loss) << keys;
    EXPECT_EQ(outage->remedy.advice.contains("gives up the data"), is_loss) << keys;
  }
}

TEST(Remedies, do_not_move_a_primary_in_a_circle) {
  Judged all("redis+cluster://10.0.0.1:6379");
  all.map(server_on(1),
          "a 10.0.0.1:6379@2 myself,master - 0 0 1 connected 0-5000\n"
          "b 10.0.0.2:6379@2 master - 0 0 2 connected 5001-16383\n"
          "c 10.0.0.3:6379@2 slave a 0 0 1 connected\n"
          "d 10.0.0.4:6379@2 slave b 0 0 2 connected\n");
  for (const int i : {1, 2}) {
    all.primary(server_on(i), {server_on(i + 2)});
    all.replica(server_on(i + 2), server_on(i));
  }
  all.headline();
  const Finding* const risk = all.verdict.find({Code::critical_machine});
  ASSERT_NE(risk, nullptr);
  EXPECT_TRUE(risk->remedy.text().starts_with("Run at least three shards")) << risk->remedy.text();
}

TEST(Remedies, believe_a_replica_rather_than_the_gossip_about_it) {
  Judged all("redis+cluster://10.0.0.1:6379");
  const std::string list =
      "a 10.0.0.1:6379@2 myself,master - 0 0 1 connected 0-16383\n"
      "b 10.0.0.2:6379@2 slave a 0 0 1 connected\n";
  all.map(server_on(1), list);
  all.primary(server_on(1), {server_on(2)});
  all.replica(server_on(2), server_on(1));
  all.survey().on_report(server_on(2), {.settings = {{"cluster-replica-no-failover", "yes"}}}, 0);
  all.map(server_on(1), list);
  all.headline();
  EXPECT_TRUE(all.has_problem("has cluster-replica-no-failover set")) << all.codes();
}

TEST(HeadlineOfCluster, says_how_many_slots_are_not_served) {
  const auto with = [](const std::string& fields, const Report& report) {
    Judged all("redis+cluster://10.0.0.1:6379");
    all.map(server_on(1),
            "a 10.0.0.1:6379@2 myself,master - 0 0 1 connected 0-5000\n"
            "b 10.0.0.2:6379@2 master - 0 0 2 connected 5001-16000\n"
            "c 10.0.0.3:6379@2 master,fail - 0 0 3 connected 16001-16383\n");
    all.set_fields(server_on(1), fields);
    for (const int i : {1, 2}) {
      all.primary(server_on(i));
      all.survey().on_report(server_on(i), report, 0);
    }
    all.silent(server_on(3));
    return all.headline();
  };
  EXPECT_EQ(with("", {}), "383 of 16384 slots are not served. 10.0.0.3:6379 is down.");
  EXPECT_TRUE(
      with("writes_refusal:OOM full\n", {})
          .starts_with("383 of 16384 slots are not served, and 5001 more take no writes. "));
  EXPECT_EQ(with("", {.settings = {{"cluster-require-full-coverage", "yes"}}}),
            "No slot is served. 10.0.0.3:6379 is down.");
}

}  // namespace
}  // namespace banyan::operations
