// INFO keysizes: how many keys of each type have which size.
#include <array>
#include <bit>
#include <map>
#include <optional>
#include <string>

#include <fmt/core.h>

#include "data/values/hash_value.h"
#include "data/values/list.h"
#include "data/values/set.h"
#include "data/values/sorted_set.h"
#include "node/admin/info_sections.h"
#include "node/clients/worker.h"
#include "node/node.h"

namespace banyan::node {

namespace {

// A database with more keys is judged by so many random ones, because no write keeps a count.
constexpr std::uint64_t kSizesSampled = 10'000;

// In the order of values::Type.
constexpr std::array kSizeNames = {"strings_sizes", "lists_items", "sets_items", "zsets_items",
                                   "hashes_items"};

std::uint64_t size_of_value(const store::Entry& entry) {
  if (entry.type() == values::Type::list) return values::ListView(entry.body()).size();
  if (entry.type() == values::Type::set) return values::Set::of(entry.body()).size();
  if (entry.type() == values::Type::sorted_set) return values::SortedSetView(entry.body()).size();
  return entry.is_string() ? entry.text_size() : values::HashView(entry.body()).size();
}

std::string name_of_size(std::uint64_t size) {
  constexpr std::array kUnits = {"", "K", "M", "G", "T", "P", "E"};
  std::size_t unit = 0;
  for (; size >= 1024; size /= 1024) ++unit;
  return fmt::format("{}{}", size, kUnits[unit]);
}

}  // namespace

std::string keysizes_info(Node& node) {
  store::Keyspace& keyspace = node.keyspace();
  std::string text;
  for (unsigned number = 0; number < keyspace.database_count(); ++number) {
    const store::VisibleKeys visible(keyspace, number);
    const std::uint64_t keys = visible.size();
    std::array<std::map<std::uint64_t, std::uint64_t>, kSizeNames.size()>
        counts;  // by a power of two
    const auto count = [&](const store::Entry& entry) {
      if (entry.type() <= values::Type::hash && !entry.is_cold())
        ++counts[std::to_underlying(entry.type())][std::bit_floor(size_of_value(entry))];
    };
    if (keys == 0) continue;
    if (keys <= kSizesSampled) visible.for_each(count);
    Rng rng(keys);
    for (std::uint64_t i = 0; keys > kSizesSampled && i < kSizesSampled; ++i)
      if (const store::Entry* const entry = visible.random_entry(rng)) count(*entry);
    for (std::size_t type = 0; type < counts.size(); ++type) {
      std::string line;
      for (const auto& [size, found] : counts[type])
        line += fmt::format("{}{}={}", line.empty() ? "" : ",", name_of_size(size),
                            found * keys / std::min(keys, kSizesSampled));
      if (!line.empty())
        text += fmt::format("db{}_distrib_{}:{}\r\n", number, kSizeNames[type], line);
    }
  }
  return text;
}

}  // namespace banyan::node
