#include "proxy_settings/nutcracker_file.h"

#include <fmt/core.h>
#include <gtest/gtest.h>

namespace banyan::proxy {
namespace {

// A file with one pool, of one server unless others are given.
std::string file(Bytes keys, Bytes servers = "   - 10.0.0.1:6379:1\n") {
  return fmt::format("alpha:\n  listen: 127.0.0.1:22121\n  redis: true\n{}  servers:\n{}", keys,
                     servers);
}

Settings parsed(Bytes text) {
  auto settings = read_nutcracker_file(text);
  EXPECT_TRUE(settings) << text << settings.error().describe();
  if (settings) return *std::move(settings);
  Settings empty;
  empty.pools.emplace_back();
  return empty;
}

std::string refusal(Bytes text) {
  const auto settings = read_nutcracker_file(text);
  return settings ? "accepted" : settings.error().describe();
}

std::string names(const Pool& pool) {
  std::string out;
  for (const topology::Member& member : pool.members)
    out += fmt::format("{}*{} ", member.name, member.weight);
  return out;
}

TEST(NutcrackerFile, has_defaults) {
  const Settings settings = parsed(file(""));
  ASSERT_EQ(settings.pools.size(), 1);
  const Pool& pool = settings.pools[0];
  EXPECT_EQ(pool.name, "alpha");
  EXPECT_EQ(pool.listen.to_string(), "127.0.0.1:22121");
  EXPECT_EQ(pool.scheme, "ketama:fnv1a_64");
  EXPECT_EQ(pool.backlog, 512);
  EXPECT_EQ(pool.timeout, 0s);
  EXPECT_FALSE(pool.has_outcome_codes || pool.connects_early);
  EXPECT_TRUE(pool.keeps_alive);
  EXPECT_EQ(pool.servers.ejection.failures, 0);
  const Pool ejecting = parsed(file("  auto_eject_hosts: true\n")).pools[0];
  EXPECT_EQ(ejecting.servers.ejection.failures, 2);
  EXPECT_EQ(ejecting.servers.ejection.pause, 30s);
  EXPECT_EQ(pool.password, "");
  EXPECT_EQ(pool.servers.login.database, 0);
  EXPECT_EQ(settings.workers, 1);
  EXPECT_TRUE(settings.warnings.empty());
}

TEST(NutcrackerFile, has_all_keys_of_twemproxy) {
  const Settings settings = parsed(
      file("  hash: murmur\n  hash_tag: \"{}\"\n  distribution: modula\n  timeout: 400\n"
           "  backlog: 1024\n  client_connections: 7\n  tcpkeepalive: false\n  redis_auth: s3cret\n"
           "  outcome_codes: true\n"
           "  preconnect: true\n  auto_eject_hosts: true\n  server_connections: 4\n"
           "  server_retry_timeout: 2000\n  server_failure_limit: 3\n"));
  const Pool& pool = settings.pools[0];
  EXPECT_EQ(pool.scheme, "modula:murmur:{}");
  EXPECT_EQ(pool.timeout, 400ms);
  EXPECT_EQ(pool.backlog, 1024);
  EXPECT_TRUE(pool.has_outcome_codes && pool.connects_early);
  EXPECT_FALSE(pool.keeps_alive);
  EXPECT_EQ(pool.password, "s3cret");
  EXPECT_EQ(pool.servers.login.password, "s3cret");
  EXPECT_EQ(pool.servers.ejection.pause, 2s);
  EXPECT_EQ(pool.servers.ejection.failures, 3);
  EXPECT_EQ(parsed(file("  distribution: random\n")).pools[0].scheme, "random");
}

TEST(NutcrackerFile, names_and_sorts_servers_as_twemproxy_does) {
  const Pool pool = parsed(file("",
                                "   - 10.0.0.10:6379:1\n   - 10.0.0.2:06380:3\n   - db:11211:1\n"
                                "   - /run/r.sock:2\n   - ::1:6379:1 b\n   - '[::2]:6379:1 a'\n"))
                        .pools[0];
  EXPECT_EQ(names(pool), "a*1 b*1 db*1 /run/r.sock:*2 10.0.0.10:6379*1 10.0.0.2:06380*3 ");
  std::string addresses;
  for (const auto& origin : pool.servers.origins) addresses += origin.servers[0].to_string() + " ";
  EXPECT_EQ(addresses,
            "[::2]:6379 [::1]:6379 db:11211 /run/r.sock:0 10.0.0.10:6379 10.0.0.2:6380 ");
}

TEST(NutcrackerFile, places_keys_by_the_names) {
  const std::string servers = "   - 10.0.0.1:6379:1 long_name\n   - 10.0.0.2:6379:2 b\n";
  const Pool pool = parsed(file("  distribution: modula\n", servers)).pools[0];
  const topology::Members members = {{"b", 2}, {"long_name", 1}};
  const auto same = topology::Placement::modula(topology::Hash::fnv1a_64, members);
  for (int i = 0; i < 100; ++i)
    EXPECT_EQ(pool.servers.placement->member_of(std::to_string(i)),
              same.member_of(std::to_string(i)));
}

TEST(NutcrackerFile, sorts_pools) {
  std::string text;
  for (const char* name : {"long", "b", "a"})
    text += fmt::format("{}:\n  listen: /tmp/{} 0660\n  redis: true\n  servers:\n  - h:1:1\n", name,
                        name);
  const Settings settings = parsed(text);
  EXPECT_EQ(settings.pools[0].name + settings.pools[1].name + settings.pools[2].name, "ablong");
  EXPECT_EQ(settings.pools[0].listen.path, "/tmp/a");
  EXPECT_EQ(settings.pools[0].unix_permissions, 0660);
}

TEST(NutcrackerFile, ignores_redis_db_where_twemproxy_does) {
  const auto database = [](const Settings& settings) {
    return settings.pools[0].servers.login.database;
  };
  EXPECT_EQ(database(parsed(file("  redis_db: 3\n"))), 3);
  const Settings with_password = parsed(file("  redis_db: 3\n  redis_auth: x\n"));
  EXPECT_EQ(database(with_password), 0);
  ASSERT_EQ(with_password.warnings.size(), 1);
  EXPECT_NE(with_password.warnings[0].find("`database: 3`"), std::string::npos);
  EXPECT_EQ(database(parsed(file("  redis_db: 3\n", "   - /s:1\n"))), 0);
  EXPECT_NE(refusal(file("  redis_db: 3\n", "   - /s:1\n   - h:1:1\n")).find("two pools"),
            std::string::npos);
  EXPECT_EQ(database(parsed(file("  database: 3\n  redis_auth: x\n"))), 3);
  EXPECT_EQ(database(parsed(file("  database: 3\n", "   - /s:1\n   - h:1:1\n"))), 3);
  EXPECT_EQ(refusal(file("  database: 3\n  redis_db: 3\n")),
            "line 1: pool 'alpha': database: this key cannot be used together with redis_db");
}

TEST(NutcrackerFile, bounds_the_lag_of_replicas_as_it_says) {
  const std::string group = "  sentinels:\n   - s1:26379\n", servers = "   - users:1\n";
  const auto lag_of = [&](const std::string& keys) {
    return parsed(file(group + keys, servers)).pools[0].servers.lag_max;
  };
  EXPECT_EQ(lag_of(""), 0ms);
  EXPECT_EQ(lag_of("  max_lag: 300\n  reads: replica\n"), 300ms);
  EXPECT_EQ(lag_of("  reads: replica\n  max_lag: 0\n"), 0ms);
  EXPECT_EQ(refusal(file(group + "  max_lag: 300\n", servers)),
            "line 1: pool 'alpha': max_lag: this key needs `reads` set to replica, prefer-replica "
            "or nearest");
}

TEST(NutcrackerFile, may_name_groups_of_sentinels) {
  const Pool pool = parsed(file("  sentinels:\n   - s1:26379\n   - '[::1]:26379'\n  zone: a\n"
                                "  sentinel_auth: pw\n  reads: nearest\n",
                                "   - orders:1 10.0.0.1:6379\n   - users:2\n"))
                        .pools[0];
  EXPECT_EQ(names(pool), "users*2 10.0.0.1:6379*1 ");
  EXPECT_EQ(pool.servers.origins[1].sentinel_group, "orders");
  EXPECT_EQ(pool.servers.origins[1].servers.size(), 2);
  EXPECT_EQ(pool.servers.origins[1].servers[1].to_string(), "[::1]:26379");
  EXPECT_EQ(pool.servers.sentinel_login.password, "pw");
  EXPECT_EQ(pool.reads, client::ReadFrom::nearest);
  EXPECT_EQ(pool.servers.lag_max, 1s);
  EXPECT_TRUE(pool.servers.login.asks_for_zone);
  EXPECT_EQ(
      refusal(file("  sentinels:\n   - s1:26379\n")),
      "line 7: servers: '10.0.0.1:6379:1' is not group:weight [name], which `sentinels` requires");
}

TEST(NutcrackerFile, may_name_a_cluster) {
  const std::string text =
      "workers: 4\nc:\n  listen: :::1\n  redis: true\n  cluster:\n   - a:1\n   - b:2\n";
  const Settings settings = parsed(text);
  EXPECT_EQ(settings.workers, 4);
  EXPECT_TRUE(settings.pools[0].servers.is_cluster);
  EXPECT_EQ(settings.pools[0].servers.origins[0].servers.size(), 2);
  EXPECT_EQ(refusal(text + "  hash: md5\n"),
            "line 2: pool 'c': hash: this key cannot be used with a cluster");
}

TEST(NutcrackerFile, refuses_with_line_and_key) {
  const std::pair<std::string, Bytes> cases[] = {
      {"", "the file is empty"},
      {"# only this\n", "the file is empty"},
      {"workers: 2\n", "there are no pools"},
      {"workers: 0\n", "line 1: workers: a number from 1 to 1024 is needed"},
      {"x: 2\n", "line 1: x: expected the keys of a pool on the following lines, not a value"},
      {"- a\n", "line 1: a list is not allowed here"},
      {",", "line 1: a value is missing; the texts ~ and null need quotes"},
      {"---\n" + file(""),
       "line 1: '---' and '...' are not allowed; the file must be a single document"},
      {file("") + "...\n",
       "line 6: '---' and '...' are not allowed; the file must be a single document"},
      {"%YAML 1.1\n", "line 1: YAML directives are not allowed"},
      {file("  hash: m\x04\n"), "line 4: the line contains a control character"},
      {file("  hash: []\n"),
       "line 4: lists and maps in brackets are not allowed; quote a text that begins with '[' or "
       "'{'"},
      {file("  hash_tag: {}\n"),
       "line 4: lists and maps in brackets are not allowed; quote a text that begins with '[' or "
       "'{'"},
      {file("  hash: &a md5\n"),
       "line 4: YAML anchors are not allowed; quote a text that begins with '&'"},
      {file("  hash: !!str md5\n"),
       "line 4: YAML tags are not allowed; quote a text that begins with '!'"},
      {file("  hash:\n"), "line 4: hash: a value is missing; the texts ~ and null need quotes"},
      {file("  hash: ''\n"), "line 4: a value is empty"},
      {file("  hash:\n    a: b\n"), "line 5: expected a text, not further keys"},
      {file("  hash:\n   - md5\n"), "line 4: hash: expected a single value, not a list"},
      {file("  hash: md5\n  hash: md5\n"), "line 5: hash: this key is given twice"},
      {file("  hash: slot\n"), "line 4: hash: unknown hash function 'slot'"},
      {file("  hush: md5\n"), "line 4: hush: no such key"},
      {file("  distribution: Ketama\n"),
       "line 4: distribution: 'Ketama' is not ketama, modula or random"},
      {file("  hash_tag: a\n"), "line 4: hash_tag: two characters are needed, for example \"{}\""},
      {file("  timeout: -1\n"), "line 4: timeout: '-1' is not a number from 0 to 2147483647"},
      {file("  preconnect: yes\n"), "line 4: preconnect: 'yes' is neither true nor false"},
      {file("  server_connections: 0\n"), "line 4: server_connections: the value cannot be 0"},
      {file("  reads: replica\n"),
       "line 1: pool 'alpha': reads: this key needs `sentinels` or `cluster`, from which the proxy "
       "learns the replicas"},
      {file("", "   - a:1\n"),
       "line 5: servers: 'a:1' is not host:port:weight [name] or /path:weight [name]"},
      {file("", "   - a:0:1\n"), "line 5: servers: a port is a number from 1 to 65535"},
      {file("", "   - a:1:0\n"), "line 5: servers: a weight must be a number of at least 1"},
      {file("", "   - a:1:1  b\n"),
       "line 5: servers: 'a:1:1  b' is not host:port:weight [name] or /path:weight [name]"},
      {file("", "   - a:1:1 x\n   - b:1:1 x\n"),
       "line 1: pool 'alpha': servers: two servers have the name 'x'"},
      {file("") + file(""), "line 6: pool 'alpha': there are two pools of this name"},
      {file("") + "b" + file(""),
       "line 6: pool 'balpha': listen: pool 'alpha' already uses this address"},
      {"a:\n  redis: true\n", "line 1: pool 'a': listen: this key is required"},
      {"a:\n  listen: h:1\n  redis: true\n", "line 1: pool 'a': there are no servers"},
      {"a:\n  listen: h:1\n  servers:\n  - h:1:1\n",
       "line 1: pool 'a': redis: this key must be true; pools for memcached are not supported"},
      {"a:\n  listen: /s 0800\n", "line 2: listen: '0800' is not a file mode from 0 to 0777"},
      {"a:\n  listen: 22121\n", "line 2: listen: '22121' is not host:port"},
  };
  for (const auto& [text, why] : cases) EXPECT_EQ(refusal(text), why) << text;
}

TEST(NutcrackerFile, never_repeats_a_password) {
  for (const Bytes value : {"[s3cret]", "{s3cret}", "s3cret: x", "@s3cret", "*s3cret", "'s3cret"})
    EXPECT_EQ(refusal(file(fmt::format("  redis_auth: {}\n", value))).find("s3cret"), Bytes::npos);
}

}  // namespace
}  // namespace banyan::proxy
