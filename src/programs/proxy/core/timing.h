// Timing: how long the requests of one worker take, split into the proxy's own time and that of the
// servers.
//
// How it works  The requests that a worker starts in a turn are sent at the end of that turn, and
//               so are the replies that have arrived. The clock is therefore read at the end of
//               each turn, and not for each request.
// Vocabulary    See Usage.
// Invariants    A request counts only if it went to a server, and it counts when it is answered. If
//               its client leaves before that, it appears only in the slow log.
// Threads       Only the worker's thread uses it.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/env.h"
#include "programs/proxy/core/client_facts.h"
#include "programs/proxy/core/slow_log.h"
#include "programs/proxy/core/usage.h"

namespace banyan::proxy {

// A turn of the loop in which requests were read.
struct Turn {
  Instant begun{};
  Instant sent{};          // when the requests were sent, or zero before that
  std::string notes = {};  // the beginnings of the requests, for the slow log
};

// The timing state of one request.
struct Timed {
  std::shared_ptr<const Turn> turn;  // null if the request is not timed
  std::size_t note = 0;              // the offset of its words in Turn::notes
};

class Timing {
 public:
  // `slower_than` is the threshold of the slow log, which is off without it.
  Timing(Loop& loop, std::optional<Duration> slower_than, SlowLog slow_log)
      : loop_(loop), slower_than_(slower_than), slow_log_(std::move(slow_log)) {}

  // Starts timing a request that has just been read. `raw` is the request as it arrived, or empty.
  Timed begin(std::span<const Bytes> words, Bytes raw);
  // The reply has arrived. `client` and `usage` must live at least until the end of this turn.
  void on_reply(Timed request, const ClientFacts& client, Usage& usage);
  // The client of the request is leaving.
  void on_abandoned(const Timed& request, const ClientFacts& client);

  // The worker calls these after it has sent the requests of this turn, and after it has written
  // the replies.
  void on_requests_sent();
  void on_replies_sent();

  SlowLog& slow_log() { return slow_log_; }

 private:
  struct Answered {
    Timed request;
    const ClientFacts* client;
    Usage* usage;
    Duration server;
  };

  void note_if_slow(const Timed& request, const ClientFacts& client, Duration own, Duration server);

  Loop& loop_;
  const std::optional<Duration> slower_than_;
  SlowLog slow_log_;
  std::shared_ptr<Turn> turn_;  // null until this turn has a request
  std::vector<Answered> answered_;
  std::size_t note_bytes_ = 0;  // the size of the notes of the previous turn
};

}  // namespace banyan::proxy
