// SlotMoves: moves slots between groups without cluster mode, one move at a time. It handles the
// same subcommands as a cluster node: MIGRATESLOTS, GETSLOTMIGRATIONS and CANCELSLOTMIGRATIONS.
//
// How it works  SlotTransfer decides the steps, SlotCopy copies the data, and MapKeeper publishes
//               the maps to the clients. The keys that a move leaves at its source are deleted when
//               no move is in progress.
// Threads       The event loop's thread.
// Failure       GETSLOTMIGRATIONS reports why a move has failed. All moves end when another
//               dashboard becomes the leader.
#pragma once

#include <deque>
#include <memory>
#include <string>

#include "base/env.h"
#include "operations/slot_ranges.h"
#include "programs/dashboard/core/operations.h"
#include "programs/dashboard/slots/map_keeper.h"
#include "programs/dashboard/slots/slot_copy.h"
#include "programs/dashboard/slots/slot_transfer.h"

namespace banyan::dashboard::slots {

class SlotMoves {
 public:
  SlotMoves(Env& env, const client::Deployment& servers, const Store& store, const Survey& survey,
            Caller& caller, MapKeeper& maps);
  ~SlotMoves();
  SlotMoves(const SlotMoves&) = delete;
  SlotMoves& operator=(const SlotMoves&) = delete;

  // `words` is a command in the syntax of CLUSTER, addressed to the primary at `source`.
  resp::Value run(const std::string& source, const client::Words& words);

 private:
  static constexpr std::size_t kEndedMax = 100;
  static constexpr Duration kTick = 100ms, kHurriedTick = 5ms, kSweepPause = 2ms, kSweepRetry = 1s;
  struct Move {
    std::string source;    // the address to which the command was sent
    std::string from, to;  // names of groups
    SlotRanges slots = {};
    UnixMs created = 0;
    std::int64_t keys = 0, keys_sent = 0, bytes_sent = 0;
    SlotTransfer transfer = {};
  };

  Result<> add(const std::string& source, const client::Words& words);
  void cancel(const std::string& source);
  resp::Value list(const std::string& source) const;

  void tick();
  void report(const Event& event);
  std::function<void(const Event& event)> reporter();  // reports later, for this attempt only
  void carry_out(const Actions& actions);
  void clear();
  void publish(MapChange change);
  void copy();
  void ask_clients(bool unblocks);
  bool take_kill();
  void unblock(const resp::Value& clients);
  void mark();
  void confirm();
  void wait_for_replica(const std::string& server, const std::function<void()>& next,
                        bool asks_custody = true);
  void stop();
  void sweep_source();

  std::uint32_t number_of(const std::string& group) const;
  std::vector<bool> marks(const SlotRanges& slots) const;

  Env& env_;
  Loop& loop_;
  const client::Login login_;
  const Store& store_;
  const Survey& survey_;
  Caller& caller_;
  Caller values_;  // for copying; its replies have no size limit
  MapKeeper& maps_;
  std::deque<Move> moves_, ended_;  // the first of `moves_` is under way
  std::string source_, target_;     // the primaries of the current attempt
  std::string permit_;              // the value of kCopyKey for this attempt
  std::unique_ptr<SlotCopy> copy_;
  std::shared_ptr<bool> ended_attempt_ = std::make_shared<bool>(false);
  std::shared_ptr<bool> ended_sweep_ = std::make_shared<bool>(true);
  Instant next_sweep_{};
  Instant killed_at_{};  // see take_kill()
  std::size_t kills_ = 0;
  std::uint64_t last_mark_ = 0, published_ = 0;  // `published_` is a version of the map
  TimerId timer_ = TimerId::none;
};

}  // namespace banyan::dashboard::slots
