#include "operations/survey.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/slot_counts.h"
#include "client/url.h"

namespace banyan::operations {
namespace {

// Other nodes hear of this setting late, so their lists count only if its owner was not asked.
constexpr Bytes kNoFailover = "cluster-replica-no-failover";
constexpr UnixMs kForgetUnnamed = 60'000, kForgetSilent = 86'400'000, kMapStale = 5'000;
constexpr UnixMs kForgetDeparted = 4'000;

std::vector<std::pair<int, int>> gaps_between(std::vector<std::pair<int, int>> owned) {
  std::ranges::sort(owned);
  std::vector<std::pair<int, int>> gaps;
  int next = 0;
  for (const auto& [from, to] : owned) {
    if (from > next) gaps.emplace_back(next, from - 1);
    next = std::max(next, to + 1);
  }
  if (next < kClusterSlots) gaps.emplace_back(next, kClusterSlots - 1);
  return gaps;
}

}  // namespace

std::string group_name_of(const client::Origin& group) {
  return group.sentinel_group.empty() ? group.servers[0].to_string() : group.sentinel_group;
}

Survey::Survey(const client::Deployment& deployment)
    : slot_count_(deployment.is_cluster ? kClusterSlots : deployment.slots),
      is_encrypted_(deployment.login.is_encrypted) {
  if (deployment.is_cluster) kind_ = Kind::cluster;
  for (const client::Origin& origin : deployment.origins) add_given(origin);
}

void Survey::add_given(const client::Origin& origin) {
  if (!origin.sentinel_group.empty()) kind_ = Kind::sentinels;
  given_.insert(group_name_of(origin));
  for (const Address& server : origin.servers) {
    Node& node = nodes_[address_text(server.host, std::to_string(server.port))];
    node.is_given = true;
    node.is_sentinel = !origin.sentinel_group.empty();
    if (node.is_sentinel)
      node.watches.insert(origin.sentinel_group);
    else if (kind_ != Kind::cluster && slot_count_ != 0)
      node.label = group_name_of(origin);
  }
}

void Survey::list_servers(const std::string& group, const std::vector<Address>& servers) {
  std::vector<std::string> addresses;
  for (const Address& each : servers)
    addresses.push_back(address_text(each.host, std::to_string(each.port)));
  const std::vector<std::string> before = std::exchange(listed_[group], addresses);
  if (before == addresses) return;
  for (auto& [address, node] : nodes_)
    if (node.label == group && !node.facts.is_replica) node.is_member = false;
  for (const std::string& address : addresses) {
    const bool is_new = std::ranges::count(before, address) == 0;
    if (!is_new && !nodes_.contains(known_as(address))) continue;  // it has been removed
    Node& node = nodes_[known_as(address)];
    node.is_member = true;
    node.is_given = node.is_given || address == group;
    if (is_new) node.label = group;
  }
}

bool Survey::is_in_listed_group(const Node& node) const { return listed_.contains(node.label); }

const std::string& Survey::known_as(const std::string& address) const {
  const auto alias = aliases_.find(address);
  return alias == aliases_.end() || nodes_.contains(address) ? address : alias->second;
}

void Survey::forget_group(const std::string& name) {
  given_.erase(name);
  listed_.erase(name);
  named_primaries_.erase(name);
  std::erase_if(given_names_, [&](const auto& entry) {
    return entry.second.label == name || entry.second.watches.contains(name);
  });
  for (const auto& [number, group] : groups_) {
    if (group.name != name) continue;
    for (const std::string& address : group.nodes) nodes_.erase(address);
    for (auto& [address, node] : nodes_) node.watches.erase(group.watched_as);
  }
  for (auto& [address, node] : nodes_) node.watches.erase(name);
  std::erase_if(nodes_, [&](const auto& entry) {
    return entry.second.is_sentinel ? entry.second.watches.empty() : entry.second.label == name;
  });
}

// An address that the user gave as a server may turn out to be a Sentinel or a cluster node.
void Survey::learn_kind(Node& node) {
  if (slot_count_ != 0) return;
  if (node.facts.mode == "cluster" && kind_ == Kind::servers) {
    kind_ = Kind::cluster;
    slot_count_ = kClusterSlots;
  }
  if (node.facts.mode != "sentinel") return;
  kind_ = Kind::sentinels;
  node.shows_all = node.shows_all || !std::exchange(node.is_sentinel, true);
  if (node.shows_all) node.watches = {node.facts.watched.begin(), node.facts.watched.end()};
}

std::string Survey::primary_of(const std::string& group) const {
  for (const auto& [number, each] : groups_)
    if (const auto named = named_primaries_.find(each.watched_as);
        each.name == group && !each.primary.empty() && nodes_.at(each.primary).is_up() &&
        (named == named_primaries_.end() || named->second == each.primary))
      return each.primary;
  return "";
}

bool Survey::has_replica_in_sync(const std::string& primary) const {
  const Group* const group = find_group(primary);
  return group != nullptr && std::ranges::any_of(group->nodes, [this](const std::string& address) {
           const Node& node = nodes_.at(address);
           return node.is_up() && node.facts.is_replica && node.facts.is_linked;
         });
}

std::string Survey::reader_of(const Group& group) const {
  const auto replica = std::ranges::find_if(group.nodes, [&](const std::string& address) {
    const Node& node = nodes_.at(address);
    return node.is_up() && node.facts.is_replica && node.facts.is_linked && !node.facts.is_loading;
  });
  return replica == group.nodes.end() ? group.primary : *replica;
}

const Group* Survey::find_group(const std::string& address) const {
  const auto node = nodes_.find(address);
  const auto group = node == nodes_.end() ? groups_.end() : groups_.find(node->second.group);
  return group == groups_.end() ? nullptr : &group->second;
}

Node& Survey::name(const std::string& address, UnixMs now) {
  Node& node = nodes_[address];
  node.named = now;
  return node;
}

void Survey::set_state(Node& node, Node::State state, UnixMs now) {
  if (node.state != state) node.since = now;
  node.state = state;
}

void Survey::on_info(const std::string& address, Facts facts, UnixMs now) {
  const auto found = nodes_.find(address);
  if (found == nodes_.end()) return;
  Node& node = found->second;
  node.facts = std::move(facts);
  use_known_addresses(node.facts);
  if (node.facts.is_replica && node.primary_since != 0) note_handover(address, node.facts.primary);
  node.heard = now;
  node.error.clear();
  node.refuses_login = false;
  if (node.is_member && !node.is_up()) node.primary_since = 0;  // it may have been replaced
  set_state(node, Node::State::up, now);
  learn_kind(node);
  if (node.is_sentinel) return merge_twins(address, now);
  if (node.facts.is_replica) {
    node.primary_since = 0;
    node.is_member = slot_count_ != 0 && kind_ != Kind::cluster;
  } else if (node.primary_since == 0) {
    node.primary_since = now;
  }
  // A node of a cluster may know others by addresses that they do not announce.
  const bool has_map = kind_ == Kind::cluster;
  if (has_map) node.facts.primary = node.mapped_primary;
  if (!has_map && node.facts.is_replica) name(node.facts.primary, now);
  for (const Facts::Replica& each : node.facts.replicas) {
    const auto known = nodes_.find(has_map ? mapped_replica(address, each.address) : each.address);
    if (has_map && known == nodes_.end()) continue;
    Node& replica = has_map ? known->second : name(each.address, now);
    replica.behind = std::max<std::int64_t>(node.facts.offset - each.offset, 0);
    replica.lag_ms = replica.behind == 0 ? 0 : each.lag_ms;
    replica.is_unheard = each.is_unheard;
    if (has_map || replica.heard != 0) continue;
    replica.facts.is_replica = true;
    replica.facts.primary = address;
  }
  merge_twins(address, now);
}

// Replicas may call a server by a host name, while its Sentinels use its IP address.
void Survey::use_known_addresses(Facts& facts) const {
  const auto replace = [this](std::string& address) {
    if (nodes_.contains(known_as(address))) address = known_as(address);
  };
  if (slot_count_ != 0) return;
  replace(facts.primary);
  for (Facts::Replica& replica : facts.replicas) replace(replica.address);
  for (Facts::LinkError& error : facts.link_errors) replace(error.peer);
}

// A primary lists a replica by the address from which it connects, which in a cluster need not be
// the one that it announces. The port then identifies it, unless several replicas have that port.
std::string Survey::mapped_replica(const std::string& primary, const std::string& listed) const {
  if (nodes_.contains(listed)) return listed;
  const std::string port = listed.substr(machine_of(listed).size());
  const std::string* found = nullptr;
  for (const auto& [address, node] : nodes_)
    if (node.mapped_primary == primary && address.ends_with(port) &&
        std::exchange(found, &address) != nullptr)
      return listed;
  return found == nullptr ? listed : *found;
}

// If one server is known under two addresses, the address that other nodes report is kept. This
// happens when the user gave a different address, or when the address of a node has changed. If
// both are reported, that of the Sentinels is kept.
void Survey::merge_twins(const std::string& address, UnixMs now) {
  const Node& node = nodes_.at(address);
  const auto twin = std::ranges::find_if(nodes_, [&](const auto& entry) {
    return entry.first != address && entry.second.facts.run_id == node.facts.run_id &&
           entry.second.is_up() && entry.second.heard + kMapStale > now;
  });
  if (node.facts.run_id.empty() || twin == nodes_.end()) return;
  constexpr UnixMs kUnnamed = 2'500;
  const auto drop = [this](auto dropped, const std::string& kept_address) {
    const Node& was = dropped->second;
    Node& kept = nodes_.at(kept_address);
    if (slot_count_ != 0 && kind_ != Kind::cluster) {
      aliases_[dropped->first] = kept_address;
      kept.is_member = kept.is_member || was.is_member;
      if (kept.label.empty() || is_in_listed_group(was)) kept.label = was.label;
    }
    if (was.is_given)
      given_names_[dropped->first] = {.state = Node::State::unreachable,
                                      .is_sentinel = was.is_sentinel,
                                      .is_given = true,
                                      .shows_all = was.shows_all,
                                      .id = kept.id,
                                      .watches = was.watches,
                                      .label = was.label};
    nodes_.erase(dropped);
  };
  if (twin->second.named + kUnnamed < node.named) {
    drop(twin, address);
  } else if (node.named + kUnnamed < twin->second.named) {
    drop(nodes_.find(address), twin->first);
  } else if (slot_count_ == 0 && !node.is_sentinel &&
             (node.watched_as.empty() || twin->second.watched_as.empty())) {
    const auto self = nodes_.find(address);
    const auto [dropped, kept] =
        node.watched_as.empty() ? std::pair(self, twin) : std::pair(twin, self);
    aliases_[dropped->first] = kept->first;
    drop(dropped, kept->first);
    for (auto& [other_address, other] : nodes_) use_known_addresses(other.facts);
  }
  build_groups();  // groups must not refer to a removed node
}

void Survey::on_cluster_nodes(const std::string& from, const std::vector<ClusterNode>& all,
                              UnixMs now) {
  std::int64_t epoch = 0;
  for (const ClusterNode& each : all) epoch = std::max(epoch, each.epoch);
  if (epoch < map_epoch_ && now < map_time_ + kMapStale) return;  // this node's view is stale
  map_epoch_ = epoch;
  map_time_ = now;
  slots_.clear();
  std::vector<std::pair<int, int>> owned;
  const auto address_of = [&](const ClusterNode& node) -> const std::string& {
    return node.address.empty() && node.is_self ? from : node.address;
  };
  for (const ClusterNode& each : all) {
    const std::string& address = address_of(each);
    if (address.empty()) continue;
    Node& node = name(address, now);
    node.id = each.id;
    node.host_name = each.host_name;
    node.is_called_down = each.has_failed;
    if (node.report.setting(kNoFailover).empty()) node.has_no_failover = each.has_no_failover;
    if (!each.slots.empty()) slots_[address] = each.slots;
    owned.insert(owned.end(), each.slots.begin(), each.slots.end());
    const auto primary = std::ranges::find(all, each.primary_id, &ClusterNode::id);
    node.mapped_primary = primary == all.end() ? "" : address_of(*primary);
    node.facts.primary = node.mapped_primary;
    if (node.heard == 0) node.facts.is_replica = !each.primary_id.empty();
  }
  unowned_ = gaps_between(std::move(owned));
}

void Survey::on_report(const std::string& address, Report report, UnixMs now) {
  const auto found = nodes_.find(address);
  if (found == nodes_.end()) return;
  Node& node = found->second;
  node.links.clear();
  for (const ClusterNode& each : std::exchange(report.known, {}))
    if (const auto peer = nodes_.find(each.address);  // a former node may have had its address
        peer != nodes_.end() && peer->second.id == each.id && !each.is_self)
      node.links[each.address] = each.is_connected && !each.has_failed && !each.is_suspected;
  node.report = std::move(report);
  if (const Bytes own = node.report.setting(kNoFailover); !own.empty())
    node.has_no_failover = own == "yes";
  for (const auto& [group, watch] : node.report.watches) {
    if (!node.watches.contains(group)) continue;  // the group was forgotten meanwhile
    for (const Watched& each : watch.all())
      node.links.try_emplace(each.address, true).first->second &= each.is_reached;
    map_time_ = now;
    named_primaries_[group] = watch.primary.address;
    learn_watched(group, watch.primary, false, now);
    for (const Watched& each : watch.replicas) learn_watched(group, each, false, now);
    for (const Watched& each : watch.sentinels) learn_watched(group, each, true, now);
  }
}

void Survey::learn_watched(const std::string& group, const Watched& entry, bool is_sentinel,
                           UnixMs now) {
  // A relay is listed with port 0.
  if (!parse_address(entry.address) || entry.address.ends_with(":0")) return;
  Node& node = name(entry.address, now);
  node.is_called_down = entry.is_down;
  node.is_sentinel = is_sentinel;
  if (is_sentinel) return void(node.watches.insert(group));
  node.watched_as = group;
  // A group keeps the name that it has in a SlotMap.
  if (slot_count_ == 0 || (given_.contains(group) && !is_in_listed_group(node))) node.label = group;
}

// The message has the form "10.0.0.1,26379,id,epoch,group,...".
void Survey::on_hello(Bytes message, UnixMs now) {
  const Bytes host = take_until(message, ','), port = take_until(message, ',');
  for (int skipped = 0; skipped < 2; ++skipped) take_until(message, ',');
  const std::string address = address_text(host, port), group(take_until(message, ','));
  if (group.empty() || !parse_address(address)) return;
  if (nodes_.contains(address) && (listed_.empty() || !nodes_.at(address).is_sentinel)) return;
  if (!listed_.empty()) kind_ = Kind::sentinels;
  Node& node = name(address, now);
  node.is_sentinel = true;
  node.watches.insert(group);
}

// The map has all groups, including those that were given only to another dashboard.
void Survey::on_slot_map(const topology::SlotMap& map) {
  const auto before = std::exchange(mapped_slots_, {});
  for (std::uint32_t i = 0; i < map.groups.size(); ++i) {
    const topology::SlotMap::Group& group = map.groups[i];
    const auto servers = client::parse_url(group.url);
    if (servers && servers->origins[0].sentinel_group.empty())
      list_servers(group.name, servers->origins[0].servers);
    else if (servers && !given_.contains(group.name))
      add_given(servers->origins[0]);
    auto& slots = mapped_slots_[group.name];
    for (const auto& [first, last] : map.slots_of(i)) slots.emplace_back(first, last);
  }
  for (const auto& [group, slots] : before)
    if (!mapped_slots_.contains(group)) forget_group(group);
  unowned_ = gaps_between({{0, static_cast<int>(map.slots()) - 1}});
  build_groups();
}

void Survey::on_failure(const std::string& address, Bytes why, UnixMs now, bool refuses_login) {
  const auto found = nodes_.find(address);
  if (found == nodes_.end()) return;
  if (why.ends_with('.')) why.remove_suffix(1);
  found->second.error = why;
  found->second.trial_error.clear();
  found->second.refuses_login =
      refuses_login || why.contains(kNoRoomForClients) || why.contains(": BUSY ");
  if (found->second.state != Node::State::down)
    set_state(found->second, Node::State::unreachable, now);
}

void Survey::on_trial(const std::string& address, Bytes error) {
  const auto found = nodes_.find(address);
  if (found != nodes_.end() && found->second.is_up()) found->second.trial_error = error;
}

void Survey::on_machine(const std::string& address, const std::string& machine,
                        const std::string& host_name) {
  const auto found = nodes_.find(address);
  if (found == nodes_.end()) return;
  found->second.machine = machine;
  found->second.host_name = host_name;
}

void Survey::on_removed(const std::string& address, UnixMs when) {
  const auto found = nodes_.find(address);
  if (found == nodes_.end()) return;
  const Node& node = found->second;
  if (node.is_up() || node.state == Node::State::waiting || node.since > when) return;
  nodes_.erase(found);
  build_groups();
}

void Survey::conclude(UnixMs now) {
  forget(now);
  recall_given_names(now);
  classify_silent_nodes();
  for (auto& [address, node] : nodes_) {
    // The cluster uses another address for it.
    if (kind_ == Kind::cluster && node.named == 0) continue;
    const bool has_role = node.heard != 0 || node.facts.is_replica || slots_.contains(address) ||
                          is_named_primary(address);
    if (has_role && !node.is_sentinel) (void)group_of(node, 0);
  }
  name_voters(now);
  build_groups();
  remember_backups(now);
}

void Survey::give_up_waiting(Bytes why, UnixMs now) {
  for (int pass = 0; pass < 2; ++pass) {  // the first may find voters
    for (auto& [address, node] : nodes_)
      if (node.state == Node::State::waiting) on_failure(address, why, now);
    conclude(now);
  }
}

void Survey::forget(UnixMs now) {
  // Any server of a listed group that has no primary may become the next one.
  for (auto& [address, node] : nodes_)
    if (is_in_listed_group(node) && !node.is_given && !node.is_up() &&
        (node.named == 0 || primary_of(node.label).empty()))
      node.named = now;
  std::erase_if(nodes_, [&](const auto& entry) {
    const Node& node = entry.second;
    // The other Sentinels stop naming a silent one when the operator has reset them.
    if (node.is_sentinel && !node.is_given && !node.is_up() &&
        node.named + kForgetDeparted < map_time_)
      return true;
    if (kind_ == Kind::servers || node.is_sentinel || is_in_listed_group(node))
      return !node.is_given && std::max(node.heard, node.named) + kForgetSilent < now;
    // A cluster that has all its slots without naming a silent node has removed it, or knows it by
    // a new address. Sentinels stop naming a silent replica when the operator has reset them.
    // A node that was reset still answers, as an empty primary.
    const bool is_reset = kind_ == Kind::cluster && !node.facts.is_replica && node.facts.keys == 0;
    const bool has_departed =
        (!node.is_up() || is_reset) &&
        (kind_ == Kind::cluster ? unowned_.empty() : !is_named_primary(entry.first));
    return node.named != 0 &&
           node.named + (has_departed ? kForgetDeparted : kForgetUnnamed) < map_time_;
  });
}

// The addresses that the user gave are tried again for as long as no node answers.
void Survey::recall_given_names(UnixMs now) {
  std::erase_if(given_names_, [&](const auto& entry) {  // drop nodes that have left
    const std::string& id = entry.second.id;
    return !id.empty() &&
           std::ranges::none_of(nodes_, [&](const auto& each) { return each.second.id == id; });
  });
  const bool is_lost =
      std::ranges::none_of(nodes_, [](const auto& each) { return each.second.is_up(); });
  for (const auto& [address, given] : given_names_) {
    const auto found = nodes_.find(address);
    if (found == nodes_.end()) {
      if (!is_lost) continue;
      Node& node = nodes_[address] = given;
      node.id.clear();
      node.since = now;
    } else if (!is_lost && !found->second.is_up() && found->second.named == 0) {
      nodes_.erase(found);
    }
  }
}

// A node that does not answer is down if other nodes have lost contact with it too.
void Survey::classify_silent_nodes() {
  for (auto& [address, node] : nodes_) {
    if (node.is_up() || node.state == Node::State::waiting) continue;
    bool is_missed = false, is_reached = false;
    for (const auto& [other_address, other] : nodes_) {
      if (!other.is_up()) continue;
      if (const std::optional<bool> reaches = other.reaches(address))
        (*reaches ? is_reached : is_missed) = true;
      if (kind_ != Kind::servers && !is_in_listed_group(node)) continue;
      const auto& replicas = other.facts.replicas;
      is_missed |= other.facts.primary == address && !other.facts.is_linked;
      const bool should_follow =
          node.facts.primary == other_address ||
          (other.facts.is_elected && std::ranges::count(words_in(other.facts.voters), address) > 0);
      is_missed |= should_follow &&
                   std::ranges::find(replicas, address, &Facts::Replica::address) == replicas.end();
    }
    const bool is_down = node.is_called_down || (is_missed && !is_reached);
    node.state = is_down && !node.refuses_login ? Node::State::down : Node::State::unreachable;
  }
}

}  // namespace banyan::operations
