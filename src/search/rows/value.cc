#include "search/rows/value.h"

#include <fmt/core.h>

#include <cmath>

#include "base/number.h"

namespace banyan::search {
namespace {

Value unpack_item(Unpacker& in, Value::Kind last_kind) {
  Value value{static_cast<Value::Kind>(in.number(std::to_underlying(last_kind)))};
  if (value.is(Value::Kind::number)) value.number = in.fixed<double>();
  if (value.kind >= Value::Kind::text) value.text = in.text();
  return value;
}

}  // namespace

std::optional<double> Value::as_number() const {
  if (is(Kind::number)) return number;
  if (!is(Kind::text)) return std::nullopt;
  return text.empty() ? 0 : parse_double(text);
}

std::string Value::as_text() const {
  if (is(Kind::number)) return format_number(number);
  return is(Kind::text) ? text : "";
}

void Value::add(const Value& item) {
  if (item.is(Kind::list)) {
    text += item.text;
  } else {
    item.pack(text);
  }
}

void Value::add_text(Bytes item) {
  pack_number(text, std::to_underlying(Kind::text));
  pack_text(text, item);
}

std::vector<Value> Value::items() const {
  std::vector<Value> all;
  for (Unpacker in(text); !in.is_at_end();) all.push_back(unpack_item(in, Kind::text));
  return all;
}

void Value::pack(std::string& out) const {
  pack_number(out, std::to_underlying(kind));
  if (is(Kind::number)) pack_fixed(out, number == 0 ? 0.0 : number);  // -0 groups with 0
  if (kind >= Kind::text) pack_text(out, text);
}

Value Value::unpack(Unpacker& in) { return unpack_item(in, Kind::list); }

void Value::write(resp::ReplyWriter& reply) const {
  switch (kind) {
    case Kind::missing:
    case Kind::null:
      return reply.null();
    case Kind::number:
      return reply.bulk(format_number(number));
    case Kind::text:
      return reply.bulk(text);
    case Kind::list:
      break;
  }
  const std::vector<Value> all = items();
  reply.array(all.size());
  for (const Value& item : all) item.write(reply);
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
