// Proxy: clients of the Redis protocol on one side, servers on the other.
//
//     Proxy proxy(env, settings);
//     TRY_DO(proxy.start());
//     env.run();
//
// How it works  The main loop accepts clients and gives them to the workers in turn. A client stays
//               on its worker, which has server connections of its own.
// Threads       Made, started and destroyed on the main loop's thread; destroyed after Env::run().
// Failure       start() says which address cannot be had.
#pragma once

#include <chrono>
#include <memory>
#include <vector>

#include "programs/proxy/core/worker.h"

namespace banyan::proxy {

class Proxy {
 public:
  Proxy(Env& env, Settings settings);
  ~Proxy();
  Proxy(const Proxy&) = delete;
  Proxy& operator=(const Proxy&) = delete;

  Result<> start();
  // Takes other settings without losing a client, but for those whose pool has gone. After an error
  // all is as before.
  Result<Reload> change(Settings settings);
  // The figures of all workers, on a later turn.
  using OnCounters = std::move_only_function<void(const Settings&, const Counters&)>;
  void count(OnCounters on_counters);
  std::chrono::seconds uptime() const;
  WorkerContext& main_worker() { return *common_.workers[0]; }  // after start()

  // ---- To and from another process (handover.cc).
  // Each client leaves when it has nothing under way; `on_end`: the last one has.
  using OnLeaving = std::function<void(std::string state, std::unique_ptr<Stream> stream)>;
  void hand_over(OnLeaving on_leaving, Task on_end);
  // Those that cannot leave stay here if they are encrypted, and are disconnected otherwise.
  void end_hand_over();
  void resume(Bytes state, std::unique_ptr<Stream> stream);
  // So that the ids of clients from there differ from ours.
  std::uint64_t last_client() const { return last_client_; }
  void count_clients_from(std::uint64_t id) { last_client_ = id; }

  // No new clients; those that are here stay.
  void stop_listening() { doors_.clear(); }

 private:
  // Where the clients of a pool come in.
  struct Door {
    std::size_t pool = 0;
    bool keeps_alive = false;
    std::unique_ptr<Listener> listener = {}, tls_listener = {};
  };
  using Doors = std::vector<std::unique_ptr<Door>>;

  Result<std::unique_ptr<Door>> open_door(const Pool& pool);
  void accept(const Door& door, std::unique_ptr<Stream> stream);

  Worker::SharedSettings settings_;
  Common common_;
  std::vector<std::unique_ptr<Worker>> workers_;  // in the order of Common::workers
  Doors doors_;                                   // one for each pool
  std::uint64_t last_client_ = 0;
};

}  // namespace banyan::proxy
