// VectorField: the vectors of one field, by document and in a graph. The graph has only codes of
// them, and the vectors themselves stay in the keys.
//
// Threads   As for vectors::Graph, whose lock is the mutex of the indexes.
#pragma once

#include <map>

#include "data/vectors/graph.h"
#include "search/postings/window.h"

namespace banyan::search {

class VectorField {
 public:
  explicit VectorField(const vectors::GraphOptions& options)
      : graph_(std::make_shared<vectors::Graph>(options)) {}

  // `all` are one or several vectors in a row. Requires: the document has none yet.
  void add(DocId doc, Bytes all) {
    const std::size_t size = graph_->nodes().coder().space().vector_bytes();
    first_.set(doc, graph_->add(all.substr(0, size), doc));
    for (std::size_t at = size; at < all.size(); at += size)
      further_[doc].push_back(graph_->add(all.substr(at, size), doc));
  }
  void remove(DocId doc) {
    for_each_node(doc, [this](vectors::NodeId node) { graph_->remove(node); });
    first_.set(doc, vectors::kNoNode);
    further_.erase(doc);
  }
  void clear_window(DocId number) { first_.clear_window(number); }

  template <class Visit>
  void for_each_node(DocId doc, const Visit& visit) const {
    const vectors::NodeId first = first_.get(doc);
    if (first == vectors::kNoNode) return;
    visit(first);
    if (const auto further = further_.find(doc); further != further_.end())
      for (const vectors::NodeId node : further->second) visit(node);
  }
  bool has_several_for_any() const { return !further_.empty(); }
  vectors::Graph& graph() { return *graph_; }
  const vectors::Graph& graph() const { return *graph_; }
  std::size_t memory_bytes() const {
    return graph_->memory_bytes() + first_.memory_bytes() + further_.size() * 96;
  }

 private:
  std::shared_ptr<vectors::Graph> graph_;
  DocumentValues<vectors::NodeId> first_{vectors::kNoNode};
  std::map<DocId, std::vector<vectors::NodeId>> further_;  // of JSON paths with several matches
};

}  // namespace banyan::search
