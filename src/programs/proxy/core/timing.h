// Timing: how long the requests of one worker take, split into the proxy's own time and that of the
// servers.
//
// How it works  What a worker starts in a turn leaves at its end, and so do the replies that have
//               come. So clocks are read at the end of turns, and not for each request.
// Vocabulary    See Usage.
// Invariants    Only requests that went to a server count, when they are answered. One whose client
//               leaves before that can only be seen in the slow log.
// Threads       The loop's.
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
  Instant sent{};          // when the requests had left; zero: they have not
  std::string notes = {};  // of the requests, for the slow log
};

// Of one request.
struct Timed {
  std::shared_ptr<const Turn> turn;  // null: it is not timed
  std::size_t note = 0;              // where its words begin
};

class Timing {
 public:
  // `slower_than`: for the slow log, which is off without it.
  Timing(Loop& loop, std::optional<Duration> slower_than, SlowLog slow_log)
      : loop_(loop), slower_than_(slower_than), slow_log_(std::move(slow_log)) {}

  // For a request that is read now; `raw` is how it came, or empty.
  Timed begin(std::span<const Bytes> words, Bytes raw);
  // Its reply has come. `client` and `usage` live at least until the end of this turn.
  void on_reply(Timed request, const ClientFacts& client, Usage& usage);
  // Its client leaves.
  void on_abandoned(const Timed& request, const ClientFacts& client);

  // This turn: its requests have left; its replies have been written.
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
  std::shared_ptr<Turn> turn_;  // null: no requests yet
  std::vector<Answered> answered_;
  std::size_t note_bytes_ = 0;  // of the last turn
};

}  // namespace banyan::proxy
