#include "library/receiver.h"

#include <fmt/core.h>

#include <utility>

#include "client/subscriptions.h"

namespace banyan::library {
namespace {

constexpr std::size_t kMessagesMax = 100'000;
constexpr Duration kSettlingCheck = 20ms;

// Returns the error of a Subscriber if a retry would get the same error.
std::optional<v1::Error> find_lasting_refusal(const std::string& text) {
  if (text.contains("ERR max number of clients")) return std::nullopt;
  if (text.starts_with("NOPERM ")) return std::nullopt;  // it was reported with its channel
  for (const Bytes code : {"ERR ", "WRONGPASS ", "NOAUTH ", "NOPERM ", "NOPROTO ", "DENIED "}) {
    // A login error begins with the name of the failed command, not with the code.
    if (text.contains(code))
      return v1::Error(text.starts_with(code) ? v1::Code::server : v1::Code::refused, text, false);
  }
  return std::nullopt;
}

}  // namespace

Receiver::Receiver(Engine& engine, OnMessage on_message, bool has_gap)
    : engine_(engine), has_gap_(has_gap) {
  if (on_message != nullptr) on_message_ = std::make_shared<OnMessage>(std::move(on_message));
}

Receiver::~Receiver() {
  {
    const std::lock_guard inside(gate_->mutex);  // waits for a handler that runs
    gate_->is_open = false;
  }
  const Engine::Lock lock = engine_.enter();
  subscribers_.clear();
  if (settling_ == TimerId::none) return;
  engine_.loop().cancel(settling_);
  engine_.end_unattended();
}

void Receiver::add(Way way, const std::string& channel) {
  const Engine::Lock lock = engine_.enter();
  for (const client::Place place : client::find_channel_places(engine_.router(), way, channel))
    subscriber_at(place).add(way, channel, has_gap_);
  if (settling_ != TimerId::none) return;
  has_reported_ = false;
  settling_ = engine_.loop().call_after(kSettlingCheck, [this] { check_settling(); });
  engine_.begin_unattended();
}

void Receiver::remove(Way way, const std::string& channel) {
  const Engine::Lock lock = engine_.enter();
  for (const auto& [place, subscriber] : subscribers_) subscriber->remove(way, channel);
}

client::Subscriber& Receiver::subscriber_at(client::Place place) {
  std::unique_ptr<client::Subscriber>& subscriber = subscribers_[place];
  if (subscriber != nullptr) return *subscriber;
  subscriber = client::make_subscriber(engine_.loop(), engine_.router(), place,
                                       [this](const client::Message& message) {
                                         deliver({static_cast<v1::Message::Kind>(message.kind),
                                                  message.channel, message.text, message.pattern});
                                       });
  subscriber->set_on_refused([this](const auto& channel, const std::string& error) {
    report(
        {v1::Code::server, fmt::format("{} (subscribing to '{}')", error, channel.second), false});
  });
  return *subscriber;
}

void Receiver::check_settling() {
  bool is_settled = true;
  for (const auto& [place, subscriber] : subscribers_) {
    if (subscriber->is_complete()) continue;
    is_settled = false;
    const std::optional<v1::Error> refusal = find_lasting_refusal(subscriber->error());
    if (refusal && !std::exchange(has_reported_, true)) report(*refusal);
  }
  if (!is_settled) {
    settling_ = engine_.loop().call_after(kSettlingCheck, [this] { check_settling(); });
    return;
  }
  settling_ = TimerId::none;
  engine_.end_unattended();
  if (std::exchange(has_gap_, false)) deliver({v1::Message::Kind::gap, {}, {}, {}});
}

// The handler is kept alive only while it runs, since it may end the subscription.
template <class Handler, class Event>
void Receiver::call_back(const Handler& handler, Event event) {
  engine_.call_back([gate = gate_, weak = std::weak_ptr(handler), event = std::move(event)] {
    const std::lock_guard inside(gate->mutex);
    if (!gate->is_open) return;
    if (const Handler kept = weak.lock()) (*kept)(event);
  });
}

void Receiver::deliver(v1::Message message) {
  if (on_message_ != nullptr) return call_back(on_message_, std::move(message));
  if (messages_.size() >= kMessagesMax) {
    messages_.clear();  // the application is not reading them
    message = {v1::Message::Kind::gap, {}, {}, {}};
  }
  messages_.push_back(std::move(message));
  wake_reader();
}

void Receiver::report(const v1::Error& error) {
  if (on_error_ != nullptr) return call_back(on_error_, error);
  errors_.push_back(error);
  wake_reader();
}

void Receiver::wake_reader() {
  if (waiter_ != nullptr) engine_.finish(*std::exchange(waiter_, nullptr));
}

void Receiver::set_on_error(OnError on_error) {
  std::shared_ptr<const OnError> handler;  // the old one is destroyed outside the lock
  if (on_error != nullptr) handler = std::make_shared<OnError>(std::move(on_error));
  const Engine::Lock lock = engine_.enter();
  on_error_.swap(handler);
  for (const v1::Error& error : std::exchange(errors_, {})) report(error);
}

bool Receiver::next(Duration wait, v1::Message& message) {
  Engine::Lock lock = engine_.enter();
  if (messages_.empty() && errors_.empty() && wait > 0us) {
    Waiter waiter;
    waiter_ = &waiter;
    const TimerId limit = engine_.loop().call_after(wait, [this] { wake_reader(); });
    engine_.await(waiter, lock);
    if (!lock.owns_lock()) lock = engine_.enter();
    engine_.loop().cancel(limit);
  }
  if (!errors_.empty()) {
    const v1::Error error = errors_.front();
    errors_.pop_front();
    v1::detail::raise(error);
  }
  if (messages_.empty()) return false;
  message = std::move(messages_.front());
  messages_.pop_front();
  return true;
}

}  // namespace banyan::library
