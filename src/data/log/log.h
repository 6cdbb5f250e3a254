// Log: the replication log: every effect of a write, once, in order. Replicas, the AOF and later
// consumers are readers with a position in it (reader.h).
//
// Vocabulary   An *entry* is what one append() added: a command or a MULTI ... EXEC block, and the
//              SELECT before it if there was one. The *window* [first, next) is what can be read:
//              `next` is master_repl_offset, next - first is repl_backlog_histlen. *Unfinished*
//              bytes came from upstream but are not a whole command yet. They are stored past
//              `next`, where no reader sees them, so that a link which breaks in the middle of a
//              command leaves no half command behind for others (truncate_tail()).
// Invariants   next - first >= min(backlog size, bytes since the start): only whole blocks are
//              trimmed, and only if the configured size remains. `next` decreases only by
//              activate() and reset(), and an offset that a reader has seen never gets other bytes.
//              A block stays while the window or a reader needs it. Readers behind the backlog
//              extend the window, so their memory is shared and also serves partial resyncs.
// Inactive     Until the log is needed, writes cost only the test of active(), and offsets do not
//              move (Redis: no backlog before the first replica).
// Threads      All calls from any thread, but for the constructor, the destructor and
//              set_on_append(). An append takes its place under a short lock, and copies its bytes
//              after it has unlocked (copies.h), so appends of several workers copy at once. `next`
//              includes such entries, and a reader that reaches one waits for the end of its copy.
//              Readers do not take the lock, except once a block.
// Failure      None: an append is complete or does not happen. Running out of memory is handled by
//              the allocator.
#pragma once

#include <atomic>
#include <mutex>
#include <optional>
#include <utility>

#include "base/env.h"
#include "base/yield_point.h"
#include "data/log/block.h"
#include "data/log/copies.h"
#include "data/log/marks.h"
#include "data/log/offset.h"
#include "data/log/spin_lock.h"

namespace banyan::log {

struct Entry {
  Offset start;
  EntryInfo info;
};

// For INFO: repl_backlog_*, mem_total_replication_buffers and the like.
struct Figures {
  Window window{};
  std::int64_t backlog_size_bytes = 0;
  std::int64_t unfinished_bytes = 0;
  std::size_t held_bytes = 0;   // blocks that the window or a reader needs, with their marks
  std::size_t spare_bytes = 0;  // blocks that are kept for reuse, or are being freed
  std::size_t readers = 0;

  std::size_t all_bytes() const { return held_bytes + spare_bytes; }
  // What readers that lag need, replicas and the append-only file.
  std::size_t bytes_beyond_backlog() const {
    const auto size = static_cast<std::size_t>(backlog_size_bytes);
    return all_bytes() > size ? all_bytes() - size : 0;
  }
};

class Log {
 public:
  explicit Log(std::int64_t backlog_size_bytes, unsigned workers = 1);
  ~Log();  // requires: no reader is left
  Log(const Log&) = delete;
  Log& operator=(const Log&) = delete;

  bool active() const { return active_.load(std::memory_order_relaxed); }
  // An empty window at `start`. Requires: !active().
  void activate(Offset start);
  // Forgets all and cuts all readers off; next() stays where it was. Fine when inactive.
  void deactivate();

  // Appends one entry and returns its end: the offset that a reply to this write waits for. When
  // the database differs from the last entry's, the matching SELECT goes before it, under the same
  // lock: threads that write to different databases cannot come between.
  // While inactive, appends nothing. Requires: no unfinished bytes.
  // Only appends that give different numbers as `worker` copy at the same time.
  Offset append(const EntryInfo& info, Bytes bytes, unsigned worker = 0) {
    return append(info, {&bytes, 1}, worker);
  }
  Offset append(const EntryInfo& info, std::span<const Bytes> pieces, unsigned worker = 0);
  // The same for a block of commands, which must be taken together: MULTI, the SELECT if there must
  // be one, `body`, EXEC. `last_database` is the one that `body` selects last, if it selects any.
  Offset append_block(const EntryInfo& info, Bytes body, std::uint16_t last_database,
                      unsigned worker = 0);
  // The next entry brings its SELECT: at the cut of a snapshot (its loader starts in database 0)
  // and at a promotion.
  void forget_database();

  // From now on PING with `text` and the time stands before the first write of each millisecond.
  void stamp_with(std::string text);

  // A replica keeps its primary's stream byte for byte. Stores `bytes` as unfinished.
  // While inactive, appends nothing.
  void append_raw(Bytes bytes);
  // The bytes [next, end) were one command and have been applied: they become readable, as one
  // entry. Fine when inactive. Requires: next < end <= next + unfinished bytes.
  void finish(const EntryInfo& info, Offset end);
  // Discards what is stored at and after `at`. Fine when inactive.
  // Requires: next <= at <= next + unfinished bytes.
  void truncate_tail(Offset at);

  // After a full resync: another history, of which we hold nothing. Cuts all readers off.
  // Requires: active().
  void reset(Offset next);
  void clear() { reset(next()); }

  // `hook` is called by an appending thread, outside the lock, at most once after each arm(). Set
  // it before threads start; it must be safe to call from any of them (Loop::post is).
  void set_on_append(Task hook) { on_append_ = std::move(hook); }
  // Asks for one call at the next append. Returns next(): if that is more than the caller has read,
  // read again instead of waiting.
  Offset arm();

  // Takes effect at once, but gives memory back bit by bit (trim()).
  void set_backlog_size(std::int64_t bytes);
  // Frees a bounded number of blocks that are not needed any more. Appends and readers do this,
  // too; call it now and then so that an idle log also shrinks. True: there may be more.
  bool trim();

  Offset next() const { return Offset(published_.load(std::memory_order_acquire)); }
  Window window() const;
  // The log records the start, database and time of only some entries; such a record is a mark
  // (marks.h). These functions return the nearest entry in the window that has one.
  std::optional<Entry> mark_at_or_after(Offset at) const;
  std::optional<Entry> mark_at_or_before(Offset at) const;
  Figures figures() const;

 private:
  friend class Reader;

  // Freeing the gigabytes that a slow replica leaves behind must not stop the node.
  static constexpr std::size_t kTrimBlocksPerCall = 64;

  // Holds the lock; on the way out, frees what became garbage after unlocking.
  class Locked {
   public:
    explicit Locked(Log& log) : log_(log) { log_.mutex_.lock(); }
    ~Locked() {
      Block* garbage = log_.chain_.take_garbage();
      log_.mutex_.unlock();
      if (garbage) [[unlikely]]
        log_.chain_.destroy(garbage);
    }
    Locked(const Locked&) = delete;
    Locked& operator=(const Locked&) = delete;

   private:
    Log& log_;
  };

  struct Text {
    Bytes head = {};  // stands before the SELECT, if there must be one
    std::span<const Bytes> pieces;
    std::uint16_t last_database;
  };
  // Reserved bytes, which may go on in the blocks that follow.
  struct Room {
    Block* block;
    std::size_t used;
    [[gnu::always_inline]] inline void fill(Bytes bytes);
    void fill_blocks(Bytes bytes);
  };

  [[gnu::always_inline]] inline Offset append_entry(const EntryInfo& info, Text text,
                                                    unsigned worker);

  // All of these: under the lock.
  Window window_locked() const;
  void stamp(UnixMs time);
  [[gnu::always_inline]] inline Room reserve(std::size_t bytes);
  void write(Bytes bytes);
  void write_select(std::uint16_t database);
  [[gnu::always_inline]] inline void mark(Offset start, const EntryInfo& info);
  void trim_after(std::int64_t added_bytes);
  void drop_blocks();
  [[nodiscard]] bool take_hook() { return std::exchange(armed_, false); }
  bool trim_locked(std::size_t blocks);  // at most so many
  void restart_at(Offset next);

  // Every append writes to this cache line, so it moves between the workers' cores. All other
  // members change only now and then, and stay in the caches of all cores.
  alignas(64) mutable Yielding<SpinLock> mutex_;
  bool armed_ = false;
  std::int32_t selected_database_ = -1;  // -1 = unknown to the stream's readers
  Offset written_;                       // >= published_; the difference is unfinished
  std::atomic<std::int64_t> published_ = 0;

  alignas(64) BlockChain chain_;
  std::int64_t backlog_size_bytes_ = 0;
  Offset trim_from_;  // no use in trying while next() is less
  std::string stamp_;
  UnixMs stamped_at_ = 0;
  std::size_t readers_ = 0;
  Task on_append_;
  Copies copies_;

  // Every command reads this, so it must not share a cache line with what appends write.
  alignas(64) std::atomic<bool> active_ = false;
  // Raised before published_ moves to another history: a reader that sees the new offset sees that
  // it is not its own (see Reader::readable_end()).
  std::atomic<std::uint64_t> generation_ = 0;
};

}  // namespace banyan::log
