// Poller: asks all nodes of a deployment how they are, and tells the Board.
//
// How it works  Each node has one connection and at most one request under way: INFO each second,
//               then CLUSTER NODES (of three nodes) or the views of a Sentinel, and every five
//               seconds the latency of its commands. A node that takes long gets only INFO for ten
//               times as long.
// Threads       The loop's.
// Failure       A node that fails, or is silent for kPatience, is tried again after a pause.
#pragma once

#include <map>
#include <memory>

#include "base/env.h"
#include "programs/dashboard/core/board.h"

namespace banyan::dashboard {

class Poller {
 public:
  static constexpr Duration kInterval = 1s, kPatience = 2s, kPauseMax = 10s;
  // A refused command is counted as an error on the server, so it is seldom repeated.
  static constexpr Duration kRefusalPause = 60s;

  // `on_events`: once a second, with what Board::refresh() returns.
  using OnEvents = std::move_only_function<void(const std::string& events)>;
  Poller(Loop& loop, client::Deployment deployment, Board& board, OnEvents on_events);
  ~Poller();
  Poller(const Poller&) = delete;
  Poller& operator=(const Poller&) = delete;

 private:
  class Probe;
  class Ear;
  struct Search {  // for Sentinels
    std::unique_ptr<Ear> ear;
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
