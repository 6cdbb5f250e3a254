// Body: the reference to a collection inside an entry: a pointer and the encoding of what it points
// to, in eight bytes.
//
// Invariants   Pointers fit 48 bits. What the pointer means is known to the type's handle class
//              (data/values/hash_value.h and its like), which works on a Body in place.
// Threads      The thread that holds the lock of the entry's partition.
#pragma once

#include <algorithm>
#include <cstdint>

#include "base/bytes.h"
#include "base/check.h"
#include "data/encodings/block_estimate.h"

namespace banyan::values {

using encodings::estimated_bytes;
using encodings::kAllBlocks;

// What OBJECT ENCODING tells. The first four are strings' (data/store/entry.h).
enum class Encoding : std::uint8_t {
  integer,
  embstr,
  raw_inline,
  raw,
  listpack,
  listpack_ex,
  intset,
  hashtable,
  quicklist,
  skiplist,
  stream,
  opaque,
  flat_document,
  small_hash  // reported as a listpack, which is what Redis would use
};
const char* name_of(Encoding encoding);  // as OBJECT ENCODING answers

class Body {
 public:
  Body() = default;
  Body(Encoding encoding, const void* pointer) { set(encoding, pointer); }

  Encoding encoding() const { return static_cast<Encoding>(bytes_[7]); }
  void* pointer() const { return reinterpret_cast<void*>(word() & kPointerMask); }
  template <class T>
  T* as() const {
    return static_cast<T*>(pointer());
  }
  // How many bytes at the pointer are worth prefetching, or 0. The body has this number so that
  // they can all be requested at once, before any of them has been read.
  std::size_t prefetch_bytes() const { return bytes_[6] * kPrefetchUnit; }
  void set(Encoding encoding, const void* pointer, std::size_t prefetch_bytes = 0) {
    const auto address = reinterpret_cast<std::uint64_t>(pointer);
    DCHECK((address & ~kPointerMask) == 0);
    const std::uint64_t units =
        (std::min(prefetch_bytes, kPrefetchBytesMax) + kPrefetchUnit - 1) / kPrefetchUnit;
    store_to(bytes_, address | units << 48 | static_cast<std::uint64_t>(encoding) << 56);
  }

 private:
  static constexpr std::uint64_t kPointerMask = 0xffffffffffff;
  static constexpr std::size_t kPrefetchUnit = 16, kPrefetchBytesMax = 1024;
  std::uint64_t word() const { return load<std::uint64_t>(bytes_); }

  unsigned char bytes_[8] = {};  // not a uint64_t: inside an entry it is not aligned
};
static_assert(sizeof(Body) == 8 && alignof(Body) == 1);

}  // namespace banyan::values
