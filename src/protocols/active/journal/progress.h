// Progress: which writes a site has, for each slot (docs/internals/protocols/active-sites.md).
//
// Vocabulary   The *position* of a write is the number of bytes that its writer has written up to
//              its end. The *floor* is a time up to which all writes count as seen, which allows
//              past writers to be forgotten.
// Invariants   Spans are in ascending order and do not overlap. Adjacent spans with the same Seen
//              are joined.
// Threads      None; values.
#pragma once

#include <algorithm>
#include <functional>
#include <optional>
#include <vector>

#include "base/slot_counts.h"
#include "protocols/active/journal/packing.h"

namespace banyan::active {

using Writer = std::uint64_t;
using Position = std::uint64_t;
using Time = std::uint64_t;
using Slot = std::uint32_t;

// The low bits order the events within one millisecond.
inline constexpr Time kTimePerMs = 1024;

// Of two concurrent writes, the one with the greater dot counts as the later one.
struct Dot {
  Time time = 0;
  Writer writer = 0;
  Position position = 0;

  friend auto operator<=>(const Dot&, const Dot&) = default;
  void pack(Packer& out) const { out.add(time, writer, position); }
  static Dot unpack(Unpacker& in);
};

// A set of writes, which holds for each writer all its writes up to some dot.
class Seen {
 public:
  Position of(Writer writer) const {
    const auto at = std::ranges::lower_bound(dots_, writer, {}, &Dot::writer);
    return at != dots_.end() && at->writer == writer ? at->position : 0;
  }
  bool has(const Dot& dot) const { return dot.position <= of(dot.writer) || dot.time <= floor_; }
  bool has(const Seen& other) const;
  const std::vector<Dot>& dots() const { return dots_; }
  Time floor() const { return floor_; }
  Time latest() const;
  // Returns the size of the writes that this set has and `other` lacks.
  std::uint64_t bytes_beyond(const Seen& other) const;

  void add(const Dot& dot);
  void add(const Seen& other);
  void raise_floor(Time floor);
  Seen common(const Seen& other) const;

  friend bool operator==(const Seen&, const Seen&) = default;
  void pack(Packer& out) const { out.add(floor_, dots_); }
  static Seen unpack(Unpacker& in);

 private:
  Time floor_ = 0;
  std::vector<Dot> dots_;  // sorted by writer; all are above the floor
};

class Progress;
// A set of slots is a Progress whose Seen values are empty or ignored.
using Slots = Progress;

class Progress {
 public:
  struct Span {
    Slot first = 0, last = 0;
    Seen seen{};
    friend bool operator==(const Span&, const Span&) = default;
    void pack(Packer& out) const { out.add(first, last, seen); }
  };
  static Progress of(Slot first, Slot last);
  static Progress all() { return of(0, kClusterSlots - 1); }
  // The span must come after all existing spans.
  void append(Span span);

  const std::vector<Span>& spans() const { return spans_; }
  bool empty() const { return spans_.empty(); }
  bool is_one_span_of_all() const {
    return spans_.size() == 1 && spans_[0].first == 0 && spans_[0].last == kClusterSlots - 1;
  }
  const Seen* at(Slot slot) const;  // null if no span contains the slot

  // map() splits the spans of this object wherever `other` changes, and applies change() to each
  // part. `theirs` is what `other` has there, or an empty Seen. A part for which change() returns
  // false is omitted from the result.
  using Change = std::function<bool(Seen& ours, const Seen& theirs)>;
  Progress map(const Progress& other, const Change& change) const;
  bool is_one_span_like(const Progress& other) const {
    return spans_.size() == 1 && other.spans_.size() == 1 &&
           spans_[0].first == other.spans_[0].first && spans_[0].last == other.spans_[0].last;
  }
  Progress slots() const;
  Progress only(const Progress& slots) const { return select(slots, true); }
  Progress without(const Progress& slots) const { return select(slots, false); }
  // The result has the slots of this object.
  Progress common(const Progress& other) const;
  // Returns the slots in which `other` has writes that this object lacks.
  Progress lacking(const Progress& other) const;
  bool has(const Progress& other) const { return lacking(other).empty(); }

  // These functions also add the slots that only their argument has.
  void add(const Progress& other);
  void add(const Slots& slots, const Dot& dot, Time floor);
  void replace(const Progress& other);

  friend bool operator==(const Progress&, const Progress&) = default;
  void pack(Packer& out) const { out.add(spans_); }
  static Progress unpack(Unpacker& in);

 private:
  // Calls visit(first, last, ours, theirs) for each range in which one of the two has a span.
  template <class Visit>
  void walk(const Progress& other, const Visit& visit) const;
  Progress select(const Progress& slots, bool are_wanted) const;

  std::vector<Span> spans_;
};

}  // namespace banyan::active
