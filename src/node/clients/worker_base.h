// WorkerBase: the part of a worker that its connections use.
//
// Threads   The worker's own, unless stated otherwise.
#pragma once

#include <memory>
#include <span>
#include <vector>

#include "base/env.h"
#include "config/settings.h"
#include "dispatch/dispatcher.h"
#include "node/clients/client_census.h"
#include "node/clients/client_total.h"
#include "node/logger.h"

namespace banyan::node {

class Connection;

// The settings a connection obeys. Changed under the exclusive gate.
struct ConnectionLimits {
  resp::Limits requests{.apart_min = 64UL * 1024};
  std::size_t query_buffer_bytes = 1024UL * 1024 * 1024;
  std::uint64_t clients_bytes = 0;  // of all clients together; 0: any
  config::OutputLimit normal_output, pubsub_output;
  std::chrono::seconds idle_timeout{0};
};

struct TrafficCounters {
  dispatch::Counter input_bytes, output_bytes;
  dispatch::Counter reads, writes;  // calls of the kernel that moved something
  dispatch::Counter turns;          // of the event loop
  std::uint64_t input_limit_disconnections = 0, output_limit_disconnections = 0;

  void reset() {
    for (dispatch::Counter* counter : {&input_bytes, &output_bytes, &reads, &writes, &turns})
      counter->reset();
    input_limit_disconnections = output_limit_disconnections = 0;
  }
};

class WorkerBase : public dispatch::Host {
 public:
  // Keeps the worker inside the gate for the length of a callback; nested ones cost nothing.
  class Inside {
   public:
    explicit Inside(WorkerBase& worker) : worker_(worker) {
      if (worker_.depth_++ == 0) worker_.enter();
    }
    ~Inside() {
      if (--worker_.depth_ == 0) worker_.shared_.gate.leave(worker_.number_);
    }
    Inside(const Inside&) = delete;
    Inside& operator=(const Inside&) = delete;

   private:
    WorkerBase& worker_;
  };
  // Runs `fn` alone on the node.
  template <class Fn>
  void alone(const Fn& fn) {
    shared_.gate.enter_alone(number_);
    fn();
    shared_.gate.leave_alone(number_);
  }

  Loop& loop() { return loop_; }
  Files& files() { return files_; }
  unsigned number() const { return number_; }
  dispatch::Dispatcher& dispatcher() { return dispatcher_; }
  const dispatch::Dispatcher& dispatcher() const { return dispatcher_; }
  dispatch::Shared& shared() { return shared_; }
  const ConnectionLimits& limits() const { return limits_; }
  std::span<char> read_buffer() { return read_buffer_; }
  Logger& logger() { return logger_; }

  void on_corrupt_data(const Error& error) override { logger_.warning("{}", error.text()); }

  void close_later(std::uint64_t id) { to_close_.push_back(id); }
  // Sends the connection's output at the end of the turn, once per turn. All replies of a turn are
  // sent together, so the client wakes up once for many of them.
  void flush_later(Connection& connection) { to_flush_.push_back(&connection); }
  // The connection continues after others have had their turn.
  void go_on_later(std::uint64_t id) { to_go_on_.push_back(id); }
  // A client asked to be a replica: the callee must take() the connection's socket.
  virtual void on_replica(Connection& connection) = 0;

  // While a script keeps the node busy, in the middle of another callback; null at other times.
  dispatch::Dispatcher* busy_dispatcher() { return busy_dispatcher_.get(); }

  // Only the main worker can run the client's next command.
  virtual void run_on_main(std::uint64_t id) = 0;

  void count_input(std::size_t bytes) {
    traffic_.input_bytes += bytes;
    ++traffic_.reads;
  }
  void count_output(std::size_t bytes) {
    traffic_.output_bytes += bytes;
    ++traffic_.writes;
  }
  void count_input_limit_disconnection() { ++traffic_.input_limit_disconnections; }
  void count_output_limit_disconnection() { ++traffic_.output_limit_disconnections; }
  TrafficCounters& traffic() { return traffic_; }
  ClientCensus& census() { return census_; }
  ClientTotal& client_total() { return *client_total_; }
  void set_client_total(ClientTotal& total) { client_total_ = &total; }

 protected:
  WorkerBase(Loop& loop, Files& files, unsigned number, dispatch::Shared& shared, Logger& logger,
             const ConnectionLimits& limits, std::uint64_t seed)
      : loop_(loop),
        files_(files),
        number_(number),
        shared_(shared),
        logger_(logger),
        limits_(limits),
        dispatcher_(shared, *this, number, seed),
        read_buffer_(kReadBufferBytes) {}
  ~WorkerBase() = default;

  void enter() {
    shared_.gate.enter(number_);
    dispatcher_.set_time(loop_.unix_ms(), loop_.now());
  }

  static constexpr std::size_t kReadBufferBytes = 64 * 1024;

  Loop& loop_;
  Files& files_;
  unsigned number_;
  dispatch::Shared& shared_;
  Logger& logger_;
  const ConnectionLimits& limits_;
  dispatch::Dispatcher dispatcher_;
  std::vector<char> read_buffer_;
  std::vector<std::uint64_t> to_close_;
  std::vector<Connection*> to_flush_;
  std::vector<std::uint64_t> to_go_on_;
  TrafficCounters traffic_;
  ClientCensus census_;
  ClientTotal* client_total_ = nullptr;
  unsigned depth_ = 0;
  bool led_ = false;  // when what still waits to be sent was written
  // Answers clients while a script keeps the node busy; null at other times.
  std::unique_ptr<dispatch::Dispatcher> busy_dispatcher_;
};

}  // namespace banyan::node
