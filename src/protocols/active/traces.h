// Traces: a summary of the writes that left the journal before all sites had them. It records when
// each writer last changed a key or cell. The replay after a copy (replay.h) needs that
// information.
//
// How it works Each slot has a string of *records* of about 22 bytes, one for each cell that was
//              written. When the string has grown by half, the records that later ones supersede
//              are removed.
// Invariants   A slot keeps the traces of only so many deleted keys, so the size of the traces is
//              bounded by the existing data. Expiries and evictions leave none.
// Threads      None.
// Failure      If a record cannot be read, the remaining records of its slot are ignored.
#pragma once

#include <map>
#include <unordered_map>

#include "protocols/active/edit.h"

namespace banyan::active {

class Traces {
 public:
  // Writes that `known` has are skipped.
  void add(const Section& section, const Progress& known = {});
  void erase(const Slots& slots);
  Traces only(const Slots& slots) const;
  void merge(Traces other);  // `other` must have different slots
  std::size_t keys() const;  // an estimate
  std::size_t memory_bytes() const { return bytes_; }

  // A library of functions is traced as a key of this database, in the first slot of its section.
  // The empty name stands for all libraries.
  static constexpr unsigned kLibraries = UINT16_MAX;
  // A write that creates a key (expiry.h) is also traced as a put of this cell.
  static constexpr Bytes kBeginning{"\0beginning", 10};
  // The times of the last writes to a key and to one of its cells; 0 if there was none.
  struct Times {
    Time key = 0, put = 0, change = 0;
    bool is_deleted = false;  // the last write of some writer has removed the key
  };
  // Only the writes that `known` lacks are considered. This unpacks the records of the slot, which
  // takes ten times the memory from then on.
  Times find(const Progress& known, Slot slot, unsigned database, Bytes key, Bytes cell = {}) const;

  void pack(Packer& out, const Slots& slots) const;
  static Traces unpack(Unpacker& in);

 private:
  // The last two kinds mean the same, and their records end with a text that is not used.
  enum class Kind : std::uint8_t { flush, remove_key, touch, remove, replace, put, sum, change };
  struct Record {
    Kind kind = Kind::flush;
    std::uint64_t owner = 0;  // the site and the database
    Dot dot{};
    // Hashes. A `cell` of 0 means all databases in a flush, a client's command in the removal of a
    // key, and otherwise the only cell of a string.
    std::uint64_t key = 0, cell = 0;
  };
  struct SlotTraces {
    Time since = 0;
    // Each writer with its Record::owner.
    std::vector<std::pair<Writer, std::uint64_t>> sources{};
    std::string records{};
    std::uint64_t last_key = 0;  // the next record omits its key if it is the same
    std::size_t keys = 0, compacted_size = 0;

    void add(const Record& record);
    std::size_t memory_bytes() const;
  };
  // The combined effect of the records of one cell.
  struct Trace {
    Dot put, change;
  };
  struct KeyTraces {
    Record last;
    std::map<std::uint64_t, Trace> cells;
  };
  using Keys = std::unordered_map<std::uint64_t, KeyTraces>;  // by Record::key plus the writer

  void add(const Edit& edit, Record record, Slot slot);
  void add(const Record& record, Slot slot);
  static void apply(const Record& record, Keys& keys);
  static Keys read(const SlotTraces& traces);
  static SlotTraces compacted(const SlotTraces& traces);

  std::map<Slot, SlotTraces> slots_;
  mutable std::map<Slot, Keys> asked_;
  std::size_t bytes_ = 0;
};

}  // namespace banyan::active
