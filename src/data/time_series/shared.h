// Shared: a pointer that counts the holders of its object, for copy-on-write.
//
// The object has a member `holders` that is 1 at first, and a static function destroy().
//
// Invariants   An object with more than one holder does not change.
// Threads      Any thread may read, copy or drop a pointer that it owns.
#pragma once

#include <atomic>
#include <utility>

#include "base/block_mover.h"

namespace banyan::time_series {

template <class T>
class Shared {
 public:
  Shared() = default;
  explicit Shared(T* fresh) : object_(fresh) {}
  Shared(const Shared& other) : object_(other.object_) {
    if (object_ != nullptr) holders().fetch_add(1, std::memory_order_relaxed);
  }
  Shared(Shared&& other) noexcept : object_(other.release()) {}
  Shared& operator=(Shared other) noexcept {
    std::swap(object_, other.object_);
    return *this;
  }
  ~Shared() {
    if (object_ != nullptr && holders().fetch_sub(1, std::memory_order_acq_rel) == 1)
      T::destroy(object_);
  }

  explicit operator bool() const { return object_ != nullptr; }
  const T* get() const { return object_; }
  const T* operator->() const { return object_; }
  const T& operator*() const { return *object_; }

  bool is_only_holder() const { return holders().load(std::memory_order_acquire) == 1; }
  // These two functions require that this is the only holder.
  T& writable() { return *object_; }
  T* release() { return std::exchange(object_, nullptr); }
  // Requires: the object is a block of malloc()'s. It stays where it is while it is shared.
  void offer(BlockMover& mover) {
    if (object_ != nullptr && is_only_holder()) mover.offer(object_);
  }

 private:
  auto holders() const { return std::atomic_ref(object_->holders); }

  T* object_ = nullptr;
};

}  // namespace banyan::time_series
