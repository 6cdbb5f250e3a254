#include "protocols/active/document_paths.h"

#include "base/number.h"
#include "data/documents/parser.h"
#include "protocols/active/document_edit.h"

namespace banyan::active {

static DocumentEdit document_edit_in(Bytes command) {
  return *DocumentEdit::of(Writes(command).first());
}

// ---- Taking edits.

void DocumentPaths::use(Place& place, Use how, Taken& taken) {
  using enum Use;
  using Pair = std::pair<Use, Use>;
  static constexpr Pair kCommuting[] = {{within, within},   {within, members}, {within, append},
                                        {replace, replace}, {sum, sum},        {append, insert},
                                        {append, pop}};
  static constexpr Pair kDisplacing[] = {{within, insert}, {within, pop}, {within, trim},
                                         {append, trim},   {insert, pop}, {insert, trim},
                                         {pop, pop},       {pop, trim},   {trim, trim}};
  for (std::size_t rival = 0; rival < kUses; ++rival) {
    if (taken.by.has_seen(place.uses[rival])) continue;
    const Pair both = std::minmax({how, static_cast<Use>(rival)});
    taken.commutes &= std::ranges::count(kCommuting, both) > 0;
    taken.is_displaced |= std::ranges::count(kDisplacing, both) > 0;
  }
  place.uses[std::to_underlying(how)].add(taken.by.dot);
}

bool DocumentPaths::take(const Write& write, const Author& by, bool knows_base) {
  using Kind = DocumentEdit::Kind;
  static constexpr Use kUseByKind[] = {Use::replace, Use::other,  Use::other, Use::sum, Use::other,
                                       Use::append,  Use::insert, Use::pop,   Use::trim};
  const std::optional<DocumentEdit> edit = DocumentEdit::of(write);
  if (!edit) return false;
  Taken taken{write.raw, write.database, by};
  Place* place = &places_[{}];
  for (Bytes rest = edit->location; !rest.empty(); bytes_ += 64) {
    use(*place, Use::within, taken);
    const std::string step(documents::take_step(rest).bytes());
    place = &places_.try_emplace({place, step}, Place{place}).first->second;
    place->edits.insert(by.dot);
  }
  if (edit->changes_members()) use(*place->parent, Use::members, taken);
  const bool is_real = edit->kind == Kind::sum && !parse_int(write.words.back());
  use(*place, is_real ? Use::other : kUseByKind[std::to_underlying(edit->kind)], taken);
  // Another site may have trimmed the rival before it applies this edit to the repaired document.
  taken.commutes &= knows_base || by.has_seen(place->assignments);
  if (edit->assigns()) place->assignments.add(by.dot);
  taken.place = place;
  taken_.emplace(by.dot, taken);
  bytes_ += sizeof(Taken) + 64;
  return taken.commutes;
}

// ---- Running them. An edit that the keyspace has is concurrent with the earlier ones that it
// lacks.

const DocumentPaths::Taken* DocumentPaths::find_winner(const Taken& taken,
                                                       const std::set<Dot>& lacking,
                                                       const Stands& stands) const {
  for (const Place* place = taken.place; place != nullptr; place = place->parent)
    for (const Dot& dot : place->assignments.dots())
      if (dot > taken.by.dot && !lacking.contains(dot) && stands(dot)) return &taken_.at(dot);
  return nullptr;
}

// Adds the edits that must run again after an assignment. Returns false if there are too many.
bool DocumentPaths::add_later(const Taken& assignment, const Stands& stands, std::set<Dot>& lacking,
                              Search& search) {
  if (search.is_complete || assignment.by.dot < search.crowded_from) return search.is_complete;
  const std::set<Dot>& edits = assignment.place->edits;
  std::vector<Dot> later;
  for (auto each = edits.upper_bound(assignment.by.dot); each != edits.end(); ++each) {
    if (!lacking.contains(*each)) later.push_back(*each);
    if (later.size() <= kRivalsMax) continue;
    search.crowded_from = later.front();
    return false;
  }
  std::ranges::copy_if(later, std::inserter(lacking, lacking.end()), stands);
  search.is_complete = true;
  return true;
}

void DocumentPaths::report(Taken& loser, const Taken* winner, std::vector<Conflict>& lost) {
  if (std::exchange(loser.is_reported, true)) return;
  const DocumentEdit edit = document_edit_in(loser.command);
  if (winner != nullptr && document_edit_in(winner->command).words == edit.words) return;
  lost.push_back(edit.loss(loser.database, loser.by.site));
}

// The site of the assignment reports all edits that lose, so the last few suffice here.
void DocumentPaths::report_earlier(const Taken& assignment, const Stands& stands,
                                   std::vector<Conflict>& lost) {
  const std::set<Dot>& edits = assignment.place->edits;
  auto each = edits.find(assignment.by.dot);
  for (std::size_t count = 0; count < kRivalsMax && each != edits.begin(); ++count)
    if (const Dot& dot = *--each; !assignment.by.has_seen(dot) && stands(dot))
      report(taken_.at(dot), &assignment, lost);
}

// A base that was restored or renamed is no JSON text, and is taken to have every place.
bool DocumentPaths::has_place(const Base& base, Bytes location) {
  if (std::exchange(parsed_dot_, base.dot) != base.dot) {
    const HashSecret secret{base.dot.writer ^ 0x9e3779b97f4a7c15,
                            ~static_cast<std::uint64_t>(base.dot.time) * 0xbf58476d1ce4e5b9};
    parsed_base_ = documents::Parser(secret).parse(base.value).value_or(documents::Document());
    bytes_ += base.value.size();
  }
  return !parsed_base_.root() || value_at(parsed_base_.root(), location);
}

bool DocumentPaths::run(std::set<Dot> lacking, const Base& base, const Stands& stands, Block& out,
                        std::vector<Conflict>& lost) {
  bool is_exact = true;
  std::map<const Place*, Search> searches;
  for (const Dot& dot : lacking) {
    const auto found = taken_.find(dot);
    if (found == taken_.end()) continue;
    Taken& taken = found->second;
    const DocumentEdit edit = document_edit_in(taken.command);
    // A later replacement needs the member to exist, so it does not decide whether it does.
    if (const Taken* const winner = find_winner(taken, lacking, stands);
        winner != nullptr && (winner->place != taken.place || !edit.changes_members())) {
      report(taken, winner, lost);
      continue;
    }
    const store::Entry* const entry = out.data().find(taken.database, edit.words[1]);
    std::optional<Command> command = edit.command_for(entry);
    if (command && edit.discards() && dot < base.dot) {
      is_exact = false;
      if (has_place(base, edit.location)) command.reset();
    }
    if (command && edit.assigns() && !add_later(taken, stands, lacking, searches[taken.place]))
      command.reset();
    if (command && edit.kind == DocumentEdit::Kind::sum && !edit.target_in(entry).is_int64() &&
        taken.place->uses[std::to_underlying(Use::sum)].dots().size() > 1)
      is_exact = false;
    if (taken.is_displaced) report(taken, nullptr, lost);
    if (!command || !out.run(taken.database, *command)) {
      // A removal has lost nothing if its member is gone anyway.
      if (edit.kind != DocumentEdit::Kind::remove || edit.target_in(entry))
        report(taken, nullptr, lost);
      is_exact = false;
    } else if (edit.assigns()) {
      report_earlier(taken, stands, lost);
    }
  }
  return is_exact;
}

}  // namespace banyan::active
