// ListNodes: the nodes of a quicklist, in one array that grows and shrinks at both ends.
//
// How it works Empty nodes in front of the first one are room for new ones. A std::deque would
//              take 600 to 1,100 bytes for a list of two nodes.
// Invariants   The array has room for at most about four times as many nodes as it holds.
//              A change invalidates all references to nodes.
// Threads      None; the owner's.
#pragma once

#include <algorithm>
#include <span>
#include <vector>

#include "data/encodings/list_node.h"

namespace banyan::encodings {

class ListNodes {
 public:
  std::size_t size() const { return array_.size() - first_; }
  bool empty() const { return size() == 0; }
  std::span<ListNode> all() { return std::span(array_).subspan(first_); }
  std::span<const ListNode> all() const { return std::span(array_).subspan(first_); }
  ListNode& operator[](std::size_t number) { return array_[first_ + number]; }
  const ListNode& operator[](std::size_t number) const { return array_[first_ + number]; }
  ListNode& front() { return array_[first_]; }
  ListNode& back() { return array_.back(); }
  std::size_t memory_bytes() const { return array_.capacity() * sizeof(ListNode); }

  // `node` becomes the one with this number.
  void insert(std::size_t number, ListNode node) {
    if (number != 0 || empty()) {
      array_.insert(at(number), std::move(node));
      return;
    }
    if (first_ == 0) rebuild(size() / 2 + 1);
    array_[--first_] = std::move(node);
  }
  void erase(std::size_t number, std::size_t count) {
    if (number != 0) {
      array_.erase(at(number), at(number + count));
    } else {
      for (; count != 0; --count) array_[first_++].clear();
    }
    shrink();
  }
  // Those that were cleared.
  void erase_empty() {
    std::erase_if(array_, [](const ListNode& node) { return node.count() == 0; });
    first_ = 0;
    shrink();
  }

 private:
  std::vector<ListNode>::iterator at(std::size_t number) {
    return array_.begin() + static_cast<std::ptrdiff_t>(first_ + number);
  }
  void shrink() {
    if (size() < array_.capacity() / 4) rebuild(0);
  }
  void rebuild(std::size_t room_in_front) {
    std::vector<ListNode> array(room_in_front + size());
    std::ranges::move(all(), std::span(array).subspan(room_in_front).begin());
    array_ = std::move(array);
    first_ = room_in_front;
  }

  std::vector<ListNode> array_;
  std::size_t first_ = 0;
};

}  // namespace banyan::encodings
