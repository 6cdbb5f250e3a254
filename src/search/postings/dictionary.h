// Dictionary: the words of an index, or the tags of one field, each with its postings.
//
// Invariants   Every term has a document. A term is freed when it loses its last one.
// Threads      None.
#pragma once

#include "base/hash.h"
#include "search/postings/hash_slots.h"
#include "search/postings/ordered_set.h"
#include "search/postings/postings.h"

namespace banyan::search {

class Dictionary {
  struct Term;

 public:
  // Only an ordered dictionary can be searched by patterns.
  struct Options {
    bool has_positions = false, is_ordered = true;
  };
  Dictionary(const HashSecret& secret, Options options) : secret_(secret), options_(options) {}
  ~Dictionary();
  Dictionary(const Dictionary&) = delete;
  Dictionary& operator=(const Dictionary&) = delete;

  struct Hashed {
    Bytes text;
    std::uint64_t hash;  // with the secret of the dictionary
  };
  // Returns true if the term is new.
  bool add(Hashed term, DocId doc, const Run& run = {});
  void remove(Hashed term, DocId doc, std::uint32_t field = 0);

  // Probe: remembers what the steps of prefetch() have found. No change may come between them.
  class Probe {
   public:
    explicit Probe(std::uint64_t hash) : hash_(hash) {}
    std::uint64_t hash() const { return hash_; }

   private:
    friend class Dictionary;
    std::uint64_t hash_;
    const Term* term_ = nullptr;
  };
  // The first function fetches the object itself. Each step of the second fetches one more level of
  // what add() or remove() will read.
  void prefetch() const { prefetch_line(this), prefetch_line(this, 64), prefetch_line(this + 1); }
  void prefetch(Probe& probe, DocId doc, int step) const {
    if (step == 0) return slots_.of(probe.hash_).prefetch(probe.hash_);
    if (step > 1) return probe.term_ ? probe.term_->postings.prefetch(doc, step - 2) : void();
    probe.term_ = slots_.of(probe.hash_)
                      .find(probe.hash_, [](const Term*) { return true; })
                      .value_or(nullptr);
    prefetch_line(probe.term_), prefetch_line(probe.term_, sizeof(Term));
  }

  // Returns null if no document has the term.
  const Postings* find(Bytes text) const;
  // Visits the terms from `first` on, until `visit` returns false. Returns true at the end.
  template <class Visit>
  bool visit_from(Bytes first, const Visit& visit) const {
    return order_.visit_from([first](const Place& place) { return place.term->text() < first; },
                             [&](const Place& place) { return visit(place.term->text()); });
  }

  std::size_t size() const { return size_; }
  std::size_t run_count() const { return runs_; }
  std::size_t memory_bytes() const {
    return static_cast<std::size_t>(bytes_) + slots_.memory_bytes() + order_.memory_bytes();
  }

 private:
  // The text follows the object in the same allocation.
  struct Term {
    Postings postings;
    std::size_t size;
    Bytes text() const { return {reinterpret_cast<const char*>(this + 1), size}; }
  };
  struct Place {
    std::uint64_t head;  // the first eight bytes, which decide most comparisons
    const Term* term;
    bool operator<(const Place& other) const {
      return head != other.head ? head < other.head : term->text() < other.term->text();
    }
  };
  static Place place_of(const Term* term);
  static void destroy(Term* term);
  Term* find_term(Bytes text, std::uint64_t hash) const;

  const HashSecret secret_;
  const Options options_;
  SplitHashSlots<Term*> slots_;
  OrderedSet<Place> order_;
  std::size_t size_ = 0, runs_ = 0;
  std::ptrdiff_t bytes_ = 0;
};

}  // namespace banyan::search
