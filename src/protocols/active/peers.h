// Peers: what a primary knows about the other sites. From that it decides which sections can leave
// the journal, and whether another site can follow this one or must copy it.
//
// Vocabulary   See docs/internals/protocols/active-sites.md. The *clock* of a site is a time on its
//              wall clock before which this site has all of its writes. It is stored as the floor
//              of a Progress, in milliseconds.
// Invariants   A stable section stays in the journal until all sections that are concurrent with it
//              are stable too, because it may make their writes void (key_history.h).
// Threads      None.
#pragma once

#include "protocols/active/site.h"

namespace banyan::active {

// The versions of the protocol between sites that this program supports. Two sites use the newest
// one that both support. The oldest is that of the previous release, which SiteContext names when
// it refuses a site.
inline constexpr unsigned kOldestProtocol = 6, kNewestProtocol = 6;

using BySite = std::map<std::string, Progress>;

// False until the site has exchanged some data with the others, and again if it loses its state.
bool is_confirmed(const Site& site);

// The progress that a primary reports after the sections that it sends.
struct Report {
  Progress has{};
  bool is_complete = false;  // the sender has sent everything that it has
  BySite kept{};             // including the sender's own

  friend bool operator==(const Report&, const Report&) = default;
  void pack(Packer& out) const { out.add(has, is_complete, kept); }
  static Report unpack(Unpacker& in);
};

// The state of a primary in the slots that it shares with a primary of another site.
struct Standing {
  Progress has{}, trimmed{}, rested{};
  Slots filled{};            // slots that may have keys
  Slots too_old{};           // slots in which it cannot merge what the other site sends
  Slots copying{};           // slots that it is about to replace by copies
  std::size_t followed = 0;  // the number of third sites that it is following
  unsigned oldest_protocol = kOldestProtocol, newest_protocol = kNewestProtocol;
  std::uint64_t node = 0;  // a random number that identifies the process
  Progress confirmed{};
  std::size_t keys = 0;  // in all slots of the node

  // Returns the version to use with the site that sent this, or nullopt if there is no common one.
  std::optional<unsigned> protocol() const;

  static Standing of(const Site& site, const Slots& slots, Data& data);
  void pack(Packer& out) const;
  static Standing unpack(Unpacker& in);
};

// What the requesting site does with each slot. For a shared slot that is in none of the other
// sets, it waits until the other site has copied that slot.
struct Plan {
  Slots shared{};  // the slots that both primaries serve
  Slots follow{}, copy{};
  // Those of `copy` in which it has data at rest that the other site never had (untraced_key.h).
  Slots untraced{};
};
// See "Full copies" in the page of the protocol. If the sites only cannot merge, the one with the
// later name copies, so that all come to agree with the first.
Plan make_plan(const Standing& asking, const Standing& asked, bool has_later_name);

class Peers {
 public:
  explicit Peers(const Site& site) : site_(site) {}

  void set_names(std::vector<std::string> others) { names_ = std::move(others); }

  // Records a report from another site. Returns false if this site lacks writes that it should have
  // received by now.
  bool on_report(const std::string& from, const Report& report, const BySite& clocks = {});
  // The site has said what it has, which may be less than before.
  void on_standing(const std::string& from, const Progress& has) { reach_[from].replace(has); }
  // One of the two sites copies these slots from the other, so it will need the journal.
  void on_copy(const std::string& with, const Slots& slots) {
    reach_[with].add(site_.trimmed().only(slots));
  }
  // Returns 0 if this node has not yet had all writes of the site in these slots.
  UnixMs clock(const std::string& name, const Slots& slots) const;
  BySite clocks(const Slots& slots, UnixMs own) const;  // those of all sites, for a report
  // Sets the clocks back to `now` if they are ahead of it, since they may have been corrected.
  void limit_clocks(UnixMs now);
  bool has_reported(const std::string& name) const {
    return has_.contains(name) || kept_.contains(name);
  }
  // Returns the writes that the site has, as reported by that site itself or through others.
  Progress has(const std::string& name) const;
  Report report(const Slots& slots, const Progress& kept) const;
  Progress kept_by_all(const std::set<std::string>& but = {}) const;
  // The same including forgotten sites, but nothing if there is no other site.
  Progress confirmed() const { return names_.empty() ? Progress() : kept_by_all(); }
  Progress stable() const;
  // Returns true if trim() has a confirmation to record, which can happen with an empty journal.
  bool has_new_confirmation() const {
    return !site_.confirmed().has(site_.rested().common(confirmed()));
  }

  struct Limit {
    std::size_t bytes;  // beyond this size, the journal is trimmed even if sites lack its writes
    Time spared = UINT64_MAX;  // sections later than this are exempt from that
    // The size from which on sections are trimmed if all sites that lack them need a copy anyway.
    std::size_t useless_bytes = SIZE_MAX;
  };
  // Does one step of trimming. Returns true if more work is ready.
  bool trim(const Limit& limit, Data& data);

 private:
  Progress unneeded() const;

  const Site& site_;
  std::vector<std::string> names_;
  BySite has_, kept_, clocks_;
  BySite reach_;  // what each site has or is getting, also if it has lost data
  // The sections before `stable` were stable when the journal ended at `end`.
  struct Checkpoint {
    Journal::Number stable = 0, end = 0;
  };
  Checkpoint checkpoint_;
  Journal::Number stable_end_ = 0, trimmable_end_ = 0;
};

}  // namespace banyan::active
