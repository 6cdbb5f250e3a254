#include "data/documents/cbor.h"

#include <fmt/core.h>

#include <cmath>

#include "data/documents/builder.h"
#include "data/documents/parser.h"
#include "data/documents/spelling.h"
#include "json/utf8.h"

namespace banyan::documents {

namespace {

double real_from_bits(Precision precision, std::uint64_t bits) {
  if (precision == Precision::fp64) return std::bit_cast<double>(bits);
  if (precision != Precision::fp16)
    return std::bit_cast<float>(
        static_cast<std::uint32_t>(precision == Precision::bf16 ? bits << 16 : bits));
  const auto exponent = static_cast<int>(bits >> 10 & 31), fraction = static_cast<int>(bits & 1023);
  const double magnitude = exponent == 31  ? HUGE_VAL
                           : exponent == 0 ? std::ldexp(fraction, -24)
                                           : std::ldexp(1024 + fraction, exponent - 25);
  return bits >> 15 != 0 ? -magnitude : magnitude;
}

struct TypedArray {
  std::uint64_t tag;
  std::size_t width;
  bool is_signed = false;
  std::optional<Precision> precision = {};
};
constexpr TypedArray kTypedArrays[] = {{64, 1},
                                       {69, 2},
                                       {70, 4},
                                       {71, 8},
                                       {72, 1, true},
                                       {77, 2, true},
                                       {78, 4, true},
                                       {79, 8, true},
                                       {84, 2, true, Precision::fp16},
                                       {85, 4, true, Precision::fp32},
                                       {86, 8, true, Precision::fp64},
                                       {65536, 2, true, Precision::bf16}};

class CborReader {
 public:
  CborReader(Bytes input, const HashSecret& secret) : rest_(input), builder_(secret) {}

  Result<Document> read() {
    TRY_DO(read_value());
    if (!rest_.empty()) return fail("the CBOR goes on after its value");
    return Document(builder_.value());
  }

 private:
  enum class Major : std::uint8_t { natural, negative, bytes, text, array, map, tag, simple };
  struct Head {
    Major major;
    std::size_t width;  // of an argument that follows the first byte
    std::uint64_t argument;
  };

  Result<Bytes> take(std::uint64_t size) {
    if (size > rest_.size()) return fail("the CBOR ends within a value");
    return std::exchange(rest_, rest_.substr(size)).substr(0, size);
  }

  Result<Head> read_head() {
    TRY(const Bytes first, take(1));
    const auto byte = static_cast<unsigned char>(first[0]);
    Head head{static_cast<Major>(byte >> 5), 0, byte & 31U};
    if (head.argument < 24) return head;
    if (head.argument > 27) return fail("the CBOR has an indefinite length");
    head.width = std::size_t{1} << (std::exchange(head.argument, 0) - 24);
    TRY(const Bytes more, take(head.width));
    for (const char each : more)
      head.argument = head.argument << 8 | static_cast<unsigned char>(each);
    return head;
  }

  Result<Bytes> read_spelling(const Head& head) {
    if (head.major != Major::text) return fail("the CBOR has a name or a string that is not text");
    TRY(const Bytes text, take(head.argument));
    if (!json::is_utf8(text)) return fail("a string is not valid UTF-8");
    return spell(text, spelling_);
  }

  Result<> read_value() {
    TRY(const Head head, read_head());
    if (head.major == Major::simple) return read_simple(head);
    if (head.major == Major::natural) {
      builder_.natural(head.argument);
    } else if (head.major == Major::negative) {
      if (head.argument > INT64_MAX) return fail("an integer is out of range");
      builder_.integer(-1 - static_cast<std::int64_t>(head.argument));
    } else if (head.major < Major::array) {
      TRY(const Bytes spelling, read_spelling(head));
      builder_.string(spelling);
    } else {
      if (builder_.depth() == kStoredDepthMax) return too_deep();
      builder_.open(head.major == Major::map ? Kind::object : Kind::array);
      TRY_DO(head.major == Major::tag ? read_typed_array(head.argument) : read_items(head));
      builder_.close();
    }
    return {};
  }

  Result<> read_items(const Head& container) {
    for (std::uint64_t i = 0; i < container.argument; ++i) {
      if (container.major == Major::map) {
        TRY(const Head head, read_head());
        TRY(const Bytes name, read_spelling(head));
        builder_.name(name);
      }
      TRY_DO(read_value());
    }
    return {};
  }

  Result<> read_simple(const Head& head) {
    constexpr std::uint64_t kSimpleFalse = 20, kSimpleTrue = 21, kSimpleNull = 22;
    if (head.width >= 2) {
      const Precision precision = head.width == 2   ? Precision::fp16
                                  : head.width == 4 ? Precision::fp32
                                                    : Precision::fp64;
      // A single number has a short form only if that is exact.
      return add_real(Precision::fp64, real_from_bits(precision, head.argument));
    }
    if (head.argument < kSimpleFalse || head.argument > kSimpleNull)
      return fail(fmt::format("the CBOR has the unknown simple value {}", head.argument));
    head.argument == kSimpleNull ? builder_.null() : builder_.boolean(head.argument == kSimpleTrue);
    return {};
  }

  Result<> read_typed_array(std::uint64_t tag) {
    const auto* const type = std::ranges::find(kTypedArrays, tag, &TypedArray::tag);
    if (type == std::end(kTypedArrays))
      return fail(fmt::format("the CBOR has the unknown tag {}", tag));
    TRY(const Head head, read_head());
    if (head.major != Major::bytes || head.argument % type->width != 0)
      return fail("the CBOR has a malformed array of numbers");
    TRY(const Bytes numbers, take(head.argument));
    const std::size_t unused_bits = 64 - 8 * type->width;
    for (std::size_t at = 0; at < numbers.size(); at += type->width) {
      std::uint64_t bits = 0;
      std::memcpy(&bits, numbers.data() + at, type->width);
      if (type->precision)
        TRY_DO(add_real(*type->precision, real_from_bits(*type->precision, bits)));
      else if (type->is_signed)
        builder_.integer(static_cast<std::int64_t>(bits << unused_bits) >> unused_bits);
      else
        builder_.natural(bits);
    }
    return {};
  }

  Result<> add_real(Precision precision, double value) {
    const std::optional<double> shortest = round_to(precision, value);
    if (!shortest) return fail("a number is not finite");
    builder_.real(*shortest);
    return {};
  }

  Bytes rest_;
  Builder builder_;
  std::string spelling_;
};

}  // namespace

Result<Document> read_cbor(Bytes input, const HashSecret& secret) {
  if (input.size() > UINT32_MAX / 6) return fail("the CBOR is too long");  // for escaped strings
  return CborReader(input, secret).read();
}

}  // namespace banyan::documents
