// What the handlers of the search commands share: the rights of the user, and the slots for which
// the node can answer.
#include "data/values/hash_value.h"
#include "dispatch/handlers.h"
#include "dispatch/scripts.h"
#include "node/search/commands/handlers.h"
#include "search/coordinator/rights.h"
#include "topology/slot_map.h"

namespace banyan::node {

std::uint64_t stored_map_version(store::Keyspace& keyspace) {
  const store::Key key = keyspace.key(topology::SlotMap::kKey);
  const store::Table::Slot slot = keyspace.table(0, key).find(key.text, key.hash);
  if (!slot || slot.entry()->type() != values::Type::hash) return 0;
  values::HashRoom room;
  const auto version = values::HashView(slot.entry()->body()).find("version", room);
  return version ? parse_unsigned(version->value).value_or(0) : 0;
}

search::Permit permit_of(const commands::Call& call) {
  if (!call.session.is_limited()) return [](const search::Definition&, bool) { return Result<>(); };
  const bool is_part = call.spec.name == "ft._part";  // it needs the right to its inner command too
  return search::permit_for(std::static_pointer_cast<const users::User>(call.session.user),
                            call.registry.look_up_in_stream(is_part ? call.arg(2) : call.spec.name),
                            call.words.subspan(is_part ? 2 : 0), call.db.number());
}

search::KeyPermit key_permit_of(const commands::Call& call) {
  const Bytes query = call.spec.name == "ts._part" ? call.arg(2) : call.spec.name;
  if (!call.session.is_limited()) return nullptr;
  return search::key_permit_for(std::static_pointer_cast<const users::User>(call.session.user),
                                call.registry.look_up_in_stream(query), call.db.number());
}

search::Scope whole_scope(Node& node) {
  if (!node.shared().routes.is_on()) return {};
  return {.slot_count = kClusterSlots, .slots = ~search::Slots()};
}

std::string user_name_of(const commands::Call& call) {
  return call.session.user == nullptr ? "" : call.session.user->name;
}

search::Scope answerable(Node& node, search::Scope scope, Instant now) {
  const dispatch::Routes& routes = node.shared().routes;
  if (routes.is_on()) {
    const bool serves =
        scope.slot_count == kClusterSlots && !routes.map().rises && routes.has_lease(now);
    scope.slots &= serves ? routes.at_hand() : search::Slots();
  } else if (scope.slot_count != 0 && stored_map_version(node.keyspace()) > scope.map_version) {
    scope.slots.reset();
  }
  return scope;
}

}  // namespace banyan::node
