#include "protocols/active/journal.h"

#include <bit>

#include "base/check.h"
#include "base/touch.h"

namespace banyan::active {

// `neighbour` may share what it had seen, which then counts once.
static std::size_t heap_bytes_of(const Section& section, const Section* neighbour) {
  constexpr std::size_t kSharedBytes = 64;
  const std::size_t size = section.bytes.capacity() + 1;
  const std::size_t step = std::max<std::size_t>(16, std::bit_floor(size) / 4);  // size classes
  std::size_t bytes = sizeof(Section) * 9 / 8 + (size + step - 1) / step * step;
  if (neighbour != nullptr && neighbour->had == section.had) return bytes;
  for (const Progress::Span& span : section.had->spans())
    bytes += sizeof(span) + span.seen.dots().capacity() * sizeof(Dot);
  return bytes + kSharedBytes;
}

const Section& Journal::append(Section section) {
  heap_bytes_ += heap_bytes_of(section, empty() ? nullptr : &sections_.back());
  bytes_ += section.memory_bytes();
  return sections_.emplace_back(std::move(section));
}

void Journal::cut_last(const Write& write) {
  Section& section = sections_.back();
  const auto size = static_cast<std::size_t>(write.raw.end() - Bytes(section.bytes).begin());
  bytes_ -= section.bytes.size() - size;
  section.bytes.resize(size);
  section.to = write.position;
}

void Journal::trim_front() {
  bytes_ -= sections_.front().memory_bytes();
  heap_bytes_ -= heap_bytes_of(sections_.front(), sections_.size() > 1 ? &sections_[1] : nullptr);
  while (!places_.empty() && places_.front().section == static_cast<std::uint32_t>(first_)) {
    places_.pop_front();
    ++first_ref_;
  }
  sections_.pop_front();
  ++first_;
  while (!flushes_.empty() && !is_kept(flushes_.front().ref)) flushes_.pop_front();
  if (places_.empty()) drop_buckets();
}

void Journal::forget(const Slots& slots) {
  bool has_changed = false;
  for (Section& section : sections_) {
    if (section.had->only(slots).empty()) continue;
    bytes_ -= section.memory_bytes();
    section = section.narrowed(section.had->without(slots));
    bytes_ += section.memory_bytes();
    has_changed = true;
  }
  if (!has_changed) return;
  heap_bytes_ = 0;
  for (const Section* before = nullptr; const Section& section : sections_)
    heap_bytes_ += heap_bytes_of(section, std::exchange(before, &section));
  first_ref_ = end_ref();
  places_ = {};
  drop_buckets();
  flushes_ = {};
  indexed_ = first_;
}

// ---- The index.

void Journal::drop_buckets() {
  shards_.clear();
  bucket_bytes_ = 0;
}

bool Journal::index(Number end, std::size_t bytes) {
  std::size_t done = 0;
  SomeKeys some;
  for (indexed_ = std::max(indexed_, first_); indexed_ < end && done < bytes; ++indexed_) {
    find_some_keys(at(indexed_), some);
    prefetch(some, false);
    Writes writes(at(indexed_));
    while (const Write* const write = writes.next()) {
      if (write->is_flush()) add_flush(indexed_, *write);
      const Write::Keys keys = write->is_message() ? Write::Keys() : write->keys();
      for (std::size_t i = keys.first; i != 0 && i < write->words.size(); i += keys.step)
        add(indexed_, *write, write->words[i]);
    }
    done += at(indexed_).memory_bytes();
  }
  return indexed_ >= end;
}

// One key in two databases never has one tag.
std::pair<std::size_t, std::uint32_t> Journal::hash_of(unsigned database, Bytes key) const {
  const std::uint64_t hash = hash_bytes(key, secret_);
  return {(hash >> 32) % kShards, static_cast<std::uint32_t>(hash) + database};
}

// Buckets hold the low bits of refs.
Journal::Ref Journal::ref_in(const Bucket& bucket) const {
  const std::uint32_t back = static_cast<std::uint32_t>(end_ref()) - bucket.ref;
  return back != 0 && back <= places_.size() ? end_ref() - back : 0;
}

// Keys whose writes were all trimmed stay until then.
void Journal::grow(Shard& shard) {
  bucket_bytes_ -= shard.buckets.size() * sizeof(Bucket);
  std::erase_if(shard.buckets, [&](const Bucket& each) { return each.ref == 0 || !ref_in(each); });
  shard.used = shard.buckets.size();
  std::vector<Bucket> buckets(std::bit_ceil(std::max<std::size_t>(8, shard.used * 2)));
  for (const Bucket& bucket : shard.buckets) {
    std::size_t at = bucket.tag & (buckets.size() - 1);
    while (buckets[at].ref != 0) at = (at + 1) & (buckets.size() - 1);
    buckets[at] = bucket;
  }
  bucket_bytes_ += buckets.size() * sizeof(Bucket);
  shard.buckets = std::move(buckets);
}

// Step by step for all keys, so that their waits for memory overlap.
void Journal::prefetch(const SomeKeys& keys, bool with_writes) const {
  if (shards_.empty() || keys.size() < 2) return;
  for (const auto& [database, key] : keys) {
    const auto [number, tag] = hash_of(database, key);
    const std::vector<Bucket>& buckets = shards_[number].buckets;
    if (!buckets.empty()) prefetch_line(&buckets[tag & (buckets.size() - 1)]);
  }
  std::vector<Ref> refs, earlier;
  refs.reserve(keys.size());
  for (const auto& [database, key] : keys)
    if (const Ref ref = last_of(database, key)) refs.push_back(ref);
  for (int depth = with_writes ? 4 : 1; depth > 0; --depth) {
    for (const Ref ref : refs) prefetch_line(&place(ref));
    for (const Ref ref : refs) prefetch_line(&at(number_of(ref)).writer);
    if (!with_writes) return;
    for (const Ref ref : refs) prefetch_line(&at(number_of(ref)).bytes);
    earlier.clear();
    for (const Ref ref : refs) {
      const Place& found = place(ref);
      const char* const write = at(number_of(ref)).bytes.data() + found.offset;
      prefetch_line(write);
      prefetch_line(write + 48);
      if (found.previous != 0 && is_kept(ref - found.previous))
        earlier.push_back(ref - found.previous);
    }
    refs.swap(earlier);
  }
}

Journal::Ref Journal::last_of(unsigned database, Bytes key) const {
  const auto [number, tag] = hash_of(database, key);
  if (shards_.empty() || shards_[number].buckets.empty()) return 0;
  const std::vector<Bucket>& buckets = shards_[number].buckets;
  for (std::size_t at = tag;; ++at) {
    const Bucket& bucket = buckets[at & (buckets.size() - 1)];
    if (bucket.ref == 0) return 0;
    if (bucket.tag == tag) return ref_in(bucket);
  }
}

Journal::Ref Journal::add(Number number, const Write& write, Bytes key) {
  const auto [shard_number, tag] = hash_of(write.database, key);
  shards_.resize(kShards);
  Shard& shard = shards_[shard_number];
  if (shard.used * 4 >= shard.buckets.size() * 3) grow(shard);
  for (std::size_t at = tag;; ++at) {
    Bucket& bucket = shard.buckets[at & (shard.buckets.size() - 1)];
    if (bucket.ref != 0 && bucket.tag != tag) continue;
    if (bucket.ref == 0) ++shard.used;
    const Ref ref = add_place(number, write, bucket.ref == 0 ? 0 : ref_in(bucket));
    bucket = {tag, static_cast<std::uint32_t>(ref)};
    return ref;
  }
}

Journal::Ref Journal::add_flush(Number number, const Write& write) {
  const bool is_of_all = write.name == short_name("flushall");
  flushes_.push_back(
      {add_place(number, write, 0), is_of_all ? std::nullopt : std::optional(write.database)});
  return flushes_.back().ref;
}

Journal::Ref Journal::add_place(Number number, const Write& write, Ref previous) {
  const Section& section = at(number);
  Place added{.section = static_cast<std::uint32_t>(number),
              .offset = static_cast<std::uint32_t>(write.raw.data() - section.bytes.data()),
              .begin = static_cast<std::uint32_t>(write.position - write.raw.size() - section.from),
              .previous = 0,
              .other = 0};
  // In a bucket, 0 means that it is empty.
  if (static_cast<std::uint32_t>(end_ref()) == 0) places_.push_back(added);
  if (previous != 0) {
    added.previous = added.other = static_cast<std::uint32_t>(end_ref() - previous);
    const std::uint32_t further = place(previous).other;
    if (at(number_of(previous)).writer == section.writer)
      added.other = further != 0 && is_kept(previous - further) ? added.previous + further : 0;
  }
  places_.push_back(added);
  return end_ref() - 1;
}

Journal::Number Journal::number_of(Ref ref) const {
  return first_ + static_cast<std::uint32_t>(place(ref).section - first_);
}

// Of the first byte of the write, which a site has exactly if it has the write.
Dot Journal::dot_of(Ref ref) const {
  const Section& section = at(number_of(ref));
  return {section.time, section.writer, section.from + place(ref).begin + 1};
}

Writes Journal::writes_from(Ref ref, unsigned database) const {
  const Section& section = at(number_of(ref));
  return {Bytes(section.bytes).substr(place(ref).offset), database,
          section.from + place(ref).begin};
}

bool Journal::meets_unseen(Ref ref, unsigned database, const Author& by,
                           std::vector<Writer> writers) const {
  for (const Flush& flush : flushes_)
    if (flush.empties(database) && !by.has_seen(dot_of(flush.ref))) return true;
  while (!writers.empty() && place(ref).other != 0 && is_kept(ref -= place(ref).other)) {
    const Dot dot = dot_of(ref);
    if (!by.has_seen(dot)) return true;
    std::erase(writers, dot.writer);  // it had seen the earlier ones, too
  }
  return false;
}

std::vector<Journal::Ref> Journal::chain(Ref last, Ref after, unsigned database) const {
  std::vector<Ref> refs;
  for (Ref ref = last; ref > after && is_kept(ref); ref -= place(ref).previous) {
    refs.push_back(ref);
    if (place(ref).previous == 0) break;
  }
  for (const Flush& flush : flushes_)
    if (flush.ref > after && flush.empties(database)) refs.push_back(flush.ref);
  std::ranges::sort(refs);
  return refs;
}

}  // namespace banyan::active
