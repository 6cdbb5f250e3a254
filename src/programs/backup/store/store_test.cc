// The formats of a destination, and what the names of its objects tell.
#include <fmt/core.h>
#include <gtest/gtest.h>

#include "programs/backup/store/catalog_for_test.h"
#include "programs/backup/store/s3_protocol.h"
#include "programs/backup/store/times.h"

namespace banyan::backup {
namespace {

TEST(BackupTimes, are_read_in_every_documented_form) {
  constexpr UnixMs kTime = 1'798'638'041'000;
  EXPECT_EQ(time_text(kTime + 7), "2026-12-30T13:40:41.007Z");
  for (const Bytes text : {"2026-12-30T13:40:41Z", "2026-12-30 14:40:41+01:00", "1798638041",
                           "2026-12-30T08:10:41.0009-0530", "2026-12-30 13:40:41 UTC", "2h ago"})
    EXPECT_EQ(parse_time(text, kTime + 7'200'000).value_or(0), kTime) << text;
  EXPECT_EQ(parse_time("1798638041.25", 0).value_or(0), kTime + 250);
  for (const Bytes text : {"", "2026-12-30", "2026-02-30T00:00Z", "2026-00-10T00:00Z", "2 ago",
                           "2026-12-30T24:00Z", "2026-12-30T13:40:41+1", "1798638041000", "12:30"})
    EXPECT_FALSE(parse_time(text, kTime)) << text;
}

TEST(Packing, finds_every_truncation_and_returns_no_changed_content) {
  for (const Identities& keys : {Identities{}, Identities{std::string(32, 'k')}}) {
    const std::string name = fmt::format("log/x{}", packed_suffix(keys));
    const std::string content = "a content that is long enough, long enough, long enough";
    const std::string packed = pack(keys, content);
    ASSERT_EQ(unpack(name, keys, packed).value_or(""), content);
    EXPECT_FALSE(unpack(name, keys, packed + "x"));
    for (std::size_t at = 0; at < packed.size(); ++at) {
      EXPECT_FALSE(unpack(name, keys, packed.substr(0, at))) << at;
      std::string changed = packed;
      changed[at] ^= 1;
      const Result<std::string> got = unpack(name, keys, changed);
      EXPECT_TRUE(got ? keys.empty() && *got == content : got.error().text().starts_with(name));
    }
  }
}

TEST(Age, a_file_may_end_at_the_end_of_a_chunk_but_cannot_be_cut_there) {
  const Identities keys{std::string(32, 'a'), std::string(32, 'k')};
  for (const std::size_t size : {1U, 65535U, 65536U, 65537U, 131072U}) {
    std::string sealed, opened;
    const auto append_to = [](std::string& text) {
      return [&text](Bytes more) { return text += more, Result<>(); };
    };
    AgeEncryptor encryptor(keys[1], append_to(sealed));
    ASSERT_TRUE(encryptor.add(std::string(size, 'x')) && encryptor.finish());
    AgeDecryptor whole(keys, append_to(opened));
    for (std::size_t at = 0; at < sealed.size(); at += 97)
      ASSERT_TRUE(whole.add(Bytes(sealed).substr(at, 97)));
    EXPECT_TRUE(whole.finish() && opened == std::string(size, 'x'));
    AgeDecryptor cut(keys, append_to(opened));
    const std::size_t last_chunk = (size - 1) % 65536 + 1 + 16;
    EXPECT_FALSE(cut.add(Bytes(sealed).substr(0, sealed.size() - last_chunk)) && cut.finish());
  }
}

TEST(BackupFormats, are_read_as_they_were_written) {
  const Backup backup = test_backup(5000, 3, 4);
  const std::string description = to_bytes(backup);
  EXPECT_TRUE(parse_backup(description).value_or(Backup()) == backup);
  for (std::size_t at = 0; at < description.size(); ++at) {
    std::string changed = description;
    changed[at] ^= 1;
    EXPECT_FALSE(parse_backup(changed)) << at;
  }
  Segment segment{4, 6, 5000, {{"a\xff", "t", 10, {{"id", 70}, 3}, {{0, 9}, {20, 20}}}}};
  segment.points = {{4990, 5000, {{4990, 40, 70, {{0, 9}}, {{3, 3}}}}}};
  const std::vector<Bytes> words{"SET", "k", "\r\n"};
  const changes::Command command{3, words};
  append_records(segment.stretches[0].records, {{&command, 1}, 70});
  EXPECT_EQ(segment.stretches[0].records,
            "*5\r\n$2\r\n70\r\n$1\r\n3\r\n$3\r\nSET\r\n$1\r\nk\r\n$2\r\n\r\n\r\n");
  EXPECT_TRUE(parse_segment(to_bytes(segment)).value_or(Segment()) == segment);
  EXPECT_EQ(segment_name(segment, 2, {}), "log/000000000004-6-2-5000-5000-5990.zst");
  const Error later = parse_segment("{\"format\":2}\n").error();
  EXPECT_TRUE(!is_damage(later) && later.text().contains("format 2"));
}

TEST(Catalog, a_missing_segment_ends_the_times_until_the_next_backup) {
  Catalog catalog = test_catalog({{1, 1}, {5, 5}}, 7);
  EXPECT_EQ(catalog.ranges(), (std::vector<TimeRange>{{1000, 8000}}));
  EXPECT_TRUE(catalog.problems().empty());
  catalog.segments.erase(catalog.segments.begin() + 2);
  catalog.segments.pop_back();
  EXPECT_EQ(catalog.ranges(), (std::vector<TimeRange>{{1000, 3000}, {5000, 7000}}));
  EXPECT_EQ(catalog.problems(), (std::vector<std::string>{"log/000000000003-* is missing",
                                                          "log/000000000007-* is missing"}));
}

TEST(Catalog, a_missing_description_is_a_problem_unless_it_was_never_stored_or_has_expired) {
  Catalog catalog = test_catalog({{1, 1}, {3, 3}, {5, 5}}, 5);
  catalog.backups = {catalog.backups[1]};
  EXPECT_EQ(catalog.problems().size(), 2U);
  catalog.marks[1000] = Mark::expired;
  EXPECT_EQ(catalog.problems(), std::vector<std::string>{"backups/5000.json is missing"});
  catalog.writer->last_segment = 4;
  EXPECT_TRUE(catalog.problems().empty());
}

TEST(Catalog, prefers_merged_segments_but_ignores_what_a_replaced_writer_stores) {
  std::vector<StoredObject> objects{{"log/notes.txt"}};
  for (const Bytes name : {"1-1-1", "1-2-1", "2-2-1", "3-3-1", "3-4-1", "4-4-1", "4-4-2", "5-5-1"})
    objects.push_back({fmt::format("log/{}-0-0-0.zst", name)});
  Catalog catalog;
  catalog.add_segments(objects);
  std::string counted;
  for (const SegmentEntry& entry : catalog.segments) counted += entry.object.name.substr(3, 6);
  EXPECT_EQ(counted, "/1-2-1/3-3-1/4-4-2");
  EXPECT_EQ(catalog.ignored.size(), 5U);
  EXPECT_EQ(catalog.find_segments(2, 4)->size(), 3U);
  EXPECT_EQ(catalog.find_segments(2, 9).error().text(),
            "log/000000000005-* to log/000000000009-* are missing");
}

TEST(S3Protocol, reads_texts_and_credentials) {
  EXPECT_EQ(xml_text("<R><Key>a&amp;lt;&#34;</Key><Key>b</Key></R>", "Key"), "a&lt;\"");
  EXPECT_EQ(xml_elements("<K>a</K><K></K><K>unclosed", "K").size(), 2U);
  const Bytes file =
      "[other]\naws_access_key_id=x\n[default]\r\naws_access_key_id = id\r\n"
      "aws_secret_access_key= s=1\n";
  EXPECT_EQ(parse_credentials(file, "default").value_or(S3Credentials()).secret, "s=1");
  EXPECT_FALSE(parse_credentials(file, "other"));
}

}  // namespace
}  // namespace banyan::backup
