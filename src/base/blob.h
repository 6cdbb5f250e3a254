// Blob: a long text in an allocation of its own, with room to grow.
//
// Vocabulary   A *reader* goes on reading the text while its owner changes or frees it: then the
//              owner leaves the blob to the readers, and makes another one.
// Threads   None.
// Failure   Allocation failure terminates.
#pragma once

#include <cstdlib>
#include <memory>
#include <new>

#include "base/bytes.h"
#include "base/panic.h"

namespace banyan {

// The readers of a blob, together.
class BlobReaders {
 public:
  // The owner gives up a block of malloc()'s, which the readers free when they have ended.
  virtual void keep(void* block, std::size_t bytes) = 0;

 protected:
  ~BlobReaders() = default;
};

struct Blob {
  std::size_t size;
  std::size_t capacity;
  BlobReaders* readers;  // null: there are none

  char* data() { return reinterpret_cast<char*>(this + 1); }
  const char* data() const { return reinterpret_cast<const char*>(this + 1); }
  Bytes text() const { return {data(), size}; }

  // The owner's last act.
  struct Free {
    void operator()(Blob* blob) const {
      blob->readers == nullptr ? std::free(blob) : blob->leave();
    }
  };
  void leave() { readers->keep(this, sizeof(Blob) + capacity); }
};
using BlobPtr = std::unique_ptr<Blob, Blob::Free>;

// Requires: capacity >= text.size().
inline BlobPtr make_blob(Bytes text, std::size_t capacity) {
  void* memory = std::malloc(sizeof(Blob) + capacity);
  require_memory(memory, sizeof(Blob) + capacity);
  BlobPtr blob(new (memory) Blob{text.size(), capacity, nullptr});
  if (!text.empty()) std::memcpy(blob->data(), text.data(), text.size());
  return blob;
}

// Makes room for so many bytes in all.
inline void set_capacity(BlobPtr& blob, std::size_t capacity) {
  if (blob->readers != nullptr) {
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
