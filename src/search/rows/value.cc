#include "search/rows/value.h"

#include <fmt/core.h>

#include <cmath>

#include "base/number.h"

namespace banyan::search {
namespace {

// The packed kind of a number with a text.
constexpr std::uint64_t kSpelledNumber = 5;

void pack_kind_and_text(std::string& out, Value::Kind kind, Bytes text) {
  const char head[] = {static_cast<char>(kind), static_cast<char>(text.size())};
  if (text.size() < 128) return (void)out.append(head, sizeof head).append(text);
  out += head[0];
  pack_text(out, text);
}

}  // namespace

Value Value::of_stored_number(double number, const std::function<std::string()>& spelling) {
  Value value = of_number(number);
  if (std::abs(number) >= 0x1p53) {
    if (std::string digits = spelling(); digits.find_first_not_of("-0123456789") == Bytes::npos)
      value.text = std::move(digits);
  } else if (number == std::trunc(number)) {
    return value;
  }
  if (const std::string usual = format_number(number); value.text == usual)
    value.text.clear();
  else if (value.text.empty() && parse_double(usual) != number)
    value.text = fmt::format("{}", number);
  return value;
}

std::optional<double> Value::as_number() const {
  if (is(Kind::number)) return number;
  if (!is(Kind::text)) return std::nullopt;
  return text.empty() ? 0 : parse_double(text);
}

std::string Value::as_text() const {
  if (is(Kind::number) && text.empty()) return format_number(number);
  return kind >= Kind::list ? "" : text;
}

void Value::add(const Value& item) {
  if (item.is(Kind::list)) {
    text += item.text;
  } else {
    item.pack(text);
  }
}

void Value::add_text(Bytes item) { pack_kind_and_text(text, Kind::text, item); }

std::vector<Value> Value::items() const {
  std::vector<Value> all;
  for (Unpacker in(text); !in.is_at_end();) all.emplace_back().unpack(in, false);
  return all;
}

void Value::pack(std::string& out) const {
  if (kind >= Kind::text) return pack_kind_and_text(out, kind, text);
  const bool is_spelled = is(Kind::number) && !text.empty();
  pack_number(out, is_spelled ? kSpelledNumber : std::to_underlying(kind));
  if (is(Kind::number)) pack_fixed(out, number == 0 ? 0.0 : number);  // -0 groups with 0
  if (is_spelled) pack_text(out, text);
}

void Value::unpack(Unpacker& in, bool may_be_list) {
  const std::uint64_t code = in.number(std::to_underlying(Kind::tree));
  kind = code == kSpelledNumber ? Kind::number : static_cast<Kind>(code);
  if (is(Kind::list) && !may_be_list) in.spoil();
  number = is(Kind::number) ? in.fixed<double>() : 0;
  text.clear();
  if (code >= std::to_underlying(Kind::text)) text.append(in.text());
}

void Value::write(resp::ReplyWriter& reply) const {
  switch (kind) {
    case Kind::missing:
    case Kind::null:
      return reply.null();
    case Kind::number:
      return reply.bulk(as_text());
    case Kind::text:
      return reply.bulk(text);
    case Kind::tree:
      return tree::write(reply, text);
    case Kind::list:
      break;
  }
  const std::vector<Value> all = items();
  reply.array(all.size());
  for (const Value& item : all) item.write(reply);
}

tree::Tree Value::as_tree() const {
  if (!is(Kind::list))
    return is(Kind::tree) ? text : has_content() ? tree::text(as_text()) : tree::null();
  std::vector<tree::Tree> all;
  for (const Value& item : items()) all.push_back(item.as_tree());
  return tree::list(all);
}

std::string format_number(double number) {
  if (std::abs(number) < 0x1p63 && number == std::trunc(number))
    return std::to_string(static_cast<std::int64_t>(number));
  return std::isnan(number) ? "nan" : fmt::format("{:.12g}", number);
}

int compare(const Value& a, const Value& b) {
  if (a.kind != b.kind) return a.kind < b.kind ? -1 : 1;
  if (!a.is(Value::Kind::number)) return a.text.compare(b.text);
  if (std::isnan(a.number) || std::isnan(b.number))
    return int{std::isnan(a.number)} - int{std::isnan(b.number)};
  return int{a.number > b.number} - int{a.number < b.number};
}

const Value& cell(const Row& row, std::size_t slot) {
  static const Value missing;
  return slot < row.size() ? row[slot] : missing;
}

void set_cell(Row& row, std::size_t slot, Value value) {
  if (slot >= row.size()) row.resize(slot + 1);
  row[slot] = std::move(value);
}

std::size_t memory_of(const Row& row) {
  std::size_t bytes = sizeof(Row) + row.capacity() * sizeof(Value);
  for (const Value& value : row) bytes += value.text.size();
  return bytes;
}

int compare_for_sorting(const Value& a, const Value& b, bool is_descending) {
  if (!a.has_content() || !b.has_content()) return int{b.has_content()} - int{a.has_content()};
  return is_descending ? compare(b, a) : compare(a, b);
}

}  // namespace banyan::search
