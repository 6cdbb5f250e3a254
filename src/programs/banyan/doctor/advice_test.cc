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
    return remedies([&](Advices& to) { advise_on_node(node, to); });
  }
};

TEST_F(AdviceTest, a_machine_in_order_needs_nothing) {
  EXPECT_EQ(of_machine(), "");
  EXPECT_EQ(of_node(), "");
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

TEST_F(AdviceTest, a_voter_is_not_told_to_sync_less) {
  node.sync = 12ms;
  node.settings["repl-ack-mode"] = "quorum";
  EXPECT_EQ(of_machine(), "redis-cli -p 6379 CONFIG SET dir ...     # on a faster disk\n");
}

}  // namespace
}  // namespace banyan::doctor
