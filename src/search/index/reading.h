// Reading: the indexed values of one key at one time. It finds the terms of a field when they are
// first needed, and keeps them.
//
// Threads   None.
#pragma once

#include "search/index/analyser.h"
#include "search/index/extractor.h"

namespace banyan::search {

class Reading {
 public:
  explicit Reading(Analyser& analyser) : analyser_(&analyser) {}

  // The extractor and the capture must stay until the next call.
  void read(const Extractor& extractor, Bytes captured, UnixMs as_of) {
    definition_ = &extractor.definition();
    values_.resize(definition_->fields.size());
    language_ = extractor.read(captured, as_of, values_);
    ranges_.assign(values_.size(), std::nullopt);
    terms_.clear();
  }

  std::span<const Captured> values() const { return values_; }
  bool agrees_with(const Reading& other, std::size_t field) const {
    return values_[field] == other.values_[field] && language_ == other.language_;
  }
  // Returns where terms() has the terms of this field. Only TEXT and TAG fields that are indexed
  // have any.
  const Terms::Range& analyse(std::size_t number) {
    std::optional<Terms::Range>& range = ranges_[number];
    if (range) return *range;
    const Field& field = definition_->fields[number];
    if (field.type > FieldType::tag || field.is_unindexed) return range.emplace();
    return range.emplace(analyser_->analyse(*definition_, field, values_[number].values,
                                            language_.empty() ? definition_->language : language_,
                                            terms_));
  }
  Terms& terms() { return terms_; }

 private:
  Analyser* analyser_;
  const Definition* definition_ = nullptr;
  std::vector<Captured> values_;
  std::string language_;
  std::vector<std::optional<Terms::Range>> ranges_;
  Terms terms_;
};

}  // namespace banyan::search
