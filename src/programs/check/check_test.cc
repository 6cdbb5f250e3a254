#include <gtest/gtest.h>

#include <algorithm>
#include <filesystem>
#include <fstream>

#include "data/persist/rdb_encoder.h"
#include "data/persist/rdb_file.h"
#include "os/kernel_files.h"
#include "programs/check/aof_check.h"
#include "programs/check/arguments.h"
#include "programs/check/file_parts.h"
#include "programs/check/rdb_check.h"
#include "programs/check/rdb_fix.h"
#include "programs/check/rdb_json.h"
#include "resp/request_writer.h"

namespace banyan::check {
namespace {

const log::ReplicationId kSomeHistory = *log::ReplicationId::parse(std::string(40, 'd'));
constexpr std::int64_t kCut = 700;  // the offset that the snapshot is of

std::string rdb() {
  std::string text;
  persist::RdbEncoder encoder(text, {});
  encoder.begin({.created_unix_seconds = 1000,
                 .used_memory_bytes = 1,
                 .replication = persist::RdbInfo::Replication{
                     .id = std::string(kSomeHistory.text()), .offset = kCut}});
  encoder.select_db(2);
  encoder.key(persist::RdbType::string, "a", {.expires_at = 5'000'000});
  encoder.encode_string("one");
  encoder.key(persist::RdbType::set, "b", {});
  encoder.encode_length(2);
  encoder.encode_string("x");
  encoder.encode_string("\xff");
  encoder.end();
  return text;
}

// Two records, a second between them.
std::string increment() {
  std::string text = "#HISTORY:" + std::string(kSomeHistory.text()) + "\r\n";
  std::int64_t offset = kCut;
  for (const char* value : {"1", "2"}) {
    const std::string commands =
        resp::encode_command({"SELECT", "0"}) + resp::encode_command({"MULTI"}) +
        resp::encode_command({"SET", "k", value}) + resp::encode_command({"EXEC"});
    text += std::string("#TS:200") + value + "\r\n" +
            persist::aof_record_line(kSomeHistory, log::Offset(offset),
                                     std::span<const Bytes>({Bytes(commands)})) +
            commands;
    offset += static_cast<std::int64_t>(commands.size());
  }
  return text;
}

struct CheckTest : testing::Test {
  os::KernelFiles files;
  std::string folder =
      (std::filesystem::temp_directory_path() / ("banyan-check-" + std::to_string(::getpid())))
          .string();
  std::string said;
  bool answer = true;
  Console console{.files = files,
                  .now = 10'000'000,
                  .print = [this](Bytes text) { said += text; },
                  .is_answer_yes = [this] { return answer; }};

  void SetUp() override {
    ASSERT_TRUE(files.make_directories(folder));
    write("a.1.base.rdb", rdb());
    write("a.1.incr.aof", increment());
    write("a.manifest", persist::AofManifest{.base = persist::AofFile{"a.1.base.rdb", 1},
                                             .history = {},
                                             .increments = {{"a.1.incr.aof", 1}}}
                            .to_text());
  }
  void TearDown() override { std::filesystem::remove_all(folder); }

  std::string path(const std::string& name) const { return folder + "/" + name; }
  void write(const std::string& name, Bytes text) const {
    std::ofstream(path(name), std::ios::binary) << text;
  }
  std::string read(const std::string& name) { return read_whole_file(files, path(name)).value(); }
  // What is wrong; empty when nothing is.
  std::string check(const std::string& name, const AofRepair& repair = {}) {
    said.clear();
    const Result<> done = check_aof(console, path(name), repair);
    return done ? "" : done.error().describe();
  }
  bool has_said(Bytes text) const { return said.find(text) != std::string::npos; }
};

// What a node would load, if it would load anything.
struct Loaded final : persist::AofSink {
  std::string text;
  Result<> on_command(std::span<const Bytes> words) override {
    for (const Bytes word : words) text.append(word).append(" ");
    return {};
  }
  void on_record(Bytes, const persist::AofPosition&) override {}
  Result<> on_time(std::int64_t) override { return {}; }
};

TEST_F(CheckTest, a_whole_directory_is_valid) {
  EXPECT_EQ(check("a.manifest"), "") << said;
  EXPECT_TRUE(has_said("All AOF files and manifest are valid"));
  EXPECT_TRUE(has_said("Start to check BASE AOF (RDB format)."));
  EXPECT_TRUE(has_said("[info] 2 keys read\n[info] 1 expires\n[info] 1 already expired"));
}

TEST_F(CheckTest, a_changed_bit_is_found_or_changes_nothing) {
  const auto json = [&] {
    said.clear();
    return print_rdb_as_json(console, path("a.1.base.rdb")) ? said : "refused";
  };
  const auto commands = [&] {
    Loaded loaded;
    persist::AofParser parser(loaded, persist::AofPosition{kSomeHistory, log::Offset(kCut)});
    EXPECT_TRUE(parser.feed(read("a.1.incr.aof")));
    // A file that was only cut would be loaded without its end.
    return parser.finish().end == persist::AofVerdict::End::damaged ? "refused" : loaded.text;
  };
  const std::string data = json(), writes = commands();
  for (const std::string name : {"a.1.base.rdb", "a.1.incr.aof", "a.manifest"}) {
    std::string text = read(name);
    for (std::size_t at = 0; at < text.size(); ++at) {
      const auto flip = [&] { text[at] = static_cast<char>(text[at] ^ (1 << at % 8)); };
      flip();
      write(name, text);
      const std::string complaint = check("a.manifest"), still = commands();
      ASSERT_TRUE(still == writes || still == "refused") << name << " byte " << at;
      ASSERT_TRUE(!complaint.empty() || (json() == data && still == writes))
          << name << " byte " << at;
      flip();
    }
    write(name, text);
  }
}

TEST_F(CheckTest, what_is_cut_off_is_kept) {
  const std::string whole = increment();
  write("a.1.incr.aof", whole + "!!!");
  EXPECT_EQ(check("a.manifest"),
            "AOF a.1.incr.aof is not valid. Use the --fix option to try fixing it.");
  answer = false;
  EXPECT_EQ(check("a.manifest", {.fix = true}), "Aborting...");
  answer = true;
  EXPECT_EQ(check("a.manifest", {.fix = true}), "");
  EXPECT_EQ(read("a.1.incr.aof"), whole);
  EXPECT_EQ(read("a.1.incr.aof.cut.1"), "!!!");
  EXPECT_EQ(check("a.manifest"), "");
}

TEST_F(CheckTest, only_the_last_file_is_cut) {
  write("a.manifest", "file a.1.incr.aof seq 1 type i\nfile b seq 2 type i\n");
  write("a.1.incr.aof", resp::encode_command({"SET", "k", "v"}) + "*3");
  write("b", resp::encode_command({"SET", "k", "v"}));
  EXPECT_EQ(check("a.manifest", {.fix = true}),
            "Failed to truncate AOF a.1.incr.aof because it is not the last file");
}

TEST_F(CheckTest, a_file_is_cut_where_a_second_begins) {
  const std::string whole = increment();
  EXPECT_EQ(check("a.manifest", {.until = 2001}), "");
  EXPECT_TRUE(has_said("Successfully truncated AOF a.1.incr.aof to timestamp 2001"));
  const std::string left = read("a.1.incr.aof");
  EXPECT_EQ(left, whole.substr(0, whole.find("#TS:2002")));
  EXPECT_EQ(left + read("a.1.incr.aof.cut.1"), whole);
  EXPECT_EQ(check("a.manifest", {.until = 2000}),
            "AOF a.1.incr.aof has nothing before timestamp 2000, aborting...");
}

TEST_F(CheckTest, the_data_of_a_second_become_a_directory) {
  const std::string whole = increment();
  const auto copy = [&](std::int64_t second, const std::string& to) {
    const Result<> done = copy_aof_until(console, path("a.manifest"), second, path(to));
    return done ? "" : done.error().describe();
  };
  EXPECT_EQ(copy(2001, "then"), "");
  EXPECT_EQ(read("then/a.1.base.rdb"), rdb());
  EXPECT_EQ(read("then/a.1.incr.aof"), whole.substr(0, whole.find("#TS:2002")));
  EXPECT_EQ(read("a.1.incr.aof"), whole);
  EXPECT_EQ(check("then/a.manifest"), "");
  EXPECT_EQ(copy(2002, "now"), "");
  EXPECT_EQ(read("now/a.1.incr.aof"), whole);
  EXPECT_EQ(copy(2002, "now"), path("now") + " already contains an append-only file");
  EXPECT_TRUE(copy(999, "before").starts_with("The snapshot was taken at timestamp 1000"));
  write("b.aof", "#TS:1000\r\n" + resp::encode_command({"SET", "k", "v"}));
  write("a.manifest", "file b.aof seq 1 type b\n");
  EXPECT_TRUE(copy(999, "before").starts_with("b.aof begins after that timestamp"));
}

TEST_F(CheckTest, a_value_that_looks_like_a_manifest_is_none) {
  write("b.aof", "#TS:1000\r\n" + resp::encode_command({"SET", "k", "v\nfile b seq 1 type b"}));
  EXPECT_EQ(check("b.aof"), "");
}

TEST_F(CheckTest, every_key_that_can_be_read_is_saved) {
  std::string text = rdb();
  const std::size_t set = text.find(
      "\x02\x01"
      "b");
  text[set + 3] = 1;  // one member is claimed: the other one is rubbish
  write("a.rdb", text);
  EXPECT_FALSE(RdbCheck(console).check(path("a.rdb")).value());
  ASSERT_TRUE(fix_rdb(console, path("a.rdb")));
  EXPECT_EQ(read("a.rdb.damaged.1"), text);
  EXPECT_TRUE(has_said("Left out: all keys from byte ")) << said;
  EXPECT_TRUE(RdbCheck(console).check(path("a.rdb")).value()) << said;
  said.clear();
  EXPECT_TRUE(print_rdb_as_json(console, path("a.rdb")));
  EXPECT_TRUE(has_said("\"key\":\"a\""));
}

TEST_F(CheckTest, what_no_server_of_ours_loads_is_named) {
  const std::string module = std::string("\x81\x7e\xdf\xe2\x9d\xd7\xb1\xd0\x01", 9);
  write("a.rdb", "REDIS0011\xf5\x05#!lua\xf7" + module + std::string("\x02\x02\x00\xff", 4) +
                     std::string(8, '\0'));
  const Result<bool> verdict = RdbCheck(console).check(path("a.rdb"));
  ASSERT_FALSE(verdict) << said;
  EXPECT_TRUE(
      verdict.error().text().contains("The search indexes of the snapshot cannot be loaded"));
  EXPECT_TRUE(has_said("FUNCTION library")) << said;
}

TEST_F(CheckTest, texts_in_json_lose_nothing) {
  ASSERT_TRUE(print_rdb_as_json(console, path("a.1.base.rdb")));
  EXPECT_EQ(
      said,
      "[\n{\"db\":2,\"key\":\"a\",\"type\":\"string\",\"expires_at\":5000000,\"value\":\"one\"},\n"
      "{\"db\":2,\"key\":\"b\",\"type\":\"set\",\"value\":[\"x\",{\"hex\":\"ff\"}]}\n]\n");
}

TEST(ArgumentsTest, each_name_has_its_options) {
  const auto parse = [](std::vector<std::string> words) { return parse_arguments(words); };
  EXPECT_EQ(parse({"/usr/bin/redis-check-aof", "--fix", "x"})->what, Arguments::What::aof);
  EXPECT_TRUE(parse({"banyan-check", "aof", "--fix", "x"})->fix);
  EXPECT_EQ(parse({"redis-check-rdb", "-v"})->what, Arguments::What::version);
  EXPECT_EQ(parse({"/usr/bin/redis-check-rdb", "-v"})->program, "redis-check-rdb");
  EXPECT_EQ(parse({"redis-check-aof", "--truncate-to-timestamp", "7", "x"})->truncate_to, 7);
  EXPECT_EQ(parse({"banyan-check", "aof", "--until", "7", "--to", "y", "x"})->to, "y");
  for (const std::vector<std::string>& words : {std::vector<std::string>{"banyan-check"},
                                                {"redis-check-rdb"},
                                                {"redis-check-aof", "--json", "x"},
                                                {"redis-check-aof", "--until", "7", "x"},
                                                {"redis-check-rdb", "--fix", "--json", "x"}})
    EXPECT_TRUE(parse(words).error().text().starts_with("Usage: ")) << words.back();
}

}  // namespace
}  // namespace banyan::check
