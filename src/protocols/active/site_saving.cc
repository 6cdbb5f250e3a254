// How a Site is written to a snapshot or sent to another node, and read again.
#include "protocols/active/site.h"

namespace banyan::active {

static constexpr std::uint64_t kFormat = 1;

void pack(const Protocols& protocols, Packer& out) {
  out.number(protocols.size());
  for (const auto& [site, version] : protocols) {
    out.text(site);
    out.number(version);
  }
}

Protocols unpack_protocols(Unpacker& in) {
  Protocols protocols;
  for (std::size_t left = in.count(); left > 0 && in.is_good(); --left) {
    const std::string site(in.text());
    protocols[site] = static_cast<unsigned>(in.number(UINT16_MAX));
  }
  return protocols;
}

void Site::pack_around_sections(const Slots& slots, Packer& head, Packer& tail) const {
  slots.slots().pack(head);
  for (const Progress* const progress : {&has_, &trimmed_, &rested_})
    progress->only(slots).pack(head);
  tail.number(0);
  merge_.pack(tail, slots);
  traces_.pack(tail, slots);
}

std::shared_ptr<SavedSite> Site::begin_packing(const Slots& slots) const {
  Packer head, tail;
  pack_around_sections(slots, head, tail);
  confirmed_.only(slots).pack(tail);
  return std::make_shared<SavedSite>(std::move(head.bytes), journal_.sections(), slots.slots(),
                                     std::move(tail.bytes));
}

static SlotState unpack_before_sections(Unpacker& in) {
  return {.slots = Progress::unpack(in),
          .has = Progress::unpack(in),
          .trimmed = Progress::unpack(in),
          .rested = Progress::unpack(in)};
}

// The keys with which a site began have a dot that is shorter than any write. As long as nothing
// else is at rest, the site may have met no other one.
Progress SlotState::presumed_confirmed(const Progress& rested) {
  constexpr Position kWriteBytesMin = 14;
  return rested.map({}, [](Seen& seen, const Seen&) {
    return std::ranges::any_of(seen.dots(),
                               [](const Dot& dot) { return dot.position >= kWriteBytesMin; });
  });
}

std::optional<SlotState> SlotState::unpack(Unpacker& in) {
  SlotState state = unpack_before_sections(in);
  while (in.number(1) != 0)
    state.sections.push_back(
        Section::unpack(in, state.sections.empty() ? nullptr : &state.sections.back()));
  state.merge = MergeState::unpack(in);
  state.traces = Traces::unpack(in);
  state.confirmed = in.is_at_end() ? presumed_confirmed(state.rested) : Progress::unpack(in);
  return in.is_good() ? std::optional(std::move(state)) : std::nullopt;
}

std::shared_ptr<SavedSite> Site::begin_saving() const {
  Packer out, tail;
  out.number(kFormat);
  own_slots_.pack(out);
  pack_names(given_up_, out);
  last_own().pack(out);
  for (const std::uint64_t number : {clock_, stamp_}) out.number(number);
  for (const unsigned number : {own_database_, database_, has_seen_more_ ? 1U : 0U})
    out.number(number);
  pack_around_sections(has_, out, tail);
  home_moves_.pack(tail);
  lost_.pack(tail);
  confirmed_.pack(tail);
  active::pack(protocols_, tail);
  return std::make_shared<SavedSite>(std::move(out.bytes), journal_.sections(), has_.slots(),
                                     std::move(tail.bytes));
}

bool Site::load_head(Unpacker& in) {
  if (in.number() != kFormat) return false;
  Slots own_slots = Progress::unpack(in);
  std::set<std::string> given_up = unpack_names(in);
  const Dot own = Dot::unpack(in);
  const Time clock = in.number(UINT64_MAX / 2), stamp = in.number(UINT64_MAX / 2);
  const auto own_database = in.number(UINT16_MAX), database = in.number(UINT16_MAX);
  const bool has_seen_more = in.number(1) != 0;
  SlotState state = unpack_before_sections(in);
  if (!in.is_good()) return false;
  replace(std::move(state));
  own_slots_ = std::move(own_slots);
  given_up_ = std::move(given_up);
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

bool Site::load_part(Bytes part) {
  Unpacker in(part);
  if (loading_ == Loading::head && !load_head(in)) return false;
  loading_ = std::max(loading_, Loading::sections);
  while (loading_ == Loading::sections && !in.is_at_end()) {
    if (in.number(1) == 0)
      loading_ = Loading::tail;
    else if (const Section section = Section::unpack(in); in.is_good())
      journal_.append(section);
  }
  loaded_tail_ += in.rest();
  return in.is_good();
}

bool Site::end_loading() {
  const std::string tail = std::exchange(loaded_tail_, {});
  Unpacker in(tail);
  MergeState merge = MergeState::unpack(in);
  const Traces traces = Traces::unpack(in);
  if (loading_ != Loading::tail || !in.is_good()) return false;
  merge_.replace(has_, std::move(merge));
  traces_.merge(traces.only(has_));
  home_moves_ = HomeMoves::unpack(in);
  lost_ = Progress::unpack(in);
  confirmed_ = in.is_at_end() ? SlotState::presumed_confirmed(rested_) : Progress::unpack(in);
  protocols_ = unpack_protocols(in);
  return true;
}

}  // namespace banyan::active
