#include "programs/proxy/core/channel_places.h"

#include "topology/keyspace_events.h"
#include "topology/slot_map.h"

namespace banyan::proxy {

bool hears_all_groups(const client::Router& router) {
  return router.deployment().slots != 0 && !router.deployment().channel_slot;
}

std::vector<client::Place> find_places(const client::Router& router, client::Subscriber::Way way,
                                       Bytes name) {
  using enum client::Subscriber::Way;
  std::vector<client::Place> places = client::find_channel_places(router, way, name);
  const bool has_events = way == pattern ? topology::may_match_events(name)
                                         : way == channel && topology::is_event_channel(name);
  if (hears_all_groups(router) || (router.is_cluster() && has_events))
    for (const client::Place place : router.group_places())
      if (place != places.front()) places.push_back(place);
  return places;
}

bool is_passed_on(const client::Router& router, client::Place place,
                  const client::Message& message) {
  if (message.is_sharded || !router.deployment().has_slots()) return true;
  const std::optional<Bytes> key = topology::key_of_event(message.channel, message.text);
  if (router.is_cluster()) return key.has_value() == (place != client::kAnywhere);
  if (!key || !hears_all_groups(router)) return true;
  // The move of a slot copies keys to a group that does not own them yet, and afterwards deletes
  // them from the group that no longer does.
  return !topology::is_control_key(*key) &&
         router.find_group(router.place_of(*key)) == router.find_group(place);
}

}  // namespace banyan::proxy
