// Traces: what is remembered of writes that left the journal before all sites had them: which keys
// and cells each site changed, and the sum of what it added. Copies (copy.h) need that.
//
// How it works Each slot has a string of *records* of about 22 bytes, one for each cell that was
//              written. When it has grown by half, those that later ones make void are left out.
// Invariants   A removal leaves no trace, so traces are bounded by the data that exist.
//              The increments of the first seconds are kept one by one: a site may have got some of
//              them without saying so.
// Threads      None.
// Failure      A record that cannot be read ends those of its slot.
#pragma once

#include <map>
#include <unordered_map>

#include "protocols/active/edit.h"

namespace banyan::active {

class Traces {
 public:
  // `known`: writes that it has are left out.
  void add(const Section& section, const Progress& known = {});
  void erase(const Slots& slots);
  Traces only(const Slots& slots) const;
  void merge(Traces other);  // of other slots
  std::size_t keys() const;  // about
  std::size_t memory_bytes() const { return bytes_; }

  struct Changes {
    Time put = 0;  // when it was given a value; 0: it was only added to
    std::optional<long double> sum{};
    bool is_real = false;
  };
  struct Question {
    std::span<const std::string> sites;
    const Seen& known;  // only writes that it lacks count
    unsigned database;
    Bytes key;
  };
  // The slots that these were asked about take ten times the memory from then on.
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
    std::uint64_t key = 0, cell = 0;  // hashes; 0: all databases, the one cell of a string
    long double amount = 0;
    bool is_real = false;
  };
  struct SlotTraces {
    Time since = 0;
    std::vector<std::pair<Writer, std::uint64_t>> sources{};  // with the owner
    std::string records{};
    std::uint64_t last_key = 0;  // the next record need not repeat it
    std::size_t keys = 0, compacted_size = 0;

    void add(const Record& record);
    std::size_t memory_bytes() const;
  };
  // What records come to.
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
