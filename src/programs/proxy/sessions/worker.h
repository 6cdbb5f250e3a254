// Worker: the sessions of one event loop, with server connections of their own.
//
// Invariants   The requests and replies of a turn are sent at its end, with one write for each
//              socket.
// Threads      It is created and destroyed while no loop runs. Otherwise only its loop's thread
//              uses it.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "programs/proxy/core/reload.h"
#include "programs/proxy/core/worker_context.h"
#include "programs/proxy/sessions/client_memory.h"

namespace banyan::proxy {

class Worker final : private WorkerContents {
 public:
  using SharedSettings = std::shared_ptr<const Settings>;

  Worker(const Common& common, const SharedSettings& settings, Loop& loop, std::uint64_t seed);
  ~Worker();
  Worker(const Worker&) = delete;
  Worker& operator=(const Worker&) = delete;

  WorkerContext& context() { return context_; }
  Loop& loop() { return context_.loop(); }

  void start();
  void accept(std::size_t pool, std::unique_ptr<Stream> stream, std::uint64_t id);
  // Adopts the pools of `settings`.
  void change(const SharedSettings& settings, const Reload& plan);
  void add_counters(Counters& sum) const;

  // ---- Handing clients to and from another process (handover.cc).
  struct Leaving {
    std::function<void(std::string state, std::unique_ptr<Stream> stream)> client;
    std::function<void()> end;  // called after the last client has left
  };
  void hand_over(const Leaving& leaving);
  void keep_clients();
  void end_hand_over();
  void resume(std::size_t pool, std::unique_ptr<Stream> stream, std::uint64_t id, Bytes state);

 private:
  std::size_t count_clients() const override { return sessions_.size(); }
  void for_each_client(const std::function<void(Client&)>& visit) override;
  const std::vector<std::unique_ptr<Backends>>& pools() const override { return pools_; }
  void limit_memory() override { limit_client_memory(context_); }

  bool end_turn();
  void coalesce();
  void destroy(Session& session);
  void leave_replaced_servers();
  void follow_rings();
  void tidy_up();
  void change(Backends& backends, std::shared_ptr<const Pool> pool, bool keeps_servers);

  bool keeps_clients_ = false;  // the remaining clients stay, although a successor serves
  Rng rng_;
  std::vector<std::unique_ptr<Backends>> pools_;
  std::vector<std::unique_ptr<Backends>> ended_pools_;  // removed pools that still have sessions
  std::vector<std::unique_ptr<Session>> sessions_;
  WorkerContext context_;
};

}  // namespace banyan::proxy
