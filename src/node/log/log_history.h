// LogHistory: the history of this node's log, and whether the log is active.
//
// Vocabulary   The log is *active* while it has readers: replicas, the append-only file, a
//              migration of slots. Otherwise writes do not move the offset. With replica-max-lag,
//              PINGs are *marks*: they are sent three times within that period, and contain the
//              time of sending.
// Invariants   A history keeps its id as long as its bytes are the same on all nodes. Data that no
//              other node has get a new id. When the data stay and the id changes, the old history
//              joins the ancestry.
// Threads      The main worker's; changes of the history run alone on the node. has() and
//              position_of(): any worker's, inside the gate.
#pragma once

#include <optional>
#include <string>

#include "data/log/ancestry.h"
#include "data/log/history.h"
#include "data/persist/rdb_encoder.h"
#include "node/node.h"
#include "protocols/quorum/lineage.h"
#include "protocols/replication/primary_clock.h"
#include "protocols/replication/psync.h"
#include "protocols/replication/types.h"

namespace banyan::node {

struct ClientSession;

// Maintains a state that is derived from a snapshot and the log after it. It is called alone on the
// node, or during loading.
class HistoryObserver {
 public:
  // The state in a snapshot, which is loaded while the previous state is still in use.
  class Loaded {
   public:
    virtual ~Loaded() = default;
    virtual void add(Bytes part) = 0;
  };
  virtual std::unique_ptr<Loaded> begin_loading() = 0;
  virtual void on_snapshot(std::unique_ptr<Loaded> state) = 0;  // null if the snapshot has none
  virtual void on_record(Bytes commands) = 0;                   // from the append-only file
  virtual void on_log() = 0;  // from its present end on, the log continues the loaded data
  // Any thread. Env::allocated_bytes() includes the first figure, but not the second.
  virtual std::size_t memory_bytes() const = 0;
  virtual std::size_t page_bytes() const = 0;

 protected:
  ~HistoryObserver() = default;
};

// Puts a history into the form in which copies are compared.
quorum::History describe_history(const log::Ancestry& ancestry,
                                 const std::optional<log::Position>& end,
                                 const std::optional<log::Position>& last_write);

class LogHistory {
 public:
  static constexpr Duration kLagMaxMin = 500ms;  // the lowest effective replica-max-lag

  explicit LogHistory(Node& node);

  const log::History& now() const { return history_; }
  // The window that judge() compares with a replica's PSYNC.
  replication::LogWindow window() const;
  // The end of the log, under the present id.
  replication::Position position() const;
  const log::Ancestry& ancestry() const { return ancestry_; }
  // Whether the data are known to contain all writes up to this position.
  bool has(const log::Position& position) const;
  // Describes the history for comparisons with other copies. Alone on the node.
  quorum::History describe() const;
  // The same for the main worker, which obtains exclusive access for the call.
  quorum::History describe_alone() const;
  // Fills in the history fields of a snapshot that is taken now. Alone on the node.
  void describe_cut(persist::RdbInfo& info);
  // The position after the client's last write, in the history in which it was written.
  log::Position position_of(const ClientSession& client) const;

  // The loaded data belong to this history. A primary then begins a new one.
  void restore(const Restored& restored);
  // Called after restore() if the data are a backup. They begin a history that no other copy has,
  // in the group of `former_id`, or in their own group if that is empty.
  void begin_restored(Bytes former_id);
  void on_settings();
  void tick();

  // The log gets its first reader.
  void activate();
  // The append-only file, or a migration of slots, reads the log: it stays active without replicas.
  void keep_active(bool on);
  // DEBUG CHANGE-REPL-ID.
  void change_id();
  // Makes new ids carry no lineage, like those of Redis, until a promotion or a primary provides
  // one. It must be called before the log is active.
  void drop_lineage();

  // The data were replaced by those of a primary, at `position`, which is nullopt if they have no
  // history. Alone on the node.
  void begin(const std::optional<replication::Position>& position);
  // Called right after begin(), with the ancestry and the last write that came with the data, as in
  // Restored.
  void inherit(const log::Ancestry& ancestry, const std::optional<log::Position>& last_write);
  // The data have changed outside the log. That counts as a write which no other node has.
  void note_unlogged_write() { last_write_ = {history_.id, log_.next()}; }
  // Called when our primary reports, in a PING of the stream, that its data contain all writes of
  // an earlier replication id up to some offset (a "note", see data/log/ancestry.h). Our data
  // follow the primary's, so this records that they contain those writes too.
  void learn(const log::Position& ancestor);
  // A replica asks to resume. If it lags behind our promotion, it needs a note.
  void on_psync(const replication::PsyncRequest& request);
  // The primary continues under a new id. Returns false if nothing has changed.
  bool follow(const std::string& id);
  // Ids from now on name this epoch and group (protocols/quorum_mode).
  void set_epoch(std::uint64_t epoch, std::string group) {
    epoch_ = epoch;
    group_ = std::move(group);
  }
  // This node becomes a primary, and continues the log by itself. Alone on the node.
  void promote(const std::optional<replication::Position>& position);
  // Null unless this node belongs to one of several active sites.
  HistoryObserver* observer() const { return observer_; }
  void set_observer(HistoryObserver& observer) { observer_ = &observer; }
  // A replica has learned the present id.
  void note_id_sent() { sent_id_ = history_.id; }
  // Called before this node becomes a replica. If it has written nothing since it became a primary,
  // and no replica knows its new id, its data still belong to the old history, and a partial resync
  // is possible after a restart. Alone on the node.
  void take_old_id();

  void on(const replication::primary_clock::Event& event);
  // While on, the log gets no automatic entries such as PINGs.
  void still(bool on) { this->on(replication::primary_clock::StreamPaused{on}); }

 private:
  // Returns a new id with the group and term of the present one, or with those of `lineage`.
  log::ReplicationId fresh_id(std::optional<quorum::Lineage> lineage = std::nullopt);
  void carry_out(const replication::primary_clock::Actions& actions);
  void leave_history();
  void remember_writes();
  std::optional<log::Position> last_write() const;
  void collect_last_write();
  void append_note();
  void on_change();
  replication::PrimaryClock::Settings clock_settings() const;

  Node& node_;
  log::Log& log_;
  log::History history_;
  log::Ancestry ancestry_;
  std::optional<log::Position> last_write_;  // unless a worker has a later one
  std::optional<log::Position> owed_note_;
  std::uint64_t changes_when_logged_ = 0;  // count_changes() when the log was last active
  std::uint64_t epoch_ = 0;
  std::string group_;
  log::ReplicationId sent_id_{};  // the last id that was sent to a replica
  HistoryObserver* observer_ = nullptr;
  bool stays_active_ = false;
  bool lacks_lineage_ = false;
  replication::PrimaryClock clock_;
};

}  // namespace banyan::node
