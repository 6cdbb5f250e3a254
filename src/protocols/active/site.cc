// How a Site follows from its log. site_writes.cc has what a primary puts there.
#include "protocols/active/site.h"

#include "base/number.h"
#include "base/spare_room.h"
#include "resp/request_writer.h"

namespace banyan::active {

namespace {

constexpr std::uint64_t kFormat = 1;
// Another site merges a section in one piece.
constexpr std::size_t kSectionBytes = 4096;
constexpr Time kClockStepMax = 60'000 * kTimePerMs;  // more may be a jump of the wall clock

std::set<std::string> unpack_names(Unpacker& in) {
  std::set<std::string> names;
  for (std::size_t left = in.count(); left > 0; --left) names.emplace(in.text());
  return names;
}

}  // namespace

Site::Site(std::string name, const HashSecret& secret)
    : name_(std::move(name)), journal_(secret), merge_(name_, journal_) {}

void Site::read(Bytes entries) {
  Write write;
  Bytes remark;  // a note that belongs to the next write
  bool is_in_transaction = false;
  while (!entries.empty()) {
    if (open_ && open_->bytes.size() >= kSectionBytes && !is_in_transaction) end_own();
    write.words.clear();
    if (parser_.parse(entries, kAnyCommand, write.words) != resp::RequestParser::Outcome::command) {
      parser_.reset();
      break;
    }
    const Bytes raw = entries.substr(0, parser_.consumed());
    entries.remove_prefix(raw.size());
    switch (write.name =
                write.words.empty() ? short_name("replconf") : short_name(write.words[0])) {
      case short_name("select"):
        database_ = static_cast<unsigned>(parse_unsigned(write.words.back()).value_or(0));
        continue;
      case short_name("exec"):
        is_in_outcome_ = is_in_transaction = false;
        continue;
      case short_name("multi"):
        is_in_transaction = true;
        continue;
      case short_name("replconf"):
      case short_name("cluster"):
        continue;
      case short_name("ping"):
        if (const auto note = active::read_note(write.words)) {
          const bool is_remark = note->kind == Note::list || note->kind == Note::below ||
                                 note->kind == Note::whole || note->kind == Note::repair;
          is_remark ? void(remark = raw) : read_note(*note, raw, entries);
        }
        continue;
      default:
        // The keys of other slots arrive here by a migration, or are deleted after one.
        if (!is_in_outcome_ && (own_slots_.is_one_span_of_all() || write.concerns(own_slots_)))
          add_own(remark.empty() ? raw : Bytes(remark.data(), raw.end()), entries.size());
        remark = {};
    }
  }
  end_own();
}

void Site::read_note(const NoteView& note, Bytes raw, Bytes behind) {
  if (note.kind == Note::gap || (note.kind == Note::floor && is_in_outcome_)) return;
  end_own();
  Unpacker in(note.content);
  if (note.kind == Note::stamp) read_stamp(note.content);
  if (note.kind == Note::slots) read_own_slots(in);
  if (note.kind == Note::merged) read_merged(in, behind);
  if (note.kind == Note::own) is_in_outcome_ = false;
  if (note.kind == Note::trimmed) read_trim(in);
  if (note.kind == Note::given_up) given_up_ = unpack_names(in);
  if (note.kind == Note::homes) home_moves_.add(HomeMoves::unpack(in));
  if (note.kind == Note::replaced) {
    is_in_outcome_ = true;
    if (std::optional<SlotState> state = SlotState::unpack(in)) replace(*std::move(state));
  }
  if (note.kind == Note::floor) {
    add_own(raw, 0);
    if (open_) open_->floor = std::min(parse_unsigned(note.content).value_or(0), open_->time);
    end_own();
    had_.reset();
  }
}

// ---- Own writes.

void Site::read_stamp(Bytes text) {
  const std::size_t colon = std::min(text.find(':'), text.size());
  const auto writer = parse_unsigned(text.substr(0, colon));
  const auto ms = parse_unsigned(text.substr(std::min(colon + 1, text.size())));
  if (!writer || !ms) return;
  const Time before = std::exchange(stamp_, std::min<Time>(*ms, Time{1} << 48) * kTimePerMs);
  // A time that is ahead of the wall clock must not stand still until that has caught up.
  if (clock_ > stamp_ && stamp_ > before) clock_ += std::min(stamp_ - before, kClockStepMax) / 2;
  if (std::exchange(writer_, *writer) == *writer) return;
  position_ = own_database_ = 0;
  has_seen_more_ = true;
  // The writes of a node that is no site cannot be merged. So its keys are of a past of their own.
  if (writer_ == 0) replace({.slots = Slots::all()});
}

// The time does not depend on where sections end: a replica ends them elsewhere.
void Site::add_own(Bytes raw, std::size_t bytes_left) {
  if (!open_) {
    if (writer_ == 0 || own_slots_.empty()) return;
    const bool is_first = has_seen_more_ || had_ == nullptr;
    if (is_first) had_ = std::make_shared<Progress>(has_.only(own_slots_));
    clock_ = std::max(stamp_, clock_ + (std::exchange(has_seen_more_, false) ? 1 : 0));
    open_ = Section{.site = name_,
                    .writer = writer_,
                    .time = clock_,
                    .from = position_,
                    .had = had_,
                    .previous = is_first ? 0 : own_time_,
                    .database = own_database_};
    own_time_ = clock_;
    open_->bytes.reserve(std::min(bytes_left + raw.size(), kSectionBytes + raw.size() + 64));
  }
  if (std::exchange(own_database_, database_) != database_)
    resp::append_command(open_->bytes, {"SELECT", std::to_string(database_)});
  open_->bytes += raw;
}

void Site::end_own() {
  if (!open_) return;
  open_->to = position_ += open_->bytes.size();
  if (open_->bytes.capacity() > open_->bytes.size() * 9 / 8 + 256) free_spare_room(open_->bytes);
  open_->add_to(has_);
  journal_.append(*std::exchange(open_, std::nullopt));
}

void Site::read_own_slots(Unpacker in) {
  const Slots slots = Progress::unpack(in).slots();
  const bool has_keys = in.number(1) != 0;
  if (!in.is_good()) return;
  own_slots_ = slots;
  had_.reset();
  Progress added = slots.without(has_);
  if (has_keys && !added.empty()) {
    own_time_ = clock_ = std::max(stamp_, clock_ + 1);
    ++position_;
    added = added.map({}, [&](Seen& seen, const Seen&) { return seen.add(last_own()), true; });
  }
  for (Progress* const progress : {&has_, &trimmed_, &rested_}) progress->add(added);
}

// ---- What the primary has done.

void Site::add_last() {
  const Section& section = journal_.sections().back();
  section.add_to(has_);
  merged_time_ = std::max(merged_time_, section.time);
  has_seen_more_ = true;
}

void Site::read_merged(Unpacker in, Bytes behind) {
  is_in_outcome_ = true;
  if (!has_merged_) {
    Section section = Section::unpack(in, journal_.empty() ? nullptr : &journal_.sections().back());
    if (const std::size_t size = in.number(behind.size())) section.bytes = behind.substr(0, size);
    if (!in.is_good()) return;
    journal_.append(std::move(section));
    (void)merge_.take_last(has_, nullptr);
    add_last();
  }
  clock_ = std::max(clock_, merged_time_);  // not before the stamp, on the primary either
}

void Site::read_trim(Unpacker in) {
  const Progress to = Progress::unpack(in), stable = Progress::unpack(in);
  if (!in.is_good()) return;
  while (!journal_.empty() && journal_.sections().front().is_in(to)) {
    const Section& section = journal_.sections().front();
    if (!section.is_in(stable)) traces_.add(section);
    section.add_to(trimmed_);
    journal_.trim_front();
  }
  rested_.add(trimmed_.common(stable));
  traces_.erase(trimmed_.without(rested_.lacking(trimmed_)));
  merge_.after_trim(trimmed_);
}

// ---- The state of slots.

void Site::replace(SlotState state) {
  const Slots& slots = state.slots;
  journal_.forget(slots);
  for (Section& section : state.sections) journal_.append(std::move(section));
  merge_.replace(slots, std::move(state.merge));
  traces_.erase(slots);
  traces_.merge(state.traces.only(slots));
  const auto set = [&](Progress& ours, const Progress& theirs) {
    ours = ours.without(slots);
    ours.add(theirs.only(slots));
  };
  set(has_, state.has);
  set(trimmed_, state.trimmed);
  set(rested_, state.rested);
  own_slots_ = own_slots_.only(has_);
  for (const Progress::Span& span : state.has.spans())
    clock_ = std::max(clock_, span.seen.latest());
  has_seen_more_ = true;
}

void Site::pack_before_sections(const Slots& slots, Packer& out) const {
  slots.slots().pack(out);
  for (const Progress* const progress : {&has_, &trimmed_, &rested_})
    progress->only(slots).pack(out);
}

void Site::pack_behind_sections(const Slots& slots, Packer& out) const {
  out.number(0);
  merge_.pack(out, slots);
  traces_.pack(out, slots);
}

std::string Site::pack(const Slots& slots) const {
  Packer out;
  pack_before_sections(slots, out);
  for (const Section& section : journal_.sections()) pack_listed(section, slots, out);
  pack_behind_sections(slots, out);
  return std::move(out.bytes);
}

std::optional<SlotState> SlotState::unpack(Unpacker& in) {
  SlotState state{.slots = Progress::unpack(in),
                  .has = Progress::unpack(in),
                  .trimmed = Progress::unpack(in),
                  .rested = Progress::unpack(in)};
  while (in.number(1) != 0)
    state.sections.push_back(
        Section::unpack(in, state.sections.empty() ? nullptr : &state.sections.back()));
  state.merge = MergeState::unpack(in);
  state.traces = Traces::unpack(in);
  return in.is_good() ? std::optional(std::move(state)) : std::nullopt;
}

std::shared_ptr<SavedSite> Site::begin_saving(std::shared_ptr<store::TransferMemory> memory) {
  Packer out, tail;
  out.number(kFormat);
  own_slots_.pack(out);
  out.number(given_up_.size());
  for (const std::string& name : given_up_) out.text(name);
  last_own().pack(out);
  for (const std::uint64_t number : {clock_, stamp_}) out.number(number);
  for (const unsigned number : {own_database_, database_, has_seen_more_ ? 1U : 0U})
    out.number(number);
  pack_before_sections(has_, out);
  pack_behind_sections(has_, tail);
  home_moves_.pack(tail);
  return std::make_shared<SavedSite>(std::move(out.bytes), journal_.cut(std::move(memory)),
                                     has_.slots(), std::move(tail.bytes));
}

std::string Site::save() {
  const std::shared_ptr<SavedSite> saved = begin_saving(std::make_shared<store::TransferMemory>());
  std::string all;
  while (saved->append_piece(all)) {
  }
  return all;
}

bool Site::load(Bytes saved) {
  Unpacker in(saved);
  if (in.number() != kFormat) return false;
  Slots own_slots = Progress::unpack(in);
  std::set<std::string> given_up = unpack_names(in);
  const Dot own = Dot::unpack(in);
  const Time clock = in.number(UINT64_MAX / 2), stamp = in.number(UINT64_MAX / 2);
  const auto own_database = in.number(UINT16_MAX), database = in.number(UINT16_MAX);
  const bool has_seen_more = in.number(1) != 0;
  std::optional<SlotState> state = SlotState::unpack(in);
  if (!state) return false;
  replace(*std::move(state));
  own_slots_ = std::move(own_slots);
  given_up_ = std::move(given_up);
  home_moves_ = HomeMoves::unpack(in);
  own_time_ = own.time;
  writer_ = own.writer;
  position_ = own.position;
  clock_ = clock;
  stamp_ = stamp;
  own_database_ = static_cast<unsigned>(own_database);
  database_ = static_cast<unsigned>(database);
  has_seen_more_ = has_seen_more;
  return true;
}

}  // namespace banyan::active
