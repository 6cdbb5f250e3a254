// RdbWalk: writes a snapshot of the whole keyspace as an RDB stream, in small steps while the node
// serves clients: first a cut, then a walk, whose chunks go to all targets.
//
// While clients are active, the walk rests between its slices. On a machine that is short of
// processors, the kernel would make a worker that never sleeps wait, and its clients with it.
//
// Vocabulary   A *target* takes the chunks: a file, or the sockets of replicas. Targets share
//              chunks. A *slice* is one step(), a *piece* what it writes while it holds a lock
//              once.
// How it works A big value is written in pieces, and its chunks are sent as they fill. Between
//              pieces, the locks and the thread are free for others. An RDB stream cannot be
//              interrupted in the middle of a value, so the entries that writers save meanwhile are
//              put *aside*, in chunks of their own, and follow behind the value. So the stream has
//              one order and one selected database: everything is appended at its end, except for
//              the rest of the half-written value, which needs no selection. A writer does not wait
//              until a big value is written: the walk keeps a *reader* of it
//              (data/store/entry_reader.h), and writes the value from there later. Values on disk
//              are written later too, when they have been read (cold_queue.h).
// Cost         step() runs for about its budget. It stops early while a target is behind, also in
//              the middle of a value, so that a slow target costs time, not memory. (Buckets that
//              writers save ahead of the walk are never held back.) A piece exceeds its limit by
//              one element at most. A configured delay applies to keys that the walk saves, not to
//              those that writers save.
// Memory       Chunks wait in the spool, and what only readers need is charged as TransferMemory.
//              While memory is short, the values of readers are written ahead of the targets.
// Threads      The main worker's. Other workers write entries, and make readers, under the
//              snapshots' lock.
// Failure      A target that fails is dropped. When none is left, the walk goes on to its end
//              without output, as data/store/snapshot.h requires. So it does if the spool loses its
//              chunks, and the targets hear of that at the end.
#pragma once

#include <deque>
#include <memory>
#include <string>
#include <vector>

#include "data/persist/entry_format.h"
#include "data/persist/rdb_encoder.h"
#include "data/store/entry_reader.h"
#include "data/store/snapshot.h"
#include "node/clients/worker.h"
#include "node/storage/cold_queue.h"
#include "node/storage/key_delay.h"
#include "node/storage/spool.h"
#include "search/index/graph_writer.h"

namespace banyan::node {

class RdbTarget {
 public:
  virtual void on_chunk(const Chunk& chunk) = 0;
  virtual void on_end() = 0;  // all chunks were given
  // Called instead of on_end() if the rest of the stream is lost.
  virtual void on_failure(const Error& error) = 0;
  // Bytes that were taken, but not sent or written yet.
  virtual std::size_t bytes_behind() const = 0;

 protected:
  ~RdbTarget() = default;
};

class RdbWalk final : private store::SnapshotSink {
 public:
  struct Options {
    persist::RdbEncoder::Options encoding;
    persist::RdbInfo info;
    bool lfu = false;
    bool with_access = false;  // write idle times or frequencies
    bool with_keys = true;     // false: a replica wants only the functions
    store::TableChoice only{};
    std::vector<std::string> functions{};  // the texts of the libraries
    // If this is set, it makes the whole stream, and `encoding` has no effect.
    std::shared_ptr<persist::EntryFormat> format{};
  };
  // Requires: the caller is alone on the node (this is the cut).
  RdbWalk(Node& node, const Options& options, UnixMs now);
  ~RdbWalk();  // requires: is_over()

  void add_target(RdbTarget& target) { targets_.push_back(&target); }
  // Stops output to this target. Without targets, the walk goes on without output.
  void drop_target(RdbTarget& target);
  void abandon();  // drops all

  // True if it could continue at once; false if it is over, a target is behind, a delay is due, or
  // values must come from the disk first.
  bool step(Worker& worker, Duration budget, KeyDelay* delay = nullptr);
  // For a caller that does not return to its loop between the steps. Call it before the first.
  void block_for_disk() { cold_.block(); }
  bool is_over() const { return walk_ == nullptr; }
  std::uint64_t keys_total() const { return keys_total_; }
  std::uint64_t keys_done() const { return walk_ != nullptr ? walk_->keys_done() : keys_total_; }

 private:
  static constexpr std::size_t kChunkBytes = 64 * 1024;
  static constexpr std::size_t kBehindBytesMax = 1024 * 1024;
  static constexpr std::uint32_t kBucketsPerStep = 16;
  // The work between two readings of the clock: 20 to 150 µs.
  static constexpr std::size_t kWorkPerPiece = 32 * 1024;
  static constexpr Duration kReleasePeriod = 20ms;  // of readers, which stops all workers briefly

  // A queue of chunks.
  struct Chunks {
    Spool* spool;
    std::deque<ParcelPtr> full{};
    std::string open{};  // the last one, which is being filled

    // The string to append to.
    std::string& room() {
      if (open.size() >= kChunkBytes) [[unlikely]]
        close();
      return open;
    }
    void close();
    bool empty() const { return full.empty() && open.empty(); }
    ParcelPtr take_first();  // requires: not empty
    void append(Chunks&& others);
  };

  struct Kept {
    unsigned database;
    store::EntryReader reader;
  };

  bool on_entry(unsigned database, store::Entry& entry, std::size_t& work) override;
  void keep(unsigned database, store::Entry& entry);
  bool write_kept();
  enum class Cold : std::uint8_t { written, postponed, awaited };
  Cold write_cold();
  bool write_site_state();
  bool write_graphs();
  void select(std::string& out, unsigned database);
  void begin_entry(std::string& out, unsigned database, const store::Entry& entry);
  bool write(std::string& out, const store::Entry& entry, persist::ValueProgress& progress,
             std::size_t& work) const;
  bool write_on(Chunks& chunks, const store::Entry& entry, persist::ValueProgress& progress,
                std::size_t& work) const;
  bool go_on(std::size_t& work);
  void save_buckets(std::uint32_t count, std::size_t& work);
  void write_piece();
  void write_piece(KeyDelay& delay);
  bool hand_out(bool last);
  void give_encoded();
  void give(const Chunk& chunk);
  bool is_target_behind() const;
  void finish(Worker& worker);
  void release_written(Worker& worker);
  bool write_ahead();
  void lose(Error error);
  Chunks no_chunks() const { return {&spool_}; }

  store::Keyspace& keyspace_;
  Spool& spool_;
  ColdQueue cold_;
  std::uint64_t losses_seen_;  // of the spool
  Result<> outcome_;
  Options options_;
  UnixMs now_;
  std::string ends_;  // the beginning of the stream, later its end
  persist::RdbEncoder encoder_;
  store::Charge open_chunk_;
  // From here to announced_: under the walk's lock.
  Chunks chunks_ = no_chunks();         // of the stream, to be handed out
  Chunks aside_ = no_chunks();          // what follows half_
  const store::Entry* half_ = nullptr;  // the one that is half written, at the end of chunks_
  persist::ValueProgress half_progress_;
  std::deque<Kept> kept_;  // to be written; if a reader's entry is half written, it is the first
  std::vector<Kept> written_;    // until they are released, alone on the node
  int database_ = -1;            // selected at the end of the stream
  std::vector<bool> announced_;  // databases whose size has been written
  std::shared_ptr<store::Walk> walk_;
  std::vector<RdbTarget*> targets_;
  std::uint64_t keys_total_ = 0;
  Instant next_release_{};
  unsigned graphs_database_ = 0;  // whose graphs are written next
  search::GraphWriter graph_writer_;
};

}  // namespace banyan::node
