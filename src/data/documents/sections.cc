#include "data/documents/sections.h"

namespace banyan::documents {

namespace {

// A cut at the comma of "[,1]" or "[1,]" would make two valid sections of an invalid text.
bool is_between_items(Bytes text, std::size_t comma) {
  constexpr Bytes kBlanks = " \t\r\n";
  const std::size_t before = text.substr(0, comma).find_last_not_of(kBlanks);
  const std::size_t after = text.find_first_not_of(kBlanks, comma + 1);
  return before != Bytes::npos && after != Bytes::npos && !Bytes("[{").contains(text[before]) &&
         !Bytes("]}").contains(text[after]);
}

}  // namespace

std::size_t Sections::find_cut(Bytes text, std::size_t bytes_min) {
  for (std::size_t at = 0; at < text.size(); ++at) {
    const char c = text[at];
    if (c == '"') {
      for (++at; at < text.size() && text[at] != '"'; ++at)
        if (text[at] == '\\') ++at;
    } else if (c == '[' || c == '{') {
      open_ += c;
    } else if (open_.empty()) {
      continue;
    } else if (c == ']' || c == '}') {
      open_.pop_back();
    } else if (c == ',' && at >= bytes_min && is_between_items(text, at)) {
      return at;
    }
  }
  return Bytes::npos;
}

Sections::Section Sections::next(std::size_t bytes_min, std::size_t bytes_max) {
  const std::size_t continued = open_.size();
  section_.clear();
  for (std::size_t level = 0; level < continued; ++level) {
    section_ += open_[level];
    if (open_[level] == '{' && level + 1 < continued) section_ += "\"\":";
  }
  const std::size_t cut = find_cut(rest_.substr(0, bytes_max), bytes_min);
  if (cut == Bytes::npos) {
    if (rest_.size() > bytes_max) return {};
    section_ += rest_;
    rest_ = {};
    return {section_, continued, 0};
  }
  section_ += rest_.substr(0, cut);
  rest_.remove_prefix(cut + 1);
  for (std::size_t level = open_.size(); level > 0; --level)
    section_ += open_[level - 1] == '[' ? ']' : '}';
  return {section_, continued, open_.size()};
}

}  // namespace banyan::documents
