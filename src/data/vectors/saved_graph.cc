#include "data/vectors/saved_graph.h"

#include <xxhash.h>

#include "base/packing.h"

namespace banyan::vectors {

std::uint64_t fingerprint_of(Bytes bytes) { return XXH3_64bits(bytes.data(), bytes.size()); }

std::string SavedGraph::make_piece(const Nodes& nodes, std::span<const NodeId> some) {
  std::string piece(sizeof(std::uint64_t), '\0');
  pack_number(piece, nodes.capacity(1));
  std::vector<NodeId> links;
  for (const NodeId node : some) {
    pack_number(piece, node);
    pack_fixed(piece, nodes.head(node).fingerprint);
    for (unsigned level = 0; level <= nodes.head(node).level; ++level) {
      links.clear();
      nodes.for_each_link(node, level, [&](NodeId other) { links.push_back(other); });
      pack_number(piece, links.size());
      for (const NodeId other : links) pack_number(piece, other);
    }
  }
  store_to(piece.data(), fingerprint_of(Bytes(piece).substr(sizeof(std::uint64_t))));
  return piece;
}

void SavedGraph::add_piece(Bytes piece) {
  Unpacker head(piece);
  const std::uint64_t checksum = head.hash();
  if (is_closed_ || !head.is_good() || checksum != fingerprint_of(head.rest())) return;
  const std::uint64_t links = head.number(kLinksMax);
  if (links < 2 || (links_ != 0 && links != links_)) return;
  links_ = links;
  Unpacker in(Bytes(pieces_->emplace_back(piece)).substr(piece.size() - head.rest().size()));
  while (!in.is_at_end()) {
    const auto saved = static_cast<NodeId>(in.number(kNoNode - 1));
    const std::uint64_t fingerprint = in.hash();
    Record record{in.rest().data(), saved, kNoNode, kNoNode, level_for(fingerprint, links)};
    for (unsigned level = 0; level <= record.level; ++level)
      for (std::uint64_t left = in.number(level == 0 ? 2 * links : links); left > 0; --left)
        (void)in.number(kNoNode - 1);
    is_closed_ = !in.is_good() || (!records_.empty() && saved <= records_.back().saved);
    if (is_closed_) return;
    record.lists_bytes =
        static_cast<std::uint32_t>(Bytes(pieces_->back()).end() - in.rest().size() - record.lists);
    std::uint32_t& first = unclaimed_.try_emplace(fingerprint, kNoNode).first->second;
    record.next_twin = std::exchange(first, static_cast<std::uint32_t>(records_.size()));
    records_.push_back(record);
  }
}

// A table with a place for each saved number must not be much larger than the graph.
bool SavedGraph::suits(const GraphOptions& options) const {
  return !records_.empty() && links_ == options.links &&
         records_.back().saved / 256 < records_.size() + 4096;
}

bool SavedGraph::claim(std::uint64_t fingerprint, NodeId by) {
  const auto found = unclaimed_.find(fingerprint);
  if (found == unclaimed_.end() || found->second == kNoNode) return false;
  Record& record = records_[found->second];
  record.claimant = by;
  found->second = record.next_twin;
  return true;
}

void SavedGraph::for_each_list(const Nodes& nodes, const Visit& visit) const {
  std::vector<NodeId> claimants(std::size_t{records_.back().saved} + 1, kNoNode), links;
  for (const Record& record : records_) claimants[record.saved] = record.claimant;
  for (const Record& record : records_) {
    Unpacker in(Bytes(record.lists, record.lists_bytes));
    for (unsigned level = 0; record.claimant != kNoNode && level <= record.level; ++level) {
      const std::size_t count = in.number();
      links.clear();
      for (std::size_t i = 0; i < count; ++i) {
        const std::uint64_t saved = in.number();
        const NodeId other = saved < claimants.size() ? claimants[saved] : kNoNode;
        if (other != kNoNode && other != record.claimant &&
            (level == 0 || nodes.head(other).level >= level))
          links.push_back(other);
      }
      visit(record.claimant, level, links, count - links.size());
    }
  }
}

}  // namespace banyan::vectors
