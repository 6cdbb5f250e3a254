// The routes that add and remove replicas, cluster nodes, and the groups of a SlotMap.

#include <functional>

#include "client/url.h"
#include "programs/dashboard/api.h"

namespace banyan::dashboard {
namespace {

// Returns the only reply. If the command failed, answers the call with the error and returns null.
const resp::Value* reply_of(const Call& call, const Result<std::vector<resp::Value>>& replies) {
  if (replies && !replies->front().is_error()) return &replies->front();
  call.refuse(http::Status::bad_gateway,
              replies ? replies->front().text : replies.error().describe());
  return nullptr;
}

void ask_facts(const Call& call, const std::string& address,
               std::function<void(const Facts& facts)> next) {
  call.context.caller.call(address, {{"INFO"}},
                           [call, next = std::move(next)](const auto& replies) {
                             if (const resp::Value* info = reply_of(call, replies))
                               next(read_info(info->text));
                           });
}

void add_member(const Call& call, const std::string& node, const Facts& facts) {
  if (facts.mode != "cluster")
    return call.refuse(http::Status::conflict, node + " needs `cluster-enabled yes`");
  call.context.caller.call(node, {{"CLUSTER", "NODES"}}, [call, node, facts](const auto& replies) {
    if (const resp::Value* known = reply_of(call, replies))
      show_or_start(
          call, "add node",
          plan_member(call.context.board.survey(),
                      {.address = node, .facts = facts, .known = read_cluster_nodes(known->text)},
                      call.text("primary")));
  });
}

void add_server(const Call& call) {
  const bool is_cluster = call.context.board.survey().kind() == Survey::Kind::cluster;
  if (!is_cluster && call.find("primary") == nullptr)
    return call.refuse(http::Status::conflict, "these servers are not a cluster");
  const std::string node = call.text("node");
  if (!parse_address(node))
    return call.refuse(http::Status::bad_request, node + ": expected HOST:PORT");
  ask_facts(call, node, [call, node, is_cluster](const Facts& facts) {
    if (is_cluster) return add_member(call, node, facts);
    show_or_start(call, "add replica",
                  plan_replica(call.context.board.survey(), node, facts, call.text("primary")));
  });
}

void remove_server(const Call& call) {
  // A running job may be about to give the server slots or to promote it.
  if (const Result<> idle = call.context.jobs.check_idle(); !idle)
    return call.refuse(http::Status::conflict, idle.error().describe());
  show_or_start(call, "remove node", plan_removal(call.context.board.survey(), call.text("node")));
}

bool has_map(const Call& call) {
  if (call.context.maps == nullptr)
    call.refuse(
        http::Status::conflict,
        "this deployment has no slot map, because the dashboard was started without --slots");
  return call.context.maps != nullptr;
}

slots::MapKeeper::OnPublished answerer_of(const Call& call) {
  return [call](const Result<std::uint64_t>& version) {
    if (!version) return call.refuse(http::Status::conflict, version.error().describe());
    call.reply({});
  };
}

// Proxies send SCAN and similar commands to all groups, so clients would notice a new group that is
// unreachable or not empty.
void add_if_unused(const Call& call, const client::Origin& group, const std::string& primary) {
  ask_facts(call, primary, [call, group, primary](const Facts& facts) {
    if (const Result<> unused = check_unused(call.context.board.survey(), primary, facts); !unused)
      return call.refuse(http::Status::conflict, unused.error().describe());
    if (call.record("add group", {{"group", group_name_of(group)}}))
      call.context.maps->add_group(group, answerer_of(call));
  });
}

void add_group(const Call& call) {
  if (!has_map(call)) return;
  const Result<client::Deployment> parsed = client::parse_url(call.text("url"));
  if (!parsed) return call.refuse(http::Status::bad_request, parsed.error().describe());
  const client::Origin& group = parsed->origins[0];
  if (parsed->login.is_encrypted && !call.context.servers_use_tls)
    return call.refuse(http::Status::bad_request, "the other groups are reached without TLS");
  client::Deployment without_login;
  without_login.login.is_encrypted = parsed->login.is_encrypted;
  if (parsed->is_cluster || !have_same_login(*parsed, without_login) ||
      !group.servers[0].path.empty())
    return call.refuse(http::Status::bad_request,
                       "expected redis://HOST or redis+sentinel://HOST/GROUP, without a password");
  const std::string first = group.servers[0].to_string();
  if (group.sentinel_group.empty()) return add_if_unused(call, group, first);
  call.context.caller.call_sentinel(
      first, {{"SENTINEL", "GET-MASTER-ADDR-BY-NAME", group.sentinel_group}},
      [call, group, first](const auto& replies) {
        const resp::Value* named = reply_of(call, replies);
        if (named == nullptr) return;
        if (named->items.size() != 2)
          return call.refuse(http::Status::conflict,
                             first + " does not monitor the group " + group.sentinel_group);
        add_if_unused(call, group, address_text(named->items[0].text, named->items[1].text));
      });
}

void remove_group(const Call& call) {
  if (has_map(call) && call.record("remove group", {{"group", call.text("group")}}))
    call.context.maps->remove_group(call.text("group"), answerer_of(call));
}

constexpr Field kNewReplica[] = {
    {"node", Field::Type::text, true, "The address of an empty server."},
    {"primary", Field::Type::text, true,
     "The address of the primary from which it will replicate."},
    kPlanField};
constexpr Field kNewNode[] = {
    {"node", Field::Type::text, true, "The address of an empty server in cluster mode."},
    kPlanField};
constexpr Field kOldNode[] = {{"node", Field::Type::text, true, "The address of the node."},
                              kPlanField};
constexpr Field kNewGroup[] = {
    {"url", Field::Type::text, true, "redis://HOST or redis+sentinel://HOST,HOST/GROUP."}};
constexpr Field kOldGroup[] = {{"group", Field::Type::text, true, "The name of the group."}};

constexpr Route kGroupRoutes[] = {
    {"POST", "/api/replicas/add", Role::operate, "Makes an empty server a replica.", kNewReplica,
     add_server, Answerer::leader},
    {"POST", "/api/nodes/add", Role::operate, "Adds a primary without slots to the cluster.",
     kNewNode, add_server, Answerer::leader},
    {"POST", "/api/nodes/remove", Role::operate,
     "Shuts down a replica, or a cluster primary without slots and replicas.", kOldNode,
     remove_server, Answerer::leader},
    {"POST", "/api/groups/add", Role::operate, "Adds an empty group, without slots, to the map.",
     kNewGroup, add_group, Answerer::leader},
    {"POST", "/api/groups/remove", Role::operate, "Removes a group without slots from the map.",
     kOldGroup, remove_group, Answerer::leader},
};

}  // namespace

std::span<const Route> group_routes() { return kGroupRoutes; }

}  // namespace banyan::dashboard
