#include "programs/banyan/doctor/advice.h"

#include <gtest/gtest.h>

#include <functional>

namespace banyan::doctor {
namespace {

using Rule = std::function<void(Advices&)>;

// The remedies that follow, a line each.
std::string remedies(const Rule& rule) {
  Advices found;
  rule(found);
  std::string text;
  for (const Advice& each : found) text += each.remedy + '\n';
  return text;
}

struct AdviceTest : testing::Test {
  Machine machine{.huge_pages = "always",
                  .connections_waiting_max = 4096,
                  .memory_bytes = 8ULL << 30,
                  .addresses = {"10.0.0.1"}};
  Node node{.address = {.host = "127.0.0.1", .port = 6379, .path = {}},
            .file = "/etc/banyan/banyan.conf",
            .service = "banyan",
            .is_local = true,
            .info = {{"banyan_version", "1"}, {"role", "master"}},
            .settings = {{"tcp-backlog", "511"},
                         {"maxclients", "10000"},
                         {"appendonly", "yes"},
                         {"appendfsync", "always"},
                         {"dir", "/data"},
                         {"disable-thp", "yes"}},
            .sync = 1ms};

  std::string of_machine() {
    return remedies([&](Advices& to) { advise_on_machine(machine, node, to); });
  }
  std::string of_node() {
    return remedies([&](Advices& to) { advise_on_node(machine, node, to); });
  }
};

TEST_F(AdviceTest, a_machine_in_order_needs_nothing) {
  EXPECT_EQ(of_machine(), "");
  EXPECT_EQ(of_node(), "");
}

TEST_F(AdviceTest, a_site_that_is_down_or_refused_is_a_problem_of_the_primary) {
  node.info["active_peer0"] = "name=fra,state=catching_up,lag_ms=5";
  node.info["active_peer1"] = "name=lon,state=indirect,lag_ms=0";
  EXPECT_EQ(of_node(), "");
  node.info["active_peer2"] = "name=sin,state=down,lag_ms=9000";
  node.info["active_peer3"] = "name=nyc,state=refused,lag_ms=9000";
  EXPECT_EQ(of_node(), node.cli() + " CONFIG GET active-peer\njournalctl -u banyan\n");
  node.info["role"] = "slave";
  EXPECT_EQ(of_node(), "");
}

TEST_F(AdviceTest, any_refusal_that_a_server_reports_is_a_problem_but_that_of_writes_on_a_replica) {
  node.info["writes_refusal"] = "NEWCODE of a later version";
  EXPECT_EQ(of_node(), "journalctl -u banyan\n");
  node.info["role"] = "slave";
  EXPECT_EQ(of_node(), "");
  node.info["reads_refusal"] = "CLUSTERDOWN The cluster is down";
  EXPECT_EQ(of_node(), "redis-cli --cluster check 127.0.0.1:6379\n");
}

TEST_F(AdviceTest, a_primary_of_an_earlier_version_is_judged_by_its_lease) {
  node.info["primary_lease_left_ms"] = "900";
  EXPECT_EQ(of_node(), "");
  node.info["primary_lease_left_ms"] = "0";
  EXPECT_TRUE(of_node().starts_with("banyan doctor SENTINEL:PORT"));
}

TEST_F(AdviceTest, another_server_in_the_place_of_a_service_is_taken_over_or_avoided) {
  const auto of_place = [&] {
    return remedies([&](Advices& to) { advise_on_address_conflict(node, to); });
  };
  node.info["config_file"] = node.file;
  EXPECT_EQ(of_place(), "");
  node.info["config_file"] = "/tmp/banyan.conf";
  EXPECT_EQ(of_place(),
            "port ...     # choose another port in /etc/banyan/banyan.conf, then run: systemctl "
            "restart banyan\n");
  node.info = {{"redis_mode", "standalone"}, {"config_file", "/etc/redis/redis.conf"}};
  EXPECT_EQ(of_place(), "banyan takeover /etc/redis/redis.conf\n");
  node.service.clear();  // a person asked for this one
  EXPECT_EQ(of_place(), "");
}

TEST_F(AdviceTest, the_kernel_is_set_up_for_the_server_that_runs) {
  machine.connections_waiting_max = 128;
  machine.overcommit = 2;
  node.settings["disable-thp"] = "no";
  EXPECT_EQ(of_machine(),
            "echo 'net.core.somaxconn = 511' >>/etc/sysctl.d/banyan.conf && sysctl --system\n"
            "echo 'vm.overcommit_memory = 1' >>/etc/sysctl.d/banyan.conf && sysctl --system\n"
            "disable-thp yes     # in /etc/banyan/banyan.conf, then restart it\n");
}

TEST_F(AdviceTest, only_a_server_that_forks_minds_huge_pages_and_overcommit) {
  EXPECT_EQ(of_machine(), "");
  node.info.erase("banyan_version");
  EXPECT_EQ(of_machine(),
            "echo 'vm.overcommit_memory = 1' >>/etc/sysctl.d/banyan.conf && sysctl --system\n"
            "echo madvise >/sys/kernel/mm/transparent_hugepage/enabled\n");
}

TEST_F(AdviceTest, means_that_are_too_small_are_named) {
  node.settings["maxmemory"] = std::to_string(9ULL << 30);
  node.settings["maxclients"] = "992";
  node.process = {.files_max = 1024, .swapped_bytes = 5000};
  node.sync = 12ms;
  EXPECT_EQ(of_machine(),
            "redis-cli -p 6379 CONFIG SET maxmemory 3072mb\n"
            "swapoff -a     # needs that much free memory; also disable swap in /etc/fstab\n"
            "systemctl edit banyan     # [Service] LimitNOFILE=10064\n"
            "redis-cli -p 6379 CONFIG SET appendfsync everysec     # or a faster disk for `dir`\n");
}

TEST_F(AdviceTest, a_server_without_password_must_not_be_public) {
  node.needs_login = false;
  node.settings["protected-mode"] = "no";
  node.settings["bind"] = "127.0.0.1 -::1";
  EXPECT_EQ(of_node(), "");
  node.settings["bind"] = "127.0.0.1 10.0.0.1";
  EXPECT_EQ(of_node(), "redis-cli -p 6379 CONFIG SET requirepass ...\n");
  node.settings["protected-mode"] = "yes";
  EXPECT_EQ(of_node(), "");
}

TEST_F(AdviceTest, one_replica_on_another_machine_is_enough) {
  node.info["connected_slaves"] = "2";
  node.info["slave0"] = "ip=10.0.0.1,port=6380,state=online,offset=1,lag=0";
  node.info["slave1"] = "ip=127.0.0.1,port=6381,state=online,offset=1,lag=0";
  EXPECT_NE(of_node(), "");
  node.info["slave1"] = "ip=10.0.0.2,port=6379,state=online,offset=1,lag=0";
  EXPECT_EQ(of_node(), "");
}

TEST_F(AdviceTest, a_relay_on_this_machine_is_no_replica) {
  node.info["connected_slaves"] = "1";
  node.info["slave0"] = "ip=127.0.0.1,port=0,state=online,offset=1,lag=0";
  EXPECT_EQ(of_node(), "");
}

TEST_F(AdviceTest, old_backups_are_named) {
  const auto problems = [&] {
    Advices found;
    advise_on_node(machine, node, found);
    std::string text;
    for (const Advice& each : found) text += each.problem + '\n';
    return text;
  };
  node.info["backup_age_seconds"] = "86400";
  node.info["backup_age_max_seconds"] = "93600";
  node.info["backup_log_age_seconds"] = "3";
  EXPECT_EQ(problems(), "");
  node.info["backup_log_age_seconds"] = "600";
  EXPECT_TRUE(problems().contains("the writes of the last 10 minutes have not been backed up"));
  EXPECT_FALSE(problems().contains("no full backup"));
  node.info["backup_age_seconds"] = "108000";
  EXPECT_TRUE(problems().contains("no full backup has been verified for 30 hours"));
}

std::string cluster_line(const std::string& id, const std::string& host,
                         const std::string& primary) {
  const bool leads = primary == "-";
  return id + " " + host + ":7000@17000 " + (leads ? "master " : "slave ") + primary +
         " 0 0 1 connected" + (leads ? " 0-5460\n" : "\n");
}

TEST_F(AdviceTest, a_cluster_survives_each_machine_or_it_is_said) {
  node.info["cluster_enabled"] = "1";
  node.info["cluster_state"] = "ok";
  for (int i = 0; i < 3; ++i) {
    const std::string id = "p" + std::to_string(i);
    node.cluster_nodes += cluster_line(id, "10.0.0." + std::to_string(i), "-");
    node.cluster_nodes += cluster_line("r" + id, "10.0.0." + std::to_string((i + 1) % 3), id);
  }
  EXPECT_EQ(of_node(), "");
  node.cluster_nodes = cluster_line("a", "h1", "-") + cluster_line("b", "h1", "-") +
                       cluster_line("c", "h2", "-") + cluster_line("d", "h2", "a") +
                       cluster_line("e", "h2", "b") + cluster_line("f", "h2", "c");
  Advices found;
  advise_on_node(machine, node, found);
  ASSERT_EQ(found.size(), 2);
  EXPECT_EQ(found[0].problem.substr(0, 26), "2 of 3 primaries run on h1");
  EXPECT_EQ(found[1].problem, "The slots of c have no replica on another machine.");
}

struct QuorumAdvice : testing::Test {
  const std::string all = "10.0.0.1:6379 10.0.0.2:6379 10.0.0.3:6379";
  std::vector<Voter> voters;
  Node node{.address = {.host = "10.0.0.1", .port = 6379, .path = {}}, .info = {{"run_id", "id1"}}};

  QuorumAdvice() {
    node.settings["repl-voters"] = all;
    for (const std::string number : {"1", "2", "3"})
      voters.push_back(
          {.name = "10.0.0." + number + ":6379",
           .address = {.host = "10.0.0." + number, .port = 6379, .path = {}},
           .info = {{"banyan_version", "1"}, {"run_id", "id" + number}, {"quorum_complete", "1"}},
           .settings = {{"repl-ack-mode", "quorum"},
                        {"repl-voters", all},
                        {"appendonly", "yes"},
                        {"appendfsync", "always"}}});
  }
  Advices found() const {
    Advices all_found;
    advise_on_quorum(node, voters, all_found);
    return all_found;
  }
  std::string corrected() const {
    return remedies([&](Advices& to) { advise_on_quorum(node, voters, to); });
  }
};

TEST_F(QuorumAdvice, three_voters_that_agree_need_nothing) {
  voters[1].settings["repl-voters"] = "10.0.0.3:6379 10.0.0.2:6379 10.0.0.1:6379";
  EXPECT_EQ(corrected(), "");
}

TEST_F(QuorumAdvice, tells_what_a_silent_voter_means) {
  voters[1].failure = "10.0.0.2:6379: Connection refused";
  ASSERT_EQ(found().size(), 1);
  EXPECT_EQ(found()[0].problem,
            "10.0.0.2:6379: Connection refused. 2 of 3 voters answer and 2 are required, so "
            "writes will be refused if one more fails.");
  EXPECT_EQ(corrected(), "systemctl restart banyan     # on the machine of 10.0.0.2:6379\n");
  voters[2].failure = "10.0.0.3:6379: NOAUTH Authentication required.";
  ASSERT_EQ(found().size(), 2);
  EXPECT_TRUE(found()[1].problem.ends_with(
      "1 of 3 voters answer and 2 are required, so writes are refused."));
  EXPECT_EQ(found()[1].remedy, "masterauth ...     # the password of 10.0.0.3:6379, on all voters");
}

TEST_F(QuorumAdvice, the_list_that_differs_is_corrected) {
  voters[2].settings["repl-voters"] = "10.0.0.2:6379 10.0.0.3:6379 10.0.0.4:6379";
  ASSERT_EQ(found().size(), 1);
  EXPECT_NE(found()[0].problem.find(
                "the list of 10.0.0.3:6379 lacks 10.0.0.1:6379, and has 10.0.0.4:6379."),
            std::string::npos)
      << found()[0].problem;
  EXPECT_EQ(corrected(), "repl-voters " + all +
                             "     # in the configuration of 10.0.0.3:6379, then restart it\n");
}

TEST_F(QuorumAdvice, a_voter_has_its_data_and_keeps_them) {
  voters[0].info["quorum_complete"] = "0";
  voters[1].settings["appendfsync"] = "everysec";
  voters[2].settings["repl-ack-mode"] = "async";
  EXPECT_EQ(corrected(),
            "redis-cli -h 10.0.0.1 -p 6379 INFO replication     # master_link_status must be up; "
            "if no voter leads, start all of them\n"
            "redis-cli -h 10.0.0.2 -p 6379 CONFIG SET appendonly yes appendfsync always\n"
            "repl-ack-mode quorum, repl-voters " +
                all + "     # in the configuration of 10.0.0.3:6379, then restart it\n");
}

TEST_F(QuorumAdvice, fewer_than_three_voters_survive_nothing) {
  voters.pop_back();
  for (Voter& voter : voters) voter.settings["repl-voters"] = "10.0.0.1:6379 10.0.0.2:6379";
  EXPECT_EQ(corrected(),
            "CONFIG SET repl-voters \"10.0.0.1:6379 10.0.0.2:6379 NEW:PORT\"     # on all voters, "
            "then CONFIG REWRITE\n");
  node.info["run_id"] = "another";
  ASSERT_EQ(found().size(), 2);
  EXPECT_EQ(found()[0].problem,
            "This server is not in its own repl-voters, so it does not confirm writes.");
}

TEST_F(QuorumAdvice, a_shard_with_two_voters_is_told_to_add_a_replica) {
  voters.pop_back();
  node.settings["repl-voters"] = "";
  for (Voter& voter : voters) voter.settings["repl-voters"] = "";
  EXPECT_EQ(corrected(), "CLUSTER REPLICATE ...     # on a new node, with the id of the primary\n");
}

TEST_F(AdviceTest, a_voter_is_not_told_to_sync_less) {
  node.sync = 12ms;
  node.settings["repl-ack-mode"] = "quorum";
  EXPECT_EQ(of_machine(), "redis-cli -p 6379 CONFIG SET dir ...     # on a faster disk\n");
}

TEST(SentinelAdvice, three_sentinels_on_three_machines_are_enough) {
  const Node sentinel{.address = {.host = "10.0.0.1", .port = 26379, .path = {}}};
  Watched watched{.primary = {{"name", "m"},
                              {"ip", "10.0.0.1"},
                              {"port", "6379"},
                              {"quorum", "2"},
                              {"num-slaves", "1"},
                              {"num-other-sentinels", "2"},
                              {"flags", "master"}},
                  .sentinels = {{{"ip", "10.0.0.2"}}, {{"ip", "10.0.0.3"}}}};
  const auto advise = [&](Advices& to) { advise_on_sentinel(sentinel, watched, to); };
  EXPECT_EQ(remedies(advise), "");
  watched.primary["quorum"] = "4";
  EXPECT_EQ(remedies(advise),
            "redis-cli -h 10.0.0.1 -p 26379 SENTINEL SET m quorum 2     # on each Sentinel\n");
  watched.primary["quorum"] = "2";
  watched.sentinels = {{{"ip", "10.0.0.1"}}, {{"ip", "10.0.0.1"}}};
  EXPECT_EQ(remedies(advise),
            "sentinel monitor m 10.0.0.1 6379 2     # in the sentinel.conf of one more machine\n");
}

}  // namespace
}  // namespace banyan::doctor
