// read_json() of json.h.
#include "base/number.h"
#include "programs/dashboard/core/json.h"

namespace banyan::dashboard {
namespace {

using resp::Value;

constexpr int kDepthMax = 8;

void append_utf8(std::string& to, unsigned code) {
  if (code < 0x80) {
    to += static_cast<char>(code);
    return;
  }
  const int more = code < 0x800 ? 1 : code < 0x10000 ? 2 : 3;
  constexpr unsigned kLeads[] = {0, 0xc0, 0xe0, 0xf0};
  to += static_cast<char>(kLeads[more] | (code >> (6 * more)));
  for (int i = more - 1; i >= 0; --i) to += static_cast<char>(0x80 | ((code >> (6 * i)) & 0x3f));
}

// -1: it is none.
int hex_digit(char c) {
  if (c >= '0' && c <= '9') return c - '0';
  const char low = to_lower(c);
  return low >= 'a' && low <= 'f' ? low - 'a' + 10 : -1;
}

class Reader {
 public:
  explicit Reader(Bytes text) : text_(text) {}

  Result<Value> whole() {
    TRY(Value value, read(0));
    skip_blanks();
    if (!text_.empty()) return fail("there is something behind its end");
    return value;
  }

 private:
  void skip_blanks() {
    text_.remove_prefix(std::min(text_.find_first_not_of(" \t\r\n"), text_.size()));
  }
  bool take(Bytes expected) {
    if (!text_.starts_with(expected)) return false;
    text_.remove_prefix(expected.size());
    return true;
  }

  Result<Value> read(int depth) {
    if (depth > kDepthMax) return fail("it is nested too deeply");
    skip_blanks();
    if (text_.starts_with('"')) {
      TRY(const std::string text, read_text());
      return Value::of_text(Value::Kind::bulk, text);
    }
    if (take("{")) return read_items(depth, true);
    if (take("[")) return read_items(depth, false);
    if (take("null")) return Value{};
    if (take("true")) return Value::of_integer(1, Value::Kind::boolean);
    if (take("false")) return Value::of_integer(0, Value::Kind::boolean);
    return read_number();
  }

  Result<Value> read_number() {
    const Bytes number = text_.substr(0, text_.find_first_not_of("+-.0123456789eE"));
    text_.remove_prefix(number.size());
    if (const auto integer = parse_int(number)) return Value::of_integer(*integer);
    const auto real = parse_double(number);
    if (!real) return fail("a value is expected");
    Value value;
    value.kind = Value::Kind::real;
    value.real = *real;
    return value;
  }

  Result<Value> read_items(int depth, bool is_map) {
    const char end = is_map ? '}' : ']';
    std::vector<Value> items;
    skip_blanks();
    while (!take(Bytes(&end, 1))) {
      if (!items.empty() && !take(",")) return fail("a comma is expected");
      if (is_map) {
        skip_blanks();
        TRY(const std::string name, read_text());
        items.push_back(Value::of_text(Value::Kind::bulk, name));
        skip_blanks();
        if (!take(":")) return fail("a colon is expected");
      }
      TRY(Value value, read(depth + 1));
      items.push_back(std::move(value));
      skip_blanks();
    }
    if (is_map && items.size() == 2 && items[0].text == "hex") return read_hex(items[1].text);
    return Value::of_items(is_map ? Value::Kind::map : Value::Kind::array, std::move(items));
  }

  static Result<Value> read_hex(Bytes digits) {
    std::string bytes;
    for (; digits.size() >= 2; digits.remove_prefix(2)) {
      const int high = hex_digit(digits[0]), low = hex_digit(digits[1]);
      if (high < 0 || low < 0) break;
      bytes += static_cast<char>(high * 16 + low);
    }
    if (!digits.empty()) return fail("hex: two digits are expected for each byte");
    return Value::of_text(Value::Kind::bulk, bytes);
  }

  Result<std::string> read_text() {
    if (!take("\"")) return fail("a text is expected");
    std::string text;
    while (!take("\"")) {
      if (text_.empty()) return fail("a text has no end");
      const char c = text_[0];
      text_.remove_prefix(1);
      if (static_cast<unsigned char>(c) < ' ') return fail("a text has a control character");
      if (c != '\\') {
        text += c;
        continue;
      }
      TRY_DO(read_escape(text));
    }
    return text;
  }

  Result<> read_escape(std::string& text) {
    constexpr Bytes kNames = "\"\\/bfnrt", kMeanings = "\"\\/\b\f\n\r\t";
    if (take("u")) {
      TRY(unsigned code, read_unit());
      if (code >= 0xd800 && code < 0xdc00 && take("\\u")) {
        TRY(const unsigned low, read_unit());
        if (low < 0xdc00 || low > 0xdfff) return fail("half a character");
        code = 0x10000 + ((code - 0xd800) << 10) + (low - 0xdc00);
      }
      if (code >= 0xd800 && code < 0xe000) return fail("half a character");
      append_utf8(text, code);
      return {};
    }
    const std::size_t which = text_.empty() ? Bytes::npos : kNames.find(text_[0]);
    if (which == Bytes::npos) return fail("an unknown escape");
    text += kMeanings[which];
    text_.remove_prefix(1);
    return {};
  }

  Result<unsigned> read_unit() {
    unsigned code = 0;
    for (int i = 0; i < 4; ++i) {
      const int digit = text_.empty() ? -1 : hex_digit(text_[0]);
      if (digit < 0) return fail("four hex digits are expected");
      code = code * 16 + static_cast<unsigned>(digit);
      text_.remove_prefix(1);
    }
    return code;
  }

  Bytes text_;
};

}  // namespace

Result<Value> read_json(Bytes text) { return Reader(text).whole(); }

const Value& member(const Value& object, Bytes name) {
  static const Value nothing;
  for (std::size_t i = 0; i + 1 < object.items.size(); i += 2)
    if (object.items[i].text == name) return object.items[i + 1];
  return nothing;
}

}  // namespace banyan::dashboard
