// Nodes: where the nodes of a graph lie in memory. It owns nothing, and can be copied.
//
// Layout     The nodes lie in pages. Each has its links of the lowest level, its Head and its code.
//            A list of links ends at its capacity, or at the first kNoNode.
// Threads    One thread may change the links of nodes while others read them. A reader can then see
//            a mixture of the old and the new list, in which every link is valid.
#pragma once

#include <algorithm>
#include <atomic>
#include <bit>
#include <cstdint>
#include <span>
#include <vector>

#include "base/touch.h"
#include "data/vectors/coder.h"

namespace banyan::vectors {

using NodeId = std::uint32_t;
using Owner = std::uint32_t;  // what the user of the graph calls a node's vector
inline constexpr NodeId kNoNode = ~NodeId{0};
inline constexpr Owner kNoOwner = ~Owner{0};
using Link = std::atomic<NodeId>;

struct Neighbour {
  float estimate;
  NodeId node;
  bool operator<(const Neighbour& other) const { return estimate < other.estimate; }
};

// The level of a node follows from its vector, so that it is the same in every copy of a graph.
inline unsigned level_for(std::uint64_t fingerprint, std::uint64_t links) {
  unsigned level = 0;
  for (; links != 0 && level < 24 && fingerprint % links == 0; fingerprint /= links) ++level;
  return level;
}

class Nodes {
 public:
  struct Head {
    std::uint64_t fingerprint = 0;  // a hash of the vector
    Link* upper_links = nullptr;    // of all upper levels
    std::uint32_t place = 0;        // belongs to Graph
    std::uint32_t incoming = 0;     // links on the lowest level; belongs to Linker
    std::uint32_t level = 0;        // the highest on which the node has links
    std::atomic<Owner> owner = kNoOwner;
  };

  explicit Nodes(const GraphOptions& options)
      : coder_(options),
        links_(options.links),
        head_at_(2 * sizeof(Link) * options.links),
        code_bytes_(coder_.code_bytes()),
        stride_((head_at_ + sizeof(Head) + code_bytes_ + 7) / 8 * 8),
        page_bytes_(std::max<std::size_t>(options.page_bytes_min, std::bit_ceil(16 * stride_))),
        shift_(static_cast<unsigned>(std::bit_width(page_bytes_ / stride_))) {}

  const Coder& coder() const { return coder_; }
  std::size_t capacity(unsigned level) const { return level == 0 ? 2 * links_ : links_; }

  char* start(NodeId node) const { return pages[page_of(node)] + slot_of(node) * stride_; }
  Head& head(NodeId node) const { return *reinterpret_cast<Head*>(start(node) + head_at_); }
  char* code(NodeId node) const { return start(node) + head_at_ + sizeof(Head); }
  Owner owner(NodeId node) const { return head(node).owner.load(std::memory_order_relaxed); }
  bool is_live(NodeId node) const { return owner(node) != kNoOwner; }
  std::span<Link> list(NodeId node, unsigned level) const {
    if (level == 0) return {reinterpret_cast<Link*>(start(node)), 2 * links_};
    return {head(node).upper_links + (level - 1) * links_, links_};
  }
  template <class Visit>
  void for_each_link(NodeId node, unsigned level, const Visit& visit) const {
    for (const Link& link : list(node, level)) {
      const NodeId other = link.load(std::memory_order_acquire);
      if (other == kNoNode) return;
      visit(other);
    }
  }
  void prefetch_code(const char* code) const {
    for (std::size_t at = 0; at < code_bytes_; at += 64) prefetch_line(code + at);
    prefetch_line(code + code_bytes_ - 1);
  }

  // The number of a node consists of those of its page and of its slot, so some are never used.
  std::size_t page_bytes() const { return page_bytes_; }
  std::size_t slots_of_page() const { return page_bytes_ / stride_; }
  std::size_t page_of(NodeId node) const { return node >> shift_; }
  std::size_t slot_of(NodeId node) const { return node & ((1U << shift_) - 1); }
  std::size_t first_of(std::size_t page) const { return page << shift_; }

  std::vector<char*> pages;  // null where there is none

 private:
  Coder coder_;
  std::size_t links_, head_at_, code_bytes_, stride_, page_bytes_;
  unsigned shift_;
};

}  // namespace banyan::vectors
