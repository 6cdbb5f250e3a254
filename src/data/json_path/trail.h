// Trail: the location of a match, stored as its last step and the trail of its parent.
//
// How it works The matches of a path have the beginnings of their locations in common. Each of
//              these steps is stored once, so a match takes no more memory at a long location than
//              at a short one.
// Invariants   A trail is valid as long as the Trails that have made it, also when its document
//              changes.
// Threads      None.
#pragma once

#include <memory_resource>

#include "data/documents/document.h"

namespace banyan::json_path {

class Trail {
 public:
  Trail() = default;  // that of the root

  bool is_root() const { return node_ == nullptr; }
  // These two must not be called for the root.
  Trail parent() const { return Trail(load<const char*>(node_)); }
  documents::Value last_step() const { return documents::Value(node_ + sizeof node_); }

  void write_location(documents::Location& to) const;

  // Equal trails have the same location. The reverse holds unless a path visits a value twice.
  bool operator==(const Trail&) const = default;

 private:
  friend class Trails;
  explicit Trail(const char* node) : node_(node) {}

  const char* node_ = nullptr;
};

// Owns trails, and counts the memory that they and their matches take.
class Trails {
 public:
  Trail extend(Trail parent, Bytes step);

  void count(std::size_t bytes) { bytes_ += bytes; }
  void set_limit(std::size_t bytes_max) { bytes_max_ = bytes_max; }
  bool is_full() const { return bytes_ > bytes_max_; }

 private:
  std::array<char, 256> first_block_;  // enough for most paths with one match
  std::pmr::monotonic_buffer_resource memory_{first_block_.data(), first_block_.size(),
                                              std::pmr::new_delete_resource()};
  std::size_t bytes_ = 0, bytes_max_ = SIZE_MAX;
};

}  // namespace banyan::json_path
