// Descriptions as people write them, and the files that are made of them.
#include <fmt/format.h>
#include <gtest/gtest.h>

#include "base/text_file.h"
#include "config/memory_files.h"
#include "deploy/accounts.h"
#include "deploy/configuration.h"
#include "deploy/reading.h"
#include "deploy/settings.h"
#include "deploy/yaml/yaml.h"

namespace banyan::deploy {
namespace {

constexpr Bytes kStart = "name: shop\nmachines: [a, b, c]\n";

Result<Description> described(Bytes text) {
  TRY(const Tree tree, read_yaml(text));
  return read_description(tree, Platform::machines);
}

Description with(Bytes more) {
  Result<Description> description = described(fmt::format("{}{}", kStart, more));
  EXPECT_TRUE(description) << description.error().describe();
  return description.value_or(Description());
}

std::string file_of(const Description& description, std::size_t member) {
  const std::vector<Member> members = place_members(description);
  return described_file(description, members, members.at(member), {.password_file = "/p"});
}

TEST(Description, has_safe_defaults) {
  const std::string group = file_of(with(""), 0);
  for (const Bytes line : {"\nprimary-lease 1000\n", "\nappendonly yes\n", "\nmaxmemory-auto yes\n",
                           "\nmasterauth-file /p\n", "\nreplica-announce-ip a\n"})
    EXPECT_TRUE(group.contains(line)) << line;
  EXPECT_FALSE(group.contains("replicaof"));
  const std::string quorum = file_of(with("durability: quorum\nmemory: 1 GiB\n"), 1);
  for (const Bytes line : {"\nrepl-voters a:7000 b:7000 c:7000\n", "\nappendfsync always\n",
                           "\nmaxmemory 1073741824\n"})
    EXPECT_TRUE(quorum.contains(line)) << line;
  EXPECT_FALSE(quorum.contains("primary-lease"));
}

TEST(Description, takes_settings_as_yaml_has_them) {
  const std::string file = file_of(with("settings:\n  appendonly: false\n  save: 900 1 60 5\n  "
                                        "slave-lazy-flush: yes\n  hz: 9999\n"
                                        "  notify-keyspace-events: ''\n"),
                                   0);
  for (const Bytes line :
       {"\nappendonly no\n", "\nsave \"900 1 60 5\"\n", "\nreplica-lazy-flush yes\n", "\nhz 500\n",
        "\nnotify-keyspace-events \"\"\n"})
    EXPECT_TRUE(file.contains(line)) << line << file;
}

TEST(Description, is_read_as_editors_save_it) {
  std::string wide = "\xff\xfe";
  for (const char c : kStart) wide.append({c, '\0'});
  for (const std::string& text :
       {wide, "\xef\xbb\xbf" + std::string(kStart), "---\n" + std::string(kStart) + "...\n",
        std::string("name: shop\r\nmachines:\r\n- a\r\n- b # “mine”\r\n\t\r\n- c\r\n---\r\n"),
        std::string("name: shop\rmachines: [a, b, c]\r"),
        std::string(R"({"name": "shop", "machines": ["a", "B", {"host": "c"}]})")}) {
    const Result<Description> description = described(text);
    ASSERT_TRUE(description) << text << description.error().describe();
    EXPECT_EQ(file_of(*description, 1), file_of(with(""), 1)) << text;
  }
}

TEST(Description, names_the_line_and_the_cause_of_a_mistake) {
  const std::pair<Bytes, Bytes> cases[] = {
      {"shard: 3", "line 3: shard: there is no such key. Did you mean shards?"},
      {"replicas: 3", "line 3: replicas: there is no such key. The keys are mode,"},
      {"shards: 3", "line 3: shards: this needs 'mode: cluster'"},
      {"mode: Cluster", "line 3: mode: 'Cluster' is not group or cluster"},
      {"copies: three", "line 3: copies: 'three' is not a number from 1 to 9"},
      {"copies: 4", "line 3: copies: 4 copies need 4 machines, but 3 are listed"},
      {"durability: quorum\ncopies: 2", "line 4: copies: 'durability: quorum' needs an odd"},
      {"memory: 512", "line 3: memory: '512' is not an amount"},
      {"memory:", "line 3: memory: the value is missing"},
      {"name: again", "line 3: name: this key already appears in line 1"},
      {"settings:\n\ttimeout: 5", "line 4: the line is indented with a tab"},
      {"settings:\n  timeout 5", "line 3: settings: expected lines of the form 'name: value'"},
      {"settings:\n  timeout: soon", "line 4: settings.timeout: argument couldn't be parsed"},
      {"settings:\n  maxmemory: 1gb", "line 4: settings.maxmemory: use the key 'memory'"},
      {"settings:\n  requirepass: secret", "line 4: settings.requirepass: passwords are not"},
      {"settings:\n  tmeout: 5", "line 4: settings.tmeout: there is no such setting. Did you mean"},
      {"users:\n  app: +gett", "line 4: users.app: Error in ACL SETUSER modifier '+gett'"},
      {"users:\n  app: ~* >secret", "line 4: users.app: the rules may not set or remove passwords"},
      {"users:\n  app: &news +@all", "line 4: a value that begins with & needs quotes"},
      {"users:\n  banyan: +get", "line 4: users.banyan: this name is reserved"},
      {"backup:\n  to: /b\n  schedule: “0 3 * * *”", "line 5: the line contains a curly quote"},
      {"backup: {to: /b, schedule: 3 30 * * *}",
       "line 3: backup.schedule: '30' is not a valid hour"},
      {"backup: {to: /b, schedule: 0 0 30 2 *}",
       "line 3: backup.schedule: the schedule matches no"},
      {"backup: {to: /b, keep: 6m}", "line 3: backup.keep: '6m' is ambiguous. Write 6min"},
      {"backup: {to: /b, keep: 1y6m}", "line 3: backup.keep: '1y6m' is ambiguous. Write 1y6min"},
      {"backup: {to: /b, keep: 6}", "line 3: backup.keep: '6' is not a period"},
      {"backup: {to: 's3://'}", "line 3: backup.to: the name of a bucket"},
      {"backup: {to: 's3://b', endpoint: store}", "line 3: backup.endpoint: https://host"},
      {"settings: {min-replicas-to-write: 3}", "line 3: settings.min-replicas-to-write: a primary"},
      {"mode: cluster\nbalance: load\nsettings: {cluster-slot-stats-enabled: no}",
       "line 5: settings.cluster-slot-stats-enabled: 'balance' needs"},
      {"settings: {primary-max-lag: 100}", "line 3: settings.primary-max-lag: argument must be 0"},
      {"backup:\n  to: b", "line 4: backup.to: s3://bucket/prefix or the absolute path"},
      {"backup:\nto: /b", "line 4: to: there is no such key"},
      {"tls: {cert: /c, key: /k}", "line 3: tls.ca: this key is required"},
      {"proxies: 1\nproxyPort: 6999", "line 4: proxyPort: port 7000 is also needed for 'port'"},
      {"mode:\xc2\xa0group", "line 3: the line contains a no-break space"},
      {"mode: group\n  copies: 3", "line 4: this is not YAML"},
      {"---\nname: other", "line 4: a second document begins here"}};
  for (const auto& [more, start] : cases) {
    const Result<Description> refused = described(fmt::format("{}{}\n", kStart, more));
    ASSERT_FALSE(refused) << more;
    EXPECT_TRUE(refused.error().text().starts_with(start)) << refused.error().text();
    EXPECT_FALSE(refused.error().text().contains("secret"));
  }
  for (const Bytes keep : {"6mo", "6min", "90min", "2 weeks", "1h30m"})
    EXPECT_TRUE(described(fmt::format("{}backup: {{to: /b, keep: {}}}\n", kStart, keep))) << keep;
  EXPECT_TRUE(described("name: a\nmachines: [a:7000]\n").error().text().contains("key 'port'"));
  EXPECT_TRUE(described("name: a\nmachines: [a, b, A]\n").error().text().contains("listed twice"));
  EXPECT_EQ(described("# nothing\n").error().text(), "the file is empty.");
}

TEST(Placement, spreads_copies_over_zones_and_moves_none_for_a_new_shard) {
  const auto placed = [](int shards) {
    return place_members(*described(fmt::format(
        "name: a\nmode: cluster\nshards: {}\ncopies: 2\nmachines: [{{host: a1, zone: a}}, "
        "{{host: a2, zone: a}}, {{host: b1, zone: b}}, {{host: b2, zone: b}}]\n",
        shards)));
  };
  const std::vector<Member> three = placed(3), four = placed(4);
  for (std::size_t i = 0; i < three.size(); ++i) EXPECT_EQ(three[i].name, four[i].name);
  for (std::size_t i = 0; i < four.size(); i += 2) EXPECT_NE(four[i].zone, four[i + 1].zone);
  for (const char* host : {"a1", "a2", "b1", "b2"})
    EXPECT_EQ(std::ranges::count(four, host, &Member::host), 2);
}

TEST(Placement, only_adds_or_only_removes_servers_for_other_copies) {
  Description description = *described("name: a\nmode: cluster\nmachines: [a, b, c, d]\n");
  const auto hosts = [&](int copies) {
    description.copies = copies;
    std::string all;
    for (const Member& member : place_members(description)) all += member.host;
    return all;
  };
  // Deployments without a recorded placement depend on these two.
  EXPECT_EQ(hosts(2), "abcdab");
  EXPECT_EQ(hosts(3), "abcdabcda");
  description.placement = {{0, 1}, {2, 3}, {0, 1}};
  EXPECT_EQ(hosts(2), "abcdab");
  EXPECT_EQ(hosts(3), "abccdaabd");
  EXPECT_EQ(hosts(1), "acb");
}

TEST(Account, has_the_same_rights_however_they_are_written) {
  const Account account{{"app", {"allkeys", "+get", "+@read", "+sentinel|master"}}, {}};
  const auto matches = [&](Bytes rules) {
    return has_rights_of(account, fmt::format("user app {} +sentinel|master", rules), false);
  };
  EXPECT_TRUE(matches("on sanitize-payload #00 ~* resetchannels -@all +get +@read"));
  for (const Bytes rules : {"off ~* +get +@read", "on nopass ~* +get +@read", "on ~* +@all",
                            "on ~* &* +get +@read", "on ~* +get +@read (~* +set)",
                            "on ~* +get +@read +sentinel|reset", "on ~* +get +@read +unknown"})
    EXPECT_FALSE(matches(rules)) << rules;
}

TEST(OwnFile, takes_a_memory_limit_only_if_that_evicts_no_more) {
  const auto after = [](Bytes before, Bytes next) {
    config::MemoryFiles files;
    for (const Bytes keys : {before, next}) {
      files.contents["/described"] = file_of(with(keys), 0);
      EXPECT_TRUE(prepare_own_file(files, "/described", "/own"));
    }
    return values_of(settings_in(files.contents["/own"]));
  };
  EXPECT_EQ(after("memory: 1gb", "memory: 2gb")["maxmemory"], "2147483648");
  EXPECT_EQ(after("memory: 2gb", "memory: 1gb")["maxmemory"], "2147483648");
  EXPECT_EQ(after("", "memory: 1gb")["maxmemory"], "");
  SettingValues derived = after("memory: 2gb", "");
  EXPECT_EQ(derived["maxmemory-auto"], "");
  EXPECT_TRUE(derived["described-settings"].contains("maxmemory,"));
  constexpr Bytes kCache = "settings: {maxmemory-policy: allkeys-lru}";
  EXPECT_EQ(after("", kCache)["maxmemory-policy"], "");
  EXPECT_EQ(after(kCache, "")["maxmemory-policy"], "");
}

TEST(OwnFile, does_not_enter_quorum_mode_without_voters) {
  config::MemoryFiles files;
  files.contents["/described"] = "port 1\n";
  ASSERT_TRUE(prepare_own_file(files, "/described", "/own"));
  files.contents["/described"] = "port 1\nrepl-ack-mode quorum\nrepl-voters a:1 b:1 c:1\n";
  ASSERT_TRUE(prepare_own_file(files, "/described", "/own"));
  EXPECT_FALSE(files.contents["/own"].contains("repl-"));
}

TEST(OwnFile, keeps_the_state_and_added_settings_when_the_description_changes) {
  config::MemoryFiles files;
  files.contents["/described"] = "port 1\ntimeout 5\nrepl-voters a:1\ndescribed-settings timeout\n";
  ASSERT_TRUE(prepare_own_file(files, "/described", "/own"));
  EXPECT_TRUE(files.contents["/own"].ends_with(files.contents["/described"]));
  const std::string rewritten = files.contents["/own"] += "replicaof b 1\nhz 20\nsentinel myid 7\n";
  ASSERT_TRUE(prepare_own_file(files, "/described", "/own"));
  EXPECT_EQ(files.contents["/own"], rewritten);

  files.contents["/described"] = "port 2\nrepl-voters a:1 b:1\n";
  ASSERT_TRUE(prepare_own_file(files, "/described", "/own"));
  const std::string& own = files.contents["/own"];
  EXPECT_EQ(own.substr(own.find('\n') + 1),
            "port 2\nrepl-voters a:1\nreplicaof b 1\nhz 20\nsentinel myid 7\n");

  files.contents["/own"] = "port 3\n";
  EXPECT_FALSE(prepare_own_file(files, "/described", "/own"));
  EXPECT_EQ(files.contents["/own"], "port 3\n");
}

}  // namespace
}  // namespace banyan::deploy
