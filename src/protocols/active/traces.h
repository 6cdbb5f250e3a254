// Traces: a summary of the writes that left the journal before all sites had them. It records which
// keys and cells each site changed, and the sum of its increments. Copies (copy.h) need that
// information.
//
// How it works Each slot has a string of *records* of about 22 bytes, one for each cell that was
//              written. When the string has grown by half, the records that later ones supersede
//              are removed.
// Invariants   A removal leaves no trace, so the size of the traces is bounded by the existing
//              data. The increments of the first seconds are kept individually, because a site may
//              have received some of them without acknowledging them.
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

  struct Changes {
    Time put = 0;  // when the cell was given a value; 0 if it was only incremented
    std::optional<long double> sum{};
    bool is_real = false;
  };
  struct Question {
    std::span<const std::string> sites;
    const Seen& known;  // only the writes that this lacks are considered
    unsigned database;
    Bytes key;
  };
  // These functions unpack the records of the key's slot, which takes ten times the memory from
  // then on.
  bool has_key(const Question& question) const;
  Changes of_cell(const Question& question, Bytes cell) const;

  void pack(Packer& out, const Slots& slots) const;
  static Traces unpack(Unpacker& in);

 private:
  enum class Kind : std::uint8_t { flush, remove_key, touch, remove, replace, put, early_sum, sum };
  struct Record {
    Kind kind = Kind::flush;
    std::uint64_t owner = 0;  // the site and the database
    Dot dot{};
    // Hashes. A `cell` of 0 means all databases in a flush, and otherwise the only cell of a
    // string.
    std::uint64_t key = 0, cell = 0;
    long double amount = 0;
    bool is_real = false;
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
    Dot last, put;
    long double sum = 0;
    bool has_sum = false, is_real = false;
    std::vector<std::pair<Dot, long double>> early;
  };
  struct KeyTraces {
    std::uint64_t owner = 0;
    Dot last;
    std::map<std::uint64_t, Trace> cells;
  };
  using Keys = std::unordered_map<std::uint64_t, KeyTraces>;

  void add(const Edit& edit, Record record, Slot slot);
  void add(const Record& record, Slot slot);
  static void apply(const Record& record, Keys& keys);
  static Keys read(const SlotTraces& traces);
  static SlotTraces compacted(const SlotTraces& traces);
  const KeyTraces* find(const Question& question, Bytes site) const;

  std::map<Slot, SlotTraces> slots_;
  mutable std::map<Slot, Keys> asked_;
  std::size_t bytes_ = 0;
};

}  // namespace banyan::active
