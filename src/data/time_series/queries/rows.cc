#include "data/time_series/queries/rows.h"

#include <algorithm>
#include <charconv>
#include <cmath>

#include "base/number.h"

namespace banyan::time_series {
namespace {

char* write_word(char* to, Bytes word) { return std::ranges::copy(word, to).out; }

// In RESP2, RedisTimeSeries writes 0.5 as 5E-1, and 1e20 as 1E20.
char* write_old_value(char* to, double value) {
  const double size = std::fabs(value);
  if (size >= 1 && size < 1e15) [[likely]] {
    // From 10,000 on, write_double() gives a number with many decimals an exponent.
    char* const end = to + write_double(to, value);
    if (size < 1e4 || std::find(to, end, 'e') == end) return end;
  }
  if (std::isnan(value)) return write_word(to, "NaN");
  if (std::signbit(value)) *to++ = '-';
  if (size == 0 || std::isinf(size)) return write_word(to, size == 0 ? "0" : "Infinity");
  const auto write = [&](std::chars_format form) {
    return std::to_chars(to, to + kDoubleTextMax, size, form).ptr;
  };
  if (size >= 1 && size < 1e17 && (size < 0x1p52 || std::fmod(size, 10) != 0))
    return write(std::chars_format::fixed);
  const char* const end = write(std::chars_format::scientific);
  char* const letter = std::find(to, to + (end - to), 'e');
  int exponent = 0;
  (void)std::from_chars(letter + (letter[1] == '+' ? 2 : 1), end, exponent);
  *letter = 'E';
  return letter + 1 + write_int(letter + 1, exponent);
}

void write_value(resp::ReplyWriter& reply, double value) {
  char* to = reply.output().reserve(kDoubleTextMax + 8);
  const bool is_old = reply.protocol() == resp::Protocol::resp2;
  *to++ = is_old ? '+' : ',';
  to = is_old              ? write_old_value(to, value)
       : std::isnan(value) ? write_word(to, "nan")
                           : to + write_double(to, value);
  reply.output().commit(write_word(to, "\r\n"));
}

}  // namespace

void write_sample(resp::ReplyWriter& reply, Sample sample) {
  reply.array(2);
  reply.integer(sample.time);
  write_value(reply, sample.value);
}

void write_rows(resp::ReplyWriter& reply, Bytes& rows, std::size_t width, std::int64_t& work) {
  constexpr std::int64_t kWorkOfValue = 80;
  for (; !rows.empty() && work > 0; rows.remove_prefix(bytes_of_row(width))) {
    reply.array(1 + width);
    reply.integer(load<Timestamp>(rows.data()));
    for (std::size_t i = 1; i <= width; ++i) write_value(reply, load<double>(rows.data() + 8 * i));
    work -= kWorkOfValue * static_cast<std::int64_t>(width);
  }
}

void pass_on(resp::Output& prepared, resp::ReplyWriter& reply) {
  Bytes pieces[64];
  while (const std::size_t count = prepared.empty() ? 0 : prepared.pieces(pieces)) {
    std::size_t bytes = 0;
    for (const Bytes piece : std::span(pieces, count)) {
      reply.raw(piece);
      bytes += piece.size();
    }
    prepared.consume(bytes);
  }
}

}  // namespace banyan::time_series
