#include "node/storage/data_loader.h"

#include <gtest/gtest.h>

#include <string>
#include <thread>

#include "dispatch/node_for_test.h"

namespace banyan::node {
namespace {

// Runs each piece of background work on a thread of its own.
class Helper final : public dispatch::TestLoop {
 public:
  void offload(Task work, Task) override { threads_.emplace_back(std::move(work)); }

 private:
  std::vector<std::jthread> threads_;
};

struct Load {
  explicit Load(std::vector<Loop*> helpers = {})
      : loader(keyspace, {.helpers = std::move(helpers)}) {}
  Result<> add(const std::string& key) {
    return loader.sink().on_key({.key = key,
                                 .type = persist::RdbType::string,
                                 .meta = {},
                                 .payload = Bytes("\x01v", 2),
                                 .payload_offset = 0});
  }
  // Keys k0 ..., and one of them again at the end.
  Result<> all_with_one_again(int count, const std::string& again) {
    for (int i = 0; i < count; ++i) TRY_DO(add("k" + std::to_string(i)));
    TRY_DO(add(again));
    return loader.sink().on_end();
  }

  store::Keyspace keyspace{{.secret = {1, 2}}};
  DataLoader loader;
};

TEST(DataLoaderTest, every_key_is_there_at_the_end) {
  Load load;
  for (int i = 0; i < 1000; ++i) ASSERT_TRUE(load.add("k" + std::to_string(i)));
  ASSERT_TRUE(load.loader.sink().on_end());
  EXPECT_EQ(load.loader.keys_loaded(), 1000U);
  const DataLoader::Content content = load.loader.take();
  EXPECT_EQ(content[0]->size(), 1000U);
  for (int i = 0; i < 1000; ++i) {
    const std::string name = "k" + std::to_string(i);
    const store::Key key = load.keyspace.key(name);
    EXPECT_TRUE(content[0]->table(key.table).find(key.text, key.hash)) << name;
  }
}

TEST(DataLoaderTest, a_key_that_comes_twice_is_an_error_however_far_apart) {
  for (const auto& [count, again] : {std::pair(1, "k0"), {63, "k62"}, {64, "k0"}, {500, "k7"}}) {
    Load load;
    const Result<> loaded = load.all_with_one_again(count, again);
    ASSERT_FALSE(loaded) << count;
    EXPECT_EQ(loaded.error().text(),
              "The snapshot contains the key '" + std::string(again) + "' twice in database 0");
  }
}

TEST(DataLoaderTest, the_same_key_in_two_databases_is_two_keys) {
  Load load;
  ASSERT_TRUE(load.add("k"));
  ASSERT_TRUE(load.loader.sink().on_select(1));
  ASSERT_TRUE(load.add("k"));
  ASSERT_TRUE(load.loader.sink().on_end());
  EXPECT_EQ(load.loader.keys_loaded(), 2U);
}

TEST(DataLoaderTest, a_refusal_of_what_the_file_asks_for_tells_where_that_is) {
  for (const auto& [item, refusal] :
       {std::pair(std::string("\xfe\x10"),
                  "the data use database 16, but this server has only 16 databases; raise the "
                  "setting 'databases' (at byte 11)"),
        {"\xf5\x01x",
         "a library of functions cannot be loaded: Missing library metadata (at byte 12)"}}) {
    Load load;
    persist::RdbLoader parser(load.loader.sink(), {});
    const std::string file = "REDIS0011" + item;
    const auto loaded = parser.feed(file);
    ASSERT_FALSE(loaded);
    EXPECT_EQ(loaded.error().text(), refusal);
  }
}

TEST(DataLoaderTest, data_of_a_module_are_refused_by_its_name) {
  // Nine letters of six bits, and a version of ten: "ft_index1".
  const std::string id = std::string("\x81") + std::string("\x7e\xdf\xe2\x9d\xd7\xb1\xd4\x01", 8);
  for (const auto& [item, refusal] :
       {std::pair(std::string("\xf7") + id + std::string("\x02\x02\x00", 3),
                  "auxiliary data of the module"),
        {std::string("\x07\x01k") + id + std::string("\x02\x05\x00", 3), "module data"}}) {
    Load load;
    persist::RdbLoader parser(load.loader.sink(), {});
    const std::string file = "REDIS0011" + item + "\xff" + std::string(8, '\0');
    const auto loaded = parser.feed(file);
    ASSERT_FALSE(loaded);
    EXPECT_NE(loaded.error().text().find(std::string("The snapshot contains ") + refusal),
              Bytes::npos)
        << loaded.error().text();
    EXPECT_NE(loaded.error().text().find("'ft_index1'"), Bytes::npos) << loaded.error().text();
  }
}

TEST(DataLoaderTest, helpers_leave_nothing_out) {
  constexpr int kKeys = 200'000;
  Helper helpers[3];
  Load load({&helpers[0], &helpers[1], &helpers[2]});
  for (int i = 0; i < kKeys; ++i) {
    ASSERT_TRUE(load.loader.sink().on_select(i < kKeys / 2 ? 0 : 1));
    ASSERT_TRUE(load.add("k" + std::to_string(i)));
  }
  ASSERT_TRUE(load.loader.sink().on_end());
  EXPECT_EQ(load.loader.keys_loaded(), std::uint64_t{kKeys});
  (void)load.keyspace.exchange(load.loader.take());
  for (int i = 0; i < kKeys; ++i) {
    const std::string name = "k" + std::to_string(i);
    const store::Key key = load.keyspace.key(name);
    ASSERT_TRUE(load.keyspace.table(i < kKeys / 2 ? 0 : 1, key).find(key.text, key.hash)) << name;
  }
}

TEST(DataLoaderTest, helpers_find_a_key_that_comes_twice) {
  Helper helper;
  Load load({&helper});
  const Result<> loaded = load.all_with_one_again(100'000, "k7");
  ASSERT_FALSE(loaded);
  EXPECT_EQ(loaded.error().text(), "The snapshot contains the key 'k7' twice in database 0");
}

TEST(DataLoaderTest, a_load_may_be_given_up_while_helpers_are_at_work) {
  Helper helper;
  for (const int keys : {10'000, 50'000}) {
    Load load({&helper});
    for (int i = 0; i < keys; ++i) ASSERT_TRUE(load.add("k" + std::to_string(i)));
  }
}

// (The address sanitizer would report a leak.)
TEST(DataLoaderTest, a_load_that_is_given_up_frees_what_it_made) {
  Load load;
  EXPECT_TRUE(load.add("k"));
}

}  // namespace
}  // namespace banyan::node
