// Property: any query, with any options, is refused or answered. The total of a search is at least
// the number of its rows, and its rows survive the way from a shard to a coordinator. The words of
// the command are the lines of the input.
#include "base/take_until.h"
#include "search/matching/shard_for_test.h"

using namespace banyan;

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  static search::ShardForTest& shard = []() -> search::ShardForTest& {
    static search::ShardForTest made;
    made.send(
        {"HSET", "a", "t", "the running foxes", "g", "x,y", "n", "1", "p", "10,50", "v", "abcd"});
    made.send({"HSET", "b", "t", "fox é", "g", "", "n", "-inf"});
    CHECK(made.define({"FT.CREATE",
                       "i",
                       "SCHEMA",
                       "t",
                       "TEXT",
                       "g",
                       "TAG",
                       "INDEXEMPTY",
                       "n",
                       "NUMERIC",
                       "SORTABLE",
                       "p",
                       "GEO",
                       "INDEXMISSING",
                       "v",
                       "VECTOR",
                       "HNSW",
                       "6",
                       "TYPE",
                       "FLOAT16",
                       "DIM",
                       "2",
                       "DISTANCE_METRIC",
                       "COSINE"})
              .has_value());
    return made;
  }();
  if (size == 0) return 0;
  constexpr const char* kCommands[] = {"FT.SEARCH",  "FT.AGGREGATE",  "FT.HYBRID",
                                       "FT.PROFILE", "FT.SPELLCHECK", "FT.EXPLAIN"};
  const std::size_t command = data[0] < 128 ? data[0] % 2 : data[0] % 128 % std::size(kCommands);
  search::Words words{kCommands[command], "i"};
  for (Bytes rest(reinterpret_cast<const char*>(data) + 1, size - 1); !rest.empty();)
    words.emplace_back(take_until(rest, '\n'));
  Result<search::Found> found = shard.query(words);
  if (!found) return 0;
  CHECK(command != 0 || (found->rows.size() <= found->total && found->total <= 2));
  std::string encoded = search::Part{.total = found->total}.encode();
  found->rows.move_to(encoded);
  CHECK(search::Part::decode(encoded)->encode() == encoded);
  return 0;
}
