// Extractor: reads from a key what one definition needs. Indexes whose definitions differ only in
// their prefixes share one, so that a write to one of many tenants finds it in the caches.
//
// Threads   Any number of threads may use an Extractor. Extractors has none.
#pragma once

#include <map>

#include "search/index/sources.h"

namespace banyan::search {

class Extractor {
 public:
  explicit Extractor(Definition definition);

  // Its prefixes mean nothing.
  const Definition& definition() const { return definition_; }
  const Source& source(std::size_t field) const { return sources_[field]; }
  const Source* payload_source() const { return payload_source_ ? &*payload_source_ : nullptr; }
  bool has_type_of(const store::Entry& entry) const {
    return entry.type() == (definition_.is_json ? values::Type::document : values::Type::hash);
  }

  // The following functions require has_type_of(entry).
  void capture(const store::Entry& entry, std::string& out) const;
  // Reads a capture. Returns the language that the document names, or an empty string.
  std::string read(Bytes captured, UnixMs as_of, std::span<Captured> fields) const;
  bool passes_filter(const store::Entry& entry, UnixMs as_of) const;
  // Returns nullopt if the documents have no scores of their own.
  std::optional<float> score(const store::Entry& entry, UnixMs as_of) const;

 private:
  const Definition definition_;
  std::vector<Source> sources_;  // of the fields
  std::optional<Source> language_source_, score_source_, payload_source_;
  std::optional<Expression> filter_;
  std::vector<std::pair<Load, Source>> filter_loads_;
};

class Extractors {
 public:
  std::shared_ptr<const Extractor> of(Definition definition);

 private:
  std::map<Words, std::weak_ptr<const Extractor>> by_words_;
  std::size_t next_clean_up_ = 0;
};

}  // namespace banyan::search
