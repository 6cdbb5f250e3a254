#include "data/persist/rdb_loader.h"

#include <gtest/gtest.h>

#include "base/rng.h"
#include "data/persist/rdb_encoder.h"
#include "data/persist/rdb_test_support.h"

namespace banyan::persist {
namespace {

// A file with everything that may matter for cutting: long and short items, compressed ones,
// expiry, a list of many elements.
std::string small_file() {
  std::string out;
  RdbEncoder rdb(out, {});
  rdb.begin({.replication = RdbInfo::Replication{.id = std::string(40, 'r')}});
  rdb.select_db(0);
  rdb.resize_db(5, 1);
  rdb.key(RdbType::string, "plain", {.expires_at = 1'700'000'000'000, .frequency = 3});
  rdb.encode_string("value");
  rdb.key(RdbType::string, "number", {.idle_seconds = 70});
  rdb.encode_int(-70'000);
  rdb.key(RdbType::string, std::string(60, 'k'), {});
  rdb.encode_string(std::string(300, 'v'));
  rdb.key(RdbType::list, "list", {});
  rdb.encode_length(40);
  for (int i = 0; i < 40; ++i) rdb.encode_int(i * 100);
  rdb.function("#!lua name=f");
  rdb.select_db(9);
  rdb.key(RdbType::string, "last", {});
  rdb.encode_string("");
  rdb.end();
  return out;
}

TEST(RdbLoaderTest, gives_the_sink_all_that_is_in_the_file) {
  EXPECT_EQ(load_whole(small_file()).lines,
            (std::vector<std::string>{
                "aux redis-ver=8.8.0", "aux redis-bits=64", "aux ctime=0", "aux used-mem=0",
                "aux repl-stream-db=0", "aux repl-id=" + std::string(40, 'r'), "aux repl-offset=0",
                "aux aof-base=0", "select 0", "resize 5 1",
                "string plain=value expires=1700000000000 freq=3", "string number=-70000 idle=70",
                "string " + std::string(60, 'k') + "=" + std::string(300, 'v'), "list list #119",
                "function #!lua name=f", "select 9", "string last=", "end"}));
}

// The frame of Zstandard has one raw block, and no checksum.
TEST(RdbLoaderTest, a_compressed_file_loads_in_pieces_of_any_size_and_only_whole) {
  const std::string rdb = small_file();
  const std::size_t block = rdb.size() << 3 | 1;
  const std::string file = std::string("VCS\1\2\0\1\x28\xb5\x2f\xfd\0\x38", 13) +
                           static_cast<char>(block) + static_cast<char>(block >> 8) + '\0' + rdb;
  for (const std::size_t step : {1U, 2U, 7U, 100U, 10'000U})
    EXPECT_EQ(load_in_steps(file, step).lines, load_whole(rdb).lines) << step;
  EXPECT_NE(load_whole(file.substr(0, file.size() - 1)).lines.back(), "end");
}

TEST(RdbLoaderTest, pieces_of_any_size_give_the_same) {
  const std::string file = small_file();
  const Loaded whole = load_whole(file);
  EXPECT_EQ(whole.error, "");
  EXPECT_EQ(whole.taken, file.size());
  for (std::size_t step = 1; step <= file.size(); ++step)
    EXPECT_EQ(load_in_steps(file, step), whole) << step;
}

TEST(RdbLoaderTest, a_file_cut_anywhere_is_a_short_read) {
  const std::string file = small_file();
  const Loaded whole = load_whole(file);
  for (std::size_t cut = 0; cut < file.size(); ++cut) {
    const Loaded loaded = load_whole(Bytes(file).substr(0, cut));
    EXPECT_EQ(loaded.code, Errc::need_more);
    EXPECT_EQ(loaded.error, "The snapshot is truncated: it ends at byte " + std::to_string(cut) +
                                ", before its end marker");
    ASSERT_LE(loaded.lines.size(), whole.lines.size());
    EXPECT_TRUE(std::equal(loaded.lines.begin(), loaded.lines.end(), whole.lines.begin()));
  }
}

TEST(RdbLoaderTest, a_flipped_bit_is_found_out) {
  const std::string file = small_file();
  for (std::size_t bit = 0; bit < file.size() * 8; ++bit) {
    std::string broken = file;
    broken[bit / 8] = static_cast<char>(broken[bit / 8] ^ (1 << (bit % 8)));
    const Loaded loaded = load_whole(broken);
    // Older versions have no checksum: then the file ends early, and is not all taken.
    EXPECT_TRUE(!loaded.error.empty() || loaded.taken < broken.size()) << bit;
    EXPECT_TRUE(loaded.error.empty() || loaded.code == Errc::corrupt ||
                loaded.code == Errc::need_more);
    EXPECT_EQ(load_in_steps(broken, 7), loaded) << bit;
  }
}

TEST(RdbLoaderTest, a_flipped_bit_without_checksum_never_does_worse_than_another_value) {
  const std::string file = small_file();
  for (std::size_t bit = 0; bit < file.size() * 8; ++bit) {
    std::string broken = file;
    broken[bit / 8] = static_cast<char>(broken[bit / 8] ^ (1 << (bit % 8)));
    const Loaded loaded = load_in_steps(broken, broken.size(), {.verify_checksum = false});
    EXPECT_TRUE(loaded.error.empty() || loaded.code == Errc::corrupt ||
                loaded.code == Errc::need_more);
  }
}

TEST(RdbLoaderTest, a_wrong_checksum_is_told_as_redis_does) {
  std::string file = b("REDIS0011\xff") + little_endian<std::uint64_t>(0xabc);
  EXPECT_EQ(
      load_whole(file).error,
      fmt::format(
          "RDB CRC error: the data have the checksum {:x}, but the file records abc (at byte 18)",
          crc64(0, b("REDIS0011\xff"))));
  EXPECT_EQ(load_in_steps(file, 100, {.verify_checksum = false}).error, "");
}

TEST(RdbLoaderTest, what_follows_the_end_is_left_to_the_caller) {
  const std::string file = small_file();
  const std::string with_tail = file + "*1\r\n$4\r\nPING\r\n";
  for (std::size_t step : {1UL, 5UL, 64UL, file.size() - 3, with_tail.size()})
    EXPECT_EQ(load_in_steps(with_tail, step).taken, file.size()) << step;
}

TEST(RdbLoaderTest, an_item_over_the_limit_is_refused_before_it_has_come) {
  const std::string start = b("REDIS0011\x00\x01k\x80\x00\x10\x00\x00");
  EXPECT_EQ(load_in_steps(start, 3, {.item_bytes_max = 1 << 20}).error,
            "an item of at least 1048584 bytes is over the limit of 1048576 (at byte 9)");
  EXPECT_EQ(load_in_steps(start, 3, {.item_bytes_max = 2 << 20}).code, Errc::need_more);
}

TEST(RdbLoaderTest, a_long_item_in_tiny_pieces_takes_linear_time) {
  std::string out;
  RdbEncoder rdb(out, {});
  rdb.begin({});
  rdb.key(RdbType::list, "long", {});
  rdb.encode_length(400'000);
  for (int i = 0; i < 400'000; ++i) rdb.encode_string("x");
  rdb.end();
  // 800 KB, a byte at a time: were the item walked again for each byte, this would take hours.
  const Loaded loaded = load_in_steps(out, 1);
  EXPECT_EQ(loaded.error, "");
  EXPECT_EQ(loaded.lines.back(), "end");
}

struct RefusingSink final : RdbSink {
  Result<> on_aux(Bytes, Bytes) override { return {}; }
  Result<> on_select(std::uint64_t) override { return {}; }
  Result<> on_resize(std::uint64_t, std::uint64_t) override { return {}; }
  Result<> on_key(const RdbKey& key) override { return std::unexpected(unsupported(key.type)); }
  Result<> on_function(Bytes) override { return {}; }
  Result<> on_end() override { return {}; }
};

TEST(RdbLoaderTest, what_the_sink_refuses_ends_the_load) {
  RefusingSink sink;
  RdbLoader loader(sink, {});
  const auto progress = loader.feed(with_end(b("REDIS0011\x04\x01k\x00")));
  ASSERT_FALSE(progress.has_value());
  EXPECT_EQ(progress.error().text(), "type 4 (hash) not supported yet by this build");
}

}  // namespace
}  // namespace banyan::persist
