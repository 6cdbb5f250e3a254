#include "protocols/active/peers.h"

namespace banyan::active {

Report Report::unpack(Unpacker& in) {
  return {.has = Progress::unpack(in),
          .is_complete = in.number(1) != 0,
          .kept = unpack_map(in, Progress::unpack)};
}

// ---- Follow or copy.

bool is_confirmed(const Site& site) {
  const auto is_blank = [](Seen&, const Seen& confirmed) { return confirmed == Seen(); };
  return site.own_slots().map(site.confirmed(), is_blank).empty();
}

Standing Standing::of(const Site& site, const Slots& slots, Data& data) {
  Standing standing{.has = site.has().only(slots),
                    .trimmed = site.trimmed().only(slots),
                    .rested = site.rested().only(slots),
                    .confirmed = site.confirmed().only(slots)};
  for (unsigned database = 0; database < data.keyspace().database_count(); ++database)
    standing.keys += data.keyspace().database(database).size();
  for (const Progress::Span& span : standing.has.spans())
    if (data.has_keys(Slots::of(span.first, span.last)))
      standing.filled.append({span.first, span.last});
  return standing;
}

// The 0 has no meaning, but the protocol expects a number in its place.
void Standing::pack(Packer& out) const {
  out.add(has, trimmed, rested, filled, too_old, copying, followed);
  out.add(oldest_protocol, newest_protocol, node, 0, confirmed, keys);
}

Standing Standing::unpack(Unpacker& in) {
  Standing standing{Progress::unpack(in), Progress::unpack(in), Progress::unpack(in),
                    Progress::unpack(in), Progress::unpack(in), Progress::unpack(in),
                    in.number()};
  // A site that is too old is read only as far as its refusal needs. Version 1 names no versions.
  for (unsigned* const version : {&standing.oldest_protocol, &standing.newest_protocol})
    *version = in.is_at_end() ? 1 : static_cast<unsigned>(in.number(UINT16_MAX));
  if (standing.newest_protocol < kOldestProtocol) return standing;
  standing.node = in.number();
  (void)in.number();
  standing.confirmed = Progress::unpack(in);
  standing.keys = in.number(std::uint64_t{1} << 48);
  return standing;
}

std::optional<unsigned> Standing::protocol() const {
  const unsigned common = std::min(newest_protocol, kNewestProtocol);
  if (common < std::max(oldest_protocol, kOldestProtocol)) return std::nullopt;
  return common;
}

Plan make_plan(const Standing& asking, const Standing& asked, bool has_later_name) {
  const Slots shared = asking.has.only(asked.has).slots(), slots = shared.without(asked.copying);
  Slots other_lacks = slots.only(asked.has.lacking(asking.trimmed));
  Slots lacks = slots.only(asking.has.lacking(asked.trimmed));
  const Slots too_old = slots.only(asking.too_old).without(lacks).without(other_lacks);
  (has_later_name ? lacks : other_lacks).add(too_old);
  // Writes that are at rest have left no traces. Only a site that has those writes can therefore
  // work out what the other site has changed.
  const Slots both = lacks.only(other_lacks);
  Slots is_new = both.only(asking.has.lacking(asked.rested)).only(asked.filled);
  Slots other_is_new = both.only(asked.has.lacking(asking.rested)).only(asking.filled);
  const Slots has_lost = both.only(asking.has.lacking(asked.confirmed));
  const Slots other_has_lost = both.only(asked.has.lacking(asking.confirmed));
  (is_new = is_new.without(other_has_lost)).add(has_lost);
  (other_is_new = other_is_new.without(has_lost)).add(other_has_lost);
  Slots less = asking.has.map(asked.has, [&](const Seen& ours, const Seen& theirs) {
    // The keys with which a site began count as a single byte, however many they are.
    const bool by_keys = ours.common(theirs) == Seen();
    return std::tuple(asking.followed, by_keys ? asking.keys : ours.bytes_beyond(theirs),
                      !has_later_name) <
           std::tuple(asked.followed, by_keys ? asked.keys : theirs.bytes_beyond(ours),
                      has_later_name);
  });
  // A site that has begun to copy continues, even though the writes that it replays make it the
  // site with more writes.
  less.add(asking.copying);
  Plan plan{.shared = shared,
            .follow = slots.without(lacks).without(other_lacks),
            .copy = lacks.without(other_lacks)};
  plan.copy.add(is_new.without(other_is_new));
  plan.copy.add(both.without(is_new).without(other_is_new).only(less));
  plan.copy.add(is_new.only(other_is_new).only(less));
  plan.untraced = plan.copy.only(asked.has.lacking(asking.rested)).only(asking.filled);
  return plan;
}

// ---- Reports.

bool Peers::on_report(const std::string& from, const Report& report, const BySite& clocks) {
  has_[from].replace(report.has);
  if (!site_.has().has(report.has)) return !report.is_complete;
  for (const std::string& name : names_) {
    if (const auto kept = report.kept.find(name);
        kept != report.kept.end() && !kept_[name].has(kept->second)) {
      kept_[name].add(kept->second);
      reach_[name].add(kept->second);
    }
    if (const auto clock = clocks.find(name); clock != clocks.end())
      clocks_[name].add(clock->second.only(report.has));
  }
  return true;
}

static Progress clock_in(const Slots& slots, UnixMs time) {
  return slots.slots().map(
      {}, [&](Seen& seen, const Seen&) { return seen.raise_floor(static_cast<Time>(time)), true; });
}

UnixMs Peers::clock(const std::string& name, const Slots& slots) const {
  const auto found = clocks_.find(name);
  Time least = INT64_MAX;
  (void)slots.map(
      found != clocks_.end() ? found->second : Progress(),
      [&](Seen&, const Seen& clock) { return least = std::min(least, clock.floor()), false; });
  return static_cast<UnixMs>(least);
}

BySite Peers::clocks(const Slots& slots, UnixMs own) const {
  BySite all{{site_.name(), clock_in(slots, own)}};
  for (const auto& [name, clock] : clocks_) all[name] = clock.only(slots);
  return all;
}

void Peers::limit_clocks(UnixMs now) {
  for (auto& [name, clock] : clocks_) clock = clock.common(clock_in(clock, now));
}

Progress Peers::has(const std::string& name) const {
  Progress progress = site_.rested();
  for (const auto* const reported : {&has_, &kept_})
    if (const auto found = reported->find(name); found != reported->end())
      progress.add(found->second);
  return progress;
}

Report Peers::report(const Slots& slots, const Progress& kept) const {
  Report report{.has = site_.has().only(slots)};
  for (const auto& [name, progress] : kept_) report.kept[name] = progress.only(slots);
  report.kept[site_.name()] = kept.only(slots);
  return report;
}

// ---- Trimming.

Progress Peers::kept_by_all(const std::set<std::string>& but) const {
  Progress all = site_.has();
  for (const std::string& name : names_) {
    if (but.contains(name)) continue;
    const auto kept = kept_.find(name);
    all = all.common(kept != kept_.end() ? kept->second : Progress());
  }
  return all;
}

Progress Peers::stable() const {
  Progress all = kept_by_all(site_.given_up());
  all.add(site_.rested());
  return all;
}

// Returns the writes that each site either keeps, or can get only by a copy.
Progress Peers::unneeded() const {
  Progress all = site_.has();
  for (const std::string& name : names_) {
    if (site_.given_up().contains(name)) continue;
    Progress each = kept_.contains(name) ? kept_.at(name) : Progress();
    if (const auto reach = reach_.find(name); reach != reach_.end())
      each.add(site_.has().only(reach->second.lacking(site_.trimmed().only(reach->second))));
    all = all.common(each);
  }
  return all;
}

bool Peers::trim(const Limit& limit, Data& data) {
  constexpr std::size_t kSectionsAtOnce = 256, kTracedBytesAtOnce = 64 * 1024;
  const Journal& journal = site_.journal();
  const Progress stable = this->stable();
  stable_end_ = std::max(stable_end_, journal.first());
  const Journal::Number look_end = std::min(journal.end(), stable_end_ + kSectionsAtOnce);
  while (stable_end_ < look_end && journal.at(stable_end_).is_in(stable))
    journal.sections().pass(stable_end_++);
  if (stable_end_ >= checkpoint_.end) {
    trimmable_end_ = stable_end_ == journal.end() ? stable_end_ : checkpoint_.stable;
    checkpoint_ = {stable_end_, journal.end()};
  }
  Progress to = site_.trimmed();
  Journal::Number end = journal.first();
  std::size_t bytes = journal.section_bytes(), traced = 0;
  const Progress useless = bytes > limit.useless_bytes ? unneeded() : Progress();
  for (; end < journal.end(); ++end) {
    const Section section = journal.at(end);
    const bool is_useless =
        bytes > limit.useless_bytes && !stable.has(useless) && section.is_in(useless);
    const bool is_forced = (bytes > limit.bytes || is_useless) && section.time <= limit.spared;
    if (end >= trimmable_end_ && !is_forced && !section.had->empty()) break;
    if (end - journal.first() == kSectionsAtOnce || traced > kTracedBytesAtOnce) {
      data.write_note(Note::trimmed, pack_all(to, stable, confirmed()));
      return true;
    }
    section.add_to(to);
    bytes -= section.memory_bytes();
    if (end >= stable_end_) traced += section.bytes.size();
  }
  const Slots traced_slots = site_.rested().lacking(site_.trimmed());
  if (end > journal.first() || !traced_slots.without(stable.lacking(site_.trimmed())).empty() ||
      has_new_confirmation())
    data.write_note(Note::trimmed, pack_all(to, stable, confirmed()));
  return stable_end_ == look_end && look_end < journal.end();
}

}  // namespace banyan::active
