#include "programs/proxy/commands/call.h"

#include <fmt/core.h>

namespace banyan::proxy {

void Call::reply_arity(Bytes name) const {
  reply_error(fmt::format("ERR wrong number of arguments for '{}' command", lower(name)));
}

void Call::reply_bad_name(Bytes what) const {
  reply_error(fmt::format("ERR {} cannot contain spaces, newlines or special characters.", what));
}

void Call::reply_bulk(Bytes text) const {
  std::string out;
  append_bulk(out, text);
  reply(out);
}

void Call::reply_help(std::span<const char* const> lines) const {
  std::string out = fmt::format("*{}\r\n", lines.size());
  for (const char* const line : lines) out += fmt::format("+{}\r\n", line);
  reply(out);
}

}  // namespace banyan::proxy
