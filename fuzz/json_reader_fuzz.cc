// Properties: a document that json::read() accepts can be written and read again, and then has the
// same values; and whatever bytes the writer is given, the reader accepts its output and gets the
// bytes back.
#include <algorithm>
#include <cstdint>

#include "base/check.h"
#include "json/reader.h"
#include "json/reply.h"
#include "json/utf8.h"

namespace {

namespace json = banyan::json;
using banyan::resp::Value;

// Unlike json::write_reply(), this writes maps as objects and real numbers as numbers.
void write_tree(json::Writer& out, const Value& value) {
  if (value.kind == Value::Kind::real) return out.value(value.real);
  if (value.kind == Value::Kind::array) return out.value(json::list(value.items, write_tree));
  if (value.kind != Value::Kind::map) return json::write_reply(out, value);
  out.begin_object();
  for (std::size_t i = 0; i < value.items.size(); i += 2)
    out.member(value.items[i].text,
               [&](json::Writer& inner) { write_tree(inner, value.items[i + 1]); });
  out.end_object();
}

// A real number without a fraction, such as 1.0, comes back as an integer.
bool is_same(const Value& first, const Value& second) {
  if (first.kind == Value::Kind::real && second.kind == Value::Kind::integer)
    return first.real == static_cast<double>(second.integer);
  if (!first.is_aggregate()) return first == second;
  return first.kind == second.kind && std::ranges::equal(first.items, second.items, is_same);
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const banyan::Bytes input(reinterpret_cast<const char*>(data), size);

  const auto as_bytes = json::read(json::write(json::bytes(input)));
  CHECK(as_bytes && as_bytes->text == input);
  const auto as_text = json::read(json::write(input));
  CHECK(as_text && (as_text->text == input) == json::is_utf8(input));

  const auto first = json::read(input);
  if (!first || !json::is_utf8(input)) return 0;  // raw bytes in a name are written as U+FFFD
  const auto second = json::read(json::write([&](json::Writer& out) { write_tree(out, *first); }));
  CHECK(second && is_same(*first, *second));
  return 0;
}
