// Proxy: accepts clients that use the Redis protocol, and passes their requests to the servers.
//
//     Proxy proxy(env, settings);
//     TRY_DO(proxy.start());
//     env.run();
//
// How it works  The main loop accepts clients and gives them to the workers in turn. A client stays
//               on its worker, which has server connections of its own.
// Threads       It is created, started and destroyed on the main loop's thread. It is destroyed
//               after Env::run() has returned.
// Failure       start() reports the address on which it cannot listen.
#pragma once

#include <chrono>
#include <memory>
#include <vector>

#include "programs/proxy/sessions/worker.h"

namespace banyan::proxy {

class Proxy {
 public:
  // The default suits simulated streams, which deliver what was written before they were closed.
  Proxy(Env& env, Settings settings, FinishSending finish_sending = [](Stream&) { return true; });
  ~Proxy();
  Proxy(const Proxy&) = delete;
  Proxy& operator=(const Proxy&) = delete;

  Result<> start();
  // Adopts new settings. Only the clients of a removed pool are disconnected. After an error,
  // nothing has changed.
  Result<Reload> change(Settings settings);
  // Calls `on_counters` on a later turn, with the sum of the counters of all workers.
  using OnCounters = std::move_only_function<void(const Settings&, const Counters&)>;
  void count(OnCounters on_counters);
  std::chrono::seconds uptime() const;
  WorkerContext& main_worker() { return *common_.workers[0]; }  // valid after start()

  // ---- Handing clients to and from another process (handover.cc).
  // Each client leaves when it has no request in progress. `on_end` runs after the last has left.
  using OnLeaving = std::function<void(std::string state, std::unique_ptr<Stream> stream)>;
  void hand_over(OnLeaving on_leaving, Task on_end);
  // No further client leaves.
  void keep_clients();
  // Of the clients that could not leave, those that use TLS stay, and the others are disconnected.
  void end_hand_over();
  void resume(Bytes state, std::unique_ptr<Stream> stream);
  Topologies& topologies() { return *common_.topologies; }
  // A successor continues after its predecessor's ids, so that all client ids are distinct.
  std::uint64_t last_client() const { return last_client_; }
  void count_clients_from(std::uint64_t id) { last_client_ = id; }

  // Accepts no new clients. The connected ones stay.
  void stop_listening() { sockets_.clear(); }

 private:
  // An idle client is probed this often. Load balancers and firewalls forget a silent connection,
  // some of them after four minutes.
  static constexpr std::chrono::seconds kKeepAlive{60};

  // The listening sockets of one pool.
  struct PoolSockets {
    std::size_t pool = 0;
    bool keeps_alive = false;
    std::unique_ptr<Listener> listener = {}, tls_listener = {};
  };
  using SocketsByPool = std::vector<std::unique_ptr<PoolSockets>>;

  Result<std::unique_ptr<PoolSockets>> open_sockets(const Pool& pool);
  void accept(const PoolSockets& sockets, std::unique_ptr<Stream> stream);

  Worker::SharedSettings settings_;
  Common common_;
  std::vector<std::unique_ptr<Worker>> workers_;  // in the order of Common::workers
  SocketsByPool sockets_;                         // one for each pool
  std::uint64_t last_client_ = 0;
};

}  // namespace banyan::proxy
