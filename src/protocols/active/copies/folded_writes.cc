#include "protocols/active/copies/folded_writes.h"

#include <cmath>
#include <ranges>

#include "base/number.h"

namespace banyan::active {

namespace {

// Returns true if one such command with the arguments of several has the effect of them all.
bool can_be_joined(const Write& write) {
  return std::ranges::any_of(
      std::initializer_list<Bytes>{"append", "pfadd", "cms.incrby", "topk.add", "topk.incrby"},
      [&](Bytes name) { return equals_ignoring_case(write.words[0], name); });
}

// Returns nullopt if one command cannot add that much.
std::optional<long double> sum_of(long double sum, const Edit& edit) {
  constexpr long double kIntegerMax = 1LL << 62;
  if (edit.type == Type::sorted_set)
    sum = static_cast<double>(sum) + static_cast<double>(edit.amount);
  else
    sum += edit.amount;
  const bool fits = edit.change == Change::sum ? std::fabs(sum) < kIntegerMax : std::isfinite(sum);
  return fits ? std::optional(sum) : std::nullopt;
}

std::string sum_command(const Write& first, long double sum) {
  const Edit edit = read_edit(first, 1);
  const std::string amount = edit.type == Type::sorted_set ? format_double(static_cast<double>(sum))
                             : edit.change == Change::sum
                                 ? std::to_string(static_cast<std::int64_t>(sum))
                                 : format_long_double(sum);
  return encoded(add_command(edit.type, edit.key, {edit.cells[0].name, amount},
                             edit.change == Change::real_sum));
}

}  // namespace

Popped popped_by(const Write& write) {
  const Bytes note = write.note ? write.note->content : "";
  Popped popped{.is_at_tail =
                    write.name == short_name("rpop") ||
                    (write.name == short_name("ltrim") && write.words[2] == "0") ||
                    (write.name == short_name("lrem") && write.words[2].starts_with('-'))};
  if (write.name == short_name("lrem"))
    popped.hashes.assign(static_cast<std::size_t>(std::ranges::count(note, ',')),
                         name_hash(write.words[3]));
  else if (note.contains('#'))
    for (Unpacker in(note.substr(note.find('#') + 1)); !in.is_at_end();)
      popped.hashes.push_back(in.hash());
  return popped;
}

bool FoldedWrites::add(const Step& step, const Write& write, const Edit& edit, bool may_fold) {
  if (step.dot < removed_) return true;
  // If they have renewed the key, the writes before its expiry count too (renewed_key.h).
  // Otherwise only the first lifetime matters, which they may have renewed without a trace.
  if (edit.removes_key() && edit.expired_at) {
    const auto ends = [](const Kept& each) { return each.role == Role::expiry; };
    auto last =
        has_rivals_ ? kept_.rend() : std::ranges::find_if(kept_.rbegin(), kept_.rend(), ends);
    if (last == kept_.rend()) return keep_closed(step, Role::expiry), step.dot >= combined_;
    if (std::next(last) != kept_.rend() && ends(*std::next(last))) ++last;
    std::list<Kept> first;
    first.splice(first.end(), kept_, kept_.begin(), last.base());
    const bool is_removed = remove_key(step, Role::expiry);
    return kept_.splice(kept_.begin(), first), is_removed;
  }
  if (edit.removes_key()) return remove_key(step, Role::other);
  // The puts of several writers must keep their order.
  if (std::exchange(writer_, step.origin.writer) != step.origin.writer && !kept_.empty())
    joins_puts_ = false;
  // The first write decides whether the key had expired, so it keeps its time.
  const bool is_first = kept_.empty();
  if (may_fold && !is_first && edit.action != Edit::Action::none &&
      edit.action != Edit::Action::repair) {
    if (edit.action == Edit::Action::deadline) return set_deadline(step, *edit.deadline), true;
    if (edit.type == Type::list) return change_list(step, write), true;
    if (edit.type == Type::stream) return change_stream(step, edit), true;
    if (edit.type >= Type::filter) return change_string(step, write, edit);
    return join_put(step, write, edit) || change_cells(step, edit);
  }
  has_groups_ = has_groups_ || edit.action == Edit::Action::group;
  keep_closed(step);
  return step.dot >= combined_;
}

void FoldedWrites::add(const Fold& fold) {
  const auto known = std::ranges::find(folds_, fold.first.writer,
                                       [](const Fold& each) { return each.first.writer; });
  if (known == folds_.end()) return folds_.push_back(fold);
  *known = {std::min(known->first, fold.first), std::max(known->last, fold.last)};
}

void FoldedWrites::on_emptied(const Dot& dot) {
  emptied_ = std::max(emptied_, dot);
  if (open_ != nullptr && open_->pushes == 0) open_->joined.reset();
}

void FoldedWrites::pass_to(Bytes name, ReplayedKey& key) {
  key.ours.reserve(kept_.size());
  for (Kept& each : kept_) {
    if (each.is_stale && each.role == Role::sum)
      each.command = sum_command(Writes(each.command).first(), each.sum);
    if (each.is_stale && each.role != Role::sum) {
      Command words{Writes(each.command).first().words[0], name};
      std::string text;
      const bool is_text = short_name(words[0]) == short_name("append");
      for (const std::optional<std::string>& argument : each.arguments)
        if (argument) is_text ? void(text += *argument) : words.push_back(*argument);
      if (is_text) words.emplace_back(text);
      each.command = encoded(words);
    }
    key.ours.push_back(each.step);
    key.ours.back().command = each.command;
  }
  key.folds = folds_;
  key.is_folded = is_folded_;
  key.emptied = emptied_;
}

// ---- The kept writes.

FoldedWrites::Place FoldedWrites::keep(const Step& step, Role role) {
  return kept_.insert(kept_.end(), {step, std::string(step.command), role});
}

// Neither this write nor the earlier ones are changed by any that follow.
void FoldedWrites::keep_closed(const Step& step, Role role) {
  keep(step, role);
  open_.reset();
  closed_ = std::max(closed_, step.dot);
}

void FoldedWrites::drop(Place place) {
  if (open_ != nullptr && open_->joined == place) open_->joined.reset();
  kept_.erase(place);
  is_folded_ = true;
}

void FoldedWrites::release(Place place) {
  if (--place->uses == 0) drop(place);
}

void FoldedWrites::combine(const Step& first, const Step& last) {
  add(Fold{first.origin, last.origin});
  combined_ = std::max(combined_, last.dot);
  is_folded_ = true;
}

FoldedWrites::Open& FoldedWrites::open() {
  if (open_ == nullptr) open_ = std::make_unique<Open>();
  return *open_;
}

// ---- The whole key.

bool FoldedWrites::remove_key(const Step& step, Role role) {
  if (step.dot < combined_) return false;
  removed_ = step.dot;
  deadlines_.clear();
  folds_.clear();
  std::erase_if(kept_, [&](const Kept& each) { return each.step.dot <= step.dot; });
  for (const Kept& later : kept_) closed_ = std::max(closed_, later.step.dot);
  keep_closed(step, role);
  return true;
}

void FoldedWrites::set_deadline(const Step& step, UnixMs deadline) {
  const UnixMs end = deadline == kNoExpiry ? INT64_MAX : deadline;
  for (; !deadlines_.empty() && deadlines_.back().second <= end &&
         deadlines_.back().first->step.dot < step.dot;
       deadlines_.pop_back())
    drop(deadlines_.back().first);
  deadlines_.emplace_back(keep(step), end);
}

// ---- Cells.

FoldedWrites::Cell& FoldedWrites::cell_of(Type type, Bytes name) {
  std::string typed(1, static_cast<char>(type));
  return open().cells[typed += name];
}

// Changes of different kinds concern the same bytes, so they stay in their order.
bool FoldedWrites::change_string(const Step& step, const Write& write, const Edit& edit) {
  const bool is_sum = edit.change == Change::sum || edit.change == Change::real_sum;
  const bool is_alike = open().string_change == edit.change;
  if (step.dot < combined_ && !(is_sum && is_alike)) return false;
  if (!is_alike || !(is_sum || edit.change == Change::bit || can_be_joined(write))) {
    keep_closed(step);
    open().string_change = edit.change;
  } else if (is_sum) {
    add_sum(step, edit);
  } else if (edit.change == Change::bit) {
    return change_cells(step, {.action = Edit::Action::put, .cells = {{write.words[2]}}});
  } else {
    join(step, write, 1);
  }
  return true;
}

// Returns false, without a change, unless the write puts cells that no open write has changed.
bool FoldedWrites::join_put(const Step& step, const Write& write, const Edit& edit) {
  if (!joins_puts_ || edit.action != Edit::Action::put || write.name == short_name("hsetnx") ||
      edit.type == Type::vector_set ||
      !std::ranges::all_of(edit.cells, [&](const Edit::Cell& each) {
        return cell_of(edit.type, each.name).writes.empty();
      }))
    return false;
  const Place place = join(step, write, edit.cells.size());
  for (const Edit::Cell& each : edit.cells) {
    Cell& cell = cell_of(edit.type, each.name);
    cell.writes.push_back(place);
    cell.barrier = cell.combined = step.dot;
  }
  return true;
}

bool FoldedWrites::change_cells(const Step& step, const Edit& edit) {
  if (edit.change == Change::sum || edit.change == Change::real_sum)
    return add_sum(step, edit), true;
  const bool is_deadline = edit.change == Change::field_deadline;
  const bool is_removal = edit.action == Edit::Action::remove;
  const Place place = keep(step, is_deadline  ? Role::field_deadline
                                 : is_removal ? Role::removal
                                              : Role::other);
  place->uses = edit.cells.size();
  for (const Edit::Cell& each : edit.cells) {
    Cell& cell = cell_of(edit.type, each.name);
    if (is_deadline) {
      for (std::size_t at = cell.writes.size();
           at-- > 0 && cell.writes[at]->step.dot > cell.barrier;)
        if (const Place earlier = cell.writes[at];
            earlier->role == Role::field_deadline && earlier->step.dot < step.dot) {
          cell.writes.erase(cell.writes.begin() + static_cast<std::ptrdiff_t>(at));
          release(earlier);
        }
    } else {
      if (step.dot < cell.combined) return false;
      // An expiry removes a field only if the other site has not renewed it.
      if (!edit.is_expiry) supersede(cell, step.dot, is_removal);
      cell.barrier = std::max(cell.barrier, step.dot);
    }
    cell.writes.push_back(place);
  }
  return true;
}

// A key that becomes empty loses its deadline. The removals that last emptied it therefore stay,
// and so does the last removal of the cell, which may turn out to be one of them.
void FoldedWrites::supersede(Cell& cell, const Dot& dot, bool is_removal) {
  bool needs_last = !is_removal, needs_emptying = true;
  for (std::size_t at = cell.writes.size(); at-- > 0;) {
    const Place earlier = cell.writes[at];
    if (earlier->step.dot >= dot) continue;
    if (earlier->role == Role::removal &&
        std::exchange(earlier->step.dot < emptied_ ? needs_emptying : needs_last, false))
      continue;
    cell.writes.erase(cell.writes.begin() + static_cast<std::ptrdiff_t>(at));
    release(earlier);
  }
}

void FoldedWrites::add_sum(const Step& step, const Edit& edit) {
  Cell& cell = cell_of(edit.type, edit.cells[0].name);
  // An integer cannot be added to a real, so the two kinds stay in their order.
  if (std::exchange(cell.change, edit.change) != edit.change)
    for (const Place& each : cell.writes)
      if (each->role == Role::sum) cell.barrier = std::max(cell.barrier, each->step.dot);
  bool has_deadline = false;
  for (const Place& each : std::views::reverse(cell.writes)) {
    if (each->step.dot <= std::max(cell.barrier, closed_)) break;
    has_deadline = has_deadline || each->role == Role::field_deadline;
    if (each->role != Role::sum || each->step.origin.writer != step.origin.writer) continue;
    const std::optional<long double> sum = sum_of(each->sum, edit);
    if (!sum || step.dot < each->step.dot) break;
    combine(each->step, step);
    cell.combined = std::max(cell.combined, step.dot);
    each->sum = *sum;
    each->is_stale = true;
    each->step.origin = step.origin;
    // The sum takes the time of its last part, unless a deadline needs the field to exist earlier.
    if (!has_deadline) each->step.dot = step.dot;
    return;
  }
  const Place place = keep(step, Role::sum);
  place->uses = 1;
  place->sum = edit.amount;
  cell.writes.push_back(place);
}

// ---- Lists and streams.

// Adds the arguments of the write to the last one, or keeps the write if they do not fit there.
FoldedWrites::Place FoldedWrites::join(const Step& step, const Write& write, std::size_t uses) {
  constexpr std::size_t kJoinedBytesMax = 64 * 1024;
  Open& state = open();
  const std::uint64_t name = name_hash(lower(write.words[0]));
  if (state.joined && state.joined_name == name && state.joined_bytes < kJoinedBytesMax &&
      (*state.joined)->step.origin.writer == step.origin.writer &&
      (*state.joined)->step.dot > closed_) {
    combine((*state.joined)->step, step);
    (*state.joined)->step.origin = step.origin;
    (*state.joined)->is_stale = true;
  } else {
    state.joined = keep(step);
    state.joined_name = name;
    state.joined_bytes = 0;
  }
  const Place place = *state.joined;
  for (const Bytes argument : std::span(write.words).subspan(2)) {
    place->arguments.emplace_back(argument);
    state.joined_bytes += argument.size() + sizeof(place->arguments[0]);
  }
  place->uses += uses;
  return place;
}

void FoldedWrites::change_list(const Step& step, const Write& write) {
  // A fold names one writer.
  if (open().pusher != step.origin.writer) open_.reset();
  open().pusher = step.origin.writer;
  const bool is_at_head = write.name == short_name("lpush");
  if (!is_at_head && write.name != short_name("rpush")) return pop(step, write);
  const Place push = join(step, write, write.words.size() - 2);
  const std::size_t end = push->arguments.size();
  for (std::size_t argument = end - (write.words.size() - 2); argument < end; ++argument) {
    const std::int64_t place = ++open_->pushes * (is_at_head ? -1 : 1);
    open_->elements[{name_hash(*push->arguments[argument]), place}] = {push, argument};
  }
}

// A write that removes only elements of the kept pushes is dropped together with them. It finds
// them by their hashes, as it would in the replay.
void FoldedWrites::pop(const Step& step, const Write& write) {
  const Popped popped = popped_by(write);
  if (popped.hashes.empty() || write.name == short_name("lset")) return keep_closed(step);
  auto& elements = open_->elements;
  std::vector<Element> found;
  for (const std::uint64_t hash : popped.hashes) {
    const auto first = elements.lower_bound({hash, INT64_MIN});
    const auto end = elements.upper_bound({hash, INT64_MAX});
    if (first != end)
      found.push_back(elements.extract(popped.is_at_tail ? std::prev(end) : first).mapped());
  }
  if (found.size() < popped.hashes.size()) return keep(step), open_->joined.reset();
  for (const Element& each : found) {
    combine(each.push->step, step);
    each.push->arguments[each.argument].reset();
    each.push->is_stale = true;
    release(each.push);
  }
}

// Groups refer to entries and count them, so nothing is dropped from a stream whose groups change.
// The last entry stays in any case, because it determines the IDs that may follow.
void FoldedWrites::change_stream(const Step& step, const Edit& edit) {
  has_groups_ = has_groups_ || edit.action == Edit::Action::group;
  if (has_groups_) return keep_closed(step);
  Open& state = open();
  const Place place = keep(step);
  const values::StreamId id = stream_id_in(edit.cells[0].name);
  if (edit.action == Edit::Action::put) state.entries.emplace_hint(state.entries.end(), id, place);
  if (edit.action != Edit::Action::trim || id < state.trimmed_below) return;
  if (state.trim) drop(*state.trim);
  state.trim = place;
  state.trimmed_below = id;
  for (; state.entries.size() > 1 && state.entries.begin()->first < id;
       state.entries.erase(state.entries.begin()))
    drop(state.entries.begin()->second);
}

}  // namespace banyan::active
