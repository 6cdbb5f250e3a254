#include "commands/arrays/arguments.h"

#include <fmt/core.h>

#include "data/values/opaque_body.h"

namespace banyan::arrays {
namespace {

// Redis reads with strtoull() what is no plain integer, and its stream carries such words
// unchanged. That admits leading spaces, zeros and signs, and ends at a zero byte.
std::optional<std::uint64_t> parse_loosely(Bytes word) {
  word = word.substr(0, word.find('\0'));
  if (const auto plain = parse_int(word); plain && *plain < 0) return std::nullopt;
  word.remove_prefix(std::min(word.find_first_not_of(" \t\n\v\f\r"), word.size()));
  const bool is_negative = word.starts_with('-');
  if (is_negative || word.starts_with('+')) word.remove_prefix(1);
  const std::optional<std::uint64_t> number = parse_unsigned(word);
  return number && is_negative ? 0 - *number : number;
}

}  // namespace

Result<const Array*> find_array(commands::Call& call) {
  static const Array empty;
  TRY(const store::Entry* entry, call.db.find(call.key(), values::Type::array));
  return entry == nullptr ? &empty : &values::ArrayBody::of(entry->body());
}

Result<Index> parse_index(Bytes word, Index max) {
  if (const auto plain = parse_int(word); plain && *plain >= 0) return static_cast<Index>(*plain);
  const std::optional<std::uint64_t> index = parse_loosely(word);
  if (!index || *index > max) return fail("invalid array index");
  return *index;
}

Result<Range> parse_range(const commands::Call& call, std::size_t at) {
  TRY(const Index from, parse_index(call.arg(at)));
  TRY(const Index to, parse_index(call.arg(at + 1)));
  return Range{from, to};
}

Result<std::uint64_t> parse_limit(const commands::Call& call, std::size_t at) {
  TRY(const std::int64_t limit, call.int_arg(at));
  if (limit <= 0) return fail("LIMIT must be positive");
  return static_cast<std::uint64_t>(limit);
}

std::unexpected<Error> wrong_number_of_arguments(const commands::Call& call) {
  return fail(fmt::format("wrong number of arguments for '{}' command", call.spec.name));
}

void reply_unsigned(resp::ReplyWriter& reply, std::uint64_t number) {
  if (number > INT64_MAX) return reply.big_number(std::to_string(number));
  reply.integer(static_cast<std::int64_t>(number));
}

void reply_cell(resp::ReplyWriter& reply, Cell cell) {
  CellText room;
  reply.bulk(cell.text(room));
}

void reply_element(resp::ReplyWriter& reply, Index index, Cell cell) {
  reply.array(2);
  reply_unsigned(reply, index);
  reply_cell(reply, cell);
}

}  // namespace banyan::arrays
