#include "changes/replies.h"

#include "base/number.h"
#include "resp/info_text.h"

namespace banyan::changes {

std::optional<std::int64_t> offset_in(const resp::Value& role) {
  const std::size_t at = !role.items.empty() && role.items[0].text == "master" ? 1 : 4;
  if (at >= role.items.size() || role.items[at].kind != resp::Value::Kind::integer ||
      role.items[at].integer < 0)
    return std::nullopt;
  return role.items[at].integer;
}

replication::Position position_in(Bytes info) {
  return {.replid = std::string(resp::info_field(info, "master_replid")),
          .offset = parse_int(resp::info_field(info, "master_repl_offset")).value_or(0)};
}

bool is_forbidden(const resp::Value& reply) {
  return reply.is_error() &&
         (reply.text.starts_with("NOPERM") || reply.text.starts_with("ERR unknown"));
}

}  // namespace banyan::changes
