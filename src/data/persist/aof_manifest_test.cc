#include "data/persist/aof_manifest.h"

#include <gtest/gtest.h>

namespace banyan::persist {
namespace {

std::string complaint_about(Bytes text) {
  const Result<AofManifest> parsed = AofManifest::parse(text);
  return parsed ? "no error" : std::string(parsed.error().text());
}

TEST(AofManifestTest, names_follow_each_other) {
  AofManifest manifest;
  manifest.base = manifest.next_base("appendonly.aof", true);
  manifest.increments.push_back(manifest.next_increment("appendonly.aof"));
  manifest.increments.push_back(manifest.next_increment("appendonly.aof"));
  const std::string text =
      "file appendonly.aof.1.base.rdb seq 1 type b\n"
      "file appendonly.aof.1.incr.aof seq 1 type i\n"
      "file appendonly.aof.2.incr.aof seq 2 type i\n";
  EXPECT_TRUE(manifest.to_text().starts_with(text + "#CHECKSUM:")) << manifest.to_text();
  EXPECT_FALSE(manifest.to_text().ends_with("\n"));  // a reader that goes line by line ignores it
  EXPECT_EQ(AofManifest::parse(text).value(), manifest);
  EXPECT_EQ(manifest.next_base("x", false).name, "x.2.base.aof");
}

// After appendonly was switched off, a rewrite leaves no increment.
TEST(AofManifestTest, no_name_is_given_again_while_its_file_may_be_there) {
  const AofManifest manifest = {
      .base = AofFile{"a.2.base.rdb", 2},
      .history = {{"a.1.incr.aof", 1}, {"a.1.base.rdb", 1}, {"a.2.incr.aof", 2}},
      .increments = {}};
  EXPECT_EQ(manifest.next_increment("a").name, "a.3.incr.aof");
  EXPECT_TRUE(complaint_about("file a seq 9223372036854775807 type i\n")
                  .starts_with("The manifest of the append-only file has a malformed line"));
}

TEST(AofManifestTest, names_with_blanks_are_quoted) {
  AofManifest manifest;
  manifest.base = AofFile{"my file.1.base.rdb", 1};
  manifest.history.push_back({"my \"old\".aof", 1});
  EXPECT_EQ(manifest.to_text().substr(0, 26), "file \"my file.1.base.rdb\" ");
  EXPECT_EQ(AofManifest::parse(manifest.to_text()).value(), manifest);
}

TEST(AofManifestTest, a_changed_bit_is_found_or_changes_nothing) {
  // An increment that became history would be removed.
  const AofManifest manifest = {
      .base = AofFile{"a.1.base.rdb", 1}, .history = {}, .increments = {{"a.1.incr.aof", 1}}};
  std::string text = manifest.to_text();
  for (std::size_t bit = 0; bit < text.size() * 8; ++bit) {
    const auto flip = [&] { text[bit / 8] = static_cast<char>(text[bit / 8] ^ (1 << bit % 8)); };
    flip();
    const Result<AofManifest> parsed = AofManifest::parse(text);
    EXPECT_TRUE(!parsed || *parsed == manifest) << text;
    flip();
  }
}

TEST(AofManifestTest, reads_what_redis_reads) {
  const AofManifest one = {.base = {}, .history = {}, .increments = {{"a", 1}}};
  EXPECT_EQ(AofManifest::parse("#comment\nfile a seq 1 type i\n").value(), one);
  EXPECT_EQ(AofManifest::parse("FILE a SEQ 1 TYPE i\r\n").value(), one);
  EXPECT_EQ(AofManifest::parse("file a seq 1 type i startoffset 17\n").value(), one);
}

TEST(AofManifestTest, refuses_what_redis_refuses) {
  EXPECT_EQ(complaint_about(""), "The manifest of the append-only file is empty");
  for (const char* line : {"", "file a seq 1 type", "filx a seq 1 type i", "file a seq 0 type i",
                           "file a seq 1", "file \"a seq 1 type i"})
    EXPECT_TRUE(complaint_about(std::string(line) + "\n")
                    .starts_with("The manifest of the append-only file has a malformed line"))
        << line;
  EXPECT_EQ(complaint_about("file a seq 1 type x\n"),
            "The manifest of the append-only file has a type other than b, h or i (line 1: 'file a "
            "seq 1 type x')");
  EXPECT_TRUE(complaint_about("file a/b seq 1 type i\n")
                  .starts_with("The manifest of the append-only file has a path"));
  EXPECT_TRUE(
      complaint_about("file a seq 1 type b\nfile b seq 2 type b\n")
          .starts_with(
              "The manifest of the append-only file lists more than one base file (line 2"));
  EXPECT_TRUE(complaint_about("file a seq 2 type i\nfile b seq 2 type i\n")
                  .starts_with("The manifest of the append-only file does not list its increments "
                               "in ascending order"));
  EXPECT_TRUE(complaint_about("file a seq 1 type i")
                  .starts_with("The manifest of the append-only file has a line that is too long"));
}

}  // namespace
}  // namespace banyan::persist
