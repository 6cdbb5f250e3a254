// Wires: connections between the hosts of a group, for cores that are simulated without servers.
//
// Vocabulary   A host has a number; its address is 10.0.0.<number>. Commands travel on a wire from
//              the client to the host's *service*, replies travel back. A *cut* has one direction.
//              What is sent across a cut arrives after it is healed, as with TCP; a frozen host
//              gets everything when it thaws.
// Invariants   Each direction keeps its order. Nothing arrives at an end that was closed, or whose
//              process has died.
// Threads      None.
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "base/rng.h"
#include "resp/value.h"
#include "sim/kernel/scheduler.h"

namespace banyan::sim {

using HostId = int;
using WireId = std::uint64_t;
using Words = std::vector<std::string>;

class Service {
 public:
  virtual void on_words(WireId wire, const Words& words) = 0;
  virtual void on_wire_closed(WireId wire) = 0;

 protected:
  ~Service() = default;
};

struct Caller {  // what it hears
  std::function<void(WireId)> on_connected;
  std::function<void()> on_closed;  // or refused
  std::function<void(resp::Value)> on_value;
};

class Wires {
 public:
  Wires(Scheduler& scheduler, Rng& rng, std::size_t hosts)
      : scheduler_(scheduler), rng_(rng), hosts_(hosts) {}
  void serve(HostId id, Service& service) { host(id).service = &service; }

  // Silence when the way is cut: the client gives up by itself.
  void connect(HostId from, HostId to, Caller caller);
  void ask(WireId wire, Words words);
  void answer(WireId wire, resp::Value value);
  // Runs `task` at the other end, after everything sent before: for worlds with other messages than
  // commands.
  void carry(WireId wire, HostId from, std::function<void(Service&)> task);
  void close(WireId wire, HostId by);

  // A process dies: its machine refuses connections until it is started again.
  void stop(HostId id);
  void start(HostId id);
  void freeze(HostId id, Duration length) { host(id).frozen_until = scheduler_.now() + length; }
  bool is_up(HostId id) { return host(id).is_up; }
  bool is_awake(HostId id) { return is_up(id) && host(id).frozen_until <= scheduler_.now(); }
  // Runs `task` while the host is awake, unless its process dies before.
  void later(HostId host, Duration delay, Task task);

  void cut(HostId from, HostId to) { cuts_.insert({from, to}); }
  // A firewall between two hosts: it breaks their connections, and refuses new ones.
  void wall(HostId one, HostId other);
  void heal() {
    cuts_.clear();
    walls_.clear();
  }
  bool is_open(HostId from, HostId to) const { return !cuts_.contains({from, to}); }
  bool is_whole(HostId a, HostId b) const { return is_open(a, b) && is_open(b, a); }
  bool is_walled(HostId a, HostId b) const { return walls_.contains({a, b}); }
  HostId client_of(WireId wire) const { return wires_.at(wire).host[0]; }
  // Something is on its way, and a cut keeps it or its acknowledgement from arriving.
  bool is_unacknowledged(WireId wire) const;
  void set_delay_mean(Duration mean) { delay_mean_ = mean; }

 private:
  struct Host {
    Service* service = nullptr;
    bool is_up = true;
    Instant frozen_until{};
    std::uint64_t life = 1;  // of its process
  };
  struct Wire {
    HostId host[2];  // the client's, the server's
    Caller caller;
    std::deque<Task> tasks[2] = {};  // on their way to each end
    bool is_pumping[2] = {false, false};
    bool is_open[2] = {true, true};
  };
  Host& host(HostId id) { return hosts_.at(static_cast<std::size_t>(id)); }
  Duration delay();
  void push(WireId id, int to, Task task);
  void pump(WireId id, int to);
  void on_closed(WireId id, int end);

  Scheduler& scheduler_;
  Rng& rng_;
  std::vector<Host> hosts_;
  std::map<WireId, Wire> wires_;
  std::set<std::pair<HostId, HostId>> cuts_, walls_;
  WireId last_ = 0;
  Duration delay_mean_ = 500us;
};

}  // namespace banyan::sim
