// The parts of a Copier that have no connection: which changes are passed on, and which keys are
// read again.
#include <gtest/gtest.h>

#include "changes/change_sorter.h"
#include "changes/lag.h"
#include "changes/redis_batch.h"
#include "data/persist/dump.h"
#include "resp/reply_parser.h"
#include "topology/placement.h"

namespace banyan::changes {
namespace {

using resp::Value;
using Line = std::vector<Bytes>;
using Texts = std::vector<std::string>;

std::string joined(const auto& words, const auto& text_of) {
  std::string text;
  for (const auto& word : words) text += (text.empty() ? "" : " ") + std::string(text_of(word));
  return text;
}

struct RecordingOutput final : Output {
  void start(Found) override {}
  void begin_snapshot(const Part&, Bytes) override {}
  void add_key(Bytes, std::int64_t, const persist::RdbKey&, int) override {}
  void add_function(Bytes) override {}
  void end_snapshot(Bytes, const StreamPosition&) override {}
  void add(Bytes, const Change& change) override {
    for (const Command& command : change.commands)
      passed.push_back(joined(command.words, std::identity()));
  }
  void add_value(Bytes, const Key&, const Held&, std::optional<std::int64_t>) override {}
  void doubt(const Part&, bool) override {}
  bool is_server() const override { return runs_commands; }
  std::size_t size() const override { return 0; }
  void send(Progress, bool, Done) override {}

  bool runs_commands = true;
  Texts passed;
};

struct Sorting : testing::Test {
  ChangeSorter::Loss take(const Line& words, std::int64_t offset = 1, bool was_sent = false) {
    const Command command{0, words};
    return ChangeSorter(output, unsure, settings, tenure ? &*tenure : nullptr, "")
        .take({.commands = {&command, 1}, .offset = offset}, was_sent);
  }
  std::string requested() {
    return joined(unsure.take_requests(), [](const WantedKey& each) { return each.key.key; });
  }

  RecordingOutput output;
  UnsureKeys unsure;
  CopySettings settings{.filter = {.keys = {"in*"}}};
  std::optional<SlotTenure> tenure;
};

TEST_F(Sorting, a_server_gets_only_the_wanted_part_of_a_command) {
  take({"MSET", "out", "1", "in", "2"});
  take({"DEL", "in", "out"});
  take({"RENAME", "in", "out"});
  take({"LMOVE", "in", "out", "RIGHT", "LEFT"});
  take({"LMOVEM", "in", "out", "LEFT", "LEFT", "EXACTLY", "3", "BULK"});
  take({"SET", "out", "1"});
  EXPECT_EQ(output.passed, (Texts{"MSET in 2", "DEL in", "DEL in", "RPOP in", "LPOP in 3"}));
  EXPECT_TRUE(unsure.is_empty());
}

TEST_F(Sorting, what_is_made_from_an_unwanted_key_is_read) {
  take({"RENAME", "out", "in1"});
  take({"SUNIONSTORE", "in2", "in", "out"});
  take({"SORT", "in", "BY", "weight*", "STORE", "in3"});
  EXPECT_EQ(output.passed, Texts{});
  EXPECT_EQ(requested(), "in1 in2 in3");
}

TEST_F(Sorting, a_reader_of_lines_gets_the_command_as_it_was_and_the_value) {
  output.runs_commands = false;
  take({"MSET", "out", "1", "in", "2"});
  take({"RENAME", "out", "in"});
  EXPECT_EQ(output.passed, (Texts{"MSET out 1 in 2", "RENAME out in"}));
  EXPECT_EQ(requested(), "in");
}

TEST_F(Sorting, what_is_made_from_an_unsure_key_is_read_together_with_it) {
  unsure.add({0, "in1"});
  const std::uint64_t generation = unsure.end_generation();
  EXPECT_EQ(requested(), "in1");
  take({"COPY", "in1", "in2"});
  take({"LMOVE", "in3", "in1", "LEFT", "LEFT"});
  EXPECT_EQ(requested(), "in2 in1");
  unsure.remove({0, "in1"});
  EXPECT_TRUE(unsure.has_generation(0, generation)) << "a restart must meet the cause again";
}

TEST_F(Sorting, a_change_that_the_target_has_is_not_sent_again_but_its_key_is_read) {
  take({"INCR", "in"}, 1, true);
  take({"PUBLISH", "news", "old"}, 2, true);
  EXPECT_EQ(output.passed, Texts{});
  EXPECT_EQ(requested(), "in");
}

TEST_F(Sorting, a_swap_with_an_unwanted_database_needs_a_snapshot) {
  settings.filter.databases = {0};
  EXPECT_EQ(take({"SWAPDB", "1", "2"}), ChangeSorter::Loss{});
  EXPECT_EQ(take({"SWAPDB", "0", "2"}), (ChangeSorter::Loss{true, true, 0}));
  EXPECT_EQ(output.passed, Texts{});
}

SlotSet only(std::initializer_list<Bytes> keys) {
  SlotSet slots(16384);
  for (const Bytes key : keys) slots[topology::cluster_slot(key)] = true;
  return slots;
}

TEST_F(Sorting, the_deletions_of_a_slot_that_leaves_are_not_passed_on) {
  tenure.emplace(only({"in1", "in2"}));
  tenure->update(only({"in2"}), only({}), 100);
  take({"DEL", "in1"}, 100);
  EXPECT_EQ(requested(), "in1") << "a client may have deleted it before the move";
  unsure.remove({0, "in1"});
  take({"DEL", "in1"}, 101);
  take({"DEL", "in2"}, 102);
  EXPECT_TRUE(take({"FLUSHALL"}, 103).has_deleted);
  EXPECT_EQ(output.passed, Texts{"DEL in2"});
  EXPECT_TRUE(unsure.is_empty());
}

TEST(SlotTenure, a_slot_that_arrives_counts_when_its_keys_have_been_listed) {
  SlotTenure tenure(SlotSet{true, false});
  EXPECT_EQ(tenure.action_for(1, 5), KeyAction::ignore);
  tenure.update({true, true}, {false, false}, 10);
  ASSERT_TRUE(tenure.begin_walk());
  EXPECT_EQ(tenure.action_for(1, 20), KeyAction::read);
  tenure.end_walk(30);
  EXPECT_EQ(tenure.action_for(1, 30), KeyAction::read);
  EXPECT_EQ(tenure.action_for(1, 31), KeyAction::apply);
  EXPECT_EQ(tenure.at(29), (SlotRuns{{0, 0}}));
  EXPECT_EQ(tenure.at(30), (SlotRuns{{0, 1}}));
  EXPECT_FALSE(tenure.begin_walk());
}

TEST(SlotTenure, a_slot_that_comes_back_during_a_walk_is_walked_again) {
  SlotTenure tenure(SlotSet{false});
  tenure.update({true}, {false}, 10);
  ASSERT_TRUE(tenure.begin_walk());
  tenure.update({false}, {true}, 20);
  EXPECT_EQ(tenure.action_for(0, 1000), KeyAction::read) << "while it migrates";
  tenure.update({true}, {false}, 30);
  tenure.end_walk(40);
  EXPECT_TRUE(tenure.begin_walk());
}

TEST(SlotTenure, a_foreign_slot_may_have_come_and_gone_while_nobody_looked) {
  SlotTenure tenure(SlotSet{false});
  tenure.on_unwatched(10);
  EXPECT_EQ(tenure.action_for(0, 10), KeyAction::read);
  EXPECT_EQ(tenure.action_for(0, 11), KeyAction::ignore);
}

TEST(SlotTenure, a_snapshot_names_the_slots_whose_end_was_missed) {
  SlotTenure tenure(SlotSet{true, true, true});
  tenure.update({false, true, true}, SlotSet(3), 10);
  tenure.update({false, false, true}, SlotSet(3), 20);
  EXPECT_EQ(tenure.on_snapshot(15), (SlotSet{false, true, false}));
  EXPECT_EQ(tenure.action_for(1, 1), KeyAction::ignore);
  EXPECT_EQ(tenure.action_for(2, 1), KeyAction::apply);
}

struct Batch : testing::Test {
  void add(const Line& words) { batch.add_change({0, words}); }
  Texts commands() const {
    std::vector<Value> values;
    EXPECT_TRUE(resp::ReplyParser().feed(batch.commands().bytes, values));
    Texts texts;
    for (const Value& each : values)
      texts.push_back(joined(each.items, [](const Value& word) { return word.text; }));
    return texts;
  }
  // Every command gets 1, but for `odd`.
  std::string unsure_if(const std::string& odd, const Value& result) {
    std::vector<Value> results;
    for (const std::string& command : commands())
      results.push_back(command == odd ? result : Value::of_integer(1));
    findings = {};
    batch.check(results, findings);
    return joined(findings.unsure, [](const Key& each) { return each.key; });
  }

  RedisBatch batch;
  RedisBatch::Findings findings;
};

TEST_F(Batch, probes_begin_when_something_can_expire) {
  add({"INCR", "a"});
  add({"SET", "b", "1", "PXAT", "5"});
  add({"INCR", "a"});
  add({"HINCRBY", "h", "f", "1"});
  add({"HPEXPIREAT", "h", "5", "FIELDS", "1", "f"});
  EXPECT_EQ(commands(),
            (Texts{"SELECT 0", "INCR a", "SET b 1 PXAT 5", "EXISTS a", "INCR a", "EXISTS h",
                   "HINCRBY h f 1", "HEXISTS h f", "HPEXPIREAT h 5 FIELDS 1 f"}));
}

TEST_F(Batch, a_missing_key_makes_all_that_follows_from_it_unsure) {
  add({"PEXPIREAT", "a", "5"});
  add({"COPY", "a", "b"});
  add({"LMOVE", "c", "d", "LEFT", "LEFT"});
  EXPECT_EQ(unsure_if("", {}), "");
  EXPECT_EQ(unsure_if("EXISTS d", Value::of_integer(0)), "d");
  EXPECT_EQ(unsure_if("EXISTS c", Value::of_integer(0)), "c d");
  EXPECT_EQ(unsure_if("PEXPIREAT a 5", Value::of_text(Value::Kind::error, "ERR no")), "a b");
  RedisBatch next;
  const Line words = {"RENAME", "b", "e"};
  next.add_change({0, words});
  next.follow(findings);
  EXPECT_TRUE(findings.unsure.contains(KeyView{0, "e"}));
}

TEST_F(Batch, a_field_that_keeps_its_expiry_is_set_plainly_while_no_field_has_one) {
  const Line words = {"HSETEX", "h", "KEEPTTL", "FIELDS", "1", "f", "1.5"};
  add(words);
  add({"HSETEX", "h", "PXAT", "5", "FIELDS", "1", "f", "1"});
  add(words);
  EXPECT_EQ(commands().at(1), "HSET h f 1.5");
  EXPECT_EQ(commands().back(), "HSETEX h KEEPTTL FIELDS 1 f 1.5");
}

TEST_F(Batch, without_results_every_probe_counts_as_failed) {
  add({"SET", "a", "1", "PXAT", "5"});
  add({"INCR", "b"});
  batch.check({}, findings);
  EXPECT_EQ(findings.unsure, (std::set<Key, KeyOrder>{{0, "b"}}));
}

TEST_F(Batch, a_value_that_the_target_refuses_is_not_asked_for_again) {
  batch.add_value({0, "a"}, {});
  EXPECT_EQ(unsure_if("DEL a", Value::of_text(Value::Kind::error, "ERR no")), "");
  EXPECT_EQ(findings.difference, "DEL \"a\": ERR no");
}

std::string dump_of(persist::RdbType type, const Texts& elements) {
  std::string dump;
  persist::begin_dump(dump, type);
  dump += static_cast<char>(elements.size());
  for (const std::string& each : elements) dump += static_cast<char>(each.size()) + each;
  persist::end_dump(dump);
  return dump;
}

TEST(SameValue, depends_on_the_order_of_a_list_but_not_of_a_set) {
  using persist::RdbType;
  EXPECT_TRUE(
      have_same_value(dump_of(RdbType::set, {"a", "b"}), dump_of(RdbType::set, {"b", "a"})));
  EXPECT_FALSE(
      have_same_value(dump_of(RdbType::set, {"a", "b"}), dump_of(RdbType::set, {"a", "c"})));
  EXPECT_FALSE(
      have_same_value(dump_of(RdbType::list, {"a", "b"}), dump_of(RdbType::list, {"b", "a"})));
  EXPECT_FALSE(have_same_value(dump_of(RdbType::list, {"ab"}), dump_of(RdbType::list, {"a", "b"})));
  EXPECT_FALSE(have_same_value(dump_of(RdbType::list, {"a"}), dump_of(RdbType::set, {"a"})));
  EXPECT_FALSE(have_same_value(dump_of(RdbType::list, {"a"}), ""));
}

TEST(Lag, is_the_age_of_the_oldest_change_that_has_not_arrived) {
  const Instant start{100s};
  Lag lag;
  lag.on_source(10, start);
  lag.on_source(30, start + 2s);
  EXPECT_EQ(lag.time(start + 5s), 5s);
  lag.on_delivered(10);
  EXPECT_EQ(lag.time(start + 5s), 3s);
  EXPECT_EQ(lag.bytes(), 20);
  lag.on_delivered(30);
  EXPECT_EQ(lag.time(start + 5s), 0s);
}

}  // namespace
}  // namespace banyan::changes
