// Reply: a server's reply of any type. Replies can be converted to the following types:
//
//   std::string, integers, double, bool (false for nil or 0), std::optional (empty for nil),
//   std::vector, std::pair, std::map, and Reply itself.
//
// Threads   Any thread may read a Reply once it has been constructed.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

#include <banyan/error.h>

namespace banyan::v1 {

enum class Kind : unsigned char { nil, text, integer, number, boolean, list, map, error };

namespace detail {

using Owner = std::shared_ptr<const void>;  // owns everything that a Node refers to

struct Node {
  Kind kind = Kind::nil;
  std::uint32_t count = 0;  // the number of items; a map's keys and values count separately
  const Node* items = nullptr;
  const char* text = nullptr;  // the text as received, for all kinds except lists and maps
  std::size_t size = 0;
  std::int64_t integer = 0;  // also 0 and 1 for a boolean
  std::string_view view() const { return {text, size}; }
};
BANYAN_API bool parse_number(std::string_view text, std::int64_t& number);
BANYAN_API bool parse_number(std::string_view text, std::uint64_t& number);
BANYAN_API bool parse_number(std::string_view text, double& number);

}  // namespace detail

class Reply {
 public:
  Reply() = default;
  Reply(const detail::Node& node, detail::Owner owner) : node_(node), owner_(std::move(owner)) {}

  Kind kind() const { return node_.kind; }
  bool is_nil() const { return node_.kind == Kind::nil; }
  // Returns the text, which stays valid for as long as any copy of the reply exists.
  std::string_view text() const { return node_.view(); }
  std::int64_t integer() const { return node_.integer; }
  // Returns the number of elements of a list, or twice the number of entries of a map.
  std::size_t size() const { return node_.count; }
  // Returns nil if the index is out of range.
  Reply operator[](std::size_t index) const {
    return index < node_.count ? Reply(node_.items[index], owner_) : Reply();
  }
  // Looks up a key in a map, or in the flat list that represents a map in RESP2.
  Reply operator[](std::string_view key) const {
    for (std::size_t i = 0; i + 1 < node_.count; i += 2)
      if (node_.items[i].view() == key) return Reply(node_.items[i + 1], owner_);
    return {};
  }

 private:
  detail::Node node_;
  detail::Owner owner_;
};

struct Entry {  // an entry of a stream
  std::string id;
  std::vector<std::pair<std::string, std::string>> fields;
};
struct Page {  // one reply of SCAN or a similar command; the last page has the cursor 0
  std::uint64_t cursor = 0;
  std::vector<std::string> items;
};

namespace detail {

// Converts a reply to a T. read() returns false if the reply has an incompatible type.
template <class T, class = void>
struct Read;

// This is false for plain values, which own their data and so do not keep the reply alive.
template <class T>
inline constexpr bool kKeepsReply = !std::is_arithmetic_v<T> && !std::is_same_v<T, std::string>;
template <class T>
inline constexpr bool kKeepsReply<std::optional<T>> = kKeepsReply<T>;

template <>
struct Read<Reply> {
  static bool read(const Node& node, const Owner& owner, Reply& out) {
    out = Reply(node, owner);
    return true;
  }
};
template <>
struct Read<std::string> {
  static bool read(const Node& node, const Owner&, std::string& out) {
    if (node.text == nullptr) return false;
    out.assign(node.text, node.size);
    return true;
  }
};
template <>
struct Read<bool> {
  static bool read(const Node& node, const Owner&, bool& out) {
    if (node.kind == Kind::list || node.kind == Kind::map) return false;
    const bool has_number = node.kind == Kind::integer || node.kind == Kind::boolean;
    out = has_number ? node.integer != 0 : node.kind != Kind::nil;
    return true;
  }
};
template <class T>
struct Read<T, std::enable_if_t<std::is_integral_v<T> && !std::is_same_v<T, bool>>> {
  static bool read(const Node& node, const Owner&, T& out) {
    using Wide = std::conditional_t<std::is_signed_v<T>, std::int64_t, std::uint64_t>;
    auto number = static_cast<Wide>(node.integer);
    if (node.kind != Kind::integer && node.kind != Kind::boolean &&
        (node.text == nullptr || !parse_number(node.view(), number)))
      return false;
    out = static_cast<T>(number);
    return static_cast<Wide>(out) == number && (std::is_signed_v<T> || node.integer >= 0);
  }
};
template <class T>
struct Read<T, std::enable_if_t<std::is_floating_point_v<T>>> {
  static bool read(const Node& node, const Owner&, T& out) {
    double number = 0;
    if (node.text == nullptr || !parse_number(node.view(), number)) return false;
    out = static_cast<T>(number);
    return true;
  }
};
template <class T>
struct Read<std::optional<T>> {
  static bool read(const Node& node, const Owner& owner, std::optional<T>& out) {
    out.reset();
    return node.kind == Kind::nil || Read<T>::read(node, owner, out.emplace());
  }
};
// This is the most frequent type, so the string is constructed in place instead of being assigned.
template <>
struct Read<std::optional<std::string>> {
  static bool read(const Node& node, const Owner&, std::optional<std::string>& out) {
    out.reset();
    if (node.text != nullptr) out.emplace(node.text, node.size);
    return node.kind == Kind::nil || node.text != nullptr;
  }
};
template <class A, class B>
struct Read<std::pair<A, B>> {
  static bool read(const Node* two, const Owner& owner, std::pair<A, B>& out) {
    return Read<A>::read(two[0], owner, out.first) && Read<B>::read(two[1], owner, out.second);
  }
  static bool read(const Node& node, const Owner& owner, std::pair<A, B>& out) {
    return node.kind == Kind::list && node.count == 2 && read(node.items, owner, out);
  }
};
inline bool is_aggregate(const Node& node) {
  return node.kind == Kind::list || node.kind == Kind::map;
}
template <class T>
struct Read<std::vector<T>> {
  static bool read(const Node& node, const Owner& owner, std::vector<T>& out) {
    if (node.kind != Kind::nil && !is_aggregate(node)) return false;
    out.resize(node.count);
    for (std::size_t i = 0; i < node.count; ++i)
      if (!Read<T>::read(node.items[i], owner, out[i])) return false;
    return true;
  }
};
// Pairs arrive either as nested lists of two elements or, in RESP2 and in maps, as one flat list.
template <class A, class B>
struct Read<std::vector<std::pair<A, B>>> {
  static bool read(const Node& node, const Owner& owner, std::vector<std::pair<A, B>>& out) {
    if (node.kind != Kind::nil && !is_aggregate(node)) return false;
    const bool is_flat = node.count > 0 && !(node.kind == Kind::list && is_aggregate(*node.items));
    if (is_flat && node.count % 2 != 0) return false;
    out.resize(is_flat ? node.count / 2 : node.count);
    for (std::size_t i = 0; i < out.size(); ++i)
      if (!(is_flat ? Read<std::pair<A, B>>::read(node.items + 2 * i, owner, out[i])
                    : Read<std::pair<A, B>>::read(node.items[i], owner, out[i])))
        return false;
    return true;
  }
};
template <class K, class V>
struct Read<std::map<K, V>> {
  static bool read(const Node& node, const Owner& owner, std::map<K, V>& out) {
    std::vector<std::pair<K, V>> pairs;
    if (!Read<std::vector<std::pair<K, V>>>::read(node, owner, pairs)) return false;
    for (auto& pair : pairs) out.insert(std::move(pair));
    return true;
  }
};
template <>
struct Read<Entry> {
  static bool read(const Node& node, const Owner& owner, Entry& out) {
    return node.kind == Kind::list && node.count == 2 &&
           Read<std::string>::read(node.items[0], owner, out.id) &&
           Read<decltype(out.fields)>::read(node.items[1], owner, out.fields);
  }
};
template <>
struct Read<Page> {
  static bool read(const Node& node, const Owner& owner, Page& out) {
    return node.kind == Kind::list && node.count == 2 &&
           Read<std::uint64_t>::read(node.items[0], owner, out.cursor) &&
           Read<std::vector<std::string>>::read(node.items[1], owner, out.items);
  }
};

// The outcome of a call: either a successful reply from the server, or an error.
struct Outcome {
  Owner owner;
  const Node* node = nullptr;
  std::optional<Error> error;
};
template <class T>
std::optional<Error> read_outcome(Outcome& outcome, T& out) {
  if (outcome.error) return std::move(outcome.error);
  if (Read<T>::read(*outcome.node, outcome.owner, out)) return std::nullopt;
  return Error(Code::shape, "the reply cannot be converted to the requested type", true);
}

}  // namespace detail

}  // namespace banyan::v1
