#include "data/log/log.h"

#include <algorithm>
#include <cstring>

#include "base/check.h"
#include "base/number.h"

namespace banyan::log {

namespace {
// As good as unlimited, and can be added to any offset.
constexpr std::int64_t kMaxBacklogBytes = std::int64_t{1} << 61;

Entry entry_of(const Block& block, const Marks::Mark& mark) {
  return {block.base + mark.start, {.database = mark.database, .time = mark.time}};
}
}  // namespace

Log::Log(std::int64_t backlog_size_bytes, unsigned workers) : copies_(workers) {
  set_backlog_size(backlog_size_bytes);
}

Log::~Log() { CHECK(readers_ == 0); }

void Log::activate(Offset start) {
  Locked lock(*this);
  CHECK(!active());
  restart_at(start);
  active_.store(true, std::memory_order_relaxed);
}

void Log::deactivate() {
  Locked lock(*this);
  if (!active()) return;
  active_.store(false, std::memory_order_relaxed);
  drop_blocks();
  written_ = next();
}

void Log::reset(Offset next) {
  Locked lock(*this);
  CHECK(active());
  restart_at(next);
}

void Log::restart_at(Offset next) {
  drop_blocks();
  chain_.start(next);
  written_ = next;
  selected_database_ = -1;
  stamped_at_ = 0;
  published_.store(next.bytes(), std::memory_order_release);
  trim_from_ = next + static_cast<std::int64_t>(kBlockBytes);
}

void Log::drop_blocks() {
  copies_.wait_for_all_before(written_);
  generation_.fetch_add(1, std::memory_order_release);
  chain_.clear();
}

// The lock usually covers only the cache line of the lock itself, and lines that seldom change.
Offset Log::append_entry(const EntryInfo& info, Text text, unsigned worker) {
  std::size_t bytes = 0;
  for (const Bytes piece : text.pieces) bytes += piece.size();
  Offset start, end;
  Room room{};
  bool must_trim = false, call_hook = false;
  {
    Locked lock(*this);
    if (!active()) return next();
    start = written_;
    CHECK(start == next());
    if (!stamp_.empty() && info.database != kNoDatabase) [[unlikely]]
      stamp(info.time);
    if (info.database != selected_database_ && info.database != kNoDatabase) [[unlikely]] {
      write(std::exchange(text.head, {}));
      write_select(info.database);
    }
    if (text.last_database != kNoDatabase) selected_database_ = text.last_database;
    room = reserve(text.head.size() + bytes);
    end = written_;
    if (end == start) return start;
    mark(start, info);
    copies_.begin(worker, start);
    published_.store(end.bytes(), std::memory_order_release);
    must_trim = end >= trim_from_;
    call_hook = take_hook();
  }
  yield_point();
  room.fill(text.head);
  for (const Bytes piece : text.pieces) room.fill(piece);
  copies_.end(worker);
  if (must_trim) [[unlikely]] {
    Locked lock(*this);
    trim_after(end - start);
  }
  if (call_hook) on_append_();
  return end;
}

Offset Log::append(const EntryInfo& info, std::span<const Bytes> pieces, unsigned worker) {
  return append_entry(info, {.pieces = pieces, .last_database = info.database}, worker);
}

Offset Log::append_block(const EntryInfo& info, Bytes body, std::uint16_t last_database,
                         unsigned worker) {
  const Bytes pieces[] = {body, "*1\r\n$4\r\nEXEC\r\n"};
  return append_entry(
      info, {.head = "*1\r\n$5\r\nMULTI\r\n", .pieces = pieces, .last_database = last_database},
      worker);
}

void Log::stamp_with(std::string text) {
  Locked lock(*this);
  stamp_ = std::move(text);
  stamped_at_ = 0;
}

// Workers read the clock at different moments: only a large step back is one of the clock.
void Log::stamp(UnixMs time) {
  constexpr UnixMs kStepBackMin = 1000;
  if (time <= stamped_at_ && time > stamped_at_ - kStepBackMin) return;
  stamped_at_ = time;
  const std::string text = stamp_ + std::to_string(time);
  write("*2\r\n$4\r\nPING\r\n$" + std::to_string(text.size()) + "\r\n" + text + "\r\n");
}

void Log::forget_database() {
  Locked lock(*this);
  selected_database_ = -1;
}

void Log::append_raw(Bytes bytes) {
  Locked lock(*this);
  if (!active()) return;
  // Upstream's bytes carry its own SELECTs.
  selected_database_ = -1;
  write(bytes);
}

void Log::finish(const EntryInfo& info, Offset end) {
  bool call_hook = false;
  {
    Locked lock(*this);
    if (!active()) return;
    const Offset start = next();
    CHECK(start < end && end <= written_);
    mark(start, info);
    published_.store(end.bytes(), std::memory_order_release);
    if (end >= trim_from_) trim_after(end - start);
    call_hook = take_hook();
  }
  if (call_hook) on_append_();
}

void Log::truncate_tail(Offset at) {
  Locked lock(*this);
  if (!active()) return;
  CHECK(next() <= at && at <= written_);
  chain_.shrink(at);
  written_ = at;
}

Offset Log::arm() {
  Locked lock(*this);
  armed_ = static_cast<bool>(on_append_);
  return next();
}

void Log::set_backlog_size(std::int64_t bytes) {
  CHECK(bytes >= 0);
  Locked lock(*this);
  backlog_size_bytes_ = std::min(bytes, kMaxBacklogBytes);
  trim_locked(kTrimBlocksPerCall);
}

bool Log::trim() {
  Locked lock(*this);
  return trim_locked(kTrimBlocksPerCall);
}

Window Log::window() const {
  std::lock_guard lock(mutex_);
  return window_locked();
}

std::optional<Entry> Log::mark_at_or_after(Offset at) const {
  std::lock_guard lock(mutex_);
  const Window window = window_locked();
  if (at >= window.next) return std::nullopt;
  if (at < window.first) at = window.first;
  for (std::size_t i = chain_.find(at); i < chain_.size(); ++i) {
    const Block* block = chain_.at(i);
    const auto from = at > block->base ? static_cast<std::size_t>(at - block->base) : 0;
    if (const Marks::Mark* found = block->marks.at_or_after(from)) return entry_of(*block, *found);
  }
  return std::nullopt;
}

std::optional<Entry> Log::mark_at_or_before(Offset at) const {
  std::lock_guard lock(mutex_);
  const Window window = window_locked();
  if (!window.active || at < window.first) return std::nullopt;
  at = std::min(at, window.next);
  for (std::size_t i = chain_.find(at) + 1; i-- > 0;) {
    const Block* block = chain_.at(i);
    if (const Marks::Mark* found =
            block->marks.at_or_before(static_cast<std::size_t>(at - block->base)))
      return entry_of(*block, *found);
  }
  return std::nullopt;
}

Figures Log::figures() const {
  std::lock_guard lock(mutex_);
  return {.window = window_locked(),
          .backlog_size_bytes = backlog_size_bytes_,
          .unfinished_bytes = written_ - next(),
          .held_bytes = chain_.bytes_in_use(),
          .spare_bytes = chain_.spare_bytes(),
          .readers = readers_};
}

Window Log::window_locked() const {
  if (!active()) return {next(), next(), false};
  return {chain_.front()->base, next(), true};
}

Log::Room Log::reserve(std::size_t bytes) {
  Block* const last = chain_.back();
  const Room room{last, static_cast<std::size_t>(written_ - last->base)};
  written_ += static_cast<std::int64_t>(bytes);
  while (chain_.back()->end() < written_) [[unlikely]]
    chain_.grow();
  return room;
}

void Log::write(Bytes bytes) { reserve(bytes.size()).fill(bytes); }

void Log::Room::fill(Bytes bytes) {
  if (bytes.empty()) return;
  if (bytes.size() > kBlockBytes - used) [[unlikely]]
    return fill_blocks(bytes);
  std::memcpy(block->data + used, bytes.data(), bytes.size());
  used += bytes.size();
}

// A link is followed only to a block of the same reservation, so no other thread is setting it.
void Log::Room::fill_blocks(Bytes bytes) {
  while (!bytes.empty()) {
    if (used == kBlockBytes) *this = {block->next, 0};
    const std::size_t part = std::min(bytes.size(), kBlockBytes - used);
    std::memcpy(block->data + used, bytes.data(), part);
    used += part;
    bytes.remove_prefix(part);
  }
}

void Log::write_select(std::uint16_t database) {
  char digits[20];
  const std::size_t count = write_int(digits, database);
  char text[40] = "*2\r\n$6\r\nSELECT\r\n$0\r\n";
  text[17] = static_cast<char>('0' + count);  // at most five digits
  std::size_t size = 20;
  std::memcpy(text + size, digits, count);
  size += count;
  std::memcpy(text + size, "\r\n", 2);
  write({text, size + 2});
  selected_database_ = database;
}

// After its bytes were reserved, so that the block of its first byte exists.
void Log::mark(Offset start, const EntryInfo& info) {
  Block* block = chain_.back();
  if (start < block->base) [[unlikely]]
    block = chain_.at(chain_.find(start));
  chain_.mark(block, static_cast<std::uint16_t>(start - block->base), info);
}

// What one append added, one append can trim: a series of large ones does not outrun it.
void Log::trim_after(std::int64_t added_bytes) {
  trim_locked(kTrimBlocksPerCall + static_cast<std::size_t>(added_bytes) / kBlockBytes);
}

bool Log::trim_locked(std::size_t blocks) {
  if (!active()) return false;
  const Offset a_block_later = next() + static_cast<std::int64_t>(kBlockBytes);
  for (;; --blocks) {
    trim_from_ = a_block_later;
    if (!chain_.can_drop_front()) return false;
    const Offset due = chain_.front()->end() + backlog_size_bytes_;
    if (next() < due) {
      trim_from_ = due;
      return false;
    }
    if (copies_.any_before(chain_.front()->end())) return false;
    if (blocks == 0) return true;
    chain_.drop_front();
  }
}

}  // namespace banyan::log
