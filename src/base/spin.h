// What a thread does between two attempts when it spins for a lock.
#pragma once

namespace banyan {

// Takes some dozens of cycles, during which the core leaves the contended cache line alone. Most
// ARM servers treat the instruction that is meant for this, YIELD, as one that does nothing.
inline void pause_in_spin() {
#if defined(__x86_64__)
  __builtin_ia32_pause();
#else
  asm volatile("isb" ::: "memory");
#endif
}

}  // namespace banyan
