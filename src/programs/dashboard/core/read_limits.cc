#include "programs/dashboard/core/read_limits.h"

#include <algorithm>

namespace banyan::dashboard {

bool may_have_huge_element(Bytes type, std::int64_t size, const MemoryEstimates& memory) {
  constexpr std::int64_t kLargeAverage = 4 << 10;
  const std::int64_t average = memory.by_many / std::max<std::int64_t>(size, 1);
  if (average > kUnaskedBytesMax) return true;
  if (memory.by_many <= 2 * kUnaskedBytesMax) return false;
  // An estimate from the first elements is far off if the elements differ much in size.
  const auto is_far_off = [&](std::int64_t estimate) {
    return 5 * std::max(estimate, memory.by_many) > 7 * std::min(estimate, memory.by_many);
  };
  // Banyan knows the exact memory of sets and arrays, so its estimates reveal nothing. Their
  // elements are rarely long.
  if (type == "set" || type == "zset" || type == "array") return average > kLargeAverage;
  // Redis includes the newest block of a stream in every estimate, so a huge entry there looks like
  // many large ones. With very many entries, many large ones are far more likely.
  constexpr std::int64_t kDoubtfulBytes = 16 << 20, kDoubtfulEntriesMax = 25'000;
  if (type == "stream" && !memory.are_of_banyan && average > kLargeAverage &&
      memory.by_many > kDoubtfulBytes && size <= kDoubtfulEntriesMax)
    return true;
  if (average > kLargeAverage) return is_far_off(memory.by_one);
  // Short elements are sampled in blocks of similar size, but the first block may be nearly empty.
  return type != "hash" && is_far_off(memory.by_five);
}

std::int64_t elements_per_request(std::int64_t size, std::int64_t memory, const ReadSoFar& read) {
  if (memory > 0 && memory <= kRequestBytes) return kRequestElementsMax;
  const std::int64_t expected =
      std::max({memory / std::max<std::int64_t>(size, 1), read.largest_bytes, std::int64_t{1}});
  // The average may not hold for this part of the key, so the requests begin small.
  const std::int64_t count = std::min(kRequestBytes / expected, 4 * read.elements);
  return std::clamp<std::int64_t>(count, 1, kRequestElementsMax);
}

}  // namespace banyan::dashboard
