// Site: what a node of an active site knows of all sites' writes. It follows from a snapshot and
// the replication log behind it, so a primary, its replicas and its append-only file have the same.
//
// Vocabulary   The site *has* writes (progress.h). Those that have left the journal are *trimmed*.
//              Of these, those that all sites have are *at rest*; the others have left traces.
//              Own writes belong to the *own slots*; in a cluster, a node may know of more.
// Invariants   rested <= trimmed <= has. Each section of the journal comes behind all that its
//              writer had seen. One is merged only if its writer had seen all that is trimmed.
// Threads      None.
// Failure      Notes that cannot be read are passed over.
#pragma once

#include "protocols/active/home_moves.h"
#include "protocols/active/merge.h"
#include "protocols/active/saved_site.h"
#include "protocols/active/traces.h"

namespace banyan::active {

// All that is known of some slots.
struct SlotState {
  Slots slots{};  // those that `has` lacks are forgotten
  Progress has{}, trimmed{}, rested{};
  std::vector<Section> sections{};  // views of what was unpacked
  MergeState merge{};
  Traces traces{};

  static std::optional<SlotState> unpack(Unpacker& in);
};

class Site {
 public:
  Site(std::string name, const HashSecret& secret,
       std::shared_ptr<Shelf> shelf = std::make_shared<Shelf>());
  Site(const Site&) = delete;

  const std::string& name() const { return name_; }
  const Progress& has() const { return has_; }
  const Progress& trimmed() const { return trimmed_; }
  const Progress& rested() const { return rested_; }
  const Slots& own_slots() const { return own_slots_; }
  const std::set<std::string>& given_up() const { return given_up_; }
  const HomeMoves& home_moves() const { return home_moves_; }
  const Journal& journal() const { return journal_; }
  const Traces& traces() const { return traces_; }
  bool is_at_rest() const {
    return journal_.empty() && !merge_.has_repairs() && rested_ == trimmed_;
  }
  // What it takes beside the shelf.
  std::size_t heap_bytes() const {
    return journal_.heap_bytes() + merge_.memory_bytes() + traces_.memory_bytes();
  }
  // The wall clock, or the time of the site that is furthest ahead of it.
  Time time_at(UnixMs now) const { return std::max(clock_, static_cast<Time>(now) * kTimePerMs); }
  Dot last_own() const { return {own_time_, writer_, position_}; }

  // ---- From the log. `entries`: whole ones.
  // With `bytes`, it stops after about that many, or when it has read a part of a long history. It
  // returns the entries that are left, with which the next call must begin.
  Bytes read(Bytes entries, std::optional<std::size_t> bytes = std::nullopt);
  // A replica that has no room for its journal turns some of it into traces, without its primary.
  void trim_alone();
  // Some of what will be needed when a site returns. True if there is more to do.
  bool index_some(std::size_t bytes = 16 * 1024) { return !journal_.index(journal_.end(), bytes); }
  Histories::Garbage take_garbage() { return merge_.take_garbage(); }

  // ---- In snapshots (site_saving.cc).
  std::shared_ptr<SavedSite> begin_saving() const;
  std::string save() const;  // all of that at once
  // A new Site takes what was saved in parts, each of which has whole pieces. If one of these
  // returns false, the Site is of no use.
  bool load_part(Bytes part);
  bool end_loading();
  bool load(Bytes saved) { return load_part(saved) && end_loading(); }
  std::string pack(const Slots& slots) const;  // a SlotState

  // ---- On a primary, which has read all of its log. What these write, it reads.
  static std::string stamp_text(Writer writer);  // for Log::stamp_with()
  // `has_keys`: if nothing is known of the slots, these are of a past that no other site has.
  static void write_own_slots(const Slots& slots, bool has_keys, Data& data);
  static void write_forget(const Slots& slots, Data& data);
  static void write_given_up(const std::set<std::string>& sites, Data& data);
  // Writes nothing unless one of them is later than the move that this site knows.
  void write_home_moves(const HomeMoves& moves, Data& data) const;
  // The journal loses the sections that `to` has. `stable`: what all sites have.
  static void write_trim(const Progress& to, const Progress& stable, Data& data);
  // If that lets it forget a writer. `kept`: by all sites, also those that were given up.
  void write_floor(const Progress& kept, Data& data) const;
  // True if some are left.
  bool write_repairs(Data& data, std::size_t bytes);

  enum class Verdict : std::uint8_t {
    taken,    // or it was here already
    busy,     // it has read some of a long history that this one needs: call again
    early,    // this site lacks something that comes before it
    too_old,  // its writer had not seen all that is trimmed here
  };
  // What it says of these slots. Call finish() before `out` goes, or anything else is written.
  Verdict take(const Section& section, const Slots& slots, Block& out);
  void finish(Block& out);
  std::size_t waiting_bytes() const { return merge_.waiting_bytes(); }

 private:
  // These two return false if the merge is busy, so that the note must be read again.
  bool read_note(const NoteView& note, Bytes raw, Bytes behind, bool may_be_busy);
  bool read_merged(Unpacker in, Bytes behind, bool may_be_busy);
  void read_stamp(Bytes text);
  void read_own_slots(Unpacker in);
  void read_trim(Unpacker in);
  void trim_front(const Progress& stable);
  void replace(SlotState state);
  bool load_head(Unpacker& in);
  void pack_before_sections(const Slots& slots, Packer& out) const;
  void pack_behind_sections(const Slots& slots, Packer& out) const;
  void add_own(Bytes raw);
  void end_own();
  void add_last();
  std::optional<Position> take_part(const Section& part, Block& out);
  void finish(Block& out, Merge::Answers answers);

  const std::string name_;
  Journal journal_;
  Merge merge_;
  Traces traces_;
  Progress has_, trimmed_, rested_;
  Slots own_slots_;
  std::set<std::string> given_up_;
  HomeMoves home_moves_;
  Time clock_ = 0;  // the latest that it has, or later
  Time merged_time_ = 0;

  // The own writer.
  Writer writer_ = 0;
  Position position_ = 0;
  Time stamp_ = 0, own_time_ = 0;
  unsigned own_database_ = 0;
  bool has_seen_more_ = true;  // since its last write
  std::shared_ptr<const Progress> had_;
  std::optional<Section> open_;
  std::string open_bytes_;

  enum class Loading : std::uint8_t { head, sections, tail };
  Loading loading_ = Loading::head;
  std::string loaded_tail_;

  // The log.
  unsigned database_ = 0;
  bool is_in_transaction_ = false, is_in_outcome_ = false;
  bool has_merged_ = false;  // what it reads now is what take() wrote
  resp::RequestParser parser_;
};

}  // namespace banyan::active
