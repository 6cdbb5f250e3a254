// ReadLimits: decide how many elements of a collection one command may return.
//
// How it works  LRANGE, SSCAN and their like limit the number of elements, not their bytes, and no
//               command returns the length of a list element or a set member. The decisions
//               therefore rest on MEMORY USAGE, and on the elements that have been read so far.
// Threads       None; pure functions.
// Failure       A large element among very many small ones can go unnoticed.
#pragma once

#include <cstdint>

#include "base/bytes.h"

namespace banyan::dashboard {

// The bytes that one request should return, and the largest element that is read without a
// confirmation.
inline constexpr std::int64_t kRequestBytes = 256 << 10, kUnaskedBytesMax = 2 << 20;
inline constexpr std::int64_t kRequestElementsMax = 100;
// MEMORY USAGE examines this many elements or blocks in well under a millisecond.
inline constexpr std::int64_t kMemorySamples = 2000;

// What MEMORY USAGE returns with SAMPLES 1, 5 and kMemorySamples. All are 0 if it is forbidden.
struct MemoryEstimates {
  std::int64_t by_one = 0, by_five = 0, by_many = 0;
  bool are_of_banyan = true;
};

// Returns whether a collection of `size` elements probably has one above kUnaskedBytesMax.
bool may_have_huge_element(Bytes type, std::int64_t size, const MemoryEstimates& memory);

struct ReadSoFar {
  std::int64_t elements = 0, largest_bytes = 0;
};
// Returns the number of elements for the next command, which is at least 1.
std::int64_t elements_per_request(std::int64_t size, std::int64_t memory, const ReadSoFar& read);

}  // namespace banyan::dashboard
