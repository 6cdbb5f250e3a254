#include "data/values/stream_value.h"

#include <algorithm>

namespace banyan::values {
namespace {

// A new block is given as much room as the last one needed, but a huge entry is no precedent.
constexpr std::size_t kBlockBytesExpectedMax = 4096;

}  // namespace

StreamValue StreamValue::copy() const {
  StreamValue result = copy_but_blocks();
  for (auto at = blocks_.begin(); !blocks_.is_end(at); at = blocks_.next(at))
    result.blocks_.append(blocks_.at(at).copy());
  return result;
}

StreamValue StreamValue::copy_but_blocks() const {
  StreamValue result;
  result.size_ = size_;
  result.first_id_ = first_id_;
  result.counters_ = counters_;
  for (const auto& [name, group] : groups_) result.groups_.emplace(name, group.copy());
  if (producers_ != nullptr) result.set_producers(*producers_);
  result.has_released_ = has_released_;
  return result;
}

std::shared_ptr<encodings::Loan> StreamValue::share_with(StreamValue& reader) {
  encodings::Loan::begin(loan_);
  reader = copy_but_blocks();
  for (auto at = blocks_.begin(); !blocks_.is_end(at); at = blocks_.next(at))
    reader.blocks_.append(blocks_.at(at).reader(*loan_));
  return loan_;
}

StreamValue StreamValue::load(Blocks blocks, const Counters& counters) {
  StreamValue result;
  result.counters_ = counters;
  for (auto at = blocks.begin(); !blocks.is_end(at);) {
    const std::uint64_t live = blocks.at(at).live();
    result.size_ += live;
    at = live == 0 ? blocks.erase(at) : blocks.next(at);
  }
  result.blocks_ = std::move(blocks);
  result.find_first_id();
  if (!result.blocks_.empty()) {
    StreamEntry last;
    result.blocks_.back().last(last);
    result.counters_.last_id = std::max(counters.last_id, last.id);
  }
  result.counters_.entries_added = std::max(counters.entries_added, result.size_);
  return result;
}

std::optional<StreamId> StreamValue::next_id(StreamId last, std::uint64_t now_ms) {
  if (now_ms > last.ms) return StreamId{now_ms, 0};
  return last.next();
}

void StreamValue::append(StreamId id, std::span<const Bytes> words, const EncodingLimits& limits) {
  std::size_t text_bytes = 0;
  for (const Bytes word : words) text_bytes += word.size();
  if (!blocks_.empty() && blocks_.back().fits(text_bytes, limits)) [[likely]] {
    blocks_.back().append(id, words);
  } else {
    std::size_t bytes_expected = 0;
    if (!blocks_.empty()) {
      bytes_expected = std::min(blocks_.back().bytes().size() + 256, kBlockBytesExpectedMax);
      blocks_.back().shrink();
    }
    blocks_.append(StreamBlock(id, words, bytes_expected));
  }
  if (++size_ == 1) first_id_ = id;
  if (std::in_range<std::int64_t>(counters_.entries_added + 1)) ++counters_.entries_added;
  counters_.last_id = id;
}

void StreamValue::append(StreamBlock block) {
  StreamEntry last;
  block.last(last);
  counters_.last_id = last.id;
  counters_.entries_added += block.live();
  const bool was_empty = std::exchange(size_, size_ + block.live()) == 0;
  blocks_.append(std::move(block));
  if (was_empty) find_first_id();
}

bool StreamValue::erase_one(StreamId id) {
  const auto at = blocks_.floor(id);
  if (blocks_.is_end(at)) return false;
  StreamBlock& block = blocks_.at(at);
  StreamEntry entry;
  for (bool more = block.first(entry); more && entry.id <= id; more = block.next(entry)) {
    if (entry.id != id) continue;
    if (entry.is_deleted) return false;
    if (block.live() == 1)
      blocks_.erase(at);
    else
      block.erase(entry);
    --size_;
    return true;
  }
  return false;
}

// Entries must ascend, tombstones too: those above the new last ID go.
void StreamValue::set_counters(const Counters& counters) {
  StreamEntry last;
  if (!blocks_.empty() && blocks_.back().last(last) && last.id > counters.last_id)
    blocks_.back() = blocks_.back().without_tombstones();
  counters_ = counters;
}

std::uint64_t StreamValue::erase(std::span<const StreamId> ids) {
  std::uint64_t erased = 0;
  for (const StreamId id : ids) {
    if (!erase_one(id)) continue;
    ++erased;
    counters_.max_deleted_id = std::max(counters_.max_deleted_id, id);
  }
  if (erased != 0) find_first_id();
  return erased;
}

std::uint64_t StreamValue::trim(const StreamTrim& trim) {
  using By = StreamTrim::By;
  std::uint64_t dropped = 0;
  while (trim.by != By::nothing && !blocks_.empty()) {
    if (trim.by == By::length && size_ <= trim.length) break;
    const std::uint64_t live = blocks_.front().live();
    if (trim.limit != 0 && dropped + live > trim.limit) break;
    StreamEntry last;
    blocks_.front().last(last);
    const bool whole = trim.by == By::length ? size_ - live >= trim.length : last.id < trim.below;
    if (!whole && trim.approximate) break;
    std::uint64_t gone = live;
    if (!whole) {
      StreamBlock& block = blocks_.at(blocks_.begin());
      gone = trim.by == By::length ? block.erase_front(size_ - trim.length, std::nullopt)
                                   : block.erase_front(live, trim.below);
    }
    size_ -= gone;
    dropped += gone;
    // Only tombstones may be left, behind which there is nothing to drop.
    if (gone == live) blocks_.erase(blocks_.begin());
    if (!whole) break;
  }
  if (dropped != 0) find_first_id();
  return dropped;
}

std::vector<StreamId> StreamValue::choose_trimmed(const StreamTrim& trim,
                                                  bool spares_referenced) const {
  const bool by_length = trim.by == StreamTrim::By::length;
  StreamId read_by_all = kStreamIdMax;
  if (spares_referenced)
    for (const auto& [name, group] : groups_) read_by_all = std::min(read_by_all, group.last_id);
  std::vector<StreamId> chosen;
  for (auto at = blocks_.begin(); !blocks_.is_end(at); at = blocks_.next(at)) {
    const StreamBlock& block = blocks_.at(at);
    if (trim.limit != 0 && chosen.size() + block.live() > trim.limit) break;
    StreamEntry entry;
    block.last(entry);
    const bool is_whole =
        by_length ? size_ - chosen.size() - block.live() >= trim.length : entry.id < trim.below;
    for (bool more = block.first(entry); more; more = block.next(entry)) {
      const bool is_done =
          by_length ? size_ - chosen.size() <= trim.length : entry.id >= trim.below;
      if (is_done || entry.id > read_by_all) return chosen;
      if (!entry.is_deleted && !(spares_referenced && is_referenced(entry.id)))
        chosen.push_back(entry.id);
    }
    if (!is_whole) break;
  }
  return chosen;
}

void StreamValue::erase_trimmed(std::span<const StreamId> ids) {
  for (const StreamId id : ids) (void)erase_one(id);
  find_first_id();
}

bool StreamValue::is_referenced(StreamId id) const {
  return std::ranges::any_of(groups_, [&](const auto& named) {
    return id > named.second.last_id || named.second.pending().find(id) != nullptr;
  });
}

void StreamValue::set_producers(StreamProducers producers) {
  producers_ = std::make_unique<StreamProducers>(std::move(producers));
}

void StreamValue::find_first_id() {
  StreamReader reader(*this, kStreamIdMin, kStreamIdMax);
  first_id_ = reader.next() ? reader.entry().id : kStreamIdMin;
}

bool StreamValue::contains(StreamId id) const { return StreamReader(*this, id, id).next(); }

StreamId StreamValue::last_live_id() const {
  StreamReader reader(*this, kStreamIdMin, kStreamIdMax, true);
  return reader.next() ? reader.entry().id : kStreamIdMin;
}

StreamId StreamValue::front_id() const {
  StreamEntry entry;
  return !blocks_.empty() && blocks_.front().first(entry) ? entry.id : kStreamIdMax;
}

StreamGroup* StreamValue::find_group(Bytes name) {
  const auto found = groups_.find(name);
  return found == groups_.end() ? nullptr : &found->second;
}

const StreamGroup* StreamValue::find_group(Bytes name) const {
  const auto found = groups_.find(name);
  return found == groups_.end() ? nullptr : &found->second;
}

StreamGroup* StreamValue::create_group(Bytes name, StreamId last, std::int64_t entries_read) {
  const auto [at, created] =
      groups_.try_emplace(std::string(name), StreamGroup(last, entries_read));
  return created ? &at->second : nullptr;
}

bool StreamValue::erase_group(Bytes name) {
  const auto found = groups_.find(name);
  if (found == groups_.end()) return false;
  groups_.erase(found);
  return true;
}

bool StreamValue::may_have_tombstone_from(StreamId id) const {
  const StreamId deleted = counters_.max_deleted_id;
  return size_ != 0 && !deleted.is_zero() && first_id_ <= deleted && id <= deleted;
}

std::int64_t StreamValue::entries_up_to(StreamId id) const {
  const auto added = static_cast<std::int64_t>(entries_added());
  if (added == 0) return 0;
  if (id == last_id() || (size_ == 0 && id < last_id())) return added;
  if (id > last_id()) return StreamGroup::kReadUnknown;
  // With a tombstone behind the first entry, the number of entries before `id` is unknown.
  if (!max_deleted_id().is_zero() && max_deleted_id() >= first_id_)
    return StreamGroup::kReadUnknown;
  const auto before_first = static_cast<std::int64_t>(entries_added() - size_);
  if (id < first_id_) return before_first;
  return id == first_id_ ? before_first + 1 : StreamGroup::kReadUnknown;
}

// Trimming takes entries away that the group has not read: they are not counted one by one.
bool StreamValue::is_trimmed_beyond(const StreamGroup& group) const {
  return group.last_id < first_id_ && entries_added() > size_;
}

void StreamValue::note_delivery(StreamGroup& group, StreamId id) const {
  if (group.entries_read != StreamGroup::kReadUnknown && !is_trimmed_beyond(group) &&
      !may_have_tombstone_from(group.last_id))
    ++group.entries_read;
  else if (entries_added() != 0)
    group.entries_read = entries_up_to(id);
  group.last_id = id;
}

std::optional<std::int64_t> StreamValue::lag(const StreamGroup& group) const {
  if (size_ == 0) return 0;
  if (is_trimmed_beyond(group) && max_deleted_id() < first_id_)
    return static_cast<std::int64_t>(size_);  // all that is left lies ahead
  std::int64_t read = group.entries_read;
  if (read == StreamGroup::kReadUnknown || may_have_tombstone_from(group.last_id))
    read = entries_up_to(group.last_id);
  if (read == StreamGroup::kReadUnknown || static_cast<std::uint64_t>(read) > entries_added())
    return std::nullopt;
  return static_cast<std::int64_t>(entries_added() - static_cast<std::uint64_t>(read));
}

std::size_t StreamValue::memory_bytes(std::size_t samples) const {
  std::size_t blocks = 0;
  std::size_t seen = 0;
  for (auto at = blocks_.begin(); !blocks_.is_end(at) && seen < samples; at = blocks_.next(at)) {
    blocks += blocks_.at(at).memory_bytes();
    ++seen;
  }
  if (seen < blocks_.size()) blocks = estimated_bytes(blocks, seen, blocks_.size());
  std::size_t groups = 0;
  seen = 0;
  for (auto at = groups_.begin(); at != groups_.end() && seen < samples; ++at) {
    groups += sizeof(Groups::value_type) + 32 + at->first.size() + at->second.memory_bytes();
    ++seen;
  }
  if (seen < groups_.size()) groups = estimated_bytes(groups, seen, groups_.size());
  return sizeof *this + blocks_.memory_bytes() + blocks + groups +
         (producers_ != nullptr ? producers_->memory_bytes() : 0);
}

std::size_t StreamValue::free_effort() const {
  std::size_t effort = 1 + blocks_.size();
  if (producers_ != nullptr) effort += producers_->all().size() * producers_->limits().size;
  for (const auto& [name, group] : groups_)
    effort += 1 + 2 * group.consumers().size() + group.pending().size() / 64;
  return effort;
}

StreamReader::StreamReader(const StreamValue& stream, StreamId from, StreamId to, bool reverse)
    : blocks_(stream.blocks()), from_(from), to_(to), reverse_(reverse) {
  at_ = blocks_.floor(reverse ? to : from);
  if (!reverse && blocks_.is_end(at_)) at_ = blocks_.begin();
}

// To the next entry or tombstone.
bool StreamReader::step() {
  while (!blocks_.is_end(at_)) {
    const StreamBlock& block = blocks_.at(at_);
    bool found = false;
    if (in_block_)
      found = reverse_ ? block.previous(entry_) : block.next(entry_);
    else
      found = reverse_ ? block.last(entry_) : block.first(entry_);
    in_block_ = found;
    if (found) return true;
    at_ = reverse_ ? blocks_.previous(at_) : blocks_.next(at_);
  }
  return false;
}

bool StreamReader::next() {
  while (step()) {
    const StreamId id = entry_.id;
    if (reverse_ ? id < from_ : id > to_) return false;
    const bool is_inside = reverse_ ? id <= to_ : id >= from_;
    if (is_inside && !entry_.is_deleted) return true;
  }
  return false;
}

// The cursor is the number of a run of blocks.
std::uint64_t StreamValue::defragment(BlockMover& mover, std::uint64_t cursor) {
  const std::size_t run = std::max<std::size_t>(cursor, blocks_.begin().run);
  Blocks::Cursor at{.run = run};
  for (; !blocks_.is_end(at) && at.run == run; at = blocks_.next(at))
    blocks_.at(at).defragment(mover);
  return blocks_.is_end(at) ? 0 : at.run;
}

}  // namespace banyan::values
