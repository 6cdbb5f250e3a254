#include <fmt/core.h>
#include <gtest/gtest.h>

#include <set>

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

// Adds the pieces of the value to the set, and returns how many of them it had already.
std::size_t collect_pieces(Value value, std::set<const Piece*>& pieces) {
  std::size_t known = 0;
  std::vector<Piece*> left;
  if (value.is_large()) left.push_back(value.piece());
  while (!left.empty()) {
    Piece* const piece = left.back();
    left.pop_back();
    known += pieces.insert(piece).second ? 0 : 1;
    for (const Link& link : piece->links()) left.push_back(link.piece);
    if (piece->has_items())
      for_each_large(piece->content(), [&](Value large) { left.push_back(large.piece()); });
  }
  return known;
}

std::string nested_text() {
  return fmt::format(R"([{0},"{1}",[{0}]])", object_text(1000), std::string(20'000, 's'));
}

TEST(JsonDocument, a_duplicate_shares_no_piece) {
  Document document = *Parser(kSecret).parse(nested_text());
  const Document duplicate = Document::duplicate_of(document.root());
  std::set<const Piece*> pieces;
  collect_pieces(document.root(), pieces);
  EXPECT_EQ(collect_pieces(duplicate.root(), pieces), 0U);
  EXPECT_TRUE(are_equal(document.root(), duplicate.root(), true));
  EXPECT_EQ(memory_of(duplicate.root()), memory_of(document.root()));
  document = Document();
  EXPECT_TRUE(json_of(duplicate.root()) == nested_text());
}

TEST(JsonDocument, a_value_that_is_put_in_many_places_has_its_own_pieces_in_each) {
  const Document value = *Parser(kSecret).parse(nested_text());
  Document document = *Parser(kSecret).parse(R"({"m0":0,"m1":[],"m2":0})");
  Editor editor(kSecret);
  editor.replace(document, member_at(0), value.root());
  editor.splice(document, member_at(1), 0, 0, value.root().bytes());
  editor.replace(document, member_at(2), item_at(value.root(), 1).value);
  editor.add_member(document, {}, Value(member_at(3).data()), value.root());
  std::set<const Piece*> pieces;
  EXPECT_EQ(collect_pieces(document.root(), pieces), 0U);
  EXPECT_TRUE(json_of(document.root()) ==
              fmt::format(R"({{"m0":{0},"m1":[{0}],"m2":"{1}","m3":{0}}})", nested_text(),
                          std::string(20'000, 's')));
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
