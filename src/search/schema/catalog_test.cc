#include "search/schema/catalog.h"

#include <gtest/gtest.h>

#include <algorithm>

#include "base/check.h"
#include "search/schema/changes.h"

namespace banyan::search {
namespace {

Catalog change(Catalog& catalog, const Words& words, UnixMs now) {
  const Result<Change> planned = plan_change(catalog, views_of(words), now);
  CHECK(planned.has_value());
  catalog.merge(planned->entries);
  return planned->entries;
}

TEST(CatalogTest, a_definition_survives_its_encoding_whatever_its_fields_are_called) {
  Catalog catalog;
  change(catalog, {"FT.CREATE", "i",    "ON",        "JSON", "PREFIX", "2",      "a",   "",
                   "FILTER",    "@x>1", "STOPWORDS", "0",    "SCHEMA", "$.a",    "AS",  "SORTABLE",
                   "TAG",       "$.b",  "AS",        "AS",   "TEXT",   "WEIGHT", "0.1", "NOSTEM"},
         5);
  const Result<Catalog> decoded = Catalog::decode(catalog.encode());
  ASSERT_TRUE(decoded);
  EXPECT_EQ(*decoded->find_index("i")->second.definition,
            *catalog.find_index("i")->second.definition);
}

TEST(CatalogTest, changes_give_one_result_in_any_order) {
  Catalog first;
  std::vector<Catalog> changes{change(first, {"FT.CREATE", "i", "SCHEMA", "a", "TAG"}, 10)};
  Catalog second = first;
  changes.push_back(change(first, {"FT.ALIASADD", "alias", "i"}, 11));
  changes.push_back(change(first, {"FT.DROPINDEX", "alias"}, 12));
  changes.push_back(change(second, {"FT.ALTER", "i", "SCHEMA", "ADD", "b", "GEO"}, 12));
  changes.push_back(change(first, {"FT.CREATE", "i", "SCHEMA", "c", "TEXT"}, 3));  // a slow clock
  std::array order{0U, 1U, 2U, 3U, 4U};
  do {
    Catalog merged;
    for (const unsigned number : order) merged.merge(changes[number]);
    ASSERT_EQ(merged.encode(), first.encode());
  } while (std::ranges::next_permutation(order).found);
  EXPECT_EQ(first.find_index("alias"), nullptr);
  EXPECT_EQ(first.find_index("i")->second.definition->fields.at(0).name, "c");
}

TEST(CatalogTest, the_commands_in_the_stream_of_redis_may_have_no_effect) {
  Catalogs catalogs;
  for (const Words& words :
       std::vector<Words>{{"_FT._CREATEIFNX", "i", "NOOFFSETS", "SCHEMA", "a", "TEXT"},
                          {"_FT._CREATEIFNX", "i", "SCHEMA", "other", "TEXT"},
                          {"FT._ALTERIFNX", "i", "SCHEMA", "ADD", "a", "TAG"},
                          {"_FT._ALIASADDIFNX", "alias", "i"},
                          {"_FT._ALIASDELIFX", "none"},
                          {"_FT._DROPINDEXIFX", "none", "_FORCEKEEPDOCS"}})
    EXPECT_TRUE(catalogs.replay(0, views_of(words))) << words[0];
  EXPECT_EQ(catalogs.by_database[0].find_index("alias")->second.definition->fields.size(), 1U);
}

}  // namespace
}  // namespace banyan::search
