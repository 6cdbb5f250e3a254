// How a Site is written to a snapshot or sent to another node, and read again.
#include "protocols/active/site.h"

namespace banyan::active {

static constexpr std::uint64_t kFormat = 1;

Protocols unpack_protocols(Unpacker& packed) {
  return unpack_map(packed,
                    [](Unpacker& in) { return static_cast<unsigned>(in.number(UINT16_MAX)); });
}

std::shared_ptr<SavedSite> Site::begin_state(const Slots& slots, std::string before,
                                             Bytes after) const {
  before += pack_all(slots.slots(), has_.only(slots), trimmed_.only(slots), rested_.only(slots));
  Packer tail;
  tail.number(0);
  merge_.pack(tail, slots);
  traces_.pack(tail, slots);
  tail.bytes += after;
  return std::make_shared<SavedSite>(std::move(before), journal_.sections(), slots.slots(),
                                     std::move(tail.bytes));
}

std::shared_ptr<SavedSite> Site::begin_packing(const Slots& slots) const {
  return begin_state(slots, "", pack_all(confirmed_.only(slots)));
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
  SlotState state{Progress::unpack(in), Progress::unpack(in), Progress::unpack(in),
                  Progress::unpack(in)};
  while (in.number(1) != 0)
    state.sections.push_back(
        Section::unpack(in, state.sections.empty() ? nullptr : &state.sections.back()));
  state.merge = MergeState::unpack(in);
  state.traces = Traces::unpack(in);
  state.confirmed = in.is_at_end() ? presumed_confirmed(state.rested) : Progress::unpack(in);
  return in.is_good() ? std::optional(std::move(state)) : std::nullopt;
}

std::shared_ptr<SavedSite> Site::begin_saving() const {
  std::string head = pack_all(kFormat, own_slots_, given_up_, last_own(), clock_, stamp_,
                              own_database_, database_, has_seen_more_);
  return begin_state(has_, std::move(head), pack_all(home_moves_, lost_, confirmed_, protocols_));
}

bool Site::load_head(Unpacker& in) {
  if (in.number() != kFormat) return false;
  own_slots_ = Progress::unpack(in);
  given_up_ = unpack_names(in);
  const Dot own = Dot::unpack(in);
  own_time_ = own.time;
  writer_ = own.writer;
  position_ = own.position;
  clock_ = in.number(UINT64_MAX / 2);
  stamp_ = in.number(UINT64_MAX / 2);
  own_database_ = static_cast<unsigned>(in.number(UINT16_MAX));
  database_ = static_cast<unsigned>(in.number(UINT16_MAX));
  has_seen_more_ = in.number(1) != 0;
  const Slots slots = Progress::unpack(in);
  for (Progress* const each : {&has_, &trimmed_, &rested_})
    *each = Progress::unpack(in).only(slots);
  return in.is_good();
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
