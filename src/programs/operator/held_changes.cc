#include "programs/operator/held_changes.h"

#include "deploy/losses.h"
#include "deploy/memory_limit.h"
#include "deploy/settings.h"

namespace banyan::kubernetes {
namespace {

template <class Predicate>
void take_members(const Object& from, Object& to, Predicate is_taken) {
  Object merged = object_of("{}");
  for (const Object* each : {&std::as_const(to), &from})
    for (std::size_t i = 0; i + 1 < each->items.size(); i += 2)
      if (is_taken(each->items[i].text) == (each == &from))
        merged.items.insert(merged.items.end(), {each->items[i], each->items[i + 1]});
  to = std::move(merged);
}

Object& member_for_change(Object& map, Bytes key) {
  for (std::size_t i = 0; i + 1 < map.items.size(); i += 2)
    if (map.items[i].text == key) return map.items[i + 1];
  map.items.insert(map.items.end(), {object_of(json::write(key)), object_of("{}")});
  return map.items.back();
}

// The limit of a container counts by itself, because a server needs room to load its data.
bool is_tighter(const deploy::Description& next, const deploy::Description& before) {
  const auto size_of = [](const deploy::Description& its) {
    return its.container_bytes != 0 ? its.container_bytes : deploy::MemoryLimit::kNone / 100;
  };
  const deploy::SettingValues now = deploy::values_of(next.settings),
                              then = deploy::values_of(before.settings);
  return size_of(next) < size_of(before) ||
         deploy::limit_of(now, size_of(next))
             .is_tighter_than(deploy::limit_of(then, size_of(before))) ||
         deploy::value_in(now, "appendonly") != deploy::value_in(then, "appendonly");
}

}  // namespace

Object with_costly_keys_of(const Object& accepted, Object spec) {
  take_members(accepted, spec,
               [](Bytes key) { return key == "memory" || key == "disk" || key == "resources"; });
  take_members(at(accepted, "settings"), member_for_change(spec, "settings"), [](Bytes key) {
    return deploy::is_limit_setting(lower(key)) || lower(key) == "appendonly" ||
           lower(key) == "save";
  });
  take_members(at(accepted, "roles.servers"),
               member_for_change(member_for_change(spec, "roles"), "servers"),
               [](Bytes key) { return key == "resources"; });
  return spec;
}

deploy::NextStep refuse_costs(const deploy::View& view, const deploy::Description& accepted) {
  if (deploy::NextStep step = deploy::refuse_losses(view, deploy::losses_of_settings(view)))
    return step;
  if (view.description.allows_eviction || view.description.is_ephemeral ||
      !is_tighter(view.description, accepted))
    return std::nullopt;
  for (int shard = 0; shard < accepted.shards; ++shard) {
    const auto is_of_shard = [&](const deploy::Seen& its) {
      return its.shard == shard && !its.is_sentinel;
    };
    if (deploy::first_where(view, is_of_shard) &&
        !deploy::first_where(view, [&](const deploy::Seen& its) {
          return is_of_shard(its) && its.is_up() && !its.facts.is_loading &&
                 (its.leads() || its.facts.is_linked);
        }))
      return deploy::Step{
          deploy::Step::Kind::blocked,
          "The change of the servers' memory or files might cost keys, so it waits until they have "
          "loaded their data. To make it now, set 'allowEviction: true'."};
  }
  return std::nullopt;
}

}  // namespace banyan::kubernetes
