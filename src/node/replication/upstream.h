// Upstream: the driver of ReplicaLink: our link to our primary. It carries out the core's actions,
// splits the input as the core's state requires, loads snapshots and applies the stream. It decides
// nothing.
//
// Vocabulary   *Applied* is the offset behind the last whole command, or whole MULTI block, that
//              took effect; the log's readable end is the same offset.
// Threads      The main worker's.
// Failure      Every failure becomes an event of the core.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "client/transport/relocation.h"
#include "data/log/history.h"
#include "node/clients/worker.h"
#include "node/disk/stream_fetcher.h"
#include "node/replication/dropped_writes.h"
#include "node/replication/gathered_writes.h"
#include "node/replication/incoming_snapshot.h"
#include "node/replication/link_history.h"
#include "node/replication/parallel_writes.h"
#include "node/storage/key_delay.h"
#include "node/storage/stream_databases.h"
#include "protocols/replication/framing.h"
#include "protocols/replication/freshness.h"
#include "protocols/replication/replica_link.h"

namespace banyan::node {

// The consequences of link events for the rest of the node.
class UpstreamOwner {
 public:
  // Replaces the data by `content`, at `position` (nullopt: without a history).
  virtual void adopt_snapshot(DataLoader& loader, std::int64_t old_bytes,
                              const std::optional<replication::Position>& position) = 0;
  // Frees the data, and refuses clients until a snapshot is adopted or its load has failed. `then`
  // runs on a later turn, when the memory is free.
  virtual void drop_data(Task then) = 0;
  virtual void adopt_id(const std::string& id) = 0;
  virtual void become_primary(const std::optional<replication::Position>& position) = 0;
  // The primary's epoch begins (protocols/quorum_mode).
  virtual void on_marker(std::uint64_t epoch) = 0;
  virtual void on_ancestor(const log::Position& ancestor) = 0;  // see log::Ancestry
  virtual void on_hand_over(replication::HandOver to) = 0;
  // A command of the stream failed: the data may differ from the primary's.
  virtual void on_stream_error() = 0;
  // The link's state may have changed.
  virtual void on_link_state() = 0;
  virtual std::uint64_t next_client_id() = 0;

 protected:
  ~UpstreamOwner() = default;
};

class Upstream final : private StreamHandler {
 public:
  struct Options {
    replication::ReplicaLink::Settings link;
    DroppedWrites& dropped;      // outlives this
    std::vector<Loop*> helpers;  // for ParallelWrites
  };
  Upstream(Node& node, UpstreamOwner& owner, Options options);
  ~Upstream();

  void on(const replication::link::Event& event);
  void tick();
  // Continues what has waited for a pause or for the disk. Returns true if there is more to do at
  // once.
  bool go_on();
  // Reads everything that has already arrived.
  void read_rest();
  void set_settings(replication::ReplicaLink::Settings settings) {
    link_.set_settings(std::move(settings));
  }
  void set_connect_options(ConnectOptions options) { connect_options_ = std::move(options); }
  const replication::ReplicaLink& link() const { return link_; }
  replication::Safekeeping& safekeeping() { return link_.safekeeping(); }
  const IncomingSnapshot* incoming() const { return incoming_.get(); }  // null: there is none
  replication::Freshness& freshness() { return freshness_; }
  const replication::Freshness& freshness() const { return freshness_; }
  bool is_connected() const {
    return socket_ != nullptr && link_.state() > replication::ReplicaLink::State::connecting;
  }
  // The session of the primary, for CLIENT LIST and KILL; only while connected.
  const commands::Session& session() const { return session_; }
  Address local() const { return socket_->local(); }
  std::string describe(Instant now) const;
  // The database that the stream has selected.
  unsigned database() const { return session_.database; }
  void set_database(std::int64_t database) {
    CHECK(has_database(database, worker_.shared().keyspace.database_count()));
    session_.database = static_cast<unsigned>(database);
  }
  DataLoader::Options loader_options;  // for the next snapshot
  // What INFO reports.
  struct Figures {
    std::uint64_t bytes_in, failed_commands, parallel_writes;
    LinkHistory history;
  };
  Figures figures() const {
    return {bytes_in_, errors_, parallel_.applied_commands(), link_history_};
  }

 private:
  void on_connected() override;
  void on_readable() override;
  bool read_more();
  void on_connect_failed(const Error& error) override;

  void carry_out();
  void write_to_log(const LogLine& line);
  void handle(const replication::link::BeginSnapshot& action);
  void handle(const replication::link::LoadSnapshot& action);
  void handle(const replication::link::AdoptSnapshot& action);
  void handle(const replication::link::ResumeStream& action);
  void acknowledge_again(Duration after);
  void send(Bytes bytes);
  void disconnect();
  void consume(Bytes input);
  void receive_snapshot(Bytes& input);
  void end_snapshot();
  void drop_snapshot();
  bool must_pause();
  void reload_some();
  void resume();
  void receive_stream(Bytes input);
  void apply_stream();
  bool is_plain_write(std::span<const Bytes> words) const;
  bool apply_writes();
  bool may_apply_in_parallel() const;
  bool apply_in_parallel(std::size_t& at, std::size_t& next_attempt);
  void count_applied(std::span<const Bytes> words, std::size_t size);
  bool apply_command(std::span<const Bytes> words, std::size_t size);
  void hear(Bytes text);
  void end_stream(const std::string& why);
  Result<> foresee(std::span<const Bytes> words);
  Result<> apply_block();
  // `next` is the following command of the same transaction, if there is one.
  Result<> apply_now(std::span<const Bytes> words, std::span<const std::string> next = {});
  Result<> judge(std::span<const Bytes> words, const Error& error);
  bool give_up(const Error& cause);
  bool must_wait(std::span<const Bytes> words) const;
  bool awaits_disk(std::span<const Bytes> words, Bytes rest);
  void apply_rest();
  void forget_stream();
  void free_large_buffers();

  Node& node_;
  Worker& worker_;
  Logger& logger_;
  log::Log& log_;
  UpstreamOwner& owner_;
  replication::ReplicaLink link_;
  LinkHistory link_history_;
  replication::link::Actions actions_;
  bool carrying_out_ = false;
  ConnectOptions connect_options_;

  std::unique_ptr<Stream> socket_;
  Address primary_;  // for which it was opened
  client::Relocation relocation_{worker_.loop()};
  bool is_compressed_ = false;
  bool is_throttled_ = false;  // the stream is not read while it waits for memory or a disk
  std::string unsent_;
  replication::LineReader lines_;
  RecentTexts attempt_lines_;  // of the log, since data last arrived

  std::optional<replication::PayloadReader> payload_;
  std::unique_ptr<IncomingSnapshot> incoming_;
  bool has_outgrown_room_ = false;  // an earlier snapshot did, since the last one was adopted
  bool is_reloading_ = false;       // the old data are gone, and the snapshot comes from the spool
  std::string load_error_;
  bool has_met_foreign_data_ = false;
  std::uint64_t snapshot_number_ = 0;
  // Nothing is read during key-load-delay, or while a snapshot has to wait for a file.
  const config::Persistence& loading_;
  KeyDelay delay_;
  bool is_paused_ = false;
  bool is_received_ = false;  // all of the snapshot
  std::string held_;          // received behind what was loaded

  commands::Session session_;
  resp::RequestParser parser_;
  std::string stream_;     // received, not parsed
  GatheredWrites writes_;  // empty outside apply_stream()
  dispatch::PauseKind held_by_ = dispatch::PauseKind::none;
  StreamFetcher fetcher_{node_};
  std::int64_t applied_ = 0;
  replication::Freshness freshness_;
  std::vector<std::vector<std::string>> block_;  // of a MULTI whose EXEC has not come
  std::int64_t block_bytes_ = 0;                 // its length in the stream
  bool in_block_ = false;
  bool is_block_begun_ = false;  // some of its commands have taken effect
  TimerId early_ack_ = TimerId::none;
  std::uint64_t bytes_in_ = 0;
  const config::Replication& settings_;
  DroppedWrites& dropped_;
  ParallelWrites parallel_;
  std::vector<char> large_buffer_;    // to read enough of the stream for a parallel run
  bool has_read_much_ = false;        // since the last tick
  bool writes_indexed_keys_ = false;  // the last read has done so
  std::uint64_t errors_ = 0;
};

}  // namespace banyan::node
