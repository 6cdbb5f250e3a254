#include "dispatch/tracking.h"

#include <algorithm>
#include <array>
#include <cstring>
#include <ranges>

namespace banyan::dispatch {

// Keys of one partition share the first bits of the keyspace's hash, so these tables need another.
TrackingTable::TrackingTable(const HashSecret& secret, unsigned partitions)
    : secret_{.a = hash_bytes("tracking a", secret), .b = hash_bytes("tracking b", secret)},
      partitions_(partitions),
      parts_(partitions) {}

void TrackingTable::prefetch(std::span<const store::Key> keys) const {
  std::array<std::pair<const Part*, std::uint64_t>, 64> probes;  // with the hash
  std::size_t count = 0;
  for (const store::Key& key : keys.first(std::min(keys.size(), probes.size())))
    if (const Part* part = find_part(key)) probes[count++] = {part, part->hash_of(key.text)};
  for (const auto& [part, hash] : std::span(probes).first(count)) part->prefetch_bucket(hash);
  for (const auto& [part, hash] : std::span(probes).first(count)) part->prefetch_block(hash);
  for (const auto& [part, hash] : std::span(probes).first(count)) part->prefetch_item(hash);
}

void TrackingTable::add(const store::Key& key, Reader reader) {
  std::unique_ptr<Part>& part = parts_[partition_of(key)];
  if (part == nullptr) part = std::make_unique<Part>(Part::Kind::hash, secret_);
  const Bytes added(reinterpret_cast<const char*>(&reader), sizeof reader);
  const std::uint64_t hash = part->hash_of(key.text);
  if (const Part::Slot slot = part->find(key.text, hash)) {
    const Bytes old = part->item(slot).value;
    const auto client_at = [&](std::size_t i) {
      return load<std::uint64_t>(&old[i * sizeof reader]);
    };
    const auto numbers = std::views::iota(std::size_t{0}, old.size() / sizeof reader);
    const auto place = std::ranges::lower_bound(numbers, +reader.client, {}, client_at);
    if (place != numbers.end() && client_at(*place) == reader.client) return;
    const std::size_t before = static_cast<std::size_t>(place - numbers.begin()) * sizeof reader;
    std::string all;
    all.reserve(old.size() + added.size());
    part->replace(slot, all.append(old.substr(0, before)).append(added).append(old.substr(before)));
  } else {
    part->insert({.member = key.text, .value = added}, hash);
    keys_.fetch_add(1, std::memory_order_relaxed);
  }
  readers_.fetch_add(1, std::memory_order_relaxed);
}

Readers TrackingTable::erase(Part& part, Part::Slot slot) {
  const Bytes bytes = part.item(slot).value;
  Readers readers(bytes.size() / sizeof(Reader));
  std::memcpy(readers.data(), bytes.data(), bytes.size());
  part.erase(slot);
  keys_.fetch_sub(1, std::memory_order_relaxed);
  readers_.fetch_sub(readers.size(), std::memory_order_relaxed);
  return readers;
}

Readers TrackingTable::take(const store::Key& key) {
  Part* const part = find_part(key);
  const Part::Slot slot = part == nullptr ? Part::Slot() : part->find(key.text);
  return slot ? erase(*part, slot) : Readers();
}

std::optional<TrackingTable::Forgotten> TrackingTable::forget_one(unsigned partition, Bytes kept) {
  Part* const part = parts_[partition].get();
  if (part == nullptr || part->empty()) return std::nullopt;
  Rng rng(keys() + readers());
  while (true) {
    const Part::Slot slot = part->random_slot(rng);
    std::string key(part->item(slot).member);
    if (kept.empty() || key != kept) return Forgotten{std::move(key), erase(*part, slot)};
    if (part->size() == 1) return std::nullopt;
  }
}

void TrackingTable::join(std::uint64_t client) {
  const std::lock_guard lock(clients_mutex_);
  clients_.insert(client);
}

void TrackingTable::leave(std::uint64_t client) {
  const std::lock_guard lock(clients_mutex_);
  clients_.erase(client);
  has_any_left_ = true;
}

std::optional<unsigned> TrackingTable::next_to_sweep() {
  if (swept_partition_ == partitions_) {
    if (!has_any_left_.exchange(false) || keys() == 0) return std::nullopt;
    swept_partition_ = 0;
  }
  return swept_partition_;
}

void TrackingTable::sweep() {
  CHECK(swept_partition_ < partitions_);
  if (Part* const part = parts_[swept_partition_].get()) {
    std::vector<std::pair<std::string, std::string>> changed;  // keys and their remaining readers
    const std::lock_guard lock(clients_mutex_);
    swept_cursor_ = part->scan(swept_cursor_, [&](const encodings::PackedItem& item) {
      std::string remaining;
      for (std::size_t at = 0; at < item.value.size(); at += sizeof(Reader))
        if (clients_.contains(load<std::uint64_t>(&item.value[at])))
          remaining += item.value.substr(at, sizeof(Reader));
      if (remaining.size() != item.value.size())
        changed.emplace_back(item.member, std::move(remaining));
    });
    for (const auto& [key, remaining] : changed) {
      const Part::Slot slot = part->find(key);
      readers_ -= (part->item(slot).value.size() - remaining.size()) / sizeof(Reader);
      if (remaining.empty()) --keys_;
      remaining.empty() ? part->erase(slot) : part->replace(slot, remaining);
    }
  }
  if (swept_cursor_ == 0) ++swept_partition_;
}

std::size_t TrackingTable::memory_bytes() const {
  std::size_t bytes = 0;
  for (const std::unique_ptr<Part>& part : parts_)
    if (part != nullptr) bytes += part->memory_bytes();
  return bytes;
}

}  // namespace banyan::dispatch
