// Listener: records what a Subscription has subscribed to. Its Receiver does the work, and is
// replaced when a forked process first uses the Subscription.
#include <set>
#include <utility>

#include "library/core.h"
#include "library/receiver.h"

namespace banyan::v1::detail {

using library::Receiver;

class Listener {
 public:
  explicit Listener(std::shared_ptr<Core> core) : core_(std::move(core)) {}
  ~Listener() { abandon_if_inherited(); }
  Listener(const Listener&) = delete;
  Listener& operator=(const Listener&) = delete;

  void add(Channels kind, const Words& channels) { change(kind, channels, true); }
  void remove(Channels kind, const Words& channels) { change(kind, channels, false); }
  bool next(Duration wait, Message& message) { return receiver().next(bounded(wait), message); }
  // This may be called only before the first add().
  void deliver(Receiver::OnMessage to) { on_message_ = std::move(to); }
  void deliver_errors(Receiver::OnError to) {
    on_error_ = std::move(to);
    receiver().set_on_error(on_error_);
  }

 private:
  void change(Channels kind, const Words& channels, bool adds) {
    const auto way = static_cast<Receiver::Way>(kind);
    Receiver& current = receiver();
    const std::lock_guard lock(mutex_);
    for (std::size_t i = 0; i < channels.size(); ++i) {
      const std::string name(channels.data()[i].text());
      if (adds) {
        channels_.emplace(way, name);
        current.add(way, name);
      } else {
        channels_.erase({way, name});
        current.remove(way, name);
      }
    }
  }

  // The parent's Receiver is leaked: its sockets are closed, and its locks may be held for ever.
  void abandon_if_inherited() {
    if (receiver_ != nullptr && receiver_->is_inherited()) std::ignore = receiver_.release();
  }

  Receiver& receiver() {
    abandon_if_inherited();
    if (receiver_ != nullptr) return *receiver_;
    library::Engine& engine = on_message_ != nullptr ? core_->listening_engine() : core_->engine();
    receiver_ = std::make_unique<Receiver>(engine, on_message_, !channels_.empty());
    receiver_->set_on_error(on_error_);
    for (const auto& [way, name] : channels_) receiver_->add(way, name);
    return *receiver_;
  }

  const std::shared_ptr<Core> core_;
  Receiver::OnMessage on_message_;
  Receiver::OnError on_error_;
  // Protects `channels_`, which both a handler and the owner may change.
  std::mutex mutex_;
  std::set<std::pair<Receiver::Way, std::string>> channels_;
  std::unique_ptr<Receiver> receiver_;
};

std::shared_ptr<Listener> listen(const std::shared_ptr<Core>& core) {
  return std::make_shared<Listener>(core);
}
void add(Listener& listener, Channels kind, const Words& channels) { listener.add(kind, channels); }
void remove(Listener& listener, Channels kind, const Words& channels) {
  listener.remove(kind, channels);
}
bool next(Listener& listener, Duration wait, Message& message) {
  return listener.next(wait, message);
}
void deliver(Listener& listener, std::function<void(const Message&)> to) {
  listener.deliver(std::move(to));
}
void deliver_errors(Listener& listener, std::function<void(const Error&)> to) {
  listener.deliver_errors(std::move(to));
}

}  // namespace banyan::v1::detail
