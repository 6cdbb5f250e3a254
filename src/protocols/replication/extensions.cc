#include "protocols/replication/extensions.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "data/values/type.h"

namespace banyan::replication {

static_assert(describe(values::Type::document).capability == kDocuments);
static_assert(describe(values::Type::vector_set).capability == kVectorSets);

const std::vector<Extension>& all_extensions() {
  static const std::vector<Extension> all = [] {
    std::vector<Extension> found;
    for (const values::Type type : values::kOpaqueTypes)
      if (const Extension its = describe(type).capability; std::ranges::count(found, its) == 0)
        found.push_back(its);
    found.insert(found.end(), {kExactVectors, kStreamsOfRedis8, kRecentRelease});
    return found;
  }();
  return all;
}

static values::TypeDescription description_of(Extension extension) {
  const auto type =
      values::find_opaque([&](const auto& its) { return its.capability == extension; });
  return type ? describe(*type) : values::TypeDescription{""};
}

bool is_in_redis_8(Extension extension) {
  return extension == kStreamsOfRedis8 || description_of(extension).is_in_redis_8;
}

std::string_view module_of(Extension extension) {
  return extension == kDocuments ? "json" : description_of(extension).module;
}

static std::string holders_of(Extension extension) {
  if (is_in_redis_8(extension))
    return "which only Banyan and Redis 8.8 with 'repl-rdb-channel yes' can hold";
  if (module_of(extension).empty()) return "which only replicas of Banyan can hold";
  return fmt::format(
      "which only Banyan can hold, or Redis if the primary has 'replicas-have-modules {}'{}",
      module_of(extension),
      extension == kDocuments ? ", or Valkey if it also has 'rdb-format valkey'" : "");
}

Unfit explain_lack_of(Extension extension) {
  if (extension == kStreamsOfRedis8) {
    const std::string streams =
        "streams that have used XADD IDMP, XCFGSET or XNACK, which only Redis 8 and Banyan can "
        "hold. Set 'rdb-format' to 'redis-7' or 'valkey' on the primary to replicate them without "
        "that state";
    return {streams, streams, "it cannot hold the streams of this server"};
  }
  if (extension == kTopKLists) {
    const std::string lists =
        "top-k lists, which only Banyan can follow, because RedisBloom would keep other items";
    return {lists + ". SCAN 0 TYPE TopK-TYPE finds them", lists, "it cannot follow top-k lists"};
  }
  if (extension == kVectorSets || extension == kExactVectors) {
    const std::string sets =
        extension == kVectorSets
            ? "vector sets, which only Banyan and Redis 8 with 'repl-rdb-channel yes' can follow"
            : "vector sets and is an active site or imports slots, so that only Banyan can "
              "follow it";
    return {sets + ". SCAN 0 TYPE vectorset finds them", sets, "it cannot hold vector sets"};
  }
  std::vector<std::string_view> names, families;
  std::string_view plural;
  for (const values::Type type : values::kOpaqueTypes) {
    const values::TypeDescription its = describe(type);
    if (its.capability != extension) continue;
    plural = its.plural;
    names.emplace_back(its.name);
    families.push_back(its.command.substr(0, its.command.find('.')));
  }
  const std::string types =
      names.size() == 1
          ? fmt::format("type {}", names.front())
          : fmt::format("types {} or {}", fmt::join(names.begin(), names.end() - 1, ", "),
                        names.back());
  // Redis reads at most 255 bytes of the reply that contains this text.
  const std::string holders = holders_of(extension);
  return {fmt::format("{} (keys of the {}), {}. SCAN 0 TYPE finds them", plural, types, holders),
          fmt::format("{} ({}), {}", plural, fmt::join(families, ", "), holders),
          fmt::format("it cannot hold {}", plural)};
}

}  // namespace banyan::replication
