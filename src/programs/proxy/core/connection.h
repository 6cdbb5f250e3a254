// Connection: the byte stream to one client, the output that has not been written yet, and the
// session's entry in the worker's agenda.
//
// Vocabulary   A connection is *ending* when it accepts no more requests and is to be closed once
//              its last reply has reached the client. It is *evicted* when the proxy holds too much
//              memory for its client; it is then closed at the end of the turn, without its
//              remaining output.
// Invariants   A connection without output holds no buffer. It is closed or detached at most once,
//              and either of the two retires its session.
// Threads      Only the worker's thread uses it.
// Failure      Errors of the stream are returned to the caller, which decides whether to close it.
#pragma once

#include <memory>
#include <span>
#include <string>

#include "base/env.h"
#include "programs/proxy/core/client_facts.h"
#include "programs/proxy/core/worker_context.h"

namespace banyan::proxy {

class Connection {
 public:
  enum class Written : std::uint8_t { all, partly, failed };

  // The most bytes of requests, or of replies, that the proxy holds for a client that does not
  // read.
  static constexpr std::size_t kUnreadMax = 256UL * 1024 * 1024;

  Connection(WorkerContext& worker, Session& session, std::unique_ptr<Stream> stream,
             std::uint64_t id);
  Connection(const Connection&) = delete;
  Connection& operator=(const Connection&) = delete;

  WorkerContext& worker() const { return worker_; }
  void attach(StreamHandler& handler) { stream_->attach(worker_.loop(), handler); }
  void close();
  // Ends the connection for this process, and returns the stream, which stays open.
  std::unique_ptr<Stream> detach();
  bool is_open() const { return stream_ != nullptr; }
  // Requires an open connection.
  const Stream& stream() const;
  // These two return an empty text when the connection is closed.
  std::string address() const;
  std::string local_address() const;
  ClientFacts& facts() { return facts_; }
  const ClientFacts& facts() const { return facts_; }

  // ---- Input.
  IoResult read(std::span<char> room) { return stream_->read(room.data(), room.size()); }
  // Determines whether the handler is notified of new input.
  void listen(bool on);
  bool is_listening() const { return is_listening_; }
  // Makes the session process its held input at the end of the turn.
  void schedule() { worker_.agenda().schedule(entry_); }

  // ---- Output.
  // Makes the session write its output at the end of the turn.
  void expect_to_send() { worker_.agenda().expect_to_send(entry_); }
  void append(Bytes bytes) {
    expect_to_send();
    if (is_evicted_) return;
    if (output_.capacity() < kSmallestBuffer) output_ = worker_.take_buffer();
    output_ += bytes;
    worker_.note_memory(bytes.size());
  }
  std::size_t held_bytes() const {
    return output_.size() + facts_.name.size() + facts_.library.size() +
           facts_.library_version.size();
  }
  std::size_t unsent() const { return output_.size() - sent_; }
  // Writes as much as the stream accepts. Unless the caller closes the connection, it then calls
  // wait_until_writable() after Written::partly, and clear_output() otherwise.
  Written write_output();
  void wait_until_writable() { stream_->watch_writable(true); }
  void clear_output();
  // Returns true while the client does not read fast enough.
  bool is_output_full() const { return is_output_full_; }

  // ---- Ending.
  // The connection is closed when no reply is outstanding.
  void end_later();
  bool is_ending() const { return is_ending_; }
  // Returns whether all output has reached the client. If it has not, the session is soon made to
  // send again, so that it asks again. Requires that the last reply has been written.
  bool finish_sending();
  // Drops the output, and logs `reason` unless the connection is already evicted.
  void evict(Bytes reason);
  bool is_evicted() const { return is_evicted_; }

 private:
  // A string with a smaller capacity has no memory of its own.
  static constexpr std::size_t kSmallestBuffer = 16;

  WorkerContext& worker_;
  std::unique_ptr<Stream> stream_;  // null when the connection has ended
  Agenda::Entry entry_;
  std::string output_;
  std::size_t sent_ = 0;  // how much of output_ has been written
  TimerId delivery_check_ = TimerId::none;
  bool is_listening_ = true;
  bool is_output_full_ = false;
  bool is_ending_ = false;
  bool is_evicted_ = false;
  ClientFacts facts_;
};

}  // namespace banyan::proxy
