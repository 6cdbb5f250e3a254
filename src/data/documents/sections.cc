#include "data/documents/sections.h"

#include <utility>

namespace banyan::documents {

namespace {

constexpr Bytes kBlanks = " \t\r\n";

// A cut at the comma of "[,1]" or "[1,]" would make two valid sections of an invalid text. If the
// answer lies beyond the input, a later comma serves as well.
bool begins_item(Bytes text) {
  const std::size_t first = text.find_first_not_of(kBlanks);
  return first != Bytes::npos && text[first] != ']' && text[first] != '}';
}

}  // namespace

std::size_t Sections::find_cut(Bytes input) {
  for (std::size_t at = 0; at < input.size(); ++at) {
    if (is_in_string_) {
      for (at += is_escaped_ ? 1 : 0; at < input.size() && input[at] != '"'; ++at)
        if (input[at] == '\\') ++at;
      is_in_string_ = at >= input.size();
      is_escaped_ = at > input.size();
      continue;
    }
    const char c = input[at];
    if (static_cast<unsigned char>(c) <= ' ') continue;
    const bool opens = c == '[' || c == '{';
    const bool follows_item = std::exchange(ends_item_, !opens && c != ',');
    if (c == '"') {
      is_in_string_ = true;
    } else if (opens) {
      open_ += c;
    } else if (open_.empty()) {
      continue;
    } else if (c == ']' || c == '}') {
      open_.pop_back();
    } else if (c == ',' && section_.size() + at >= bytes_min_ && follows_item &&
               begins_item(input.substr(at + 1))) {
      return at;
    }
  }
  return Bytes::npos;
}

void Sections::begin_section() {
  if (!std::exchange(is_handed_out_, false)) return;
  continued_ = open_.size();
  section_.clear();
  for (std::size_t level = 0; level < continued_; ++level) {
    section_ += open_[level];
    if (open_[level] == '{' && level + 1 < continued_) section_ += "\"\":";
  }
}

std::optional<Sections::Section> Sections::next(Bytes& input) {
  begin_section();
  const std::size_t cut = find_cut(input);
  section_ += input.substr(0, cut);
  input.remove_prefix(cut == Bytes::npos ? input.size() : cut + 1);
  if (cut == Bytes::npos) return std::nullopt;
  for (std::size_t level = open_.size(); level > 0; --level)
    section_ += open_[level - 1] == '[' ? ']' : '}';
  is_handed_out_ = true;
  return Section{section_, continued_, open_.size()};
}

Sections::Section Sections::last() {
  begin_section();
  return {section_, continued_, 0};
}

}  // namespace banyan::documents
