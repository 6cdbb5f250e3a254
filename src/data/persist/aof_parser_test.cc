#include "data/persist/aof_parser.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include "base/crc.h"
#include "resp/request_writer.h"

namespace banyan::persist {
namespace {

using End = AofVerdict::End;
using resp::encode_command;

const log::ReplicationId kHistory = *log::ReplicationId::parse(std::string(40, 'a'));
const log::ReplicationId kOtherHistory = *log::ReplicationId::parse(std::string(40, 'b'));

// What a file's commands say, one text a command.
struct Heard final : AofSink {
  std::vector<std::string> commands;
  std::string raw;  // of the records
  std::vector<std::int64_t> times;

  Result<> on_command(std::span<const Bytes> words) override {
    std::string text;
    for (const Bytes word : words) text += (text.empty() ? "" : " ") + std::string(word);
    commands.push_back(text);
    return {};
  }
  void on_record(Bytes bytes, const AofPosition&) override { raw += bytes; }
  Result<> on_time(std::int64_t unix_seconds) override {
    times.push_back(unix_seconds);
    return {};
  }
};

// Looks at the words as late as a sink may.
struct LateSink final : AofSink {
  std::vector<Bytes> words;

  Result<> on_command(std::span<const Bytes> command) override {
    words.insert(words.end(), command.begin(), command.end());
    return {};
  }
  void on_record(Bytes, const AofPosition&) override {}
  Result<> on_time(std::int64_t) override { return {}; }
};

struct Outcome {
  Heard heard;
  AofVerdict verdict;
  std::optional<AofPosition> position;
};

Outcome parse(Bytes file, std::size_t step = SIZE_MAX) {
  Outcome outcome;
  AofParser parser(outcome.heard);
  for (std::size_t at = 0; at < file.size(); at += std::min(step, file.size() - at))
    EXPECT_TRUE(parser.feed(file.substr(at, step)));
  outcome.verdict = parser.finish();
  outcome.position = parser.position();
  return outcome;
}

// A file as this server writes it.
struct WrittenFile {
  std::string text = "#HISTORY:" + std::string(kHistory.text()) + "\r\n";
  std::int64_t offset = 1000;
  std::vector<std::size_t> ends = {text.size()};  // of records
  std::uint64_t synced = UINT64_MAX;              // up to here, when the next ones are written

  WrittenFile& add(const std::string& commands, const log::ReplicationId& id = kHistory) {
    const Bytes pieces[] = {Bytes(commands).substr(0, 5), Bytes(commands).substr(5)};
    const std::uint64_t unsynced = text.size() - std::min(synced, text.size());
    text += aof_record_line(id, log::Offset(offset), pieces, unsynced) + commands;
    offset += static_cast<std::int64_t>(commands.size());
    ends.push_back(text.size());
    return *this;
  }
};

std::string set(const std::string& key) { return encode_command({"SET", key, "value of " + key}); }
std::string block(const std::string& body) {
  return encode_command({"MULTI"}) + body + encode_command({"EXEC"});
}

using Texts = std::vector<std::string>;

TEST(AofParserTest, records_lead_to_a_position) {
  WrittenFile file;
  file.add(set("a")).add(block(set("b") + set("c")));
  const Outcome got = parse(file.text);
  EXPECT_EQ(got.heard.commands,
            (Texts{"SET a value of a", "SET b value of b", "SET c value of c"}));
  EXPECT_EQ(got.heard.raw, set("a") + block(set("b") + set("c")));
  EXPECT_EQ(got.verdict.end, End::whole);
  EXPECT_EQ(got.verdict.whole_bytes, file.text.size());
  EXPECT_EQ(got.position, (AofPosition{kHistory, log::Offset(file.offset)}));
}

// As when a file ends within a large record.
TEST(AofParserTest, commands_stay_readable_when_a_record_begins_that_needs_more_room) {
  const std::string value(1 << 20, 'x');
  WrittenFile file;
  file.add(encode_command({"SET", "a", value}));
  const std::size_t first = file.text.size();
  file.add(encode_command({"SET", "b", std::string(4 << 20, 'y')}));
  LateSink sink;
  AofParser parser(sink);
  ASSERT_TRUE(parser.feed(Bytes(file.text).substr(0, first + 200)));
  ASSERT_EQ(sink.words.size(), 3U);
  EXPECT_TRUE(sink.words[2] == value);
}

TEST(AofParserTest, a_file_cut_at_any_byte_gives_whole_records_only) {
  WrittenFile file;
  file.add(set("a")).add(block(set("b") + set("c"))).add(set("d"));
  const std::size_t commands_behind[] = {0, 1, 3, 4};
  for (std::size_t size = 0; size <= file.text.size(); ++size) {
    const Outcome got = parse(Bytes(file.text).substr(0, size), 7);
    std::size_t whole = 0;
    while (whole + 1 < file.ends.size() && file.ends[whole + 1] <= size) ++whole;
    EXPECT_EQ(got.heard.commands.size(), commands_behind[whole]) << size;
    EXPECT_EQ(got.verdict.end == End::whole, size == 0 || size == file.ends[whole]) << size;
    EXPECT_NE(got.verdict.end, End::damaged) << size;
    if (size < file.ends[0]) continue;
    EXPECT_EQ(got.verdict.whole_bytes, file.ends[whole]) << size;
  }
}

// The size of a file may reach the disk before its last page.
TEST(AofParserTest, a_file_with_zeros_from_any_byte_on_is_cut_and_not_damaged) {
  WrittenFile file;
  file.add(set("a")).add(set("b"));
  for (std::size_t size = file.ends[0]; size < file.text.size(); ++size) {
    std::string text = file.text.substr(0, size);
    text.resize(file.text.size());
    EXPECT_EQ(parse(text).verdict.end, End::cut) << size;
  }
}

TEST(AofParserTest, what_a_damaged_name_hides_does_not_depend_on_how_the_bytes_were_cut) {
  WrittenFile file;
  file.add(set("a"));
  file.text[0] = static_cast<char>(0xdc);
  for (const std::size_t size : {file.text.size() / 2, file.text.size()}) {
    const Bytes text = Bytes(file.text).substr(0, size);
    const End whole = parse(text).verdict.end;
    for (const std::size_t step : {1, 7, 50})
      EXPECT_EQ(parse(text, step).verdict.end, whole) << step;
    EXPECT_EQ(whole, size < file.text.size() ? End::cut : End::damaged);
  }
}

TEST(AofParserTest, plain_commands_cut_at_any_byte_never_give_half_a_transaction) {
  const std::string parts[] = {set("a"), block(set("b") + set("c")), set("d")};
  const std::string text = parts[0] + parts[1] + parts[2];
  for (std::size_t size = 0; size <= text.size(); ++size) {
    const Outcome got = parse(Bytes(text).substr(0, size), 3);
    std::size_t whole = 0, commands = 0;
    for (const std::string& part : parts) {
      if (whole + part.size() > size) break;
      whole += part.size();
      commands += &part == &parts[1] ? 2 : 1;
    }
    EXPECT_EQ(got.heard.commands.size(), commands) << size;
    EXPECT_EQ(got.verdict.whole_bytes, whole) << size;
    EXPECT_EQ(got.verdict.end, size == whole ? End::whole : End::cut) << size;
  }
}

TEST(AofParserTest, what_a_power_cut_leaves_behind_the_last_record_is_cut_off) {
  WrittenFile file;
  file.add(set("a"));
  const std::size_t whole = file.text.size();
  WrittenFile old = file;
  file.add(set("b"));
  const std::string torn = file.text.substr(0, whole + 60);
  // Zeros; half a record and zeros; a block of an older file, with records of its own.
  for (const std::string& text :
       {old.text + std::string(5000, '\0'), torn + std::string(3000, '\0'), torn + old.text,
        old.text + "lue\r\n" + old.text}) {
    const Outcome got = parse(text, 100);
    EXPECT_EQ(got.verdict.end, End::cut) << got.verdict.reason;
    EXPECT_EQ(got.verdict.whole_bytes, whole);
    EXPECT_EQ(got.heard.commands, Texts{"SET a value of a"});
  }
}

TEST(AofParserTest, a_flipped_bit_loses_no_command_without_a_word) {
  WrittenFile file;
  file.add(set("a")).add(set("b")).add(set("c"));
  for (std::size_t bit = file.ends[0] * 8; bit < file.text.size() * 8; ++bit) {
    std::string text = file.text;
    text[bit / 8] = static_cast<char>(text[bit / 8] ^ (1 << bit % 8));
    const Outcome got = parse(text, 50);
    // Lines are no commands: some of their bits are not missed.
    if (got.verdict.end == End::whole) {
      EXPECT_EQ(got.heard.commands.size(), 3U) << "bit " << bit;
    } else {
      EXPECT_EQ(got.verdict.end, End::damaged) << "bit " << bit;
    }
  }
}

// The pages of a second may come to the disk in any order.
TEST(AofParserTest, a_hole_in_what_was_not_synced_yet_is_an_end_and_elsewhere_damage) {
  WrittenFile file;
  file.add(set("a"));
  file.synced = file.text.size();
  file.add(set("b")).add(set("c")).add(set("d"));
  const auto with_hole = [&](std::size_t record) {
    std::string text = file.text;
    std::fill_n(text.begin() + static_cast<std::ptrdiff_t>(file.ends[record]) + 9, 30, '\0');
    return parse(text, 50);
  };
  EXPECT_EQ(with_hole(0).verdict.end, End::damaged);
  EXPECT_EQ(with_hole(1).verdict.end, End::cut);
  EXPECT_EQ(with_hole(1).heard.commands, Texts{"SET a value of a"});
  EXPECT_EQ(with_hole(2).heard.commands.size(), 2U);
  for (std::size_t bit = file.ends[1] * 8; bit < file.text.size() * 8; ++bit) {
    std::string text = file.text;
    text[bit / 8] = static_cast<char>(text[bit / 8] ^ (1 << bit % 8));
    const Outcome got = parse(text);  // some bits say the same both ways
    EXPECT_TRUE(got.verdict.end == End::damaged || got.heard.commands.size() == 4) << "bit " << bit;
  }
}

// What is not known to be safe is written again at a start: of a large file, its last second.
TEST(AofParserTest, only_what_a_record_calls_unsynced_is_in_doubt) {
  const auto doubtful_from = [](const std::string& text) {
    Heard heard;
    AofParser parser(heard);
    EXPECT_TRUE(parser.feed(text));
    return parser.unsynced_from();
  };
  const std::string plain = set("a") + set("b");
  EXPECT_EQ(doubtful_from(plain), plain.size());
  EXPECT_EQ(doubtful_from(""), 0U);
  WrittenFile file;
  file.add(set("a")).add(set("b"));
  EXPECT_EQ(doubtful_from(file.text), file.ends[1]);
  file.synced = file.ends[1];
  file.add(set("c"));
  EXPECT_EQ(doubtful_from(file.text), file.ends[1]);
}

TEST(AofParserTest, records_without_a_word_of_what_was_synced_can_be_read) {
  WrittenFile file;
  file.add(set("a"));
  const std::string older = "#RECORD:1000 " + std::to_string(set("a").size());
  const std::size_t end = file.text.find(" 0 ", file.ends[0]);
  ASSERT_EQ(file.text.substr(file.ends[0], end - file.ends[0]), older);
  const std::string line = older + file.text.substr(end + 2, 17);
  file.text.replace(file.ends[0], file.text.find('\n', end) + 1 - file.ends[0],
                    fmt::format("{} {:04x}\r\n", line, crc16(line)));
  EXPECT_EQ(parse(file.text).verdict.end, End::whole);
  EXPECT_EQ(parse(file.text).heard.commands.size(), 1U);
}

TEST(AofParserTest, records_of_a_promoted_node_count_as_later_ones) {
  WrittenFile file;
  file.add(set("a"));
  file.text += "#HISTORY:" + std::string(kOtherHistory.text()) + "\r\n";
  file.add(set("b"), kOtherHistory);
  EXPECT_EQ(parse(file.text).position, (AofPosition{kOtherHistory, log::Offset(file.offset)}));
  file.text[file.ends[0] + 50] ^= 1;
  EXPECT_EQ(parse(file.text).verdict.end, End::damaged);
}

TEST(AofParserTest, a_record_that_is_missing_is_noticed) {
  WrittenFile file;
  file.add(set("a")).add(set("b")).add(set("c"));
  file.text.erase(file.ends[1], file.ends[2] - file.ends[1]);
  const Outcome got = parse(file.text);
  EXPECT_EQ(got.verdict.end, End::damaged);
  EXPECT_EQ(got.verdict.whole_bytes, file.ends[1]);
}

TEST(AofParserTest, plain_commands_behind_records_have_no_position) {
  WrittenFile file;
  file.add(set("a"));
  const Outcome got = parse(file.text + set("b") + "#TS:1700000000\r\n" + set("c"));
  EXPECT_EQ(got.verdict.end, End::whole);
  EXPECT_EQ(got.heard.commands.size(), 3U);
  EXPECT_EQ(got.heard.times, std::vector<std::int64_t>{1700000000});
  EXPECT_EQ(got.position, std::nullopt);
}

TEST(AofParserTest, a_database_selected_in_front_of_records_changes_no_position) {
  Heard heard;
  WrittenFile file;
  AofParser parser(heard, AofPosition{kOtherHistory, log::Offset(file.offset)});
  EXPECT_TRUE(parser.feed(encode_command({"SELECT", "3"})));
  EXPECT_EQ(parser.position(), (AofPosition{kOtherHistory, log::Offset(file.offset)}));
  file.offset += 1;
  EXPECT_TRUE(parser.feed(file.add(set("a")).text));
  EXPECT_EQ(parser.finish().end, End::damaged) << "something is missing in between";
}

TEST(AofParserTest, the_first_records_may_repeat_the_end_of_the_base) {
  WrittenFile file;
  const log::Offset base_end(file.offset + std::ssize(set("a") + set("b")));
  file.add(set("a")).add(set("b") + set("c")).add(set("d"));
  Heard heard;
  AofParser parser(heard, AofPosition{kHistory, base_end});
  EXPECT_TRUE(parser.feed(file.text));
  EXPECT_EQ(parser.finish().end, End::whole);
  EXPECT_EQ(heard.commands, (std::vector<std::string>{"SET c value of c", "SET d value of d"}));
  EXPECT_EQ(heard.raw, set("c") + set("d"));
  EXPECT_EQ(parser.position(), (AofPosition{kHistory, log::Offset(file.offset)}));

  AofParser of_another_base(heard, AofPosition{kOtherHistory, base_end});
  EXPECT_TRUE(of_another_base.feed(file.text));
  EXPECT_EQ(of_another_base.finish().end, End::damaged);
}

TEST(AofParserTest, rubbish_between_plain_commands_is_damage_but_zeros_at_the_end_are_not) {
  EXPECT_EQ(parse(set("a") + "!!!" + set("b")).verdict.end, End::damaged);
  EXPECT_EQ(parse(set("a") + "!!!").verdict.end, End::damaged);
  EXPECT_EQ(parse(set("a") + "*x\r\n").verdict.end, End::damaged);
  const std::string half = set("a") + set("b").substr(0, 28);
  for (const std::string& text : {set("a") + std::string(99, '\0'), half + std::string(99, '\0')}) {
    const Outcome got = parse(text, 10);
    EXPECT_EQ(got.verdict.end, End::cut) << got.verdict.reason;
    EXPECT_EQ(got.verdict.whole_bytes, set("a").size());
  }
  EXPECT_EQ(parse(set("a") + std::string(99, '\0') + set("b")).verdict.end, End::damaged);
}

TEST(AofParserTest, lines_are_skipped_as_redis_skips_them) {
  const std::string longest = "#" + std::string(kAofLineBytesMax - 3, 'x') + "\r\n";
  EXPECT_EQ(parse(longest + set("a")).heard.commands.size(), 1U);
  EXPECT_EQ(parse("#x" + longest.substr(1) + set("a")).verdict.end, End::damaged);
  EXPECT_EQ(parse(encode_command({"MULTI"}) + "#in it\r\n" + set("a") + encode_command({"EXEC"}))
                .heard.commands,
            Texts{"SET a value of a"});
}

}  // namespace
}  // namespace banyan::persist
