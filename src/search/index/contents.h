// Contents: the searchable structures of one index, and the rules by which values enter them.
//
// Vocabulary   All text fields share the dictionary of *words*. A word whose stem differs from it
//              is also entered under that stem, in a second dictionary.
// Invariants   Removing a value that was added leaves the structures as they were before.
// Threads      None.
#pragma once

#include <functional>

#include "search/analysis/shapes.h"
#include "search/index/reading.h"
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
  };
  // Returns the number of words in the value, times the whole part of the field's weight.
  std::uint32_t apply(const Edit& edit, Reading& reading);
  // A value that will probably be added or removed.
  struct Forecast {
    std::size_t field;
    bool adds;
    Terms::Range terms;
    const void* place = nullptr;  // see Numbers::prefetch()
  };
  // Each step of prefetch() fetches one more level of what apply() will read. The first
  // kSharedSteps fetch only what is the same for all documents, so a batch needs them once for each
  // index.
  static constexpr int kSharedSteps = 2;
  void prefetch(DocId doc, Forecast& edit, Reading& reading, int step) const;
  // Every edit reads this many bytes at the beginning of the object.
  static constexpr std::size_t kHeadBytes = 32;
  void clear_window(DocId number);

  const Dictionary& words() const { return words_; }
  const Dictionary& stems() const { return stems_; }
  const Dictionary& tags(std::size_t field) const { return fields_[field]->tags; }
  const Numbers& numbers(std::size_t field) const { return fields_[field]->numbers; }
  const DocumentValues<Box>& boxes(std::size_t field) const { return fields_[field]->boxes; }
  const Postings& missing(std::size_t field) const { return fields_[field]->missing; }
  const VectorField& vectors(std::size_t field) const { return *fields_[field]->vectors; }
  VectorField& vectors(std::size_t field) { return *fields_[field]->vectors; }
  void add_figures(Figures& figures) const;

 private:
  // Each field uses only the structure of its type.
  struct OfField {
    explicit OfField(const HashSecret& secret) : tags(secret, {}) {}
    Dictionary tags;
    Numbers numbers;
    std::optional<VectorField> vectors;
    Postings missing{false};
    DocumentValues<Box> boxes{{}};
  };

  void enter(Dictionary& dictionary, const Edit& edit, const Terms& all,
             std::span<const Terms::Term> terms);

  const Definition* definition_ = nullptr;
  std::vector<std::unique_ptr<OfField>> fields_;
  Dictionary words_, stems_;
  const HashSecret secret_;
  const OnNewTerm on_new_term_;
};

}  // namespace banyan::search
