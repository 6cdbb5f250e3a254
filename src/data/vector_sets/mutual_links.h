// MutualLinks: the links of a vector set as Redis saves them, in which every link goes both ways.
//
// How it works  The links may change between two pieces of a snapshot, and a copy of all would add
//               half to the memory of the set. So the lower of two nodes decides about their link
//               when it is saved, and leaves a *message* for the higher one. A first pass leaves
//               messages for the lower nodes, about the links that lead to them. A message takes
//               about three bytes.
//               VRANDMEMBER in Redis never ends unless a short random walk can reach most elements.
//               Each element therefore also gets *shortcuts* to two earlier ones. They follow from
//               the ids alone, and are not loaded again.
// Threads       None.
#pragma once

#include <deque>

#include "data/vector_sets/vector_set.h"

namespace banyan::vector_sets {

// `one` and `other` are ids of a file.
bool is_shortcut(std::uint64_t one, std::uint64_t other);

class MutualLinks {
 public:
  // A search can free removed nodes, so the set's own limit may fall while it is being saved.
  explicit MutualLinks(const VectorSet& set) : node_limit_(set.outline().node_limit) {}
  std::size_t node_limit() const { return node_limit_; }

  // Each of these two is called for all nodes in turn. The first returns its work.
  std::size_t announce(const VectorSet& set, NodeId node);
  // Returns null if the node has no element. Its own links come first in each list.
  const Element* complete(const VectorSet& set, NodeId node, Lists& lists);

  std::uint64_t id(NodeId node) const { return rows_[node].id; }

 private:
  static constexpr unsigned kBitsOfSlot = 11;
  static constexpr NodeId kNodesOfBlock = 1U << kBitsOfSlot;

  struct Row {
    std::uint32_t id = 0;        // in the file
    std::uint16_t promised = 0;  // links to lower nodes
    std::uint8_t levels = 0;     // 0 if the node has no element
  };
  struct Message {
    NodeId from;
    unsigned level;
  };
  // The messages for some neighbouring nodes. Each sender is coded as a difference.
  struct Block {
    std::deque<std::uint8_t> bytes;
    NodeId last_sender = 0;
  };

  bool has_level(NodeId node, unsigned level) const {
    return node < rows_.size() && level < rows_[node].levels;
  }
  void send(NodeId to, Message message);
  void open_block(std::size_t number);
  void complete_list(NodeId node, unsigned level, std::vector<NodeId>& list);

  const std::size_t node_limit_;
  std::deque<Row> rows_;
  std::deque<NodeId> nodes_by_id_{vectors::kNoNode};  // Redis does not accept the id 0
  std::deque<Block> blocks_;
  std::size_t open_block_ = SIZE_MAX;
  std::vector<std::vector<Message>> open_;  // the messages of that block, by slot
  std::vector<NodeId> others_, own_;
};

}  // namespace banyan::vector_sets
