// The commands that define indexes and aliases. All run alone on the node. Whatever the command
// was, the log gets the entries of the catalog that it has changed.
#include "dispatch/admission.h"
#include "dispatch/handlers.h"
#include "node/active/active_site.h"
#include "node/search/commands/handlers.h"
#include "node/search/search_driver.h"

namespace banyan::node {
namespace {

// Deletes those keys of the index that are within the scope, or none if one has another home site.
Result<> purge_index(commands::Call& call, Bytes name, const search::Scope& scope) {
  search::Indexes& indexes = *node_of(call).search().indexes_of(call.db.number());
  search::Index& index = *indexes.find(name);
  std::int64_t work = INT64_MAX;
  (void)indexes.prepare(index, call.now(), work, true);
  const search::DocumentTable& documents = index.documents();
  std::vector<search::DocId> doomed;
  for (search::DocId doc = 0; doc < documents.end(); ++doc) {
    if (!documents.is_live(doc) || !documents.at(doc).is_within(scope)) continue;
    const store::Key key = call.db.key(documents.at(doc).key());
    TRY_DO(dispatch::admit_at_home(node_of(call).policy(), call.session, call.spec, {&key, 1}));
    doomed.push_back(doc);
  }
  for (const search::DocId doc : doomed) {
    const std::string text(documents.at(doc).key());  // the deletion frees the document
    const store::Key key = call.db.key(text);
    if (!call.db.erase(key)) continue;
    call.db.changed(key, commands::EventKind::generic, "del");
    call.effects().instead({"DEL", text});
  }
  return {};
}

// Such a site would pass over the definition, and would not ask for it after its upgrade.
Result<> check_versions_of_sites(Node& node) {
  if (!node.active_site().is_on()) return {};
  for (const auto& [site, protocol] : node.active_site().data().site().protocols())
    if (protocol < active::kProtocolOfDocuments)
      return fail(fmt::format("the site {} runs a version without search; upgrade it first", site));
  return {};
}

Result<search::Change> plan_for(commands::Call& call, const search::Catalog& catalog) {
  if (call.session.kind != commands::SessionKind::normal) {
    TRY(search::Catalog entries, search::plan_replayed_change(catalog, call.words));
    return search::Change{std::move(entries)};
  }
  TRY(search::Change change, search::plan_change(catalog, call.words, call.now()));
  if (!change.entries.is_empty()) TRY_DO(check_versions_of_sites(node_of(call)));
  TRY_DO(search::check_change(permit_of(call), catalog, change));
  if (call.db.context().site != nullptr) change.entries.set_replaced(catalog);
  return change;
}

}  // namespace

Result<> change_definitions(commands::Call& call) {
  const bool is_merge = call.spec.name == "ft._merge";
  if (!is_merge && needs_coordinator(call)) return coordinate(call);
  Node& node = node_of(call);
  TRY(const search::Change change, plan_for(call, node.search().catalog_of(call.db.number())));
  TRY_DO(check_paths(change.entries));
  call.reply.ok();
  if (change.entries.is_empty()) return {};
  if (change.purged)
    TRY_DO(purge_index(call, *change.purged,
                       {.slot_count = search::kClusterSlots, .slots = ~search::Slots()}));
  search::Indexes::Merging how{.now = call.now()};
  if (is_merge && call.words.size() > 3)
    how.new_names.insert(call.words.begin() + 3, call.words.end());
  for (const auto& [name, entry] : change.entries.entries())
    if (!is_merge && call.session.is_client()) how.new_names.insert(name);
  how.may_skip_scan = !how.new_names.empty() || call.session.kind != commands::SessionKind::normal;
  node.search().merge(call.db.number(), change.entries, how);
  // Other sites take only real commands from the log, and all of them are Banyan.
  const bool is_site = call.db.context().site != nullptr;
  call.effects().instead({is_site ? "FT._MERGE" : "PING", change.entries.encode(is_site)});
  call.effects().changed();
  return {};
}

Result<> purge_part(commands::Call& call) {
  TRY(const search::Scope wanted, search::Scope::decode(call.arg(1)));
  Node& node = node_of(call);
  search::Scope scope =
      answerable(node, wanted, dispatch::dispatcher_of(call).host().host_loop().now());
  // The new owner of a slot that is leaving could not repeat deletions in other slots.
  scope.slots &= ~node.shared().routes.map().leaving;
  const search::Catalog catalog = node.search().catalog_of(call.db.number()).about(call.arg(2));
  if (const search::Catalog::Named* const index = catalog.find_index(call.arg(2))) {
    TRY_DO(permit_of(call)(*index->second.definition, true));
    TRY_DO(purge_index(call, index->first, scope));
  }
  call.reply.bulk(search::Part{scope.slots, catalog.encode()}.encode());
  return {};
}

}  // namespace banyan::node
