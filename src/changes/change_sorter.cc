#include "changes/change_sorter.h"

#include <algorithm>

#include "base/number.h"
#include "changes/client_forms.h"
#include "protocols/quorum/lineage.h"
#include "resp/index_writes.h"
#include "topology/slot_map.h"

namespace banyan::changes {

ChangeSorter::Loss ChangeSorter::take(const Change& change, bool was_sent, bool is_echo) {
  passed_.clear();
  narrowed_.clear();
  Loss loss;
  for (const Command& command : change.commands) {
    // An index that is created and then dropped would go to and fro for ever.
    if (is_echo && !resp::index_command_of(command.words).empty()) continue;
    use_.analyse(command);
    if (use_.changed.empty()) {
      const Loss more = take_keyless(command, was_sent);
      if (more == Loss{}) continue;
      loss = {loss.has_deleted || more.has_deleted, loss.needs_snapshot || more.needs_snapshot,
              loss == Loss{} ? more.database : std::nullopt};
    } else {
      take_keyed(command, change.offset, was_sent);
    }
  }
  if (gives_values_) {
    for (const Command& command : passed_)
      output_.add(shard_, {.commands = {&command, 1}, .offset = change.offset});
  } else if (!passed_.empty()) {
    output_.add(shard_, {passed_, change.offset, change.is_transaction});
  }
  return loss;
}

void ChangeSorter::set_history(Bytes replid) {
  rereads_documents_ = output_.is_server() && !quorum::Lineage::of(replid).is_marked &&
                       quorum::epoch_of(replid) == 0;
}

KeyAction ChangeSorter::action_for(const KeyView& key, std::int64_t offset) const {
  if (!filter_.wants_key(key)) return KeyAction::ignore;
  if (tenure_ == nullptr) return KeyAction::apply;
  return tenure_->action_for(topology::slot_of(key.key, tenure_->size()), offset);
}

ChangeSorter::Loss ChangeSorter::take_keyless(const Command& command, bool was_sent) {
  const Bytes name = use_.name;
  // Sentinels discover each other through this channel, so it must not reach a target server.
  if (name == "publish" && command.words[1] == "__sentinel__:hello" && output_.is_server())
    return {};
  if (shares_target_) {
    const bool flushes =
        name == "flushall" || (name == "flushdb" && filter_.wants_database(command.database));
    return {.needs_snapshot = flushes || name == "swapdb"};
  }
  if (name == "swapdb") {
    const std::int64_t first = parse_int(command.words[1]).value_or(0);
    const std::int64_t second = parse_int(command.words[2]).value_or(0);
    const int wanted = static_cast<int>(filter_.wants_database(first)) +
                       static_cast<int>(filter_.wants_database(second));
    if (wanted == 0) return {};
    if (wanted == 1) return {true, true, filter_.wants_database(first) ? first : second};
    if (gives_values_ || tenure_ != nullptr) return {true, true};
    unsure_.on_swapped(first, second);
  } else if (name != "flushall" && !filter_.wants_database(command.database)) {
    return {};
  }
  // A flush cannot be passed on if the target holds other keys too. A server may have keys outside
  // the filter and keys of other shards, and a consumer of all shards has the latter.
  const bool is_filtered =
      !filter_.keys.empty() || (name == "flushall" && !filter_.databases.empty());
  const bool has_others = output_.is_server() ? is_filtered || tenure_ != nullptr : !shard_.empty();
  if (name == "flushall" && has_others) return {.has_deleted = true};
  if (name == "flushdb" && has_others) return {.has_deleted = true, .database = command.database};
  if (!was_sent) passed_.push_back(command);
  return {};
}

void ChangeSorter::take_keyed(const Command& command, std::int64_t offset, bool was_sent) {
  applied_.clear();
  std::size_t applied = 0;
  for (const KeyView& key : use_.changed) {
    KeyAction action = action_for(key, offset);
    if (action == KeyAction::apply && (gives_values_ || was_sent)) action = KeyAction::read;
    if (action == KeyAction::read) unsure_.add(key, gives_values_ ? offset : 0);
    if (action == KeyAction::apply && compares_changes_ && !use_.inputs.empty())
      unsure_.compare(key);
    if (action == KeyAction::apply && rereads_documents_ && use_.name.starts_with("json."))
      unsure_.add(key);
    applied_.push_back(action == KeyAction::apply);
    applied += applied_.back() ? 1U : 0U;
  }
  if (applied == 0) return;
  const auto is_missing = [&](const KeyView& key) {
    return action_for(key, offset) != KeyAction::apply;
  };
  if (unsure_.strays().may_have_any() && builds_on_stray()) [[unlikely]]
    for (std::size_t i = 0; i < applied_.size(); ++i) {
      if (!applied_[i]) continue;
      unsure_.add(use_.changed[i]);
      unsure_.strays().on_copied(use_.changed[i]);
    }
  const bool is_own_input = use_.changed.size() == 1 && use_.inputs == use_.changed;
  // Each document of JSON.MSET depends only on its own previous value.
  const bool needs_others = !is_own_input && use_.name != "json.mset";
  const bool lacks_input = use_.reads_by_pattern
                               ? !filter_.keys.empty() || !unsure_.is_empty() ||
                                     std::ranges::any_of(use_.inputs, is_missing)
                               : needs_others && std::ranges::any_of(use_.inputs, is_missing);
  // A consumer of JSON lines can ignore keys that it does not want, but not keys of another shard.
  const bool is_too_wide = applied < applied_.size() && (output_.is_server() || tenure_ != nullptr);
  auto narrowed =
      is_too_wide && !lacks_input ? narrowed_form(command.words, use_, applied_) : std::nullopt;
  if (narrowed) {
    passed_.push_back({command.database, narrowed_.emplace_back(*std::move(narrowed))});
    return;
  }
  if (!is_too_wide && !(lacks_input && output_.is_server())) passed_.push_back(command);
  if (!is_too_wide && !lacks_input) return is_own_input ? void() : mark_derived_keys_unsure();
  for (std::size_t i = 0; i < applied_.size(); ++i)
    if (applied_[i]) unsure_.add(use_.changed[i]);
}

// Commands such as SETNX, COPY and RENAMENX also depend on the absence of a key that they write.
bool ChangeSorter::builds_on_stray() const {
  constexpr Bytes kUnconditional[] = {"set", "setex", "psetex", "mset", "del", "unlink"};
  if (use_.inputs.empty() && std::ranges::count(kUnconditional, use_.name) != 0) return false;
  const auto is_stray = [this](const KeyView& key) { return unsure_.strays().may_contain(key); };
  return use_.reads_by_pattern || std::ranges::any_of(use_.inputs, is_stray) ||
         std::ranges::any_of(use_.changed, is_stray);
}

void ChangeSorter::mark_derived_keys_unsure() {
  if (unsure_.is_empty()) return;
  const auto cause =
      std::ranges::find_if(use_.inputs, [&](const KeyView& key) { return unsure_.contains(key); });
  for (std::size_t i = 0; cause != use_.inputs.end() && i < applied_.size(); ++i)
    if (applied_[i]) unsure_.add_derived(use_.changed[i], *cause);
}

}  // namespace banyan::changes
