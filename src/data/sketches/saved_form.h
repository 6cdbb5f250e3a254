// Filters as a row of figures and arrays, in the order in which RedisBloom saves them. The RDB
// format of module values is around it (data/persist/value_module.h).
//
// Threads   None.
// Failure   The functions that load check every figure: corrupt, or what the reader says.
#pragma once

#include <functional>
#include <limits>
#include <string>

#include "base/result.h"
#include "data/sketches/bloom_filter.h"
#include "data/sketches/count_min_sketch.h"
#include "data/sketches/cuckoo_filter.h"
#include "data/sketches/top_k.h"

namespace banyan::sketches {

class FigureWriter {
 public:
  virtual void number(std::uint64_t value) = 0;
  virtual void real(double value) = 0;
  virtual void array(const PagedBytes& bytes) = 0;
  // `make` is called only if the text is written now.
  virtual void text(const std::function<std::string()>& make) = 0;

 protected:
  ~FigureWriter() = default;
};

class FigureReader {
 public:
  virtual Result<std::uint64_t> number() = 0;
  virtual Result<double> real() = 0;
  virtual Result<Bytes> text() = 0;  // valid until the next one
  virtual std::unexpected<Error> corrupt(Bytes what) const = 0;

  template <class T>
  Result<> number_into(T& to) {
    TRY(const std::uint64_t value, number());
    if (value > std::numeric_limits<T>::max()) return corrupt("a number is out of range");
    to = static_cast<T>(value);
    return {};
  }

 protected:
  ~FigureReader() = default;
};

void save(FigureWriter& out, const BloomFilter& filter);
void save(FigureWriter& out, const CuckooFilter& filter);
void save(FigureWriter& out, const CountMinSketch& sketch);
void save(FigureWriter& out, const TopK& top);

// `version` is that of the encoding: up to 4 for the first two, 0 for the others.
Result<BloomFilter> load_bloom(FigureReader& in, std::uint64_t version);
Result<CuckooFilter> load_cuckoo(FigureReader& in, std::uint64_t version);
Result<CountMinSketch> load_sketch(FigureReader& in, std::uint64_t version);
Result<TopK> load_top_k(FigureReader& in, std::uint64_t version);

}  // namespace banyan::sketches
