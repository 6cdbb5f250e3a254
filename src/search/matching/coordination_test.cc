// A coordinator over real indexes. Slots move between the shards, leave copies behind and arrive in
// parts, shards fail to answer, and some miss a definition.
#include <fmt/format.h>
#include <gtest/gtest.h>

#include "base/seeds_for_test.h"
#include "resp/reply_parser.h"
#include "search/matching/shard_for_test.h"
#include "topology/placement.h"

namespace banyan::search {
namespace {

class Deployment {
 public:
  explicit Deployment(std::uint64_t seed) : rng_(seed) {
    owned_[0].set();
    for (int key = 0; key < kKeys; ++key) store(0, key);
  }

  resp::Value ask(const Words& command) {
    Coordinator coordinator(command, {1s, {64 << 20}, ShardForTest::settings().permit}, now_, 1000);
    for (auto next = coordinator.first_step(); next != Coordinator::Next::answer;) {
      if (next == Coordinator::Next::work) {
        next = coordinator.work(now_);
        continue;
      }
      if (next == Coordinator::Next::round_after_pause) now_ += Coordinator::kPause;
      auto asks = coordinator.begin_round({kClusterSlots, 0, {{"a"}, {"b"}, {"c"}}});
      std::ranges::shuffle(asks, rng_);
      for (const auto& [shard, words] : asks) {
        if (rng_.chance(trouble)) move_slots();
        const bool fails = shard == dead || rng_.chance(trouble / 2);
        coordinator.on_reply(shard, fails ? fail("it does not answer") : serve(shard, words));
      }
      next = coordinator.end_round(now_);
    }
    resp::Output output;
    resp::ReplyWriter reply(output, resp::Protocol::resp2);
    coordinator.write_answer(reply, cursors_, "", now_);
    std::vector<resp::Value> values;
    CHECK(resp::ReplyParser().feed(output.text(), values).has_value());
    return values.at(0);
  }

  // The source keeps its copies, and the third shard gets some keys of slots that it does not own.
  void move_slots() {
    const std::size_t to = rng_.below(3), first = rng_.below(kClusterSlots);
    const Slots moved = (~Slots() >> (kClusterSlots - 4000)) << first;
    for (std::size_t shard = 0; shard < 3; ++shard)
      shard == to ? owned_[shard] |= moved : owned_[shard] &= ~moved;
    for (int key = 0; key < kKeys; ++key)
      if (moved[topology::cluster_slot(name_of(key))]) {
        store(to, key);
        if (key % 2 == 0) store((to + 1) % 3, key);
      }
  }

  static constexpr int kKeys = 60;
  std::array<ShardForTest, 3> shards;
  double trouble = 0;
  std::size_t dead = SIZE_MAX, old = SIZE_MAX;
  std::function<void()> before_merge;  // is called once

 private:
  static std::string name_of(int key) { return fmt::format("k{}", key); }
  void store(std::size_t shard, int key) {
    shards[shard].send({"HSET", name_of(key), "n", std::to_string(key), "g", key % 3 ? "x" : "y"});
  }

  Result<resp::Value> serve(std::size_t number, const Words& words) {
    ShardForTest& shard = shards[number];
    const auto text = [](Bytes bytes) {
      return resp::Value::of_text(resp::Value::Kind::bulk, bytes);
    };
    if (words[0] == "FT._CATALOG" && words.size() > 1 && number == old)
      return resp::Value::of_text(resp::Value::Kind::error, "ERR wrong number of arguments");
    if (words[0] == "FT._CATALOG") return text(shard.indexes().catalog().encode());
    if (words[0] == "FT._MERGE") {
      if (before_merge) std::exchange(before_merge, nullptr)();
      const Result<> merged = shard.define(words);
      return merged ? text("OK")
                    : resp::Value::of_text(resp::Value::Kind::error, merged.error().reply_line());
    }
    TRY(Scope scope, Scope::decode(words[1]));
    scope.slots &= owned_[number];
    const std::vector<Bytes> views = views_of(words);
    Execution execution(std::span<const Bytes>(views).subspan(2), ShardForTest::settings(true));
    Result<Found> found = shard.query(execution, scope, [] {});
    Part part{scope.slots, shard.indexes().catalog().encode_about(words[3]),
              found ? "" : found.error().reply_line(), found ? found->total : 0,
              execution.is_partial()};
    if (found) found->rows.move_to(part.rows);
    return text(part.encode());
  }

  Rng rng_;
  Instant now_{};
  std::array<Slots, 3> owned_;
  Cursors cursors_{1};
};

const Words kCreate{"FT.CREATE", "i", "SCHEMA", "n", "NUMERIC", "g", "TAG"};
const Words kPage{"FT.SEARCH", "i", "@g:{y}", "NOCONTENT", "SORTBY", "n", "LIMIT", "2", "3"};
const char* const kPageReply = "1) :20\n2) \"k6\"\n3) \"k9\"\n4) \"k12\"";

TEST(Coordination, each_slot_answers_once_while_slots_move_and_shards_fail) {
  for (const std::uint64_t seed : seeds_for_test(20)) {
    SCOPED_TRACE(seed);
    Deployment deployment(seed);
    deployment.trouble = 0.2;
    ASSERT_EQ(deployment.ask(kCreate).text, "OK");
    for (int round = 0; round < 10; ++round) {
      EXPECT_EQ(resp::to_text(deployment.ask(kPage)), kPageReply);
      const resp::Value sum = deployment.ask({"FT.AGGREGATE", "i", "*", "FILTER", "@n < 50",
                                              "GROUPBY", "0", "REDUCE", "SUM", "1", "n"});
      EXPECT_EQ(sum.items.at(1).items.at(1).text, "1225");
    }
  }
}

TEST(Coordination, a_query_brings_the_latest_definition_to_the_shards_that_lack_it) {
  Deployment deployment(1);
  for (int i = 0; i < 20; ++i) deployment.move_slots();
  ASSERT_TRUE(deployment.shards[0].define({"FT.CREATE", "i", "SCHEMA", "g", "TAG"}));
  ASSERT_TRUE(deployment.shards[1].define({"FT.CREATE", "i", "SCHEMA", "g", "TAG"}));
  ASSERT_TRUE(deployment.shards[1].define({"FT.ALTER", "i", "SCHEMA", "ADD", "n", "NUMERIC"}));
  EXPECT_EQ(resp::to_text(deployment.ask(kPage)), kPageReply);
  ASSERT_TRUE(deployment.shards[2].define({"FT.DROPINDEX", "i"}));
  EXPECT_EQ(deployment.ask(kPage).text, "i: no such index");
  for (ShardForTest& shard : deployment.shards) EXPECT_EQ(shard.indexes().find("i"), nullptr);
}

TEST(Coordination, nothing_is_changed_while_a_shard_is_too_old) {
  Deployment deployment(1);
  deployment.old = 2;
  EXPECT_TRUE(deployment.ask(kCreate).text.starts_with(
      "ERR the shard c runs a version of Banyan before 0.5.0"));
  for (ShardForTest& shard : deployment.shards) EXPECT_EQ(shard.indexes().find("i"), nullptr);
}

TEST(Coordination, a_coordinator_that_is_too_old_is_refused) {
  std::string scope = Scope{kClusterSlots}.encode();
  scope.pop_back();
  const Result<Scope> decoded = Scope::decode(scope);
  ASSERT_FALSE(decoded);
  EXPECT_TRUE(decoded.error().describe().contains("upgrade in steps"));
}

TEST(Coordination, a_change_is_planned_again_if_another_one_has_overtaken_it) {
  Deployment deployment(1);
  const auto overtake_by = [&](const Words& words) {
    deployment.before_merge = [&, words] { EXPECT_EQ(deployment.ask(words).text, "OK"); };
  };
  overtake_by({"FT.CREATE", "i", "SCHEMA", "a", "TAG"});
  EXPECT_EQ(deployment.ask({"FT.CREATE", "i", "SCHEMA", "z", "TAG"}).text, "Index already exists");
  overtake_by({"FT.ALTER", "i", "SCHEMA", "ADD", "n", "NUMERIC"});
  EXPECT_EQ(deployment.ask({"FT.ALTER", "i", "SCHEMA", "ADD", "g", "TAG"}).text, "OK");
  for (ShardForTest& shard : deployment.shards)
    EXPECT_EQ(shard.indexes().find("i")->definition().fields.size(), 3U);
}

TEST(Coordination, a_dead_shard_causes_an_error_that_names_it) {
  Deployment deployment(1);
  for (int i = 0; i < 20; ++i) deployment.move_slots();
  ASSERT_EQ(deployment.ask(kCreate).text, "OK");
  EXPECT_EQ(deployment.ask(kCreate).text, "Index already exists");
  deployment.dead = 1;
  for (const Words& command : {kPage, Words{"FT.DROPINDEX", "i"}}) {
    const resp::Value reply = deployment.ask(command);
    EXPECT_TRUE(reply.is_error() && reply.text.starts_with("TRYAGAIN")) << reply.text;
    EXPECT_TRUE(reply.text.ends_with("b: it does not answer")) << reply.text;
  }
  EXPECT_NE(deployment.shards[0].indexes().find("i"), nullptr);
}

}  // namespace
}  // namespace banyan::search
