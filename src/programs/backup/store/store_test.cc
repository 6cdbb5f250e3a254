// The formats of a destination, and what the names of its objects tell.
#include <fmt/core.h>
#include <gtest/gtest.h>

#include "programs/backup/store/breaks.h"
#include "programs/backup/store/catalog_for_test.h"
#include "programs/backup/store/s3.h"
#include "programs/backup/store/times.h"

namespace banyan::backup {
namespace {

TEST(BackupTimes, are_read_in_every_documented_form) {
  constexpr UnixMs kTime = 1'798'638'041'000;
  EXPECT_EQ(time_text(kTime + 7), "2026-12-30T13:40:41.007Z");
  for (const Bytes text : {"2026-12-30T13:40:41Z", "2026-12-30 14:40:41+01:00", "1798638041",
                           "2026-12-30T08:10:41.0009-0530", "2026-12-30 13:40:41 UTC", "2h ago",
                           "120 minutes ago", "1 hour 59min60s ago"})
    EXPECT_EQ(parse_time(text, kTime + 7'200'000).value_or(0), kTime) << text;
  EXPECT_EQ(compact_time_text(kTime + 999), "20261230T134041Z");
  EXPECT_EQ(parse_time("2026-12-30T15:40,25 +02", 0).value_or(0), kTime - 41'000 + 250);
  EXPECT_EQ(parse_time("1798638041.25", 0).value_or(0), kTime + 250);
  for (const Bytes text : {"",
                           "2026-12-30",
                           "2026-02-30T00:00Z",
                           "2026-00-10T00:00Z",
                           "2 ago",
                           "2ms ago",
                           " ago",
                           "1h, ago",
                           "2026-12-30T24:00Z",
                           "2026-12-30T13:40:41+1",
                           "1798638041000",
                           "12:30",
                           "2026-1-30T13:40Z",
                           "2026-12-30T1:40Z",
                           "2026-12-30T13:60Z",
                           "2026-12-30T13:40:60Z",
                           "2026-12-30T13:40:4Z",
                           "2026-12-30T13:40+24",
                           "2026-12-30T13:40+01:",
                           "2026-12-30T13:40+0160"})
    EXPECT_FALSE(parse_time(text, kTime)) << text;
}

TEST(Packing, finds_every_truncation_and_returns_no_changed_content) {
  for (const Keyring& keys : {Keyring{}, Keyring::of_identity(std::string(32, 'k'))}) {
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
    AgeEncryptor encryptor(Keyring::of_identity(keys[1]).recipients, append_to(sealed));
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
  Backup backup = test_backup(5000, 3, 4);
  backup.open_break = {4000, 5000, 70, 1};
  backup.bases[0].run_id = "r";
  const std::string description = to_bytes(backup);
  EXPECT_TRUE(parse_backup(description).value_or(Backup()) == backup);
  for (std::size_t at = 0; at < description.size(); ++at) {
    std::string changed = description;
    changed[at] ^= 1;
    EXPECT_FALSE(parse_backup(changed)) << at;
  }
  Segment segment{4, 6, 5000, {{"a\xff", "t", 10, {{"id", 70}, 3}, {{0, 9}, {20, 20}}}}};
  segment.points = {{4990, 5000, {{4990, 40, 70, {{0, 9}}, {{3, 3}}, 12}}}};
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

TEST(Catalog, the_last_listed_time_is_not_one_of_a_damaged_segment) {
  Catalog catalog = test_catalog({{1, 1}}, 3);
  catalog.damaged_segments.insert(catalog.segments.back().object.name);
  ASSERT_EQ(catalog.ranges(), (std::vector<TimeRange>{{1000, 2999}}));
  EXPECT_EQ(catalog.find_serving(2999), &catalog.segments[1]);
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

// Each shard is given by its timeline, the ID of its process, and its keys.
RecordedState state_at(UnixMs id,
                       std::initializer_list<std::tuple<Bytes, Bytes, unsigned>> shards) {
  RecordedState state{{.id = id}};
  for (const auto& [timeline, run_id, keys] : shards) {
    state.backup.bases.push_back(
        {.timeline = std::string(timeline), .run_id = std::string(run_id)});
    state.point.shards.push_back({.keys = keys});
  }
  return state;
}

TEST(Breaks, need_a_new_process_and_lost_keys) {
  const RecordedState last = state_at(1, {{"a", "A", 900}, {"b", "B", 100}});
  EXPECT_TRUE(find_break(last, state_at(2, {{"a", "A", 900}, {"c", "C", 3}})) ==
              (Break{1, 2, 1000, 903, 900}));
  EXPECT_FALSE(find_break(last, state_at(2, {{"a", "A", 100}, {"c", "C", 99}}))) << "a restart";
  EXPECT_FALSE(find_break(last, state_at(2, {{"c", "A", 1000}}))) << "a shard was removed";
  EXPECT_FALSE(find_break(last, state_at(2, {{"c", "A", 9}, {"d", "B", 1}}))) << "by clients";
  EXPECT_FALSE(find_break(last, state_at(2, {{"a", "A", 0}, {"b", "B", 0}}))) << "in the log";
  EXPECT_TRUE(find_break(last, state_at(2, {{"c", "A", 0}, {"d", "B", 0}}))) << "unrecorded";
}

TEST(Breaks, include_a_process_that_has_copied_another_history) {
  RecordedState last = state_at(1, {{"a", "A", 1000}}), next = state_at(2, {{"b", "A", 1}});
  last.backup.bases[0].replication_id = std::string(40, '1');
  next.backup.bases[0].replication_id = std::string(40, '2');
  EXPECT_TRUE(find_break(last, next));
  next.backup.id = 24h / 1ms;
  EXPECT_FALSE(find_break(last, next)) << "Redis has had no replica since the last night";
}

TEST(Breaks, stay_open_through_a_second_crash_until_the_keys_are_back) {
  RecordedState last = state_at(2, {{"b", "B", 5}});
  last.backup.open_break = {1, 2, 1000, 0};
  EXPECT_TRUE(find_break(last, state_at(3, {{"c", "C", 0}})) == last.backup.open_break);
  EXPECT_TRUE(find_break(last, state_at(3, {{"b", "B", 499}})) == last.backup.open_break);
  EXPECT_FALSE(find_break(last, state_at(3, {{"b", "B", 500}})));
  EXPECT_EQ(last_time_before({1000, 2500}, test_catalog({{1, 1}, {3, 3}}, 4)), 2499);
}

TEST(S3Answers, no_part_of_a_success_is_one) {
  const std::string body =
      "<?xml version=\"1.0\"?>\n  <ListBucketResult xmlns=\"x\"><Contents><Key>a&amp;&#xe9;</Key>"
      "<Size>7</Size></Contents></ListBucketResult>";
  EXPECT_TRUE((read_page({200, {}, " " + body}).value_or(S3Page()).objects ==
               std::vector<StoredObject>{{"a&\u00e9", 7}}));
  for (std::size_t size = 0; size < body.size(); ++size)
    EXPECT_FALSE(read_page({200, {}, body.substr(0, size)})) << size;
  EXPECT_FALSE(read_completion({200, {}, body}) || read_tag({200}) || read_upload_id({200}));
}

TEST(S3Answers, the_code_of_an_error_chooses_its_remedy) {
  using enum S3Refusal::Remedy;
  for (const auto& [status, code, remedy] :
       std::initializer_list<std::tuple<int, Bytes, S3Refusal::Remedy>>{
           {200, "InternalError", wait},
           {400, "RequestTimeout", wait},
           {503, "", wait},
           {400, "ExpiredToken", sign_anew},
           {403, "AccessDenied", none},
           {507, "Full", none}}) {
    const auto refusal =
        refusal_in({status, {}, fmt::format("{:999}<Error><Code>{}</Code></Error>", "", code)});
    EXPECT_TRUE(refusal && refusal->code == code && refusal->remedy == remedy) << code;
  }
}

TEST(S3Answers, a_range_must_be_the_requested_one) {
  const auto read = [](const HttpHeader& header, const std::string& body) {
    HttpResponse response{200, {header}, body};
    return read_range(response, 2, 3).value_or("refused");
  };
  EXPECT_EQ(read({"Content-Range", "bytes 2-4/9"}, "234"), "234");
  EXPECT_EQ(read({"Content-Range", "bytes 2-3/4"}, "23"), "23");
  EXPECT_EQ(read({"Content-Length", "6"}, "012345"), "234");
  EXPECT_EQ(read({"Content-Range", "bytes 2-4/9"}, "23"), "refused");
  EXPECT_EQ(read({"Content-Range", "bytes 0-2/9"}, "012"), "refused");
  EXPECT_EQ(read({"Connection", "close"}, "012"), "refused");
}

TEST(S3Protocol, the_parts_of_an_object_of_the_expected_size_are_equal) {
  for (const std::uint64_t gigabytes : {1U, 40U, 900U}) {
    const std::uint64_t bytes = gigabytes << 30, first = s3_part_bytes(bytes, 0);
    EXPECT_LT(bytes / first, 10'000U);
    EXPECT_EQ(s3_part_bytes(bytes, static_cast<unsigned>(bytes / first)), first);
  }
}

TEST(S3Protocol, reads_credentials) {
  const Bytes file =
      "[other]\naws_access_key_id=x\n[default]\r\naws_access_key_id = id\r\n"
      "aws_secret_access_key= s=1\n";
  EXPECT_EQ(parse_credentials(file, "default").value_or(S3Credentials()).secret, "s=1");
  EXPECT_FALSE(parse_credentials(file, "other"));
}

}  // namespace
}  // namespace banyan::backup
