// Receiver: the connections of one Subscription in one process, and the messages and errors that
// wait to be read.
//
// Vocabulary    The Receiver is *settling* from add() until the servers have replied for every
//               channel.
// How it works  Channels of a ring, and sharded channels of a cluster, are subscribed where a key
//               of the same name would be. Other channels of a cluster are subscribed on any node.
//               In a ring, patterns and keyspace events are subscribed on all servers. Once the
//               Receiver has settled, messages wait in the kernel while no thread calls next() or
//               the client.
// Threads       One thread at a time may call next(). The handlers run on the library's thread.
// Failure       A forbidden channel is reported and dropped. Any other refusal during settling,
//               such as a refused login, is reported once, and the attempts continue.
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <mutex>

#include "client/subscriber.h"
#include "library/engine.h"

namespace banyan::library {

class Receiver {
 public:
  using Way = client::Subscriber::Way;
  using OnMessage = std::function<void(const v1::Message&)>;
  using OnError = std::function<void(const v1::Error&)>;

  // Without `on_message`, messages wait for next(). With `has_gap`, it reports a gap when it has
  // settled.
  Receiver(Engine& engine, OnMessage on_message, bool has_gap);
  ~Receiver();
  Receiver(const Receiver&) = delete;
  Receiver& operator=(const Receiver&) = delete;

  bool is_inherited() const { return engine_.is_inherited(); }
  void add(Way way, const std::string& channel);
  void remove(Way way, const std::string& channel);
  // Throws the oldest error that no handler has taken.
  bool next(Duration wait, v1::Message& message);
  void set_on_error(OnError on_error);

 private:
  struct Gate {  // lives for as long as calls of the handlers are queued
    std::recursive_mutex mutex;
    bool is_open = true;  // false once the Receiver has been destroyed
  };

  client::Subscriber& subscriber_at(client::Place place);
  void check_settling();
  void deliver(v1::Message message);
  void report(const v1::Error& error);
  template <class Handler, class Event>
  void call_back(const Handler& handler, Event event);
  void wake_reader();

  Engine& engine_;
  const std::shared_ptr<Gate> gate_ = std::make_shared<Gate>();
  std::shared_ptr<const OnMessage> on_message_;
  std::shared_ptr<const OnError> on_error_;
  std::map<client::Place, std::unique_ptr<client::Subscriber>> subscribers_;
  std::deque<v1::Message> messages_;
  std::deque<v1::Error> errors_;
  Waiter* waiter_ = nullptr;
  TimerId settling_ = TimerId::none;
  bool has_gap_;
  bool has_reported_ = false;  // a refusal has been reported since settling began
};

}  // namespace banyan::library
