// Property: a definition that is accepted, from a command, a catalog or the file of another server,
// survives its encoding. The messages of coordinators and shards are refused or read.
#include "base/check.h"
#include "base/take_until.h"
#include "data/persist/rdb_shape.h"
#include "data/persist/saved_indexes.h"
#include "resp/index_writes.h"
#include "search/requests/parts.h"
#include "search/schema/changes.h"

using namespace banyan;

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const Bytes input(reinterpret_cast<const char*>(data), size);
  std::vector<search::Words> commands{
      {"FT.CREATE", "i"}, {"FT._MERGE", std::string(resp::kCatalogMark) + std::string(input)}};
  for (Bytes rest = input; !rest.empty();) commands[0].emplace_back(take_until(rest, '\n'));
  for (const std::uint64_t module :
       {persist::module_id("ft_index0", 24), persist::module_id("Vk-Search", 1)})
    if (const auto read = persist::read_foreign_indexes({module, input}))
      for (const persist::IndexCommand& command : *read) commands.push_back(command.words);
  search::Catalogs catalogs;
  for (const search::Words& words : commands) (void)catalogs.replay(0, search::views_of(words));
  const search::Catalog& catalog = catalogs.by_database[0];
  const Result<search::Catalog> decoded = search::Catalog::decode(catalog.encode());
  CHECK(decoded.has_value());
  for (const auto& [name, entry] : catalog.entries())
    CHECK(entry.definition == nullptr ||
          *entry.definition == *decoded->entries().at(name).definition);
  (void)search::Scope::decode(input);
  if (const Result<search::Part> part = search::Part::decode(input))
    for (Unpacker in(part->rows); !in.is_at_end();) {
      search::Row row;
      search::unpack_row(in, row);
      for (const search::Value& value : row) (void)value.items();
      for (int kind = 0; kind <= std::to_underlying(search::Reduction::Kind::first); ++kind) {
        search::Grouping groups({}, {{static_cast<search::Reduction::Kind>(kind)}},
                                {SIZE_MAX, INT64_MAX});
        std::int64_t work = 0;
        (void)groups.add_partial(row, work);
        for (search::Row out; groups.emit(out, false, work) != search::Emitted::all;) {
        }
      }
    }
  return 0;
}
