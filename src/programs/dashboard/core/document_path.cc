#include "programs/dashboard/core/document_path.h"

#include <fmt/core.h>

#include <algorithm>

namespace banyan::dashboard {
namespace {

constexpr Bytes kIndexCharacters = "0123456789";
constexpr Bytes kPlainNameCharacters =
    "0123456789_abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ";

// Returns the length of the step with which the text begins, or 0 if there is none.
std::size_t length_of_step(Bytes text) {
  if (text.starts_with("[\"")) {
    std::size_t end = 2;
    while (end < text.size() && text[end] != '"') end += text[end] == '\\' ? 2U : 1U;
    return end + 1 < text.size() && text[end + 1] == ']' ? end + 2 : 0;
  }
  const bool is_name = text.starts_with('.');
  const std::size_t end = std::min(
      text.find_first_not_of(is_name ? kPlainNameCharacters : kIndexCharacters, 1), text.size());
  if (end <= 1) return 0;
  if (is_name) return end;
  return text.starts_with('[') && text.substr(end).starts_with(']') ? end + 1 : 0;
}

}  // namespace

Result<std::string> simple_path(Bytes text) {
  if (text.empty()) return "$";
  Bytes rest = text.substr(1);
  while (const std::size_t length = length_of_step(rest)) rest.remove_prefix(length);
  if (text[0] == '$' && rest.empty()) return std::string(text);
  return fail(R"(the path must name one value, as in $.users[3]["first name"])");
}

std::string path_of_member(Bytes object, Bytes name) {
  if (!name.empty() && !kIndexCharacters.contains(name[0]) &&
      name.find_first_not_of(kPlainNameCharacters) == Bytes::npos)
    return fmt::format("{}.{}", object, name);
  std::string path = fmt::format("{}[\"", object);
  for (const char c : name) {
    if (c == '"' || c == '\\') path += '\\';
    path += c;
  }
  return path + "\"]";
}

}  // namespace banyan::dashboard
