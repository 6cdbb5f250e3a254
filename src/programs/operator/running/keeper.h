// Keeper: runs the passes of one resource, until it is gone. Each keeper has its own threads and
// trusts only its own certificate authorities, so one resource can neither hold up another nor
// pose as its servers.
//
// Threads   Any may call it. One thread runs the passes, and a second one their connections.
// Failure   See run_pass().
#pragma once

#include <atomic>
#include <condition_variable>
#include <semaphore>
#include <thread>

#include "net/kernel_env.h"
#include "programs/operator/pass.h"
#include "programs/operator/running/connection.h"

namespace banyan::kubernetes {

void print_line(Bytes about, Bytes line);

// What the keepers share.
struct Office {
  net::KernelEnv& env;
  ApiConnection& connection;
  Defaults defaults;
  Answers::IsWatched is_watched;
  std::function<bool()> leads;  // otherwise, nothing is sent to the API server or to a member
  std::atomic<std::uint64_t> passes = 0;
  // With the watches, more requests at a time would exceed the connections that stay open.
  std::counting_semaphore<> requests{8};
};

class Keeper {
 public:
  Keeper(Office& office, const std::string& space, std::string name);
  ~Keeper();  // waits until has_ended()

  bool has_ended() const { return has_ended_; }
  bool is_ready() const { return is_ready_; }
  // Makes the next pass begin soon if the last one has read what has changed.
  void on_change(const Answers::Subject& subject);

 private:
  void run_passes();
  Result<HttpResponse> send(HttpRequest request);
  Result<> trust(const std::string& authorities);

  Office& office_;
  const std::string about_, name_;
  Answers answers_;
  const Api api_;
  net::Tls tls_;
  std::string trusted_;
  net::EpollLoop loop_;
  std::mutex mutex_;
  std::condition_variable changed_;
  bool has_changed_ = false;
  std::atomic<bool> has_ended_ = false, is_ready_ = false;
  std::jthread loop_thread_, pass_thread_;
};

}  // namespace banyan::kubernetes
