// What the primary of a site writes to its log, beside the writes of its clients.
#include "protocols/active/site.h"

namespace banyan::active {

namespace {

// A write that is so much older than one at rest will not come any more, not even from a primary
// that was replaced without knowing it. Nodes agree on multiples of it, so their spans can join.
constexpr Time kFloorStep = 600'000 * kTimePerMs;
// Each section names all writers above the floor. While nodes keep restarting, the step is shorter.
constexpr Time kFloorStepMin = kFloorStep / 16;
constexpr std::ptrdiff_t kWritersMax = 16;

Time floor_below(Time time, Time step) { return time < step ? 0 : (time / step - 1) * step; }

void write_note(Note kind, Bytes content, Data& data) {
  Block out(data);
  out.note(0, kind, content);
  out.commit();
}

}  // namespace

std::string Site::stamp_text(Writer writer) {
  return note_text(Note::stamp, std::to_string(writer) + ":");
}

void Site::write_own_slots(const Slots& slots, bool has_keys, Data& data) {
  Packer out;
  slots.pack(out);
  out.number(has_keys ? 1 : 0);
  write_note(Note::slots, out.bytes, data);
}

void Site::write_forget(const Slots& slots, Data& data) {
  write_note(Note::replaced, Site("", {}).pack(slots), data);
}

void Site::write_given_up(const std::set<std::string>& sites, Data& data) {
  Packer out;
  pack_names(sites, out);
  write_note(Note::given_up, out.bytes, data);
}

void Site::write_home_moves(const HomeMoves& moves, Data& data) const {
  if (!HomeMoves(home_moves_).add(moves)) return;
  Packer out;
  moves.pack(out);
  write_note(Note::homes, out.bytes, data);
}

void Site::write_trim(const Progress& to, const Progress& stable, Data& data) {
  Packer out;
  to.pack(out);
  stable.pack(out);
  write_note(Note::trimmed, out.bytes, data);
}

// All sites have seen these writes, so all that they will still write is later.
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
  if (std::ranges::any_of(has.spans(), gains)) write_note(Note::floor, std::to_string(floor), data);
}

bool Site::write_repairs(Data& data, std::size_t bytes) {
  merge_.write_repairs(data, bytes);
  return merge_.has_repairs();
}

// ---- The writes of other sites.

Site::Verdict Site::take(const Section& section, const Slots& slots, Block& out) {
  const Progress lacking = has_.only(section.lacking_in(has_).only(slots));
  // This site may have the beginning of it, and in some slots more than in others.
  std::map<Position, Slots> parts;
  for (const Progress::Span& span : lacking.spans())
    parts[std::max(section.from, span.seen.of(section.writer))].append({span.first, span.last});
  for (const auto& [from, part_slots] : parts) {
    const Section part = section.narrowed(part_slots, from);
    const Progress needed = part.needed();
    if (!has_.has(needed)) return Verdict::early;
    if (!needed.has(trimmed_.only(part_slots))) return Verdict::too_old;
    std::optional<Position> end = take_part(part, out);
    if (!end) return Verdict::busy;
    while (*end < section.to)
      end = take_part(section.narrowed(part_slots, *end), out).value_or(*end);
  }
  return Verdict::taken;
}

// Returns the position up to which it has taken it; none if the merge is busy.
std::optional<Position> Site::take_part(const Section& part, Block& out) {
  journal_.append(part);
  Block outcome(out.data());
  Merge::Taken taken = merge_.take_last(has_, &outcome, true);
  if (taken.is_busy) return journal_.drop_last(), std::nullopt;
  add_last();
  const Section section = journal_.last();  // the merge may have cut it
  Packer note;
  section.pack(note, !taken.is_verbatim);
  note.number(taken.is_verbatim ? section.bytes.size() : 0);
  out.note(section.database, Note::merged, note.bytes);
  if (taken.is_verbatim) out.add(section.database, section.bytes, taken.last_database);
  out.add(outcome);
  if (!taken.answers.empty()) finish(out, std::move(taken.answers));
  return section.to;
}

void Site::finish(Block& out) { finish(out, {}); }

void Site::finish(Block& out, Merge::Answers answers) {
  merge_.finish(out, answers);
  out.run_own(answers);
  has_merged_ = true;
  out.commit();
  has_merged_ = false;
}

}  // namespace banyan::active
