// How messages about changed keys reach the clients of a worker that cache them.
#include "dispatch/client_state.h"
#include "dispatch/message_delivery.h"

namespace banyan::dispatch {

// Nothing may come into the middle of the reply of the running command.
resp::Output& MessageDelivery::output_of(std::uint64_t id, const Host::Client& client) {
  home_->host_.send_later(id);
  return id == running_.client ? running_.behind : *client.output;
}

void MessageDelivery::tell_caches(const Mail& mail) {
  if (mail.only != 0) return tell_cache(mail.only, *mail.message);
  for (const std::uint64_t id :
       home_->subscribers_.clients_of(mail.message->topic, mail.message->channel))
    tell_cache(id, *mail.message);
}

void MessageDelivery::tell_cache(std::uint64_t id, const Message& message) {
  const Host::Client client = home_->host_.find_client(id);
  const ClientState* state = client.session == nullptr ? nullptr : find_state(*client.session);
  if (state == nullptr || !state->tracking.is_on()) return;
  const Tracking& tracking = state->tracking;
  // What it read before it changed to prefixes does not count any more.
  const bool is_about_reads = message.topic == Topic::cached_keys && !message.keys.empty();
  if (is_about_reads && tracking.mode == Tracking::Mode::prefixes) return;
  Redirected told{.receiver = tracking.receiver != 0 ? tracking.receiver : id,
                  .reader = id,
                  .reader_worker = home_->worker_,
                  .is_all = message.keys.empty(),
                  .keys = {}};
  // The name of a key may be a secret, unless the client has read that key.
  const auto may_know = [&](const ChangedKey& key) {
    return is_about_reads || client.session->user == nullptr ||
           users::user_of(*client.session).rights().may_read(key.name, key.database);
  };
  for (const ChangedKey& key : message.keys) {
    if (!told.keys.empty() && told.keys.back() == key.name) continue;  // in another database too
    if ((!tracking.skips_own || key.by != id) && may_know(key)) told.keys.push_back(key.name);
  }
  if (told.keys.empty() && !told.is_all) return;
  if (tracking.receiver != 0) {
    MessageDelivery& owner = *shared_.deliveries[tracking.receiver_worker];
    if (&owner == home_) return tell_receiver(told);
    context_.aftermath = true;
    return post(owner, [&owner, told = std::move(told)] {
      owner.tell_receiver(told);
      owner.send_out();
    });
  }
  if (client.session->protocol != resp::Protocol::resp2) tell_receiver(told);  // RESP2: no pushes
}

void MessageDelivery::tell_receiver(const Redirected& message) {
  const Host::Client client = home_->host_.find_client(message.receiver);
  if (client.session == nullptr) {
    MessageDelivery& owner = *shared_.deliveries[message.reader_worker];
    if (&owner == home_) return note_lost_receiver(message.reader);
    return post(owner, [&owner, id = message.reader] { owner.note_lost_receiver(id); });
  }
  const ClientState* state = find_state(*client.session);
  const bool has_pushes = client.session->protocol != resp::Protocol::resp2;
  if (!has_pushes && (state == nullptr || !state->subscriptions.any())) return;
  resp::ReplyWriter reply(output_of(message.receiver, client), client.session->protocol);
  reply.push(has_pushes ? 2 : 3);
  reply.bulk(has_pushes ? "invalidate" : "message");
  if (!has_pushes) reply.bulk("__redis__:invalidate");
  message.is_all ? reply.null() : reply.array(message.keys.size());
  for (const std::string& key : message.keys) reply.bulk(key);
}

void MessageDelivery::note_lost_receiver(std::uint64_t reader) {
  const Host::Client client = home_->host_.find_client(reader);
  ClientState* state = client.session == nullptr ? nullptr : find_state(*client.session);
  if (state == nullptr || !state->tracking.is_on()) return;
  state->tracking.is_receiver_gone = true;
  if (client.session->protocol == resp::Protocol::resp2) return;
  resp::ReplyWriter reply(output_of(reader, client), client.session->protocol);
  reply.push(2);
  reply.bulk("tracking-redir-broken");
  reply.integer(static_cast<std::int64_t>(state->tracking.receiver));
}

}  // namespace banyan::dispatch
