#include "data/persist/hash_templates.h"

#include <gtest/gtest.h>

#include "data/persist/dump.h"
#include "data/persist/rdb_test_support.h"

namespace banyan::persist {
namespace {

std::string text_of(Bytes text) { return static_cast<char>(text.size()) + std::string(text); }

// A listpack of short strings, as a string of an RDB file.
std::string packed(std::initializer_list<Bytes> texts) {
  std::string entries;
  for (const Bytes text : texts)
    entries += static_cast<char>(0x80 | text.size()) + std::string(text) +
               static_cast<char>(text.size() + 1);
  return text_of(little_endian(static_cast<std::uint32_t>(entries.size() + 7)) +
                 little_endian(static_cast<std::uint16_t>(texts.size())) + entries + '\xff');
}

std::string names() { return '\x02' + text_of("age") + text_of("name"); }
std::string template_seven() { return "\xf2\x07" + names(); }
std::string ordinary_hash() {
  return '\x02' + text_of("age") + text_of("x") + text_of("name") + text_of("ann");
}

struct Form {
  std::uint8_t type;
  std::string value;
};
std::vector<Form> all_forms() {
  const std::string plain_values = text_of("x") + text_of("ann");
  return {{29, '\0' + packed({"age", "name"}) + packed({"7", "x", "ann"})},
          {29, '\x01' + names() + packed({"7", "x", "ann"})},
          {30, packed({"7", "x", "ann"})},
          {31, '\x01' + names() + plain_values},
          {32, '\x07' + plain_values}};
}

TEST(HashTemplatesTest, each_form_becomes_an_ordinary_hash) {
  HashTemplates templates;
  const std::string definition = template_seven().substr(1);
  RdbReader defining(definition);
  ASSERT_TRUE(templates.define(defining));
  for (const auto& [type, value] : all_forms()) {
    RdbReader reader(value);
    EXPECT_EQ(templates.expand(reader, type).value_or("an error"), ordinary_hash()) << +type;
    EXPECT_TRUE(reader.at_end());
  }
}

TEST(HashTemplatesTest, a_file_loads_in_pieces_of_any_size) {
  std::string items = "REDIS0015" + template_seven();
  for (const auto& [type, value] : all_forms())
    items += static_cast<char>(type) + text_of("k") + value;
  std::vector<std::string> lines(all_forms().size(),
                                 fmt::format("hash k #{}", ordinary_hash().size()));
  lines.emplace_back("end");
  const std::string file = with_end(items);
  for (std::size_t step = 1; step <= file.size(); ++step) {
    const Loaded loaded = load_in_steps(file, step);
    EXPECT_EQ(loaded.error, "");
    EXPECT_EQ(loaded.lines, lines);
  }
}

TEST(HashTemplatesTest, a_dump_contains_its_own_names) {
  for (const auto& [type, value] : all_forms()) {
    std::string dump = static_cast<char>(type) + value;
    end_dump(dump, 15);
    const Result<DumpedValue> parsed = parse_dump(dump, true);
    EXPECT_EQ(parsed ? parsed->payload : "", type == 29 || type == 31 ? ordinary_hash() : "");
  }
}

TEST(HashTemplatesTest, damage_is_named) {
  const auto error_of = [](const std::string& items) {
    return load_whole(with_end("REDIS0015" + items)).error;
  };
  const std::string key = text_of("k");
  EXPECT_TRUE(error_of('\x20' + key + '\x09').contains("undefined template 9"));
  EXPECT_TRUE(error_of(template_seven() + template_seven()).contains("defined twice"));
  EXPECT_TRUE(error_of(template_seven() + '\x1e' + key + packed({"7", "x"}))
                  .contains("1 values for the 2 fields"));
}

TEST(HashTemplatesTest, a_later_version_loads_until_it_has_an_unknown_record) {
  const std::string known = '\0' + text_of("k") + text_of("v");
  for (const std::string header : {"REDIS0016", "VALKEY082"}) {
    EXPECT_EQ(load_whole(with_end(header + known)).error, "");
    EXPECT_TRUE(load_whole(with_end(header + known + '\x40' + text_of("tree")))
                    .error.contains("the key \"tree\" of the value type 64"));
    EXPECT_TRUE(load_whole(with_end(header + '\xf0')).error.contains("the opcode 240"));
  }
}

}  // namespace
}  // namespace banyan::persist
