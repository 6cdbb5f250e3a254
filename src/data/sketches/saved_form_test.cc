#include "data/sketches/saved_form.h"

#include <gtest/gtest.h>

#include <vector>

#include "data/persist/owned_entry.h"
#include "data/persist/rdb_shape.h"
#include "data/persist/rdb_test_support.h"
#include "data/persist/values.h"
#include "data/values/opaque_body.h"

namespace banyan::sketches {
namespace {

using namespace persist;

// A module value, written by hand as RedisBloom writes it.
class ByHand {
 public:
  ByHand(Bytes name, std::uint64_t version) { append_length(bytes_, module_id(name, version)); }
  ByHand& numbers(std::initializer_list<std::uint64_t> values) {
    for (const std::uint64_t value : values) {
      append_length(bytes_, kModuleUnsigned);
      append_length(bytes_, value);
    }
    return *this;
  }
  ByHand& real(double value) {
    append_length(bytes_, kModuleDouble);
    append_double(bytes_, value);
    return *this;
  }
  ByHand& text(Bytes value) {
    append_length(bytes_, kModuleString);
    append_string(bytes_, value, Compression::off);
    return *this;
  }
  std::string end() { return bytes_ + '\0'; }

 private:
  std::string bytes_;
};

struct LoadedFilter {
  OwnedEntry entry;
  std::string error;
};
LoadedFilter loaded_filter(Bytes payload) {
  const values::EncodingLimits limits;
  RdbReader reader(payload);
  auto entry = load_value(reader, RdbType::module_2, "key", {.limits = limits});
  if (!entry) return {nullptr, std::string(entry.error().text())};
  EXPECT_TRUE(reader.at_end());
  return {OwnedEntry(*entry), ""};
}

std::string saved_filter(const store::Entry& entry) {
  std::string out;
  append_value(out, entry, Compression::off);
  return out;
}

// The filter of BF.SCANDUMP's documentation.
const std::string kBits = b("\x01\b\x00\x80\x00\x04 \x00");
constexpr double kBitsPerItem = 6.235224;

TEST(SavedFormTest, module_types_are_named_as_redis_names_them) {
  for (const char* name : {"MBbloom--", "MBbloomCF", "CMSk-TYPE", "TopK-TYPE"}) {
    EXPECT_EQ(module_name(module_id(name, 4)), name);
    EXPECT_EQ(module_version(module_id(name, 4)), 4U);
  }
}

TEST(SavedFormTest, loads_bloom_filters_of_every_version_of_redisbloom) {
  const auto layer = [](ByHand& out, bool has_bits) -> ByHand& {
    out.numbers({10}).real(0.05).numbers({5}).real(kBitsPerItem);
    if (has_bits) out.numbers({64, 0});
    return out.text(kBits).numbers({1});
  };
  ByHand present("MBbloom--", 4);
  const std::string payload = layer(present.numbers({1, 1, 5, 2}), true).end();
  const LoadedFilter filter = loaded_filter(payload);
  ASSERT_EQ(filter.error, "");
  EXPECT_TRUE(values::BloomBody::of(filter.entry->body()).contains("item1"));
  EXPECT_FALSE(values::BloomBody::of(filter.entry->body()).contains("item2"));
  EXPECT_EQ(saved_filter(*filter.entry), payload);

  ByHand third("MBbloom--", 3), first("MBbloom--", 1), zeroth("MBbloom--", 0);
  EXPECT_EQ(loaded_filter(layer(third.numbers({1, 1, 5}), true).end()).error, "");
  EXPECT_EQ(loaded_filter(layer(first.numbers({1, 1}), true).end()).error, "");
  EXPECT_EQ(loaded_filter(layer(zeroth.numbers({1, 1}), false).end()).error, "");
  ByHand fifth("MBbloom--", 5);
  EXPECT_EQ(loaded_filter(fifth.end()).error,
            "MBbloom--: encoding version 5 is too new (at byte 9)");
}

TEST(SavedFormTest, loads_cuckoo_filters_of_every_version_of_redisbloom) {
  const std::string slots = b("\x00\x00\x00\x00\a\x00\x00\x00");
  ByHand present("MBbloomCF", 4), old("MBbloomCF", 3);
  const std::string payload =
      present.numbers({1, 4, 1, 0, 2, 20, 1}).numbers({4}).text(slots).end();
  for (const std::string& each : {payload, old.numbers({1, 4, 1}).text(slots).end()}) {
    const LoadedFilter filter = loaded_filter(each);
    ASSERT_EQ(filter.error, "");
    EXPECT_TRUE(values::CuckooBody::of(filter.entry->body()).contains("item1"));
    EXPECT_EQ(saved_filter(*filter.entry), payload);
  }
}

TEST(SavedFormTest, loads_sketches_and_lists_of_redisbloom) {
  std::string counters(2 * 3 * 4, '\0');
  counters[0] = 5;
  ByHand sketch("CMSk-TYPE", 0);
  const std::string payload = sketch.numbers({2, 3, 5}).text(counters).end();
  EXPECT_EQ(saved_filter(*loaded_filter(payload).entry), payload);

  // Three places, of which the first is not used; where items were, pointers have no meaning.
  const auto place = [](std::uint32_t count, std::uint64_t pointer) {
    return little_endian(std::uint32_t{77}) + little_endian(std::uint32_t{3}) +
           little_endian(pointer) + little_endian(count) + std::string(4, '\0');
  };
  ByHand top("TopK-TYPE", 0);
  top.numbers({3, 2, 1}).real(0.9).text(std::string(16, '\0'));
  top.text(place(0, 0) + place(9, 0x7f0012345678) + place(4, 0x7f0012345679));
  const LoadedFilter list =
      loaded_filter(top.text(b("\0")).text(b("foo\0")).text(b("bar\0")).end());
  ASSERT_EQ(list.error, "");
  const auto items = values::TopKBody::of(list.entry->body()).list();
  ASSERT_EQ(items.size(), 2U);
  EXPECT_EQ(items[0].item, "foo");
  EXPECT_EQ(items[0].count, 9U);
  EXPECT_TRUE(values::TopKBody::of(list.entry->body()).contains("bar"));
}

TEST(SavedFormTest, figures_that_cannot_be_are_refused) {
  const std::string slots(8, '\0');
  const std::string counters(24, '\0');
  ByHand none("MBbloom--", 4), buckets("MBbloomCF", 4), odd("MBbloomCF", 4), size("MBbloomCF", 4);
  ByHand wide("CMSk-TYPE", 0), deep("CMSk-TYPE", 0), decay("TopK-TYPE", 0), end("TopK-TYPE", 0);
  for (const std::string& payload :
       {none.numbers({0, 0, 5, 2}).end(),
        buckets.numbers({1, 4, 0, 0, 2, 20, 1}).numbers({8}).text(slots).end(),
        odd.numbers({1, 3, 0, 0, 2, 20, 1}).numbers({3}).text(slots.substr(0, 6)).end(),
        size.numbers({1, 4, 0, 0, 0, 20, 1}).numbers({4}).text(slots).end(),
        wide.numbers({1ULL << 62, 4, 0}).text("").end(),
        deep.numbers({1, 1ULL << 40, 0}).text(counters).end(),
        decay.numbers({1, 1, 1}).real(2).text(slots).text(counters).text(b("\0")).end(),
        end.numbers({1, 1, 1}).real(0.5).text(slots).text(counters).text("a").end()}) {
    EXPECT_NE(loaded_filter(payload).error.find(" integrity check failed"), std::string::npos);
  }
  ByHand unknown("latertype", 3);
  EXPECT_NE(loaded_filter(unknown.end()).error.find("unsupported module type 'latertype'"),
            std::string::npos);
}

}  // namespace
}  // namespace banyan::sketches
