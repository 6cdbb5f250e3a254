// The types of values, and what the rest of the server needs to know about each.
//
// Vocabulary   The *shape* of a type says how code that handles all keys must treat its values:
//              saving, digests, backups, merges and the relay. Each of the six types of Redis has a
//              shape of its own. All others are *opaque*: they are saved as rows of figures, and
//              copied and compared as a whole.
// A new type   gets an enumerator and a description here, and a line in opaque_body.h. The code
//              does not compile without them.
// Threads      Constants.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string_view>
#include <utility>

namespace banyan::values {

enum class Type : std::uint8_t {
  string,
  list,
  set,
  sorted_set,
  hash,
  stream,
  bloom_filter,
  cuckoo_filter,
  count_min_sketch,
  top_k,
  document,
  vector_set,
  suggestions,
  array,
  t_digest,
  time_series
};

enum class Shape : std::uint8_t { string, list, set, sorted_set, hash, stream, opaque };

struct TypeDescription {
  const char* name;  // as TYPE answers
  Shape shape = Shape::opaque;
  // A command that writes such a value. A server that lacks the command cannot hold the type.
  std::string_view command = {};

  // The remaining members concern only opaque types.
  // What a replica must announce with REPLCONF capa to get such values.
  std::string_view capability = {};
  std::string_view plural = capability;  // what messages call the values with that capability
  // A replica of Redis can hold such values too, if it has this module, or if it is of Redis 8.
  std::string_view module = {};
  bool is_in_redis_8 = false;
  // A type that is no module in Redis has its own type byte in RDB files.
  std::uint8_t rdb_type = 0;
  const char* encoding = nullptr;  // as OBJECT ENCODING answers, if that is not "raw"
  // The command with which the dashboard describes a value, and the field of its reply that counts
  // the elements.
  std::string_view summary_command = {}, size_field = {};
};

constexpr TypeDescription describe_filter(const char* name, std::string_view command,
                                          std::string_view summary_command,
                                          std::string_view size_field = {}) {
  return {.name = name,
          .command = command,
          .capability = "filters",
          .module = "bf",
          .summary_command = summary_command,
          .size_field = size_field};
}

// It has no module, because RedisBloom would draw other random numbers.
inline constexpr TypeDescription kTopKType = {.name = "TopK-TYPE",
                                              .command = "TOPK.ADD",
                                              .capability = "filters",
                                              .summary_command = "TOPK.INFO"};
inline constexpr TypeDescription kDocumentType = {.name = "ReJSON-RL",
                                                  .command = "JSON.SET",
                                                  .capability = "banyan-json",
                                                  .plural = "JSON documents"};
inline constexpr TypeDescription kVectorSetType = {.name = "vectorset",
                                                   .command = "VADD",
                                                   .capability = "banyan-vector-sets",
                                                   .plural = "vector sets",
                                                   .is_in_redis_8 = true,
                                                   .summary_command = "VINFO",
                                                   .size_field = "size"};
inline constexpr TypeDescription kSuggestionsType = {.name = "trietype0",
                                                     .command = "FT.SUGADD",
                                                     .capability = "banyan-suggestions",
                                                     .plural = "suggestions",
                                                     .summary_command = "FT.SUGLEN"};
inline constexpr TypeDescription kArrayType = {.name = "array",
                                               .command = "ARSET",
                                               .capability = "banyan-arrays",
                                               .plural = "arrays",
                                               .is_in_redis_8 = true,
                                               .rdb_type = 28,
                                               .encoding = "sliced-array",
                                               .summary_command = "ARINFO",
                                               .size_field = "count"};
inline constexpr TypeDescription kTDigestType = {.name = "TDIS-TYPE",
                                                 .command = "TDIGEST.ADD",
                                                 .capability = "banyan-t-digests",
                                                 .plural = "t-digests",
                                                 .module = "bf",
                                                 .summary_command = "TDIGEST.INFO",
                                                 .size_field = "Observations"};
inline constexpr TypeDescription kTimeSeriesType = {.name = "TSDB-TYPE",
                                                    .command = "TS.ADD",
                                                    .capability = "banyan-time-series",
                                                    .plural = "time series",
                                                    .module = "timeseries",
                                                    .summary_command = "TS.INFO",
                                                    .size_field = "totalSamples"};

#pragma GCC diagnostic push
#pragma GCC diagnostic error "-Wswitch"
constexpr TypeDescription describe(Type type) {
  switch (type) {
    case Type::string:
      return {"string", Shape::string, "SET"};
    case Type::list:
      return {"list", Shape::list, "RPUSH"};
    case Type::set:
      return {"set", Shape::set, "SADD"};
    case Type::sorted_set:
      return {"zset", Shape::sorted_set, "ZADD"};
    case Type::hash:
      return {"hash", Shape::hash, "HSET"};
    case Type::stream:
      return {"stream", Shape::stream, "XADD"};
    case Type::bloom_filter:
      return describe_filter("MBbloom--", "BF.ADD", "BF.INFO", "Number of items inserted");
    case Type::cuckoo_filter:
      return describe_filter("MBbloomCF", "CF.ADD", "CF.INFO", "Number of items inserted");
    case Type::count_min_sketch:
      return describe_filter("CMSk-TYPE", "CMS.INCRBY", "CMS.INFO");
    case Type::top_k:
      return kTopKType;
    case Type::document:
      return kDocumentType;
    case Type::vector_set:
      return kVectorSetType;
    case Type::suggestions:
      return kSuggestionsType;
    case Type::array:
      return kArrayType;
    case Type::t_digest:
      return kTDigestType;
    case Type::time_series:
      return kTimeSeriesType;
  }
  return {nullptr};
}
#pragma GCC diagnostic pop

inline constexpr std::size_t kTypeCount = [] {
  std::size_t count = 0;
  while (describe(static_cast<Type>(count)).name != nullptr) ++count;
  return count;
}();
inline constexpr std::size_t kFirstOpaque = std::to_underlying(Shape::opaque);

inline constexpr auto kOpaqueTypes = [] {
  std::array<Type, kTypeCount - kFirstOpaque> types{};
  for (std::size_t i = 0; i < types.size(); ++i) types[i] = static_cast<Type>(kFirstOpaque + i);
  return types;
}();

constexpr const char* name_of(Type type) { return describe(type).name; }
enum class Encoding : std::uint8_t;                 // body.h
const char* name_of(Type type, Encoding encoding);  // as OBJECT ENCODING answers
constexpr bool is_opaque(Type type) { return std::to_underlying(type) >= kFirstOpaque; }
constexpr Shape shape_of(Type type) {
  return is_opaque(type) ? Shape::opaque : static_cast<Shape>(type);
}

// Returns the first opaque type whose description passes the test.
template <class Test>
constexpr std::optional<Type> find_opaque(const Test& test) {
  for (const Type type : kOpaqueTypes)
    if (test(describe(type))) return type;
  return std::nullopt;
}

// is_opaque() and shape_of() rely on the order of the enumerators, so that must fit the
// descriptions.
static_assert([] {
  for (std::size_t i = 0; i < kTypeCount; ++i) {
    const auto type = static_cast<Type>(i);
    if (describe(type).shape != shape_of(type)) return false;
    if (describe(type).capability.empty() == is_opaque(type)) return false;
  }
  return true;
}());

}  // namespace banyan::values
