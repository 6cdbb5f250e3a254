#include "search/index/saved_graphs.h"

#include "base/packing.h"

namespace banyan::search {

void SavedGraphs::add(Bytes saved_field) {
  Unpacker in(saved_field);
  const Bytes index = in.text(), field = in.text();
  if (!in.is_good()) return;
  std::shared_ptr<vectors::SavedGraph>& graph = graphs_[{std::string(index), std::string(field)}];
  if (graph == nullptr) graph = std::make_shared<vectors::SavedGraph>();
  graph->add_piece(in.rest());
}

std::shared_ptr<vectors::SavedGraph> SavedGraphs::find(Bytes index, Bytes field) const {
  const auto found = graphs_.find({std::string(index), std::string(field)});
  return found == graphs_.end() ? nullptr : found->second;
}

}  // namespace banyan::search
