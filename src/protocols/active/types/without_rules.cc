// The types and write commands that have no rules. Only the home of a key may make such a write, so
// other sites can run it unchanged. If writes meet all the same, because a home was moved during a
// cut, the value is repaired as a whole, like a filter.
#include <fmt/core.h>

#include "commands/keys.h"
#include "data/persist/value_module.h"
#include "protocols/active/types/forms.h"

namespace banyan::active {

Result<> Rules::check_home(const Call& call, Bytes key, Bytes what) const {
  const bool is_merged =
      &call.session == unlogged_ || call.session.kind != commands::SessionKind::normal;
  if (is_merged || (is_at_home && is_at_home(key))) return {};
  return fail(fmt::format(
      "active sites cannot merge {}, so the key '{}' needs a home; give it one with active-home",
      what, key.substr(0, 128)));
}

Result<> Rules::check_copied_value(Call& call) const {
  const Bytes name = call.spec.name;
  const bool restores = name.starts_with("restore");
  if (!restores && name != "copy" && name != "move" && !name.starts_with("rename")) return {};
  for (const values::Type type : types_without_rules) {
    const store::Entry* const source = restores ? nullptr : call.db.peek(call.key());
    if (restores ? persist::opaque_type_of_dump(call.arg(3)) == type
                 : source != nullptr && source->type() == type)
      return check_home(call, call.keys.back().text, fmt::format("the type {}", name_of(type)));
  }
  return {};
}

// Other sites take the first argument of an unknown command for its only key, and its value for
// one without cells. Any other write is therefore logged as whole values.
Result<> write_at_home(Call& call, const Rules& rules) {
  const std::string name = upper(call.spec.name);
  std::vector<commands::KeyPosition> keys;
  (void)commands::find_keys(call.spec, call.words, keys);
  if (keys.empty()) return fail(name + " is not allowed on an active site");
  for (const commands::KeyPosition& key : keys)
    if (!has(key.flags, commands::KeyFlag::ro))
      TRY_DO(rules.check_home(call, call.arg(key.word), name));
  if (call.spec.name == "ts.madd") return run_handler(call);  // it logs one TS.ADD for each sample
  if (keys.size() > 1 || keys[0].word != 1) return write_whole(call, rules);
  TRY(const bool has_changed, changes(call));
  const store::Entry* const entry = call.db.peek(call.key());
  if (has_changed &&
      (entry == nullptr || std::ranges::count(rules.types_without_rules, entry->type()) == 0)) {
    call.effects().take_back();
    log_whole(call, call.db.number(), call.key());
  }
  return {};
}

}  // namespace banyan::active
