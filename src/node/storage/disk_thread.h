// DiskThread: a thread for the slow calls of one kind of file, so that a disk that hangs does not
// hold up the other background work.
//
// Threads   The main worker's. In a world without threads, the work runs as other background work.
#pragma once

#include <string>

#include "node/node.h"

namespace banyan::node {

class DiskThread {
 public:
  explicit DiskThread(Node& node) : node_(node) {}

  // Further calls have no effect.
  void start(const std::string& name) {
    if (loop_ == nullptr && node_.env().has_threads()) loop_ = &node_.env().start_worker(name);
  }
  Loop* loop() const { return loop_; }  // null without a thread

  // Runs `work` on the thread, and then `done` on the main loop.
  void offload(Task work, Task done) {
    Loop& main = node_.env().main_loop();
    if (loop_ == nullptr) return main.offload(std::move(work), std::move(done));
    loop_->post([&main, work = std::move(work), done = std::move(done)]() mutable {
      work();
      main.post(std::move(done));
    });
  }

 private:
  Node& node_;
  Loop* loop_ = nullptr;
};

}  // namespace banyan::node
