// Chunk: consecutive samples of a series in one allocation, compressed as in Facebook's Gorilla.
// The bits are those that RedisTimeSeries saves, so a snapshot only copies them.
//
// How it works The first sample is in the header. Each further one has the change of the interval
//              between timestamps, and then the bits in which its value differs from the one
//              before. These bits lie in a *window*, which is described only when it changes.
//              Bits fill little-endian words from the lowest on.
// Invariants   A chunk has at least one sample, and its timestamps increase. The word after the
//              last used one is allocated, and the unused bits of the last used one are zero.
// Threads      See shared.h.
#pragma once

#include <bit>
#include <cstdint>
#include <span>

#include "base/bytes.h"
#include "data/time_series/shared.h"

namespace banyan::time_series {

using Timestamp = std::int64_t;  // milliseconds, never negative in a stored sample
inline constexpr Timestamp kTimestampMax = INT64_MAX;

struct Sample {
  Timestamp time;
  double value;
};

// What the code of the next sample depends on.
struct CodeState {
  std::uint64_t time = 0, interval = 0, value = 0;
  std::uint8_t leading = 32, trailing = 32;  // the zeros around the window

  static CodeState of_first(Sample sample) {
    return {static_cast<std::uint64_t>(sample.time), 0, std::bit_cast<std::uint64_t>(sample.value)};
  }
  Sample sample() const { return {static_cast<Timestamp>(time), std::bit_cast<double>(value)}; }
  friend bool operator==(const CodeState&, const CodeState&) = default;
};

inline constexpr std::uint32_t kChunkSamplesMax = 16384;

struct ChunkLimit {
  std::uint32_t bits = UINT32_MAX, samples = kChunkSamplesMax;
};

struct Chunk {
  std::uint32_t holders;
  std::uint32_t capacity;  // the bytes of the allocation
  std::uint32_t bits;
  std::uint16_t count;
  std::uint8_t leading, trailing;  // with the last three members, the state after the last sample
  Sample first;
  std::uint64_t last_time, last_interval, last_value;

  static Shared<Chunk> make(Sample first);
  static void destroy(Chunk* chunk);

  Sample last() const { return state().sample(); }
  CodeState state() const { return {last_time, last_interval, last_value, leading, trailing}; }
  const char* data() const { return reinterpret_cast<const char*>(this + 1); }
  Bytes words() const { return {data(), (bits + 63UZ) / 64 * 8}; }
  bool exceeds(ChunkLimit limit) const { return bits > limit.bits || count > limit.samples; }
  Shared<Chunk> copy() const;
};

// What the allocation of a chunk has besides its bits, at most.
inline constexpr std::uint32_t kChunkOverhead = sizeof(Chunk) + 16;

// Returns false, and changes nothing, if the sample does not fit. Requires: it is the newest.
bool try_append(Shared<Chunk>& chunk, Sample sample, ChunkLimit limit = {});
// Requires: from 1 to kChunkSamplesMax samples, in order.
Shared<Chunk> make_chunk(std::span<const Sample> samples);

// Reads the codes of a chunk. It stays within nine bytes of position() whatever the bits are.
class Decoder {
 public:
  Decoder(const char* data, Sample first) : data_(data), state_(CodeState::of_first(first)) {}
  explicit Decoder(const Chunk& chunk) : Decoder(chunk.data(), chunk.first) {}

  Sample sample() const { return state_.sample(); }
  const CodeState& state() const { return state_; }
  std::size_t position() const { return position_; }  // in bits

  [[gnu::always_inline]] void advance() {
    std::uint64_t bits = peek();
    if ((bits & 1) != 0) {
      read_interval(bits);
      bits = peek();
    } else {
      ++position_;
      bits >>= 1;
    }
    state_.time += state_.interval;
    if ((bits & 1) == 0) return void(++position_);
    position_ += 2;
    if ((bits & 2) != 0) {
      state_.leading = (bits >> 2) & 31;
      state_.trailing = (63 - state_.leading - ((bits >> 7) & 63)) & 63;
      width_ = 64 - ((state_.leading + state_.trailing) & 63U);
      window_ = UINT64_MAX >> (64 - width_) << state_.trailing;
      position_ += 11;
    }
    state_.value ^= (width_ <= kPeekedBits ? peek() : peek_word()) << state_.trailing & window_;
    position_ += width_;
  }

  // Returns the 64 bits from this position on.
  static std::uint64_t word_at(const char* data, std::size_t position) {
    const char* const at = data + position / 8;
    const std::uint64_t ninth = static_cast<unsigned char>(at[8]);
    return load<std::uint64_t>(at) >> (position % 8) | ninth << 1 << (63 - position % 8);
  }

 private:
  static constexpr unsigned kPeekedBits = 57;  // at least so many bits of peek() are valid

  std::uint64_t peek() const {
    return load<std::uint64_t>(data_ + position_ / 8) >> (position_ % 8);
  }
  std::uint64_t peek_word() const { return word_at(data_, position_); }

  void read_interval(std::uint64_t bits) {
    const auto ones = static_cast<unsigned>(std::countr_one(bits));
    if (ones >= 6) [[unlikely]] {
      position_ += 6;
      state_.interval += peek_word();
      position_ += 64;
      return;
    }
    const unsigned width = 0x20'0f'0b'08'05'00ULL >> (8 * ones) & 255;
    const auto change = static_cast<std::int64_t>(bits << (63 - ones - width)) >> (64 - width);
    state_.interval += static_cast<std::uint64_t>(change);
    position_ += ones + 1 + width;
  }

  const char* data_;
  std::size_t position_ = 0;
  CodeState state_;
  // These two follow from the state: the bits of the window, and their number.
  std::uint64_t window_ = UINT64_MAX << state_.trailing;
  unsigned width_ = 64;
};

// Writes the samples from `from` to `to` into `out`, which has room for all of the chunk. Returns
// how many there are.
std::size_t decode(const Chunk& chunk, Timestamp from, Timestamp to, Sample* out);

// The place in a chunk at which a timestamp is, or would be.
class ChunkPlace {
 public:
  ChunkPlace(const Chunk& chunk, Timestamp time);

  bool is_taken() const { return earlier_ < chunk_.count && next_.sample().time == time_; }
  double value() const { return next_.sample().value; }  // requires is_taken()
  // Returns a copy of the chunk that has this value here. It may have one sample too many.
  Shared<Chunk> with_value(double value) const;

 private:
  const Chunk& chunk_;
  const Timestamp time_;
  std::size_t earlier_ = 0;  // the number of samples before the place
  Decoder previous_, next_;  // at the samples around it
};

}  // namespace banyan::time_series
