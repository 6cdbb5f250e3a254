// What the primary of a site writes to its log in addition to the writes of its clients.
#include "protocols/active/site.h"

namespace banyan::active {

namespace {

// A write that is this much older than a write at rest is assumed never to arrive, not even from a
// primary that was replaced without knowing it. The floor is a multiple of this step, so that nodes
// choose the same floor and their spans can be joined.
constexpr Time kFloorStep = 600'000 * kTimePerMs;
// Each section lists all writers above the floor, and each restart adds a writer. The step
// therefore shrinks while nodes keep restarting.
constexpr Time kFloorStepMin = kFloorStep / 16;
constexpr std::ptrdiff_t kWritersMax = 16;

Time floor_below(Time time, Time step) { return time < step ? 0 : (time / step - 1) * step; }

}  // namespace

std::string Site::stamp_text(Writer writer) {
  return note_text(Note::stamp, std::to_string(writer) + ":");
}

void Site::write_lost(const Progress& lost, Data& data) const {
  Progress all = lost.only(has_.lacking(lost));
  if (!lost.empty() && all.without(has_.lacking(lost_)).empty()) return;
  if (!lost.empty()) all.add(lost_);
  data.write_note(Note::lost, pack_all(all));
}

void Site::write_home_moves(const HomeMoves& moves, Data& data) const {
  if (HomeMoves(home_moves_).add(moves)) data.write_note(Note::homes, pack_all(moves));
}

// All sites have seen the writes that are at rest, so all their future writes will have later
// times.
void Site::write_floor(const Progress& kept, Data& data) const {
  const Progress rested = rested_.only(own_slots_).common(kept), has = has_.only(own_slots_);
  Time latest = UINT64_MAX;
  for (const Progress::Span& span : rested.spans()) latest = std::min(latest, span.seen.latest());
  if (rested.empty()) return;
  Time step = kFloorStep, floor = floor_below(latest, step);
  const auto is_crowded = [&](const Progress::Span& span) {
    return std::ranges::count_if(span.seen.dots(),
                                 [&](const Dot& dot) { return dot.time > floor; }) > kWritersMax;
  };
  while (step > kFloorStepMin && std::ranges::any_of(has.spans(), is_crowded))
    floor = floor_below(latest, step /= 2);
  const auto gains = [&](const Progress::Span& span) {
    const bool is_apart =
        has.spans().size() > 1 && span.seen.floor() != has.spans()[0].seen.floor();
    return (is_apart && span.seen.floor() < floor) ||
           std::ranges::any_of(span.seen.dots(), [&](const Dot& dot) { return dot.time <= floor; });
  };
  if (std::ranges::any_of(has.spans(), gains)) data.write_note(Note::floor, std::to_string(floor));
}

// ---- The writes of other sites.

Site::TakeResult Site::take(const Section& section, const Slots& slots, Block& out) {
  const Progress lacking = has_.only(section.lacking_in(has_).only(slots));
  // This site may already have the beginning of the section, and more of it in some slots than in
  // others.
  std::map<Position, Slots> parts;
  for (const Progress::Span& span : lacking.spans())
    parts[std::max(section.from, span.seen.of(section.writer))].append({span.first, span.last});
  for (const auto& [from, part_slots] : parts) {
    const Section part = section.narrowed(part_slots, from);
    const Progress needed = part.needed();
    if (!has_.has(needed)) return TakeResult::early;
    const std::optional<Cover> cover = part.cover();
    if (!needed.has(trimmed_.only(part_slots)) || journal_.has_cover_of(needed) ||
        (cover && !needed.has(cover->writes.common(has_))))
      return TakeResult::too_old;
    std::optional<Position> end = take_part(part, out);
    if (!end) return TakeResult::busy;
    while (*end < section.to)
      end = take_part(section.narrowed(part_slots, *end), out).value_or(*end);
  }
  return TakeResult::taken;
}

// Returns the position up to which the part was merged, or nullopt if the merge is busy.
std::optional<Position> Site::take_part(const Section& part, Block& out) {
  if (!merge_.parked().restore_for(part, out)) return std::nullopt;
  journal_.append(part);
  Block outcome(out.data());
  Merge::Taken taken = merge_.take_last(has_, &outcome, true, postponed == nullptr);
  if (taken.is_busy) {
    journal_.drop_last();
    if (!taken.answers.empty()) finish(out, std::move(taken.answers));
    return std::nullopt;
  }
  add_last();
  const Section section = journal_.last();  // the merge may have truncated it
  Packer note;
  section.pack(note, !taken.is_verbatim);
  note.number(taken.is_verbatim ? section.bytes.size() : 0);
  out.note(section.database, Note::merged, note.bytes);
  if (taken.is_verbatim) out.add(section.database, section.bytes, taken.last_database);
  out.add(outcome);
  if (!taken.answers.empty()) finish(out, std::move(taken.answers));
  return section.to;
}

void Site::finish(Block& out, Merge::Answers answers) {
  merge_.finish(out, answers);
  if (postponed != nullptr) return void(std::ranges::move(answers, std::back_inserter(*postponed)));
  out.run_own(answers);
  has_merged_ = true;
  out.commit();
  has_merged_ = false;
}

}  // namespace banyan::active
