#include "dispatch/message_delivery.h"

#include "dispatch/client_state.h"
#include "dispatch/guarded_commands.h"

namespace banyan::dispatch {

using commands::CommandSpec;
using commands::Flag;
using commands::has;
using commands::Session;

MessageDelivery::MessageDelivery(Shared& shared, Host& host, commands::Context& context,
                                 unsigned worker)
    : shared_(shared), host_(host), context_(context), worker_(worker) {}

void MessageDelivery::take_order() {
  if (std::exchange(has_order_, true)) return;
  shared_.pubsub.begin();
  context_.aftermath = true;
}

void MessageDelivery::leave_order() {
  if (std::exchange(has_order_, false)) shared_.pubsub.end();
}

const PubSub& MessageDelivery::pubsub() {
  take_order();
  return shared_.pubsub;
}

// Without subscribers, here or at replicas, it needs no place in the order.
std::size_t MessageDelivery::publish(Message message) {
  if (shared_.pubsub.is_silent(message.topic) && !context_.effects.wanted()) return 0;
  take_order();
  std::vector<unsigned> waking;
  const std::size_t receivers = shared_.pubsub.publish(std::move(message), waking);
  home_->has_mail_ |= receivers > 0;
  for (const unsigned worker : waking) {
    MessageDelivery& other = *shared_.deliveries[worker];
    if (&other != home_) post(other, [&other] { other.receive(); });
  }
  return receivers;
}

void MessageDelivery::put(unsigned worker, Mail mail) {
  take_order();
  MessageDelivery& owner = *shared_.deliveries[worker];
  const bool wakes = shared_.pubsub.put(worker, std::move(mail));
  if (&owner == home_) {
    owner.has_mail_ = true;
  } else if (wakes) {
    post(owner, [&owner] { owner.receive(); });
  }
}

// Deliver the messages published so far first: they are not for the new subscription.
bool MessageDelivery::subscribe(Session& session, Topic topic, Bytes name) {
  Subscriptions& own = state_of(session).subscriptions;
  if (own.of(topic).contains(name)) return false;
  take_order();
  deliver();
  if (topic == Topic::cached_keys) {
    shared_.interest.count().raise();
    shared_.tracking.join(session.id);
  }
  shared_.pubsub.subscribe(home_->worker_, topic, name);
  return home_->subscribers_.add(own, session.id, topic, name);
}

bool MessageDelivery::unsubscribe(Session& session, Topic topic, Bytes name) {
  ClientState* state = find_state(session);
  if (state == nullptr || !state->subscriptions.of(topic).contains(name)) return false;
  take_order();
  deliver();
  if (topic == Topic::cached_keys) {
    shared_.interest.count().lower();
    shared_.tracking.leave(session.id);
  }
  shared_.pubsub.unsubscribe(home_->worker_, topic, name);
  return home_->subscribers_.remove(state->subscriptions, topic, name);
}

void MessageDelivery::unsubscribe_all(Session& session, std::span<const Topic> topics) {
  const ClientState* state = find_state(session);
  if (state == nullptr) return;
  for (const Topic topic : topics)
    while (!state->subscriptions.of(topic).empty())
      (void)unsubscribe(session, topic, std::string(state->subscriptions.of(topic).begin()->first));
}

void MessageDelivery::leave_channels_elsewhere() {
  for (const auto& [channel, id] : subscribers_.elsewhere(shared_.routes)) {
    const Host::Client client = host_.find_client(id);
    if (client.session == nullptr) continue;
    (void)unsubscribe(*client.session, Topic::shard_channel, channel);
    resp::ReplyWriter reply(*client.output, client.session->protocol);
    reply.push(3);
    reply.bulk("sunsubscribe");
    reply.bulk(channel);
    const Subscriptions& left = state_of(*client.session).subscriptions;
    reply.integer(static_cast<std::int64_t>(left.count_beside(Topic::shard_channel)));
    host_.send_later(id);
  }
  leave_order();
  send_out();
}

void MessageDelivery::reply(const std::shared_ptr<Waiter>& waiter, std::string text) {
  MessageDelivery& owner = *shared_.deliveries[waiter->worker];
  if (waiter->hears) {
    put(waiter->worker,
        {.message = nullptr, .waiter = waiter, .reply = std::move(text), .only = 0});
  } else if (&owner == this && waiter->guard == nullptr) {  // a guard posts to the main worker
    answer(*waiter, text);
  } else {
    post(owner, [&owner, waiter, text = std::move(text)] { owner.answer(*waiter, text); });
  }
}

// On the thread of the client's worker.
void MessageDelivery::answer(Waiter& waiter, Bytes text) {
  CHECK(waiter.worker == worker_ && !waiter.waiting);
  const Host::Client client = host_.find_client(waiter.session.id);
  ClientState* state = client.session == nullptr ? nullptr : find_state(*client.session);
  if (state == nullptr || state->waiter.get() != &waiter) return;
  const std::shared_ptr<Waiter> kept = std::move(state->waiter);
  host_.host_loop().cancel(waiter.timer);
  const std::int64_t written = waiter.session.last_write_offset;
  if (written != 0) client.session->last_write_offset = written;
  // A timeout or a refusal confirms nothing.
  if (written == 0 || waiter.closes) state->guarded.reset();
  client.session->close_after_reply |= waiter.closes;
  client.session->shows_data = true;
  if (pass_reply(*client.session, waiter.silent ? Bytes() : text, *client.output))
    host_.resume_later(waiter.session.id);
}

// Outside of commands.
void MessageDelivery::receive() {
  deliver();
  send_out();
}

void MessageDelivery::deliver() {
  home_->has_mail_ = false;
  if (!shared_.pubsub.has_mail(home_->worker_)) return;
  if (!has_order_) shared_.pubsub.begin();
  const Inbox inbox = shared_.pubsub.take(home_->worker_);
  if (!has_order_) shared_.pubsub.end();
  for (const Mail& mail : inbox) {
    if (mail.waiter != nullptr && home_ != this) {
      post(*home_, [home = home_, mail] { home->answer(*mail.waiter, mail.reply); });
    } else if (mail.waiter != nullptr) {
      answer(*mail.waiter, mail.reply);
    } else if (mail.message->topic == Topic::cached_keys ||
               mail.message->topic == Topic::key_prefix) {
      tell_caches(mail);
    } else {
      home_->subscribers_.deliver(*mail.message, home_->host_, running_);
    }
  }
}

void MessageDelivery::begin_command(const Session& session, const CommandSpec& spec) {
  const ClientState* state = find_state(session);
  if (state != nullptr) {
    const bool runs_queue = has(spec.flags, Flag::runs_queue), hears = state->subscriptions.hears();
    const Flag flags = runs_queue ? state->transaction.any : spec.flags;
    // The messages of a transaction are one block. An effect of a subscriber's command, key events
    // included, comes after all messages that this client gets now.
    const Flag publishing = hears ? Flag::pubsub | Flag::write : Flag::pubsub;
    if (((runs_queue || hears) && has(flags, publishing)) ||
        has(spec.flags, Flag::changes_subscriptions))
      take_order();
    if (hears) deliver();
  }
  running_.client = session.id;
}

void MessageDelivery::end_command(Session& session, resp::Output& output) {
  running_.client = 0;
  if (running_.behind.empty()) return;
  ClientState* state = find_state(session);
  if (state != nullptr && state->parted.missing > 0) {  // the reply is still to come
    state->parted.messages = running_.behind.text();
  } else {
    output.append(running_.behind.text());
  }
  running_.behind.release();
}

void MessageDelivery::bring_messages(const Session& session) {
  const ClientState* state = find_state(session);
  if (state != nullptr && state->subscriptions.hears()) deliver();
}

void MessageDelivery::send_out() {
  for (auto& [to, task] : std::exchange(outbox_, {})) to->host_.post_inside(std::move(task));
  if (home_->has_mail_) deliver();
}

}  // namespace banyan::dispatch
