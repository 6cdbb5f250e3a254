#include "protocols/active/journal/progress.h"

#include "base/check.h"

namespace banyan::active {

// This limit is low enough that sums of times or positions cannot overflow.
static constexpr std::uint64_t kDotNumberMax = std::uint64_t{1} << 60;

Dot Dot::unpack(Unpacker& in) {
  return {.time = in.number(kDotNumberMax),
          .writer = in.number(),
          .position = in.number(kDotNumberMax)};
}

bool Seen::has(const Seen& other) const {
  return other.floor_ <= floor_ &&
         std::ranges::all_of(other.dots_, [&](const Dot& dot) { return has(dot); });
}

Time Seen::latest() const {
  Time time = floor_;
  for (const Dot& dot : dots_) time = std::max(time, dot.time);
  return time;
}

std::uint64_t Seen::bytes_beyond(const Seen& other) const {
  std::uint64_t bytes = 0;
  for (const Dot& dot : dots_)
    if (!other.has(dot)) bytes += dot.position - other.of(dot.writer);
  return bytes;
}

void Seen::add(const Dot& dot) {
  if (has(dot)) return;
  const auto at = std::ranges::lower_bound(dots_, dot.writer, {}, &Dot::writer);
  if (at != dots_.end() && at->writer == dot.writer)
    *at = dot;
  else
    dots_.insert(at, dot);
}

void Seen::add(const Seen& other) {
  raise_floor(other.floor_);
  for (const Dot& dot : other.dots_) add(dot);
}

void Seen::raise_floor(Time floor) {
  if (floor <= floor_) return;
  floor_ = floor;
  std::erase_if(dots_, [&](const Dot& dot) { return dot.time <= floor; });
}

Seen Seen::common(const Seen& other) const {
  Seen both;
  both.floor_ = std::min(floor_, other.floor_);
  for (const Dot& dot : dots_)
    if (other.has(dot)) both.add(dot);
  for (const Dot& dot : other.dots_)
    if (has(dot)) both.add(dot);
  return both;
}

Seen Seen::unpack(Unpacker& in) {
  Seen seen;
  seen.floor_ = in.number(kDotNumberMax);
  for (std::size_t left = in.count(); left > 0; --left) seen.add(Dot::unpack(in));
  return seen;
}

Progress Progress::of(Slot first, Slot last) {
  Progress progress;
  progress.append({first, last});
  return progress;
}

void Progress::append(Span span) {
  CHECK(span.first <= span.last && span.last < kClusterSlots);
  CHECK(spans_.empty() || spans_.back().last < span.first);
  if (!spans_.empty() && spans_.back().last + 1 == span.first && spans_.back().seen == span.seen)
    spans_.back().last = span.last;
  else
    spans_.push_back(std::move(span));
}

const Seen* Progress::at(Slot slot) const {
  const auto span = std::ranges::lower_bound(spans_, slot, {}, &Span::last);
  return span != spans_.end() && span->first <= slot ? &span->seen : nullptr;
}

template <class Visit>
void Progress::walk(const Progress& other, const Visit& visit) const {
  auto ours = spans_.begin(), theirs = other.spans_.begin();
  for (Slot first = 0; first < kClusterSlots;) {
    Slot last = kClusterSlots - 1;
    const auto look = [&](auto& span, const std::vector<Span>& spans) -> const Seen* {
      if (span != spans.end() && span->last < first) ++span;
      if (span == spans.end()) return nullptr;
      last = std::min(last, span->first <= first ? span->last : span->first - 1);
      return span->first <= first ? &span->seen : nullptr;
    };
    const Seen* const one = look(ours, spans_);
    const Seen* const two = look(theirs, other.spans_);
    if (one != nullptr || two != nullptr) visit(first, last, one, two);
    first = last + 1;
  }
}

Progress Progress::map(const Progress& other, const Change& change) const {
  Progress result;
  const Seen nothing;
  walk(other, [&](Slot first, Slot last, const Seen* ours, const Seen* theirs) {
    if (ours == nullptr) return;
    Span span{first, last, *ours};
    if (change(span.seen, theirs != nullptr ? *theirs : nothing)) result.append(std::move(span));
  });
  return result;
}

Progress Progress::slots() const {
  Progress result;
  for (const Span& span : spans_) result.append({span.first, span.last});
  return result;
}

Progress Progress::select(const Progress& slots, bool are_wanted) const {
  Progress result;
  walk(slots, [&](Slot first, Slot last, const Seen* ours, const Seen* theirs) {
    if (ours != nullptr && (theirs != nullptr) == are_wanted) result.append({first, last, *ours});
  });
  return result;
}

Progress Progress::common(const Progress& other) const {
  return map(other,
             [](Seen& ours, const Seen& theirs) { return ours = ours.common(theirs), true; });
}

Progress Progress::lacking(const Progress& other) const {
  Progress result;
  const Seen nothing;
  walk(other, [&](Slot first, Slot last, const Seen* ours, const Seen* theirs) {
    if (theirs != nullptr && !(ours != nullptr ? *ours : nothing).has(*theirs))
      result.append({first, last});
  });
  return result;
}

void Progress::add(const Progress& other) {
  Progress result;
  walk(other, [&](Slot first, Slot last, const Seen* ours, const Seen* theirs) {
    Span span{first, last, ours != nullptr ? *ours : *theirs};
    if (ours != nullptr && theirs != nullptr) span.seen.add(*theirs);
    result.append(std::move(span));
  });
  *this = std::move(result);
}

void Progress::add(const Slots& slots, const Dot& dot, Time floor) {
  const auto raise = [&](Seen& seen, const Seen&) {
    seen.add(dot);
    seen.raise_floor(floor);
    return true;
  };
  is_one_span_like(slots) ? void(raise(spans_[0].seen, {})) : add(slots.slots().map({}, raise));
}

void Progress::replace(const Progress& other) {
  *this = without(other);
  add(other);
}

Progress Progress::unpack(Unpacker& in) {
  Progress progress;
  for (std::size_t left = in.count(); left > 0 && in.is_good(); --left) {
    Span span{static_cast<Slot>(in.number(kClusterSlots - 1)),
              static_cast<Slot>(in.number(kClusterSlots - 1)), Seen::unpack(in)};
    if (span.first > span.last || (!progress.empty() && progress.spans_.back().last >= span.first))
      in.spoil();
    else
      progress.append(std::move(span));
  }
  return progress;
}

}  // namespace banyan::active
