// How the outcome of a KeyHistory is applied to the keyspace.
#include <cmath>
#include <limits>
#include <ranges>

#include "base/number.h"
#include "protocols/active/key_history.h"
#include "resp/by_server.h"
#include "resp/request_writer.h"

namespace banyan::active {

bool KeyHistory::may_wait(const store::Entry* entry) const {
  constexpr std::size_t kManyAdditions = 16;
  if (!type_) return false;
  if (*type_ == Type::list || *type_ == Type::stream) return steps_.empty() && touched_.empty();
  return *type_ >= Type::document && touched_.contains({}) && additions_.size() >= kManyAdditions &&
         entry != nullptr;
}

// The removal also removes the deadline. The data that this site has added concurrently were
// written to a key that was going to expire, so they must not stay for ever.
std::string KeyHistory::answer_to_removal(const Edit& edit, const Author& by, Data& data) const {
  if (edit.action != Edit::Action::remove_key || edit.whole != 0 || by.has_seen(own_additions_))
    return "";
  const store::Entry* const entry = data.find(database_, key_);
  const auto is_seen = [&](const Deadline& each) { return by.has_seen(each.dot); };
  if (entry == nullptr || deadline_of(*entry) == kNoExpiry ||
      !std::ranges::all_of(deadlines_, is_seen))
    return "";
  return resp::encode_command({"PEXPIREAT", key_, std::to_string(deadline_of(*entry))});
}

// Returns the longest deadline. The deadline of a SET counts only if the value of that SET wins.
UnixMs KeyHistory::deadline() const {
  const auto cell = type_ == Type::string ? cells_.find({}) : cells_.end();
  const auto has_lost = [&](const Dot& dot) {
    return cell != cells_.end() && std::ranges::count(cell->second.values, dot, &Value::dot) > 0 &&
           std::ranges::max(cell->second.values, {}, &Value::dot).dot != dot;
  };
  UnixMs longest = kNoExpiry;
  for (const Deadline& each : deadlines_) {
    if (each.is_outlived || has_lost(each.dot)) continue;
    if (each.at == kNoExpiry) return kNoExpiry;
    longest = std::max(longest, each.at);
  }
  return longest;
}

void KeyHistory::show(Block& out, Findings& found) {
  const store::Entry* entry = out.data().find(database_, key_);
  const bool existed = entry != nullptr, is_removal = is_removed_ || has_new_deadline_;
  const UnixMs before = existed ? entry->expiry() : kNoExpiry;
  if (std::exchange(is_removed_, false)) {
    const auto string = type_ == Type::string ? cells_.find({}) : cells_.end();
    const bool is_replaced = string != cells_.end() &&
                             !(string->second.values.empty() && string->second.revivals.empty());
    const bool is_list = existed && type_of(*entry) == Type::list && type_ == Type::list;
    if (existed && !is_replaced && !is_list) out.run(database_, {"DEL", key_});
    if (stream_ != nullptr) stream_->remove({}, false);
    touched_.clear();
    for (const auto& [name, cell] : cells_)
      if (!cell.is_empty()) touched_.insert(name);
  }
  if (list_ != nullptr && type_.value_or(Type::list) == Type::list)
    list_->show(database_, key_, out);
  else if (list_ != nullptr)
    list_->hide();
  if (stream_ != nullptr) found.answer = stream_->show({database_, key_, out});
  show_cells(out, found);

  entry = out.data().find(database_, key_);
  const bool is_new = !existed && entry != nullptr;
  out.set_deadline(database_, key_,
                   std::exchange(has_new_deadline_, false) || is_new ? deadline() : before);
  // If only its own expiry has made this site differ, the answer to that expiry mends everything.
  if (has_own_expiry_ && !has_own_client_) return;
  // A deadline that arrived while the key was missing here has taken effect only in other sites, so
  // it needs a repair.
  if (!std::ranges::all_of(deadlines_, &Deadline::is_outlived) && (is_new || entry == nullptr) &&
      !(type_ == Type::string && is_removal))
    found.repairs_deadline = true;
  // The key has become empty here. Sites that still have some of its elements must learn that its
  // deadline is gone.
  if (existed && entry == nullptr && !is_removal && before != kNoExpiry)
    found.answer = resp::encode_command({resp::kDeletionOfEmptied, key_});
}

void KeyHistory::show_cells(Block& out, Findings& found) {
  for (const Step& step : std::exchange(steps_, {})) {
    if (touched_.contains(step.cell)) continue;
    if (step.repairer) {
      out.run(database_, Writes(step.command, database_).first().words);
      replay(step.cell, &*step.repairer, out, found);
    } else if (type_ == Type::document) {
      run_edits({step.dot}, out, found);
    } else if (!run_change(step.command, step.cell, out, found)) {
      found.repairs.emplace_back(step.cell);
    }
  }
  for (const Bytes name : std::exchange(touched_, {})) show_cell(name, out, found);
}

void KeyHistory::show_cell(Bytes name, Block& out, Findings& found) {
  const Cell& cell = cells_[name];
  const auto put = [&](Bytes value, Bytes site) {
    if (type_ != Type::vector_set)
      return void(out.run(database_, put_command(*type_, key_, {name, value})));
    const std::string removals = put_element(database_, key_, {name, value}, out);
    if (!removals.empty()) report_conflict(Conflict::Kind::type, {name}, site, found);
    found.answer += removals;
  };
  if (!cell.revivals.empty()) {
    const Revived& best = best_revival(cell);
    put(best.text, best.by.site);
    if (!best.deadline.empty() &&
        !outlive(cell.beginnings, best.by,
                 read_edit(Writes(best.deadline).first(), 1).field_deadline()))
      (void)run_change(best.deadline, name, out, found);
    return replay(name, &best.by, out, found);
  }
  const auto rank = [&](const Value& each) {
    return std::pair(type_ == Type::vector_set ? form_in(each.text) : vector_sets::Form(),
                     each.dot);
  };
  if (const auto best = std::ranges::max_element(cell.values, {}, rank); best != cell.values.end())
    put(best->text, best->site);
  else if (out.data().find(database_, key_) != nullptr)
    out.run(database_, remove_command(*type_, key_, name));
  replay(name, nullptr, out, found);
}

// Applies all changes of a cell in one or two commands, or returns false if it cannot. For reals
// and deadlines the result may differ slightly from that in other sites. A repair is then needed,
// which is worthwhile only if there are many changes.
bool KeyHistory::replay_sum(Bytes name, Block& out, Findings& found) {
  constexpr std::size_t kMany = 4;
  constexpr auto kSumMax = static_cast<long double>(std::numeric_limits<std::int64_t>::max());
  const Cell& cell = cells_[name];
  const bool is_exact = cell.count(Change::sum) == cell.changes.size();
  const bool is_real = cell.count(Change::real_sum) > 0;
  const long double sum = cell.sum + cell.real_sum;
  if (cell.count(Change::bit) + cell.count(Change::items) + cell.count(Change::range) +
              cell.count(Change::path) + cell.count(Change::other) >
          0 ||
      !(std::abs(sum) < kSumMax) || (!is_exact && cell.changes.size() < kMany))
    return false;
  if ((is_real || cell.count(Change::sum) > 0) &&
      !out.run(database_, add_command(*type_, key_, {name, format_long_double(sum)}, is_real)))
    return false;
  if (!cell.deadlines.empty()) (void)run_change(cell.longest_deadline(), name, out, found);
  if (!is_exact) found.repairs.emplace_back(name);
  return true;
}

// Runs the changes of a cell again. If `unseen_by` is given, only those that this author had not
// seen are run.
void KeyHistory::replay(Bytes name, const Author* unseen_by, Block& out, Findings& found) {
  const Cell& cell = cells_[name];
  if (unseen_by == nullptr && (cell.changes.empty() || replay_sum(name, out, found))) return;
  std::map<Dot, Bytes> commands;
  const auto add_unseen = [&](const std::map<Order, Changed>& changes) {
    for (auto end = changes.end(); end != changes.begin();) {
      const Changed& change = (--end)->second;
      if (unseen_by == nullptr || !had_seen(*unseen_by, change.dot))
        commands[change.dot] = change.command;
      else  // the author had seen the earlier changes of that writer, too
        end = changes.lower_bound({change.dot.writer, 0});
    }
  };
  add_unseen(cell.changes);
  if (!cell.revivals.empty()) add_unseen(cell.lapsed);
  if (const auto dots = std::views::keys(commands); type_ == Type::document)
    return run_edits({dots.begin(), dots.end()}, out, found);
  for (const auto& [dot, command] : commands) (void)run_change(command, name, out, found);
  const auto is_replayed = [&](const Changed& each) { return commands.contains(each.dot); };
  if (cell.deadlines.size() > 1 && std::ranges::any_of(cell.deadlines, is_replayed))
    (void)run_change(cell.longest_deadline(), name, out, found);
}

void KeyHistory::run_edits(std::set<Dot> dots, Block& out, Findings& found) {
  const Cell& cell = cells_[{}];
  const auto stands = [&](const Dot& dot) {
    const Order order{dot.writer, dot.position};
    return cell.changes.contains(order) || (!cell.revivals.empty() && cell.lapsed.contains(order));
  };
  const Value base = cell.values.empty() ? Value() : std::ranges::max(cell.values, {}, &Value::dot);
  if (!paths_.run(std::move(dots), {base.dot, base.text}, stands, out, found.conflicts))
    found.repairs.emplace_back();
}

// Returns false if the change had no effect.
bool KeyHistory::run_change(Bytes command, Bytes name, Block& out, Findings& found) const {
  const Write write = Writes(command, database_).first();
  if (equals_ignoring_case(write.words[0], "HPEXPIREAT"))
    return out.run(database_, {write.words[0], key_, write.words[2], "FIELDS", "1", name});
  if (write.name == short_name("hpersist"))
    return out.run(database_, {write.words[0], key_, "FIELDS", "1", name});
  if (write.name == short_name("bf.add") || write.name == short_name("bf.madd")) {
    if (!items_.run(write, out)) found.repairs.emplace_back(name);
    return true;
  }
  if (out.run(database_, write.words)) return true;
  // The integer increment may have failed because another site has made the value fractional. It is
  // then added as a real, and needs a repair because sums of reals depend on their order.
  const Edit edit = read_edit(write, write.keys().first);
  if (edit.change == Change::sum &&
      out.run(database_,
              add_command(edit.type, key_, {name, format_long_double(edit.amount)}, true))) {
    found.repairs.emplace_back(name);
    return true;
  }
  // If both sites have created the same filter, nothing is lost, so no conflict is reported.
  if (edit.type != Type::filter)
    found.conflicts.push_back({Conflict::Kind::increment, database_, key_, {name}});
  return false;
}

}  // namespace banyan::active
