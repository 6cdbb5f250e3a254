// SavedGraph: the links of a graph as a snapshot carries them. They are only a hint. A vector that
// is added to a new graph *claims* the saved node with its fingerprint, and gets those links of it
// that lead to other claimed nodes.
//
// Layout       A graph is saved in *pieces*, each of which begins with a checksum of the rest and
//              the number of links. For each node there follow its number, its fingerprint, and for
//              each level the count and the numbers of its links (base/packing.h). The numbers of
//              the nodes ascend through all pieces. A piece holds neither keys nor vectors.
// Threads      None. The pieces can be shared once the last one has been added.
// Failure      A damaged piece is left out, and so is everything from the first node that is out of
//              order, which belongs to the graph of another shard.
#pragma once

#include <deque>
#include <functional>
#include <memory>
#include <string>
#include <unordered_map>
#include <vector>

#include "data/vectors/nodes.h"

namespace banyan::vectors {

class SavedGraph {
 public:
  using Pieces = std::deque<std::string>;

  // Requires: the nodes ascend.
  static std::string make_piece(const Nodes& nodes, std::span<const NodeId> some);

  void add_piece(Bytes piece);
  std::shared_ptr<const Pieces> pieces() const { return pieces_; }
  bool suits(const GraphOptions& options) const;

  // Returns false if there is no such node, or no further one.
  bool claim(std::uint64_t fingerprint, NodeId by);
  // Calls visit(node, level, links, lost) for each claimed node, with the numbers of the new graph.
  // `lost` is the number of the links that were left out.
  using Visit = std::function<void(NodeId, unsigned, const std::vector<NodeId>&, std::size_t)>;
  void for_each_list(const Nodes& nodes, const Visit& visit) const;

 private:
  struct Record {
    const char* lists;
    NodeId saved;
    NodeId claimant = kNoNode;
    std::uint32_t next_twin;  // the next record with the same fingerprint
    std::uint32_t level;
    std::uint32_t lists_bytes = 0;
  };

  std::shared_ptr<Pieces> pieces_ = std::make_shared<Pieces>();
  std::uint64_t links_ = 0;
  bool is_closed_ = false;
  std::vector<Record> records_;
  std::unordered_map<std::uint64_t, std::uint32_t> unclaimed_;  // by fingerprint
};

std::uint64_t fingerprint_of(Bytes bytes);

}  // namespace banyan::vectors
