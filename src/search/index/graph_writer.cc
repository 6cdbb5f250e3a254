#include "search/index/graph_writer.h"

namespace banyan::search {

std::string GraphWriter::next_field(const Indexes& indexes) {
  if (!indexes.has_graphs()) return "";
  const std::shared_lock lock(indexes.mutex());
  const Catalog::Entries& entries = indexes.catalog().entries();
  for (auto each = entries.lower_bound(index_); each != entries.end(); ++each) {
    if (each->second.definition == nullptr) continue;
    if (each->first != index_) *this = GraphWriter(), index_ = each->first;
    const Index& index = *indexes.find(index_);
    for (const std::vector<Field>& fields = index.definition().fields; field_ < fields.size();
         ++field_, saving_ = {}) {
      if (!fields[field_].has_graph()) continue;
      const std::string piece = index.contents().vectors(field_).graph().save_piece(saving_);
      if (piece.empty()) continue;
      std::string out;
      pack_text(out, index_);
      pack_text(out, fields[field_].name);
      return out + piece;
    }
  }
  return "";
}

}  // namespace banyan::search
