#include "programs/proxy/core/client.h"

#include <utility>

#include "base/check.h"

namespace banyan::proxy {

Client::Client(WorkerContext& worker, Backends& pool, Session& session,
               std::unique_ptr<Stream> stream, std::uint64_t id)
    : connection_(worker, session, std::move(stream), id),
      login_(pool, connection_),
      replies_(connection_, input_, login_),
      tracking_(replies_, login_) {
  ++pool.counters.usage.clients;
}

Client::~Client() { close(); }

Subscriptions& Client::subscriptions() {
  if (subscriptions_ == nullptr)
    subscriptions_ = std::make_unique<Subscriptions>(connection_, login_, replies_);
  return *subscriptions_;
}

const std::set<Channels::Channel>& Client::channels() const {
  static const std::set<Channels::Channel> none;
  return subscriptions_ == nullptr ? none : subscriptions_->channels();
}

void Client::unsubscribe_all() {
  if (is_subscriber()) subscriptions_->clear();
}

void Client::enter(const Access& access) {
  const Access& current = login_.access();
  if (transaction_.is_watching()) {
    if (access == current) return;
    transaction_.lose_watch(login_.router());
  }
  const bool keeps_channels = access.user == current.user && access.password == current.password &&
                              access.pin == current.pin;
  const std::set<Channels::Channel> left =
      keeps_channels ? std::set<Channels::Channel>() : leave_servers();
  login_.switch_to(access, tracking_);
  for (const Channels::Channel& channel : left) subscriptions().add(channel);
}

std::set<Channels::Channel> Client::leave_servers() {
  std::set<Channels::Channel> left = channels();
  unsubscribe_all();
  return left;
}

void Client::join_servers(const std::set<Channels::Channel>& channels) {
  CHECK(!is_subscriber());
  if (!connection_.is_open()) return;
  login_.follow_default_database();
  for (const Channels::Channel& channel : channels) subscriptions().add(channel);
  follow_pool();
}

void Client::follow_pool() {
  if (connection_.is_open() && login_.backend().is_replaced && replies_.is_empty() &&
      !transaction_.is_in_multi() && !transaction_.is_watching())
    enter(login_.access());
}

void Client::dismiss() {
  if (!connection_.is_open()) return;
  if (login_.access().is_tracking()) tracking_.on_forgotten();
  connection_.end_later();
}

void Client::close() {
  if (!connection_.is_open()) return;
  worker().common().meters->on_client_gone();
  unsubscribe_all();
  // A WATCH that is under way closes the watch itself when it finds that the client has gone.
  if (!transaction_.is_watch_unconfirmed()) transaction_.close_watch(login_.router());
  connection_.close();
  replies_.abandon();
  wait.reset();
}

std::size_t Client::held_bytes() {
  return input_.held().size() + connection_.held_bytes() + replies_.held_bytes() +
         (wait != nullptr ? wait->held_bytes : 0) + fieldsets.memory_bytes() +
         (transaction_.is_in_multi() ? transaction_.queued().bytes() : 0) +
         (subscriptions_ != nullptr ? subscriptions_->held_bytes() : 0);
}

std::unique_ptr<Stream> Client::leave() {
  CHECK(replies_.is_empty() && transaction_.is_idle());
  unsubscribe_all();
  return connection_.detach();
}

}  // namespace banyan::proxy
