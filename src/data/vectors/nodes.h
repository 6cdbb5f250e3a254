// Nodes: the memory of the nodes of a graph.
//
// Layout     Each node has its links of the lowest level, its Head, its code and its number. A list
//            of links ends at its capacity, or at the first kNoNode.
//            The nodes lie in pages without gaps, because the last one moves into the place of one
//            that is erased. Erasing any nodes therefore gives their memory back. A table leads
//            from the number of a node to its address. Neither grows by being copied.
// Threads    One thread may change the links of nodes while others read them. A reader can then see
//            a mixture of the old and the new list, in which every link is valid. insert() may run
//            beside threads that use only the older nodes. erase() must run alone.
#pragma once

#include <array>
#include <atomic>
#include <bit>
#include <cstdint>
#include <memory>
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

  explicit Nodes(const GraphOptions& options);
  ~Nodes();
  Nodes(const Nodes&) = delete;
  Nodes& operator=(const Nodes&) = delete;

  // Returns the lowest free number. The node has no links, no owner and no code yet.
  NodeId insert(unsigned level);
  void erase(NodeId node);
  bool contains(NodeId node) const { return node < limit_ && start(node) != nullptr; }
  NodeId limit() const { return limit_; }                // all nodes have lower numbers
  std::size_t bytes_of_node() const { return stride_; }  // without the links of upper levels
  std::size_t memory_bytes() const;

  const Coder& coder() const { return coder_; }
  std::size_t capacity(unsigned level) const { return level == 0 ? 2 * links_ : links_; }

  char* start(NodeId node) const { return address(node); }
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

 private:
  // The table consists of parts, each of which is twice as long as the one before.
  static constexpr unsigned kBitsOfFirstPart = 6;
  static constexpr std::size_t kFirstPart = 1U << kBitsOfFirstPart;
  static unsigned part_of(NodeId node) {
    return (63U ^ static_cast<unsigned>(std::countl_zero(node + kFirstPart))) - kBitsOfFirstPart;
  }
  char*& address(NodeId node) const {
    const unsigned part = part_of(node);
    return table_[part][(node + kFirstPart) ^ (kFirstPart << part)];
  }

  struct Page {
    char* start;
    std::uint32_t bytes, count;
  };
  NodeId take_number();
  void give_number_back(NodeId node);
  char* take_place();

  const Coder coder_;
  const std::size_t links_, head_at_, code_bytes_, stride_;
  std::array<std::unique_ptr<char*[]>, 33 - kBitsOfFirstPart> table_;
  NodeId limit_ = 0;
  std::vector<NodeId> free_numbers_;  // a heap; those from `limit_` on do not count
  std::vector<Page> pages_;
  std::size_t bytes_ = 0;  // of the pages, the table and the upper links
};

}  // namespace banyan::vectors
