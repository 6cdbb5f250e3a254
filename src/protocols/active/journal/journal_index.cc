// The index of a Journal.
#include <bit>

#include "base/touch.h"
#include "data/store/keyspace.h"
#include "protocols/active/journal/journal.h"

namespace banyan::active {

constexpr std::uint32_t kAlikeMax = (1U << 28) - 1, kTagMax = (1U << 29) - 1;
constexpr std::uint32_t kPlainSet = 4;

// Two writes commute if they have the same kind, and that kind is 1, 2 or 3.
static std::uint32_t kind_of(const Write& write) {
  switch (write.name) {
    case short_name("incr"):
    case short_name("incrby"):
    case short_name("decr"):
    case short_name("decrby"):
      return 1;
    case short_name("hincrby"):
      return 2;
    case short_name("sadd"):
      return 3;
    case short_name("set"):
      return write.note ? 0 : kPlainSet;
    default:
      return 0;
  }
}

void Journal::drop_index() {
  places_ = decltype(places_)(places_.end());
  index_room_.close();
  flushes_.clear();
  functions_.clear();
  shards_.clear();
  generations_.clear();
  bucket_bytes_ = 0;
}

bool Journal::index(Number end, std::size_t bytes) {
  std::size_t done = 0;
  SomeKeys some;
  linked_from_ = UINT64_MAX;
  for (indexed_ = std::max(indexed_, first()); indexed_ < end && done < bytes; ++indexed_) {
    const Section section = at(indexed_);
    find_some_keys(section, some);
    (void)prefetch(some, UINT64_MAX);
    for (const Write& write : Writes(section)) {
      if (write.is_flush() || write.is_function()) add_keyless(indexed_, write);
      for (const std::size_t i : write.key_words())
        if (!section.has_lost_slots || section.had->at(store::slot_of(write.words[i])) != nullptr)
          add(indexed_, write, write.words[i]);
    }
    done += section.memory_bytes();
    sections_.pass(indexed_);
  }
  return indexed_ >= end;
}

Time Journal::unindexed_time() const {
  const Number next = std::max(indexed_, first());
  if (next == end()) return 0;
  const Time latest = sections_.header(end() - 1).time;
  return latest - std::min(sections_.header(next).time, latest);
}

void Journal::take_over_last(Number unseen) {
  indexed_ = end();
  linked_from_ = unseen;
}

// True if the index has this write on disk, and it belongs to a section before `from`. The disk is
// not read for that, so the answer may be false for a write that is just before `from`.
bool Journal::is_on_disk_before(Ref ref, Number from) const {
  const Place* const bound = places_.bound_on_disk(ref);
  return bound != nullptr && number_of(*bound) < from;
}

// The same key name never has the same tag in two databases.
std::pair<std::size_t, std::uint32_t> Journal::hash_of(unsigned database, Bytes key) const {
  constexpr std::uint64_t kOdd = 0x9E3779B97F4A7C15;
  const std::uint64_t hash = hash_bytes(key, secret_) +
                             (generations_.empty() ? 0 : generations_[store::slot_of(key)] * kOdd);
  return {(hash >> 32) % kShards, (static_cast<std::uint32_t>(hash) + database) & kTagMax};
}

// Buckets hold the low bits of refs.
Journal::Ref Journal::ref_in(const Bucket& bucket) const {
  const std::uint32_t back = static_cast<std::uint32_t>(places_.end()) - bucket.ref;
  const bool is_used = bucket.ref != 0 && back != 0 && back <= places_.end() - places_.first();
  return is_used ? places_.end() - back : 0;
}

// Returns the index of the bucket with this tag, or of the empty one where it belongs.
std::size_t Journal::Shard::find(std::uint32_t tag) const {
  std::size_t at = tag & (buckets.size() - 1);
  while (buckets[at].ref != 0 && buckets[at].tag != tag) at = (at + 1) & (buckets.size() - 1);
  return at;
}

// Keys whose writes were all trimmed stay in a shard until it grows, and are removed here.
void Journal::grow(Shard& shard) {
  bucket_bytes_ -= shard.buckets.size() * sizeof(Bucket);
  std::vector<Bucket> kept = std::exchange(shard.buckets, {});
  std::erase_if(kept, [&](const Bucket& each) { return ref_in(each) == 0; });
  shard.used = kept.size();
  shard.buckets.resize(std::bit_ceil(std::max<std::size_t>(8, shard.used * 2)));
  for (const Bucket& bucket : kept) shard.buckets[shard.find(bucket.tag)] = bucket;
  bucket_bytes_ += shard.buckets.size() * sizeof(Bucket);
}

// Each step is done for all keys before the next one, so that their cache misses overlap.
bool Journal::prefetch(const SomeKeys& keys, Number from) const {
  if (shards_.empty()) return false;
  for (const auto& [database, key] : keys) {
    const auto [number, tag] = hash_of(database, key);
    const std::vector<Bucket>& buckets = shards_[number].buckets;
    if (!buckets.empty()) prefetch_line(&buckets[tag & (buckets.size() - 1)]);
  }
  const auto is_wanted = [&](Ref ref) { return is_kept(ref) && !is_on_disk_before(ref, from); };
  std::vector<Ref> refs, earlier;
  refs.reserve(keys.size());
  for (const auto& [database, key] : keys)
    if (const Ref ref = last_of(database, key); is_wanted(ref)) refs.push_back(ref);
  bool has_more_on_disk = false;
  for (int depth = 4; depth > 0; --depth) {
    for (const Ref ref : refs) prefetch_line(&place(ref));
    if (from >= end() - 1) return false;
    std::erase_if(refs, [&](Ref ref) { return number_of(ref) < from; });
    if (std::erase_if(refs, [&](Ref ref) { return sections_.is_on_disk(number_of(ref)); }) > 0)
      has_more_on_disk = true;
    for (const Ref ref : refs) prefetch_line(&sections_.header(number_of(ref)));
    earlier.clear();
    for (const Ref ref : refs) {
      const char* const write = sections_.header(number_of(ref)).commands + place(ref).offset;
      prefetch_line(write);
      prefetch_line(write + 48);
      if (is_wanted(before(ref))) earlier.push_back(before(ref));
    }
    refs.swap(earlier);
  }
  return has_more_on_disk || !refs.empty();
}

Journal::Ref Journal::last_of(unsigned database, Bytes key) const {
  const auto [number, tag] = hash_of(database, key);
  if (shards_.empty() || shards_[number].buckets.empty()) return 0;
  return ref_in(shards_[number].buckets[shards_[number].find(tag)]);
}

Journal::Ref Journal::add(Number number, const Write& write, Bytes key) {
  if (write.is_final()) return 0;
  const auto [shard_number, tag] =
      hash_of(write.database + (write.is_parking() ? kParked : 0), key);
  shards_.resize(kShards);
  Shard& shard = shards_[shard_number];
  if (shard.used * 4 >= shard.buckets.size() * 3) grow(shard);
  Bucket& bucket = shard.buckets[shard.find(tag)];
  if (bucket.ref == 0) ++shard.used;
  const std::uint32_t kind =
      ref_in(bucket) == 0 || bucket.kind == kind_of(write) ? kind_of(write) : 0;
  const Ref ref = add_place(number, write, bucket);
  bucket = {tag & kTagMax, kind & 7, static_cast<std::uint32_t>(ref)};
  return ref;
}

Journal::Ref Journal::add_keyless(Number number, const Write& write) {
  const bool is_of_all = write.name == short_name("flushall");
  const Ref ref = add_place(number, write, {});
  if (write.is_function()) return functions_.emplace_back(ref);
  Flush added{ref, is_of_all ? std::nullopt : std::optional(write.database), ref};
  if (!flushes_.empty() && flushes_.back().database == added.database) {
    const Section section = at(number), earlier = at(number_of(flushes_.back().ref));
    if (section.writer == earlier.writer && *section.had == *earlier.had)
      added.run = flushes_.back().run;
  }
  return flushes_.emplace_back(added).ref;
}

std::optional<Journal::Number> Journal::repeated_flush(Ref ref) const {
  const auto flush = std::ranges::lower_bound(flushes_, ref, {}, &Flush::ref);
  if (flush == flushes_.begin() || flush->run == ref) return std::nullopt;
  return number_of(std::prev(flush)->ref);
}

// Calls visit(ref) for the last flush of each run in the sections starting at `from`, until it
// returns true.
template <class Visit>
bool Journal::any_last_of_runs(Number from, unsigned database, const Visit& visit) const {
  for (auto end = flushes_.end(); end != flushes_.begin();) {
    const Flush& last = *std::prev(end);
    if (!is_within(last.ref, from)) break;
    if (last.empties(database) && visit(last.ref)) return true;
    end = std::ranges::lower_bound(flushes_, last.run, {}, &Flush::ref);
  }
  return false;
}

// Adds the first and the last flush of each run between two refs, the latest first. The key has no
// write between these refs, so the other flushes remove nothing from it.
void Journal::add_flushes(Ref after, Ref before, Number from, unsigned database,
                          std::vector<Ref>& refs) const {
  const auto begin = std::ranges::partition_point(
      flushes_, [&](const Flush& each) { return each.ref <= after || !is_within(each.ref, from); });
  for (auto end = std::ranges::lower_bound(flushes_, before, {}, &Flush::ref); end > begin;) {
    const Flush& last = *std::prev(end);
    end = std::ranges::lower_bound(begin, end, last.run, {}, &Flush::ref);
    if (!last.empties(database)) continue;
    refs.push_back(last.ref);
    if (end->ref != last.ref) refs.push_back(end->ref);
  }
}

Journal::Ref Journal::add_place(Number number, const Write& write, const Bucket& earlier) {
  const SectionList::Header& section = sections_.header(number);
  const Ref previous = ref_in(earlier);
  Place added{.section = static_cast<std::uint32_t>(number),
              .offset = static_cast<std::uint32_t>(write.raw.data() - section.commands),
              .begin = static_cast<std::uint32_t>(write.position - write.raw.size() - section.from),
              .previous = 0,
              .other = 0,
              .kind = kind_of(write) & 7,
              .alike = kAlikeMax,
              .has_seen_all = 0};
  // A ref whose low bits are 0 is skipped, because 0 marks an empty bucket.
  if (static_cast<std::uint32_t>(places_.end()) == 0) places_.push_back(added, index_room_);
  if (previous != 0) {
    added.previous = added.other = static_cast<std::uint32_t>(places_.end() - previous);
    Number alike = 0;
    if (is_on_disk_before(previous, linked_from_)) {
      alike = number - number_of(*places_.bound_on_disk(previous));
    } else {
      const Place& last = place(previous);
      const bool may_read =
          number_of(last) >= linked_from_ || !sections_.is_on_disk(number_of(last));
      if (may_read && sections_.header(number_of(last)).writer == section.writer)
        added.other =
            last.other != 0 && is_kept(previous - last.other) ? added.previous + last.other : 0;
      alike = number - number_of(last) + (last.kind == added.kind ? last.alike : 0U);
    }
    if (earlier.kind != added.kind) added.alike = std::min<Number>(alike, kAlikeMax) & kAlikeMax;
  }
  places_.push_back(added, index_room_);
  return places_.end() - 1;
}

// Returns the dot of the write's first byte. A site has that dot if and only if it has the write.
Dot Journal::dot_of(Ref ref) const {
  const SectionList::Header& section = sections_.header(number_of(ref));
  return {section.time, section.writer, section.from + place(ref).begin + 1};
}

Write Journal::write_at(Ref ref, unsigned database) const {
  const Number number = number_of(ref);
  const SectionList::Header& section = sections_.header(number);
  return Writes(section.bytes().substr(place(ref).offset), database,
                section.from + place(ref).begin, &sections_.begin_reading(number))
      .first();
}

bool Journal::has_many(Ref last, Number from) const {
  constexpr std::size_t kMany = 256;
  for (std::size_t left = kMany; left > 0; --left, last = before(last))
    if (!is_within(last, from)) return false;
  return true;
}

Journal::Unseen Journal::unseen_by(const Write& write, const Author& by, Ref last,
                                   Number from) const {
  if (any_last_of_runs(from, write.database, [&](Ref ref) { return !by.has_seen(dot_of(ref)); }))
    return Unseen::other;
  // An author that had seen the last write of some writer had also seen that writer's earlier ones.
  for (Ref ref = last; is_within(ref, from); ref -= place(ref).other) {
    if (!by.has_seen(dot_of(ref))) {
      const bool are_alike = number_of(last) < from + place(last).alike;
      const std::uint32_t kind = place(last).kind;
      return are_alike && kind != 0 && kind != kPlainSet && kind == kind_of(write)
                 ? Unseen::commuting
                 : Unseen::other;
    }
    if (place(ref).other == 0 || place(ref).has_seen_all != 0) break;
  }
  return Unseen::none;
}

bool Journal::follow(Chain& chain, std::size_t most, std::vector<Ref>& refs) const {
  auto& [ref, after, end, from, database] = chain;
  for (; ref > after && is_within(ref, from); ref = before(ref)) {
    if (most-- == 0) return false;
    if (ref >= end) continue;
    if (!flushes_.empty()) add_flushes(ref, end, from, database, refs);
    refs.push_back(end = ref);
  }
  add_flushes(after, end, from, database, refs);
  return true;
}

// Among consecutive writes of one writer, only the last can be the latest of all.
std::vector<Journal::Ref> Journal::rival_sets(Ref last, Number from, unsigned database,
                                              Ref flush) const {
  constexpr std::size_t kRivalsMax = 16;
  if (!is_within(last, from) || place(last).kind != kPlainSet ||
      number_of(last) >= from + place(last).alike)
    return {};
  if (any_last_of_runs(from, database,
                       [&](Ref ref) { return ref != flush || repeated_flush(ref); }))
    return {};
  std::vector<Ref> refs;
  for (Ref ref = last; is_within(ref, from); ref -= place(ref).other) {
    if (refs.size() == kRivalsMax) return {};
    refs.push_back(ref);
    if (place(ref).other == 0 || sections_.header(number_of(ref)).is_latest) break;
  }
  return refs;
}

}  // namespace banyan::active
