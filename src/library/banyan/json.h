// The results of the commands for JSON documents. The server's replies have different shapes in
// RESP2 and RESP3, and for JSONPath and legacy paths. These types are the same for all of them.
//
// Threads   None; values.
#pragma once

#include <algorithm>
#include <optional>
#include <string>
#include <vector>

#include <banyan/reply.h>

namespace banyan::v1 {

// Has an item for each value that the path matches. The item is empty if the command does not apply
// to that value. A legacy path gives at most one item.
template <class T>
struct JsonMatches : std::vector<std::optional<T>> {};

// Has the name of the type of each match, such as "object". It is empty if the key does not exist.
struct JsonTypes : std::vector<std::string> {};

namespace detail {

template <class T>
struct Read<JsonMatches<T>> {
  static bool read(const Node& node, const Owner& owner, JsonMatches<T>& out) {
    out.clear();
    if constexpr (std::is_arithmetic_v<T>) {
      if (node.kind == Kind::text) return read_text(node.view(), owner, out);
    }
    if (is_one_match(node)) return Read<std::optional<T>>::read(node, owner, out.emplace_back());
    return Read<std::vector<std::optional<T>>>::read(node, owner, out);
  }

 private:
  static bool is_one_match(const Node& node) {
    if (node.kind != Kind::list) return node.kind != Kind::nil;
    return std::is_same_v<T, std::vector<std::string>> && node.count > 0 &&
           node.items[0].kind == Kind::text;
  }

  // Reads a text such as "[2,null]", "2" or "true".
  static bool read_text(std::string_view text, const Owner& owner, JsonMatches<T>& out) {
    if (text.size() >= 2 && text.front() == '[') text = text.substr(1, text.size() - 2);
    while (!text.empty()) {
      const std::string_view word = text.substr(0, text.find(','));
      text.remove_prefix(std::min(word.size() + 1, text.size()));
      Node item{Kind::text, 0, nullptr, word.data(), word.size(), word == "true" ? 1 : 0};
      if (word == "true" || word == "false") item.kind = Kind::boolean;
      if (word == "null") item.kind = Kind::nil;
      if (!Read<std::optional<T>>::read(item, owner, out.emplace_back())) return false;
    }
    return true;
  }
};

template <>
struct Read<JsonTypes> {
  static bool read(const Node& node, const Owner& owner, JsonTypes& out) {
    if (node.kind == Kind::list && node.count == 1) return read(node.items[0], owner, out);
    if (node.kind != Kind::text) return Read<std::vector<std::string>>::read(node, owner, out);
    out.assign(1, std::string(node.view()));
    return true;
  }
};

}  // namespace detail

}  // namespace banyan::v1
