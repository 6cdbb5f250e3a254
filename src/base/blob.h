// Blob: a long text in an allocation of its own, with room to grow.
//
// Vocabulary   A *reader* goes on reading the text while its owner changes or frees it: then the
//              owner leaves the blob to the readers, and makes another one. Readers belong to a
//              snapshot, which accounts for their memory.
//              A *holder* keeps the blob allocated. The owner is one, and so is each reply that is
//              sent from the blob instead of a copy. The last holder frees the blob.
// Invariants   The text of a blob that is_shared() does not change.
// Threads      hold(): a thread that may read the blob. drop(): any thread. All else: the owner's.
// Failure      Allocation failure terminates.
#pragma once

#include <atomic>
#include <cstdint>
#include <cstdlib>
#include <memory>
#include <new>

#include "base/bytes.h"
#include "base/panic.h"

namespace banyan {

struct Blob;

// The readers of a blob, together.
class BlobReaders {
 public:
  // The owner gives up the blob, which the readers drop when they have ended.
  virtual void keep_blob(Blob* blob) = 0;

 protected:
  ~BlobReaders() = default;
};

struct Blob {
  std::size_t size;
  std::size_t capacity;
  // The address of the readers needs only 48 bits, so it fits into eight bytes together with the
  // number of holders. With a larger header, some strings would need the allocator's next size.
  unsigned char readers_address[6] = {};
  std::uint16_t holders = 1;

  // Returns the readers of this blob, or null if no snapshot is reading it.
  BlobReaders* readers() const {
    std::uintptr_t address = 0;
    std::memcpy(&address, readers_address, sizeof readers_address);
    return reinterpret_cast<BlobReaders*>(address);
  }
  void set_readers(BlobReaders* readers) {
    const auto address = reinterpret_cast<std::uintptr_t>(readers);
    std::memcpy(readers_address, &address, sizeof readers_address);
  }

  char* data() { return reinterpret_cast<char*>(this + 1); }
  const char* data() const { return reinterpret_cast<const char*>(this + 1); }
  Bytes text() const { return {data(), size}; }

  // Whether the caller may call hold(). Several threads can pass this test before any of them has
  // raised the count, so the limit lies well below 65,535, where the count would overflow.
  bool has_room_for_holder() {
    constexpr std::uint16_t kHoldersMax = 50'000;
    return std::atomic_ref(holders).load(std::memory_order_relaxed) < kHoldersMax;
  }
  void hold() { std::atomic_ref(holders).fetch_add(1, std::memory_order_relaxed); }
  void drop() {
    if (std::atomic_ref(holders).fetch_sub(1, std::memory_order_acq_rel) == 1) std::free(this);
  }
  bool is_shared() {
    return readers() != nullptr || std::atomic_ref(holders).load(std::memory_order_acquire) > 1;
  }

  // Called when the owner gives up the blob. If there are readers, they take over its hold.
  struct Free {
    void operator()(Blob* blob) const {
      blob->readers() == nullptr ? blob->drop() : blob->readers()->keep_blob(blob);
    }
  };
};
static_assert(sizeof(Blob) == 24);
using BlobPtr = std::unique_ptr<Blob, Blob::Free>;

// Requires: capacity >= text.size().
inline BlobPtr make_blob(Bytes text, std::size_t capacity) {
  void* memory = std::malloc(sizeof(Blob) + capacity);
  require_memory(memory, sizeof(Blob) + capacity);
  BlobPtr blob(new (memory) Blob{text.size(), capacity});
  if (!text.empty()) std::memcpy(blob->data(), text.data(), text.size());
  return blob;
}

// Makes room for so many bytes in all.
inline void set_capacity(BlobPtr& blob, std::size_t capacity) {
  if (blob->is_shared()) {
    blob = make_blob(blob->text().substr(0, capacity), capacity);
    return;
  }
  void* memory = std::realloc(static_cast<void*>(blob.get()), sizeof(Blob) + capacity);
  require_memory(memory, sizeof(Blob) + capacity);
  (void)blob.release();
  blob.reset(static_cast<Blob*>(memory));
  blob->capacity = capacity;
}

}  // namespace banyan
