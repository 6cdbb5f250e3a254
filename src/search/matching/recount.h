// Recount: finds figures of a document that few queries need, and that the index therefore does not
// keep. It analyses the key again.
//
// Threads   As for Hits. Several queries may store the same frequency in a document at once.
#pragma once

#include "search/index/indexes.h"

namespace banyan::search {

class Recount {
 public:
  Recount(const Indexes& indexes, const Index& index) : indexes_(indexes), index_(index) {}

  // Returns how often the most frequent word occurs, times the weights of its fields.
  std::uint32_t top_frequency(DocId doc, std::int64_t& work);
  // Returns, for each field, how many words the fields before it have.
  const std::vector<std::uint32_t>& field_starts(DocId doc, std::int64_t& work);

 private:
  template <class Visit>
  void for_each_text(DocId doc, std::int64_t& work, const Visit& visit);

  const Indexes& indexes_;
  const Index& index_;
  Analyser analyser_{kPublicSecret};
  Reading reading_{analyser_};
  std::string captured_;
  std::vector<std::uint32_t> starts_;
};

}  // namespace banyan::search
