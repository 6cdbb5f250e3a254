// How a KeyHistory takes beginnings, renewals and revivals (expiry.h).
#include "protocols/active/key_history.h"

namespace banyan::active {

// ---- Beginnings.

bool KeyHistory::outlive(const Seen& beginnings, const Author& by, UnixMs deadline) {
  return std::ranges::any_of(beginnings.dots(), [&](const Dot& each) {
    return !by.has_seen(each) && has_passed(deadline, each);
  });
}

void KeyHistory::end_earlier_life(Beginning ended, const Edit& edit, const Author& by,
                                  Findings& found) {
  is_by_client_ = false;
  Edit expiry{.action = Edit::Action::remove_key, .type = Type::hash, .is_expiry = true};
  if (ended == Beginning::key) return remove_key(expiry, by, found);
  if (type_.value_or(Type::hash) != Type::hash) return;
  type_ = Type::hash;
  expiry.action = Edit::Action::remove;
  take_cell({}, expiry, edit.cells[0], by, found);
}

// This is not for a value that replaces the key, whose own deadline competes with the others.
void KeyHistory::begin_key(const Author& by) {
  beginnings_.add(by.dot);
  for (Deadline& each : deadlines_) {
    if (by.has_seen(each.dot) || !has_passed(each.at, by.dot)) continue;
    each.is_outlived = true;
    has_new_deadline_ = has_new_deadline_ || !is_shown_;
  }
}

void KeyHistory::begin_field(Bytes name, const Author& by) {
  Cell& cell = cells_[name];
  cell.renewals.begin(by);
  cell.beginnings.add(by.dot);
  if (!cell.revivals.empty()) touch(name);
  if (cell.count(Change::field_deadline) == 0) return;
  const Time now_ms = by.dot.time / kTimePerMs;
  const auto is_outlived = [&](const Changed& each) {
    return each.kind == Change::field_deadline && !by.has_seen(each.dot) &&
           each.amount < static_cast<long double>(now_ms);
  };
  std::erase_if(cell.deadlines, is_outlived);
  std::erase_if(cell.changes, [&](const auto& each) {
    if (!is_outlived(each.second)) return false;
    cell.count(each.second, -1);
    additions_.erase({each.first, name});
    return touch(name), true;
  });
}

// ---- Renewals.

void Renewals::begin(const Author& by) {
  remove_if([&](const Dot& dot) { return by.has_seen(dot); });
  beginnings_.push_back(by.dot);
}

void Renewals::remove_if(const std::function<bool(const Dot&)>& is_removed) {
  std::erase_if(beginnings_, is_removed);
  std::erase_if(renewals_, [&](const Renewal& each) { return is_removed(each.by.dot); });
}

void Renewals::Renewal::add(const Origin& origin) {
  const auto known = std::ranges::find(origins, origin.beginning.writer,
                                       [](const Origin& each) { return each.beginning.writer; });
  if (known == origins.end())
    origins.push_back(origin);
  else if (std::tie(origin.beginning, origin.renewed) < std::tie(known->beginning, known->renewed))
    *known = origin;
}

void Renewals::set_deadline(const Author& by, UnixMs deadline) {
  Renewal renewal{by, deadline};
  std::erase_if(renewals_, [&](const Renewal& earlier) {
    if (!by.has_seen(earlier.by.dot)) return false;
    if (!has_passed(earlier.deadline, by.dot))
      for (const Origin& origin : earlier.origins) renewal.add(origin);
    return true;
  });
  for (const Dot& beginning : beginnings_)
    if (by.has_seen(beginning)) renewal.add({beginning, by.dot});
  if (renewal.origins.empty()) renewal.add({{}, by.dot});
  renewals_.push_back(std::move(renewal));
}

// If the data have several origins, those that the expiry removes may have arrived only after their
// deadline, and have been renewed by accident with the others. Only then do the clocks decide. Data
// that this site has begun were merged in time, or it would have ended them.
bool Renewals::outlive(const Author& by, UnixMs deadline, UnixMs now, const Seen& own) const {
  const bool holds_own = std::ranges::any_of(
      beginnings_, [&](const Dot& dot) { return own.of(dot.writer) != 0 && had_seen(by, dot); });
  const auto is_seen = [&](const Origin& origin) { return had_seen(by, origin.beginning); };
  const auto is_in_time = [&](const Origin& origin) {
    return is_seen(origin) && !has_passed(deadline, origin.renewed);
  };
  return std::ranges::any_of(renewals_, [&](const Renewal& each) {
    return !had_seen(by, each.by.dot) && !had_seen(each.by, by.dot) &&
           !has_passed(each.deadline, now) &&
           (each.deadline == kNoExpiry || each.deadline > deadline) &&
           (holds_own || std::ranges::all_of(each.origins, is_seen) ||
            std::ranges::any_of(each.origins, is_in_time));
  });
}

// ---- Revivals.

// A hash may have expired field by field.
bool KeyHistory::is_renewed(const Edit& expiry, const Author& by, UnixMs now) const {
  const UnixMs deadline = expiry.expired_at.value_or(kNoExpiry);
  const auto outlives = [&](const auto& cell) {
    return cell.second.renewals.outlive(by, deadline, now, own_additions_);
  };
  if (expiry.removes_key())
    return renewals_.outlive(by, deadline, now, own_additions_) ||
           (type_ == Type::hash && !is_revived_behind(by) && std::ranges::any_of(cells_, outlives));
  const auto cell = cells_.find(expiry.cells[0].name);
  return cell != cells_.end() && outlives(*cell);
}

bool KeyHistory::is_revived_behind(const Author& by) const {
  return std::ranges::any_of(
      revivals_, [&](const Standing& each) { return each.is_of_key && !by.has_seen(each.last); });
}

// A site that has applied an expiry, and has not got the data back yet, may hold only what was
// written afterwards. It can still write a revival, because it need not know that it lacks
// anything.
const KeyHistory::Revived& KeyHistory::best_revival(const Cell& cell) const {
  const auto rank = [&](const Revived& revival) {
    const auto is_known = [&](const Dot& dot) { return had_seen(revival.by, dot); };
    const auto is_applied = [&](const Answers::value_type& expiry) {
      return is_known(expiry.first) && std::ranges::none_of(expiry.second.dots(), is_known);
    };
    Time lacks_since = UINT64_MAX;
    for (const Answers* const answers : {&answers_, &cell.answers})
      if (const auto first = std::ranges::find_if(*answers, is_applied); first != answers->end())
        lacks_since = std::min(lacks_since, first->first.time);
    return std::pair(lacks_since, revival.by.dot);
  };
  return *std::ranges::max_element(cell.revivals, {}, rank);
}

// The commands of a revival lie within its write, so each has a dot of its own.
void KeyHistory::take_revival(const Write& write, const Edit& edit, const Author& by,
                              bool applies) {
  const Revival revival = Revival::of(write).value_or(Revival());
  const Position begin = by.dot.position - std::min<Position>(by.dot.position, write.raw.size());
  Writes writes(revival.commands, database_, begin);
  if (edit.type == Type::list) {
    std::vector<Bytes> elements;
    while (const Write* const each = writes.next())
      if (each->name == short_name("rpush") && each->words.size() > 2)
        elements.insert(elements.end(), each->words.begin() + 2, each->words.end());
    if (is_new_to_list_) list_->revive(by, revival.expiry, elements, replacements_);
  }
  const bool is_of_key = edit.action == Edit::Action::deadline;
  (is_of_key ? answers_ : cells_[edit.cells[0].name].answers)[revival.expiry].add(by.dot);
  ++lapses_;
  if (is_of_key)
    for (const Bytes name : revived_)
      if (cells_[name].revivals.size() > 1) touch(name);
  if (!applies || !by.has_seen(client_removals_)) return;
  revivals_.push_back({begin, by.dot, is_of_key});
  if (!is_of_key) cells_[edit.cells[0].name].renewals.set_deadline(by, edit.field_deadline());
  if (edit.type == Type::stream && stream_ == nullptr) stream_ = std::make_unique<StreamHistory>();
  while (const Write* const each = writes.next()) {
    const std::size_t word = each->keys().first;
    const Edit part = word != 0 && !each->note ? read_edit(*each, word) : Edit();
    if (part.type != edit.type || part.key != key_) continue;
    if (edit.type != Type::stream) {
      revive_cells(*each, part, by);
      continue;
    }
    ++stream_cells_;
    const Author of_part{by.site, by.had, {by.dot.time, by.dot.writer, each->position}};
    stream_->revive(*each, part, of_part, is_shown_);
  }
}

void KeyHistory::revive_cells(const Write& write, const Edit& edit, const Author& by) {
  for (const Edit::Cell& given : edit.cells) {
    if (edit.action != Edit::Action::put && edit.change != Change::field_deadline) return;
    Cell& cell = cells_[given.name];
    const auto lacks = [&](const auto& writes) {
      const auto found = writes.find({edit.type, given.name});
      return found != writes.end() && !by.has_seen(found->second);
    };
    if (lacks(client_puts_) || lacks(client_removes_)) continue;
    if (edit.action != Edit::Action::put) {
      if (!cell.revivals.empty() && cell.revivals.back().by.dot == by.dot)
        cell.revivals.back().deadline = write.raw;
      continue;
    }
    std::erase_if(cell.revivals, [&](const Revived& each) { return by.has_seen(each.by.dot); });
    cell.revivals.push_back({by, given.value});
    cell.repaired = {};
    revived_.insert(given.name);
    touch(given.name);
  }
}

// A client that replaces revived data, or removes a key that was begun in their place, had taken
// them for missing. That is a conflict.
void KeyHistory::end_revivals(const Edit& removal, const Author& by, Findings& found) {
  if (removal.is_by_client()) client_removals_.add(by.dot);
  if ((removal.begins_key || (removal.is_by_client() && beginnings_.of(by.dot.writer) != 0)) &&
      is_revived_behind(by)) {
    const auto cell = cells_.find({});
    const bool is_string = type_ == Type::string && cell != cells_.end();
    const Revived lost = is_string && !cell->second.revivals.empty()
                             ? best_revival(cell->second)
                             : Revived{{type_site_, {}, {}}, {}};
    report_conflict(Conflict::Kind::value, {{}, lost.text}, lost.by.site, found);
  }
  Removed ended;
  std::erase_if(revivals_, [&](const Standing& each) {
    if (!removal.is_by_client() && !by.has_seen(each.last)) return false;
    return ended.runs[{each.last.writer, each.last.position}] = each.begin, true;
  });
  if (ended.runs.empty()) return;
  std::erase_if(revived_, [&](Bytes name) {
    std::vector<Revived>& revivals = cells_[name].revivals;
    if (std::erase_if(revivals, [&](const Revived& each) {
          return removal.is_by_client() || by.has_seen(each.by.dot);
        }) > 0)
      touch(name);
    return revivals.empty();
  });
  if (stream_ != nullptr) stream_->remove(ended, is_shown_);
}

void KeyHistory::end_revivals(const Edit::Cell& given, const Edit& removal, const Author& by,
                              Findings& found) {
  const bool is_put = removal.action == Edit::Action::put;
  if (removal.is_by_client())
    (is_put ? client_puts_ : client_removes_)[{removal.type, given.name}].add(by.dot);
  std::erase_if(cells_[given.name].revivals, [&](const Revived& each) {
    if (by.has_seen(each.by.dot)) return true;
    if (is_put && each.text != given.value)
      report_conflict(Conflict::Kind::value, {given.name, type_ == Type::document ? "" : each.text},
                      each.by.site, found);
    return removal.is_by_client();
  });
}

}  // namespace banyan::active
