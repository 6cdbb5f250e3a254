// Session: the request loop for one client of the proxy. It reads the client's bytes, cuts them
// into requests, passes these to the Dispatcher, and writes the replies.
//
// How it works  The client's state is in the parts of Client (client.h). A plain request takes this
//               path: on_readable(), run_requests(), Dispatcher::run(), forward(), the Router,
//               ReplyQueue::settle(), and send() at the end of the turn.
// Invariants    A session without requests holds no buffers. It starts at most 64 requests or
//               64 KiB of requests in one turn, so that the other clients are served too.
// Threads       Only the worker's thread uses it.
// Failure       A protocol error is answered, and then the connection is closed. A client that
//               sends more than 256 MiB without reading its replies is disconnected.
#pragma once

#include <memory>

#include "base/env.h"
#include "programs/proxy/core/client.h"
#include "programs/proxy/sessions/dispatcher.h"

namespace banyan::proxy {

class Session final : private StreamHandler {
 public:
  Session(WorkerContext& worker, Backends& pool, std::unique_ptr<Stream> stream, std::uint64_t id);
  Session(const Session&) = delete;
  Session& operator=(const Session&) = delete;

  Client& client() { return client_; }
  // The worker calls these at the end of a turn, as its Agenda says.
  void run_held_input();
  bool waits_to_send();  // true if the output waits for the remaining replies of a pipeline
  void send();

  // The session's position in the worker's list of sessions.
  std::uint32_t index() const { return index_; }
  void set_index(std::uint32_t index) { index_ = index; }

 private:
  void on_readable() override;
  void on_writable() override { send(); }
  bool may_read();
  void resume_reading();
  void end_input(bool is_broken);
  void disconnect_flooding_client();
  void run_requests(Bytes& bytes);
  void pause_until_next_turn();

  std::uint32_t index_ = 0;
  Dispatcher dispatcher_;
  Client client_;
  Instant held_since_{};
};

}  // namespace banyan::proxy
