// Types and write commands without rules. Cuckoo filters play such a type here, and their commands
// get other names.
#include "protocols/active/site_rules.h"

#include <gtest/gtest.h>

#include "base/seeds_for_test.h"
#include "protocols/active/site_for_test.h"
#include "protocols/active/writes_for_test.h"
#include "users/catalog/catalog.h"

namespace banyan::active {
namespace {

const commands::Registry& later_registry() {
  const auto renamed = [](Bytes name, Bytes model) {
    commands::CommandSpec spec = *TestSite::registry().find(model);
    spec.name = name;
    return spec;
  };
  static const std::array specs{renamed("later.reserve", "cf.reserve"),
                                renamed("later.add", "cf.add"), renamed("later.hset", "hset"),
                                renamed("later.smove", "smove")};
  static const commands::Registry all([] {
    std::vector<commands::Family> families(keys::data_families().begin(),
                                           keys::data_families().end());
    families.emplace_back(specs);
    return families;
  }());
  return all;
}

class LaterSites : public TestSites {
 public:
  LaterSites() : TestSites(3, true, later_registry()) {
    for (unsigned i = 0; i < size(); ++i) {
      at(i).rules().types_without_rules.push_back(values::Type::cuckoo_filter);
      at(i).rules().is_at_home = [this, i](Bytes key) { return i == home && key.starts_with('h'); };
    }
    // In so small a filter, the order of the additions matters.
    write("LATER.RESERVE h 8 BUCKETSIZE 4 EXPANSION 2");
    EXPECT_TRUE(settle());
  }
  void write(Bytes commands) {
    for (const TestWords& words : commands_in(commands))
      ASSERT_FALSE(at(home).call(words).starts_with('-')) << words[0];
  }
  bool have_one_value() {
    return std::ranges::all_of(*this, [&](TestSite& site) {
      return site.call({"DUMP", "h"}) == front().call({"DUMP", "h"});
    });
  }
  std::size_t conflicts() const {
    return at(0).conflicts.size() + at(1).conflicts.size() + at(2).conflicts.size();
  }

  unsigned home = 0;
};

TEST(WithoutRules, a_write_is_refused_unless_this_site_is_the_home_of_its_key) {
  LaterSites sites;
  std::string dump = sites[0].call({"DUMP", "h"});
  dump = dump.substr(dump.find('\n') + 1, dump.size() - dump.find('\n') - 3);
  const std::size_t transactions = sites[0].transactions;
  for (const TestWords& words : std::vector<TestWords>{{"LATER.ADD", "k", "x"},
                                                       {"LATER.HSET", "k", "f", "1"},
                                                       {"LATER.SMOVE", "h2", "k", "x"},
                                                       {"COPY", "h", "k"},
                                                       {"RENAME", "h", "k"},
                                                       {"RENAMENX", "h", "k"},
                                                       {"RESTORE", "k", "0", dump}})
    EXPECT_TRUE(sites[0].call(words).contains("'k' needs a home; give it one with active-home"))
        << words[0];
  EXPECT_TRUE(sites[1].call({"LATER.ADD", "h", "x"}).contains("needs a home"));
  EXPECT_EQ(sites[0].transactions, transactions);
  EXPECT_EQ(sites[0].call({"RESTORE", "h2", "0", dump}), "+OK\r\n");
  sites.write("COPY h h3; RENAME h3 h4; BF.ADD b x; RENAME b k");
  EXPECT_TRUE(sites.settle() && sites.agree());
  EXPECT_EQ(sites[2].call({"EXISTS", "h2", "h4", "k"}), ":3\r\n");
}

TEST(WithoutRules, other_sites_run_the_write_unchanged) {
  LaterSites sites;
  sites.write("LATER.ADD h x");
  EXPECT_TRUE(
      sites[0].sections().back().bytes.ends_with(resp::encode_command({"LATER.ADD", "h", "x"})));
  sites.write("LATER.ADD hnew x");
  EXPECT_TRUE(sites.settle() && sites.have_one_value());
  for (const char* const key : {"h", "hnew"})
    EXPECT_EQ(sites[2].call({"CF.COUNT", key, "x"}), ":1\r\n");
  EXPECT_EQ(sites.conflicts(), 0U);
}

TEST(WithoutRules, a_write_to_a_type_with_rules_or_to_several_keys_is_logged_as_whole_values) {
  LaterSites sites;
  sites.write("LATER.HSET hash f 1; SADD hs x y; LATER.SMOVE hs ht x");
  for (const Section& section : sites[0].sections()) EXPECT_FALSE(section.bytes.contains("LATER."));
  EXPECT_TRUE(sites.settle() && sites.agree());
  EXPECT_EQ(sites[1].content()["hash"] + sites[1].content()["ht"], "f=1x");
}

TEST(WithoutRules, a_replay_after_a_copy_runs_the_write_once) {
  LaterSites sites;
  sites.write("LATER.ADD h x; LATER.ADD h x");
  (void)sites[1].call({"SET", "trimmed", "1"});
  sites[1].maintain(0);
  sites[0].copy(sites[1]);
  sites[2].copy(sites[0]);
  EXPECT_TRUE(sites.settle() && sites.have_one_value());
  EXPECT_EQ(sites[1].call({"CF.COUNT", "h", "x"}), ":2\r\n");
  EXPECT_EQ(sites.conflicts(), 0U);
}

TEST(WithoutRules, writes_that_meet_in_a_copy_are_decided_as_a_whole) {
  LaterSites sites;
  sites.write("LATER.ADD h earlier");
  sites.advance(10);
  sites.home = 1;
  sites.write("LATER.ADD h later");
  sites[1].maintain(0);
  sites[0].copy(sites[1]);
  sites[2].copy(sites[0]);
  EXPECT_TRUE(sites.settle() && sites.have_one_value());
  EXPECT_EQ(sites[0].call({"CF.MEXISTS", "h", "earlier", "later"}), "*2\r\n:0\r\n:1\r\n");
  EXPECT_EQ(sites[0].conflicts.size(), 1U);
  EXPECT_FALSE(sites[0].dropped.empty());
}

TEST(WithoutRules, writes_that_meet_converge_and_are_reported) {
  for (const std::uint64_t seed : seeds_for_test(200)) {
    SCOPED_TRACE(seed);
    Rng rng(seed);
    LaterSites sites;
    for (int step = 0; step < 12; ++step) {
      sites.advance(1);
      sites.home =
          static_cast<unsigned>(step < 2 ? static_cast<std::uint64_t>(step) : rng.below(3));
      if (step >= 2 && rng.chance(0.3)) {
        (void)sites[sites.home].take(sites[(sites.home + 1 + rng.below(2)) % 3]);
        sites[sites.home].maintain();
      }
      sites.write(step > 0 && rng.chance(0.1) ? "DEL h" : "LATER.ADD h " + std::to_string(step));
    }
    ASSERT_TRUE(sites.settle() && sites.have_one_value());
    ASSERT_GT(sites.conflicts(), 0U);
  }
}

TEST(WithoutRules, a_site_reports_a_write_that_it_cannot_run) {
  LaterSites sites;
  TestSite older(1, {"a", "b", "c"}, true);
  older.copy(sites[0]);
  sites.write("LATER.ADD h x");
  (void)older.take(sites[0]);
  ASSERT_EQ(older.conflicts.size(), 1U);
  EXPECT_EQ(older.conflicts[0].lost, "LATER.ADD");
}

TEST(WithoutRules, another_site_cannot_send_what_is_no_write) {
  EXPECT_FALSE(TestSites(1)[0].run(0, Command{"GET", "k"}));
}

// Programs written for version 0.4.0 rely on its types and its 177 write commands having rules.
TEST(WithoutRules, nothing_that_had_a_rule_needs_a_home) {
  const commands::Registry all(users::catalog());
  std::size_t ruled = 0;
  for (std::uint32_t id = 0; id < all.id_count(); ++id)
    if (const commands::CommandSpec& spec = all.by_id(id); has(spec.flags, commands::Flag::write))
      ruled += find_rule(spec.name) != nullptr ? 1 : 0;
  EXPECT_GE(ruled, 177U);
  const Rules rules(all, {});
  for (const values::Type type : rules.types_without_rules)
    EXPECT_GT(type, values::Type::vector_set);
}

}  // namespace
}  // namespace banyan::active
