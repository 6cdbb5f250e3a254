#include "json/reply.h"

#include <fmt/core.h>

namespace banyan::json {

void write_reply(Writer& out, const resp::Value& value) {
  using Kind = resp::Value::Kind;
  if (value.is_null()) return out.value(nullptr);
  if (value.is_error()) return out.object({{"error", value.text}});
  if (value.is_aggregate()) return out.value(list(value.items, write_reply));
  if (value.kind == Kind::integer) return out.value(value.integer);
  if (value.kind == Kind::boolean) return out.value(value.integer != 0);
  if (value.kind == Kind::real) return out.value(fmt::format("{}", value.real));
  out.bytes(value.text);
}

}  // namespace banyan::json
