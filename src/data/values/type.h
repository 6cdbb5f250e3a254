// The types of values, and what the rest of the server needs to know about each.
//
// Vocabulary   The *shape* of a type says how code that handles all keys must treat its values:
//              saving, digests, backups, merges and the relay. Each of the six types of Redis has a
//              shape of its own. All others are *opaque*: they are saved as the values of a module,
//              and copied and compared as a whole.
// A new type   gets an enumerator and a description here, and a line in opaque_body.h. The code
//              does not compile without them.
// Threads      Constants.
#pragma once

#include <array>
#include <cstdint>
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
  suggestions
};

enum class Shape : std::uint8_t { string, list, set, sorted_set, hash, stream, opaque };

struct TypeDescription {
  const char* name;  // as TYPE answers
  Shape shape;
  // A command that writes such a value. A server that lacks the command cannot hold the type.
  std::string_view command;
  // What a replica must announce with REPLCONF capa to get such values, or nothing.
  std::string_view capability;
  std::string_view plural = capability;  // what messages call the values with that capability
};

#pragma GCC diagnostic push
#pragma GCC diagnostic error "-Wswitch"
constexpr TypeDescription describe(Type type) {
  switch (type) {
    case Type::string:
      return {"string", Shape::string, "SET", ""};
    case Type::list:
      return {"list", Shape::list, "RPUSH", ""};
    case Type::set:
      return {"set", Shape::set, "SADD", ""};
    case Type::sorted_set:
      return {"zset", Shape::sorted_set, "ZADD", ""};
    case Type::hash:
      return {"hash", Shape::hash, "HSET", ""};
    case Type::stream:
      return {"stream", Shape::stream, "XADD", ""};
    case Type::bloom_filter:
      return {"MBbloom--", Shape::opaque, "BF.ADD", "filters"};
    case Type::cuckoo_filter:
      return {"MBbloomCF", Shape::opaque, "CF.ADD", "filters"};
    case Type::count_min_sketch:
      return {"CMSk-TYPE", Shape::opaque, "CMS.INCRBY", "filters"};
    case Type::top_k:
      return {"TopK-TYPE", Shape::opaque, "TOPK.ADD", "filters"};
    case Type::document:
      return {"ReJSON-RL", Shape::opaque, "JSON.SET", "banyan-json", "JSON documents"};
    case Type::vector_set:
      return {"vectorset", Shape::opaque, "VADD", "banyan-vector-sets", "vector sets"};
    case Type::suggestions:
      return {"trietype0", Shape::opaque, "FT.SUGADD", "banyan-suggestions", "suggestions"};
  }
  return {nullptr, Shape::opaque, "", ""};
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
constexpr bool is_opaque(Type type) { return std::to_underlying(type) >= kFirstOpaque; }
constexpr Shape shape_of(Type type) {
  return is_opaque(type) ? Shape::opaque : static_cast<Shape>(type);
}

// The two functions above rely on the order of the enumerators, so it must fit the descriptions.
static_assert([] {
  for (std::size_t i = 0; i < kTypeCount; ++i) {
    const auto type = static_cast<Type>(i);
    if (describe(type).shape != shape_of(type)) return false;
    if (describe(type).capability.empty() == is_opaque(type)) return false;
  }
  return true;
}());

}  // namespace banyan::values
