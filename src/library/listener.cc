#include "library/listener.h"

#include <utility>

#include "client/subscriptions.h"

namespace banyan::v1::detail {
namespace {

constexpr std::size_t kMessagesMax = 100'000;

}  // namespace

Listener::~Listener() {
  if (callback_ != nullptr) {
    const std::lock_guard inside(callback_->mutex);  // waits for one that runs
    callback_->to = nullptr;
  }
  if (engine_ == nullptr) return;
  const library::Engine::Lock lock = engine_->enter();
  subscribers_.clear();
}

void Listener::deliver(std::function<void(const Message&)> to) {
  callback_ = std::make_shared<Callback>();
  callback_->to = std::move(to);
  engine_ = &core_->listening_engine();
}

void Listener::add(Channels kind, const Words& channels) {
  if (engine_ == nullptr) engine_ = &core_->engine();
  const auto way = static_cast<Way>(kind);
  const library::Engine::Lock lock = engine_->enter();
  for (std::size_t i = 0; i < channels.size(); ++i) {
    const std::string channel(channels.data()[i].text());
    for (const client::Place place : client::find_channel_places(engine_->router(), way, channel)) {
      std::unique_ptr<client::Subscriber>& subscriber = subscribers_[place];
      if (subscriber == nullptr)
        subscriber = client::make_subscriber(
            engine_->loop(), engine_->router(), place,
            [this](const client::Message& message) { on_message(message); });
      subscriber->add(way, channel);
    }
  }
}

void Listener::remove(Channels kind, const Words& channels) {
  if (engine_ == nullptr) return;
  const auto way = static_cast<Way>(kind);
  const library::Engine::Lock lock = engine_->enter();
  for (std::size_t i = 0; i < channels.size(); ++i) {
    const std::string channel(channels.data()[i].text());
    for (const auto& [place, subscriber] : subscribers_) subscriber->remove(way, channel);
  }
}

void Listener::on_message(const client::Message& message) {
  Message told{static_cast<Message::Kind>(message.kind), message.channel, message.text,
               message.pattern};
  if (callback_ != nullptr)
    return engine_->call_back([callback = callback_, told = std::move(told)] {
      const std::lock_guard inside(callback->mutex);
      const auto to = callback->to;  // it may end the subscription
      if (to != nullptr) to(told);
    });
  if (messages_.size() >= kMessagesMax) {
    messages_.clear();  // nobody reads them
    told = {Message::Kind::gap, {}, {}, {}};
  }
  messages_.push_back(std::move(told));
  if (waiter_ != nullptr) engine_->finish(*std::exchange(waiter_, nullptr));
}

bool Listener::next(Duration wait, Message& message) {
  if (engine_ == nullptr) return false;
  library::Engine::Lock lock = engine_->enter();
  if (messages_.empty() && wait.count() > 0) {
    library::Waiter waiter;
    waiter_ = &waiter;
    const TimerId limit = engine_->loop().call_after(wait, [this] {
      if (waiter_ != nullptr) engine_->finish(*std::exchange(waiter_, nullptr));
    });
    engine_->await(waiter, lock);
    if (!lock.owns_lock()) lock = engine_->enter();
    engine_->loop().cancel(limit);
  }
  if (messages_.empty()) return false;
  message = std::move(messages_.front());
  messages_.pop_front();
  return true;
}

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

}  // namespace banyan::v1::detail
