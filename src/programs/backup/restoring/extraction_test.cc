// Restores from a destination in memory, whose objects are made by hand.
#include "programs/backup/restoring/extraction.h"

#include <gtest/gtest.h>

#include "base/crc.h"
#include "data/persist/rdb_encoder.h"
#include "net/kernel_env.h"
#include "programs/backup/restoring/piecewise.h"
#include "topology/slot_map.h"

namespace banyan::backup {
namespace {

class Memory final : public Destination {
 public:
  Result<std::vector<StoredObject>> list(Bytes folder) override {
    std::vector<StoredObject> found;
    for (const auto& [name, content] : objects_)
      if (name.starts_with(folder)) found.push_back({name, content.size()});
    return found;
  }
  Result<std::string> read(const std::string& name, std::uint64_t offset,
                           std::size_t size) override {
    if (!objects_.contains(name)) return missing(name);
    return objects_.at(name).substr(offset, size);
  }
  Result<> put(const std::string& name, Bytes content) override {
    objects_[name] = content;
    return {};
  }
  Result<> put_if_absent(const std::string&, Bytes) override { return fail("unused"); }
  Result<std::unique_ptr<Upload>> begin_upload(const std::string&, std::uint64_t) override {
    return fail("unused");
  }
  Result<> remove(const std::string&) override { return fail("unused"); }
  Result<> remove_unfinished() override { return fail("unused"); }
  Result<UnixMs> read_clock() override { return fail("unused"); }
  bool is_remote() const override { return false; }

 private:
  std::map<std::string, std::string> objects_;
};

class ExtractionTest : public testing::Test, private Target {
 protected:
  using Words = std::vector<Bytes>;

  // The commands of the shard get the offsets 1, 2 and so on. Its keys hold their own names.
  void add_shard(const Words& keys, const std::vector<Words>& commands, Point::Shard at) {
    std::string rdb, pending;
    persist::RdbEncoder encoder(pending, {});
    encoder.begin({});
    for (const Bytes key : keys) {
      encoder.key(persist::RdbType::string, key, {});
      encoder.encode_string(key);
    }
    encoder.end();
    encoder.take(rdb);
    const std::string packed = pack({}, rdb), timeline = std::to_string(backup_.bases.size());
    backup_.bases.push_back({.object = base_name(0, {1, backup_.bases.size()}, {}),
                             .timeline = timeline,
                             .first_segment = 1,
                             .keys = keys.size(),
                             .bytes = packed.size(),
                             .checksum = crc64(0, packed)});
    ASSERT_TRUE(memory_.put(backup_.bases.back().object, packed));
    Stretch& stretch = segment_.stretches.emplace_back(Stretch{.timeline = timeline});
    for (const Words& words : commands) {
      const changes::Command command{0, words};
      append_records(stretch.records, {{&command, 1}, ++stretch.to.at.offset});
    }
    segment_.points[0].shards.push_back(std::move(at));
  }

  // Returns "key=value ..." in the order of the keys, or the error.
  std::string restored(bool is_best_effort = false, const changes::Filter& filter = {}) {
    const Keyring keys;
    const Repository repository{env_, console_, memory_, keys};
    CHECK(memory_.put(segment_name(segment_, 1, {}), pack({}, to_bytes(segment_))) &&
          memory_.put(description_name(backup_.id), to_bytes(backup_)));
    const Result<Catalog> catalog = read_catalog(memory_);
    const Result<Plan> plan = make_plan(repository, *catalog, 1000);
    got_.clear();
    const Result<Extracted> totals = extract(repository, *plan,
                                             {.filter = filter,
                                              .is_best_effort = is_best_effort,
                                              .temporary_directory = testing::TempDir(),
                                              .memory_bytes = memory_bytes_},
                                             *this);
    std::string text = totals ? "" : totals.error().describe();
    for (const std::string& each : got_) text += each + " ";
    return text;
  }

  std::optional<std::uint64_t> memory_bytes_;
  const std::uint32_t slot_ = topology::slot_of("t", 16384);
  const changes::SlotRuns the_slot_{{slot_, slot_}}, later_slots_{{slot_ + 1, 16383}};

 private:
  Result<> add_key(unsigned, const store::Entry& entry, UnixMs) override {
    IntegerText room;
    got_.insert(std::string(entry.key()) + "=" + std::string(entry.text(room)));
    return {};
  }
  Result<> add_function(const std::string&, Bytes) override { return {}; }
  Result<> finish() override { return {}; }

  net::KernelEnv env_;
  Console console_{"test"};
  Memory memory_;
  Backup backup_{.id = 1000, .slots = 16384, .segment = 1};
  Segment segment_{.number = 1, .last = 1, .backup = 1000, .points = {{1000, 1000}}};
  std::multiset<std::string> got_;
};

TEST(ReadSegments, reads_the_merged_segment_if_those_of_the_catalog_are_gone) {
  Memory before, after;
  const auto put = [](Memory& memory, std::uint64_t number, std::uint64_t last) {
    const Segment segment{number, last};
    CHECK(memory.put(segment_name(segment, 1, {}), pack({}, to_bytes(segment))).has_value());
  };
  for (std::uint64_t number = 1; number <= 5; ++number) put(before, number, number);
  put(after, 1, 1);
  put(after, 1, 3);
  put(after, 5, 5);
  std::string read;
  ASSERT_TRUE(read_segments(after, {}, read_catalog(before)->segments,
                            [&](const SegmentEntry&, const Result<Segment>& got) {
                              read +=
                                  got ? std::to_string(got->number * 10 + got->last) + " " : "- ";
                              return Result<>();
                            }));
  EXPECT_EQ(read, "11 13 - 55 ");
}

TEST_F(ExtractionTest, a_key_in_flight_is_restored_once_whichever_shard_comes_first) {
  // At its offset, the target had not received the key that the source had deleted at its own.
  add_shard({},
            {{"SET", "{t}flying", "moved"}, {"SET", "{t}next", "moved"}, {"SET", "{t}new", "x"}},
            {.offset = 0, .late_offset = 2, .slots = later_slots_});
  add_shard({"{t}flying", "{t}next"}, {{"DEL", "{t}flying"}, {"DEL", "{t}next"}},
            {.offset = 1, .late_offset = 2, .slots = the_slot_, .moving = the_slot_});
  EXPECT_EQ(restored(), "{t}flying=moved {t}next={t}next ");
}

TEST_F(ExtractionTest, keys_of_a_slot_that_has_left_a_shard_do_not_come_back) {
  add_shard({"{t}stale"}, {}, {.slots = later_slots_});
  add_shard({"{t}old"}, {{"CLUSTER", "FLUSHSLOT", std::to_string(slot_)}, {"SET", "{t}new", "1"}},
            {.offset = 2, .late_offset = 2, .slots = the_slot_});
  EXPECT_EQ(restored(), "{t}new=1 ");
}

TEST_F(ExtractionTest, gives_the_same_values_if_they_do_not_fit_into_the_memory) {
  std::vector<std::string> keys, values;
  for (std::size_t i = 0; i < 600; ++i) {
    keys.push_back("key" + std::to_string(i));
    values.emplace_back(5000 + i, static_cast<char>('a' + i % 26));
  }
  std::vector<Words> commands;
  for (std::size_t i = 0; i < keys.size(); ++i) commands.push_back({"SET", keys[i], values[i]});
  for (std::size_t i = 0; i < keys.size(); i += 7) commands.push_back({"APPEND", keys[i], "!"});
  commands.push_back({"RENAME", "key1", "renamed"});
  commands.push_back({"COPY", "key2", "copied"});
  commands.push_back({"DEL", "key3"});
  add_shard(
      {}, commands,
      {.offset = std::ssize(commands), .late_offset = std::ssize(commands), .slots = {{0, 16383}}});
  const std::string in_memory = restored();
  ASSERT_TRUE(in_memory.contains("renamed=" + values[1]));
  memory_bytes_ = 0;
  EXPECT_TRUE(restored() == in_memory);
}

TEST_F(ExtractionTest, keys_in_flight_need_not_fit_into_the_memory) {
  const std::string value(5000, 'v');
  std::vector<std::string> keys(600);
  std::vector<Words> commands;
  for (std::string& key : keys) {
    key = "{t}" + std::to_string(commands.size());
    commands.push_back({"SET", key, value});
  }
  add_shard({}, commands,
            {.offset = 0, .late_offset = std::ssize(commands), .slots = later_slots_});
  add_shard({}, {}, {.slots = the_slot_, .moving = the_slot_});
  const std::string in_memory = restored();
  ASSERT_TRUE(in_memory.contains("{t}599=" + value));
  memory_bytes_ = 0;
  EXPECT_TRUE(restored() == in_memory);
}

TEST_F(ExtractionTest, a_command_that_cannot_be_replayed_is_named) {
  add_shard({"{t}k"}, {{"TS.LATER", "{t}doc", "1", "1"}, {"APPEND", "{t}k", "!"}},
            {.offset = 2, .late_offset = 2, .slots = the_slot_});
  EXPECT_TRUE(restored().starts_with("the command TS.LATER \"{t}doc\"")) << restored();
  EXPECT_EQ(restored(true), "{t}k={t}k! ");
  EXPECT_EQ(restored(false, {{"*k"}}), "{t}k={t}k! ");
  EXPECT_TRUE(restored(false, {{"*doc"}}).starts_with("the command TS.LATER"));
}

TEST(Piecewise, a_temporary_name_has_both_ends_and_the_slot_of_its_key) {
  for (const std::uint32_t slots : {1024U, 16384U})
    for (const Bytes key : {"plain", "a{tag}b", "", "{}", "open{", "}close", "{}{x}"}) {
      const std::string name = temporary_name(key, slots);
      EXPECT_TRUE(name.starts_with(key) && name.ends_with(key) && name != key);
      EXPECT_EQ(topology::slot_of(name, slots), topology::slot_of(key, slots)) << key;
    }
}

}  // namespace
}  // namespace banyan::backup
