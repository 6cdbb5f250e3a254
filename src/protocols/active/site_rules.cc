#include "protocols/active/site_rules.h"

#include "base/crc.h"
#include "protocols/active/edit.h"
#include "resp/request_writer.h"

namespace banyan::active {

using commands::Call;

void Rules::set_site_number(unsigned number) {
  sequence_remainder = number;
  sequence_step = kSitesMax;
}

// A site that counts in steps of eight would need half a million entries in one millisecond to
// reach these numbers.
void Rules::add_name_to_ids(Bytes name) {
  constexpr std::uint64_t kMarks = 1 << 19;
  const std::uint64_t mark = kMarks + crc64(0, name) % kMarks;
  sequence_remainder = mark * kSitesMax + sequence_remainder % kSitesMax;
  sequence_step = 2 * kMarks * kSitesMax;
}

Rules::Rules(const commands::Registry& registry, std::function<void(Bytes)> locking)
    : on_lock(std::move(locking)) {
  for (std::uint32_t id = 0; id < registry.id_count(); ++id) {
    const commands::CommandSpec& spec = registry.by_id(id);
    const Rule* const rule = find_rule(spec.name);
    const bool writes = has(spec.flags, commands::Flag::write);
    forms_.push_back(rule != nullptr ? rule->form : writes ? write_at_home : nullptr);
    traits_.push_back(LifetimeLog::Traits::of(spec));
  }
  for (const values::Type type : values::kOpaqueTypes)
    if (find_rule(lower(describe(type).command)) == nullptr) types_without_rules.push_back(type);
}

Result<> Rules::run(Call& call, std::size_t id) const {
  const Form form = forms_[id];
  if (&call.session == unlogged_) return run_unlogged(call, form);
  if (!call.effects().wanted() || call.session.imports_slots) return call.spec.run(call);
  if (!traits_[id].writes) return form == nullptr ? call.spec.run(call) : form(call, *this);
  LifetimeLog::Scope command(lifetimes_, call, traits_[id]);
  TRY_DO(form == nullptr ? call.spec.run(call) : form(call, *this));
  command.end();
  return {};
}

Result<> Rules::run_unlogged(Call& call, Form form) const {
  if (!has(call.spec.flags, commands::Flag::write) && find_rule(call.spec.name) == nullptr)
    return fail("another site cannot send this command");
  commands::Effects& effects = call.effects();
  effects.begin(captured_ != nullptr);
  if (captured_ == nullptr) return call.spec.run(call);
  Result<> result = form == nullptr ? call.spec.run(call) : form(call, *this);
  *captured_ += effects.encoded();
  const std::uint64_t changes = effects.dirty();
  if (effects.verbatim() && changes > 0) resp::append_command(*captured_, call.words);
  effects.begin(false);
  effects.changed(changes);
  return result;
}

}  // namespace banyan::active
