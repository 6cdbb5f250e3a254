// PubSub: the subscriptions of all clients of a node, and messages on their way to the workers of
// subscribers.
//
// Vocabulary   A *topic* is a kind of name: a channel, a pattern of channels, and so on. A
//              worker's *inbox* holds what its clients must still be sent: messages and, for
//              subscribers that waited for keys, their replies, so that each arrives in its place.
//              The *order* is that of messages and of changes of subscriptions. A worker holds it
//              from begin() until its messages are in the log as well.
// Invariants   The messages of a node have one order, for its subscribers and in its log. A client
//              that subscribes gets exactly the messages that are published later.
// Threads      Between begin() and end(), or alone on the node; those that say so: any. Lock
//              partitions before begin(), never after it.
#pragma once

#include <array>
#include <atomic>
#include <memory>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "data/store/lock.h"

namespace banyan::dispatch {

enum class Topic : std::uint8_t {
  channel,
  pattern,
  shard_channel,
  cached_keys,  // of clients that cache keys (CLIENT TRACKING); the name is empty
  key_prefix,   // of those that do so by prefix
  commands,     // MONITOR; the name is empty
};
inline constexpr std::size_t kTopics = 6;
inline constexpr std::array<Topic, kTopics> kAllTopics = {Topic::channel,       Topic::pattern,
                                                          Topic::shard_channel, Topic::cached_keys,
                                                          Topic::key_prefix,    Topic::commands};

struct ChangedKey {
  std::string name;
  std::uint64_t by;       // the client that changed it; 0: the server
  unsigned database = 0;  // only for prefixes
};
struct Message {
  Topic topic;
  std::string channel;
  std::string text;
  std::vector<ChangedKey> keys = {};  // for clients that cache them; none: all keys
};
struct Waiter;
struct Mail {
  std::shared_ptr<const Message> message;
  std::shared_ptr<Waiter> waiter;  // or this, which gets `reply`
  std::string reply;
  std::uint64_t only = 0;  // the message is for this client alone
};
using Inbox = std::vector<Mail>;

class PubSub {
 public:
  explicit PubSub(unsigned workers) : inboxes_(workers) {}

  void begin() { mutex_.lock(); }
  void end() { mutex_.unlock(); }
  // Wakes those that wait in begin(), because a script takes long. Any thread.
  void wake() { mutex_.wake(); }
  // Subscriptions of all clients. Any thread.
  std::size_t count(Topic topic) const {
    return counts_[static_cast<std::size_t>(topic)].load(std::memory_order_relaxed);
  }
  // No client would get a message of this topic.
  bool is_silent(Topic topic) const {
    return count(topic) == 0 && (topic != Topic::channel || count(Topic::pattern) == 0);
  }

  // One more client of `worker` is subscribed, one less.
  void subscribe(unsigned worker, Topic topic, Bytes name);
  void unsubscribe(unsigned worker, Topic topic, Bytes name);

  // Returns how many clients will get the message. Adds to `waking` the workers whose inboxes were
  // empty.
  std::size_t publish(Message message, std::vector<unsigned>& waking);
  // True when the worker's inbox was empty.
  bool put(unsigned worker, Mail mail) {
    Inbox& inbox = inboxes_[worker].mail;
    inbox.push_back(std::move(mail));
    inboxes_[worker].has_mail.store(true, std::memory_order_release);
    return inbox.size() == 1;
  }
  // Any thread. True after every put() that happened before.
  bool has_mail(unsigned worker) const {
    return inboxes_[worker].has_mail.load(std::memory_order_acquire);
  }
  Inbox take(unsigned worker) {
    inboxes_[worker].has_mail.store(false, std::memory_order_relaxed);
    return std::exchange(inboxes_[worker].mail, {});
  }

  std::vector<std::string> active(Topic topic, Bytes pattern) const;  // an empty one matches all
  std::size_t subscriber_count(Topic topic, Bytes name) const;
  std::size_t active_count(Topic topic) const;

 private:
  using Counts = std::vector<std::uint32_t>;  // of subscribers, by worker
  struct Hash {
    using is_transparent = void;
    std::size_t operator()(Bytes text) const { return std::hash<Bytes>()(text); }
  };
  using Names = std::unordered_map<std::string, Counts, Hash, std::equal_to<>>;

  Names& names(Topic topic) { return topics_[static_cast<std::size_t>(topic)]; }
  const Names& names(Topic topic) const { return topics_[static_cast<std::size_t>(topic)]; }

  struct Box {
    Inbox mail;
    std::atomic<bool> has_mail = false;
  };

  std::array<std::atomic<std::size_t>, kTopics> counts_ = {};
  store::PartitionLock mutex_;  // the order; a worker that waits for it still answers BUSY
  std::array<Names, kTopics> topics_;
  std::vector<Box> inboxes_;
};

}  // namespace banyan::dispatch
