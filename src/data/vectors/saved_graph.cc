#include "data/vectors/saved_graph.h"

#include <xxhash.h>

#include "base/packing.h"

namespace banyan::vectors {
namespace {

constexpr std::uint64_t kOfProducts = 1024;

}  // namespace

std::uint64_t fingerprint_of(Bytes bytes) { return XXH3_64bits(bytes.data(), bytes.size()); }

std::string SavedGraph::make_piece(const Nodes& nodes, std::span<const NodeId> some) {
  std::string piece(sizeof(std::uint64_t), '\0');
  const bool is_of_products = nodes.coder().space().metric == Metric::inner_product;
  pack_number(piece, nodes.capacity(1) + (is_of_products ? kOfProducts : 0));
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
  const std::uint64_t kind = head.number(kOfProducts + kLinksMax), links = kind % kOfProducts;
  if (links < 2 || (links_ != 0 && links != links_)) return;
  is_of_products_ = kind >= kOfProducts;
  links_ = links;
  piece_bytes_ += piece.size();
  Unpacker in(Bytes(pieces_->emplace_back(piece)).substr(piece.size() - head.rest().size()));
  while (!in.is_at_end()) {
    const auto saved = static_cast<NodeId>(in.number(kNoNode - 1));
    const std::uint64_t fingerprint = in.hash();
    Record record{in.rest().data(), saved};
    for (unsigned level = 0, top = level_for(fingerprint, links); level <= top; ++level)
      for (std::uint64_t left = in.number(level == 0 ? 2 * links : links); left > 0; --left)
        (void)in.number(kNoNode - 1);
    is_closed_ = !in.is_good() || (!records_.empty() && saved <= records_.back().saved);
    if (is_closed_) return;
    record.lists_bytes =
        static_cast<std::uint32_t>(Bytes(pieces_->back()).end() - in.rest().size() - record.lists);
    add_record(record);
  }
}

std::uint32_t& SavedGraph::chain_of(std::uint64_t fingerprint) {
  return chains_[fingerprint & (chains_.size() - 1)];
}

void SavedGraph::add_record(const Record& record) {
  auto first = static_cast<std::uint32_t>(records_.size());
  records_.push_back(record);
  if (records_.size() > chains_.size()) {
    chains_.assign(std::bit_ceil(records_.size()), kNoNode);
    first = 0;
  }
  for (std::uint32_t i = first; i < records_.size(); ++i)
    records_[i].next = std::exchange(chain_of(records_[i].fingerprint()), i);
}

// The allocator rounds the size of a block up by as much as a quarter.
std::size_t SavedGraph::memory_bytes() const {
  const std::size_t numbers = records_.empty() ? 0 : chains_.size() + records_.back().saved;
  return (piece_bytes_ + records_.size() * sizeof(Record) + numbers * sizeof(NodeId)) / 4 * 5;
}

// A table with a place for each saved number must not be much larger than the graph.
bool SavedGraph::suits(const GraphOptions& options) const {
  return !records_.empty() && links_ == options.links &&
         is_of_products_ == (options.space.metric == Metric::inner_product) &&
         records_.back().saved / 256 < records_.size() + 4096;
}

bool SavedGraph::claim(std::uint64_t fingerprint, NodeId by) {
  if (chains_.empty()) return false;
  for (std::uint32_t* at = &chain_of(fingerprint); *at != kNoNode; at = &records_[*at].next) {
    Record& record = records_[*at];
    if (record.fingerprint() != fingerprint) continue;
    record.claimant = by;
    *at = record.next;
    return true;
  }
  return false;
}

void SavedGraph::for_each_list(const Nodes& nodes, const Visit& visit) const {
  std::vector<NodeId> claimants(std::size_t{records_.back().saved} + 1, kNoNode), links;
  for (const Record& record : records_) claimants[record.saved] = record.claimant;
  for (const Record& record : records_) {
    Unpacker in(Bytes(record.lists, record.lists_bytes));
    const unsigned top = level_for(record.fingerprint(), links_);
    for (unsigned level = 0; record.claimant != kNoNode && level <= top; ++level) {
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
