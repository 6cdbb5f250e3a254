// Sequence: events that befall a deployment one after the other, and the promises that must
// hold after any of them (docs/internals/testing/histories.md).
//
//   1. Every acknowledged write that some server still had is served, or is in a reported file.
//   2. If one copy contained all others, its writes are served. In quorum mode, all writes are.
//   3. Once all servers run, the group gets one primary with all replicas in step, by itself
//      (but see Deployment::enrol_strangers).
//   4. The writes that a declared restore has undone are not served.
//
// Vocabulary   A write is *owed* unless a fault has destroyed its last copy. It is *overruled* if a
//              server without it was promoted, either by a person or while no running server had
//              it, or if it went to a server that the Sentinel did not name. Promise 2 does not
//              cover such a write, but promise 1 does. A server *vouches* for the writes that it
//              has reported as saved. Whatever its files hold, they are owed until a person
//              replaces these files.
// Threads      None.
#pragma once

#include "base/result.h"
#include "sim/worlds/histories/deployment.h"

namespace banyan::sim::histories {

class Sequence {
 public:
  Sequence(const Setup& setup, std::uint64_t seed) : group_(setup, seed) {}

  // While b and c are interchangeable, the events of c are left out.
  std::vector<Event> possible_events();
  void play(const Event& event);
  // Starts the servers that are down, waits for the group, and checks the promises.
  Result<> conclude();

  std::string text() const;
  // Sequences that end in the same state have the same continuations.
  std::string describe_state();
  std::string logs() { return group_.world().logs(); }

 private:
  using Copies = std::array<Writes, kHoldersMax>;

  bool is_possible(const Event& event);
  bool can_restore(std::size_t server);
  void act(const Event& event);
  std::optional<std::size_t> write(unsigned number, Duration patience,
                                   std::optional<std::size_t> server = {});
  void write_promptly(const Copies& copies);
  void promote(std::size_t server);
  void fail_over(bool is_forced);
  void save(std::size_t server);
  void stop(std::size_t server);
  void stop_all();
  void cut_power(std::size_t first, std::size_t end);
  void start(const Event& event);
  void start_all();
  void strike(const std::function<void()>& fault);
  void run_for(Duration length);
  Writes held();
  Writes reported_in_files();

  Deployment group_;
  std::vector<Event> events_;
  unsigned writes_ = 1;
  Writes owed_ = 1, overruled_ = 0, undone_ = 0;
  Writes moved_ = 0;  // to another shard, since the last absence
  Copies vouched_ = {1, 1, 1, 0};
  std::array<Instant, kHoldersMax> started_{};
  std::optional<std::size_t> restored_;  // the server of the latest restore
  unsigned disks_replaced_ = 0;
  bool has_flushed_ = false;
  std::array<bool, kServers> has_led_{};       // it was a primary when it last ran
  bool is_ordered_ = false;                    // a person has asked for the next promotion
  std::array<bool, kHoldersMax> is_chosen_{};  // it leads since a promotion by hand
  std::array<bool, kServers> follows_{};       // it runs, and was a replica when last seen
  std::array<bool, kHoldersMax> is_recent_{};  // it has started or ended since the last absence
};

}  // namespace banyan::sim::histories
