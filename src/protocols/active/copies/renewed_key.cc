#include "protocols/active/copies/renewed_key.h"

#include <set>

#include "protocols/active/expiry.h"

namespace banyan::active {

namespace {

using Step = ReplayedKey::Step;

bool have_deleted(const ReplayedKey& key) {
  return (key.has_trimmed_rival && key.their_times({}).is_deleted) ||
         std::ranges::any_of(key.theirs, [](const Step& step) {
           const Edit edit = step.edit();
           // The whole value of a replay has the time of an earlier write, and only repeats data.
           const bool repeats = edit.whole != 0 && step.origin.writer == step.dot.writer &&
                                step.origin.time != step.dot.time;
           return edit.removes_key() && edit.is_by_client() && !repeats;
         });
}

// Returns true if the first of our writes went to data that both sides had.
bool begins_with_shared(const ReplayedKey& key) {
  return !key.ours.empty() && !std::ranges::min(key.ours, {}, &Step::dot).edit().begins_key;
}

// Returns true if the last write that replaced their value was a replay, which writes it whole.
bool stems_from_whole(const ReplayedKey& key) {
  const Step* last = nullptr;
  for (const Step& step : key.theirs)
    if (step.edit().removes_key() && (last == nullptr || step.dot > last->dot)) last = &step;
  return last != nullptr && last->edit().whole != 0;
}

bool has_begun_anew(const ReplayedKey& key) { return key.their_times(Traces::kBeginning).put != 0; }

}  // namespace

bool is_expiry_of_key(const Step& step) {
  const Edit edit = step.edit();
  return edit.removes_key() && edit.expired_at;
}

bool ends_by_our_deadline(const ReplayedKey& key, const store::Entry* entry) {
  const auto has_deadline = [](const Step& step) { return step.edit().deadline.has_value(); };
  if (entry == nullptr || !key.is_contested() || key.is_foreign || key.has_trimmed_rival ||
      key.has_concurrent_limit || has_begun_anew(key) ||
      std::ranges::any_of(key.theirs, has_deadline))
    return false;
  bool is_shared = true, is_deleted = false;
  std::optional<UnixMs> ours;
  for (const Step& step : key.ours) {
    const Edit edit = step.edit();
    if (edit.removes_key() && edit.expired_at)
      return is_deleted || (is_shared && edit.expired_at == ours);
    is_deleted = is_deleted || (edit.removes_key() && edit.is_by_client());
    is_shared = is_shared && !edit.begins_key;
    if (edit.deadline) ours = edit.deadline;
  }
  return false;
}

void drop_outlived_expiries(ReplayedKey& key, const store::Entry* entry, UnixMs now) {
  // If both sides have begun the key, and ours has ended, their lifetime must not save our data.
  if (has_begun_anew(key) && (!key.exists || has_passed(key.deadline, now)))
    for (auto step = key.ours.end(); step != key.ours.begin() && !step[-1].edit().removes_key();)
      if ((--step)->edit().begins_key) step = key.ours.erase(step, key.ours.end());
  if (entry == nullptr || entry->is_expired(now) ||
      (key.their_time == 0 && key.untraced_until == 0) || has_begun_anew(key) || have_deleted(key))
    return;
  std::erase_if(key.ours, [&](const Step& step) {
    return is_expiry_of_key(step) &&
           (!entry->has_expiry() || entry->expiry() > *step.edit().expired_at);
  });
}

void drop_expired_fields(ReplayedKey& key, const store::Entry* entry, UnixMs now) {
  if (entry == nullptr || type_of(*entry) != Type::hash || key.their_time == 0) return;
  struct Life {
    std::optional<Dot> begun;
    Dot ended{};
    UnixMs deadline = kNoExpiry;
  };
  std::map<Bytes, Life> lives;
  std::ranges::stable_sort(key.ours, {}, &Step::dot);
  for (const Step& step : key.ours) {
    const Edit edit = step.edit();
    if (edit.type != Type::hash || edit.removes_key()) continue;
    for (const Edit::Cell& cell : edit.cells) {
      Life& life = lives[cell.name];
      if (edit.begins_cells && !life.begun) life.begun = step.dot;
      if (edit.expired_at) life.ended = step.dot;
      if (edit.action != Edit::Action::change || edit.change == Change::field_deadline)
        life.deadline = edit.action == Edit::Action::change ? edit.field_deadline() : kNoExpiry;
    }
  }
  std::erase_if(key.ours, [&](const Step& step) {
    const Edit edit = step.edit();
    if (edit.type != Type::hash || edit.removes_key() || edit.cells.size() != 1) return false;
    const Life& life = lives[edit.cells[0].name];
    const Traces::Times theirs = key.their_times(edit.cells[0].name);
    return life.begun && step.dot >= *life.begun &&
           (step.dot <= life.ended || has_passed(life.deadline, now)) &&
           (theirs.put != 0 || theirs.change != 0);
  });
}

bool is_outlived(const Edit& field_deadline, Bytes field, const ReplayedKey& key,
                 const store::Entry* entry) {
  const UnixMs ours = field_deadline.field_deadline();
  const std::optional<UnixMs> theirs = Lifetime{field_deadline.key, field}.deadline_in(entry);
  const Traces::Times changed = key.their_times(field);
  if (!theirs || ours == kNoExpiry || (changed.put == 0 && changed.change == 0)) return false;
  if (*theirs != kNoExpiry) return *theirs > ours;
  return has_passed(ours, Dot{.time = changed.put}) ||
         std::ranges::any_of(key.theirs, [](const Step& step) {
           return step.edit().change == Change::field_deadline;
         });
}

// An expiry leaves no trace. It shows in a key that is missing although they have not deleted it,
// or that they have created again.
std::optional<Step> find_lost_renewal(const ReplayedKey& key, const store::Entry* entry,
                                      UnixMs now) {
  if (!key.exists || has_passed(key.deadline, now) || key.ours.empty() || have_deleted(key))
    return std::nullopt;
  if (key.is_revived) return std::ranges::max(key.ours, {}, &Step::dot);
  std::optional<Step> renewal;
  for (const Step& step : key.ours) {
    const Edit edit = step.edit();
    if (edit.removes_key()) return std::nullopt;
    if (edit.action == Edit::Action::deadline) renewal = step;
  }
  if (!renewal || !begins_with_shared(key)) return std::nullopt;
  // A third site may have brought the key back. Its value must not run on ours as further writes.
  if (entry != nullptr && stems_from_whole(key)) return std::nullopt;
  const bool is_dropped =
      std::ranges::any_of(key.theirs, is_expiry_of_key) ||
      (key.untraced_until == 0 &&
       (entry == nullptr ? key.their_time == 0 || key.has_trimmed_rival : has_begun_anew(key)));
  return is_dropped ? renewal : std::nullopt;
}

bool may_await_revival(const ReplayedKey& key, UnixMs now) {
  return key.deadline > now && has_begun_anew(key) && begins_with_shared(key) && !have_deleted(key);
}

std::vector<Step> their_other_writes(const ReplayedKey& key) {
  const auto end_of = [](const Edit& edit) {
    const UnixMs deadline = edit.expired_at.value_or(edit.field_deadline());
    return deadline == kNoExpiry ? INT64_MAX : deadline;
  };
  std::map<Bytes, UnixMs> renewed;
  for (const Step& step : key.ours)
    if (const Edit edit = step.edit(); edit.change == Change::field_deadline)
      for (const Edit::Cell& cell : edit.cells) renewed[cell.name] = end_of(edit);
  std::vector<Step> steps = key.theirs;
  std::erase_if(steps, [&](const Step& step) {
    const Edit edit = step.edit();
    if (edit.removes_key() || edit.action == Edit::Action::deadline) return true;
    const auto is_outlived = [&](const Edit::Cell& cell) {
      return renewed[cell.name] > end_of(edit);
    };
    return (edit.expired_at || edit.change == Change::field_deadline) &&
           std::ranges::all_of(edit.cells, is_outlived);
  });
  std::ranges::stable_sort(steps, {}, &Step::dot);
  return steps;
}

LostFields find_lost_fields(const ReplayedKey& key, const store::Entry* entry, UnixMs now) {
  std::set<Bytes> renewed, expired;
  for (const Step& step : key.ours)
    if (const Edit edit = step.edit(); edit.change == Change::field_deadline)
      for (const Edit::Cell& cell : edit.cells) renewed.insert(cell.name);
  if (renewed.empty() || !key.exists || have_deleted(key)) return {};
  for (const Step& step : key.theirs) {
    const Edit edit = step.edit();
    if (edit.action != Edit::Action::remove && edit.action != Edit::Action::put) continue;
    for (const Edit::Cell& cell : edit.cells)
      edit.expired_at ? void(expired.insert(cell.name)) : void(renewed.erase(cell.name));
  }
  // A field that we have put needs nothing that they had.
  for (const Step& step : key.ours)
    if (const Edit edit = step.edit(); edit.begins_cells)
      for (const Edit::Cell& cell : edit.cells) renewed.erase(cell.name);
  LostFields lost;
  for (const Write& write : Writes(key.value)) {
    const Edit edit = read_edit(write, 1);
    for (const Edit::Cell& cell : edit.type == Type::hash ? edit.cells : decltype(edit.cells)()) {
      if (!renewed.contains(cell.name)) continue;
      if (Lifetime{edit.key, cell.name}.deadline_in(entry)) {
        // If their writes have left the journal, an expiry may have been among them.
        lost.has_conflict = lost.has_conflict || expired.contains(cell.name) ||
                            (key.has_trimmed_rival && key.their_times(cell.name).change != 0);
        continue;
      }
      // They have no record that tells an expiry from a deletion.
      if (key.untraced_until != 0) {
        lost.has_conflict = true;
        continue;
      }
      const Command words =
          edit.action == Edit::Action::put         ? put_command(Type::hash, edit.key, cell)
          : has_passed(edit.field_deadline(), now) ? remove_command(Type::hash, edit.key, cell.name)
                                                   : write.words;
      lost.commands.emplace_back(words.begin(), words.end());
    }
  }
  return lost;
}

}  // namespace banyan::active
