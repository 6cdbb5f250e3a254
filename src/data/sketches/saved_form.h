// Filters as a row of figures and arrays, in the order in which RedisBloom saves them. The RDB
// format of module values is around it (data/persist/value_module.h).
//
// Threads   None.
// Failure   The loaders check every figure: corrupt, or what the reader says.
#pragma once

#include "data/encodings/figures.h"
#include "data/sketches/bloom_filter.h"
#include "data/sketches/count_min_sketch.h"
#include "data/sketches/cuckoo_filter.h"
#include "data/sketches/top_k.h"

namespace banyan::sketches {

using encodings::FigureReader;
using encodings::FigureWriter;

void save(FigureWriter& out, const BloomFilter& filter);
void save(FigureWriter& out, const CuckooFilter& filter);
void save(FigureWriter& out, const CountMinSketch& sketch);
void save(FigureWriter& out, const TopK& top);

// `version` is that of the encoding: up to 4 for the first two, 0 for the others.
encodings::LoaderOf<BloomFilter> bloom_loader(std::uint64_t version);
encodings::LoaderOf<CuckooFilter> cuckoo_loader(std::uint64_t version);
encodings::LoaderOf<CountMinSketch> sketch_loader(std::uint64_t version);
encodings::LoaderOf<TopK> top_k_loader(std::uint64_t version);

}  // namespace banyan::sketches
