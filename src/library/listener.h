// Listener: the channels of one Subscription, and the messages that wait to be read.
//
// How it works  Channels of a ring, and sharded ones of a cluster, live where a key of their name
//               would; other channels of a cluster on any node, patterns and events of keys on all
//               servers of a ring. While no thread calls next() or the client, messages wait in the
//               kernel.
// Threads       next(): one at a time. The callback runs on the thread of the library.
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <mutex>

#include "client/subscriber.h"
#include "library/core.h"

namespace banyan::v1::detail {

class Listener {
 public:
  explicit Listener(std::shared_ptr<Core> core) : core_(std::move(core)) {}
  ~Listener();
  Listener(const Listener&) = delete;
  Listener& operator=(const Listener&) = delete;

  void add(Channels kind, const Words& channels);
  void remove(Channels kind, const Words& channels);
  bool next(Duration wait, Message& message);
  void deliver(std::function<void(const Message&)> to);  // before the first add()

 private:
  using Way = client::Subscriber::Way;
  struct Callback {  // lives as long as messages are on their way to it
    std::recursive_mutex mutex;
    std::function<void(const Message&)> to;  // null: the Listener has gone
  };

  void on_message(const client::Message& message);

  const std::shared_ptr<Core> core_;
  library::Engine* engine_ = nullptr;  // null until the first add()
  std::shared_ptr<Callback> callback_;
  std::map<client::Place, std::unique_ptr<client::Subscriber>> subscribers_;
  std::deque<Message> messages_;
  library::Waiter* waiter_ = nullptr;
};

}  // namespace banyan::v1::detail
