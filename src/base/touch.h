// Bringing memory near before it is needed.
//
// touch()         loads one byte and forgets it: a prefetch that the processor cannot drop. Some
//                 drop one when the page is in no TLB, as most pages of a large data set are. Loads
//                 in a short loop overlap like prefetches.
// prefetch_line() asks for a cache line, and needs no valid address. (Not __builtin_prefetch() by
//                 itself: to GCC a function that does only that has no effect, and its calls go.)
//
// Threads   As for any read.
#pragma once

#include <cstdint>

namespace banyan {

inline void touch(const void* at) { (void)*static_cast<const volatile char*>(at); }

inline void prefetch_line(const void* at) {
  __builtin_prefetch(at);
  asm volatile("");  // an effect
}

// The same for a line that this thread will write, and that another core may have written last.
inline void prefetch_line_to_write(const void* at) {
#if defined(__x86_64__)
  asm volatile("prefetchw (%0)" : : "r"(at));  // the builtin needs a newer target than ours
#else
  __builtin_prefetch(at, 1);
  asm volatile("");
#endif
}

// The line `offset` bytes after `at`. `at` may be null, to which a pointer's + must not be applied.
inline void prefetch_line(const void* at, std::uintptr_t offset) {
  prefetch_line(reinterpret_cast<const void*>(reinterpret_cast<std::uintptr_t>(at) + offset));
}

}  // namespace banyan
