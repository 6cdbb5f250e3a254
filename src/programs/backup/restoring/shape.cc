#include "programs/backup/restoring/shape.h"

#include "base/number.h"
#include "resp/info_text.h"
#include "topology/slot_map.h"

namespace banyan::backup {

std::optional<OtherClock> clock_in(Bytes info) {
  const std::optional<std::int64_t> time_us = parse_int(resp::info_field(info, "server_time_usec"));
  return time_us ? std::optional(OtherClock(*time_us / 1000)) : std::nullopt;
}

bool is_absent_slot_map(const resp::Value& reply) {
  return reply.is_null() || (reply.is_error() && reply.text.starts_with("WRONGTYPE"));
}

Result<Shape> find_shape(Env& env, client::Deployment deployment) {
  Servers servers(env, deployment);
  TRY(const resp::Value info, servers.ask({"INFO"}));
  if (info.is_error() && !changes::is_forbidden(info)) return fail(info.text);
  if (info.text.contains("_mode:sentinel"))
    return fail("it is a Sentinel; use a URL such as redis+sentinel://host/group");
  Shape shape{std::move(deployment), clock_in(info.text)};
  if (resp::info_field(info.text, "cluster_enabled") == "1") shape.deployment.is_cluster = true;
  // A proxy counts as one server, which represents all of its groups.
  if (shape.deployment.is_cluster || info.text.contains("proxy_pool:")) return shape;
  TRY(const resp::Value map, servers.ask({"HGET", topology::SlotMap::kKey, "map"}));
  if (is_absent_slot_map(map)) return shape;
  shape.hides_slot_map = map.is_error();
  if (shape.hides_slot_map) return shape;
  TRY_IN(const topology::SlotMap slots, topology::parse_slot_map(map.text), "read the slot map");
  shape.deployment.slots = slots.slots();
  return shape;
}

}  // namespace banyan::backup
