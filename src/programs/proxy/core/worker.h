// Worker: the sessions of one event loop, with server connections of their own.
//
// Invariants   What sessions have started in a turn leaves at its end: one write for each socket.
// Threads      Made and destroyed while no loop runs; otherwise the loop's.
#pragma once

#include <array>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "programs/proxy/core/hot_keys.h"
#include "programs/proxy/core/meters.h"
#include "programs/proxy/core/reload.h"
#include "programs/proxy/core/scripts.h"
#include "programs/proxy/core/session.h"
#include "programs/proxy/core/timing.h"
#include "programs/proxy/core/user_file.h"

namespace banyan::proxy {

// What all workers share, unchanged while they run.
struct Common {
  Env& env;
  std::vector<std::unique_ptr<class Worker>> workers;
  std::string run_id;
  Instant started{};
  Operation operation = {};
  std::unique_ptr<Meters> meters = {};
  std::unique_ptr<UserFile> user_file = {};  // null: the servers know the users
  SharedUsers users = {};                    // as the file had them at the start
};

class Worker {
 public:
  using SharedSettings = std::shared_ptr<const Settings>;

  Worker(Common& common, const SharedSettings& settings, Loop& loop, std::uint64_t seed);
  ~Worker();
  Worker(const Worker&) = delete;
  Worker& operator=(const Worker&) = delete;

  void start();
  void accept(std::size_t pool, std::unique_ptr<Stream> stream, std::uint64_t id);
  // Its pools are those of `settings` from now on.
  void change(const SharedSettings& settings, const Reload& plan);
  void add_counters(Counters& sum) const;

  // ---- To and from another process (handover.cc).
  struct Leaving {
    std::function<void(std::string state, std::unique_ptr<Stream> stream)> client;
    std::function<void()> end;  // there are no more
  };
  void hand_over(const Leaving& leaving);
  void end_hand_over();
  void resume(std::size_t pool, std::unique_ptr<Stream> stream, std::uint64_t id, Bytes state);

  // ---- For its sessions.
  Loop& loop() { return loop_; }
  const Common& common() const { return common_; }
  std::span<char> read_buffer() { return read_buffer_; }
  std::vector<Bytes>& words() { return words_; }
  PendingReplies& pending() { return pending_; }
  const SharedUsers& users() const { return users_; }  // null: without a file
  void change_users(SharedUsers users, std::uint64_t by);
  bool is_guarded() const { return common_.operation.has_limits() || users_ != nullptr; }
  std::unique_ptr<Guard> make_guard() const {
    return std::make_unique<Guard>(*common_.meters, common_.operation, common_.user_file.get());
  }
  HotKeys& hot_keys() { return hot_keys_; }
  Timing* timing() { return timing_.get(); }  // null: off
  void schedule(Session& session) {
    if (!std::exchange(session.is_scheduled, true)) scheduled_.push_back(&session);
  }
  void expect_to_send(Session& session) {
    if (!std::exchange(session.has_replies, true)) sending_.push_back(&session);
  }
  // Buffers of sessions that have just sent all, for others.
  std::string take_buffer();
  void give_back_buffer(std::string buffer);
  const Scripts& scripts() const { return scripts_; }
  // Tells the other workers, too.
  void remember_script(Bytes text);
  void forget_scripts();
  void retire(Session& session) { retired_.push_back(&session); }

  // Asks every worker on its own thread, and tells the answers on this one.
  using Ask = std::function<std::string(Worker&)>;
  using OnAnswers = std::function<void(std::span<const std::string>)>;
  void ask_all(const Ask& ask, OnAnswers on_answers);
  const std::vector<std::unique_ptr<Session>>& sessions() const { return sessions_; }
  const std::vector<std::unique_ptr<Backends>>& pools() const { return pools_; }

 private:
  bool end_turn();
  void tidy_up();
  void change(Backends& backends, std::shared_ptr<const Pool> pool, bool keeps_servers);

  Common& common_;
  Loop& loop_;
  bool keeps_clients_ = false;  // though another process serves
  Rng rng_;
  std::vector<std::unique_ptr<Backends>> pools_;
  std::vector<std::unique_ptr<Backends>> ended_pools_;  // whose sessions are about to leave
  PendingReplies pending_;
  HotKeys hot_keys_;
  std::unique_ptr<Timing> timing_;
  SharedUsers users_;
  Scripts scripts_;
  std::vector<std::unique_ptr<Session>> sessions_;
  std::vector<Session*> scheduled_, sending_, going_on_, retired_;
  std::vector<std::string> buffers_;
  std::vector<Bytes> words_;
  std::array<char, 64 * 1024> read_buffer_;
};

}  // namespace banyan::proxy
