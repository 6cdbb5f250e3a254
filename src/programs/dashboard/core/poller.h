// Poller: polls all nodes of a deployment and passes their replies to the Board.
//
// How it works  Each node has one connection, with at most one request in progress. It is sent INFO
//               every second, followed by CLUSTER NODES (three nodes only) or, on a Sentinel, the
//               SENTINEL queries. Every five seconds it is asked for the latency of its commands.
//               If a round takes long, the node is sent only INFO for ten times that long.
// Threads       The event loop's thread.
// Failure       A node that fails, or does not reply within kReplyTimeout, is retried later.
#pragma once

#include <map>
#include <memory>

#include "base/env.h"
#include "programs/dashboard/core/board.h"

namespace banyan::dashboard {

class Poller {
 public:
  static constexpr Duration kInterval = 1s, kReplyTimeout = 2s, kPauseMax = 10s;
  // A refused command is counted as an error on the server, so it is seldom repeated.
  static constexpr Duration kRefusalPause = 60s;

  // `on_events` is called once a second with the result of Board::refresh().
  using OnEvents = std::move_only_function<void(const std::string& events)>;
  Poller(Loop& loop, client::Deployment deployment, Board& board, OnEvents on_events);
  ~Poller();
  Poller(const Poller&) = delete;
  Poller& operator=(const Poller&) = delete;

 private:
  class Probe;
  class HelloListener;
  struct Search {  // a search for Sentinels
    std::unique_ptr<HelloListener> listener;
    Instant began;
  };

  void tick();
  void look_for_sentinels();
  std::vector<client::Words> questions_for(const std::string& address) const;

  Loop& loop_;
  client::Deployment deployment_;
  Board& board_;
  OnEvents on_events_;
  std::map<std::string, Search> searches_;  // by the name of a listed group, or else one for all
  TimerId timer_ = TimerId::none;
  std::map<std::string, std::unique_ptr<Probe>> probes_;  // by address
};

}  // namespace banyan::dashboard
