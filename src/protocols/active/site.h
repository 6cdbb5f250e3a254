// Site: what a node of an active site knows about the writes of all sites. This state is derived
// from a snapshot and the replication log after it, so it is the same for a primary, its replicas
// and its append-only file. docs/internals/protocols/active-sites.md has the terms and invariants.
//
// Vocabulary   This site's writes belong to its *own slots*. In a cluster, a node may also have
//              state for other slots. A write at rest is *confirmed* if there are other sites, and
//              even the forgotten ones have had it. A site that lacks it is new or has lost data.
// Threads      None.
// Failure      Notes that cannot be read are ignored.
#pragma once

#include "protocols/active/home_moves.h"
#include "protocols/active/merge.h"
#include "protocols/active/saved_site.h"
#include "protocols/active/traces.h"

namespace banyan::active {

using Protocols = std::map<std::string, unsigned>;  // versions of the protocol (peers.h), by site
Protocols unpack_protocols(Unpacker& packed);

// The complete state of some slots.
struct SlotState {
  Slots slots{};  // the state of those that `has` lacks is discarded
  Progress has{}, trimmed{}, rested{};
  std::vector<Section> sections{};  // these hold views of the unpacked input
  MergeState merge{};
  Traces traces{};
  Progress confirmed{};

  // The files of Banyan 0.3.0 and earlier do not record what is confirmed.
  static Progress presumed_confirmed(const Progress& rested);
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
  const Progress& confirmed() const { return confirmed_; }
  const Slots& own_slots() const { return own_slots_; }
  const std::set<std::string>& given_up() const { return given_up_; }
  const HomeMoves& home_moves() const { return home_moves_; }
  // The versions that the other sites spoke last, as far as this site has ever been linked to them.
  const Protocols& protocols() const { return protocols_; }
  // True if the site is known to lack writes that are at rest in another site.
  bool has_lost_data() const { return !has_.has(lost_.only(own_slots_)); }
  const Journal& journal() const { return journal_; }
  const Traces& traces() const { return traces_; }
  bool is_at_rest() const {
    return journal_.empty() && !merge_.has_repairs() && rested_ == trimmed_;
  }
  // Returns the memory that the site uses outside the shelf.
  std::size_t heap_bytes() const {
    return journal_.heap_bytes() + merge_.memory_bytes() + traces_.memory_bytes();
  }
  // The wall clock, or the time of the site that is furthest ahead of it.
  Time time_at(UnixMs now) const { return std::max(clock_, static_cast<Time>(now) * kTimePerMs); }
  Dot last_own() const { return {own_time_, writer_, position_}; }

  // ---- Reading the log.
  // `entries` must be complete entries. If `bytes` is given, reading stops after about that many,
  // or after a part of a long history has been read. Returns the entries that are left, with which
  // the next call must begin.
  Bytes read(Bytes entries, std::optional<std::size_t> bytes = std::nullopt);
  // Turns a part of the journal into traces. A replica that has no room for its journal does this
  // independently of its primary.
  void trim_alone();
  // Builds a part of the index that will be needed when a site reconnects. Returns true if there is
  // more to do.
  bool index_some(std::size_t bytes = 16 * 1024) { return !journal_.index(journal_.end(), bytes); }
  Histories::Garbage take_garbage() { return merge_.take_garbage(); }

  // ---- Saving and loading (site_saving.cc).
  std::shared_ptr<SavedSite> begin_saving() const;
  std::string save() const { return begin_saving()->all(); }
  // A new Site loads the saved state in parts, each of which consists of whole pieces. If one of
  // these functions returns false, the Site is unusable.
  bool load_part(Bytes part);
  bool end_loading();
  bool load(Bytes saved) { return load_part(saved) && end_loading(); }
  // These two produce a packed SlotState, in pieces or at once.
  std::shared_ptr<SavedSite> begin_packing(const Slots& slots) const;
  std::string pack(const Slots& slots) const { return begin_packing(slots)->all(); }
  // Only for a Site without a log, which works out a merge for another one.
  void replace(SlotState state);

  // ---- For a primary that has read all of its log. It also reads back what these functions write.
  static std::string stamp_text(Writer writer);  // for Log::stamp_with()
  // Records that this site lacks some of these writes, unless it knows of a loss in those slots. An
  // empty argument ends that knowledge.
  void write_lost(const Progress& lost, Data& data) const;
  // Writes nothing unless one of the moves is later than the one that this site knows.
  void write_home_moves(const HomeMoves& moves, Data& data) const;
  // Raises the floor if that allows the site to forget a writer. `kept` is what all sites keep,
  // including those that were forgotten.
  void write_floor(const Progress& kept, Data& data) const;
  ParkedData& parked() { return merge_.parked(); }
  bool has_repairs() const { return merge_.has_repairs(); }
  std::uint64_t repair_demands() const { return merge_.repair_demands(); }
  bool write_repairs(Data& data, std::size_t bytes) { return merge_.write_repairs(data, bytes); }

  enum class TakeResult : std::uint8_t {
    taken,  // the section was merged, or the site already had it
    busy,   // a part of a long history that the section needs was read; call again
    early,  // this site lacks a write that precedes the section
    // The section's writer had not seen all writes that are trimmed here, or the two sites have
    // applied some write in different forms. One of them must copy the other.
    too_old,
  };
  // Merges the section's writes to these slots. Call finish() before `out` is destroyed, and before
  // anything else is written.
  TakeResult take(const Section& section, const Slots& slots, Block& out);
  void finish(Block& out) { finish(out, {}); }
  // If this is set, finish() neither runs the answers of a merge nor commits, but adds them here.
  Merge::Answers* postponed = nullptr;
  std::size_t waiting_bytes() const { return merge_.waiting_bytes(); }

 private:
  class Invariants;

  // These two return false if the merge is busy, so that the note must be read again.
  bool read_note(const NoteView& note, Bytes raw, Bytes following, bool may_be_busy);
  bool read_merged(Unpacker in, Bytes following, bool may_be_busy);
  void read_stamp(Bytes text);
  void read_own_slots(Unpacker in);
  void read_trim(Unpacker in);
  void trim_front(const Progress& stable);
  bool load_head(Unpacker& in);
  // The state of these slots, between the bytes `before` and `after`.
  std::shared_ptr<SavedSite> begin_state(const Slots& slots, std::string before, Bytes after) const;
  void add_own(Bytes raw);
  void end_own();
  void add_last();
  std::optional<Position> take_part(const Section& part, Block& out);
  void finish(Block& out, Merge::Answers answers);

  const std::string name_;
  Journal journal_;
  Merge merge_;
  Traces traces_;
  Progress has_, trimmed_, rested_, confirmed_, lost_;
  Slots own_slots_;
  std::set<std::string> given_up_;
  HomeMoves home_moves_;
  Protocols protocols_;
  Time clock_ = 0;  // at least the time of the latest write that the site has
  Time merged_time_ = 0;

  // The state of this site's own writer.
  Writer writer_ = 0;
  Position position_ = 0;
  Time stamp_ = 0, own_time_ = 0;
  unsigned own_database_ = 0;
  bool has_seen_more_ = true;  // the site has merged writes since its own last write
  std::shared_ptr<const Progress> had_;
  std::optional<Section> open_;
  std::string open_bytes_;

  enum class Loading : std::uint8_t { head, sections, tail };
  Loading loading_ = Loading::head;
  std::string loaded_tail_;

  // The state of the log reader.
  unsigned database_ = 0;
  bool is_in_transaction_ = false, is_in_outcome_ = false;
  bool has_merged_ = false;  // the entries being read are those that take() wrote
  resp::RequestParser parser_;
};

}  // namespace banyan::active
