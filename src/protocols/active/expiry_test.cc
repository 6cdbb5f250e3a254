// An expiry never deletes what another site has renewed, and what nobody has renewed stays away.
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <gtest/gtest.h>

#include <cstdlib>
#include <ranges>

#include "base/number.h"
#include "base/seeds_for_test.h"
#include "protocols/active/site_for_test.h"
#include "protocols/active/writes_for_test.h"

namespace banyan::active {
namespace {

// The value of a key, without the times of its deadlines.
std::string value_of(TestSite& site, const std::string& key) {
  const std::map<std::string, std::string> content = site.content();
  const auto found = content.find(key);
  if (found == content.end()) return "";
  std::string text;
  const std::vector<TestWords> parts = commands_in(found->second);
  for (const std::string& part : parts.empty() ? TestWords() : parts[0])
    if (!part.contains("until:")) text += (text.empty() ? "" : " ") + part;
  return text;
}

// Steps are separated by |, and begin with the letter of a site. "a<b" passes the writes of b to a,
// "a!" deletes the expired data of a, and "+100" lets 100 ms pass.
void play(TestSites& sites, Bytes steps) {
  for (const auto range : std::views::split(steps, Bytes(" | "))) {
    const Bytes step(range);
    sites.advance(step[0] == '+' ? *parse_int(step.substr(1)) : 1);
    if (step[0] == '+') continue;
    TestSite& site = sites[static_cast<std::size_t>(step[0] - 'a')];
    if (step[1] == '<') (void)site.take(sites[static_cast<std::size_t>(step[2] - 'a')]);
    if (step[1] == '!') site.expire();
    if (step[1] != ' ') continue;
    for (const TestWords& words : commands_in(step.substr(2)))
      EXPECT_FALSE(site.call(words).starts_with('-')) << step;
  }
}

struct ExpiryStory {
  Bytes shared, steps, outcome;
};

// The shared key has a lifetime of 100 ms.
constexpr ExpiryStory kExpiryStories[] = {
    {"SET k v", "a PEXPIRE k 900 | +200 | b!", "v"},
    {"SET k v", "a PERSIST k | +200 | b! | c!", "v"},
    {"SET k 5", "a INCR k; PEXPIRE k 900 | b INCRBY k 10 | +200 | b INCRBY k 100", "116"},
    {"SET k v", "a PEXPIRE k 900 | +200 | b APPEND k w", "vw"},
    {"SET k v", "a PEXPIRE k 900 | +200 | b SET k w PX 10 | +20 | b!", "w"},
    {"HSET k f 3 g 2", "a HINCRBY k f 1; PEXPIRE k 900 | +200 | b HINCRBY k h 1", "f=4 g=2 h=1"},
    {"HSET k f 3 g 2", "a PEXPIRE k 900 | +200 | b HSET k f 0; HINCRBY k g 1", "f=0 g=3"},
    {"HSET k f 3 g 2", "a PEXPIRE k 900 | c<a | +200 | b! | a<b | c HDEL k f", "g=2"},
    {"SADD k x y", "a PEXPIRE k 900 | +200 | b SADD k z; SREM k z", "x y"},
    {"ZADD k 1 x", "a PEXPIRE k 900 | +200 | b ZINCRBY k 2 x", "x=3"},
    {"RPUSH k x y", "a PEXPIRE k 900; LPOP k | +200 | b RPUSH k u v; LPOP k", "y v"},
    {"RPUSH k x y z", "a PEXPIRE k 900 | c<a | +200 | b! | a<b | c LPOP k; LSET k 0 w", "w z"},
    {"RPUSH k x", "a PEXPIRE k 900 | c<a | +200 | b! | a<b | c<b", "x"},
    {"XADD k 1-1 f x; XGROUP CREATE k g 0; XREADGROUP GROUP g c STREAMS k >",
     "a PEXPIRE k 900 | +200 | b XADD k 2-1 f z", "1-1=x 2-1=z g@1-1,1-1:c"},
    {"XADD k 1-1 f x; XADD k 2-1 f z", "a PEXPIRE k 900 | c<a | +200 | b! | a<b | c XDEL k 1-1",
     "2-1=z"},
    {"HSET k f 1 g 1; HPEXPIRE k 50 FIELDS 2 f g",
     "a PERSIST k; HPEXPIRE k 900 FIELDS 1 f | +60 | b HINCRBY k f 1 | b!", "f=2"},
    // A client's deletion wins, whenever the expired copy is gone.
    {"HSET k f 1", "a PEXPIRE k 900 | +200 | b DEL k", ""},
    {"RPUSH k x", "a PEXPIRE k 900 | +200 | b RPUSH k y | a<b | b DEL k", ""},
    {"XADD k 1-1 f x", "a PEXPIRE k 900 | +200 | b XADD k 2-1 f z | a<b | b DEL k", ""},
    {"HSET k f 1", "a PEXPIRE k 900; DEL k | +200 | b HSET k g 1", "g=1"},
    {"SET k v", "a PEXPIRE k 900 | +200 | b! | b GETDEL k", ""},
    {"SET k v", "a PEXPIRE k 900 | +200 | b PEXPIRE k 0", ""},
    {"SET k v", "a PEXPIRE k 900 | +200 | b! | b EXPIREAT k 1", ""},
    {"SET k v", "a PEXPIRE k 900 | +200 | b! | b GETEX k PXAT 1", ""},
    {"SET k v", "a PEXPIRE k 900 | +200 | b! | b DELEX k", ""},
    {"SET k v", "a PEXPIRE k 900 | +200 | b! | b EXPIRE k 5; GETEX k PERSIST; EXPIRE k 0 NX", "v"},
    {"JSON.SET k $ 1", "a PEXPIRE k 900 | +200 | b! | b JSON.DEL k", ""},
    {"SADD k x y", "a PEXPIRE k 900 | +200 | b! | b SREM k x", "y"},
    {"HSET k f 1 g 2", "a PEXPIRE k 900 | +200 | b! | b HGETDEL k FIELDS 1 f", "g=2"},
    {"HSET k f 1 g 2; HPEXPIRE k 50 FIELDS 1 f",
     "a PERSIST k; HPERSIST k FIELDS 1 f | +60 | b! | b HPEXPIRE k 0 FIELDS 1 f", "g=2"},
    // The last field that a client removes or sees expire does not take the parked ones with it.
    {"HSET k f 1 g 2; HPEXPIRE k 50 FIELDS 1 f",
     "a PERSIST k; HPERSIST k FIELDS 1 f | +60 | b! | b HDEL k g", "f=1"},
    {"HSET k f 1; HPEXPIRE k 50 FIELDS 1 f", "a HPERSIST k FIELDS 1 f | +60 | b! | b HSET k g 2",
     "f=1 g=2"},
    // A condition is evaluated only at the client's site.
    {"DEL k", "a SET k v NX | b SET k w NX", "w"},
    {"DEL k", "a SET k v NX PXAT 1800000000000 | b SET k w PXAT 1800000000000 NX", "w"},
    // The ZADD makes the SADD of c void, and the ZREM then ends the key there with its renewal.
    {"DEL k",
     "a SADD k x; PEXPIRE k 60 | b ZADD k 1 z; ZREM k z; SADD k x | c<a | c PEXPIRE k 900 | "
     "c SADD k x | b<a | +200 | b SADD k y | a<b | a<c | b<a | c<b",
     "y"},
    // Nobody has renewed the data, or the renewal has ended as well.
    {"SADD k old", "+200 | a SADD k x; PEXPIRE k 900 | b!", "x"},
    {"SADD k old", "a PEXPIRE k 150 | b SADD k older | +200 | b SADD k x", "x"},
    {"DEL k", "b INCRBY k 100; PEXPIRE k 50 | a INCR k; PEXPIRE k 900 | +200 | b!", "1"},
    {"DEL k", "b INCRBY k 100; PEXPIRE k 50 | +200 | a INCR k; PEXPIRE k 900 | b<a", "1"},
    {"DEL k", "b INCRBY k 100; PEXPIRE k 50 | +200 | a SET o 1; SET k 5 PX 900 | b<a", "5"},
    {"DEL k",
     "b SADD k old; PEXPIRE k 50 | +200 | a SADD k x; PEXPIRE k 900 | a<b | b! | "
     "a PEXPIRE k 999",
     "x"},
    {"HSET k g 1",
     "a PERSIST k | b HINCRBY k f 100; HPEXPIRE k 50 FIELDS 1 f | "
     "a HINCRBY k f 1; HPEXPIRE k 900 FIELDS 1 f | +60 | b!",
     "f=1 g=1"},
    // A deadline that has passed does not end data that were begun after it.
    {"DEL k", "b INCRBY k 100; PEXPIRE k 50 | +200 | a INCR k | b! | a<b", "1"},
    {"DEL k", "b INCRBY k 100; PEXPIRE k 50 | +200 | a INCR k | b<a", "1"},
    {"HSET k f 1; HPEXPIRE k 20 FIELDS 1 f",
     "a PERSIST k; HPEXPIRE k 40 FIELDS 1 f | +60 | b HSET k f 2", "f=2"},
    {"HSET k f 8; HPEXPIRE k 20 FIELDS 1 f; HSET k g 1",
     "a PERSIST k; HPEXPIRE k 90 FIELDS 1 f | +30 | b! | a<b | +100 | b HINCRBY k f 1 | a!",
     "f=1 g=1"},
    // Both have created the key, and only one knows of the other's data.
    {"DEL k", "a SADD k x | b SADD k y; PEXPIRE k 50 | a<b | a PEXPIRE k 900 | +200 | b!", "x y"},
};

TEST(Expiry, data_live_exactly_if_a_site_that_had_them_has_renewed_them) {
  TestSites sites(3);
  for (const ExpiryStory& story : kExpiryStories) {
    SCOPED_TRACE(fmt::format("{} | {}", story.shared, story.steps));
    for (TestSite& site : sites) site.start();
    play(sites, fmt::format("a {}; PEXPIRE k 100", story.shared));
    ASSERT_TRUE(sites.settle());
    play(sites, story.steps);
    ASSERT_TRUE(sites.settle() && sites.agree());
    EXPECT_EQ(value_of(sites[0], "k"), story.outcome);
  }
}

// Site b has dropped the key. Each site copies the other once, with and without b's writes in b's
// journal. If those are gone, a value that b has begun anew needs the last resort.
TEST(Expiry, a_renewed_key_outlives_a_copy_in_either_direction) {
  constexpr ExpiryStory kCopied[] = {
      {"HSET k f 3 g 2", "a HINCRBY k f 1; PEXPIRE k 900 | +200 | b!", "f=4 g=2"},
      {"SET k 5", "a PEXPIRE k 900 | b INCR k | +200 | b INCRBY k 10", "16"},
      {"RPUSH k x y", "a PEXPIRE k 900; LPOP k | +200 | b RPUSH k u v; LPOP k; PEXPIRE k 500",
       "y v"},
      {"XADD k 1-1 f x", "a PERSIST k | +200 | b XADD k 2-1 f z", "1-1=x 2-1=z"},
      {"HSET k f 1", "a PEXPIRE k 900 | +200 | b DEL k", ""},
      {"HSET k f 1; PERSIST k",
       "a PERSIST k; HPEXPIRE k 900 FIELDS 1 f | b HPEXPIRE k 20 FIELDS 1 f | +60 | b!", "f=1"},
      {"DEL k",
       "a HINCRBY k f 1; HPEXPIRE k 900 FIELDS 1 f | b HINCRBY k f 8; HPEXPIRE k 20 FIELDS 1 f | "
       "+60 | b!",
       "f=1"},
      {"HSET k f 1 g 1; HPEXPIRE k 50 FIELDS 2 f g",
       "a PERSIST k; HINCRBY k f 1; HPEXPIRE k 900 FIELDS 1 f | +60 | b!", "f=2"}};
  TestSites sites(2, true);
  for (const ExpiryStory& story : kCopied)
    for (const unsigned way : {0U, 1U, 2U}) {
      SCOPED_TRACE(fmt::format("{} | {}, way {}", story.shared, story.steps, way));
      for (TestSite& site : sites) site.start();
      play(sites, fmt::format("a {}; PEXPIRE k 100", story.shared));
      ASSERT_TRUE(sites.settle());
      TestSite &source = sites[way == 0 ? 0 : 1], &copier = sites[way == 0 ? 1 : 0];
      (void)source.call({"SET", "trimmed", "1"});
      source.maintain(0);
      play(sites, story.steps);
      if (way == 2) source.maintain(0);
      copier.copy(source);
      ASSERT_TRUE(sites.settle() && sites.agree());
      if (way == 2 && story.steps.contains("+200 | b ") && !story.outcome.empty())
        EXPECT_NE(copier.dropped, "");
      else
        EXPECT_EQ(value_of(sites[0], "k") + copier.dropped, story.outcome);
    }
}

// Site a has merged the removal with the addition of b, and then copies b, which lacks the removal.
TEST(Expiry, a_replayed_removal_spares_what_its_author_had_not_seen) {
  TestSites sites(3, true);
  for (const Bytes removal : {"+200 | c! | b SADD k y", "c DEL k | b SADD k y; PERSIST k"}) {
    SCOPED_TRACE(removal);
    for (TestSite& site : sites) site.start();
    play(sites, "a SADD k x; PEXPIRE k 100");
    ASSERT_TRUE(sites.settle());
    play(sites, fmt::format("{} | a<c | a<b | b SET trimmed 1", removal));
    sites[1].maintain(0);
    sites[0].copy(sites[1]);
    EXPECT_EQ(value_of(sites[0], "k") + sites[0].dropped, "y");
  }
}

// Site a never learns of the expiry.
TEST(Expiry, a_renewal_counts_although_its_site_is_lost) {
  constexpr ExpiryStory kRestored[] = {
      {"SET k 5", "a INCR k; PEXPIRE k 900 | b INCRBY k 10 | +200 | b!", "16"},
      {"HSET k f 3 g 2", "a HDEL k g; PERSIST k | +200 | b!", "f=3"},
      {"RPUSH k x y z", "a LPOP k; LSET k 0 w; PEXPIRE k 900 | +200 | b! | c!", "w z"},
      {"XADD k 1-1 f x; XGROUP CREATE k g 0", "a PEXPIRE k 900 | +200 | b!", "1-1=x g@0-0"},
      {"HSET k f 1 g 1; HPEXPIRE k 50 FIELDS 2 f g",
       "a PERSIST k; HPEXPIRE k 900 FIELDS 2 f g | +60 | b!", "f=1 g=1"},
      {"SADD k x", "a PEXPIRE k 900 | +200 | b! | b DEL k", ""},
      {"SADD k x", "a PEXPIRE k 150 | +200 | b!", ""}};
  TestSites sites(3);
  for (const ExpiryStory& story : kRestored) {
    SCOPED_TRACE(fmt::format("{} | {}", story.shared, story.steps));
    for (TestSite& site : sites) site.start();
    play(sites, fmt::format("a {}; PEXPIRE k 100", story.shared));
    ASSERT_TRUE(sites.settle());
    play(sites, fmt::format("{} | b<a | c<b | b<c | b! | c!", story.steps));
    EXPECT_EQ(value_of(sites[1], "k"), story.outcome);
    EXPECT_EQ(sites[1].content(), sites[2].content());
  }
}

TEST(Expiry, a_conditional_write_that_replaces_renewed_data_is_listed) {
  constexpr ExpiryStory kReplacing[] = {{"SET k v", "SET k w NX", "w"},
                                        {"SET k v", "MSETNX k w", "w"},
                                        {"SADD k v", "SETNX k w", "w"},
                                        {"SET k v", "SET o w; RENAMENX o k", "w"},
                                        {"HSET k f v", "HSETNX k f w", "f=w"},
                                        {"ZADD k 1 v", "ZADD k NX 2 v", "v=2"},
                                        {"JSON.SET k $ 1", "JSON.SET k $ 2 NX", "2"}};
  TestSites sites(2);
  for (const ExpiryStory& story : kReplacing)
    for (const Bytes parks : {"b! | ", ""}) {
      SCOPED_TRACE(fmt::format("{} | {}{}", story.shared, parks, story.steps));
      for (TestSite& site : sites) site.start();
      play(sites, fmt::format("a {}; PEXPIRE k 100", story.shared));
      ASSERT_TRUE(sites.settle());
      play(sites, fmt::format("a PEXPIRE k 900 | +200 | {}b {}", parks, story.steps));
      ASSERT_TRUE(sites.settle() && sites.agree());
      EXPECT_EQ(value_of(sites[0], "k"), story.outcome);
      EXPECT_GT(std::ranges::count(sites[0].conflicts, "k", &Conflict::key), 0);
    }
}

TEST(Expiry, a_final_expiry_ends_the_key_in_a_site_whose_clock_is_set_back) {
  TestSites sites(2);
  play(sites, "a SET k v PX 100 | b<a | +200 | a<b | b<a | b!");
  sites[0].clock() -= 150;
  play(sites, "a PERSIST k");
  ASSERT_TRUE(sites.settle() && sites.agree());
  EXPECT_EQ(value_of(sites[0], "k"), "");
}

TEST(Expiry, a_site_without_clients_has_nothing_to_say) {
  TestSites sites(2);
  play(sites, "a HSET k f 1 g 2; PEXPIRE k 100 | b<a | a PEXPIRE k 900 | +200 | b! | b<a");
  const Progress before = sites[0].site().has();
  const std::size_t commands = sites[0].commands_run;
  play(sites, "a<b");
  EXPECT_EQ(sites[0].commands_run, commands);
  EXPECT_EQ(sites[0].site().has().at(0)->of(sites[0].site().last_own().writer),
            before.at(0)->of(sites[0].site().last_own().writer));
  for (TestSite& site : sites) EXPECT_EQ(value_of(site, "k"), "f=1 g=2");
}

TEST(Expiry, a_clock_that_is_ahead_ends_a_lifetime_only_for_a_client_that_writes) {
  TestSites sites(2);
  play(sites, "a SET idle 1 PX 100; SET hits 9 PX 100 | b<a");
  sites[1].clock() += 500;
  play(sites, "b INCR hits | b! | a<b | b<a");
  for (TestSite& site : sites) site.maintain();
  play(sites, "a PERSIST idle");
  ASSERT_TRUE(sites.settle());
  for (TestSite& site : sites) EXPECT_EQ(value_of(site, "idle") + value_of(site, "hits"), "11");
}

TEST(Expiry, nothing_is_revived_beside_a_site_that_would_ignore_it) {
  TestSites sites(2);
  for (TestSite& site : sites) {
    site.site().may_revive = false;
    site.rules().lifetimes().horizon.parks = nullptr;
  }
  play(sites, "a SET k v PX 100 | b<a | a PEXPIRE k 900 | +200 | b!");
  ASSERT_TRUE(sites.settle() && sites.agree());
  EXPECT_EQ(value_of(sites[0], "k") + sites[0].dropped, "[v until:1700000000903]");
}

// ---- Random histories.

class RandomExpiries {
 public:
  RandomExpiries(TestSites& sites, std::uint64_t seed, bool is_told)
      : sites_(sites), rng_(seed), is_told_(is_told) {
    for (TestSite& site : sites) {
      site.start();
      site.clock() = 1'700'000'000'000;
    }
  }

  // Any writes, with short lifetimes. Returns what has happened if the sites do not agree.
  std::string disagreement(unsigned family, int steps) {
    const std::string key = "k" + std::to_string(family);
    for (TestSite& site : sites_) site.clock() += rng_.between(0, 100);
    for (int step = 0; step < steps; ++step) {
      const std::size_t site = rng_.below(sites_.size());
      if (operate(site)) continue;
      if (rng_.chance(0.7)) call(site, draw_write(rng_, family, "k"));
      const std::string lifetime = std::to_string(rng_.chance(0.6) ? rng_.below(150) + 1 : 900);
      if (rng_.chance(0.5)) call(site, {"PEXPIRE", key, lifetime});
      if (rng_.chance(0.2)) call(site, {"HPEXPIRE", key, lifetime, "FIELDS", "2", "0", "1"});
    }
    // Clocks that differ would hide different keys.
    const UnixMs latest = std::ranges::max(sites_ | std::views::transform(&TestSite::clock));
    for (TestSite& site : sites_) site.clock() = latest;
    return sites_.settle() && sites_.agree() ? "" : story();
  }

  // One site renews a key all the time. It must end like a key without a lifetime that has got the
  // same writes. `adds` has # for a new element, and `removes` for an element that the site has.
  std::string difference(Bytes adds, Bytes removes, int steps) {
    const bool is_of_field = adds == "HINCRBYFLOAT f #";
    const auto renew = [&](const std::string& lifetime, const std::string& condition = "") {
      TestWords words{is_of_field ? "HPEXPIRE" : "PEXPIRE", "k", lifetime};
      if (!condition.empty()) words.push_back(condition);
      if (is_of_field) words.insert(words.end(), {"FIELDS", "1", "f"});
      return words;
    };
    for (const char* const key : {"k", "twin"}) call(0, command(adds, key, "1000"));
    call(0, renew("100"));
    sites_.exchange();
    std::vector<std::string> removed;
    for (int step = 0; step < steps; ++step) {
      (void)sites_[0].call(renew("100"));
      const std::size_t site = rng_.below(sites_.size());
      if (operate(site)) continue;
      const bool is_removal = !removes.empty() && rng_.chance(0.3);
      const std::string element =
          std::to_string(1001 + (is_removal ? rng_.between(0, step) : step));
      if (!is_removal)
        for (const char* const key : {"k", "twin"}) call(site, command(adds, key, element));
      else if (has(site, element) && call(site, command(removes, "k", element)) != ":0\r\n")
        removed.push_back(element);
      call(site, renew("60", "NX"));
    }
    call(0, renew("999999"));
    sites_.exchange();
    for (const std::string& element : removed) call(0, command(removes, "twin", element));
    const bool is_same = sites_.settle() && sites_.agree() &&
                         value_of(sites_[0], "k") == value_of(sites_[0], "twin");
    return is_same ? "" : story();
  }

 private:
  bool has(std::size_t site, const std::string& element) {
    return sites_[site].call({"EXISTS", "k"}) != ":0\r\n" &&
           value_of(sites_[site], "k").contains(element);
  }

  static TestWords command(Bytes text, const std::string& key, const std::string& element) {
    TestWords words = commands_in(text)[0];
    words.insert(words.begin() + 1, key);
    std::ranges::replace(words, std::string("#"), element);
    return words;
  }

  std::string call(std::size_t site, const TestWords& words) {
    std::string reply = sites_[site].call(words);
    tell(site, fmt::format("{}", fmt::join(words, " ")));
    return reply;
  }

  // Returns false if the step is for a write.
  bool operate(std::size_t number) {
    TestSite& site = sites_[number];
    sites_.advance(rng_.between(1, 50));
    const std::uint64_t what = rng_.below(20);
    if (what < 7) return false;
    if (what < 14) {
      const std::size_t other = (number + 1 + rng_.below(sites_.size() - 1)) % sites_.size();
      (void)site.take(sites_[other], rng_.chance(0.5) ? SIZE_MAX : rng_.below(3) + 1);
      EXPECT_EQ(site.verdict, Site::TakeResult::taken);
      tell(number, fmt::format("takes of {}", other));
    } else {
      what < 17 ? site.expire() : what < 19 ? site.maintain() : site.fail_over();
      tell(number, what < 17 ? "expires" : what < 19 ? "trims" : "fails over");
    }
    return true;
  }

  void tell(std::size_t site, Bytes what) {
    if (!is_told_) return;
    story_ += fmt::format("{} {}: {}   -> {}\n", sites_[site].clock() % 100'000, site, what,
                          fmt::join(sites_[site].content() | std::views::values, "; "));
  }
  std::string story() {
    for (std::size_t site = 0; site < sites_.size(); ++site) tell(site, "in the end");
    return story_ + "The end is wrong.";
  }

  TestSites& sites_;
  Rng rng_;
  const bool is_told_;  // the story is slow to write
  std::string story_;
};

// Returns the shortest story that fails.
std::string search(TestSites& sites, const std::function<std::string(RandomExpiries, int)>& run) {
  std::string shortest;
  for (const std::uint64_t seed :
       seeds_for_test(std::getenv("BANYAN_SOAK") != nullptr ? 1500 : 20)) {
    const auto steps = static_cast<int>(8 + seed % 15 * 5);
    if (run({sites, seed, false}, steps).empty()) continue;
    const std::string story = run({sites, seed, true}, steps);
    if (shortest.empty() || story.size() < shortest.size()) shortest = story;
  }
  return shortest;
}

TEST(Expiry, a_removal_outlasts_a_time_in_which_the_key_has_another_type) {
  TestSites sites(3, true);
  for (TestSite& site : sites) site.start();
  play(sites,
       "c ZADD k 1 gone; PEXPIRE k 40 | +10 | a ZADD k 2 kept | a<c | +10 | c PERSIST k | "
       "c ZADD k 3 too; ZREM k gone | +25 | a SADD k other");
  ASSERT_TRUE(sites.settle() && sites.agree());
  EXPECT_EQ(value_of(sites[2], "k"), "kept=2 too=3");
}

TEST(Expiry, sites_agree_whatever_expires_and_is_renewed) {
  for (const unsigned count : {2U, 3U, 4U}) {
    TestSites sites(count);
    for (unsigned family = 0; family < kTestFamilies; ++family) {
      const std::string shortest = search(
          sites, [&](RandomExpiries each, int steps) { return each.disagreement(family, steps); });
      EXPECT_TRUE(shortest.empty()) << count << " sites:\n" << shortest;
    }
  }
}

TEST(Expiry, a_key_that_is_always_renewed_ends_like_one_without_a_lifetime) {
  constexpr std::pair<Bytes, Bytes> kKinds[] = {{"HINCRBYFLOAT f #", ""}, {"INCRBY #", ""},
                                                {"HINCRBY f #", ""},      {"HSET # v", "HDEL #"},
                                                {"SADD #", "SREM #"},     {"ZINCRBY # m", ""},
                                                {"ZADD 1 #", "ZREM #"},   {"RPUSH #", "LREM 1 #"},
                                                {"LPUSH #", "LREM 1 #"},  {"XADD # f v", "XDEL #"}};
  for (const unsigned count : {2U, 3U, 4U}) {
    TestSites sites(count);
    for (const auto& kind : kKinds) {
      const std::string shortest = search(sites, [&](RandomExpiries each, int steps) {
        return each.difference(kind.first, kind.second, steps);
      });
      EXPECT_TRUE(shortest.empty()) << count << " sites:\n" << shortest;
    }
  }
}

}  // namespace
}  // namespace banyan::active
