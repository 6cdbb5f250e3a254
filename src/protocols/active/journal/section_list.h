// SectionList: sections in order, stored on the shelf (shelf.h).
//
// Invariants   The views of a stored section stay valid as long as some list has that section.
// Cost         A copy shares the volumes, so a snapshot can hold one while the original changes. A
//              section takes about 90 bytes in addition to its commands.
// Threads      None.
#pragma once

#include <map>
#include <set>
#include <unordered_map>

#include "protocols/active/journal/section.h"
#include "protocols/active/journal/shelved_queue.h"

namespace banyan::active {

class SectionList {
 public:
  using Number = std::uint64_t;

  // All fields of a section except for its site and `had`, which take time to unpack.
  struct Header {
    Writer writer;
    Time time, previous, floor;
    Position from, to;
    const char* commands;
    std::size_t size;
    const char* view;  // the site and `had`, packed; adjacent sections share them
    std::uint64_t view_number;
    std::uint32_t view_size;
    std::uint16_t database;
    bool has_all_slots;  // `had` was a single span of all slots when the section was stored
    bool is_latest;      // no earlier section of the list has a later write

    Bytes bytes() const { return {commands, size}; }
  };

  explicit SectionList(Number first = 0) : headers_(first) {}

  Number first() const { return headers_.first(); }
  Number end() const { return headers_.end(); }
  bool empty() const { return headers_.empty(); }
  const Header& header(Number number) const { return headers_[number]; }
  bool is_on_disk(Number number) const { return headers_.bound_on_disk(number) != nullptr; }
  // Returns the checksums with which a reader must check the bytes of this section.
  const Checksums& begin_reading(Number number) const;
  Section at(Number number) const;
  bool has_all_slots(Number number) const {
    return header(number).has_all_slots && (losses_.empty() || number >= losses_.rbegin()->first);
  }

  // The sum of Section::memory_bytes(), for all sections or for those on disk.
  std::size_t section_bytes() const { return bytes_; }
  std::size_t section_bytes_on_disk() const;
  std::size_t heap_bytes() const {
    return headers_.heap_bytes() + runs_.size() * sizeof(Run) + views_.size() * 256;
  }

  // `appender` must be the same for all sections, and allocate nothing else before cut_back() or
  // pop_back().
  void push_back(const Section& section, Appender& appender);
  void cut_back(std::size_t size, Position to, Appender& appender);
  void pop_back(Appender& appender);
  void pop_front();
  // Removes these slots from all present sections. Their bytes stay (Section::has_lost_slots).
  void forget(const Slots& slots);
  std::uint64_t forgets() const { return forgets_; }  // counts the calls of forget()
  // A sequential reader calls this after each section. The following volumes are then read ahead,
  // and those that it has finished do not stay in the memory of the process.
  void pass(Number number) const;

 private:
  struct Run {  // the sections in one volume
    std::shared_ptr<Volume> volume;
    Number end;
    std::size_t bytes;
  };
  struct View {
    Bytes site{};
    std::shared_ptr<const Progress> had{};
  };
  struct Loss {
    Slots slots{};
    // What the last section that was read had before the loss, and after it.
    mutable std::shared_ptr<const Progress> before{}, after{};
  };

  const Run& run_of(Number number) const;
  const View& view_of(const Header& header, const Checksums& checksums) const;
  const View& remember(std::uint64_t number, View view) const;
  void remove_bytes(Run& run, std::size_t bytes);

  ShelvedQueue<Header, 64> headers_;
  std::deque<Run> runs_;
  std::map<Number, Loss> losses_;  // by the end of the sections that have lost the same slots
  std::size_t bytes_ = 0;
  Dot latest_;
  std::uint64_t views_made_ = 0, forgets_ = 0;
  bool may_share_view_ = false;  // the next section may share the view of the last one
  // The names of all sites, so that Section::site is no view of the disk.
  std::shared_ptr<std::set<std::string, std::less<>>> sites_ =
      std::make_shared<std::set<std::string, std::less<>>>();
  // A cache of unpacked views, by number.
  mutable std::unordered_map<std::uint64_t, View> views_;
};

}  // namespace banyan::active
