#include <fmt/core.h>
#include <gtest/gtest.h>

#include "base/block_mover_for_test.h"
#include "data/documents/editor.h"
#include "data/documents/parser.h"
#include "data/documents/text.h"

namespace banyan::documents {
namespace {

constexpr HashSecret kSecret{0x2d358dccaa6c78a5, 0x8bb84b93962eacc9};

std::string read_back(Bytes text, const ParseOptions& options = {}) {
  const Result<Document> document = Parser(kSecret).parse(text, options);
  return document ? json_of(document->root()) : document.error().describe();
}

std::string object_text(int members) {
  std::string text;
  for (int i = 0; i < members; ++i)
    text += fmt::format(R"({}"m{}":[{},"text"])", i == 0 ? '{' : ',', i, i);
  return text + '}';
}

Location member_at(int number) {
  Location location;
  append_name(location, fmt::format("m{}", number));
  return location;
}

TEST(JsonParser, a_text_gets_one_spelling) {
  EXPECT_EQ(read_back(R"( {"\u0061\/" : [1.10, 1e2, "\u00e9\u000a\u001F\ud83d\ude00"]} )"),
            R"({"a/":[1.1,100.0,"é\n\u001f😀"]})");
  EXPECT_EQ(read_back("[100000000000000000000,1]"), "[1e20,1]");
}

TEST(JsonParser, a_repeated_name_keeps_its_first_place_and_its_last_value) {
  EXPECT_EQ(read_back(R"({"a":1,"b":2,"a":[3]})"), R"({"a":[3],"b":2})");
  const std::string large = object_text(300);
  EXPECT_EQ(read_back(R"({"m0":)" + large + ',' + large.substr(1)), large);
}

TEST(JsonParser, an_error_has_its_position) {
  EXPECT_TRUE(read_back("{\n  \"a\": x}").ends_with(" at line 2 column 8"));
  EXPECT_TRUE(read_back(Bytes("12\0", 3)).ends_with("zero byte at line 1 column 3"));
  EXPECT_TRUE(read_back("[1e999]").contains("number out of range"));
  EXPECT_TRUE(read_back("\"\xff\"").contains("UTF-8"));
  EXPECT_TRUE(read_back("\xef\xbb\xbf{}").contains("byte order mark"));
}

TEST(JsonParser, the_depth_is_limited) {
  const std::string deepest = std::string(kDepthMax, '[') + std::string(kDepthMax, ']');
  EXPECT_EQ(read_back(deepest), deepest);
  EXPECT_EQ(read_back('[' + deepest + ']'), too_deep().error().text());
  EXPECT_EQ(read_back(std::string(1'000'000, '[')), too_deep().error().text());
}

TEST(JsonParser, sections_change_neither_values_nor_errors) {
  for (const Bytes text :
       {R"({"a":[1.5,2.5,{"b":"\",","c":[[1,2],3]}],"a":{"":1,"d":2},"e":0})", "[1,]", "[ ,1]",
        "[1,,2]", "[1,2]],3", R"({"a":1,2})", R"({"a","b":1})", "[1,2}", "[1],[2,3]", "[1,2"})
    for (std::size_t bytes = 1; bytes < text.size(); ++bytes)
      EXPECT_EQ(read_back(text, {.section_bytes = bytes}), read_back(text)) << bytes;
  const std::string long_string = "[1,\"" + std::string(300'000, 's') + "\",2]";
  EXPECT_TRUE(read_back(long_string) == long_string);
}

TEST(JsonDocument, a_vector_is_one_packed_block) {
  std::string text = "[0.5";
  for (int i = 1; i < 768; ++i) text += fmt::format(",-0.{}1", 1'000'000 + i * 997);
  const Document document = *Parser(kSecret).parse(text + ']');
  EXPECT_EQ(document.root().tag(), kPackedArray);
  EXPECT_LE(memory_of(document.root()), 4096U);
  EXPECT_EQ(json_of(item_at(document.root(), 100).value), "-0.10997001");
}

TEST(JsonDocument, a_change_beside_a_copy_duplicates_only_a_few_pieces) {
  const std::string text = object_text(20'000);
  Document document = *Parser(kSecret).parse(text);
  const Document copy(document.root());
  Editor editor(kSecret);
  editor.replace(document, member_at(12'345), Scalar::integer(7).value());
  EXPECT_GT(editor.leftovers().shared_bytes(), 0U);
  EXPECT_LT(editor.leftovers().shared_bytes(), 4096U);
  EXPECT_EQ(json_of(value_at(document.root(), member_at(12'345))), "7");
  EXPECT_TRUE(json_of(copy.root()) == text);
}

TEST(JsonDocument, an_object_grows_and_gives_its_memory_back) {
  constexpr int kMembers = 5000;
  Document document(Scalar::empty(Kind::object).value());
  Editor editor(kSecret);
  for (int i = 0; i < kMembers; ++i)
    editor.add_member(document, {}, Value(member_at(i).data()), Scalar::integer(i).value());
  EXPECT_LT(memory_of(document.root()), 30U * kMembers);
  for (int i = 1; i < kMembers; ++i) {
    const int number = i * 37 % kMembers;
    ASSERT_EQ(value_at(document.root(), member_at(number)).int64(), number);
    editor.remove_member(document, {}, Value(member_at(number).data()));
  }
  EXPECT_EQ(json_of(document.root()), R"({"m0":0})");
  EXPECT_LT(memory_of(document.root()), 256U);
}

TEST(JsonDocument, defragmentation_goes_in_steps_and_spares_shared_pieces) {
  const std::string text = "[1," + object_text(10'000) + ']';
  Document document = *Parser(kSecret).parse(text);
  EagerMover mover;
  int steps = 1;
  for (std::uint64_t cursor = 0; (cursor = document.defragment(mover, cursor)) != 0;) ++steps;
  EXPECT_GT(steps, 3);
  EXPECT_GT(mover.hits, memory_of(document.root()) / 1024);
  const Document copy(document.root());
  document.defragment(mover, 0);
  EXPECT_EQ(document.root().piece(), copy.root().piece());
  EXPECT_TRUE(json_of(copy.root()) == text);
}

}  // namespace
}  // namespace banyan::documents
