// This is the only file that includes the JSON library
// (docs/decisions/0029-json-is-parsed-by-a-library-and-written-directly.md). It uses the library's
// event interface, which reports errors to a callback and does not throw.
#include "json/reader.h"

#include <fmt/core.h>

#include <charconv>
#include <iterator>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "json/utf8.h"

namespace banyan::json {
namespace {

using resp::Value;

// An iterator over the document that counts the bytes that the parser has taken. The library
// reports a position only with its own errors, and TreeBuilder needs one for the others.
struct CountingIterator {
  // NOLINTNEXTLINE(readability-identifier-naming): std::iterator_traits requires this name
  using iterator_category = std::input_iterator_tag;
  // NOLINTNEXTLINE(readability-identifier-naming): std::iterator_traits requires this name
  using pointer = const char*;
  using value_type = char;
  using difference_type = std::ptrdiff_t;
  using reference = const char&;

  reference operator*() const { return *at; }
  CountingIterator& operator++() {
    ++at;
    ++*taken;
    return *this;
  }
  bool operator==(const CountingIterator&) const = default;

  const char* at;
  std::size_t* taken;
};

std::optional<std::string> decode_hex(Bytes digits) {
  if (digits.size() % 2 != 0) return std::nullopt;
  std::string decoded;
  for (; !digits.empty(); digits.remove_prefix(2)) {
    unsigned char byte = 0;
    const char* const end = digits.data() + 2;
    if (std::from_chars(digits.data(), end, byte, 16).ptr != end) return std::nullopt;
    decoded += static_cast<char>(byte);
  }
  return decoded;
}

// The library's message has the form "[ID] parse error at PLACE: syntax error while parsing WHAT -
// CAUSE; last read: 'TOKEN'; expected OTHER". The token is left out, because it can be as long as
// the document and can contain stored data.
std::string cause_of(const nlohmann::json::exception& error, const std::string& token) {
  constexpr int kNumberOverflow = 406;
  if (error.id == kNumberOverflow) return "the number is too large";
  std::string cause = error.what();
  constexpr Bytes kBeforeCause = " - ";
  if (const std::size_t at = cause.find(kBeforeCause); at != std::string::npos)
    cause.erase(0, at + kBeforeCause.size());
  const std::string last_read = fmt::format("; last read: '{}'", token);
  if (const std::size_t at = cause.find(last_read); at != std::string::npos)
    cause.erase(at, last_read.size());
  return cause;
}

// The library refuses strings that are not UTF-8, but scripts do send keys as raw bytes. In such a
// document each byte above 127 is therefore replaced by one of the last private characters of
// Unicode (U+10FF80 to U+10FFFF) before it is parsed, and restored in the parsed strings.
constexpr Bytes kDisguise = "\xf4\x8f";

std::string disguise_bytes(Bytes text) {
  std::string disguised;
  for (const char each : text) {
    const auto byte = static_cast<unsigned char>(each);
    if (byte < 0x80) {
      disguised += each;
      continue;
    }
    disguised += kDisguise;
    disguised += static_cast<char>(0xbc | byte >> 6);
    disguised += static_cast<char>(0x80 | (byte & 0x3f));
  }
  return disguised;
}

std::string restore_bytes(Bytes text) {
  std::string restored;
  while (!text.empty()) {
    const bool is_disguised =
        text.size() >= 4 && text.starts_with(kDisguise) && (text[2] & 0x3e) == 0x3e;
    restored += is_disguised ? static_cast<char>((text[2] & 3) << 6 | (text[3] & 0x3f)) : text[0];
    text.remove_prefix(is_disguised ? 4 : 1);
  }
  return restored;
}

// Builds the tree from the parser's events. A handler stops the parser by returning false.
class TreeBuilder final : public nlohmann::json::json_sax_t {
 public:
  explicit TreeBuilder(bool is_disguised, bool is_foreign = false)
      : is_disguised_(is_disguised), is_foreign_(is_foreign) {}

  Result<Value> build(Bytes text) && {
    const CountingIterator begin{text.data(), &taken_}, end{text.data() + text.size(), &taken_};
    // The library takes a zero byte for the end of the input, and ignores what follows it.
    if (nlohmann::json::sax_parse(begin, end, this) && text[taken_ - 1] == '\0')
      refuse("unexpected zero byte");
    if (!cause_.empty()) return fail(fmt::format("invalid JSON at byte {}: {}", taken_, cause_));
    return std::move(root_);
  }

  bool null() override { return add({}); }
  bool boolean(bool value) override {
    return add(Value::of_integer(value ? 1 : 0, Value::Kind::boolean));
  }
  // The parser calls this for integers with a minus sign. No integer can represent "-0".
  bool number_integer(std::int64_t value) override {
    return value == 0 ? add_real(-0.0) : add(Value::of_integer(value));
  }
  bool number_unsigned(std::uint64_t value) override {
    if (!std::in_range<std::int64_t>(value)) return add_real(static_cast<double>(value));
    return add(Value::of_integer(static_cast<std::int64_t>(value)));
  }
  bool number_float(double value, const std::string&) override { return add_real(value); }
  bool string(std::string& text) override {
    return add(Value::of_text(Value::Kind::bulk, is_disguised_ ? restore_bytes(text) : text));
  }
  bool key(std::string& name) override { return string(name); }
  bool binary(binary_t&) override { return refuse("unexpected binary value"); }

  bool start_array(std::size_t) override { return open(Value::Kind::array); }
  bool start_object(std::size_t) override { return open(Value::Kind::map); }
  bool end_array() override { return add(close()); }
  bool end_object() override {
    Value map = close();
    if (is_foreign_ || map.items.size() != 2 || map.items[0].text != "hex")
      return add(std::move(map));
    const std::optional<std::string> decoded = decode_hex(map.items[1].text);
    if (!decoded) return refuse("'hex' must have two hexadecimal digits for each byte");
    return add(Value::of_text(Value::Kind::bulk, *decoded));
  }

  bool parse_error(std::size_t position, const std::string& token,
                   const nlohmann::json::exception& error) override {
    taken_ = position;
    return refuse(cause_of(error, token));
  }

 private:
  bool refuse(std::string cause) {
    cause_ = std::move(cause);
    return false;
  }

  bool check_depth() {
    const std::size_t most = is_foreign_ ? kForeignDepthMax : kDepthMax;
    return open_.size() <= most ||
           refuse(fmt::format("values are nested more than {} levels deep", most));
  }

  bool add(Value value) {
    if (!check_depth()) return false;
    (open_.empty() ? root_ : open_.back().items.emplace_back()) = std::move(value);
    return true;
  }

  bool add_real(double real) {
    Value value;
    value.kind = Value::Kind::real;
    value.real = real;
    return add(std::move(value));
  }

  bool open(Value::Kind kind) {
    if (!check_depth()) return false;
    open_.push_back(Value::of_items(kind, {}));
    return true;
  }

  Value close() {
    Value closed = std::move(open_.back());
    open_.pop_back();
    return closed;
  }

  const bool is_disguised_, is_foreign_;
  std::vector<Value> open_;  // the arrays and objects that are not closed yet, outermost first
  Value root_;
  std::size_t taken_ = 0;
  std::string cause_;  // of the error; empty if there is none
};

}  // namespace

Result<Value> read(Bytes text) {
  Result<Value> value = TreeBuilder(false).build(text);
  if (value || is_utf8(text)) return value;
  Result<Value> of_bytes = TreeBuilder(true).build(disguise_bytes(text));
  return of_bytes ? std::move(of_bytes) : std::move(value);  // the first has the true position
}

Result<Value> read_foreign(Bytes text) { return TreeBuilder(false, true).build(text); }

const Value& member(const Value& object, Bytes name) {
  static const Value nothing;
  for (std::size_t i = 0; i + 1 < object.items.size(); i += 2)
    if (object.items[i].text == name) return object.items[i + 1];
  return nothing;
}

}  // namespace banyan::json
