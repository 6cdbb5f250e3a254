// Analyser: turns the values of a TEXT or TAG field into terms. It needs no index, so several
// workers can analyse documents for the same one.
//
// Vocabulary   A *term* is a word, a stem or a tag. A word whose stem differs from it gives both.
//              The sound of a word in a PHONETIC field counts as a further stem.
// Threads      None.
#pragma once

#include "search/analysis/splitter.h"
#include "search/analysis/stemmers.h"
#include "search/postings/dictionary.h"
#include "search/schema/definition.h"

namespace banyan::search {

// Terms: the terms of some values. Each occurs once for a value, with all its positions.
class Terms {
 public:
  // The terms of one value: first its words or tags, and then its stems.
  struct Range {
    std::uint32_t first = 0, first_stem = 0, end = 0;
    std::uint32_t word_count = 0;  // with repetitions
  };
  struct Term {
    Dictionary::Probe probe;
    std::size_t begin;
    std::uint32_t size, positions_size;
  };

  std::span<Term> words(const Range& range) {
    return std::span(all_).subspan(range.first, range.first_stem - range.first);
  }
  std::span<Term> stems(const Range& range) {
    return std::span(all_).subspan(range.first_stem, range.end - range.first_stem);
  }
  Bytes text(const Term& term) const { return {bytes_.data() + term.begin, term.size}; }
  Bytes positions(const Term& term) const { return {text(term).end(), term.positions_size}; }
  void clear();

 private:
  friend class Analyser;
  std::vector<Term> all_;
  std::string bytes_;
};

class Analyser {
 public:
  explicit Analyser(const HashSecret& secret) : secret_(secret) {}

  // `values` are packed texts (sources.h). The terms are appended to `out`.
  Terms::Range analyse(const Definition& definition, const Field& field, Bytes values,
                       Bytes language, Terms& out);

 private:
  // A term that lies in `texts_`, and where it stands in its field.
  struct Occurrence {
    std::uint64_t hash;
    std::size_t begin;
    std::uint32_t size, position;
  };

  void split_text(const Definition& definition, const Field& field, Bytes values, Bytes language);
  void split_tags(const Field& field, Bytes values);
  void collect(std::vector<Occurrence>& to, Bytes term, std::uint32_t position);
  Bytes text_of(const Occurrence& each) const { return {texts_.data() + each.begin, each.size}; }
  std::uint32_t merge(std::vector<Occurrence>& all, bool has_positions, Terms& out) const;

  const HashSecret secret_;
  Stemmers stemmers_;
  Splitter splitter_;
  // Buffers that one call leaves for the next.
  std::string texts_, word_;
  std::vector<Occurrence> words_, stems_;
  std::uint32_t word_count_ = 0;
};

}  // namespace banyan::search
