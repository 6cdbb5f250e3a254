#include <gtest/gtest.h>

#include <memory>
#include <vector>

#include "base/block_mover_for_test.h"
#include "base/rng.h"
#include "data/persist/owned_entry.h"
#include "data/persist/values.h"
#include "data/store/entry_reader.h"
#include "data/values/hash_value.h"
#include "data/values/list.h"
#include "data/values/opaque_body.h"
#include "data/values/set.h"
#include "data/values/sorted_set.h"
#include "data/values/stream.h"

namespace banyan::persist {
namespace {

using store::Entry;
using values::Type;

struct ValuePiecesTest : testing::TestWithParam<Compression> {
  values::EncodingLimits limits{{}, {1, 2}};
  Rng rng{4};

  static OwnedEntry made(Type type) { return OwnedEntry(Entry::make_collection("key", type)); }
  std::string text() {
    const std::size_t size = rng.chance(0.02) ? rng.below(1000) : rng.below(30);
    std::string text = std::to_string(rng.next()) + std::string(size, 'x');
    if (size > 800) text.resize(1024);  // a hash keeps such a value in a block of its own
    return text;
  }
  OwnedEntry set_of(int size) {
    OwnedEntry entry = made(Type::set);
    values::Set set(entry->body());
    while (set.size() < static_cast<std::size_t>(size)) set.add(text(), limits);
    return entry;
  }
  OwnedEntry integers() {
    OwnedEntry entry = made(Type::set);
    for (int i = 0; i < 100; ++i) values::Set(entry->body()).add(std::to_string(i * i), limits);
    return entry;
  }
  OwnedEntry hash_of(int size, double expiring) {
    OwnedEntry entry = made(Type::hash);
    for (int i = 0; i < size; ++i)
      values::Hash(entry->body())
          .set("f" + std::to_string(i), text(), limits,
               rng.chance(expiring) ? static_cast<UnixMs>(1 + rng.below(1'000'000)) : kNoExpiry);
    return entry;
  }
  OwnedEntry without_its_expiries(OwnedEntry entry) {
    for (int i = 0; i < 1000; ++i)
      values::Hash(entry->body()).set_expiry("f" + std::to_string(i), kNoExpiry);
    return entry;
  }
  OwnedEntry sorted_set_of(int size) {
    OwnedEntry entry = made(Type::sorted_set);
    for (int i = 0; i < size; ++i)
      values::SortedSet(entry->body()).put(text(), static_cast<double>(rng.below(50)), limits);
    return entry;
  }
  OwnedEntry list_of(int size, int compress_depth = 0) {
    values::EncodingLimits other = limits;
    other.list_compress_depth = compress_depth;
    OwnedEntry entry = made(Type::list);
    for (int i = 0; i < size; ++i) {
      const std::string element = i % 500 == 7 ? std::string(20'000, 'p') : text();
      const Bytes words[] = {element};
      values::List list(entry->body(), other);
      list.expect(words);
      list.push(encodings::ListEnd::tail, words);
    }
    return entry;
  }
  OwnedEntry stream_of(std::uint64_t entries, int groups, std::uint64_t consumers) {
    OwnedEntry entry = made(Type::stream);
    values::StreamValue& stream = values::Stream::of(entry->body());
    for (std::uint64_t i = 1; i <= entries; ++i) {
      const std::string value = text();
      const Bytes words[] = {"name", value};
      stream.append({i, 0}, words, limits);
    }
    stream.trim({.by = values::StreamTrim::By::id, .below = {1 + entries / 3, 0}});
    for (int g = 0; g < groups; ++g) {
      // The first one has no name; the last one nothing that is pending.
      const std::string name(static_cast<std::size_t>(g), 'g');
      values::StreamGroup* group = stream.create_group(name, {entries, 0}, 0);
      for (std::uint64_t c = 0; c < consumers; ++c)
        group->create_consumer("c" + std::to_string(c), 1000);
      if (g == groups - 1 || consumers == 0) continue;
      for (std::uint64_t i = 1; i <= entries; ++i)
        if (rng.chance(0.4))
          group->assign({i, 0}, *group->find_consumer("c" + std::to_string(rng.below(consumers))));
    }
    return entry;
  }

  OwnedEntry bloom_of(int items) {
    OwnedEntry entry = made(Type::bloom_filter);
    sketches::BloomFilter& filter = values::BloomBody::of(entry->body());
    filter = *sketches::BloomFilter::make({.error_rate = 1e-6, .capacity = 50'000});
    for (int i = 0; i < items; ++i) filter.add(text());
    return entry;
  }
  OwnedEntry cuckoo_of(int items) {
    OwnedEntry entry = made(Type::cuckoo_filter);
    sketches::CuckooFilter& filter = values::CuckooBody::of(entry->body());
    filter = *sketches::CuckooFilter::make(100'000, {.bucket_size = 3, .expansion = 2});
    for (int i = 0; i < items; ++i) filter.add(text());
    return entry;
  }
  OwnedEntry sketch_of(int items) {
    OwnedEntry entry = made(Type::count_min_sketch);
    sketches::CountMinSketch& sketch = values::SketchBody::of(entry->body());
    sketch = *sketches::CountMinSketch::make(20'000, 3);
    for (int i = 0; i < items; ++i) sketch.add(text(), rng.below(1000));
    return entry;
  }
  OwnedEntry top_of(int items) {
    OwnedEntry entry = made(Type::top_k);
    sketches::TopK& top = values::TopKBody::of(entry->body());
    top = *sketches::TopK::make({.k = 30, .width = 9000, .depth = 3});
    for (int i = 0; i < items; ++i) top.add(text(), 1 + static_cast<std::uint32_t>(rng.below(9)));
    return entry;
  }

  std::vector<OwnedEntry> everything() {
    std::vector<OwnedEntry> all;
    for (const char* value : {"", "12345", "a text of more than twenty bytes bytes bytes"})
      all.emplace_back(Entry::make("key", store::StringValue::of(value)));
    all.emplace_back(Entry::resized(Entry::make("key", {}), 100'000));
    all.push_back(integers());
    for (const int size : {1, 5, 2000}) {
      all.push_back(set_of(size));
      all.push_back(hash_of(size, 0));
      all.push_back(hash_of(size, 0.5));
      all.push_back(without_its_expiries(hash_of(size, 0.5)));
      all.push_back(sorted_set_of(size));
      all.push_back(list_of(size));
      all.push_back(list_of(size, 1));
      all.push_back(stream_of(static_cast<std::uint64_t>(size), 3, 2));
    }
    for (const int items : {0, 20'000}) {
      all.push_back(bloom_of(items));
      all.push_back(cuckoo_of(items));
      all.push_back(sketch_of(items));
      all.push_back(top_of(items));
    }
    all.push_back(stream_of(0, 0, 0));
    all.push_back(stream_of(1000, 2, 0));
    all.push_back(stream_of(100, 5, 100));
    return all;
  }
};

std::string whole(const Entry& entry, Compression compression) {
  std::string out;
  append_value(out, entry, compression);
  return out;
}

// What `draw` gives is the work of each piece. The pieces joined.
template <class Draw>
std::string in_pieces(const Entry& entry, Compression compression, std::uint64_t& pieces,
                      const Draw& draw) {
  std::string all;
  ValueProgress progress;
  for (pieces = 1;; ++pieces) {
    progress.work = draw();
    std::string piece;  // a chunk of its own
    const bool is_through = append_value(piece, entry, compression, progress);
    all += piece;
    if (is_through || pieces > 1'000'000) return all;
  }
}

// The content of a payload, without compression, whose output may differ for the same text.
std::string plain(RdbType type, Bytes payload, const values::EncodingLimits& limits) {
  RdbReader reader(payload);
  const auto entry = load_value(reader, type, "key", {.limits = limits, .keep_expired = true});
  EXPECT_TRUE(entry && *entry != nullptr && reader.at_end());
  return entry && *entry != nullptr ? whole(*OwnedEntry(*entry), Compression::off) : "";
}

TEST_P(ValuePiecesTest, pieces_of_any_size_are_what_one_would_be) {
  for (const OwnedEntry& entry : everything()) {
    const auto content = [&](Bytes payload) {
      if (GetParam() == Compression::off || payload.size() < 20) return std::string(payload);
      return plain(rdb_type(*entry), payload, limits);
    };
    const std::string expected = content(whole(*entry, GetParam()));
    std::uint64_t pieces = 0;
    for (const std::size_t work : {1, 2, 33, 100, 1000, 20'000})
      ASSERT_EQ(content(in_pieces(*entry, GetParam(), pieces, [&] { return work; })), expected)
          << values::name_of(entry->encoding()) << " of " << expected.size() << ", work " << work;
    for (int round = 0; round < 10; ++round)
      ASSERT_EQ(content(in_pieces(*entry, GetParam(), pieces, [&] { return 1 + rng.below(3000); })),
                expected);
  }
}

TEST_P(ValuePiecesTest, a_piece_of_a_big_value_costs_about_its_work) {
  std::vector<OwnedEntry> big;
  big.push_back(set_of(20'000));
  big.push_back(hash_of(20'000, 0.1));
  big.push_back(sorted_set_of(20'000));
  big.push_back(list_of(20'000));
  big.push_back(stream_of(20'000, 0, 0));
  big.push_back(stream_of(100, 1, 20'000));
  OwnedEntry pending = stream_of(20'000, 2, 1);  // what is pending is most of it, when trimmed
  values::Stream::of(pending->body()).trim({.by = values::StreamTrim::By::length, .length = 1});
  big.push_back(std::move(pending));
  for (const OwnedEntry& entry : big) {
    const std::size_t bytes = whole(*entry, GetParam()).size();
    std::uint64_t pieces = 0;
    in_pieces(*entry, GetParam(), pieces, [] { return 4000; });
    EXPECT_GE(pieces, bytes / 20'000) << values::name_of(entry->encoding());
    EXPECT_LE(pieces, 20'000U) << values::name_of(entry->encoding());
    ValueProgress progress;
    for (bool is_through = false; !is_through;) {
      progress.work = 4000;
      std::string piece;
      is_through = append_value(piece, *entry, GetParam(), progress);
      EXPECT_LE(piece.size(), 4000U + 25'000U);  // and the largest node of a list
    }
  }
}

// Changes a collection somewhere. Two that are the same and get the same numbers stay the same.
void change(Entry& entry, Rng& rng, const values::EncodingLimits& limits) {
  const std::string word = "f" + std::to_string(rng.below(3000)) + std::string(rng.below(200), 'w');
  const bool grows = rng.chance(0.5);
  if (entry.type() == Type::set) {
    values::Set set(entry.body());
    grows ? void(set.add(word, limits)) : void(set.remove(word));
  } else if (entry.type() == Type::hash) {
    values::Hash hash(entry.body());
    const std::string field = word.substr(0, 4);
    grows ? void(hash.set(field, word, limits, rng.chance(0.3) ? 1000 : kNoExpiry))
          : void(hash.erase(field));
  } else if (entry.type() == Type::sorted_set) {
    values::SortedSet set(entry.body());
    std::string member = word;
    if (set.size() > 0 && rng.chance(0.7))
      set.visit({rng.below(set.size()), 1}, values::Direction::up,
                [&](Bytes text, double) { member = text; });
    grows ? void(set.put(member, static_cast<double>(rng.below(50)), limits))
          : void(set.erase(member));
  } else if (entry.type() == Type::list) {
    values::List list(entry.body(), limits);
    const std::size_t at = rng.below(list.size() + 1);
    const Bytes words[] = {word};
    const auto value = encodings::ListpackValue::of(word);
    list.expect(words);
    if (at == list.size() || rng.chance(0.3)) return list.push(encodings::ListEnd::head, words);
    if (grows) return rng.chance(0.5) ? list.insert(at, true, value) : list.replace(at, value);
    if (list.size() > 5) list.erase(at, 1);
  } else if (entry.type() == Type::stream) {
    values::StreamValue& stream = values::Stream::of(entry.body());
    const values::StreamId some{rng.below(stream.last_id().ms + 1), 0};
    const Bytes words[] = {"name", word};
    if (grows) return stream.append({stream.last_id().ms + 1, 0}, words, limits);
    (void)stream.erase({&some, 1});
    if (rng.chance(0.02)) (void)stream.trim({.by = values::StreamTrim::By::id, .below = some});
    if (values::StreamGroup* group = stream.find_group("")) (void)group->acknowledge(some);
    if (rng.chance(0.01)) (void)stream.erase_group("");
  } else if (entry.type() == Type::bloom_filter) {
    values::BloomBody::of(entry.body()).add(word);
  } else if (entry.type() == Type::cuckoo_filter) {
    sketches::CuckooFilter& filter = values::CuckooBody::of(entry.body());
    grows ? void(filter.add(word)) : void(filter.remove(word));
  } else if (entry.type() == Type::count_min_sketch) {
    values::SketchBody::of(entry.body()).add(word, 2);
  } else if (entry.type() == Type::top_k) {
    values::TopKBody::of(entry.body()).add(word, 2);
  }
}

TEST_P(ValuePiecesTest, a_reader_has_the_value_of_its_moment_whatever_becomes_of_the_value) {
  struct Writing {
    store::EntryReader reader;
    ValueProgress progress;
    std::string written, expected;
    RdbType type;
  };
  const auto write = [&](const Entry& entry, std::string& to, ValueProgress& progress) {
    progress.work = 1 + rng.below(10'000);
    return append_value(to, entry, GetParam(), progress);
  };
  std::vector<OwnedEntry> all = everything();
  all.push_back(hash_of(20'000, 0.1));
  all.push_back(sorted_set_of(20'000));
  all.push_back(stream_of(20'000, 2, 3));
  for (OwnedEntry& entry : all) {
    if (entry->is_string() || (entry->type() == Type::stream && entry->free_effort() < 2)) continue;
    OwnedEntry twin(Entry::make_copy(*entry, "key", kNoExpiry));
    std::vector<Writing> writings;
    for (int begun = 0; begun < 3; ++begun) {  // the second while the first is at work
      const std::string expected = whole(*entry, GetParam());
      const RdbType type = rdb_type(*entry);
      ValueProgress progress;
      std::string written;
      bool is_through = false;
      for (std::uint64_t n = rng.below(4); n > 0 && !is_through; --n)
        is_through = write(*entry, written, progress);
      if (is_through) continue;
      Writing& writing =
          writings.emplace_back(store::EntryReader(*entry), progress, written, expected, type);
      go_on_with(writing.reader.entry(), *entry, writing.progress);
      for (int i = 0; i < 2000; ++i) {
        Rng same = rng;
        change(*entry, rng, limits);
        change(*twin, same, limits);
      }
    }
    EXPECT_EQ(whole(*entry, Compression::off), whole(*twin, Compression::off));
    if (rng.chance(0.5)) entry.reset();  // the readers still have it
    for (Writing& writing : writings) {
      while (!write(writing.reader.entry(), writing.written, writing.progress)) {
      }
      const bool is_same = writing.written == writing.expected;
      EXPECT_TRUE(is_same || plain(writing.type, writing.written, limits) ==
                                 plain(writing.type, writing.expected, limits))
          << static_cast<int>(writing.type) << " of " << writing.expected.size();
    }
    for (Writing& writing : writings) writing.reader.end();
  }
}

TEST_P(ValuePiecesTest, a_value_may_change_between_the_steps_of_its_defragmentation) {
  std::vector<OwnedEntry> all = everything();
  all.push_back(sorted_set_of(10'000));
  all.push_back(stream_of(20'000, 2, 3));
  for (OwnedEntry& entry : all) {
    if (entry->is_string() || entry->encoding() == values::Encoding::opaque ||
        (entry->type() == Type::stream && entry->free_effort() < 2))
      continue;
    OwnedEntry twin(Entry::make_copy(*entry, "key", kNoExpiry));
    EagerMover mover;
    std::uint64_t cursor = 0;
    for (int step = 0; step < 300; ++step) {
      cursor = entry->defragment(mover, cursor);
      Rng same = rng;
      change(*entry, rng, limits);
      change(*twin, same, limits);
    }
    EXPECT_GT(mover.hits, 0U);
    EXPECT_EQ(whole(*entry, Compression::off), whole(*twin, Compression::off));
  }
}

TEST_P(ValuePiecesTest, a_very_long_string_is_written_in_pieces_and_has_readers_too) {
  const auto text_of = [](const Entry& entry) {
    IntegerText room;
    return std::string(entry.text(room));
  };
  std::string text(5'000'000, 'a');
  for (std::size_t i = 0; i < text.size(); i += 1000) text[i] = static_cast<char>(rng.next());
  OwnedEntry entry(Entry::make("key", store::StringValue::of(text)));
  std::uint64_t pieces = 0;
  const std::string written = in_pieces(*entry, GetParam(), pieces, [] { return 30'000; });
  EXPECT_GT(pieces, 100U);
  EXPECT_EQ(plain(RdbType::string, written, limits), whole(*entry, Compression::off));

  store::EntryReader first(*entry), second(*entry);
  entry.reset(Entry::resized(entry.release(), text.size()));
  entry->writable_text()[0] = 'b';
  EXPECT_EQ(text_of(*entry), "b" + text.substr(1));
  store::EntryReader third(*entry);
  entry.reset(Entry::with_value(entry.release(), store::StringValue::of("short")));
  EXPECT_EQ(text_of(first.entry()), text);
  first.end();
  EXPECT_EQ(text_of(second.entry()), text);
  EXPECT_EQ(text_of(third.entry()), "b" + text.substr(1));
  second.end();
  third.end();
}

INSTANTIATE_TEST_SUITE_P(Compressions, ValuePiecesTest,
                         testing::Values(Compression::off, Compression::lzf));

}  // namespace
}  // namespace banyan::persist
