#include "protocols/active/copies/folded_writes.h"

#include <cmath>
#include <ranges>

#include "base/number.h"
#include "base/size.h"
#include "resp/expiry_note.h"
#include "resp/request_writer.h"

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
  std::string command;
  resp::append_command(command, add_command(edit.type, edit.key, {edit.cells[0].name, amount},
                                            edit.change == Change::real_sum));
  return command;
}

bool ends_key(const ReplayedKey::Step& step, Bytes command) {
  if (step.word == 0 || !command.contains(resp::kExpiryNotePrefix)) return false;
  Writes writes(command, 0, 0);
  const Edit edit = read_edit(*writes.next(), step.word);
  return edit.removes_key() && edit.expired_at;
}

// What a write has removed from a list, according to its Note::list.
struct Popped {
  std::size_t length = 0;  // before the write
  std::vector<Range> ranges{};
  std::vector<std::uint64_t> hashes{};  // of the elements in the ranges
};

std::optional<Popped> read_popped(const Write& write) {
  if (!write.note || write.note->kind != Note::list) return std::nullopt;
  Bytes rest = write.note->content;
  const auto next_number = [&] {
    const Bytes text = rest.substr(0, rest.find(','));
    rest.remove_prefix(std::min(text.size() + 1, rest.size()));
    return parse_unsigned(text).value_or(0);
  };
  Popped popped{.length = next_number()};
  if (write.name == short_name("lrem")) {
    for (std::size_t end = 0; !rest.empty();) {
      const std::size_t index = next_number();
      if (index < end || index >= popped.length) return std::nullopt;
      end = index + 1;
      popped.ranges.push_back({index, 1});
      popped.hashes.push_back(name_hash(write.words[3]));
    }
    return popped;
  }
  if (!rest.starts_with('#')) return std::nullopt;
  for (Unpacker in(rest.substr(1)); !in.is_at_end();) popped.hashes.push_back(in.hash());
  const std::size_t count = popped.hashes.size();
  if (count > popped.length) return std::nullopt;
  std::size_t at_head = write.name == short_name("lpop") ? count : 0;
  if (write.name == short_name("ltrim")) {
    const Range kept = clamp_range(parse_int(write.words[2]).value_or(0),
                                   parse_int(write.words[3]).value_or(0), popped.length);
    if (kept.count != popped.length - count || kept.first > count) return std::nullopt;
    at_head = kept.first;
  } else if (write.name != short_name("lpop") && write.name != short_name("rpop")) {
    return std::nullopt;
  }
  popped.ranges = {{0, at_head}, {popped.length - (count - at_head), count - at_head}};
  return popped;
}

}  // namespace

bool FoldedWrites::add(const Step& step, const Write& write, const Edit& edit, bool may_fold) {
  if (step.dot < removed_) return true;
  // If they have renewed the key, the writes before its expiry count too (renewed_key.h).
  // Otherwise only the first lifetime matters, which they may have renewed without a trace.
  if (edit.removes_key() && edit.expired_at) {
    const auto ends = [](const Kept& each) { return ends_key(each.step, each.command); };
    auto last =
        has_rivals_ ? kept_.rend() : std::ranges::find_if(kept_.rbegin(), kept_.rend(), ends);
    if (last == kept_.rend()) return keep_closed(step), step.dot >= combined_;
    if (std::next(last) != kept_.rend() && ends(*std::next(last))) ++last;
    std::list<Kept> first;
    first.splice(first.end(), kept_, kept_.begin(), last.base());
    const bool is_removed = remove_key(step);
    return kept_.splice(kept_.begin(), first), is_removed;
  }
  if (edit.removes_key()) return remove_key(step);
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
  if (open_ != nullptr && open_->list == std::nullopt) open_->joined.reset();
}

void FoldedWrites::pass_to(Bytes name, ReplayedKey& key) {
  key.ours.reserve(kept_.size());
  for (Kept& each : kept_) {
    if (each.is_stale && each.role == Role::sum)
      each.command = sum_command(*Writes(each.command, 0, 0).next(), each.sum);
    if (each.is_stale && each.role != Role::sum) {
      Command words{Writes(each.command, 0, 0).next()->words[0], name};
      std::string text, command;
      const bool is_text = short_name(words[0]) == short_name("append");
      for (const std::optional<std::string>& argument : each.arguments)
        if (argument) is_text ? void(text += *argument) : words.push_back(*argument);
      if (is_text) words.emplace_back(text);
      resp::append_command(command, words);
      each.command = std::move(command);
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
void FoldedWrites::keep_closed(const Step& step) {
  keep(step);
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

bool FoldedWrites::remove_key(const Step& step) {
  if (step.dot < combined_) return false;
  removed_ = step.dot;
  deadlines_.clear();
  folds_.clear();
  std::erase_if(kept_, [&](const Kept& each) { return each.step.dot <= step.dot; });
  for (const Kept& later : kept_) closed_ = std::max(closed_, later.step.dot);
  keep_closed(step);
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
  // The indexes of one writer say nothing about the elements of another.
  if (open().pusher != step.origin.writer) open_.reset();
  open().pusher = step.origin.writer;
  std::optional<List>& list = open_->list;
  if (!list) list = List();
  const bool is_at_head = write.name == short_name("lpush");
  if (!is_at_head && write.name != short_name("rpush")) {
    if (!pop(step, write)) keep_closed(step);
    return;
  }
  const Place push = join(step, write, write.words.size() - 2);
  const std::size_t end = push->arguments.size();
  for (std::size_t argument = end - (write.words.size() - 2); argument < end; ++argument) {
    is_at_head ? list->elements.push_front({push, argument})
               : list->elements.push_back({push, argument});
    list->in_front += is_at_head ? 1 : 0;
  }
}

// A write that removes only elements of the kept pushes is dropped together with them. Returns
// false, without a change, if it is not known which elements the write removes.
bool FoldedWrites::pop(const Step& step, const Write& write) {
  List& list = *open_->list;
  const std::optional<Popped> popped = read_popped(write);
  if (!popped || popped->length < list.elements.size()) return false;
  const std::size_t others = popped->length - list.elements.size();
  // Returns how many of the pushed elements lie before an index of the list.
  const auto pushed_before = [&](std::size_t index) {
    return index - std::min(index - std::min(index, list.in_front), others);
  };
  std::vector<Range> ranges;
  std::vector<Element> found;
  for (const Range& range : popped->ranges) {
    const std::size_t first = pushed_before(range.first);
    ranges.push_back({first, pushed_before(range.first + range.count) - first});
    for (std::size_t at = first; at < first + ranges.back().count; ++at)
      found.push_back(list.elements[at]);
  }
  const auto text_of = [](const Element& each) -> std::optional<std::string>& {
    return each.push->arguments[each.argument];
  };
  const bool cancels = found.size() == popped->hashes.size();
  for (std::size_t i = 0; cancels && i < found.size(); ++i)
    if (name_hash(*text_of(found[i])) != popped->hashes[i]) return false;
  for (const Range& range : std::views::reverse(ranges)) {
    const auto first = list.elements.begin() + static_cast<std::ptrdiff_t>(range.first);
    list.elements.erase(first, first + static_cast<std::ptrdiff_t>(range.count));
    list.in_front -= std::min(list.in_front - std::min(list.in_front, range.first), range.count);
  }
  if (!cancels) {
    keep(step);
    open_->joined.reset();
    return true;
  }
  for (const Element& each : found) {
    combine(each.push->step, step);
    text_of(each).reset();
    each.push->is_stale = true;
    release(each.push);
  }
  return true;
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
