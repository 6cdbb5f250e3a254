// Sequence: events that befall a deployment one after the other, and the three promises that must
// hold after any of them (docs/protocols/replication.md).
//
//   1. Every acknowledged write that some server still had is served, or is in a reported file.
//   2. If one copy contained all others, its writes are served.
//   3. Once all servers run, the group gets one primary with all replicas in step, by itself
//      (but see Deployment::enrol_strangers).
//
// Vocabulary   A write is *owed* unless a fault has destroyed its last copy. It is *overruled* if a
//              server without it was promoted, either by a person or while no running server had
//              it, or if it went to a server that the Sentinel did not name. Promise 2 does not
//              cover such a write, but promise 1 does.
// Threads      None.
#pragma once

#include "base/result.h"
#include "sim/worlds/histories/deployment.h"

namespace banyan::sim::histories {

struct Event {
  enum class Kind : std::uint8_t {
    write,
    absence,  // longer than any timeout
    failover,
    // The following ones concern a running server,
    snapshot,
    stop,
    crash,
    promote,  // by hand; the operator then writes to it
    // and these one that is down.
    start,
    start_empty,
    start_older,
    start_original,  // with its first configuration; in a cluster, with its first nodes.conf
  };
  Kind kind = Kind::write;
  std::size_t server = 0;

  std::string text() const;  // "write", "crash-a", "start-empty-a"
  static std::optional<Event> parse(Bytes text);
};

class Sequence {
 public:
  Sequence(Mode mode, std::uint64_t seed) : group_(mode, seed) {}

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
  void act(const Event& event);
  void write(std::optional<std::size_t> server);
  void promote(std::size_t server);
  void fail_over();
  void strike(std::size_t server, const std::function<void()>& fault);
  void run_for(Duration length);
  Writes held_by(std::size_t server);
  Writes reported_in_files();

  Deployment group_;
  std::vector<Event> events_;
  unsigned writes_ = 1;
  Writes owed_ = 1, overruled_ = 0;
  bool is_ordered_ = false;                 // a person has asked for the next promotion
  std::array<bool, kServers> is_chosen_{};  // it leads since a promotion by hand
  std::array<bool, kServers> follows_{};    // it runs, and was a replica when last seen
  std::array<bool, kServers> is_recent_{};  // it has started or ended since the last absence
};

}  // namespace banyan::sim::histories
