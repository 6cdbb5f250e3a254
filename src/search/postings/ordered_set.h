// OrderedSet: a B+ tree of small keys that can be copied as bytes.
//
// Invariants   An inner node has the first key of each of its children. No node therefore keeps a
//              key that has been erased, and a key may point to memory that is freed afterwards.
// Threads      None.
#pragma once

#include <algorithm>
#include <cstdint>
#include <utility>

#include "base/check.h"
#include "base/touch.h"

namespace banyan::search {

template <class Key>
class OrderedSet {
 public:
  OrderedSet() = default;
  OrderedSet(const OrderedSet&) = delete;
  OrderedSet& operator=(const OrderedSet&) = delete;
  ~OrderedSet() {
    if (root_ != nullptr) destroy(root_, height_);
  }

  // Requires: the key is not there.
  void insert(const Key& key) {
    if (root_ == nullptr) root_ = make(0);
    Node* const sibling = insert_below(root_, height_, key);
    if (sibling == nullptr) return;
    Node* const above = make(++height_);
    put(above, height_, 0, root_->keys[0], root_);
    put(above, height_, 1, sibling->keys[0], sibling);
    root_ = above;
  }

  // Requires: the key is there.
  void erase(const Key& key) {
    erase_below(root_, height_, key);
    for (; height_ > 0 && root_->count == 1; --height_)
      release(std::exchange(root_, children(root_)[0]), height_);
    if (root_->count == 0) release(std::exchange(root_, nullptr), std::exchange(height_, 0));
  }

  // Visits the keys in order, beginning with the first for which `is_before` is false, until
  // `visit` returns false. Returns true if it has reached the end.
  template <class IsBefore, class Visit>
  bool visit_from(const IsBefore& is_before, const Visit& visit) const {
    return root_ == nullptr || visit_below(root_, height_, is_before, visit);
  }
  // Each step fetches one more node on the way to the key, and step 3 at the latest its leaf.
  // `place` keeps the last one. The set must not change between the steps.
  void prefetch(const Key& key, unsigned step, const void*& place) const {
    constexpr unsigned kLastStep = 3;
    if (root_ == nullptr || step > std::min(height_, kLastStep)) return;
    const auto* node = step == 0 ? root_ : static_cast<const Node*>(place);
    const unsigned height = std::min(height_, kLastStep) - step;
    for (unsigned levels = step > 0 ? 1 : height_ - height; levels > 0; --levels)
      node = static_cast<const Inner*>(node)->children[std::max(rank(node, key), 1U) - 1];
    if (height < 2) fetch(node, height);  // the higher levels are used often
    place = node;
  }
  std::size_t memory_bytes() const { return bytes_; }

 private:
  static constexpr unsigned kCapacity = 31;
  struct Node {
    unsigned count = 0;
    Key keys[kCapacity];
  };
  struct Inner : Node {
    Node* children[kCapacity];
  };

  static Node** children(Node* node) { return static_cast<Inner*>(node)->children; }
  Node* make(unsigned height) {
    bytes_ += height == 0 ? sizeof(Node) : sizeof(Inner);
    return height == 0 ? new Node : new Inner;
  }
  void release(Node* node, unsigned height) {
    bytes_ -= height == 0 ? sizeof(Node) : sizeof(Inner);
    height == 0 ? delete node : delete static_cast<Inner*>(node);
  }
  void destroy(Node* node, unsigned height) {
    for (unsigned i = 0; height > 0 && i < node->count; ++i) destroy(children(node)[i], height - 1);
    release(node, height);
  }

  static void fetch(const Node* node, unsigned height) {
    for (std::size_t at = 0; at < sizeof(Node) + 63; at += 64) prefetch_line(node, at);
    for (std::size_t at = sizeof(Node) + 63; height > 0 && at < sizeof(Inner) + 63; at += 64)
      prefetch_line(node, at);
  }
  // Counts the keys up to and including `key`. The search has no branch that depends on the keys.
  static unsigned rank(const Node* node, const Key& key) {
    if (node->count == 0) return 0;
    const Key* first = node->keys;
    for (unsigned left = node->count; left > 1; left -= left / 2)
      first += key < first[left / 2] ? 0 : left / 2;
    return static_cast<unsigned>(first - node->keys) + (key < *first ? 0 : 1);
  }
  static void put(Node* node, unsigned height, unsigned at, const Key& key, Node* child) {
    std::copy_backward(node->keys + at, node->keys + node->count, node->keys + node->count + 1);
    node->keys[at] = key;
    if (height > 0) {
      Node** const all = children(node);
      std::copy_backward(all + at, all + node->count, all + node->count + 1);
      all[at] = child;
    }
    ++node->count;
  }
  static void cut(Node* node, unsigned height, unsigned at) {
    std::copy(node->keys + at + 1, node->keys + node->count, node->keys + at);
    if (height > 0)
      std::copy(children(node) + at + 1, children(node) + node->count, children(node) + at);
    --node->count;
  }
  // Moves the keys of `from` that begin at `first` to the end of `to`.
  static void move_tail(Node* from, unsigned first, Node* to, unsigned height) {
    std::copy(from->keys + first, from->keys + from->count, to->keys + to->count);
    if (height > 0)
      std::copy(children(from) + first, children(from) + from->count, children(to) + to->count);
    to->count += std::exchange(from->count, first) - first;
  }

  // Returns the new right sibling if the node had to be split.
  Node* insert_below(Node* node, unsigned height, Key key) {
    unsigned at = rank(node, key);
    Node* child = nullptr;
    if (height > 0) {
      at = std::max(at, 1U);
      Node* const below = children(node)[at - 1];
      child = insert_below(below, height - 1, key);
      node->keys[at - 1] = below->keys[0];
      if (child == nullptr) return nullptr;
      key = child->keys[0];
    }
    if (node->count < kCapacity) return put(node, height, at, key, child), nullptr;
    // Keys that arrive in ascending order, such as times, leave nearly full nodes behind.
    const unsigned kept = at == kCapacity ? kCapacity - 2 : kCapacity / 2;
    Node* const sibling = make(height);
    move_tail(node, kept, sibling, height);
    at <= kept ? put(node, height, at, key, child) : put(sibling, height, at - kept, key, child);
    return sibling;
  }

  void erase_below(Node* node, unsigned height, const Key& key) {
    const unsigned at = rank(node, key) - 1;
    CHECK(at < node->count);
    if (height == 0) {
      CHECK(!(node->keys[at] < key));
      return cut(node, 0, at);
    }
    Node* const below = children(node)[at];
    erase_below(below, height - 1, key);
    if (below->count == 0) {
      release(below, height - 1);
      return cut(node, height, at);
    }
    node->keys[at] = below->keys[0];
    if (below->count > kCapacity / 4 || node->count == 1) return;
    const unsigned right = std::max(at, 1U);
    Node *const first = children(node)[right - 1], *const second = children(node)[right];
    if (first->count + second->count > kCapacity * 3 / 4) return;
    move_tail(second, 0, first, height - 1);
    release(second, height - 1);
    cut(node, height, right);
  }

  template <class IsBefore, class Visit>
  static bool visit_below(Node* node, unsigned height, const IsBefore& is_before,
                          const Visit& visit) {
    auto at = static_cast<unsigned>(
        std::partition_point(node->keys, node->keys + node->count, is_before) - node->keys);
    for (at -= height > 0 && at > 0 ? 1 : 0; at < node->count; ++at)
      if (!(height == 0 ? visit(node->keys[at])
                        : visit_below(children(node)[at], height - 1, is_before, visit)))
        return false;
    return true;
  }

  Node* root_ = nullptr;
  unsigned height_ = 0;
  std::size_t bytes_ = 0;
};

}  // namespace banyan::search
