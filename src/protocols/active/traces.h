// Traces: what is remembered of writes that left the journal before all sites had them: which keys
// and cells each site changed, and the sum of what it added. Copies (copy.h) need that.
//
// Invariants   A removal leaves no trace, so traces are bounded by the data that exist.
//              The increments of the first seconds are kept one by one: a site may have got some of
//              them without saying so.
// Threads      None.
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
  std::size_t keys() const;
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
  bool has_key(const Question& question) const;
  Changes of_cell(const Question& question, Bytes cell) const;

  void pack(Packer& out, const Slots& slots) const;
  static Traces unpack(Unpacker& in);

 private:
  struct Trace {
    Dot last, put;
    long double sum = 0;
    bool has_sum = false, is_real = false;
    std::vector<std::pair<Dot, long double>> early;
  };
  struct KeyTraces {
    std::uint64_t owner = 0;  // the site and the database
    Dot last;
    std::map<std::uint64_t, Trace> cells;
    std::size_t bytes = 0;
  };
  struct SlotTraces {
    Time since = 0;
    std::unordered_map<std::uint64_t, KeyTraces> keys;
  };

  void add(const Edit& edit, const Dot& dot, Slot slot, std::uint64_t owner);
  void count(KeyTraces& key, std::ptrdiff_t bytes);
  static std::ptrdiff_t bytes_of(const Trace& trace);
  const KeyTraces* find(const Question& question, Bytes site) const;

  std::map<Slot, SlotTraces> slots_;
  std::size_t bytes_ = 0;
};

}  // namespace banyan::active
