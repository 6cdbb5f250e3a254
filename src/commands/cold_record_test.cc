// Records in a segment whose file is in memory.
#include "commands/cold_record.h"

#include <gtest/gtest.h>

#include "base/rng.h"
#include "data/values/hash_value.h"

namespace banyan::commands {

using namespace persist;

namespace {

class ScratchInMemory final : public ScratchFile {
 public:
  explicit ScratchInMemory(std::string& bytes) : bytes_(bytes) {}
  Result<> write_at(std::uint64_t offset, std::span<const Block> blocks) override {
    EXPECT_EQ(offset, bytes_.size());
    bytes_.append(blocks.front().bytes, blocks.size_bytes());
    return {};
  }
  Result<> read_at(std::uint64_t offset, std::span<char> to) override {
    EXPECT_EQ(bytes_.copy(to.data(), to.size(), offset), to.size());
    return {};
  }

 private:
  std::string& bytes_;
};

struct OnlyScratch {
  auto creator() {
    return [this]() -> Result<std::unique_ptr<ScratchFile>> {
      if (is_full) return fail(Errc::io);
      return std::make_unique<ScratchInMemory>(bytes);
    };
  }

  std::string bytes;
  bool is_full = false;
};

class ColdRecords : public testing::Test {
 protected:
  OwnedEntry spill(Bytes text, UnixMs expiry = kNoExpiry) {
    const store::ColdValue value{segment->append(text, 8192), values::Type::string,
                                 values::Encoding::raw};
    return OwnedEntry(store::Entry::make_stub("key", value, expiry));
  }
  void write_all() {
    segment->close_buffer();
    while (segment->has_closed_buffer()) ASSERT_TRUE(segment->write_buffer(files.creator()));
  }
  static Result<std::string> read(const store::Entry& stub) {
    store::ColdRead read(0, stub);
    read.perform();
    return read.record;
  }

  OnlyScratch files;
  std::shared_ptr<store::ColdTotals> totals = std::make_shared<store::ColdTotals>();
  store::ColdPin segment = store::ColdSegment::make(0, totals);
};

TEST_F(ColdRecords, are_readable_before_and_after_they_are_written) {
  Rng rng(1);
  std::vector<std::pair<std::string, OwnedEntry>> all;
  for (int i = 0; i < 300; ++i) {
    const std::string text(rng.below(rng.chance(0.1) ? 30'000 : 600), static_cast<char>(i));
    all.emplace_back(text, spill(text));
    if (rng.chance(0.2) && segment->has_closed_buffer()) {
      ASSERT_TRUE(segment->write_buffer(files.creator()));
    }
    const auto& [earlier, stub] = all[rng.below(all.size())];
    ASSERT_EQ(read(*stub).value_or("error"), earlier);
  }
  write_all();
  EXPECT_EQ(totals->buffer_bytes, 0);
  for (const auto& [text, stub] : all) ASSERT_EQ(read(*stub).value_or("error"), text);
}

TEST_F(ColdRecords, stay_in_their_buffer_while_the_disk_is_full) {
  const OwnedEntry stub = spill("value");
  segment->close_buffer();
  files.is_full = true;
  EXPECT_FALSE(segment->write_buffer(files.creator()));
  EXPECT_EQ(read(*stub).value_or("error"), "value");
  files.is_full = false;
  write_all();
  EXPECT_TRUE(segment->is_written());
}

TEST_F(ColdRecords, are_refused_if_changed_zeroed_or_misplaced) {
  const OwnedEntry first = spill("one"), second = spill("two");
  write_all();
  const std::string whole = files.bytes;
  const std::size_t size = first->cold().place.size;
  for (std::size_t bit = 0; bit < 8 * size; ++bit) {
    files.bytes = whole;
    files.bytes[bit / 8] = static_cast<char>(files.bytes[bit / 8] ^ 1 << bit % 8);
    ASSERT_FALSE(read(*first)) << bit;
  }
  files.bytes.assign(whole.size(), '\0');
  EXPECT_FALSE(read(*first));
  files.bytes = whole.substr(size);
  EXPECT_FALSE(read(*first));
}

TEST_F(ColdRecords, count_as_live_until_their_stub_is_gone) {
  OwnedEntry stub = spill("value");
  stub.reset(store::Entry::with_expiry(stub.release(), 1000));
  stub.reset(store::Entry::with_expiry(stub.release(), kNoExpiry));
  EXPECT_EQ(segment->live_bytes(), 5 + store::ColdSegment::kChecksumBytes);
  store::ColdRead pinned(0, *stub);
  stub.reset(store::Entry::with_value(stub.release(), store::StringValue::of("new")));
  EXPECT_FALSE(stub->is_cold());
  EXPECT_EQ(totals->live_bytes, 0);
  EXPECT_EQ(totals->values, 0);
  segment = store::ColdSegment::make(1, totals);
  pinned.perform();
  EXPECT_EQ(pinned.record.value_or("error"), "value");
}

TEST_F(ColdRecords, give_an_entry_its_expiry_and_access_back) {
  const OwnedEntry stub = spill("12", 5000);
  stub->set_access(77);
  stub->set_age(-4);
  EXPECT_EQ(stub->age(), -4);
  const OwnedEntry entry = read_cold_value_now(*stub, {});
  EXPECT_EQ(entry->encoding(), values::Encoding::raw);
  EXPECT_EQ(entry->expiry(), 5000);
  EXPECT_TRUE(entry->has_access(77));
}

TEST(ColdValues, have_a_moderate_size_and_no_fields_that_expire) {
  const auto text_of = [](std::size_t size) {
    return OwnedEntry(store::Entry::make("key", store::StringValue::of(std::string(size, 'x'))));
  };
  EXPECT_FALSE(may_go_cold(*text_of(kColdBytesMin - 1)));
  EXPECT_TRUE(may_go_cold(*text_of(kColdBytesMin)));
  EXPECT_TRUE(may_go_cold(*text_of(kColdBytesMax)));
  EXPECT_FALSE(may_go_cold(*text_of(kColdBytesMax + 1)));
  const OwnedEntry hash(store::Entry::make_collection("key", values::Type::hash));
  (void)values::Hash(hash->body()).set("field", std::string(1000, 'x'), {}, kNoExpiry);
  EXPECT_TRUE(may_go_cold(*hash));
  (void)values::Hash(hash->body()).set("other", "x", {}, 1000);
  EXPECT_FALSE(may_go_cold(*hash));
}

}  // namespace
}  // namespace banyan::commands
