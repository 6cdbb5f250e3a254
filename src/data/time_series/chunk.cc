#include "data/time_series/chunk.h"

#include <algorithm>
#include <cstdlib>
#include <cstring>
#include <new>

#include "base/check.h"
#include "data/encodings/allocation_class.h"

namespace banyan::time_series {
namespace {

constexpr std::size_t bytes_for_bits(std::size_t bits) {
  return sizeof(Chunk) + (bits / 64 + 2) * 8;
}
static_assert(bytes_for_bits(0) == kChunkOverhead);

char* data_of(Chunk& chunk) { return reinterpret_cast<char*>(&chunk + 1); }

// Returns a chunk with the header of `like` and its first `kept_bits`, which has room for `bits`.
Shared<Chunk> copy_beginning(const Chunk& like, std::size_t kept_bits, std::size_t bits) {
  const std::size_t capacity = encodings::allocation_class(bytes_for_bits(bits));
  void* const memory = std::malloc(capacity);
  CHECK(memory != nullptr);
  auto* const chunk = new (memory) Chunk{1,
                                         static_cast<std::uint32_t>(capacity),
                                         static_cast<std::uint32_t>(kept_bits),
                                         like.count,
                                         like.leading,
                                         like.trailing,
                                         like.first,
                                         like.last_time,
                                         like.last_interval,
                                         like.last_value};
  const std::size_t whole = kept_bits / 64 * 8;
  const std::uint64_t mask = (std::uint64_t{1} << (kept_bits % 64)) - 1;
  std::memcpy(data_of(*chunk), like.data(), whole);
  store_to(data_of(*chunk) + whole,
           mask == 0 ? 0 : load<std::uint64_t>(like.data() + whole) & mask);
  store_to(data_of(*chunk) + whole + 8, std::uint64_t{0});
  return Shared<Chunk>(chunk);
}

void set_state(Chunk& chunk, const CodeState& state) {
  chunk.last_time = state.time;
  chunk.last_interval = state.interval;
  chunk.last_value = state.value;
  chunk.leading = state.leading;
  chunk.trailing = state.trailing;
}

Chunk& with_room(Shared<Chunk>& chunk, std::size_t bits) {
  if (bytes_for_bits(bits) > chunk->capacity || !chunk.is_only_holder()) [[unlikely]]
    chunk = copy_beginning(*chunk, chunk->bits, bits);
  return chunk.writable();
}

// `bits` has no others than the lowest `count`.
void put_bits(Chunk& chunk, std::uint64_t bits, unsigned count) {
  char* const word = data_of(chunk) + chunk.bits / 64 * 8UZ;
  const unsigned used = chunk.bits % 64;
  store_to(word, load<std::uint64_t>(word) | bits << used);
  store_to(word + 8, bits >> 1 >> (63 - used));
  chunk.bits += count;
}

// A prefix, and the bits that it announces.
struct Code {
  std::uint64_t prefix = 0, content = 0;
  unsigned prefix_bits = 1, content_bits = 0;
};

Code code_of_time(CodeState& state, std::uint64_t time) {
  const std::uint64_t interval = time - state.time, change = interval - state.interval;
  state.time = time;
  state.interval = interval;
  if (change == 0) return {};
  unsigned ones = 1;
  for (const unsigned width : {5U, 8U, 11U, 15U, 32U}) {
    const std::uint64_t range = std::uint64_t{1} << width;
    if (change + range / 2 < range)
      return {(1U << ones) - 1, change & (range - 1), ones + 1, width};
    ++ones;
  }
  return {63, change, 6, 64};
}

Code code_of_value(CodeState& state, std::uint64_t value) {
  constexpr unsigned kWindowCodeBits = 11;
  const std::uint64_t difference = value ^ std::exchange(state.value, value);
  if (difference == 0) return {};
  const auto leading = static_cast<std::uint8_t>(std::min(std::countl_zero(difference), 31));
  const auto trailing = static_cast<std::uint8_t>(std::countr_zero(difference));
  const unsigned width = 64U - leading - trailing, old_width = 64U - state.leading - state.trailing;
  if (leading >= state.leading && trailing >= state.trailing && old_width < width + kWindowCodeBits)
    return {1, difference >> state.trailing, 2, old_width};
  state.leading = leading;
  state.trailing = trailing;
  return {3U | unsigned{leading} << 2 | (width - 1) << 7, difference >> trailing,
          2 + kWindowCodeBits, width};
}

void append_bits(Shared<Chunk>& to, const Chunk& from, std::size_t position) {
  Chunk& chunk = with_room(to, to->bits + from.bits - position);
  while (position < from.bits) {
    const auto count = static_cast<unsigned>(std::min<std::size_t>(64, from.bits - position));
    put_bits(chunk, Decoder::word_at(from.data(), position) & UINT64_MAX >> (64 - count), count);
    position += count;
  }
}

}  // namespace

Shared<Chunk> Chunk::make(Sample first) {
  Chunk header{};
  header.count = 1;
  header.first = first;
  set_state(header, CodeState::of_first(first));
  return copy_beginning(header, 0, 0);
}

void Chunk::destroy(Chunk* chunk) { std::free(chunk); }

Shared<Chunk> Chunk::copy() const { return copy_beginning(*this, bits, bits); }

bool try_append(Shared<Chunk>& chunk, Sample sample, ChunkLimit limit) {
  DCHECK(sample.time > chunk->last().time);
  CodeState state = chunk->state();
  const Code time = code_of_time(state, static_cast<std::uint64_t>(sample.time));
  const Code value = code_of_value(state, std::bit_cast<std::uint64_t>(sample.value));
  const std::uint32_t bits =
      chunk->bits + time.prefix_bits + time.content_bits + value.prefix_bits + value.content_bits;
  if (bits > limit.bits || chunk->count >= limit.samples) return false;
  Chunk& own = with_room(chunk, bits);
  if (time.content_bits == 64) [[unlikely]] {
    put_bits(own, time.prefix, time.prefix_bits);
    put_bits(own, time.content, time.content_bits);
    put_bits(own, value.prefix, value.prefix_bits);
  } else {
    const unsigned time_bits = time.prefix_bits + time.content_bits;
    put_bits(own, time.prefix | time.content << time.prefix_bits | value.prefix << time_bits,
             time_bits + value.prefix_bits);
  }
  put_bits(own, value.content, value.content_bits);
  ++own.count;
  set_state(own, state);
  return true;
}

Shared<Chunk> make_chunk(std::span<const Sample> samples) {
  Shared<Chunk> chunk = Chunk::make(samples.front());
  for (const Sample& sample : samples.subspan(1)) {
    const bool fits = try_append(chunk, sample);
    CHECK(fits);
  }
  return chunk;
}

std::size_t decode(const Chunk& chunk, Timestamp from, Timestamp to, Sample* out) {
  if (from > chunk.last().time || to < chunk.first.time) return 0;
  Decoder in(chunk);
  std::size_t left = chunk.count;
  if (from <= chunk.first.time && to >= chunk.last().time) {
    for (Sample* const last = out + left - 1; out != last; in.advance()) *out++ = in.sample();
    *out = in.sample();
    return left;
  }
  for (; in.sample().time < from; --left) in.advance();
  for (std::size_t count = 0;; in.advance()) {
    if (in.sample().time > to) return count;
    out[count++] = in.sample();
    if (count == left) return count;
  }
}

ChunkPlace::ChunkPlace(const Chunk& chunk, Timestamp time)
    : chunk_(chunk), time_(time), previous_(chunk), next_(chunk) {
  Decoder previous(chunk), next(chunk);  // the compiler keeps these in registers
  std::size_t earlier = 0;
  while (next.sample().time < time) {
    previous = next;
    if (++earlier == chunk.count) break;
    next.advance();
  }
  earlier_ = earlier;
  previous_ = previous;
  next_ = next;
}

// Only the samples right after the place get new codes. As soon as the coder is in the state that
// it had there before, the remaining bits are the same as before.
Shared<Chunk> ChunkPlace::with_value(double value) const {
  constexpr ChunkLimit kAny{.samples = kChunkSamplesMax + 1};
  Shared<Chunk> made;
  if (earlier_ == 0) {
    made = Chunk::make({time_, value});
  } else {
    made = copy_beginning(chunk_, previous_.position(), chunk_.bits);
    made.writable().count = static_cast<std::uint16_t>(earlier_);
    set_state(made.writable(), previous_.state());
    (void)try_append(made, {time_, value}, kAny);
  }
  Decoder in = next_;
  for (std::size_t left = chunk_.count - earlier_; left > 0; in.advance()) {
    if (in.sample().time != time_) (void)try_append(made, in.sample(), kAny);
    if (--left == 0) break;
    if (made->state() != in.state()) continue;
    append_bits(made, chunk_, in.position());
    made.writable().count += static_cast<std::uint16_t>(left);
    set_state(made.writable(), chunk_.state());
    break;
  }
  return made;
}

}  // namespace banyan::time_series
