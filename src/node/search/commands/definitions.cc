// The commands that define indexes, aliases and lists of words. All run alone on the node. Whatever
// the command was, the log gets the entries of the catalog that it has changed.
#include "dispatch/handlers.h"
#include "node/search/commands/handlers.h"
#include "node/search/commands/purge.h"
#include "node/search/search_driver.h"

namespace banyan::node {
namespace {

// Each shard or site would find the index idle by itself, and delete keys that others still use.
// An index that was TEMPORARY before its server became a shard is therefore kept for ever.
Result<> check_features(commands::Call& call, const search::Catalog& entries) {
  Node& node = node_of(call);
  for (const auto& [name, entry] : entries.entries())
    if (call.spec.name == "ft.create" && entry.definition != nullptr &&
        entry.definition->idle_seconds_max != 0 &&
        (!node.search().may_drop_idle_indexes() || stored_map_version(node.keyspace()) != 0))
      return fail("TEMPORARY is not supported on a shard or on an active site");
  return {};
}

// To define a temporary index is to delete its keys later.
Result<> check_right_to_expire(commands::Call& call, const search::Catalog& entries) {
  for (const auto& [name, entry] : entries.entries()) {
    if (entry.definition == nullptr || entry.definition->idle_seconds_max == 0 ||
        !call.session.is_limited())
      continue;
    const Bytes words[] = {"FT.DROPINDEX", name, "DD"};
    if (!call.session.user->may_run(call.registry.look_up_in_stream("ft.dropindex"), words,
                                    call.db.number(), false))
      return fail(Errc::custom,
                  "NOPERM A TEMPORARY index needs the permission for FT.DROPINDEX with DD");
  }
  return {};
}

Result<search::Change> plan_for(commands::Call& call, const search::Catalog& catalog) {
  if (call.session.kind != commands::SessionKind::normal) {
    TRY(search::Catalog entries, search::plan_replayed_change(catalog, call.words));
    return search::Change{std::move(entries)};
  }
  TRY(search::Change change, search::plan_change(catalog, call.words, call.now()));
  TRY_DO(check_features(call, change.entries));
  for (const auto& [name, entry] : change.entries.entries())
    if (entry.definition != nullptr) TRY_DO(search::check_libraries(*entry.definition));
  TRY_DO(check_right_to_expire(call, change.entries));
  TRY_DO(search::check_change(permit_of(call), catalog, change));
  if (call.db.context().site != nullptr) change.entries.set_replaced(catalog);
  return change;
}

void apply(Node& node, commands::Context& context, unsigned database,
           const search::Catalog& entries, const search::Indexes::Merging& how) {
  node.search().merge(database, entries, how);
  // Other sites take only real commands from the log, and all of them are Banyan.
  const bool is_site = context.site != nullptr;
  context.effects.instead({is_site ? "FT._MERGE" : "PING", entries.encode(is_site)});
  context.effects.changed();
}

// The drop is planned again at the end, because aliases may have been added meanwhile.
AfterPurge dropping(Node& node, unsigned database, const std::string& name) {
  return [&node, database, name](commands::Context& context,
                                 const search::Slots&) -> Result<std::string> {
    const search::Catalog& catalog = node.search().catalog_of(database);
    TRY(search::Change change,
        search::plan_change(catalog, std::array<Bytes, 2>{"FT.DROPINDEX", name}, context.now));
    if (context.site != nullptr) change.entries.set_replaced(catalog);
    apply(node, context, database, change.entries, {.now = context.now});
    return "OK";
  };
}

}  // namespace

Result<> change_definitions(commands::Call& call) {
  const bool is_merge = call.spec.name == "ft._merge";
  if (!is_merge && needs_coordinator(call)) return coordinate(call);
  Node& node = node_of(call);
  if (is_merge && call.session.is_client()) node.search().note_coordinator();
  TRY(const search::Change change, plan_for(call, node.search().catalog_of(call.db.number())));
  TRY_DO(check_paths(change.entries));
  if (change.purged)
    return purge_index(call, *change.purged, std::nullopt,
                       dropping(node, call.db.number(), *change.purged));
  change.count ? call.reply.integer(*change.count) : call.reply.ok();
  if (change.entries.is_empty()) return {};
  search::Indexes::Merging how{.is_loading = node.policy().loading, .now = call.now()};
  if (is_merge && call.words.size() > 3)
    how.new_names.insert(call.words.begin() + 3, call.words.end());
  for (const auto& [name, entry] : change.entries.entries())
    if (!is_merge && call.session.is_client()) how.new_names.insert(name);
  how.may_skip_scan = !how.new_names.empty() || call.session.kind != commands::SessionKind::normal;
  apply(node, call.db.context(), call.db.number(), change.entries, how);
  return {};
}

void drop_idle_indexes(Node& node, const SearchDriver::IdleIndexes& idle) {
  if (idle.empty()) return;
  bool is_sharded = false;
  node.main_worker().alone([&] { is_sharded = stored_map_version(node.keyspace()) != 0; });
  if (is_sharded) return node.search().note_coordinator();
  for (const auto& [database, name] : idle)
    purge_unasked(node, database, name, dropping(node, database, name));
}

Result<> purge_part(commands::Call& call) {
  TRY(const search::Scope wanted, search::Scope::decode(call.arg(1)));
  Node& node = node_of(call);
  const search::Catalog& catalog = node.search().catalog_of(call.db.number());
  const auto part = [encoded = catalog.encode_about(call.arg(2))](commands::Context&,
                                                                  const search::Slots& slots) {
    return search::Part{slots, encoded}.encode();
  };
  if (const search::Catalog::Named* const index = catalog.find_index(call.arg(2))) {
    TRY_DO(permit_of(call)(*index->second.definition, true));
    return purge_index(call, index->first, wanted, part);
  }
  const Instant now = dispatch::dispatcher_of(call).host().host_loop().now();
  call.reply.bulk(part(call.db.context(), answerable(node, wanted, now).slots));
  return {};
}

}  // namespace banyan::node
