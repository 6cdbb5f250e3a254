// BlockMover: moves blocks of malloc()'s out of pages that are only partly in use, so that the
// allocator can give these pages back to the kernel. The owner of a block offers it, and stores its
// new address.
//
// Vocabulary   A function `defragment(mover, cursor)` offers a bounded number of a value's blocks,
//              and returns the *cursor* for the next call, or 0 when it is through. The first call
//              has cursor 0. Any cursor is valid, so the value may change between two calls.
// Threads      One thread at a time. No other thread may use a block while it is offered.
#pragma once

#include <cstdint>
#include <cstdlib>
#include <memory>
#include <utility>

#include "base/panic.h"

namespace banyan {

class BlockMover {
 public:
  // Returns true if the block has moved. It keeps its size and its alignment.
  template <class T>
  bool offer(T*& block) {
    if (block == nullptr) return false;
    void* const moved = move(block);
    if (moved != nullptr) block = static_cast<T*>(moved);
    ++(moved != nullptr ? hits : misses);
    return moved != nullptr;
  }
  // For a Movable object whose members point into it: it is taken out of its block meanwhile.
  template <class T>
  T* offer_object(T* object) {
    T value(std::move(*object));
    std::destroy_at(object);
    offer(object);
    return std::construct_at(object, std::move(value));
  }

  std::uint64_t hits = 0, misses = 0;

 protected:
  ~BlockMover() = default;
  // Returns the new address, or null if the block stays where it is.
  virtual void* move(void* block) = 0;
};

// The base of a class T whose objects may be offered: nothing points into them but their owner.
template <class T>
struct Movable {
  static void* operator new(std::size_t bytes) {
    void* const memory = std::malloc(bytes);
    require_memory(memory, bytes);
    return memory;
  }
  static void operator delete(void* object) { std::free(object); }
};

}  // namespace banyan
