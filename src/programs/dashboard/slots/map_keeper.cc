#include "programs/dashboard/slots/map_keeper.h"

#include <algorithm>
#include <memory>

#include "base/check.h"
#include "client/slot_leases.h"
#include "client/url.h"
#include "json/reader.h"
#include "json/writer.h"
#include "programs/dashboard/slots/server_list.h"

namespace banyan::dashboard::slots {

using topology::SlotMap;

namespace {

constexpr const char* kRecord = "slot-map";

// Stores the map on a server. If the server has a different map of the same or a later version, the
// script returns that map instead. If the key was lost, clients may hold leases that it no longer
// shows, so a placeholder field represents them until it times out. HDEL lets a script write at
// maxmemory; see SlotMap::kSetField.
constexpr const char* kPublishScript = R"(
local known, map = redis.call('HGET', KEYS[1], 'version'), redis.call('HGET', KEYS[1], 'map')
if not known or not map or tonumber(known) < tonumber(ARGV[1]) then
  redis.call('HDEL', KEYS[1], '')
  redis.call('HMSET', KEYS[1], 'version', ARGV[1], 'map', ARGV[2])
  if not map then redis.call('HSET', KEYS[1], 'client unknown', '0 ' .. ARGV[3]) end
  return ''
end
return map == ARGV[2] and '' or map)";

// Records the decision unless there is one, and returns the number of the group that gets the
// closed slots. The field is written in either case, so that WAIT has a write to wait for.
constexpr const char* kVerdict = R"(
local version, group = string.match(redis.call('HGET', KEYS[1], 'verdict') or '', '(%d+) (%d+)')
if version ~= ARGV[1] then
  if redis.call('HGET', KEYS[1], 'version') ~= ARGV[1] then
    return redis.error_reply('ERR the server has a different slot map')
  end
  group = ARGV[2]
end
redis.call('HDEL', KEYS[1], '')
redis.call('HSET', KEYS[1], 'verdict', ARGV[1] .. ' ' .. group)
return tonumber(group))";

// Removes the field of a client whose lease has expired, unless the client has just updated it.
constexpr const char* kForget = R"(
if redis.call('HGET', KEYS[1], ARGV[1]) == ARGV[2] then redis.call('HDEL', KEYS[1], ARGV[1]) end)";

// Returns a server's map, the number of its other keys, and the highest version that a client
// follows. A client creates the key of the map even if the server has no map.
constexpr const char* kInspect = R"(
local fields, followed = redis.call('HGETALL', KEYS[1]), 0
for i = 1, #fields, 2 do
  local version = string.match(fields[i], '^client ') and string.match(fields[i + 1], '^%d+')
  followed = math.max(followed, tonumber(version or 0))
end
return {redis.call('HGET', KEYS[1], 'map') or '',
        redis.call('DBSIZE') - redis.call('EXISTS', KEYS[1]), followed})";

// The URL has no user and no password, because each proxy that reads the map has its own login.
std::string url_of(const client::Origin& group) {
  std::string url = group.sentinel_group.empty() ? "redis://" : "redis+sentinel://";
  for (const Address& server : group.servers)
    url += (url.ends_with('/') ? "" : ",") + server.to_string();
  return group.sentinel_group.empty() ? url : url + "/" + group.sentinel_group;
}

// Returns the successor of a map with closed slots, in which `group` owns those slots. That may be
// the group that owned them before.
SlotMap settled(SlotMap map, std::uint32_t group) {
  ++map.version;
  map.is_hurried = false;
  for (SlotMap::Group& each : map.groups) each.left.resize(map.slots());
  for (std::uint32_t slot = 0; slot < map.slots(); ++slot) {
    if (!map.closed[slot]) continue;
    map.closed[slot] = false;
    map.groups[std::exchange(map.owners[slot], group)].left[slot] = true;
    map.groups[group].left[slot] = false;
  }
  return map;
}

}  // namespace

MapKeeper::MapKeeper(Loop& loop, Store& store, Survey& survey, Caller& caller,
                     const client::Deployment& groups)
    : loop_(loop), store_(store), survey_(survey), caller_(caller), slots_(groups.slots) {
  for (const client::Origin& origin : groups.origins)
    given_.push_back({.name = group_name_of(origin), .url = url_of(origin)});
  tick();
}

MapKeeper::~MapKeeper() { loop_.cancel(timer_); }

std::string MapKeeper::trouble() const {
  if (!trouble_.empty()) return trouble_;
  if (refusals_.empty()) return sweep_trouble;
  const auto& [server, refusal] = *refusals_.begin();
  return server + " rejects the slot map: " + refusal;
}

void MapKeeper::tick() {
  read();
  std::erase_if(refusals_, [this, receivers = claimants()](const auto& each) {
    return !store_.leads() || std::ranges::count(receivers, each.first) == 0;
  });
  if (store_.leads()) {
    if (map_.version == 0) make_first();
    if (map_.version != 0) add_groups();
    if (map_.version != 0) list_servers();
    if (map_.version != 0) publish(claimants(), [](const Result<std::uint64_t>&) {});
    if (++ticks_ % kForgets == 0)
      for (const std::string& server : primaries()) forget_silent(server);
  }
  timer_ = loop_.call_after(kInterval, [this] { tick(); });
}

void MapKeeper::read() {
  if (is_storing_) return;
  const auto found = store_.records().find(kRecord);
  if (found == store_.records().end() || found->second == record_) return;
  record_ = found->second;
  const Result<resp::Value> text = json::read(record_);
  Result<SlotMap> map = text ? topology::parse_slot_map(text->text) : std::unexpected(text.error());
  if (map && map->slots() != slots_) map = fail("its number of slots differs from --slots");
  trouble_ = map ? "" : "cannot use the slot map in the store: " + map.error().describe();
  if (!map) return;
  stored_ = map->version;
  adopt(*std::move(map));
}

void MapKeeper::adopt(SlotMap map) {
  if (map.version <= map_.version) return;
  CHECK(map.slots() == slots_ && map.closed.size() == slots_);
  map_ = std::move(map);
  is_closed_ = !map_.closed_slots().empty();
  adopted_ = loop_.now();
  next_decision_ = {};
  survey_.on_slot_map(map_);
}

// Creates the first map when the store has none. The groups may still have a map from an earlier
// store.
void MapKeeper::make_first() {
  if (is_making_ || store_.records().contains(kRecord)) return;
  std::vector<Order> orders;
  for (const SlotMap::Group& each : given_) {
    const auto group = std::ranges::find_if(
        survey_.groups(), [&](const auto& known) { return known.second.name == each.name; });
    if (group == survey_.groups().end() || group->second.primary.empty() ||
        !survey_.nodes().at(group->second.primary).is_up()) {
      trouble_ = "no slots are assigned yet: " + each.name + " cannot be reached";
      return;
    }
    orders.push_back({group->second.primary, {"EVAL", kInspect, "1", std::string(SlotMap::kKey)}});
  }
  is_making_ = true;
  caller_.call_each(std::move(orders), true, [this](const std::vector<resp::Value>& replies) {
    is_making_ = false;
    if (replies.back().is_error()) {
      trouble_ = replies.back().text;
    } else {
      adopt_or_divide(replies);
    }
  });
}

// Existing keys must stay in the group where clients look for them.
void MapKeeper::adopt_or_divide(const std::vector<resp::Value>& replies) {
  SlotMap first{.groups = given_};
  std::vector<std::uint32_t> with_keys;
  std::int64_t followed = 0;
  for (std::uint32_t i = 0; i < given_.size(); ++i) {
    const std::vector<resp::Value>& found = replies[i].items;
    if (found.size() != 3) {
      trouble_ = "no slots are assigned yet: " + given_[i].name + " gives an unexpected reply";
      return;
    }
    Result<SlotMap> map = topology::parse_slot_map(found[0].text);
    if (map && map->slots() == slots_ && map->version > first.version) first = *std::move(map);
    if (found[1].integer > 0) with_keys.push_back(i);
    followed = std::max(followed, found[2].integer);
  }
  if (first.version == 0 && with_keys.size() > 1 && first_owners.empty()) {
    trouble_ =
        "several groups already have keys, and there is no slot map that says which slots each "
        "group owns";
    return;
  }
  if (first.version == 0) {
    topology::Members members;
    for (const SlotMap::Group& each : given_) members.push_back({.name = each.name});
    first.owners = !first_owners.empty() ? first_owners
                   : with_keys.empty()   ? topology::divide_slots(slots_, members)
                                         : std::vector<std::uint32_t>(slots_, with_keys[0]);
    first.closed.resize(slots_);
    // A proxy may still have the map of an earlier deployment, and accepts only a higher version.
    // The time also outranks the versions of proxies that cannot reach the servers at present.
    first.version = static_cast<std::uint64_t>(std::max(followed, loop_.unix_ms()));
  }
  ++first.version;
  change([first = std::move(first)](SlotMap& map) { map = first; }, {},
         [](const Result<std::uint64_t>&) {});
}

// The URL of a group may name another of its servers than when the group was added, for example
// after a failover. Returns an empty text if the map does not have the group.
std::string MapKeeper::mapped_name_of(const SlotMap::Group& group) const {
  const auto is_mapped = [this](const std::string& name) {
    return std::ranges::count(map_.groups, name, &SlotMap::Group::name) > 0;
  };
  if (is_mapped(group.name)) return group.name;
  for (const auto& [number, seen] : survey_.groups())
    if (seen.watched_as == group.name && is_mapped(seen.name)) return seen.name;
  const Result<client::Deployment> parsed = client::parse_url(group.url);
  if (!parsed) return "";
  for (const Address& server : parsed->origins[0].servers) {
    const auto node = survey_.nodes().find(survey_.known_as(server.to_string()));
    if (node != survey_.nodes().end() && is_mapped(node->second.label)) return node->second.label;
  }
  return "";
}

void MapKeeper::add_groups() {
  if (is_changing() || loop_.now() < started_ + kSurveyTime) return;
  for (const SlotMap::Group& each : given_)
    if (mapped_name_of(each).empty())
      return change([each](SlotMap& map) { map.groups.push_back(each); }, {},
                    [](const Result<std::uint64_t>&) {});
}

void MapKeeper::list_servers() {
  if (is_changing() || map_.is_hurried) return;
  std::map<std::string, std::string> urls;
  for (const auto& [name, listed] : survey_.listed()) {
    const std::vector<std::string> servers = servers_to_list(survey_, name);
    if (servers == listed) continue;
    std::string url = "redis://";
    for (const std::string& server : servers) url += (url.ends_with('/') ? "" : ",") + server;
    // The addresses are those that servers report, and proxies ignore a map with an invalid URL.
    if (url.find_first_of(" \t\r\n@") == std::string::npos && client::parse_url(url))
      urls[name] = std::move(url);
  }
  if (urls.empty()) return;
  change(
      [urls = std::move(urls)](SlotMap& map) {
        for (SlotMap::Group& group : map.groups)
          if (urls.contains(group.name)) group.url = urls.at(group.name);
      },
      {}, [](const Result<std::uint64_t>&) {});
}

void MapKeeper::add_group(const client::Origin& group, OnPublished on_published) {
  const SlotMap::Group added{.name = group_name_of(group), .url = url_of(group)};
  if (map_.version == 0) return on_published(fail("no slots are assigned yet"));
  if (added.name.find_first_of(" \t\r\n") != std::string::npos ||
      added.url.find_first_of(" \t\r\n") != std::string::npos)
    return on_published(fail("the names of groups and hosts must not contain spaces"));
  if (is_changing()) return on_published(fail("the slot map is being changed; try again"));
  if (const std::string name = mapped_name_of(added); !name.empty())
    return on_published(fail("the group " + name + " already exists"));
  change([added](SlotMap& map) { map.groups.push_back(added); }, {}, std::move(on_published));
}

void MapKeeper::remove_group(const std::string& name, OnPublished on_published) {
  read();
  const auto group = std::ranges::find(map_.groups, name, &SlotMap::Group::name);
  const auto number = static_cast<std::uint32_t>(group - map_.groups.begin());
  if (group == map_.groups.end()) return on_published(fail("there is no group " + name));
  if (!map_.slots_of(number).empty())
    return on_published(fail(name + " still owns slots; move them first"));
  if (std::ranges::any_of(given_, [&](const auto& each) { return mapped_name_of(each) == name; }))
    return on_published(
        fail(name +
             " is among the URLs of this dashboard; restart the dashboard without that URL first"));
  if (is_moving || is_changing())
    return on_published(fail("the slot map is being changed; try again"));
  change(
      [number](SlotMap& map) {
        map.groups.erase(map.groups.begin() + number);
        for (std::uint32_t& owner : map.owners) owner -= owner > number ? 1 : 0;
      },
      {}, std::move(on_published));
}

// ---- Slots that are closed.

void MapKeeper::open_all() {
  if (loop_.now() < next_decision_ || !changes_.empty()) return;
  const bool is_ours = made_here_ == map_.version;
  if (!is_closed_) {
    if (is_moving || !store_.leads() || (!map_.is_hurried && stored_ >= map_.version)) return;
    next_decision_ = loop_.now() + kInterval;
    change([](SlotMap& map) { map.is_hurried = false; }, {}, [](const Result<std::uint64_t>&) {});
  } else if (is_ours && !is_moving) {
    keep_closed_slots();
  } else if (!is_ours && loop_.now() - adopted_ >= kInterval) {
    // The source may have lost its decision in a restart, while the target already has the next
    // map.
    next_decision_ = Instant::max();
    publish(primaries(), [this, version = map_.version](const Result<std::uint64_t>&) {
      if (map_.version == version) keep_closed_slots();
    });
  }
}

void MapKeeper::keep_closed_slots() {
  DCHECK(is_closed_ && !map_.closed_slots().empty());
  next_decision_ = Instant::max();
  settle(map_.version, map_.owners[map_.closed_slots().at(0).first],
         [this, version = map_.version](const Result<std::uint64_t>& opened) {
           if (map_.version != version) return;
           if (!opened)
             trouble_ =
                 "cannot reopen the slots that a move has closed: " + opened.error().describe();
           next_decision_ = loop_.now() + kDecisionRetry;
           made_here_ = 0;  // the source may have a newer map; the retry asks for it
         });
}

// The decision counts only when a replica has it, because that replica may be the next primary.
void MapKeeper::settle(std::uint64_t version, std::uint32_t group, OnPublished on_published) {
  if (version != map_.version || !is_closed_)
    return on_published(fail("the slots were reopened before the handover finished"));
  const std::string& owner = map_.groups[map_.owners[map_.closed_slots().at(0).first]].name;
  const std::string source = survey_.primary_of(owner);
  if (source.empty()) return on_published(fail(owner + " has no primary"));
  const int replicas = survey_.has_replica_in_sync(source) ? 1 : 0;
  caller_.call(
      source,
      {{"EVAL", kVerdict, "1", std::string(SlotMap::kKey), std::to_string(version),
        std::to_string(group)},
       {"WAIT", std::to_string(replicas), "1000"}},
      [this, closed = map_, group, source, replicas, on_published = std::move(on_published)](
          const Result<std::vector<resp::Value>>& replies) mutable {
        if (!replies) return on_published(std::unexpected(replies.error()));
        const resp::Value& decision = replies->front();
        if (decision.is_error() || std::cmp_greater_equal(decision.integer, closed.groups.size()))
          return on_published(fail(source + ": " + decision.text));
        if (replies->back().integer < replicas)
          return on_published(fail("no replica of " + source + " caught up in time"));
        adopt(settled(closed, static_cast<std::uint32_t>(decision.integer)));
        publish(primaries(), [](const Result<std::uint64_t>&) {});
        if (decision.integer != group)
          return on_published(fail("a different owner was already recorded for these slots"));
        on_published(closed.version + 1);
      });
}

// ---- Changes.

void MapKeeper::change(Edit edit, std::vector<std::string> servers, OnPublished on_published) {
  changes_.push_back({std::move(edit), std::move(servers), std::move(on_published)});
  if (changes_.size() == 1) store_next();
}

// A server may have a map that the store lacks, if the store was restored from an older copy or
// another dashboard uses a different store. Clients follow the servers, so that map is adopted.
bool MapKeeper::has_later(const std::string& server, const std::string& text) {
  if (text.empty() || text == map_.text()) return false;
  Result<SlotMap> found = topology::parse_slot_map(text);
  if (found && found->version < map_.version) return false;
  trouble_ = server + " has a newer slot map than the store";
  if (!found || found->slots() != slots_ || !changes_.empty()) return true;
  if (found->version == map_.version) {
    if (!store_.leads()) return true;
    ++found->version;
  }
  adopt(*std::move(found));
  return true;
}

void MapKeeper::store_next() {
  CHECK(!is_storing_ && !changes_.empty());  // Two writes at once would give one version two maps.
  read();
  if (is_closed_) {
    for (Change& change : std::exchange(changes_, {}))
      change.on_published(fail("some slots are being handed over; try again"));
    return;
  }
  is_storing_ = true;
  SlotMap next = map_;
  ++next.version;
  changes_.front().edit(next);
  // Each slot has one owner, which is a group of the map.
  DCHECK(next.slots() == slots_ && std::ranges::max(next.owners) < next.groups.size());
  std::string record = json::write(next.text());
  store_.write({Store::Change{kRecord, record}},
               [this, next = std::move(next), record](const Result<>& done) mutable {
                 CHECK(is_storing_ && !changes_.empty());
                 is_storing_ = false;
                 Change change = std::move(changes_.front());
                 changes_.pop_front();
                 if (done) {
                   stored_ = made_here_ = next.version;
                   adopt(std::move(next));
                   record_ = std::move(record);
                   trouble_.clear();
                   publish(primaries(), [](const Result<std::uint64_t>&) {});
                   publish(change.servers, std::move(change.on_published));
                 } else {
                   trouble_ = done.error().describe();
                   change.on_published(std::unexpected(done.error()));
                 }
                 if (!changes_.empty() && !is_storing_) store_next();
               });
}

void MapKeeper::forget_silent(const std::string& server) {
  caller_.call(server, {{"HGETALL", std::string(SlotMap::kKey)}},
               [this, server](const Result<std::vector<resp::Value>>& replies) {
                 if (!replies) return;
                 const std::vector<resp::Value>& fields = replies->front().items;
                 for (std::size_t i = 0; i + 1 < fields.size(); i += 2) {
                   const std::string &name = fields[i].text, &text = fields[i + 1].text;
                   if (!name.starts_with("client ")) continue;
                   auto& [reported, since] = client_reports_[{server, name}];
                   if (std::exchange(reported, text) != text) since = loop_.now();
                   if (loop_.now() - since < client::SlotLeases::kFollowerTimeout) continue;
                   client_reports_.erase({server, name});
                   caller_.call(server,
                                {{"EVAL", kForget, "1", std::string(SlotMap::kKey), name, text}},
                                [](const auto&) {});
                 }
               });
}

std::vector<std::string> MapKeeper::primaries() const {
  std::vector<std::string> found;
  for (const auto& [number, group] : survey_.groups())
    if (!group.primary.empty() && survey_.nodes().at(group.primary).is_up())
      found.push_back(group.primary);
  return found;
}

// A proxy may be started with the address of a replaced primary, and learns of its successor there.
std::vector<std::string> MapKeeper::claimants() const {
  std::vector<std::string> found = primaries();
  for (const auto& [address, node] : survey_.nodes())
    if (survey_.listed().contains(node.label) && node.is_up() && !node.facts.is_replica &&
        std::ranges::count(found, address) == 0)
      found.push_back(address);
  return found;
}

// The map is sent to all servers in parallel, so that one that does not answer cannot delay the
// others.
void MapKeeper::publish(const std::vector<std::string>& servers, OnPublished on_published) {
  struct Publication {
    std::size_t missing;
    std::uint64_t version;
    OnPublished on_published;
  };
  if (servers.empty()) return on_published(map_.version);
  const auto publication = std::make_shared<Publication>(
      Publication{servers.size(), map_.version, std::move(on_published)});
  const std::string version = std::to_string(map_.version), text = map_.text(),
                    time = std::to_string(loop_.unix_ms());
  for (const std::string& server : servers)
    caller_.call(server,
                 {{"EVAL", kPublishScript, "1", std::string(SlotMap::kKey), version, text, time}},
                 [this, publication, server](const Result<std::vector<resp::Value>>& replies) {
                   const bool is_taken = replies && !replies->front().is_error();
                   if (is_taken) refusals_.erase(server);
                   if (replies && !is_taken) refusals_[server] = replies->front().text;
                   const bool is_published = is_taken && !has_later(server, replies->front().text);
                   if (!publication->on_published || (is_published && --publication->missing > 0))
                     return;
                   OnPublished done = std::exchange(publication->on_published, nullptr);
                   if (is_published) return done(publication->version);
                   done(fail(server + ": " +
                             (is_taken  ? "the server has a newer slot map"
                              : replies ? replies->front().text
                                        : replies.error().describe())));
                 });
}

}  // namespace banyan::dashboard::slots
