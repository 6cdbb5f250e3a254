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
  std::size_t bytes = (sizeof(Section) + 16) * 9 / 8 + (size + step - 1) / step * step;
  if (neighbour != nullptr && neighbour->had == section.had) return bytes;
  for (const Progress::Span& span : section.had->spans())
    bytes += sizeof(span) + span.seen.dots().capacity() * sizeof(Dot);
  return bytes + kSharedBytes;
}

const Section& Journal::append(Section section) {
  heap_bytes_ += heap_bytes_of(section, empty() ? nullptr : &sections_.back());
  bytes_ += section.memory_bytes();
  auto& ends = by_writer_[section.writer];
  ends.emplace_back(std::max(section.to, ends.empty() ? 0 : ends.back().first), end());
  return sections_.emplace_back(std::move(section));
}

void Journal::cut_last(const Write& write) {
  Section& section = sections_.back();
  const auto size = static_cast<std::size_t>(write.raw.end() - Bytes(section.bytes).begin());
  bytes_ -= section.bytes.size() - size;
  section.bytes.resize(size);
  section.to = write.position;
}

void Journal::drop_last() {
  const Section section = std::move(sections_.back());
  sections_.pop_back();
  CHECK(indexed_ <= end());
  bytes_ -= section.memory_bytes();
  heap_bytes_ -= heap_bytes_of(section, empty() ? nullptr : &sections_.back());
  by_writer_.at(section.writer).pop_back();
}

void Journal::trim_front() {
  give_to_cuts(first_ + 1);
  const auto ends = by_writer_.find(sections_.front().writer);
  ends->second.pop_front();
  if (ends->second.empty()) by_writer_.erase(ends);
  bytes_ -= sections_.front().memory_bytes();
  heap_bytes_ -= heap_bytes_of(sections_.front(), sections_.size() > 1 ? &sections_[1] : nullptr);
  while (first_ref_ < end_ref_ && number_of(first_ref_) == first_)
    if (++first_ref_ % kChunkPlaces == 0) chunks_.pop_front();
  sections_.pop_front();
  ++first_;
  while (!flushes_.empty() && !is_kept(flushes_.front().ref)) flushes_.pop_front();
  if (first_ref_ == end_ref_) drop_index();
}

void Journal::forget(const Slots& slots) {
  bool has_changed = false;
  for (Section& section : sections_) {
    if (section.had->only(slots).empty()) continue;
    if (!has_changed) give_to_cuts(end());
    bytes_ -= section.memory_bytes();
    section = section.narrowed(section.had->without(slots));
    bytes_ += section.memory_bytes();
    has_changed = true;
  }
  if (!has_changed) return;
  heap_bytes_ = 0;
  for (const Section* before = nullptr; const Section& section : sections_)
    heap_bytes_ += heap_bytes_of(section, std::exchange(before, &section));
  drop_index();
  flushes_ = {};
  indexed_ = first_;
}

// ---- Cuts.

JournalCut::JournalCut(const Journal& journal, std::shared_ptr<store::TransferMemory> memory)
    : journal_(journal),
      first_(journal.first()),
      size_(journal.sections().size()),
      charge_(std::move(memory)) {}

const Section& JournalCut::at(std::size_t index) const {
  return index < kept_.size() ? kept_[index] : journal_.at(first_ + index);
}

void JournalCut::keep_before(std::uint64_t number) {
  while (kept_.size() < size_ && first_ + kept_.size() < number) {
    const Section* const before = kept_.empty() ? nullptr : &kept_.back();
    kept_.push_back(journal_.at(first_ + kept_.size()));
    charge_.add(static_cast<std::int64_t>(heap_bytes_of(kept_.back(), before)));
  }
}

std::shared_ptr<const JournalCut> Journal::cut(std::shared_ptr<store::TransferMemory> memory) {
  std::erase_if(cuts_, [](const std::weak_ptr<JournalCut>& each) { return each.expired(); });
  auto added = std::make_shared<JournalCut>(*this, std::move(memory));
  cuts_.push_back(added);
  return added;
}

void Journal::give_to_cuts(Number end) {
  for (const std::weak_ptr<JournalCut>& each : cuts_)
    if (const std::shared_ptr<JournalCut> cut = each.lock()) cut->keep_before(end);
}

// ---- Windows.

// end() if there is none.
Journal::Number Journal::first_beyond(Writer writer, Position position) const {
  const auto ends = by_writer_.find(writer);
  if (ends == by_writer_.end()) return end();
  const auto found = std::ranges::upper_bound(ends->second, std::pair(position, end()));
  return found != ends->second.end() ? found->second : end();
}

// Of each writer, the first section that the author of `section` lacks. Its later ones have seen
// more, in the slots of that one; if these are not all, the first of the journal stands in.
void Journal::add_lacked(const Section& section, const Progress& has,
                         std::vector<Number>& numbers) const {
  const auto add = [&](Number number) {
    if (std::ranges::count(numbers, number) == 0) numbers.push_back(number);
  };
  for (const auto& [first, last, had] : section.had->spans())
    for (auto ours = std::ranges::lower_bound(has.spans(), first, {}, &Progress::Span::last);
         ours != has.spans().end() && ours->first <= last; ++ours)
      for (const Dot& dot : ours->seen.dots()) {
        if (dot.writer == section.writer || had.has(dot)) continue;
        const Number number = first_beyond(dot.writer, had.of(dot.writer));
        if (number == end()) continue;
        add(number);
        const Slots& slots = *at(number).had;
        if (!slots.is_one_span_of_all() &&
            !Slots::of(std::max(first, ours->first), std::min(last, ours->last))
                 .without(slots)
                 .empty())
          add(first_);
      }
}

// A concurrent write may make an unseen one void. Whether it does may depend on what it had not
// seen itself, as with XGROUP DESTROY and the CREATE of the group that the unseen one has used.
Journal::Window Journal::window(const Progress& has) const {
  std::vector<Number> numbers{end() - 1};
  Window window{};
  for (std::size_t level = 0, done = 0; level < 3; ++level) {
    for (const std::size_t size = numbers.size(); done < size; ++done)
      add_lacked(at(numbers[done]), has, numbers);
    window.context = std::ranges::min(numbers);
    if (level == 0) window.unseen = window.context;
  }
  return window;
}

Journal::Number Journal::last_with(const Seen& dots, Slot slot) const {
  Number last = first_;
  for (const Dot& dot : dots.dots())
    if (const Number number = first_beyond(dot.writer, dot.position - 1);
        number < end() && at(number).from < dot.position && at(number).had->at(slot) != nullptr)
      last = std::max(last, number);
  return last;
}

// ---- The index.

constexpr std::uint32_t kAlikeMax = (1U << 29) - 1;

static std::uint32_t commuting_kind(const Write& write) {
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
    default:
      return 0;
  }
}

void Journal::drop_index() {
  first_ref_ = end_ref_;
  chunks_.clear();
  shards_.clear();
  bucket_bytes_ = 0;
}

bool Journal::index(Number end, std::size_t bytes) {
  std::size_t done = 0;
  SomeKeys some;
  for (indexed_ = std::max(indexed_, first_); indexed_ < end && done < bytes; ++indexed_) {
    find_some_keys(at(indexed_), some);
    (void)prefetch(some, false);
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
  const std::uint32_t back = static_cast<std::uint32_t>(end_ref_) - bucket.ref;
  return back != 0 && back <= end_ref_ - first_ref_ ? end_ref_ - back : 0;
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
bool Journal::prefetch(const SomeKeys& keys, bool with_writes) const {
  if (shards_.empty()) return false;
  for (const auto& [database, key] : keys) {
    const auto [number, tag] = hash_of(database, key);
    const std::vector<Bucket>& buckets = shards_[number].buckets;
    if (!buckets.empty()) prefetch_line(&buckets[tag & (buckets.size() - 1)]);
  }
  std::vector<Ref> refs, earlier;
  refs.reserve(keys.size());
  for (const auto& [database, key] : keys)
    if (const Ref ref = last_of(database, key)) refs.push_back(ref);
  for (int depth = 4; depth > 0; --depth) {
    for (const Ref ref : refs) prefetch_line(&place(ref));
    for (const Ref ref : refs) prefetch_line(&at(number_of(ref)).writer);
    if (!with_writes) return false;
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
  return std::ranges::any_of(refs, [&](Ref ref) { return has_many(ref); });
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
              .other = 0,
              .kind = commuting_kind(write) & 3,
              .alike = kAlikeMax,
              .has_seen_all = 0};
  // In a bucket, 0 means that it is empty.
  if (static_cast<std::uint32_t>(end_ref_) == 0) push_place(added);
  if (previous != 0) {
    added.previous = added.other = static_cast<std::uint32_t>(end_ref_ - previous);
    const std::uint32_t further = place(previous).other;
    if (at(number_of(previous)).writer == section.writer)
      added.other = further != 0 && is_kept(previous - further) ? added.previous + further : 0;
    const Number alike = number - number_of(previous) +
                         (place(previous).kind == added.kind ? place(previous).alike : 0U);
    added.alike = std::min<Number>(alike, kAlikeMax) & kAlikeMax;
  }
  push_place(added);
  return end_ref_ - 1;
}

void Journal::push_place(const Place& added) {
  if (chunks_.empty() || end_ref_ % kChunkPlaces == 0)
    chunks_.push_back(std::make_unique_for_overwrite<Chunk>());
  (*chunks_.back())[end_ref_++ % kChunkPlaces] = added;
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

bool Journal::has_many(Ref last, std::size_t many) const {
  for (; many > 1; --many) {
    if (!is_kept(last) || place(last).previous == 0) return false;
    last -= place(last).previous;
  }
  return true;
}

Journal::Unseen Journal::unseen_by(const Write& write, const Author& by, Ref last,
                                   Number from) const {
  for (auto flush = flushes_.rbegin(); flush != flushes_.rend() && is_within(flush->ref, from);
       ++flush)
    if (flush->empties(write.database) && !by.has_seen(dot_of(flush->ref))) return Unseen::other;
  // With the last write of a writer it had seen the earlier ones.
  for (Ref ref = last; is_within(ref, from); ref -= place(ref).other) {
    if (!by.has_seen(dot_of(ref))) {
      const bool are_alike = number_of(last) < from + place(last).alike;
      return are_alike && place(last).kind != 0 && place(last).kind == commuting_kind(write)
                 ? Unseen::commuting
                 : Unseen::other;
    }
    if (place(ref).other == 0 || place(ref).has_seen_all != 0) break;
  }
  return Unseen::none;
}

std::vector<Journal::Ref> Journal::chain(Ref last, Ref after, Number from,
                                         unsigned database) const {
  std::vector<Ref> refs;
  for (Ref ref = last; ref > after && is_within(ref, from); ref -= place(ref).previous) {
    refs.push_back(ref);
    if (place(ref).previous == 0) break;
  }
  const std::size_t writes = refs.size();
  for (auto flush = flushes_.rbegin();
       flush != flushes_.rend() && flush->ref > after && is_within(flush->ref, from); ++flush)
    if (flush->empties(database)) refs.push_back(flush->ref);
  if (refs.size() > writes) std::ranges::sort(refs, std::greater());
  return refs;
}

}  // namespace banyan::active
