// Peers: what a primary knows of the other sites, and what follows from it: which sections can
// leave the journal, and whether another site can follow this one or must copy it.
//
// Vocabulary   A site *keeps* the writes that a failover there would not lose. A write is *stable*
//              when all sites keep it, and this one has all that they had by then: nothing that is
//              concurrent with it will come any more.
// Invariants   A stable section stays until all that are concurrent with it are stable, too: they
//              may be void because of it (key_history.h).
// Threads      None.
#pragma once

#include "protocols/active/site.h"

namespace banyan::active {

// The versions of the protocol between sites that this program speaks. Two sites use the newest one
// that both speak. Version 2 adds the uses of keys, and sends large slots in parts.
inline constexpr unsigned kOldestProtocol = 1, kNewestProtocol = 2;

// What a primary says behind the sections that it sends.
struct Report {
  Progress has{};
  std::map<std::string, Progress> kept{};  // by site, its own among them
  bool is_complete = false;                // it has sent all that it has

  friend bool operator==(const Report&, const Report&) = default;
  void pack(Packer& out) const;
  static Report unpack(Unpacker& in);
};

// How far a primary is in the slots that it shares with one of another site.
struct Standing {
  Progress has{}, trimmed{}, rested{};
  Slots filled{};            // may have keys
  Slots too_old{};           // it cannot merge what the other one sends
  Slots copying{};           // it is about to replace them
  std::size_t followed = 0;  // how many third sites it is in step with
  unsigned oldest_protocol = kOldestProtocol, newest_protocol = kNewestProtocol;

  // The version to use with the site that has sent this; none if there is no common one.
  std::optional<unsigned> protocol() const;

  static Standing of(const Site& site, const Slots& slots, Data& data);
  void pack(Packer& out) const;
  static Standing unpack(Unpacker& in);
};

// What the asking site does with each slot. In the others it waits until it is copied.
struct Plan {
  Slots shared{};  // that both serve
  Slots follow{}, copy{};
  Slots refused{};  // each has data at rest that the other never had
};
// Of two sites that each lack what the other has trimmed, exactly one copies. Where it can
// be, that is the one that was cut off: what it writes again has reached no third site before.
Plan make_plan(const Standing& asking, const Standing& asked, bool has_later_name);

class Peers {
 public:
  explicit Peers(const Site& site) : site_(site) {}

  void set_names(std::vector<std::string> names) { names_ = std::move(names); }
  const std::vector<std::string>& names() const { return names_; }  // of the other sites

  // False: this site lacks what it should have by now.
  bool hear(const std::string& from, const Report& report);
  bool was_heard(const std::string& name) const {
    return has_.contains(name) || kept_.contains(name);
  }
  // Told by that site, or through others.
  Progress has(const std::string& name) const;
  Report report(const Slots& slots, const Progress& kept) const;
  Progress kept_by_all(const std::set<std::string>& but = {}) const;

  struct Limit {
    std::size_t bytes;         // beyond them the journal is trimmed though sites lack it
    Time spared = UINT64_MAX;  // but for what is later than this
  };
  // One step; true if there is more to do at once.
  bool trim(const Limit& limit, Data& data);

 private:
  const Site& site_;
  std::vector<std::string> names_;
  std::map<std::string, Progress> has_, kept_;
  // The sections before `stable` were stable when the journal ended at `end`.
  struct Checkpoint {
    Journal::Number stable = 0, end = 0;
  };
  Checkpoint checkpoint_;
  Journal::Number stable_end_ = 0, trimmable_end_ = 0;
};

}  // namespace banyan::active
