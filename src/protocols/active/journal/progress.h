// Progress: which writes a site has, for each slot.
//
// Vocabulary   A *writer* is one stretch of one primary: a start and a promotion begin a new one,
//              so that writes which a site has lost are never confused with later ones. A *dot*
//              names a write: its writer, and its *position*, the bytes that the writer has written
//              up to its end. Its *time* follows the wall clock, and is later than all that the
//              writer had seen. All writes up to the *floor*, a time, count as seen: that is how
//              writers of the past are forgotten.
// Invariants   Spans ascend and do not overlap; neighbours with the same Seen are one span.
// Threads      None; values.
#pragma once

#include <algorithm>
#include <functional>
#include <optional>
#include <vector>

#include "protocols/active/journal/packing.h"

namespace banyan::active {

using Writer = std::uint64_t;
using Position = std::uint64_t;
using Time = std::uint64_t;
using Slot = std::uint32_t;

inline constexpr Time kTimePerMs = 1024;  // the rest orders what happens within a millisecond
inline constexpr Slot kSlots = 16384;

// Of two concurrent writes the greater one is the later one.
struct Dot {
  Time time = 0;
  Writer writer = 0;
  Position position = 0;

  friend auto operator<=>(const Dot&, const Dot&) = default;
  void pack(Packer& out) const;
  static Dot unpack(Unpacker& in);
};

// The writes of each writer up to a dot.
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
  std::uint64_t bytes_beyond(const Seen& other) const;  // of writes that `other` lacks

  void add(const Dot& dot);
  void add(const Seen& other);
  void raise_floor(Time floor);
  Seen common(const Seen& other) const;

  friend bool operator==(const Seen&, const Seen&) = default;
  void pack(Packer& out) const;
  static Seen unpack(Unpacker& in);

 private:
  Time floor_ = 0;
  std::vector<Dot> dots_;  // by writer; all above the floor
};

class Progress;
// A set of slots: a Progress whose Seen are empty, or of no account.
using Slots = Progress;

class Progress {
 public:
  struct Span {
    Slot first = 0, last = 0;
    Seen seen{};
    friend bool operator==(const Span&, const Span&) = default;
  };
  static Progress of(Slot first, Slot last);
  static Progress all() { return of(0, kSlots - 1); }
  // Behind all that it has.
  void append(Span span);

  const std::vector<Span>& spans() const { return spans_; }
  bool empty() const { return spans_.empty(); }
  bool is_one_span_of_all() const {
    return spans_.size() == 1 && spans_[0].first == 0 && spans_[0].last == kSlots - 1;
  }
  const Seen* at(Slot slot) const;  // null: nothing is said of it

  // What change() makes of each span of this one, cut where `other` changes. It gets what `other`
  // has there, or an empty Seen; a span for which it returns false is left out.
  using Change = std::function<bool(Seen& ours, const Seen& theirs)>;
  Progress map(const Progress& other, const Change& change) const;
  bool is_one_span_like(const Progress& other) const {
    return spans_.size() == 1 && other.spans_.size() == 1 &&
           spans_[0].first == other.spans_[0].first && spans_[0].last == other.spans_[0].last;
  }
  Progress slots() const;
  Progress only(const Progress& slots) const;
  Progress without(const Progress& slots) const;
  Progress common(const Progress& other) const;  // in the slots of this one
  // The slots in which `other` has writes that this one has not.
  Progress lacking(const Progress& other) const;
  bool has(const Progress& other) const { return lacking(other).empty(); }

  // These also take slots that only `other` has.
  void add(const Progress& other);
  void add(const Slots& slots, const Dot& dot, Time floor);
  void replace(const Progress& other);

  friend bool operator==(const Progress&, const Progress&) = default;
  void pack(Packer& out) const;
  static Progress unpack(Unpacker& in);

 private:
  // Calls visit(first, last, ours, theirs) for each range in which one of the two has a span.
  template <class Visit>
  void walk(const Progress& other, const Visit& visit) const;

  std::vector<Span> spans_;
};

}  // namespace banyan::active
