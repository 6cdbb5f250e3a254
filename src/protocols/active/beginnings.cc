#include "protocols/active/beginnings.h"

#include "data/values/hash_value.h"
#include "protocols/active/expiry.h"

namespace banyan::active {

bool may_create(const commands::CommandSpec& spec) {
  constexpr Bytes kReplacing = " getset mset msetex msetnx psetex set setex setnx ";
  return (has(spec.flags, commands::Flag::deny_oom) || spec.name == "smove") &&
         has(spec.flags, commands::Flag::write) &&
         !kReplacing.contains(" " + std::string(spec.name) + " ");
}

// A command with two keys moves elements to the second one.
Beginning beginning_of(commands::Call& call) {
  if (call.keys.empty()) return Beginning::none;
  const store::Entry* const entry = call.db.peek(call.keys.back());
  if (entry == nullptr) return Beginning::key;
  if (entry->type() != values::Type::hash || !call.spec.name.starts_with("hincrby"))
    return Beginning::none;
  values::HashRoom room;
  const auto field = values::HashView(entry->body()).find(call.arg(2), room);
  return !field || has_passed(field->expiry, call.now()) ? Beginning::field : Beginning::none;
}

void mark_beginning(commands::Call& call, Beginning beginning) {
  commands::Effects& effects = call.effects();
  if (effects.verbatim()) {
    if (effects.dirty() == 0) return;
    const std::string name = marked_name(call.words[0], beginning);
    thread_local Command words;
    words.assign(call.words.begin(), call.words.end());
    words[0] = name;
    return effects.instead(words);
  }
  std::string logged(effects.encoded());
  effects.take_back();
  logged.erase(0, effects.encoded().size());
  Writes writes(logged, 0, 0);
  while (const Write* const write = writes.next()) {
    const std::size_t word = write->keys().first;
    if (word == 0 || write->words[word] != call.keys.back().text) continue;
    const Bytes name = write->words[0];
    std::ranges::copy(marked_name(name, beginning), logged.begin() + (name.data() - logged.data()));
    break;
  }
  effects.instead_encoded(logged);
}

}  // namespace banyan::active
