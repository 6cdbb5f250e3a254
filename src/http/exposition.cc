#include "http/exposition.h"

#include <fmt/format.h>

#include <array>
#include <cmath>

namespace banyan::http {

namespace {

void append_quoted(std::string& text, Bytes value) {
  text += '"';
  for (const char c : value) {
    if (c == '\n') {
      text += "\\n";
    } else if (c == '"' || c == '\\') {
      text += '\\';
      text += c;
    } else {
      text += c >= ' ' && c < '\x7f' ? c : '?';
    }
  }
  text += '"';
}

}  // namespace

void Exposition::begin(std::string_view name, MetricType type, std::string_view help) {
  constexpr std::array kTypes = {"gauge", "counter", "summary", "histogram"};
  name_ = name;
  text_ += fmt::format("# HELP {} {}\n# TYPE {} {}\n", name, help, name,
                       kTypes[static_cast<std::size_t>(type)]);
}

void Exposition::add(std::string_view suffix, Labels labels, double value) {
  text_ += name_;
  text_ += suffix;
  char before = '{';
  for (const Label& label : labels) {
    text_ += before;
    text_ += label.name;
    text_ += '=';
    append_quoted(text_, label.value);
    before = ',';
  }
  if (labels.size() != 0) text_ += '}';
  // Integers are written in full, because fmt would write a large one as 1e+16.
  const bool is_whole = std::abs(value) < 0x1p63 && value == std::floor(value);
  text_ += is_whole ? fmt::format(" {}\n", static_cast<std::int64_t>(value))
                    : fmt::format(" {}\n", value);
}

}  // namespace banyan::http
