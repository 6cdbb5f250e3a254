// MemoryAccount: what one worker knows and publishes of the memory of its clients. client_memory.h
// describes how it is used.
//
// Threads   Only its worker changes it. The other workers read the two atomic figures.
#pragma once

#include <atomic>
#include <cstddef>

namespace banyan::proxy {

struct MemoryAccount {
  MemoryAccount(std::size_t limit, unsigned workers) : step(limit / 16 / workers) {}

  const std::size_t step;      // the clients are measured after this many bytes
  std::size_t unmeasured = 0;  // bytes that have passed since then
  std::atomic<std::size_t> total = 0, largest = 0;
};

}  // namespace banyan::proxy
