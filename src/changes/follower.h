// Follower: a replica that stores no data. It parses the snapshot and the replication stream of a
// primary, and passes their contents to a sink in order. The keys of a snapshot are passed on as
// they arrive, whereas changes wait until the sink requests them with advance().
//
// Invariants   No change is skipped. After a broken connection, or with another primary of the same
//              history, the stream resumes after the last change. Otherwise a snapshot begins. The
//              Follower acknowledges no offset, so WAIT never counts it as a copy of the data.
// Threads      The loop's thread.
// Failure      Errors are logged, and the Follower retries a second later. After failed snapshots
//              the pause grows, because each attempt makes the primary fork or scan all its keys.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "base/env.h"
#include "changes/change.h"
#include "data/persist/rdb_loader.h"
#include "protocols/replication/framing.h"
#include "protocols/replication/replica_link.h"
#include "resp/request_parser.h"

namespace banyan::changes {

class ChangeSink {
 public:
  // The data that the sink has received are obsolete, and all data of the primary will follow.
  virtual void on_snapshot_begin() = 0;
  // Receives the raw bytes of the RDB file, before on_key() is called for the keys that they
  // complete.
  virtual void on_snapshot_bytes(Bytes /*bytes*/) {}
  // `version` is the version of the RDB format in which the primary wrote the key.
  virtual void on_key(std::int64_t database, const persist::RdbKey& key, int version) = 0;
  // Whether the sink wants only the value of this key, if it is large, and not its payload.
  virtual bool wants_only_value(Bytes /*key*/) const { return false; }
  virtual void on_function(Bytes code) = 0;
  // Called for each command by which the snapshot defines search indexes.
  virtual void on_indexes(const Command& /*command*/) {}
  virtual void on_unreadable_indexes(const Error& /*error*/) {}
  virtual void on_snapshot_end(const StreamPosition& at) = 0;
  virtual void on_change(const Change& change) = 0;
  // Called when data have arrived or the connection has ended.
  virtual void on_news() = 0;
  virtual void on_log_line(const LogLine& line) = 0;

 protected:
  ~ChangeSink() = default;
};

class Follower final : private StreamHandler, private persist::RdbSink {
 public:
  struct Settings {
    std::string user{}, password{};
    bool is_encrypted = false;
    // Set if the sink needs the exact state of this server. It then also receives the commands that
    // delete the keys of slots, and a snapshot may contain the data of modules.
    bool keeps_everything = false;
    bool wants_indexes = keeps_everything;  // Banyan's notes about them arrive as FT._MERGE
  };
  // `from` is the position at which an earlier run ended.
  Follower(Loop& loop, ChangeSink& sink, Settings settings, std::optional<StreamPosition> from);
  ~Follower();

  void follow(const Address& primary);
  const std::optional<Address>& primary() const { return primary_; }
  bool is_streaming() const { return link_.state() == replication::ReplicaLink::State::streaming; }
  // True if the primary is responding, but has not yet replied to PSYNC or is still making a
  // snapshot.
  bool is_awaiting_snapshot() const {
    using State = replication::ReplicaLink::State;
    return link_.state() == State::psync_sent || link_.state() == State::awaiting_snapshot;
  }
  bool is_copying() const {
    return link_.state() == replication::ReplicaLink::State::receiving_snapshot ||
           link_.state() == replication::ReplicaLink::State::loading_snapshot;
  }
  void tick();  // must be called ten times a second
  // While the Follower is paused, the primary buffers what it would send.
  void pause(bool on);
  // While it stays away, the Follower has no connection. It keeps its position.
  void stay_away(bool on);
  // Passes on the changes that have arrived, until `limit` is reached or `goes_on` returns false.
  void advance(std::int64_t limit, const std::function<bool()>& goes_on);

  std::int64_t offset() const { return offset_; }
  // The offset just after the last byte that has arrived.
  std::int64_t received() const {
    return offset_ + block_bytes_ + static_cast<std::int64_t>(stream_.size() - taken_);
  }
  // This number changes with each connection. Offsets from two connections may belong to different
  // histories.
  std::uint64_t link_number() const { return link_number_; }
  // The replication id of the last snapshot that has begun.
  const std::string& offered_id() const { return offered_id_; }
  int failed_snapshots() const { return failed_snapshots_; }  // consecutive failures

  // Returns the position just after the last change that the sink has received, or nullopt while a
  // snapshot is in progress.
  std::optional<StreamPosition> position() const;

 private:
  void on_connected() override;
  void on_readable() override;
  void on_connect_failed(const Error& error) override;

  Result<> on_aux(Bytes key, Bytes value) override;
  Result<> on_select(std::uint64_t db) override;
  Result<> on_resize(std::uint64_t, std::uint64_t) override { return {}; }
  Result<> on_key(const persist::RdbKey& key) override;
  std::optional<persist::LargeValue::Options> on_large_value(Bytes key) override {
    return sink_.wants_only_value(key) ? std::optional(persist::LargeValue::Options())
                                       : std::nullopt;
  }
  Result<> on_function(Bytes code) override;
  Result<> on_indexes(std::uint64_t database, std::span<const Bytes> words) override {
    sink_.on_indexes({static_cast<std::int64_t>(database), words});
    return {};
  }
  Result<> on_unreadable_indexes(Bytes, const Error& error) override {
    if (!settings_.keeps_everything) sink_.on_unreadable_indexes(error);
    return {};
  }
  Result<> on_module(Bytes name) override {
    return settings_.keeps_everything ? Result<>() : RdbSink::on_module(name);
  }
  Result<> on_end() override { return {}; }

  void on(const replication::link::Event& event);
  void carry_out();
  void handle(const replication::link::BeginSnapshot& action);
  void handle(const replication::link::LoadSnapshot& action);
  void handle(const replication::link::AdoptSnapshot& action);
  void connect(const Address& to);
  void end_dead_link();
  void watch_socket();
  void disconnect();
  void send(Bytes bytes);
  void consume(Bytes input);
  void receive_snapshot(Bytes& input);
  void receive_stream(Bytes input);
  void take(std::span<const Bytes> words, std::size_t size);
  void end_block();

  Loop& loop_;
  ChangeSink& sink_;
  const Settings settings_;
  replication::ReplicaLink link_;
  replication::link::Actions actions_;
  bool carrying_out_ = false;
  std::optional<Address> primary_;
  std::optional<StreamPosition> first_;  // used until follow() is first called
  std::unique_ptr<Stream> socket_;
  std::string unsent_;
  bool is_paused_ = false, is_reading_ = true, is_connected_ = false, is_away_ = false;
  Instant heard_at_{}, ticked_at_{};
  std::string offered_id_;
  std::uint64_t link_number_ = 0;
  int failed_snapshots_ = 0, acks_left_ = 0;
  TimerId connect_timer_ = TimerId::none;
  std::vector<char> room_;
  replication::LineReader lines_;

  std::uint64_t snapshot_number_ = 0;
  std::optional<replication::PayloadReader> payload_;
  std::unique_ptr<persist::RdbLoader> rdb_;
  bool may_be_valkey_ = true, wants_file_ = false;  // see link_settings()
  std::string load_error_;
  std::int64_t snapshot_database_ = 0, stream_database_ = 0;

  resp::RequestParser parser_;
  std::string stream_;      // the bytes that have arrived
  std::size_t taken_ = 0;   // the bytes of stream_ that have been parsed
  bool needs_more_ = true;  // the unparsed bytes are not a complete command
  std::int64_t offset_ = 0, database_ = 0;
  // The database at offset_. Inside a transaction, database_ may be ahead of it.
  std::int64_t offset_database_ = 0;
  bool in_block_ = false, wants_ack_ = false;
  // The block contains a receipt. A single command with its receipt is not a transaction.
  bool has_receipt_ = false;
  std::int64_t block_bytes_ = 0;
  struct Kept {
    std::int64_t database;
    std::vector<std::string> words;
  };
  std::vector<Kept> block_;
};

}  // namespace banyan::changes
