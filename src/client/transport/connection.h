// Connection: a connection to a server that speaks RESP. It pipelines commands, and gives each
// request its reply, either as a parsed value or, for a *raw* request, as the received bytes.
//
// Vocabulary   A *push* is a value that answers no request: a message from a channel, or a
//              notification that the server sends on its own in RESP3.
// Invariants   Replies are matched to requests in the order in which the requests were sent. After
//              on_failed() or on_closed(), nothing more is reported, and unanswered requests stay
//              unanswered. A connection that ends with unanswered requests is reset, also if the
//              process is killed. After an ordinary close, the kernel would retransmit the commands
//              for minutes, and they could overwrite newer writes.
// Threads      Only the event loop's thread.
// Failure      on_failed() reports that the connection could not be opened. on_closed() reports
//              that it has ended, because of the server, the network, or input that is not a valid
//              reply within the limits.
// Callbacks    They never run inside a call to this class. Each of them may destroy the connection.
#pragma once

#include <deque>
#include <memory>
#include <string>
#include <vector>

#include "base/env.h"
#include "base/touch.h"
#include "client/transport/send_queue.h"
#include "resp/reply_cutter.h"
#include "resp/reply_parser.h"

namespace banyan::client {

class ConnectionHandler {
 public:
  virtual void on_connected() {}
  virtual void on_failed(const Error& cause) = 0;
  virtual void on_closed(const Error& cause) = 0;
  virtual void on_push(const resp::Value&) {}
  // Surrounds each read with the delivery of its replies, for a handler that measures their memory.
  virtual void around_read(const std::function<void()>& read) { read(); }

 protected:
  ~ConnectionHandler() = default;
};

// Prefetches the first cache lines of an object that will be used soon. `object` may be null.
inline void fetch_lines(const void* object, std::size_t lines) {
  if (object == nullptr) return;
  for (std::size_t i = 0; i < lines; ++i) prefetch_line(static_cast<const char*>(object) + i * 64);
}

class RawRequest {
 public:
  // Receives all replies to the request, concatenated. The bytes are valid until this returns.
  virtual void on_replies(Bytes replies) = 0;

  // An object that on_replies() will use besides the request. It may be null or already destroyed.
  // Both are prefetched while earlier replies are delivered, because thousands of outstanding
  // requests do not fit into the processor's nearer caches.
  const void* used_next = nullptr;

 protected:
  ~RawRequest() = default;
};

// The maximum size of a buffered reply to a raw request, and the error that replaces a larger one.
struct ReplyBound {
  std::size_t bytes = SIZE_MAX;
  std::string error = {};  // an encoded error reply
};

struct ConnectionSettings {
  ConnectOptions connect{};
  resp::ReplyLimits replies{};
  std::chrono::seconds keep_alive{0};  // 0: off
  ReplyBound bound{};
};

class Connection final : private StreamHandler {
 public:
  using OnReply = std::move_only_function<void(resp::Value)>;

  Connection(Loop& loop, const Address& to, ConnectionHandler& handler,
             const ConnectionSettings& settings = {});
  ~Connection();
  Connection(const Connection&) = delete;
  Connection& operator=(const Connection&) = delete;

  // Queues a command. It is written by flush(), but not before the connection is open.
  void send(std::span<const Bytes> words, OnReply on_reply);
  void send(std::initializer_list<Bytes> words, OnReply on_reply) {
    send(std::span<const Bytes>(words.begin(), words.size()), std::move(on_reply));
  }
  // Queues complete, encoded commands. `on_reply` runs for each of their `replies`. In RESP3,
  // SUBSCRIBE and similar commands have no replies, because they are answered with pushes.
  void send_encoded(std::string commands, std::size_t replies, OnReply on_reply);
  // Queues encoded commands for a raw request, which receives the bytes when all `replies` (at
  // least one) have arrived. The request must live until then, or until the connection is
  // destroyed.
  void send_raw(Bytes commands, std::size_t replies, RawRequest& request);
  void flush();

  bool is_open() const { return is_connected_ && stream_ != nullptr; }
  std::size_t input_memory_bytes() const { return held_.capacity(); }
  std::size_t unsent() const { return unsent_.size(); }
  std::size_t awaited() const { return awaited_; }  // the number of outstanding replies
  std::uint64_t bytes_sent() const { return bytes_sent_; }
  bool has_received() const { return has_received_; }  // any byte
  // When bytes were last sent or received, or when the attempt to connect began.
  Instant last_progress() const { return last_progress_; }
  // Returns the time from which the peer counts as silent. That is the last time when it sent bytes
  // or made room in a full socket, or the time of our first write since the last read if that is
  // later, because a peer that has been asked nothing owes no answer.
  Instant silent_since() const { return silent_since_; }
  Address local() const { return stream_ ? stream_->local() : Address{}; }
  Stream* stream() { return stream_.get(); }  // null if the connection has ended

  // take_unanswered() returns the unanswered raw requests, in order, of a connection that has ended
  // or will not be used any more. A request that was not sent has not run, and never will.
  struct Unanswered {
    RawRequest* request;
    bool was_sent;
  };
  std::vector<Unanswered> take_unanswered();

 private:
  struct Request {
    std::size_t replies;  // replies still outstanding
    OnReply on_reply;
    RawRequest* raw;             // null unless it is a raw request
    std::uint64_t may_run_from;  // it may run once bytes_sent_ reaches this value
  };

  void on_connected() override;
  void on_readable() override;
  void read_replies();
  void on_writable() override { flush(); }
  void on_connect_failed(const Error& cause) override;
  void take(Bytes input, std::string& held);
  // These return false if a callback has destroyed or closed the connection.
  bool deliver(Bytes reply);
  bool deliver_raw(Bytes replies);
  bool skip(Bytes input, std::size_t& next);
  void end_stream();
  void close(const Error& cause);

  Loop& loop_;
  ConnectionHandler& handler_;
  const std::chrono::seconds keep_alive_;
  std::unique_ptr<Stream> stream_;  // null if the connection has ended
  bool is_connected_ = false;
  bool has_abandoned_ = false;  // take_unanswered() has removed requests
  resp::ReplyCutter cutter_;
  resp::ReplyParser parser_;
  std::string held_;  // received bytes of incomplete replies
  // The bytes of `held_` that are complete replies to a raw request that waits for more replies.
  std::size_t whole_ = 0;
  // Complete replies of that kind which came before a push or a skipped reply.
  std::string set_aside_;
  const ReplyBound bound_;
  bool is_skipping_ = false;  // a reply that exceeds `bound_` is being discarded
  SendQueue unsent_;
  std::deque<Request> requests_;
  std::size_t awaited_ = 0;
  std::uint64_t bytes_sent_ = 0;
  Instant last_progress_;
  Instant silent_since_;
  bool has_written_since_read_ = false, has_received_ = false, was_full_ = false;
  bool* is_destroyed_ = nullptr;  // set while a callback runs
};

}  // namespace banyan::client
