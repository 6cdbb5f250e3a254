#include "data/values/stream_producers.h"

#include <algorithm>
#include <array>
#include <bit>
#include <cstdlib>

#include <xxhash.h>

namespace banyan::values {

namespace {

void forget_oldest(StreamProducers::Producer& producer) {
  producer.by_name.erase(producer.records.front().name);
  producer.records.pop_front();
}

}  // namespace

void StreamProducers::set_limits(Limits limits) {
  limits_ = limits;
  producers_.clear();
}

bool StreamProducers::has_expired(StreamId id, UnixMs now) const {
  const auto time = static_cast<std::uint64_t>(std::max<UnixMs>(now, 0));
  return time > id.ms && time - id.ms >= limits_.seconds * 1000;
}

std::optional<StreamId> StreamProducers::find(Bytes producer, Bytes name, UnixMs now) const {
  const auto known = producers_.find(producer);
  if (known == producers_.end()) return std::nullopt;
  const auto found = known->second.by_name.find(name);
  if (found == known->second.by_name.end() || has_expired(found->second, now)) return std::nullopt;
  return found->second;
}

void StreamProducers::remember(Bytes producer, Bytes name, StreamId id) {
  Producer& known = producers_[std::string(producer)];
  if (!known.by_name.insert_or_assign(std::string(name), id).second)
    known.records.erase(std::ranges::find(known.records, name, &Record::name));
  known.records.push_back({std::string(name), id});
  if (known.records.size() > limits_.size) forget_oldest(known);
}

void StreamProducers::forget_expired(UnixMs now) {
  if (std::abs(now - swept_at_) < 1000) return;
  swept_at_ = now;
  for (auto at = producers_.begin(); at != producers_.end();) {
    Producer& producer = at->second;
    while (!producer.records.empty() && has_expired(producer.records.front().id, now))
      forget_oldest(producer);
    at = producer.records.empty() ? producers_.erase(at) : std::next(at);
  }
}

std::size_t StreamProducers::memory_bytes() const {
  constexpr std::size_t kNodeBytes = 32, kDequeBytes = 576;
  std::size_t bytes = sizeof *this;
  for (const auto& [name, producer] : producers_)
    bytes += kNodeBytes + kDequeBytes + sizeof(Producers::value_type) + name.size() +
             producer.records.size() * (kNodeBytes + 2 * sizeof(Record));
  return bytes;
}

std::string name_by_content(std::span<const Bytes> pairs) {
  std::array<std::uint64_t, 2> sum{}, parity{};
  std::string pair;
  for (std::size_t i = 0; i < pairs.size(); i += 2) {
    char length[sizeof(std::uint64_t)];
    store_to(length, std::uint64_t{pairs[i].size()});
    pair.assign(pairs[i]).append(length, sizeof length).append(pairs[i + 1]);
    const XXH128_hash_t hash = XXH3_128bits(pair.data(), pair.size());
    sum = {sum[0] + hash.low64, sum[1] + hash.high64};
    parity = {parity[0] ^ hash.low64, parity[1] ^ hash.high64};
  }
  std::string name(sizeof sum, '\0');
  store_to(name.data(), sum[0] ^ std::rotl(parity[1], 1));
  store_to(name.data() + sizeof sum[0], sum[1] ^ std::rotl(parity[0], 1));
  return name;
}

}  // namespace banyan::values
