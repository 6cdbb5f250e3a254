// One large value of every type goes through each way in which values travel in pieces.
#include "data/persist/large_value.h"

#include <gtest/gtest.h>

#include "data/documents/parser.h"
#include "data/documents/text.h"
#include "data/persist/checksum_format.h"
#include "data/persist/rdb_encoder.h"
#include "data/persist/rdb_loader.h"
#include "data/persist/string_parts.h"
#include "data/persist/value_commands.h"
#include "data/values/hash_value.h"
#include "data/values/list.h"
#include "data/values/opaque_body.h"
#include "data/values/set.h"
#include "data/values/sorted_set.h"
#include "data/values/stream.h"
#include "resp/request_parser.h"

namespace banyan::persist {
namespace {

using store::Entry;
using values::Type;

const values::EncodingLimits kLargeLimits;
constexpr std::size_t kLargeCount = 40'000;

std::string text_for(std::size_t number) { return fmt::format("{}:{:040}", number * 7919, number); }

documents::Document large_document(std::size_t count) {
  std::string members, elements;
  for (std::size_t i = 0; i < count; ++i) {
    members += fmt::format(R"("{}":[{},null,"\"]"],)", text_for(i), i);
    elements += fmt::format(R"({{"id":{},"name":"{}"}},)", i, text_for(i));
  }
  const std::string text = fmt::format(R"({{"a":{{{}"z":1}},"b":[{}1e30]}})", members, elements);
  return *documents::Parser({1, 2}).parse(text);
}

void fill_stream(values::StreamValue& stream, std::size_t count) {
  values::StreamGroup* const group = stream.create_group("group", {}, 0);
  values::StreamConsumer* const consumer = group->create_consumer("reader", 5);
  for (std::size_t i = 1; i <= count; ++i) {
    const std::string value = text_for(i);
    const Bytes words[] = {"field", value};
    stream.append({i, 0}, words, kLargeLimits);
    group->assign({i, 0}, *consumer);
  }
}

void fill_hash(values::Body& body, std::size_t count) {
  for (std::size_t i = 0; i < count; ++i) {
    const std::string text = text_for(i);
    values::Hash(body).set(text, text, kLargeLimits, i % 3 == 0 ? 4'000'000'000'000 : kNoExpiry);
  }
}

void fill_sorted_set(values::Body& body, std::size_t count) {
  encodings::MemberGatherer members({1, 2});
  for (std::size_t i = 0; i < count; ++i) {
    const std::string text = text_for(i);
    members.add(text, members.hash(text), static_cast<double>(i % 1000) / 3);
  }
  values::SortedSet(body).assign(members, kLargeLimits);
}

arrays::Array large_array(std::size_t count) {
  arrays::Array array;
  for (std::size_t i = 0; i < count; ++i)
    array.set(i * i, arrays::Cell::of(std::to_string(i) + std::string(i % 50, 'x')));
  array.seek(7);
  return array;
}

t_digests::TDigest large_t_digest(std::size_t count) {
  t_digests::TDigest digest;
  for (std::size_t i = 0; i < count; ++i) digest.add(static_cast<double>(i * i % 997) / 7);
  return digest;
}

time_series::Series large_series(std::size_t count) {
  time_series::Series series;
  for (std::size_t i = 0; i < 12 * count; ++i)
    series.append_loaded({static_cast<std::int64_t>(i * i), static_cast<double>(i) / 7});
  return series;
}

vector_sets::VectorSet large_vector_set(std::size_t count) {
  vector_sets::VectorSet set({.dimension = 8});
  for (std::size_t i = 0; i < count; ++i) {
    const std::string name = text_for(4 * i);
    const std::uint64_t bits = hash_bytes(name, {1, 2});
    const Bytes components(reinterpret_cast<const char*>(&bits), sizeof bits);
    set.put(name, vector_sets::stored_vector(components, {1, 1}), "{}");
    set.work(8);
  }
  return set;
}

// The switch has no default, so that a new type does not compile without a value here.
OwnedEntry large_entry(Type type, std::size_t count = kLargeCount) {
  std::string all;
  for (std::size_t i = 0; i < count; ++i) all += text_for(i);
  if (type == Type::string) return OwnedEntry(Entry::make("key", store::StringValue::of(all)));
  OwnedEntry entry(Entry::make_collection("key", type));
  values::Body& body = entry->body();
  const auto each = [&](const auto& add) {
    for (std::size_t i = 0; i < count; ++i) add(text_for(i), i);
  };
  switch (type) {
    case Type::string:
      break;
    case Type::list:
      each([&](Bytes text, std::size_t) {
        values::List(body, kLargeLimits).push(encodings::ListEnd::tail, {&text, 1});
      });
      break;
    case Type::set:
      each([&](Bytes text, std::size_t) {
        values::Set(body).add(values::SetMember::of(text), kLargeLimits);
      });
      break;
    case Type::sorted_set:
      fill_sorted_set(body, count);
      break;
    case Type::hash:
      fill_hash(body, count);
      break;
    case Type::stream:
      fill_stream(values::Stream::of(body), count);
      break;
    case Type::bloom_filter:
      values::BloomBody::assign(body, *sketches::BloomFilter::make({.capacity = 400'000}));
      each([&](Bytes text, std::size_t) { (void)values::BloomBody::of(body).add(text); });
      break;
    case Type::cuckoo_filter:
      values::CuckooBody::assign(body, *sketches::CuckooFilter::make(1'000'000, {}));
      each([&](Bytes text, std::size_t) { (void)values::CuckooBody::of(body).add(text); });
      break;
    case Type::count_min_sketch:
      values::SketchBody::assign(body, *sketches::CountMinSketch::make(200'000, 3));
      each([&](Bytes text, std::size_t) { (void)values::SketchBody::of(body).add(text, 1); });
      break;
    case Type::top_k:
      values::TopKBody::assign(body, *sketches::TopK::make({10, 100'000, 3, 0.9}));
      each([&](Bytes text, std::size_t) { (void)values::TopKBody::of(body).add(text, 1); });
      break;
    case Type::document:
      values::DocumentBody::assign(body, large_document(count));
      break;
    case Type::suggestions:
      each([&](Bytes text, std::size_t i) {
        values::SuggestionsBody::of(body).put({std::to_string(i), static_cast<float>(i), text});
      });
      break;
    case Type::array:
      values::ArrayBody::assign(body, large_array(count));
      break;
    case Type::t_digest:
      values::OpaqueBody<Type::t_digest>::assign(body, large_t_digest(count));
      break;
    case Type::time_series:
      values::SeriesBody::assign(body, large_series(count));
      break;
    case Type::vector_set:
      values::VectorSetBody::assign(body, large_vector_set(count / 4));
      break;
  }
  return entry;
}

std::string checksum_of(const Entry& entry, std::size_t work = ValueProgress::kAllWork) {
  ChecksumFormat format;
  std::string text;
  ValueProgress progress;
  do {
    progress.work = work;
  } while (!format.append(text, entry, progress));
  format.end(text);
  return text;
}

std::string snapshot_of(const Entry& entry) {
  std::string bytes;
  RdbEncoder encoder(bytes, {.version = kRdbVersionWithFieldExpiry});
  encoder.begin({});
  encoder.select_db(0);
  for (const Bytes name : {"first", "second"}) {
    encoder.key(rdb_type(entry), name, {.expires_at = name.size()});
    encoder.value(entry);
  }
  encoder.end();
  return bytes;
}

struct LargeSink final : RdbSink {
  Result<> on_aux(Bytes, Bytes) override { return {}; }
  Result<> on_select(std::uint64_t) override { return {}; }
  Result<> on_resize(std::uint64_t, std::uint64_t) override { return {}; }
  Result<> on_function(Bytes) override { return {}; }
  Result<> on_end() override { return {}; }
  std::optional<LargeValue::Options> on_large_value(Bytes) override { return options; }
  Result<> on_key(const RdbKey& key) override {
    EXPECT_NE(key.large, nullptr);
    EXPECT_EQ(key.meta.expires_at, key.key.size());
    TRY(Entry* const entry, load_value(key, {.limits = kLargeLimits}));
    if (key.large != nullptr) forgotten = key.large->forgotten_bytes();
    entries.emplace_back(entry == nullptr ? nullptr : Entry::renamed(entry, "key"));
    return {};
  }

  // Returns the most bytes that the loader has held back.
  Result<std::size_t> load(Bytes snapshot, std::size_t step) {
    RdbLoader loader(*this, {});
    std::size_t held = 0;
    for (std::size_t at = 0; at < snapshot.size(); at += step) {
      TRY_DO(loader.feed(snapshot.substr(at, step)));
      held = std::max<std::size_t>(held, std::min(at + step, snapshot.size()) - loader.offset());
    }
    TRY_DO(loader.finish());
    return held;
  }

  LargeValue::Options options;
  std::vector<OwnedEntry> entries;
  std::uint64_t forgotten = 0;
};

class LargeValueTest : public testing::TestWithParam<std::size_t> {
 protected:
  const Type type_ = static_cast<Type>(GetParam());
  const OwnedEntry entry_ = large_entry(type_);
};

// A t-digest cannot become large.
std::vector<std::size_t> types_with_large_values() {
  std::vector<std::size_t> types;
  for (std::size_t type = 0; type < values::kTypeCount; ++type)
    if (static_cast<Type>(type) != Type::t_digest) types.push_back(type);
  return types;
}

INSTANTIATE_TEST_SUITE_P(Types, LargeValueTest, testing::ValuesIn(types_with_large_values()));

TEST_P(LargeValueTest, is_built_while_its_bytes_arrive) {
  const std::string snapshot = snapshot_of(*entry_);
  for (const std::size_t step : {997UL, 65'536UL}) {
    LargeSink sink;
    const Result<std::size_t> held = sink.load(snapshot, step);
    ASSERT_TRUE(held) << held.error().describe();
    EXPECT_LE(*held, 200'000U);
    ASSERT_EQ(sink.entries.size(), 2U);
    for (const OwnedEntry& loaded : sink.entries) {
      EXPECT_EQ(checksum_of(*loaded), checksum_of(*entry_));
      EXPECT_LE(loaded->memory_bytes(), entry_->memory_bytes() * 11 / 10);
    }
  }
}

TEST_P(LargeValueTest, is_not_kept_if_it_is_only_checked) {
  LargeSink sink;
  sink.options.only_checks = true;
  ASSERT_TRUE(sink.load(snapshot_of(*entry_), 65'536));
  const std::size_t kept = sink.entries[1] == nullptr ? 0 : sink.entries[1]->memory_bytes();
  EXPECT_GT(sink.forgotten, entry_->memory_bytes() / 4);
  EXPECT_GT(sink.forgotten + kept, entry_->memory_bytes() * 3 / 4);
  EXPECT_LT(sink.forgotten + kept, entry_->memory_bytes() * 3 / 2);
}

TEST_P(LargeValueTest, is_refused_if_it_is_cut_off) {
  const std::string snapshot = snapshot_of(*entry_);
  LargeSink sink;
  const Result<std::size_t> loaded =
      sink.load(Bytes(snapshot).substr(0, snapshot.size() / 3), 4096);
  ASSERT_FALSE(loaded);
  EXPECT_EQ(loaded.error().code(), Errc::need_more);
  EXPECT_TRUE(sink.entries.empty());
}

TEST_P(LargeValueTest, has_a_checksum_that_depends_on_its_content_alone) {
  EXPECT_EQ(checksum_of(*entry_, 100), checksum_of(*entry_));
  EXPECT_NE(checksum_of(*large_entry(type_, kLargeCount - 4)), checksum_of(*entry_));
}

TEST_P(LargeValueTest, is_written_as_commands_in_bounded_pieces) {
  const CommandForm form{.division = {.bytes_min = 1000, .is_for_banyan = true},
                         .cuts_commands = true};
  std::string commands;
  ValueProgress progress;
  for (bool is_last = false; !is_last;) {
    const std::size_t before = commands.size();
    progress.work = 10'000;
    is_last = append_as_commands(commands, *entry_, "other", form, progress);
    ASSERT_LT(commands.size() - before, 70'000U);
  }
  resp::RequestParser parser;
  std::uint64_t count = 0;
  for (Bytes rest = commands; !rest.empty(); rest.remove_prefix(parser.consumed()), ++count) {
    std::vector<Bytes> words;
    ASSERT_EQ(parser.parse(rest, {}, words), resp::RequestParser::Outcome::command);
    ASSERT_EQ(words[words[0] == "XGROUP" ? 2 : 1], "other");
  }
  EXPECT_EQ(count, progress.commands);
  EXPECT_EQ(count == 1, is_one_command(*entry_, form.division));
}

// Servers of different versions compare these.
TEST(ChecksumFormat, never_changes) {
  std::string all;
  for (std::size_t type = 0; type < values::kTypeCount; ++type)
    all += checksum_of(*large_entry(static_cast<Type>(type), 1000)).substr(0, 8) + " ";
  EXPECT_EQ(all,
            "e86557b8 bfd38aae 54a1dd85 60670e83 7e7fe364 3fee7d72 b62d2471 e8079ad5 d92f693e "
            "a945268d dff7c5b3 af62e253 639ded41 3bd6eff9 65956465 aca3df69 ");
}

TEST(StringParts, unpack_matches_that_reach_into_earlier_parts) {
  std::string text(200'000, 'a');
  for (std::size_t i = 0; i < 30'000; ++i) text += text_for(i % 170);
  std::string stored;
  append_string(stored, text, Compression::lzf);
  ASSERT_LT(stored.size(), text.size() / 4);
  for (const bool is_damaged : {false, true}) {
    if (is_damaged) stored.back() = stored[stored.size() - 2] = stored[stored.size() - 3] = '\x1f';
    RdbReader reader(stored);
    StringParts parts;
    ASSERT_EQ(parts.begin(reader), text.size());
    std::string joined;
    for (Result<Bytes> part = ""; part && !parts.at_end(); joined += part.value_or(""))
      part = parts.next(reader);
    EXPECT_EQ(joined == text, !is_damaged);
  }
}

}  // namespace
}  // namespace banyan::persist
