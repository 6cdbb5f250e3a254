// The table uses linear hashing because that keeps the memory for each key even. Doubling would
// need two tables while keys move. Extendible hashing would add a lookup in a directory, and its
// segments would all split at about the same time.
#include "data/store/table.h"

#include <bit>
#include <cstdlib>

#include "data/store/bucket_chain.h"
#include "data/values/hash_value.h"

namespace banyan::store {

using values::Type;

namespace {

std::uint64_t reverse_bits(std::uint64_t v) {
  v = ((v >> 1) & 0x5555555555555555ULL) | ((v & 0x5555555555555555ULL) << 1);
  v = ((v >> 2) & 0x3333333333333333ULL) | ((v & 0x3333333333333333ULL) << 2);
  v = ((v >> 4) & 0x0f0f0f0f0f0f0f0fULL) | ((v & 0x0f0f0f0f0f0f0f0fULL) << 4);
  return __builtin_bswap64(v);
}

Table::Candidate prefetch_candidate(const Bucket& bucket, std::uint64_t hits) {
  const Entry* entry = bucket.entry(Bucket::slot_of(hits));
  prefetch_line(entry);
  return {.entry = entry, .is_chained = false};
}

}  // namespace

Table::~Table() {
  std::uint64_t destroyed = 0;
  for (std::uint32_t n = 0; n < bucket_count_; ++n) {
    for_each_slot(head(n), [&](Bucket& b, unsigned slot) {
      Entry::destroy(b.entry(slot));
      ++destroyed;
    });
    free_chain(head(n)->next());
  }
  CHECK(destroyed == size());
  std::free(first_segment_);
  for (Bucket* segment : segments_) std::free(segment);
}

Table::Slot Table::find(Bytes key, std::uint64_t hash) const {
  if (bucket_count_ == 0) [[unlikely]]
    return {};
  const std::uint32_t number = number_of(hash);
  const std::uint8_t tag = Bucket::tag_of(hash);
  for (Bucket* b = head(number); b != nullptr; b = b->next()) {
    for (std::uint64_t hits = b->matches(tag); hits != 0; hits &= hits - 1) {
      const unsigned slot = Bucket::slot_of(hits);
      if (same_bytes(b->entry(slot)->key(), key)) return {b, number, slot};
    }
  }
  return {};
}

Table::Candidate Table::prefetch_entry(std::uint64_t hash) const {
  if (bucket_count_ == 0) return {};
  const Bucket* b = head(number_of(hash));
  const std::uint64_t hits = b->matches(Bucket::tag_of(hash));
  if (hits != 0) return prefetch_candidate(*b, hits);
  const Bucket* next = b->next();
  if (next != nullptr) prefetch_line(next);
  return {.entry = nullptr, .is_chained = next != nullptr};
}

Table::Candidate Table::prefetch_chained_entry(std::uint64_t hash) const {
  if (bucket_count_ == 0) return {};
  const Bucket* b = head(number_of(hash))->next();
  if (b == nullptr) return {};
  const std::uint64_t hits = b->matches(Bucket::tag_of(hash));
  return hits != 0 ? prefetch_candidate(*b, hits) : Candidate{};
}

void Table::prefetch_entries(std::uint32_t bucket) const {
  if (bucket >= bucket_count_) return;
  if (bucket + 1 < bucket_count_) prefetch_line(head(bucket + 1));
  const Bucket* b = head(bucket);
  for (std::uint64_t used = b->used_slots(); used != 0; used &= used - 1)
    touch(b->entry(Bucket::slot_of(used)));
}

Table::Slot Table::find_entry(std::uint32_t bucket, const Entry* entry) const {
  if (bucket >= bucket_count_) return {};
  for (Bucket* b = head(bucket); b != nullptr; b = b->next())
    for (std::uint64_t used = b->used_slots(); used != 0; used &= used - 1)
      if (b->entry(Bucket::slot_of(used)) == entry) return {b, bucket, Bucket::slot_of(used)};
  return {};
}

void Table::insert(Entry* entry, std::uint64_t hash) {
  if (bucket_count_ == 0) [[unlikely]] {
    CHECK(owner_ != nullptr);  // see TableSet::table_to_fill()
    add_bucket();
  }
  const std::uint32_t number = number_of(hash);
  DCHECK(!find(entry->key(), hash));
  preserve(number);
  const unsigned split_bits = split_bits_of(hash, level_of(number));
  place(head(number), Bucket::Item::of(entry, Bucket::tag_of(hash), split_bits));
  count(1, entry->has_expiry() ? 1 : 0);
  if (entry->has_expiry()) note_expiry(number, entry->expiry());
  if (entry->type() >= Type::hash) [[unlikely]]
    note_value(*entry);
  const std::uint64_t size_max = std::uint64_t{bucket_count_} * kKeysPerBucketMax;
  if (size() > size_max) return grow_by_one();
  prefetch_next_split(size_max - size());
}

// A split comes after so many more keys: by then its bucket and its chain are in the cache.
void Table::prefetch_next_split(std::uint64_t keys_ahead) const {
  if (keys_ahead > 5) return;
  Bucket* from = head(bucket_count_ - std::bit_floor(bucket_count_));
  if (keys_ahead == 5) prefetch_line(from);
  if (keys_ahead == 3 && from->next() != nullptr) prefetch_line(from->next());
}

void Table::end_write(const Slot& slot, Entry* entry) {
  const bool had = slot.at->is_expiring(slot.index);
  slot.at->set_entry(slot.index, entry);
  const bool has = entry->has_expiry();
  if (has != had) count(0, has ? 1 : -1);
  if (has) note_expiry(slot.bucket, entry->expiry());
}

Entry* Table::remove(const Slot& slot) {
  preserve(slot.bucket);
  Entry* entry = slot.entry();
  if (entry->type() >= Type::hash) [[unlikely]]
    forget_value(*entry);
  count(-1, slot.at->is_expiring(slot.index) ? -1 : 0);
  slot.at->clear(slot.index);
  if (slot.at->used_slots() == 0) {  // give an emptied overflow bucket back
    Bucket* previous = head(slot.bucket);
    while (previous != slot.at && previous->next() != slot.at) previous = previous->next();
    if (previous != slot.at) {
      previous->set_next(slot.at->next());
      std::free(slot.at);
    }
  }
  if (bucket_count_ > 1 && size() < std::uint64_t{bucket_count_} * kKeysPerBucketMin)
    shrink_by_one();
  return entry;
}

void Table::exchange(const Slot& slot, Entry* entry) {
  Entry* const old = slot.entry();
  DCHECK(old->key() == entry->key() && old->type() == entry->type() &&
         old->expiry() == entry->expiry() && (old->is_cold() || entry->is_cold()));
  slot.at->set_entry(slot.index, entry);
  Entry::destroy(old);
}

void Table::exchange_each(std::uint32_t number, const std::function<Entry*(Entry*)>& choose) {
  for_each_slot(head(number), [&](Bucket& b, unsigned slot) {
    if (Entry* const entry = choose(b.entry(slot)); entry != b.entry(slot))
      exchange({&b, number, slot}, entry);
  });
}

void Table::join(const TableContext& context) {
  const bool is_behind = context_->version != context.version;
  context_ = &context;
  for (std::uint32_t n = 0; is_behind && n < bucket_count_; ++n) head(n)->version = context.version;
}

std::uint64_t Table::scan(std::uint64_t cursor, const Visit& visit) const {
  if (bucket_count_ == 0) return 0;
  std::uint64_t number = cursor & mask_;
  std::uint64_t width = mask_;  // the hash bits that bucket `number` is made of
  const std::uint64_t half = mask_ >> 1;
  if (number >= bucket_count_) number &= half;
  if (number <= half && number + half + 1 >= bucket_count_) width = half;  // not split yet
  visit_bucket(static_cast<std::uint32_t>(number), false, visit);
  // Add one to the cursor's bits in reversed order.
  return reverse_bits(reverse_bits(cursor | ~width) + 1);
}

void Table::visit_bucket(std::uint32_t number, bool only_expiring, const Visit& visit) const {
  for_each_slot(head(number), [&](Bucket& b, unsigned slot) {
    if (!only_expiring || b.is_expiring(slot)) visit(*b.entry(slot));
  });
}

Entry* Table::random_entry(Rng& rng) const {
  CHECK(size() > 0);
  while (true) {
    // A place among the eight of a head, or in its chain: equally likely for every key in a chain
    // of one bucket, which nearly all are.
    Bucket* b = head(static_cast<std::uint32_t>(rng.below(bucket_count_)));
    unsigned place = static_cast<unsigned>(rng.below(2 * Bucket::kSlots));
    for (; b != nullptr && place >= Bucket::kSlots; place -= Bucket::kSlots) b = b->next();
    if (b != nullptr && b->tags[place] != 0) return b->entry(place);
  }
}

}  // namespace banyan::store
