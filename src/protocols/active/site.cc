// How a Site is derived from its log. site_writes.cc has the code that writes to the log on a
// primary.
#include "protocols/active/site.h"

#include "base/after_step.h"
#include "base/check.h"
#include "base/number.h"
#include "resp/request_writer.h"

namespace banyan::active {

// Sections are kept small, because another site merges each of them in one step.
constexpr std::size_t kSectionBytes = 4096;
// A larger step may be a jump of the wall clock.
constexpr Time kClockStepMax = 60'000 * kTimePerMs;

// The invariants that site.h states, as checks.
class Site::Invariants {
 public:
  explicit Invariants(const Site& site) : site_(site), clock_(site.clock_) {}
  void check() const {
    CHECK(site_.trimmed_.has(site_.rested_));
    CHECK(site_.has_.has(site_.trimmed_));
    CHECK(site_.own_slots_.without(site_.has_).empty());
    CHECK(site_.clock_ >= clock_);
    if (site_.journal_.empty()) return;
    // The site has the writes of its journal, and all that their writers had seen.
    const Section last = site_.journal_.last();
    CHECK(site_.has_.has(last.needed()) && last.is_in(site_.has_));
  }

 private:
  const Site& site_;
  Time clock_;
};

Site::Site(std::string name, const HashSecret& secret, std::shared_ptr<Shelf> shelf)
    : name_(std::move(name)), journal_(secret, std::move(shelf)), merge_(name_, journal_) {}

Bytes Site::read(Bytes entries, std::optional<std::size_t> bytes) {
  const AfterStep<Invariants> checked(*this);
  const std::size_t left_at_end =
      entries.size() - std::min(entries.size(), bytes.value_or(SIZE_MAX));
  Write write;
  Bytes pending_note;  // a note that belongs to the next write
  while (!entries.empty()) {
    const bool may_end_section = (!is_in_transaction_ || is_in_outcome_) && pending_note.empty();
    if (may_end_section && entries.size() < left_at_end) return end_own(), entries;
    if (may_end_section && open_bytes_.size() >= kSectionBytes) end_own();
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
        is_in_outcome_ = is_in_transaction_ = false;
        continue;
      case short_name("multi"):
        is_in_transaction_ = true;
        continue;
      case short_name("replconf"):
      case short_name("cluster"):
        continue;
      case short_name("ping"):
        if (const auto note = active::read_note(write.words)) {
          const bool belongs_to_write = note->kind == Note::list || note->kind == Note::below ||
                                        note->kind == Note::whole || note->kind == Note::repair;
          if (belongs_to_write)
            pending_note = raw;
          else if (!read_note(*note, raw, entries, bytes.has_value()))
            return {raw.data(), entries.end()};
        }
        continue;
      default:
        // Writes to other slots are not own writes. Such keys arrive here by a migration, or are
        // deleted after one.
        if (!is_in_outcome_ && (own_slots_.is_one_span_of_all() || write.concerns(own_slots_)))
          add_own(pending_note.empty() ? raw : Bytes(pending_note.data(), raw.end()));
        pending_note = {};
    }
  }
  end_own();
  is_in_transaction_ = false;
  return {};
}

bool Site::read_note(const NoteView& note, Bytes raw, Bytes following, bool may_be_busy) {
  if (note.kind == Note::gap || (note.kind == Note::floor && is_in_outcome_)) return true;
  end_own();
  Unpacker in(note.content);
  if (note.kind == Note::stamp) read_stamp(note.content);
  if (note.kind == Note::slots) read_own_slots(in);
  if (note.kind == Note::merged) return read_merged(in, following, may_be_busy);
  if (note.kind == Note::own) is_in_outcome_ = false;
  if (note.kind == Note::trimmed) read_trim(in);
  if (note.kind == Note::given_up) given_up_ = unpack_names(in);
  if (note.kind == Note::homes) home_moves_.add(HomeMoves::unpack(in));
  if (note.kind == Note::lost) lost_ = Progress::unpack(in);
  if (note.kind == Note::protocols) protocols_ = unpack_protocols(in);
  if (note.kind == Note::due)
    if (auto repair = MergeState::Repair::unpack(in)) merge_.add_repair(*std::move(repair));
  if (note.kind == Note::replaced) {
    is_in_outcome_ = true;
    if (std::optional<SlotState> state = SlotState::unpack(in)) replace(*std::move(state));
  }
  if (note.kind == Note::floor) {
    add_own(raw);
    if (open_) open_->floor = std::min(parse_unsigned(note.content).value_or(0), open_->time);
    end_own();
    had_.reset();
  }
  return true;
}

// ---- Own writes.

void Site::read_stamp(Bytes text) {
  const std::size_t colon = std::min(text.find(':'), text.size());
  const auto writer = parse_unsigned(text.substr(0, colon));
  const auto ms = parse_unsigned(text.substr(std::min(colon + 1, text.size())));
  if (!writer || !ms) return;
  const Time before = std::exchange(stamp_, std::min<Time>(*ms, Time{1} << 48) * kTimePerMs);
  // If the site's clock is ahead of the wall clock, it must not stand still until the wall clock
  // has caught up. It advances at half speed instead.
  if (clock_ > stamp_ && stamp_ > before) clock_ += std::min(stamp_ - before, kClockStepMax) / 2;
  if (std::exchange(writer_, *writer) == *writer) return;
  position_ = own_database_ = 0;
  has_seen_more_ = true;
  // The writes of a node that is not a site cannot be merged, so the state is discarded, and the
  // node's keys count as a separate history.
  if (writer_ == 0) replace({.slots = Slots::all()});
}

// The time of a write must not depend on where sections end, because a replica ends them at other
// places.
void Site::add_own(Bytes raw) {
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
  }
  if (std::exchange(own_database_, database_) != database_)
    resp::append_command(open_bytes_, {"SELECT", std::to_string(database_)});
  open_bytes_ += raw;
}

void Site::end_own() {
  if (!open_) return;
  open_->bytes = open_bytes_;
  open_->to = position_ += open_bytes_.size();
  open_->add_to(has_);
  journal_.append(*std::exchange(open_, std::nullopt));
  open_bytes_.clear();
  if (open_bytes_.capacity() > 4 * kSectionBytes) std::string().swap(open_bytes_);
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

// ---- Replaying the primary's merges and trims.

void Site::add_last() {
  const Section section = journal_.last();
  section.add_to(has_);
  merged_time_ = std::max(merged_time_, section.time);
  has_seen_more_ = true;
}

bool Site::read_merged(Unpacker in, Bytes following, bool may_be_busy) {
  is_in_outcome_ = true;
  if (!has_merged_) {
    Section section = Section::unpack(in);
    if (const std::size_t size = in.number(following.size()))
      section.bytes = following.substr(0, size);
    if (!in.is_good()) return true;
    journal_.append(section);
    if (merge_.take_last(has_, nullptr, may_be_busy).is_busy) return journal_.drop_last(), false;
    add_last();
  }
  // The clock advances only after the stamp has been read, on the primary as on its replicas.
  clock_ = std::max(clock_, merged_time_);
  return true;
}

void Site::read_trim(Unpacker in) {
  const Progress to = Progress::unpack(in), stable = Progress::unpack(in);
  if (!in.is_good()) return;
  // Sections that have lost all their slots are in any `to`, so they need a limit of their own.
  constexpr std::size_t kEmptyAtOnce = 1024;
  std::size_t left = trimmed_.has(to) ? kEmptyAtOnce : SIZE_MAX;
  while (left-- > 0 && !journal_.empty() && journal_.at(journal_.first()).is_in(to))
    trim_front(stable);
  rested_.add(trimmed_.common(stable));
  if (!in.is_at_end())
    confirmed_.add(rested_.common(Progress::unpack(in)));
  else if (given_up_.empty())
    confirmed_.add(SlotState::presumed_confirmed(rested_));
  traces_.erase(trimmed_.without(rested_.lacking(trimmed_)));
  merge_.after_trim(trimmed_);
  journal_.shelf().sweep();
}

void Site::trim_alone() {
  const AfterStep<Invariants> checked(*this);
  constexpr std::size_t kBytesAtOnce = 64 * 1024;
  const std::size_t before = journal_.section_bytes();
  while (!journal_.empty() && before - journal_.section_bytes() < kBytesAtOnce) trim_front(rested_);
  merge_.after_trim(trimmed_);
  journal_.shelf().sweep();
}

void Site::trim_front(const Progress& stable) {
  const Section section = journal_.at(journal_.first());
  if (!section.is_in(stable)) traces_.add(section);
  section.add_to(trimmed_);
  journal_.trim_front();
}

// ---- The state of slots.

void Site::replace(SlotState state) {
  const Slots& slots = state.slots;
  journal_.forget(slots);
  for (const Section& section : state.sections) journal_.append(section);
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
  set(confirmed_, state.confirmed);
  own_slots_ = own_slots_.only(has_);
  for (const Progress::Span& span : state.has.spans())
    clock_ = std::max(clock_, span.seen.latest());
  has_seen_more_ = true;
}

}  // namespace banyan::active
