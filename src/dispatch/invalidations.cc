#include "dispatch/invalidations.h"

#include "dispatch/client_state.h"

namespace banyan::dispatch {

void Invalidations::on_read(const commands::Session& session, const commands::CommandSpec& spec,
                            std::span<const store::Key> keys) {
  const ClientState* state = find_state(session);
  if (state == nullptr || !state->tracking.caches_reads() ||
      !has(spec.flags, commands::Flag::readonly) || spec.group == commands::Group::scripting)
    return;  // (Of a script, what its commands read.)
  for (const store::Key& key : keys) {
    shared_.tracking.add(key,
                         {session.id, static_cast<std::uint16_t>(message_delivery_.home_worker())});
    if (shared_.tracking.is_over_limit()) [[unlikely]]
      limit(shared_.tracking.partition_of(key), key.text);
  }
}

void Invalidations::invalidate(std::string key, const Readers& readers, std::uint64_t by) {
  if (readers.empty()) return;
  const auto message = std::make_shared<const Message>(Message{
      .topic = Topic::cached_keys, .channel = {}, .text = {}, .keys = {{std::move(key), by}}});
  for (const Reader& reader : readers) notices_.push_back({message, reader});
  context_.aftermath = true;
}

void Invalidations::on_change(unsigned database, const store::Key& key, std::uint64_t by) {
  if (shared_.pubsub.count(Topic::cached_keys) == 0) return;
  invalidate(std::string(key.text), shared_.tracking.take(key), by);
  if (shared_.pubsub.count(Topic::key_prefix) == 0) return;
  changed_.insert_or_assign({std::string(key.text), database}, by);
  context_.aftermath = true;
}

void Invalidations::on_replace() {
  for (unsigned part = 0; part < shared_.keyspace.partition_count() && shared_.tracking.keys() != 0;
       ++part)
    while (shared_.tracking.forget_one(part)) {
    }
  if (shared_.pubsub.count(Topic::cached_keys) != 0) has_replaced_ = context_.aftermath = true;
}

void Invalidations::limit(unsigned partition, Bytes kept) {
  while (shared_.tracking.is_over_limit()) {
    std::optional<TrackingTable::Forgotten> forgotten =
        shared_.tracking.forget_one(partition, kept);
    if (!forgotten) return;
    invalidate(std::move(forgotten->key), forgotten->readers, 0);
  }
}

void Invalidations::send() {
  if (std::exchange(has_replaced_, false))
    (void)message_delivery_.publish(
        {.topic = Topic::cached_keys, .channel = {}, .text = {}, .keys = {}});
  for (Notice& notice : notices_)
    message_delivery_.put(
        notice.reader.worker,
        {.message = notice.message, .waiter = {}, .reply = {}, .only = notice.reader.client});
  notices_.clear();
  if (changed_.empty()) return;
  for (const std::string& prefix : message_delivery_.pubsub().active(Topic::key_prefix, "*")) {
    Message message{.topic = Topic::key_prefix, .channel = prefix, .text = {}, .keys = {}};
    for (auto at = changed_.lower_bound({prefix, 0});
         at != changed_.end() && at->first.first.starts_with(prefix); ++at)
      message.keys.push_back({at->first.first, at->second, at->first.second});
    if (!message.keys.empty()) (void)message_delivery_.publish(std::move(message));
  }
  changed_.clear();
}

}  // namespace banyan::dispatch
