#include "dispatch/key_changes.h"

#include <fmt/core.h>

namespace banyan::dispatch {

using commands::EventKind;
using config::KeyEvent;

namespace {

KeyEvent class_of(EventKind kind) {
  switch (kind) {
    case EventKind::generic:
      return KeyEvent::generic;
    case EventKind::string:
      return KeyEvent::string;
    case EventKind::list:
      return KeyEvent::list;
    case EventKind::set:
      return KeyEvent::set;
    case EventKind::hash:
      return KeyEvent::hash;
    case EventKind::sorted_set:
      return KeyEvent::sorted_set;
    case EventKind::stream:
      return KeyEvent::stream;
    case EventKind::array:
      return KeyEvent::array;
    case EventKind::module:
      return KeyEvent::module;
    case EventKind::expired:
      return KeyEvent::expired;
    case EventKind::evicted:
      return KeyEvent::evicted;
    case EventKind::new_key:
      return KeyEvent::new_key;
    case EventKind::overwritten:
      return KeyEvent::overwritten;
    case EventKind::type_changed:
      return KeyEvent::type_changed;
    case EventKind::key_miss:
      return KeyEvent::key_miss;
    case EventKind::none:
      break;
  }
  return KeyEvent::generic;
}

// What is done to a stream's groups, and to its last ID, does not break WATCH, as in Redis.
bool concerns_watchers(EventKind kind, Bytes event) {
  return kind != EventKind::stream || event == "xadd" || event == "xdel" || event == "xtrim";
}

// Whether clients that wait for the key may now get something. Clients that wait for a stream do so
// while others delete entries and join its groups: retrying all their commands for each such event
// would cost time for every waiting client.
bool may_serve(EventKind kind, Bytes event) {
  return kind != EventKind::stream || event == "xadd" || event == "xgroup-destroy";
}

void tell_subscribers(MessageDelivery& delivery, config::KeyEvents wanted, unsigned database,
                      Bytes key, Bytes event) {
  if (wanted.has(KeyEvent::keyspace_channel))
    (void)delivery.publish(Topic::channel, fmt::format("__keyspace@{}__:{}", database, key), event);
  if (wanted.has(KeyEvent::keyevent_channel))
    (void)delivery.publish(Topic::channel, fmt::format("__keyevent@{}__:{}", database, event), key);
}

}  // namespace

void KeyChanges::on_change(unsigned database, Bytes text, EventKind kind, Bytes event) {
  if (kind != EventKind::none && shared_.key_events.has(class_of(kind)) && !shared_.policy.loading)
    tell_subscribers(message_delivery_, shared_.key_events, database, text, event);
  if (kind == EventKind::key_miss || kind == EventKind::overwritten ||
      kind == EventKind::type_changed)
    return;
  const store::Key key = shared_.keyspace.key(text);
  if (concerns_watchers(kind, event)) {
    shared_.interest.tell_watchers(database, key);
    const bool is_ours = kind == EventKind::expired || kind == EventKind::evicted;
    invalidations_.on_change(database, key, is_ours ? 0 : runner_.client());
  }
  if (may_serve(kind, event) && shared_.interest.serving_locks().any() &&
      shared_.interest.is_awaited(database, key))
    waiting_.note({database, std::string(text)});
}

// A name is written as its length, a colon and its bytes, because it may contain any separator.
void KeyChanges::on_fields(unsigned database, Bytes key, Bytes event,
                           std::span<const Bytes> fields) {
  const config::KeyEvents wanted = shared_.key_events;
  if (fields.empty() || !wanted.has(KeyEvent::hash) || shared_.policy.loading) return;
  std::string list;
  for (const Bytes field : fields)
    list += fmt::format("{}{}:{}", list.empty() ? "" : ",", field.size(), field);
  const auto publish = [&](Bytes kind, Bytes subject, Bytes message) {
    (void)message_delivery_.publish(Topic::channel,
                                    fmt::format("__{}@{}__:{}", kind, database, subject), message);
  };
  if (wanted.has(KeyEvent::subkeyspace_channel))
    publish("subkeyspace", key, fmt::format("{}|{}", event, list));
  if (wanted.has(KeyEvent::subkeyevent_channel))
    publish("subkeyevent", event, fmt::format("{}:{}|{}", key.size(), key, list));
  if (wanted.has(KeyEvent::subkeyspaceitem_channel) && !key.contains('\n'))
    for (const Bytes field : fields)
      publish("subkeyspaceitem", fmt::format("{}\n{}", key, field), event);
  if (wanted.has(KeyEvent::subkeyspaceevent_channel))
    publish("subkeyspaceevent", fmt::format("{}|{}", event, key), list);
}

void KeyChanges::announce(std::span<const std::shared_ptr<store::TableSet>> content) {
  for (unsigned database = 0; database < content.size(); ++database)
    on_replace(database, content[database].get());
}

void KeyChanges::on_replace(unsigned database, const store::TableSet* by) {
  waiting_.note_replaced(database, by);
  invalidations_.on_replace();
  if (shared_.other_nodes != nullptr) shared_.other_nodes->on_replaced_data();
}

}  // namespace banyan::dispatch
