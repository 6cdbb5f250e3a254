// ParallelWrites: applies a long stretch of the replication stream on several threads, so that a
// replica can follow a primary that has several busy workers.
//
// Passing each write to a worker by its key would let clients see a later write without an earlier
// one, and a snapshot would correspond to no offset. A replica of Redis or Valkey applies no runs,
// because an unsupported command would fail after later writes had been applied.
//
// Vocabulary   A *run* is a sequence of writes, and of whole transactions, in which each command
//              has all its keys in one *share*, which is a 64th of the partitions. A *lane* is the
//              state with which one thread runs commands. A *helper* is the background thread of
//              another worker's loop.
// Invariants   Each share gets its writes in the order of the stream, from one thread. The main
//              worker is alone on the node meanwhile, so clients, snapshots and the log see all of
//              a run or none of it. No run is applied while anything observes single changes.
// Threads      Only the main worker calls this class. To apply a run, the main worker and the
//              helpers each repeatedly claim a share and apply its writes. If a helper is busy with
//              other work, the other threads claim more shares. The main worker therefore waits
//              only for a helper that has already claimed one.
// Failure      A command that fails is reported, and the rest of the run is applied all the same.
#pragma once

#include <array>
#include <condition_variable>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "dispatch/dispatcher.h"

namespace banyan::node {

class ParallelWrites {
 public:
  // There must be fewer helpers than workers, because each lane uses the number of a worker.
  ParallelWrites(dispatch::Dispatcher& dispatcher, std::vector<Loop*> helpers);
  ~ParallelWrites();

  // False if there is no helper, or if something needs to see the writes one by one.
  bool is_possible() const;

  struct Failure {
    std::vector<std::string> words;
    Error error;
  };
  struct Outcome {
    bool is_applied = false;         // otherwise the run was too short, and nothing has changed
    std::size_t bytes = 0;           // the length of the run in the stream
    std::size_t last_write_end = 0;  // in the run; see resp::is_client_write()
    std::vector<Failure> failures = {};
  };
  // Applies the run with which `stream` begins. Call it inside the gate.
  Outcome apply(commands::Session& session, Bytes stream);
  // Frees the buffers of the runs. After a promotion they would count towards maxmemory.
  void free_buffers();
  std::uint64_t applied_commands() const { return applied_commands_; }

  // Waking the helpers takes about as long as a hundred SETs.
  static constexpr std::size_t kCommandsMin = 256;
  static constexpr std::size_t kRunBytesMin = 16UL * 1024;  // less is not worth an attempt

 private:
  static constexpr unsigned kShares = store::kPartitionsMin;
  static unsigned share_of(const store::Key& key) { return key.table % kShares; }

  struct Lane;
  // The state that a helper uses, possibly after the run has ended or this object is gone.
  struct Crew {
    Yielding<std::mutex> lock;  // guards the other members
    std::condition_variable_any has_finished;
    ParallelWrites* owner = nullptr;  // null between runs
    std::vector<Loop*> idle;
    unsigned lanes_taken = 0, lanes_busy = 0;
  };
  struct Write {
    Bytes command;
    unsigned share;
  };

  Outcome gather(const commands::Session& session, Bytes stream);
  bool is_write_of_one_share(const commands::Session& session,
                             const dispatch::Request& request) const;
  void run_lanes(const commands::Session& session);
  static void help(const std::shared_ptr<Crew>& crew, Loop* helper);
  void take_shares(Lane& lane);
  void collect(Lane& lane, commands::Session& session, std::vector<Failure>& failures);

  dispatch::Dispatcher& dispatcher_;
  dispatch::Shared& shared_;
  const std::size_t lane_count_;
  std::shared_ptr<Crew> crew_ = std::make_shared<Crew>();
  std::vector<std::unique_ptr<Lane>> lanes_;  // made for the first run; the first is ours
  dispatch::Batch batch_;
  std::vector<Write> unconfirmed_;  // the writes of a transaction whose EXEC has not come yet
  std::array<std::string, kShares> shares_;  // the commands of the run
  std::size_t gathered_commands_ = 0;
  std::atomic<unsigned> next_share_ = 0;
  std::uint64_t applied_commands_ = 0;
};

}  // namespace banyan::node
