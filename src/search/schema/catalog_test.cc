#include "search/schema/catalog.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <sstream>

#include "base/check.h"
#include "base/rng.h"
#include "base/seeds_for_test.h"
#include "search/schema/changes.h"
#include "search/schema/losses.h"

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

Words words_in(const std::string& text) {
  std::istringstream in(text);
  return {std::istream_iterator<std::string>(in), {}};
}

// Returns the change as another site receives it, or nothing if the command fails.
Catalog write(Catalog& site, const std::string& command, UnixMs now) {
  const Words words = words_in(command);
  Change planned = plan_change(site, views_of(words), now).value_or(Change());
  planned.entries.set_replaced(site);
  site.merge(planned.entries);
  return *Catalog::decode(planned.entries.encode(true));
}

Catalog merged(Catalog one, const Catalog& other) {
  one.merge(other);
  return one;
}

// Three sites change two names, often in the same millisecond, and now and then take the catalog of
// another. Returns all changes and all catalogs that occur.
std::vector<Catalog> draw_catalogs(Rng& rng) {
  constexpr const char* kCommands[] = {"FT.CREATE i SCHEMA a TAG",
                                       "FT.CREATE i SCHEMA b TEXT",
                                       "FT.CREATE i SCORE 0 SCHEMA a TAG",
                                       "FT.CREATE i PREFIX 1 p SCHEMA a TAG",
                                       "FT.ALTER i SCHEMA ADD b TAG",
                                       "FT.ALTER i SCHEMA ADD b GEO",
                                       "FT.ALTER i SCHEMA ADD c TAG",
                                       "FT.ALTER i SCHEMA ADD d TAG c NUMERIC",
                                       "FT.ALTER i SCHEMA ADD e TEXT",
                                       "FT.ALTER i SCHEMA ADD f TEXT",
                                       "FT.DROPINDEX i",
                                       "FT.ALIASADD j i",
                                       "FT.ALIASDEL j",
                                       "FT.CREATE j SCHEMA a TAG"};
  std::array<Catalog, 3> sites;
  std::vector<Catalog> all;
  for (UnixMs step = 0; step < 40; ++step) {
    Catalog& site = sites[rng.below(sites.size())];
    if (rng.chance(0.15)) site.merge(sites[rng.below(sites.size())]);
    const UnixMs now = step / 4 + static_cast<UnixMs>(rng.below(3));
    const Catalog made = write(site, kCommands[rng.below(std::size(kCommands))], now);
    if (!made.is_empty()) all.insert(all.end(), {made, site});
  }
  return all;
}

TEST(CatalogTest, the_merge_is_commutative_associative_and_idempotent) {
  for (const std::uint64_t seed : seeds_for_test(100)) {
    SCOPED_TRACE(seed);
    Rng rng(seed);
    const std::vector<Catalog> all = draw_catalogs(rng);
    for (int round = 0; round < 100 && !all.empty(); ++round) {
      const auto draw = [&] { return all[rng.below(all.size())]; };
      const Catalog a = draw(), b = draw(), c = draw(), both = merged(a, b);
      ASSERT_EQ(both.encode(), merged(b, a).encode());
      ASSERT_EQ(merged(both, c).encode(), merged(a, merged(b, c)).encode());
      ASSERT_TRUE(a.later_than(both).is_empty() && both.later_than(both).is_empty());
      ASSERT_EQ(merged(*Catalog::decode(both.encode()), c).encode(), merged(both, c).encode());
    }
  }
}

// The two sites take turns with the commands, without seeing each other. Returns the fields of the
// index that the alias "j" or else the name "i" ends with, and the losses of the first site.
std::string outcome_of(const std::vector<std::string>& commands) {
  std::array<Catalog, 2> sites;
  write(sites[0], "FT.CREATE i SCHEMA a TAG", 1);
  write(sites[0], "FT.CREATE other SCHEMA o TAG", 1);
  sites[1] = sites[0];
  std::vector<Catalog> sent;
  for (std::size_t i = 0; i < commands.size(); ++i) {
    const Catalog made = write(sites[i % 2], commands[i], static_cast<UnixMs>(10 * (i + 1)));
    if (i % 2 == 1) sent.push_back(made);
  }
  std::string text, lost;
  for (const Catalog& each : sent) {
    for (const Loss& loss : losses_in_merge(sites[0], each))
      lost += " lost " + loss.name + ":" + (loss.field.empty() ? loss.text : loss.field);
    sites[0].merge(each);
  }
  const Catalog::Named* index = sites[0].find_index("j");
  if (index == nullptr) index = sites[0].find_index("i");
  if (index == nullptr) return "none" + lost;
  for (const Field& field : index->second.definition->fields)
    text += field.name + (field.type == FieldType::tag ? "" : "*");
  return text + lost;
}

TEST(CatalogTest, the_later_change_wins_and_the_other_is_reported) {
  const std::string add = "FT.ALTER i SCHEMA ADD ", drop = "FT.DROPINDEX i", pass = "FT.ALIASDEL x";
  EXPECT_EQ(outcome_of({add + "z TAG", add + "b TAG", add + "c TAG"}), "azbc");
  EXPECT_EQ(outcome_of({add + "b TAG", add + "b TAG"}), "ab");
  EXPECT_EQ(outcome_of({add + "b TAG", add + "b GEO"}), "ab* lost i:b");
  EXPECT_EQ(outcome_of({add + "b TAG", add + "b GEO", add + "c TAG"}), "ab*c lost i:b");
  EXPECT_EQ(outcome_of({add + "b TAG", drop}), "none lost i:b");
  EXPECT_EQ(outcome_of({drop, add + "b TAG"}), "ab lost i:DROP");
  EXPECT_EQ(outcome_of({pass, drop, pass, "FT.CREATE i SCHEMA b TAG"}), "b");
  EXPECT_EQ(outcome_of({drop, drop, "FT.CREATE i SCHEMA b TAG", "FT.CREATE i SCHEMA c TAG"}),
            "c lost i:b");
  EXPECT_EQ(outcome_of({"FT.ALIASADD j i", "FT.ALIASADD j other"}), "o lost j:ALIAS i");
  EXPECT_EQ(outcome_of({"FT.ALIASADD j i", drop}), "none lost j:ALIAS i");
}

TEST(CatalogTest, an_alias_that_has_lost_its_index_counts_as_deleted) {
  Catalog site;
  write(site, "FT.CREATE i SCHEMA a TAG", 1);
  Catalog other = site;
  write(site, "FT.DROPINDEX i", 3);
  site.merge(write(other, "FT.ALIASADD j i", 2));
  Catalog copy = site;
  EXPECT_FALSE(write(copy, "FT.CREATE j SCHEMA a TAG", 4).is_empty());
  write(site, "FT.CREATE i SCHEMA b TAG", 4);
  EXPECT_EQ(site.find_index("j"), nullptr);
}

TEST(CatalogTest, forgets_old_deletions_of_words) {
  Catalog catalog;
  change(catalog, {"FT.DICTADD", "d", "stays"}, 1);
  for (UnixMs round = 0; round < 50; ++round) {
    Words words{"FT.DICTADD", "d"};
    for (int i = 0; i < 1000; ++i) words.push_back(std::to_string(round * 1000 + i));
    change(catalog, words, 2 * round + 2);
    words[0] = "FT.DICTDEL";
    change(catalog, words, 2 * round + 3);
  }
  EXPECT_LE(catalog.word_lists().items().size(), 2 * kDeletedWordsKept + 1001);
  EXPECT_TRUE(catalog.word_lists().has({false, "d", "stays"}));
  EXPECT_NE(catalog.word_lists().find({false, "d", "41000"}), nullptr);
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
