#include "data/vector_sets/mutual_links.h"

#include <algorithm>
#include <array>

namespace banyan::vector_sets {
namespace {

constexpr std::size_t kSavedLinksMax = 4UL * kLinksMax;  // in one list, for Redis
constexpr std::size_t kWorkOfLink = 16;

// Returns the two lower ids to which an element has shortcuts. Requires: `id` is at least 2.
std::array<std::uint64_t, 2> shortcuts_of(std::uint64_t id) {
  const std::uint64_t hash = vectors::fingerprint_of({reinterpret_cast<char*>(&id), sizeof id});
  return {1 + (hash >> 32) % (id - 1), 1 + (hash & 0xffff'ffff) % (id - 1)};
}

}  // namespace

bool is_shortcut(std::uint64_t one, std::uint64_t other) {
  const auto [low, high] = std::minmax(one, other);
  return high >= 2 && std::ranges::count(shortcuts_of(high), low) != 0;
}

void MutualLinks::send(NodeId to, Message message) {
  const NodeId slot = to % kNodesOfBlock;
  if (to / kNodesOfBlock == open_block_) return open_[slot].push_back(message);
  Block& block = blocks_[to / kNodesOfBlock];
  NodeId difference = message.from - std::exchange(block.last_sender, message.from);
  for (; difference >= 0x80; difference >>= 7)
    block.bytes.push_back(static_cast<std::uint8_t>(difference | 0x80));
  const unsigned address = message.level << kBitsOfSlot | slot;
  for (const unsigned byte : {difference, address, address >> 8})
    block.bytes.push_back(static_cast<std::uint8_t>(byte));
}

void MutualLinks::open_block(std::size_t number) {
  open_block_ = number;
  open_.resize(std::min<std::size_t>(rows_.size(), kNodesOfBlock));
  for (std::vector<Message>& messages : open_) messages.clear();
  const Block block = std::exchange(blocks_[number], {});
  NodeId sender = 0;
  for (auto at = block.bytes.begin(); at != block.bytes.end();) {
    for (unsigned shift = 0, byte = 0x80; byte >= 0x80; shift += 7) {
      byte = *at++;
      sender += (byte & 0x7f) << shift;
    }
    const unsigned low = *at++, high = *at++, address = high << 8 | low;
    open_[address % kNodesOfBlock].push_back({sender, address >> kBitsOfSlot});
  }
}

std::size_t MutualLinks::announce(const VectorSet& set, NodeId node) {
  if (node % kNodesOfBlock == 0) blocks_.emplace_back();
  Row& row = rows_.emplace_back();
  Lists lists;
  if (set.look_at(node, &lists) == nullptr) return 0;
  row.id = static_cast<std::uint32_t>(nodes_by_id_.size());
  row.levels = static_cast<std::uint8_t>(lists[0].empty() ? 1 : lists.size());
  nodes_by_id_.push_back(node);
  if (row.id >= 2)
    for (const std::uint64_t id : shortcuts_of(row.id)) lists[0].push_back(nodes_by_id_[id]);
  for (unsigned level = 0; level < row.levels; ++level)
    for (const NodeId other : lists[level])
      if (other < node && has_level(other, level)) send(other, {node, level});
  return kWorkOfLink * lists[0].size();
}

const Element* MutualLinks::complete(const VectorSet& set, NodeId node, Lists& lists) {
  if (node % kNodesOfBlock == 0) open_block(node / kNodesOfBlock);
  if (rows_[node].levels == 0) return nullptr;
  const Element* const element = set.look_at(node, &lists);
  lists.resize(rows_[node].levels);
  for (unsigned level = 0; level < lists.size(); ++level) complete_list(node, level, lists[level]);
  return element;
}

// `list` has the node's own links at first. Every promised link must be in it at the end.
void MutualLinks::complete_list(NodeId node, unsigned level, std::vector<NodeId>& list) {
  others_.clear();
  for (const auto [from, its_level] : open_[node % kNodesOfBlock])
    if (its_level == level) others_.push_back(from);
  std::ranges::sort(others_);
  others_.erase(std::unique(others_.begin(), others_.end()), others_.end());
  std::erase_if(list, [&](NodeId other) {
    return other > node ? !has_level(other, level) : !std::ranges::binary_search(others_, other);
  });
  own_ = list;
  std::ranges::sort(own_);
  std::ranges::set_difference(others_, own_, std::back_inserter(list));
  std::size_t room = kSavedLinksMax - rows_[node].promised;
  std::erase_if(list, [&](NodeId other) {
    if (other < node) return false;
    if (room == 0 || rows_[other].promised == kSavedLinksMax) return true;
    --room;
    ++rows_[other].promised;
    send(other, {node, level});
    return false;
  });
}

}  // namespace banyan::vector_sets
