// Connection: a connection to a server that speaks RESP. Sends commands in a pipeline, and gives
// each request its reply: as a value, or as the bytes that came (a *raw* request).
//
// Vocabulary   A *push* is a value that answers no request: a message of a channel, or what a
//              server says by itself in RESP3.
// Invariants   Replies belong to the requests in the order in which these were sent. After
//              on_failed() or on_closed() nothing more is reported, and requests that were not
//              answered stay so.
// Threads      The loop's.
// Failure      on_failed(): the connection could not be opened. on_closed(): it has ended, because
//              of the server, the network, or bytes that are no reply within the limits.
// Callbacks    Never run inside a call of this class. Each of them may destroy the connection.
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

 protected:
  ~ConnectionHandler() = default;
};

// Of what is used soon, or null: asks for its first cache lines.
inline void fetch_lines(const void* object, std::size_t lines) {
  if (object == nullptr) return;
  for (std::size_t i = 0; i < lines; ++i) prefetch_line(static_cast<const char*>(object) + i * 64);
}

class RawRequest {
 public:
  // All its replies, one behind the other. The bytes are valid until this returns.
  virtual void on_replies(Bytes replies) = 0;

  // What on_replies() will use beside its request; may be null, or gone. Both are fetched while
  // earlier replies are delivered: thousands of requests under way are too many for near caches.
  const void* used_next = nullptr;

 protected:
  ~RawRequest() = default;
};

// For raw requests: what a reply in memory may grow to, and the error that takes its place.
struct ReplyBound {
  std::size_t bytes = SIZE_MAX;
  std::string error = {};  // encoded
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

  // What is sent leaves with flush(), and not before the connection is open.
  void send(std::span<const Bytes> words, OnReply on_reply);
  void send(std::initializer_list<Bytes> words, OnReply on_reply) {
    send(std::span<const Bytes>(words.begin(), words.size()), std::move(on_reply));
  }
  // Whole commands that are encoded already; `on_reply` runs for each of their `replies`. In RESP3,
  // SUBSCRIBE and its like have none: what they bring are pushes.
  void send_encoded(std::string commands, std::size_t replies, OnReply on_reply);
  // The same for one that wants the bytes, once all `replies` > 0 have come. It must live until
  // then, or until the connection is destroyed.
  void send_raw(Bytes commands, std::size_t replies, RawRequest& request);
  void flush();

  bool is_open() const { return is_connected_ && stream_ != nullptr; }
  std::size_t unsent() const { return unsent_.size(); }
  std::size_t awaited() const { return awaited_; }  // replies
  std::uint64_t bytes_sent() const { return bytes_sent_; }
  // When bytes were last sent or received, or the connection was begun.
  Instant last_progress() const { return last_progress_; }
  // Since when the peer has given no sign of life: it has sent nothing, and has made no room in a
  // full socket. The first write after a read starts this time anew; further writes do not.
  Instant silent_since() const { return silent_since_; }
  Address local() const { return stream_ ? stream_->local() : Address{}; }
  Stream* stream() { return stream_.get(); }  // null when it has ended

  // For the raw requests of a connection that has ended, or will not be used any more: those
  // without an answer, in their order. What was not sent has not run, and never will.
  struct Unanswered {
    RawRequest* request;
    bool was_sent;
  };
  std::vector<Unanswered> take_unanswered();

 private:
  struct Request {
    std::size_t replies;  // that are still to come
    OnReply on_reply;
    RawRequest* raw;             // or null
    std::uint64_t may_run_from;  // when so many bytes of the connection are sent
  };

  void on_connected() override;
  void on_readable() override;
  void on_writable() override { flush(); }
  void on_connect_failed(const Error& cause) override;
  void take(Bytes input, std::string& held);
  // These return false if a callback has destroyed or closed the connection.
  bool deliver(Bytes reply);
  bool deliver_raw(Bytes replies);
  bool skip(Bytes input, std::size_t& next);
  void close(const Error& cause);

  Loop& loop_;
  ConnectionHandler& handler_;
  const std::chrono::seconds keep_alive_;
  std::unique_ptr<Stream> stream_;  // null: it has ended
  bool is_connected_ = false;
  resp::ReplyCutter cutter_;
  resp::ReplyParser parser_;
  std::string held_;       // what has come of replies that are not whole
  std::size_t whole_ = 0;  // bytes of it: replies of a raw request that waits for more of them
  std::string set_aside_;  // such replies from before a push, or before one that is skipped
  const ReplyBound bound_;
  bool is_skipping_ = false;  // a reply beyond it
  SendQueue unsent_;
  std::deque<Request> requests_;
  std::size_t awaited_ = 0;
  std::uint64_t bytes_sent_ = 0;
  Instant last_progress_;
  Instant silent_since_;
  bool has_written_since_read_ = false, was_full_ = false;
  bool* is_destroyed_ = nullptr;  // while a callback runs
};

}  // namespace banyan::client
