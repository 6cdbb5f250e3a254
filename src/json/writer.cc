#include "json/writer.h"

#include <fmt/core.h>

#include <algorithm>
#include <bit>
#include <charconv>
#include <cmath>

#include "base/check.h"
#include "base/integer_text.h"
#include "base/number.h"
#include "json/utf8.h"

namespace banyan::json {
namespace {

void append_hex_digits(std::string& out, char c) {
  constexpr Bytes kDigits = "0123456789abcdef";
  const auto byte = static_cast<unsigned char>(c);
  out += kDigits[byte >> 4U];
  out += kDigits[byte & 0xfU];
}

bool needs_escape(char c) { return static_cast<unsigned char>(c) < ' ' || c == '"' || c == '\\'; }

bool is_ascii(char c) { return static_cast<unsigned char>(c) < 0x80; }

void append_escape(std::string& out, char c) {
  if (c == '"' || c == '\\') {
    out += '\\';
    out += c;
  } else {
    out += "\\u00";
    append_hex_digits(out, c);
  }
}

// Each byte that belongs to no character becomes U+FFFD.
void append_repaired(std::string& out, Bytes text) {
  while (!text.empty()) {
    const int announced = std::countl_one(static_cast<unsigned char>(text[0]));
    const Bytes character = text.substr(0, static_cast<std::size_t>(std::max(announced, 1)));
    const bool is_valid = is_ascii(text[0]) || is_utf8(character);
    out += is_valid ? character : "\\ufffd";
    text.remove_prefix(is_valid ? character.size() : 1);
  }
}

void append_string(std::string& out, Bytes text) {
  out += '"';
  while (true) {
    const Bytes run(text.begin(), std::ranges::find_if(text, needs_escape));
    if (std::ranges::all_of(run, is_ascii) || is_utf8(run)) {
      out += run;
    } else {
      append_repaired(out, run);
    }
    if (run.size() == text.size()) break;
    append_escape(out, text[run.size()]);
    text.remove_prefix(run.size() + 1);
  }
  out += '"';
}

}  // namespace

Writer::~Writer() { CHECK(open_.empty() && !is_empty_); }

void Writer::abandon() {
  open_.clear();
  is_empty_ = false;
}

// ---- Values.

void Writer::literal(Bytes text) {
  begin_value();
  out_ += text;
}

void Writer::value(std::nullptr_t) { literal("null"); }

void Writer::value(const Fragment& fragment) { literal(fragment.text()); }

void Writer::value(Bytes text) {
  begin_value();
  append_string(out_, text);
}

void Writer::signed_integer(std::int64_t integer) {
  IntegerText room;
  literal({room, write_int(room, integer)});
}

void Writer::unsigned_integer(std::uint64_t integer) {
  IntegerText room;
  literal({room, std::to_chars(room, room + sizeof room, integer).ptr});
}

void Writer::value(double real) {
  char room[kDoubleTextMax];
  const Bytes text(room, fmt::format_to(room, "{}", real));
  std::isfinite(real) ? literal(text) : value(text);
}

void Writer::score(double real) {
  char room[kDoubleTextMax];
  std::isfinite(real) ? literal({room, write_double(room, real)}) : value(real);
}

void Writer::bytes(Bytes data) { is_utf8(data) ? value(data) : hex(data); }

void Writer::hex(Bytes data) {
  literal(R"({"hex":")");
  for (const char c : data) append_hex_digits(out_, c);
  out_ += R"("})";
}

// ---- Arrays and objects.

void Writer::array(Items all) {
  begin_array();
  for (const Item& item : all) item(*this);
  end_array();
}

void Writer::object(Members all) {
  begin_object();
  members(all);
  end_object();
}

void Writer::members(Members some) {
  for (const Member& each : some) member(each.name, each.item);
}

void Writer::member(Bytes name, const Item& item) {
  CHECK(is_inside('{') && !has_name_);
  separate();
  append_string(out_, name);
  out_ += ':';
  has_name_ = true;
  item(*this);
  CHECK(!has_name_);
}

void Writer::open(char bracket) {
  if (layout_ == Layout::twemproxy && has_name_ && bracket == '{') out_ += ' ';
  begin_value();
  out_ += bracket;
  open_ += bracket;
  is_empty_ = true;
}

void Writer::close(char opening, char closing) {
  CHECK(is_inside(opening) && !has_name_);
  if (layout_ == Layout::lines && open_.size() == 1 && !is_empty_) out_ += '\n';
  out_ += closing;
  open_.pop_back();
  is_empty_ = false;
}

void Writer::begin_value() {
  if (has_name_) {
    has_name_ = false;
    return;
  }
  // A value without a name is an element of an array, or the only value of the document.
  CHECK(open_.empty() ? is_empty_ : is_inside('['));
  separate();
}

void Writer::separate() {
  if (!is_empty_) out_ += ',';
  if (layout_ == Layout::twemproxy && !is_empty_) out_ += ' ';
  if (layout_ == Layout::lines && open_.size() == 1) out_ += '\n';
  is_empty_ = false;
}

// ---- Whole documents.

void append(std::string& to, const Item& item) {
  Writer out(to);
  item(out);
}

std::string write(const Item& item) {
  std::string text;
  append(text, item);
  return text;
}

std::string write_object(Members members) { return write(object(members)); }

}  // namespace banyan::json
