// Connection: the socket of one client: reads requests, has them run, and sends the replies.
//
// Vocabulary   *Pending input* was received and cannot run yet: an incomplete command, or commands
//              behind one that has not been answered (*blocked*), that CLIENT PAUSE delays
//              (*paused*), or behind so many that other clients come first (*yielding*). An
//              *unauthenticated client* has not authenticated.
// Threads      Its worker's, inside the gate; other workers look at it under the exclusive gate.
// Failure      Invalid input of a client can at worst close its own connection.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "base/env.h"
#include "config/settings.h"
#include "data/log/ancestry.h"
#include "dispatch/dispatcher.h"
#include "node/clients/client_census.h"
#include "node/clients/pending_input.h"
#include "node/clients/withheld_output.h"
#include "protocols/replication/replica_feed.h"
#include "resp/output.h"
#include "resp/request_parser.h"

namespace banyan::node {

class WorkerBase;
class Connection;

// CLIENT UNBLOCK.
enum class Unblock : std::uint8_t { timeout, error };

// A client's last write, from before the node's history changed (LogHistory::position_of).
struct EarlierWrite {
  log::Position position;
  std::int64_t last_write_offset = 0;  // if the session has another one, it has written since
};

// A session that has a connection.
struct ClientSession : commands::Session {
  Connection* connection = nullptr;
  std::uint64_t bytes_in = 0, bytes_out = 0;
  Instant unauthenticated_since{};  // only while it is one
  bool has_logged_in = false;       // or came when that was not needed
  bool is_tool = false;             // it has given the name of one (base/tools.h)
  unsigned failed_logins = 0;
  // Counts the deferred replies of this client: only a reply to the last one is accepted.
  std::uint64_t deferrals = 0;
  // Set by the command that blocks the client, if that can be ended: makes it reply. Called once,
  // alone on the node.
  std::move_only_function<void(Unblock)> unblock;
  std::unique_ptr<EarlierWrite> earlier_write;
};

class Connection final : public StreamHandler, private resp::OutputOwner {
 public:
  Connection(WorkerBase& worker, std::unique_ptr<Stream> stream, std::uint64_t id);

  void on_readable() override;
  void on_writable() override;
  bool is_client() const override { return true; }

  ClientSession& session() { return session_; }
  const ClientSession& session() const { return session_; }
  resp::Output& output() { return output_; }
  const resp::Output& output() const { return output_; }
  WorkerBase& worker() const { return worker_; }
  Stream& stream() { return *stream_; }
  const Address& peer() const { return peer_; }
  const Address& local() const { return local_; }
  int descriptor() const { return stream_ == nullptr ? -1 : stream_->descriptor(); }
  // The input that has not run yet, and the command that is running.
  std::size_t input_bytes() const {
    return pending_.size() + parser_.apart_bytes() + running_bytes_;
  }
  std::size_t input_capacity() const { return pending_.capacity() + parser_.apart_bytes(); }
  std::size_t input_free_bytes() const { return pending_.free_bytes(); }
  // All that the client makes the node hold, but for the command that is running.
  std::size_t memory_bytes() const;
  // For maxmemory-clients: what of it is in the sum of all clients, and bringing that up to date.
  std::size_t counted_bytes() const { return counted_bytes_; }
  void count_memory();

  // The reply of a blocked client has been written to output(): continue with its further input.
  void release();
  // Runs pending input again after a pause.
  void retry();
  // The client yielded to others, which have been served: sends its replies, and continues if it is
  // within its limits.
  void go_on();
  // Lets the main worker run the next command, alone on the node. True if the client waits only for
  // that: it stays blocked until its own worker releases it.
  bool run_next(dispatch::Dispatcher& main);
  // Its reply is still to come.
  bool is_blocked() const { return blocked_ && !answered_; }
  // True also if the reply may not be sent before a write is on the disk.
  bool awaits_reply() const {
    return is_blocked() || withheld_.sendable(output_.size()) < output_.size();
  }
  bool is_paused() const { return paused_; }
  bool is_subscribed() const;

  // Sends the part of output() that may be sent; the rest follows when the socket has room.
  void flush();
  // Marks the connection as closing if its output exceeds the limit; then returns true.
  bool close_if_over_limit();
  // The present content of output() must wait until release_output() is called with its end.
  void withhold_output();
  void release_output(std::uint64_t end);
  // What is withheld must not be sent at all: the client gets -UNCERTAIN, and the connection ends.
  void drop_output();
  // Like flush(), when everything in output() may be sent except what withhold_output() holds.
  void flush_judged();
  // Ends the connection on a later turn of its worker's loop; safe inside any callback.
  void close();
  bool is_closing() const { return closing_ || session_.close_asap; }
  bool awaits_room() const { return writing_; }

  // PSYNC: `words` is the command. After it, the worker is called (set_on_replica), and takes the
  // socket, the remaining input and the feed's core; the connection is then closing.
  void hand_over(std::vector<std::string> words) { replica_words_ = std::move(words); }
  struct Handover {
    commands::Session session;
    std::unique_ptr<Stream> stream;
    std::unique_ptr<replication::ReplicaFeed> core;
    std::string pending;
    std::vector<std::string> words;
  };
  Handover take();
  // Holds what REPLCONF has reported about this client, in case it becomes a replica.
  replication::ReplicaFeed& feed_core();

 private:
  void flush_later();
  void send_output();
  std::size_t read(std::span<char> room);
  void log_security_attack();
  bool is_abandoned();
  void run(Bytes input, bool in_pending);
  dispatch::Dispatcher::Outcome run_with(dispatch::Dispatcher& dispatcher, Bytes input,
                                         bool in_pending);
  void answer_busy(dispatch::Dispatcher& dispatcher);
  void receive_more();
  void receive_rest();
  void gather();
  bool is_evicted();
  void yield();
  void protocol_error(const std::string& text, Bytes input);
  bool is_input_over_limit();
  bool may_hold(std::size_t output_bytes) const override;
  const config::OutputLimit& output_limit() const;
  bool is_over_limit();
  IoResult write_pieces(std::size_t bytes);

  // Members that every request uses come first, for the cache.
  WorkerBase& worker_;
  std::unique_ptr<Stream> stream_;
  bool blocked_ = false;
  bool answered_ = false;  // blocked, but the reply is in output()
  bool paused_ = false;
  bool awaits_disk_ = false, is_muted_ = false;  // the second: its socket is not watched for that
  bool yielding_ = false;                        // and reads nothing
  bool writing_ = false;                         // waits for room to write
  bool closing_ = false;
  bool flush_queued_ = false;
  ClientCensus::Record census_record_;
  WithheldOutput withheld_;
  Instant soft_limit_since_{};   // so long the output has been above its soft limit without a break
  std::uint64_t last_sync_ = 0;  // of the worker's, that its replies waited for
  std::size_t running_bytes_ = 0;  // of the worker's read buffer
  std::size_t counted_bytes_ = 0;
  PendingInput pending_;
  std::vector<std::string> replica_words_;
  resp::RequestParser parser_;
  resp::Output output_{this};
  ClientSession session_;
  Address peer_, local_;
  std::unique_ptr<replication::ReplicaFeed> feed_core_;
  friend class ClientCensus;
  friend class Worker;  // flush_queued_, answered_, withheld_ and last_sync_ are its marks
};

// A line of CLIENT LIST. `argument_bytes` is the size of the running command.
std::string describe_client(const Connection& connection, Instant now,
                            std::size_t argument_bytes = 0);

}  // namespace banyan::node
