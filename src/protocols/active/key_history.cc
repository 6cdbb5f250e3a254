// How a KeyHistory takes writes. key_outcome.cc applies the result to the keyspace.
#include "protocols/active/key_history.h"

namespace banyan::active {

void KeyHistory::take(const Write& write, const Edit& edit, const Author& by, bool is_shown,
                      Findings& found) {
  is_shown_ = is_shown;
  is_new_to_list_ = list_ != nullptr && list_->begin(by, is_shown);
  if (const Beginning ended = edit.is_addition ? ended_by(write) : Beginning::none;
      ended != Beginning::none && !edit.replaces)
    end_earlier_life(ended, edit, by, found);
  is_by_client_ = edit.is_by_client();
  if (by.site == site_ && edit.expired_at) has_own_expiry_ = true;
  if (by.site == site_ && is_by_client_) has_own_client_ = true;
  if (edit.removes_key()) remove_key(edit, by, found);
  // A whole key in a replay repeats data that other sites have held, so it can renew them.
  if (edit.begins_key && (write.origin.time == 0 || write.origin.writer != 0)) renewals_.begin(by);
  if (edit.begins_key && !edit.replaces) begin_key(by);
  const std::vector<Dot> beaten = beaten_by(edit, by);
  const bool is_void = !beaten.empty();
  if (edit.deadline) {
    std::erase_if(deadlines_, [&](const Deadline& each) { return by.has_seen(each.dot); });
    if (!is_void || edit.is_revival)
      deadlines_.push_back({by.dot, *edit.deadline, outlive(beginnings_, by, *edit.deadline)});
    renewals_.set_deadline(by, *edit.deadline);
    has_new_deadline_ = has_new_deadline_ || !is_shown;
  }
  if (edit.action == Edit::Action::remove_key ||
      (edit.action == Edit::Action::deadline && !edit.is_revival))
    return;
  if (edit.is_addition) {
    added_[static_cast<std::size_t>(edit.type)].add(by.dot);
    client_puts_.erase(client_puts_.begin(), client_puts_.lower_bound({edit.type, {}}));
    if (list_ != nullptr && edit.type > Type::list)
      typed_[{edit.type, {by.dot.writer, by.dot.position}}] = by.dot;
    if (by.site == site_) own_additions_.add(by.dot);
    if (edit.type > Type::list && is_new_to_list_) list_->remove_lapsed(by);
    const Seen& pushes = added_[static_cast<std::size_t>(Type::list)];
    if (edit.type > Type::list && is_new_to_list_ && !by.has_seen(pushes) &&
        std::exchange(made_void_[by.dot.writer], pushes) != pushes)
      list_->remove_unseen(by);
  }
  const bool is_gone = is_shown && edit.type < shown_type_;
  const bool applies = !is_void && !is_gone && take_type(edit, by, found);
  if (is_void && type_ != edit.type)
    report_conflict(Conflict::Kind::type, edit.cells[0], by.site, found);
  // Even a void addition makes the concurrent additions of a lower type void.
  if (is_void && !is_gone && edit.is_addition && type_ && *type_ < edit.type)
    (void)take_type(edit, by, found);
  // The list history must know every element that the authors saw, so it also takes void writes.
  if (edit.is_revival) {
    take_revival(write, edit, by, applies);
  } else if (edit.action == Edit::Action::list) {
    if (write.name == short_name("lset")) replacements_[by.dot] = write.words[3];
    if (is_new_to_list_ && list_->take(write, by, beaten) > 0)
      report_conflict(Conflict::Kind::pop, {}, by.site, found);
  } else if (applies && edit.type == Type::stream) {
    stream_cells_ += std::max<std::size_t>(edit.cells.size(), 1);
    if (stream_ == nullptr) stream_ = std::make_unique<StreamHistory>();
    if (const auto lost = stream_->take(write, edit, by, by.has_seen(removals_), is_shown))
      report_conflict(Conflict::Kind::value, {lost->cell, lost->lost}, lost->site, found);
  } else if (applies) {
    for (const Edit::Cell& cell : edit.cells) take_cell(write, edit, cell, by, found);
  } else if (edit.action == Edit::Action::remove && edit.is_by_client()) {
    for (const Edit::Cell& cell : edit.cells) client_removes_[{edit.type, cell.name}].add(by.dot);
  }
}

// The figures include the nodes of the containers, and err on the high side.
std::size_t KeyHistory::memory_bytes() const {
  return cells_.size() * (sizeof(Cell) + (type_ == Type::hash ? 800 : 400)) +
         additions_.size() * 320 + lapses_ * 160 + stream_cells_ * 400 +
         (stream_ != nullptr ? 2048 : 0) + paths_.memory_bytes() +
         (typed_.size() + items_.size() + 2 * ranges_.size() + revived_.size() +
          replacements_.size() + client_puts_.size() + client_removes_.size()) *
             100;
}

// ---- The whole key.

void KeyHistory::remove_key(const Edit& edit, const Author& by, Findings& found) {
  const auto is_seen = [&](const Dot& dot) { return by.has_seen(dot); };
  removals_.add(by.dot);
  renewals_.remove_if(is_seen);
  end_revivals(edit, by, found);
  // A revival of the key that survives has told the history all that the keyspace has.
  if (!is_shown_ && std::ranges::none_of(revivals_, &Standing::is_of_key) &&
      !std::exchange(knows_all_, true))
    is_removed_ = true;
  has_new_deadline_ = has_new_deadline_ || !is_shown_;
  std::erase_if(deadlines_, [&](const Deadline& each) { return is_seen(each.dot); });
  if (is_new_to_list_ && edit.is_by_client()) list_->remove_lapsed(by);
  if (is_new_to_list_) list_->remove_seen(by, edit.expired_at.has_value());
  const Seen beaten = edit.whole != 0 ? take_whole(edit, by) : Seen();
  const auto is_removed = [&](const Dot& dot) { return is_seen(dot) || beaten.has(dot); };
  for (auto addition = additions_.begin(); addition != additions_.end();) {
    const auto [key, dot] = *addition;
    if (!is_removed(dot)) {
      addition = additions_.upper_bound({{dot.writer, UINT64_MAX}, {}});
      continue;
    }
    additions_.erase(addition);
    remove_from(key.second, is_removed);
    touch(key.second);
    addition = additions_.upper_bound(key);
  }
  // Repairs that are concurrent with the removal are void.
  for (const Bytes name : std::exchange(repaired_, {})) {
    cells_[name].repaired = {};
    touch(name);
  }
  if (stream_ == nullptr) return;
  stream_->remove(Removed::by(by), is_shown_);
  stream_->remove({beaten}, is_shown_);
}

// A whole value beats the earlier ones that are concurrent with it, and so all that they have
// replaced. Those before the previous one of the same writer are beaten already.
Seen KeyHistory::take_whole(const Edit& edit, const Author& by) {
  std::vector<Whole>& own = wholes_[by.dot.writer];
  const auto is_settled = [&](const Whole& each) {
    return by.has_seen(each.removal) || (!own.empty() && each.removal < own.back().removal);
  };
  Seen beaten;
  for (const auto& [writer, wholes] : wholes_)
    for (auto each = std::ranges::partition_point(wholes, is_settled);
         each != wholes.end() && each->removal < by.dot; ++each) {
      beaten.add(each->end);
      if (is_new_to_list_) list_->remove_unseen(by, each->removal, each->end);
    }
  own.push_back({by.dot, {by.dot.time, by.dot.writer, by.dot.position + edit.whole}});
  ++lapses_;
  return beaten;
}

// Returns the concurrent writes that make this one void. Only the first of each writer is included.
std::vector<Dot> KeyHistory::beaten_by(const Edit& edit, const Author& by) const {
  std::vector<Dot> dots;
  if (const auto own = wholes_.find(by.dot.writer);
      own != wholes_.end() && by.dot.position > own->second.back().removal.position &&
      by.dot.position <= own->second.back().end.position && edit.action != Edit::Action::deadline)
    for (const auto& [writer, wholes] : wholes_)
      if (const auto later =
              std::ranges::upper_bound(wholes, own->second.back().removal, {}, &Whole::removal);
          later != wholes.end())
        dots.push_back(later->removal);
  if (!edit.is_addition && edit.change != Change::field_deadline) return dots;
  for (std::size_t type = static_cast<std::size_t>(edit.type) + 1; type < kTypes; ++type)
    for (const Dot& last : added_[type].dots()) {
      if (by.has_seen(last)) continue;
      auto first = typed_.upper_bound({Type(type), {last.writer, by.had->of(last.writer)}});
      // Skips the additions below the floor, which count as seen.
      while (edit.type == Type::list && by.has_seen(first->second)) ++first;
      dots.push_back(edit.type == Type::list ? first->second : last);
    }
  return dots;
}

bool KeyHistory::has_content() const {
  return std::ranges::any_of(cells_, [](const auto& cell) { return !cell.second.is_empty(); }) ||
         (list_ != nullptr && list_->has_new_elements()) ||
         (stream_ != nullptr && stream_->exists());
}

// Returns false if the write concerns a type that the key no longer has.
bool KeyHistory::take_type(const Edit& edit, const Author& by, Findings& found) {
  if (!type_) type_ = edit.type;
  if (!edit.is_addition) return type_ == edit.type;
  if (type_ != edit.type) {
    const bool is_lost = has_content() || !by.has_seen(added_[static_cast<std::size_t>(*type_)]);
    if (is_lost) report_conflict(Conflict::Kind::type, {}, type_site_, found);
    cells_.clear();
    additions_.clear();
    repaired_.clear();
    revivals_.clear();
    revived_.clear();
    touched_.clear();
    stream_.reset();
    is_removed_ = is_removed_ || !is_shown_;
    has_new_deadline_ = has_new_deadline_ || !is_shown_;
  }
  type_ = edit.type;
  type_site_ = by.site;
  return true;
}

// ---- Cells.

void KeyHistory::Cell::count(const Changed& change, int times) {
  counts[static_cast<std::size_t>(change.kind)] += static_cast<std::size_t>(times);
  if (change.kind == Change::sum) sum += change.amount * times;
  if (change.kind == Change::real_sum) real_sum += change.amount * times;
  if (count(Change::real_sum) == 0) real_sum = 0;
}

void KeyHistory::touch(Bytes cell) {
  if (!is_shown_) touched_.insert(cell);
}

// If `is_removed` is true for a write, it must also be true for the earlier writes of that writer.
void KeyHistory::remove_from(Bytes name, const IsRemoved& is_removed) {
  Cell& cell = cells_[name];
  for (const Value& value : cell.values)
    if (is_removed(value.dot)) additions_.erase({{value.dot.writer, value.dot.position}, name});
  std::erase_if(cell.values, [&](const Value& value) { return is_removed(value.dot); });
  std::erase_if(cell.deadlines, [&](const Changed& each) { return is_removed(each.dot); });
  cell.renewals.remove_if(is_removed);
  for (auto each = cell.changes.begin(); each != cell.changes.end();) {
    const Changed& change = each->second;
    if (!is_removed(change.dot)) {
      each = cell.changes.upper_bound({change.dot.writer, UINT64_MAX});
      continue;
    }
    cell.count(change, -1);
    additions_.erase({each->first, name});
    if (!is_by_client_ && change.kind != Change::field_deadline)
      lapses_ += cell.lapsed.insert(*each).second ? 1 : 0;
    each = cell.changes.erase(each);
  }
}

void KeyHistory::take_cell(const Write& write, const Edit& edit, const Edit::Cell& given,
                           const Author& by, Findings& found) {
  if (edit.action == Edit::Action::change) return take_change(write, edit, given.name, by, found);
  Cell& cell = cells_[given.name];
  if (edit.action == Edit::Action::repair) {
    if (!by.has_seen(cell.resets) || !by.has_seen(removals_) || by.dot < cell.repaired) return;
    if (std::ranges::any_of(cell.revivals, [&](auto& each) { return !by.has_seen(each.by.dot); }))
      return;
    cell.repaired = by.dot;
    repaired_.insert(given.name);
    if (!is_shown_) steps_.push_back({write.raw, given.name, by});
    return;
  }
  remove_from(given.name, [&](const Dot& dot) { return by.has_seen(dot); });
  end_revivals(given, edit, by, found);
  if (edit.begins_cells && edit.type == Type::hash) begin_field(given.name, by);
  cell.resets.add(by.dot);
  cell.repaired = {};
  touch(given.name);
  if (edit.action != Edit::Action::put) return;
  const Value value{by.dot, given.value, by.site};
  for (const Value& other : cell.values) {
    const Value& lost = other.dot < value.dot ? other : value;
    if (other.text != value.text)
      report_conflict(Conflict::Kind::value, {given.name, lost.text}, lost.site, found);
  }
  cell.values.push_back(value);
  additions_[{{by.dot.writer, by.dot.position}, given.name}] = by.dot;
}

void KeyHistory::take_change(const Write& write, const Edit& edit, Bytes name, const Author& by,
                             Findings& found) {
  Cell& cell = cells_[name];
  if (edit.change == Change::field_deadline &&
      outlive(cell.beginnings, by, edit.field_deadline())) {
    std::erase_if(cell.deadlines, [&](const Changed& each) { return by.has_seen(each.dot); });
    return touch(name);
  }
  if (edit.type == Type::filter && needs_home(write) &&
      !(by.has_seen(cell.changed[edit.change]) && by.has_seen(cell.resets) &&
        by.has_seen(client_removals_)))
    report_conflict(Conflict::Kind::uncertain, {name, write.words[0]}, by.site, found);
  const bool commutes =
      edit.change == Change::sum || edit.change == Change::bit || edit.change == Change::items ||
      (edit.change == Change::range && ranges_.take(write, by)) ||
      (edit.change == Change::path &&
       paths_.take(write, by, by.has_seen(cell.repaired) && cell.revivals.empty()));
  if (std::ranges::any_of(cell.changed, [&](const auto& kind) {
        return !(commutes && kind.first == edit.change) && !by.has_seen(kind.second);
      }))
    found.repairs.emplace_back(name);
  cell.changed[edit.change].add(by.dot);
  // A write may name a field twice.
  const Order order{by.dot.writer, by.dot.position};
  const Changed change{by.dot, write.raw, edit.change, edit.amount};
  if (!cell.changes.insert({order, change}).second) return;
  cell.count(change, 1);
  additions_[{order, name}] = by.dot;
  if (edit.begins_cells && edit.type == Type::hash) begin_field(name, by);
  if (edit.change == Change::items) items_.take(write);
  if (edit.change == Change::bit) {
    Dot& latest = cell.bits[write.words[2]];
    const auto kept = cell.changes.find({latest.writer, latest.position});
    if (latest > by.dot && kept != cell.changes.end()) return;
    latest = by.dot;
  }
  const bool is_deadline = edit.change == Change::field_deadline;
  if (is_deadline) {
    std::erase_if(cell.deadlines, [&](const Changed& each) { return by.has_seen(each.dot); });
    cell.deadlines.push_back(change);
    cell.renewals.set_deadline(by, edit.field_deadline());
  }
  if (!is_shown_)
    steps_.push_back(
        {is_deadline ? cell.longest_deadline() : write.raw, name, std::nullopt, by.dot});
}

void KeyHistory::report_conflict(Conflict::Kind kind, const Edit::Cell& cell, Bytes site,
                                 Findings& found) const {
  if (!is_shown_) found.conflicts.emplace_back(kind, database_, key_, cell, site);
}

}  // namespace banyan::active
