// What concurrent writes make of a JSON document, what they report, and what they send.
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <gtest/gtest.h>

#include "protocols/active/document_edit.h"
#include "protocols/active/site_for_test.h"
#include "protocols/active/writes_for_test.h"

namespace banyan::active {
namespace {

class SiteDocuments : public testing::Test {
 protected:
  void call(std::size_t site, Bytes text) {
    for (const TestWords& words : commands_in(text)) {
      sites_.advance(1);
      EXPECT_FALSE(sites_[site].call(words).starts_with('-')) << text;
    }
  }
  void begin(Bytes document) {
    for (TestSite& site : sites_) site.start();
    call(0, fmt::format("JSON.SET k $ {}", document));
    ASSERT_TRUE(sites_.settle());
  }
  std::string outcome() {
    EXPECT_TRUE(sites_.settle() && sites_.agree());
    return sites_[0].content()["k"];
  }
  std::string losses(std::size_t site) {
    std::set<std::string> all;
    for (const Conflict& each : sites_[site].conflicts)
      all.insert(fmt::format("{} {} {}", each.site, each.cell, each.lost));
    return fmt::format("{}", fmt::join(all, "; "));
  }
  void copy_first() {
    call(0, "INCR trimmed");
    sites_[0].maintain(0);
    for (const std::size_t site : {1U, 2U}) sites_[site].copy(sites_[0]);
  }

  TestSites sites_{3, true};
};

TEST_F(SiteDocuments, concurrent_writes_survive_or_are_reported_in_all_sites) {
  constexpr std::array<Bytes, 5> kCases[] = {
      {"[1,2]", "JSON.SET k $[0] 3", "JSON.SET k $[1] 4", "[3,4]", ""},
      {"[1]", "JSON.SET k $[0] 3", "JSON.SET k $[0] 4", "[4]", "a $[0] 3"},
      {"[1]", "JSON.SET k $[0] 3", "JSON.SET k $[0] 3", "[3]", ""},
      {"[1]", "JSON.NUMINCRBY k $[0] 2", "JSON.NUMINCRBY k $.* 4", "[7]", ""},
      {"[1]", "JSON.SET k $[0] 10", "JSON.NUMINCRBY k $[0] 4", "[14]", ""},
      {"[1]", "JSON.NUMINCRBY k $[0] 4", "JSON.SET k $[0] 9", "[9]", "a $[0] JSON.NUMINCRBY 4"},
      {"[1]", "JSON.ARRAPPEND k $ 2", "JSON.ARRAPPEND k $ 3", "[1,2,3]", ""},
      {"[1]", "JSON.ARRPOP k", "JSON.ARRAPPEND k $ 3", "[3]", ""},
      {"[1]", "JSON.ARRAPPEND k $ 2", "JSON.SET k $ [5]", "[5,2]", ""},
      {"[1]", "JSON.SET k $ [2]", "JSON.SET k . [3]", "[3]", "a  [2]"},
      {"[1]", "JSON.SET k $[0] 5", "JSON.SET k $ [0]", "[0]", "a $[0] 5"},
      {"[1]", "JSON.SET k $ [0,0]", "JSON.SET k $[0] 5", "[5,0]", ""},
      {R"({"a":1,"b":2})", "JSON.DEL k a", R"(JSON.SET k $ {"a":7})", R"({"a":7})",
       R"(a $["a"] JSON.DEL)"},
      {"{}", "JSON.SET k a 1; JSON.SET k a 2", R"(JSON.SET k $ {"b":7})", R"({"b":7,"a":2})", ""},
      {"[1]", "DEL k", "JSON.SET k $[0] 3", "", "b $[0] 3"},
      {"[1]", "JSON.SET k $ [2]", "JSON.DEL k", "[2]", ""},
      {"[[1]]", "JSON.SET k $[0] 0", "JSON.SET k $[0][0] 3", "[0]", "b $[0][0] 3"},
      {"{}", "JSON.SET k a 1", "JSON.SET k b 2", R"({"a":1,"b":2})", ""},
      {R"({"a":1,"b":2})", "JSON.DEL k a", "JSON.DEL k b", "{}", ""},
      {R"({"a":1,"b":2})", "JSON.DEL k a", "JSON.DEL k a", R"({"b":2})", ""},
      {R"({"a":1,"b":2})", "JSON.DEL k a", "JSON.SET k a 3", R"({"b":2})", R"(b $["a"] 3)"},
      {R"({"a":1,"b":2})", "JSON.SET k a 3", "JSON.DEL k a", R"({"b":2})", R"(a $["a"] 3)"},
      {"[]; PEXPIREAT k 1800000000000", "JSON.ARRAPPEND k $ 1", "JSON.ARRAPPEND k $ 1",
       "[1,1] until:1800000000000", ""}};
  for (const auto& [before, first, second, result, lost] : kCases) {
    SCOPED_TRACE(fmt::format("{} | {} | {}", before, first, second));
    begin(before);
    call(0, first);
    call(1, second);
    EXPECT_EQ(outcome(), result);
    for (std::size_t site = 0; site < sites_.size(); ++site) EXPECT_EQ(losses(site), lost) << site;
  }
}

TEST_F(SiteDocuments, a_pop_removes_only_the_element_that_its_client_has_seen) {
  begin("[1,2,3]");
  for (const std::size_t site : {0U, 1U}) call(site, "JSON.ARRPOP k $ 0");
  EXPECT_EQ(outcome(), "[2,3]");
  EXPECT_EQ(losses(0), "b $ JSON.ARRPOP 0");
  begin("[1,2,3,4]");
  call(0, "JSON.DEL k $[?(@==1)]");
  call(1, "JSON.DEL k $[?(@==3)]");
  EXPECT_EQ(outcome(), "[2,4]");
}

TEST_F(SiteDocuments, usual_edits_do_not_send_the_document) {
  begin(R"({"n":0,"t":0,"0":[0],"1":[0],"2":[0]})");
  for (std::size_t site = 0; site < sites_.size(); ++site)
    call(site, fmt::format("JSON.NUMINCRBY k n 1; JSON.SET k t {0}; JSON.SET k $['{0}'][0] 7;"
                           "JSON.ARRAPPEND k $['{0}'] 8",
                           site));
  call(0, "JSON.SET k new 1");
  sites_.exchange();
  for (TestSite& site : sites_) {
    const std::size_t before = site.logged_bytes;
    (void)site.site().write_repairs(site, SIZE_MAX);
    EXPECT_EQ(site.logged_bytes, before);
  }
  EXPECT_EQ(outcome(), R"({"n":3,"t":2,"0":[7,8],"1":[7,8],"2":[7,8],"new":1})");
}

TEST_F(SiteDocuments, a_renewal_brings_back_a_document_with_the_edits_of_both_sites) {
  begin("[0,0]; PEXPIRE k 100");
  call(0, "JSON.NUMINCRBY k $[0] 1");
  call(1, "PERSIST k; JSON.NUMINCRBY k $[1] 2");
  sites_.advance(200);
  sites_[0].expire();
  EXPECT_EQ(outcome(), "[1,2]");
}

TEST_F(SiteDocuments, a_replay_keeps_edits_or_sets_a_document_aside) {
  constexpr std::array<Bytes, 4> kCases[] = {
      {"JSON.ARRAPPEND k $ 2", "JSON.ARRAPPEND k $ 3; JSON.NUMINCRBY k $[0] 4", "[5,2,3]", ""},
      {"", "JSON.SET k $[0] 3", "[3]", ""},
      {"JSON.SET k $[0] 2", "JSON.SET k $[0] 3", "[3]", "[2]"},
      {"JSON.ARRAPPEND k $ 2", "JSON.SET k $ 3", "3", "[1,2]"},
      {"JSON.SET k $ {}", "JSON.ARRAPPEND k $ 3", "{}", "[1,3]"}};
  for (const auto& [theirs, ours, result, dropped] : kCases) {
    begin("[1]");
    call(0, theirs);
    call(1, ours);
    copy_first();
    EXPECT_EQ(outcome(), result) << ours;
    EXPECT_EQ(sites_[1].dropped.empty(), dropped.empty()) << ours;
    EXPECT_TRUE(sites_[1].dropped.contains(dropped)) << ours;
  }
}

TEST_F(SiteDocuments, a_site_that_has_lost_its_data_does_not_replace_a_document_with_nx) {
  begin("[1]");
  sites_[1].start();
  call(1, "JSON.SET k $ [] NX; JSON.ARRAPPEND k $ 2");
  sites_[1].copy(sites_[0]);
  EXPECT_EQ(outcome(), "[1,2]");
}

}  // namespace
}  // namespace banyan::active
