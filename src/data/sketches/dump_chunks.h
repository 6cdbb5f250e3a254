// Filters in the pieces that BF.SCANDUMP and CF.SCANDUMP give, and BF.LOADCHUNK and CF.LOADCHUNK
// take: a header with the figures, then the bytes of all layers, one behind the other. The format
// is that of RedisBloom.
//
// Vocabulary   A *position* counts the bytes of the layers from 1; 0 stands for begin and end.
// Threads      None; pure functions.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "data/encodings/recipe.h"
#include "data/sketches/bloom_filter.h"
#include "data/sketches/cuckoo_filter.h"

namespace banyan::sketches {

std::string header_of(const BloomFilter& filter);
std::string header_of(const CuckooFilter& filter);
// An empty filter with these figures; nullopt: they cannot be.
std::optional<BloomFilter> bloom_of_header(Bytes header);
std::optional<CuckooFilter> cuckoo_of_header(Bytes header);

struct Chunk {
  std::uint64_t next = 0;  // the position behind it; 0: there was nothing more
  std::string bytes = {};
};
// Of one layer, at most 1 MiB.
Chunk chunk_at(const BloomFilter& filter, std::uint64_t position);
Chunk chunk_at(const CuckooFilter& filter, std::uint64_t position);

// See data/encodings/recipe.h. Pages of zeros are left out.
bool is_divided(const BloomFilter& filter, const encodings::Division& division);
bool is_divided(const CuckooFilter& filter, const encodings::Division& division);
bool write_recipe(encodings::RecipeWriter& out, const BloomFilter& filter);
bool write_recipe(encodings::RecipeWriter& out, const CuckooFilter& filter);

}  // namespace banyan::sketches
