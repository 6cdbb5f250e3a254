#include "commands/json/replies.h"

#include "data/documents/spelling.h"

namespace banyan::json_commands {

namespace {

// A long text is written in parts, so that it needs no second buffer of its size.
void append_text(resp::Output& output, Value value) {
  constexpr std::size_t kPartBytes = 64UL * 1024;
  const std::size_t size = value.text_size();
  if (size + documents::kTextSlack <= resp::Output::kAskedFrom)
    return output.commit(write_json(output.reserve(size + documents::kTextSlack), value));
  std::string part;
  for (std::size_t at = 0; at < size && !output.is_cut(); at += kPartBytes) {
    part.clear();
    append_json_part(part, value, at, kPartBytes);
    output.append(part);
  }
}

}  // namespace

Result<Format> format_arg(const Call& call, std::size_t i, Format usual) {
  const Format format = call.is(i, "EXPAND")    ? Format::expand
                        : call.is(i, "EXPAND1") ? Format::expand_scalars
                                                : usual;
  const bool is_known =
      format != usual || call.is(i, usual == Format::string ? "STRING" : "STRINGS");
  // JSON.GET checks the protocol first, and JSON.ARRPOP the word.
  if (call.reply.protocol() != resp::Protocol::resp3 && (is_known || usual == Format::string))
    return fail("FORMAT argument is not supported on RESP2");
  if (!is_known) return fail("wrong reply format");
  return format;
}

std::unexpected<Error> reply_too_long() {
  return fail("the reply would be longer than 64 MiB plus 16 times the document");
}

Result<> claim_room(std::size_t& room, std::span<const Match> matches) {
  for (const Match& match : matches) {
    const std::size_t size = match.value.text_size();
    if (size > room) return reply_too_long();
    room -= size;
  }
  return {};
}

void reply_text(resp::ReplyWriter& reply, std::span<const Match> matches, bool as_array) {
  if (!as_array) matches = matches.first(1);
  std::size_t size = as_array ? 1 + std::max<std::size_t>(matches.size(), 1) : 0;
  for (const Match& match : matches) size += match.value.text_size();
  resp::Output& output = reply.output();
  output.commit(resp::write_header(output.reserve(resp::kHeaderMax), '$', size));
  if (as_array) output.append("[");
  for (const Match& match : matches) {
    if (&match != matches.data()) output.append(",");
    append_text(output, match.value);
  }
  as_array ? output.append("]\r\n") : output.append("\r\n");
}

void reply_string(resp::ReplyWriter& reply, Value string) {
  std::string room;
  reply.bulk(documents::unspell(string.spelling(), room));
}

void reply_value(resp::ReplyWriter& reply, Value value, Format format) {
  if (format < Format::expand_scalars) return reply_text(reply, value);
  if (value.is(Kind::null)) return reply.null();
  if (value.is(Kind::boolean)) return reply.boolean(value.boolean());
  if (value.is_int64()) return reply.integer(value.int64());
  if (value.is(Kind::number)) return reply.real(value.real());
  if (format == Format::expand_scalars) return reply_text(reply, value);
  if (value.is(Kind::string)) return reply_string(reply, value);
  value.is(Kind::object) ? reply.map(value.count()) : reply.array(value.count());
  for (const Item& item : Items(value)) {
    if (item.name) reply_string(reply, item.name);
    reply_value(reply, item.value, format);
  }
}

}  // namespace banyan::json_commands
