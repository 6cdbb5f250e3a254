// Feed: the driver of one ReplicaFeed: owns the socket of one of our replicas.
//
// Threads   The main worker's.
// Failure   After a feed has ended (is_over()), its owner destroys it in the next turn.
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <string>

#include "data/log/reader.h"
#include "node/clients/connection.h"
#include "node/log/compressed_stream.h"
#include "node/storage/log_on_disk.h"
#include "node/storage/rdb_walk.h"
#include "protocols/replication/replica_feed.h"

namespace banyan::node {

class Feed;

class FeedOwner {
 public:
  virtual void request_snapshot(Feed& feed) = 0;
  // Ends the feed if our data have keys that the replica cannot hold.
  virtual void check_extensions(Feed& feed) = 0;
  virtual void on_acks(Feed& feed) = 0;
  virtual void on_feed_over(Feed& feed) = 0;
  virtual void on_counter(replication::feed::Counter counter) = 0;
  virtual void pass_ack_request() = 0;
  virtual void on_snapshot_sent(Feed& feed) = 0;
  virtual std::string rdb_path() const = 0;

 protected:
  ~FeedOwner() = default;
};

class Feed final : private StreamHandler, public RdbTarget {
 public:
  Feed(std::uint64_t id, Worker& worker, Logger& logger, log::Log& log, LogOnDisk& disk,
       FeedOwner& owner, Connection::Handover client, CompressorAccount account);

  std::uint64_t id() const { return id_; }
  const replication::ReplicaFeed& core() const { return *core_; }
  bool is_over() const { return over_; }
  // The mark that ends a snapshot sent directly into the socket; empty for one from a file.
  void set_mark(std::string mark) { mark_ = std::move(mark); }
  // The session that the replica had as a client; CLIENT LIST and KILL still use it.
  const commands::Session& session() const { return session_; }
  Address local() const { return stream_->local(); }
  std::string describe(Instant now) const;
  std::uint64_t bytes_out() const { return bytes_out_; }
  // Bytes of the snapshot and of the log that this replica has not been sent.
  std::size_t lag_bytes() const;
  std::size_t lag_in_memory() const;  // those of them that are not on disk
  // Its place in the log; null until it has one.
  LogCursor* cursor() { return reader_.get(); }
  // It has had all of the log at least once since its snapshot.
  bool has_caught_up() const { return has_caught_up_; }

  void on(const replication::feed::Event& event);
  void tick(Duration timeout);
  // Sends the next bytes of the log, at most a turn's share.
  void pump();
  void close(Bytes reason);
  void give_up(Bytes reason);  // works like close(), with a warning in the log
  // Closes the connection with a reset, which does not queue behind the data that are unsent.
  void break_off() {
    stream_->reset_on_close(true);
    close("it is stuck");
  }
  // The error reply to its PSYNC.
  void refuse(const Error& error) { send("-" + error.reply_line() + "\r\n"); }

  // RdbTarget: a snapshot directly into the socket.
  void on_chunk(const Chunk& chunk) override;
  void on_end() override;
  void on_failure(const Error& error) override { give_up(error.describe()); }
  std::size_t bytes_behind() const override { return queue_bytes_; }

 private:
  void on_readable() override;
  void on_writable() override;
  void carry_out();
  void send(std::string text);
  void send_file();
  void read_file();
  void flush();
  bool write(Bytes bytes, std::size_t* sent);
  void receive(Bytes input);
  void handle_request(std::span<const Bytes> words);

  std::uint64_t id_;
  Worker& worker_;
  Logger& logger_;
  log::Log& log_;
  LogOnDisk& disk_;
  FeedOwner& owner_;
  std::unique_ptr<Stream> stream_;
  std::unique_ptr<replication::ReplicaFeed> core_;
  replication::feed::Actions actions_;
  bool carrying_out_ = false;
  commands::Session session_;

  resp::RequestParser parser_;
  std::string pending_;
  std::deque<Chunk> queue_;  // lines and snapshot chunks before the stream
  std::size_t queue_at_ = 0;
  std::size_t queue_bytes_ = 0;
  std::string mark_;
  bool snapshot_ended_ = false;
  std::unique_ptr<File> file_;
  std::unique_ptr<LogCursor> reader_;
  bool has_caught_up_ = false;
  bool streaming_ = false;
  bool blocked_ = false;  // waits for room to write
  bool over_ = false;
  std::uint64_t bytes_out_ = 0;  // on the wire
};

using Feeds = std::map<std::uint64_t, std::unique_ptr<Feed>>;  // by id

// `act` may end feeds, which removes them from `feeds`.
void for_each_feed(const Feeds& feeds, const std::function<void(Feed&)>& act);

}  // namespace banyan::node
