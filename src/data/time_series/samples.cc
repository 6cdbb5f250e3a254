#include "data/time_series/samples.h"

#include <algorithm>
#include <array>

#include "base/check.h"
#include "base/spare_room.h"

namespace banyan::time_series {
namespace {

std::vector<Sample> samples_of(const Chunk& chunk) {
  std::vector<Sample> all(chunk.count);
  (void)decode(chunk, 0, kTimestampMax, all.data());
  return all;
}

}  // namespace

std::size_t Samples::find_chunk(Timestamp time) const {
  if (!tail_ || time > tail_->last().time) return chunk_count();
  if (!sealed_ || time >= tail_->first.time) return sealed_count();
  const auto found = std::ranges::partition_point(
      sealed_->chunks, [time](const Shared<Chunk>& each) { return each->last().time < time; });
  return static_cast<std::size_t>(found - sealed_->chunks.begin());
}

std::optional<double> Samples::find(Timestamp time) const {
  const std::size_t number = find_chunk(time);
  if (number == chunk_count()) return std::nullopt;
  if (time == last().time) return last().value;
  const ChunkPlace place(chunk(number), time);
  return place.is_taken() ? std::optional(place.value()) : std::nullopt;
}

// The tail joins the others for the time of the change.
void Samples::splice(std::size_t begin, std::size_t end, std::span<Shared<Chunk>> replacements) {
  if (!sealed_)
    sealed_ = Shared<Sealed>(new Sealed);
  else if (!sealed_.is_only_holder())
    sealed_ = Shared<Sealed>(new Sealed{1, sealed_->samples, sealed_->bytes, sealed_->chunks});
  Sealed& all = sealed_.writable();
  const auto count = [&all](const Shared<Chunk>& chunk, std::size_t sign) {
    all.samples += sign * chunk->count;
    all.bytes += sign * chunk->capacity;
  };
  if (tail_) count(all.chunks.emplace_back(std::move(tail_)), 1);
  const auto at = [&all](std::size_t i) { return all.chunks.begin() + std::ptrdiff_t(i); };
  for (std::size_t i = begin; i < end; ++i) count(all.chunks[i], SIZE_MAX);
  for (Shared<Chunk>& each : replacements) {
    count(each, 1);
    if (begin == end) all.chunks.emplace(at(end++));
    all.chunks[begin++] = std::move(each);
  }
  all.chunks.erase(at(begin), at(end));
  if (!all.chunks.empty()) {
    tail_ = std::move(all.chunks.back());
    count(tail_, SIZE_MAX);
    all.chunks.pop_back();
  }
  if (all.chunks.empty())
    sealed_ = {};
  else if (all.chunks.capacity() > 4 * all.chunks.size() + 4)
    free_spare_room(all.chunks);
}

void Samples::append_chunk(Shared<Chunk> chunk) {
  if (!tail_) return void(tail_ = std::move(chunk));
  CHECK(chunk->first.time > last().time);
  splice(chunk_count(), chunk_count(), {&chunk, 1});
}

void Samples::replace_chunk(std::size_t i, Shared<Chunk> chunk, ChunkLimit limit) {
  if (chunk->exceeds(limit) && chunk->count > 1) {
    const std::vector<Sample> all = samples_of(*chunk);
    std::array halves{make_chunk(std::span(all).first(all.size() / 2)),
                      make_chunk(std::span(all).subspan(all.size() / 2))};
    return splice(i, i + 1, halves);
  }
  if (i == sealed_count()) return void(tail_ = std::move(chunk));
  splice(i, i + 1, {&chunk, 1});
}

std::size_t Samples::erase(Timestamp from, Timestamp to) {
  const std::size_t size_before = size(), begin = find_chunk(from);
  std::size_t end = begin;
  std::vector<Shared<Chunk>> rests;
  for (; from <= to && end < chunk_count() && chunk(end).first.time <= to; ++end) {
    if (chunk(end).first.time >= from && chunk(end).last().time <= to) continue;
    std::vector<Sample> kept = samples_of(chunk(end));
    std::erase_if(kept, [&](const Sample& each) { return each.time >= from && each.time <= to; });
    rests.push_back(make_chunk(kept));
  }
  if (end != begin) splice(begin, end, rests);
  return size_before - size();
}

void Samples::drop_chunks_before(Timestamp time) {
  if (const std::size_t count = find_chunk(time); count != 0) splice(0, count, {});
}

// A query that shares the list of sealed chunks reads them without holding each one.
std::uint64_t Samples::defragment(BlockMover& mover, std::uint64_t cursor) {
  constexpr std::size_t kChunksOfStep = 16;
  if (cursor == 0) tail_.offer(mover);
  if (cursor >= sealed_count() || !sealed_.is_only_holder()) return 0;
  const std::size_t end = std::min(cursor + kChunksOfStep, sealed_count());
  for (; cursor < end; ++cursor) sealed_.writable().chunks[cursor].offer(mover);
  return end == sealed_count() ? 0 : end;
}

Samples Samples::deep_copy() const {
  Samples copy;
  for (std::size_t i = 0; i < chunk_count(); ++i) copy.append_chunk(chunk(i).copy());
  return copy;
}

std::size_t Samples::memory_bytes() const {
  const std::size_t tail_bytes = tail_ ? tail_->capacity : 0;
  if (!sealed_) return tail_bytes;
  return tail_bytes + sizeof(Sealed) + sealed_->bytes +
         sealed_->chunks.capacity() * sizeof(Shared<Chunk>);
}

}  // namespace banyan::time_series
