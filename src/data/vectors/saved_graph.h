// SavedGraph: the links of a graph as a snapshot carries them. They are only a hint. A vector that
// is added to a new graph *claims* the saved node with its fingerprint, and gets those links of it
// that lead to other claimed nodes.
//
// Layout       A graph is saved in *pieces*, each of which begins with a checksum of the rest and
//              the number of links. For each node there follow its number, its fingerprint, and for
//              each level the count and the numbers of its links (base/packing.h). The numbers of
//              the nodes ascend through all pieces. A piece holds neither keys nor vectors.
//              With the inner product, 1024 is added to the number of links. Versions that chose
//              such links in another way thus ignore ours, and we ignore theirs.
// Threads      None. The pieces can be shared once the last one has been added.
// Failure      A damaged piece is left out, and so is everything from the first node that is out of
//              order, which belongs to the graph of another shard.
#pragma once

#include <deque>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "data/vectors/nodes.h"

namespace banyan::vectors {

class SavedGraph {
 public:
  using Pieces = std::deque<std::string>;

  // Requires: the nodes ascend.
  static std::string make_piece(const Nodes& nodes, std::span<const NodeId> some);

  void add_piece(Bytes piece);  // requires: nothing has been claimed
  std::shared_ptr<const Pieces> pieces() const { return pieces_; }
  std::size_t memory_bytes() const;  // at its peak, while for_each_list() runs
  bool suits(const GraphOptions& options) const;

  // Returns false if there is no such node, or no further one.
  bool claim(std::uint64_t fingerprint, NodeId by);
  // Calls visit(node, level, links, lost) for each claimed node, with the numbers of the new graph.
  // `lost` is the number of the links that were left out.
  using Visit = std::function<void(NodeId, unsigned, const std::vector<NodeId>&, std::size_t)>;
  void for_each_list(const Nodes& nodes, const Visit& visit) const;

 private:
  struct Record {
    const char* lists;  // the fingerprint lies in front of them
    NodeId saved;
    NodeId claimant = kNoNode;
    std::uint32_t next = kNoNode;  // in its chain
    std::uint32_t lists_bytes = 0;

    std::uint64_t fingerprint() const { return load<std::uint64_t>(lists - sizeof(std::uint64_t)); }
  };
  std::uint32_t& chain_of(std::uint64_t fingerprint);
  void add_record(const Record& record);

  std::shared_ptr<Pieces> pieces_ = std::make_shared<Pieces>();
  std::size_t piece_bytes_ = 0;
  std::uint64_t links_ = 0;
  bool is_of_products_ = false;
  bool is_closed_ = false;
  std::deque<Record> records_;
  std::vector<std::uint32_t> chains_;  // a hash table of the unclaimed records
};

std::uint64_t fingerprint_of(Bytes bytes);

}  // namespace banyan::vectors
