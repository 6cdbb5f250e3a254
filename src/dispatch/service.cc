#include "dispatch/service.h"

#include "dispatch/admission.h"

namespace banyan::dispatch {

namespace {

constexpr commands::CommandSpec kImaginedRead{
    .name = "get", .summary = {}, .complexity = {}, .since = {}, .flags = commands::Flag::readonly};
constexpr commands::CommandSpec kImaginedWrite{
    .name = "set", .summary = {}, .complexity = {}, .since = {}, .flags = commands::Flag::write};

// Checks the routing for a slot of this node or its primary. A node without slots only redirects
// clients.
Result<> try_own_slot(const Routes& routes, commands::Flag flags, Instant now) {
  std::uint32_t slot = 0;
  while (slot < kClusterSlots && !routes.is_ours(slot)) ++slot;
  if (slot == kClusterSlots) {
    if (routes.map().is_ok && routes.has_lease(now)) return {};
    return fail(Errc::custom, "CLUSTERDOWN The cluster is down");
  }
  const store::Key key{.text = {}, .table = slot};
  const Routes::Question question{
      .keys = {&key, 1}, .flags = flags, .reads_replica = true, .now = now};
  return routes.must_wait(question) ? Result<>() : routes.judge(question);
}

// Applies the checks in the same order as Judge::judge().
Result<> try_admission(const Shared& shared, const commands::CommandSpec& spec, Instant now) {
  const Policy& policy = shared.policy;
  const commands::Session client{.authenticated = true, .reads_replica = true};
  if (shared.routes.is_on() && !policy.loading)
    TRY_DO(try_own_slot(shared.routes, spec.flags, now));
  const store::Key key{};
  Result<> admitted = admit_by_policy(
      policy, client,
      {.spec = spec, .keys = {&key, 1}, .now = now, .lease_is_over = policy.lease.is_over(now)});
  if (!admitted && !admitted.error().text().starts_with("HOMESITE")) return admitted;
  if (is_paused(policy, client, spec) && now - policy.paused_since > kShortPauseMax)
    return fail(Errc::custom, "PAUSED Client commands are paused; see INFO clients.");
  if (policy.disk == Disk::stalls) return std::unexpected(disk_is_silent());
  if (!policy.data_disk_error.empty())
    return fail(Errc::custom, "MISCONF " + policy.data_disk_error);
  return {};
}

}  // namespace

Service service_of(const Shared& shared, Instant now) {
  Service service{.reads = try_admission(shared, kImaginedRead, now),
                  .writes = try_admission(shared, kImaginedWrite, now)};
  // As in Redis, such a replica accepts reads, but it replies that the keys do not exist.
  if (service.reads && shared.policy.is_replica && shared.policy.lacks_data)
    service.reads =
        fail(Errc::custom, "LOADING This replica has not received the data of its primary yet.");
  if (service.reads && !shared.policy.failed_write.empty())
    service.reads =
        fail(Errc::custom, "MASTERDOWN This replica could not apply " + shared.policy.failed_write);
  if (service.reads && shared.policy.lacks_confirmation)
    service.reads =
        fail(Errc::custom, "UNCERTAIN No majority of the voters confirms this primary's data.");
  if (service.writes && shared.memory_limit != nullptr && shared.memory_limit->is_full(now))
    service.writes = fail(Errc::oom);
  return service;
}

}  // namespace banyan::dispatch
