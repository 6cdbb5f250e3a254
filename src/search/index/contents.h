// Contents: the searchable structures of one index, and the rules by which values enter them.
//
// Vocabulary   All text fields share the dictionary of *words*. A word whose stem differs from it
//              is also entered under that stem, in a second dictionary.
// Invariants   Removing a value that was added leaves the structures as they were before.
// Threads      None.
#pragma once

#include <deque>
#include <functional>

#include "search/index/sources.h"
#include "search/index/stemmers.h"
#include "search/index/vector_field.h"
#include "search/postings/dictionary.h"
#include "search/postings/numbers.h"
#include "search/requests/parts.h"

namespace banyan::search {

class Contents {
 public:
  using OnNewTerm = std::function<void(const Dictionary& dictionary, Bytes term)>;
  Contents(const HashSecret& secret, OnNewTerm on_new_term);

  // The definition must extend the previous one, and live until the next call.
  void set_definition(const Definition& definition);

  struct Edit {
    DocId doc;
    std::size_t field;
    bool adds;  // otherwise it removes
    Bytes language;
  };
  // Returns the number of words in the value.
  std::uint32_t apply(const Edit& edit, const Captured& value);
  void clear_window(DocId number);

  const Dictionary& words() const { return words_; }
  const Dictionary& stems() const { return stems_; }
  const Dictionary& tags(std::size_t field) const { return fields_[field].tags; }
  const Numbers& numbers(std::size_t field) const { return fields_[field].numbers; }
  const Postings& missing(std::size_t field) const { return fields_[field].missing; }
  const VectorField& vectors(std::size_t field) const { return *fields_[field].vectors; }
  VectorField& vectors(std::size_t field) { return *fields_[field].vectors; }
  void add_figures(Figures& figures) const;

 private:
  // Each field uses only the structure of its type.
  struct OfField {
    explicit OfField(const HashSecret& secret) : tags(secret, {}) {}
    Dictionary tags;
    Numbers numbers;
    std::optional<VectorField> vectors;
    Postings missing{false};
  };
  // A term that lies in `texts_`, and where it stands in its field.
  struct Occurrence {
    std::uint64_t hash;
    std::size_t begin;
    std::uint32_t size, position;
  };

  std::uint32_t apply_words(const Edit& edit, Bytes values);
  void apply_tags(const Edit& edit, Bytes values);
  void collect(std::vector<Occurrence>& to, Bytes term, std::uint32_t position);
  Bytes text_of(const Occurrence& each) const {
    return Bytes(texts_).substr(each.begin, each.size);
  }
  void enter(Dictionary& dictionary, const Edit& edit, std::vector<Occurrence>& all);
  void free_large_buffers();

  const HashSecret secret_;
  const OnNewTerm on_new_term_;
  const Definition* definition_ = nullptr;
  Dictionary words_, stems_;
  std::deque<OfField> fields_;
  Stemmers stemmers_;
  // Buffers that one call leaves for the next.
  std::string texts_, word_, positions_;
  std::vector<Occurrence> occurrences_, stemmed_;
  std::vector<double> numbers_;
};

}  // namespace banyan::search
