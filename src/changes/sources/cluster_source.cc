// The Source for a cluster, or for one shard of a cluster. It sends CLUSTER NODES to the nodes in
// turn.
#include <algorithm>

#include "changes/sources/shard_table.h"
#include "changes/sources/source.h"

namespace banyan::changes {
namespace {

constexpr Duration kNodesPeriod = 250ms, kNodesTimeout = 1s;
// An error is reported if no node has returned a list for this long.
constexpr Duration kUnknownMax = 3s;

Result<std::optional<Claim>> read_node_claim(Bytes, const resp::Value& reply) {
  for (const ClusterNode& node : topology::read_cluster_nodes(reply.text))
    if (node.is_self) return claim_of(node);
  return fail("the reply to CLUSTER NODES does not list the node itself");
}

class ClusterSource final : public Source {
 public:
  explicit ClusterSource(const Context& context)
      : context_(context),
        loop_(context.env.main_loop()),
        line_(loop_, context.servers.login, kNodesTimeout),
        probe_(loop_, context.servers.login, kNodesTimeout),
        table_(context.servers.is_cluster),
        listed_at_(loop_.now()) {
    poll();
  }
  ~ClusterSource() override { loop_.cancel(timer_); }
  ClusterSource(const ClusterSource&) = delete;
  ClusterSource& operator=(const ClusterSource&) = delete;

  std::string trouble() const override {
    if (group_ != nullptr) return group_->trouble();
    if (!has_begun_ || loop_.now() - listed_at_ > kUnknownMax) return trouble_;
    for (const auto& [name, shard] : table_.shards())
      if (shard.absent_since && name.empty()) return "the shard has no primary in the cluster";
    return {};
  }

 private:
  // The same node is polled for as long as it replies and reports no failure.
  void poll() {
    const std::vector<Address>& seeds = context_.servers.origins[0].servers;
    const std::size_t at = turn_ % (seeds.size() + others_.size());
    const Address asked = at < seeds.size() ? seeds[at] : others_[at - seeds.size()];
    Questions questions;
    questions.add({"CLUSTER", "NODES"});
    if (!has_begun_) questions.add({"ROLE"});
    line_.ask(asked, std::move(questions), [this, asked](const Result<Replies>& replies) {
      const Result<> taken = replies ? take(asked, *replies) : std::unexpected(replies.error());
      trouble_ = taken ? "" : "source: " + taken.error().describe();
      if (!taken) ++turn_;
      if (group_ == nullptr) timer_ = loop_.call_after(kNodesPeriod, [this] { poll(); });
    });
  }

  Result<> take(const Address& asked, const Replies& replies) {
    const auto error = std::ranges::find_if(replies, &resp::Value::is_error);
    if (error != replies.end()) {
      const bool is_final = error->text.starts_with("ERR") || is_forbidden(*error);
      if (has_begun_ || context_.servers.is_cluster || !is_final) return fail(error->text);
      if (error != replies.begin())
        context_.log("cannot follow the failovers and slot moves of the cluster: " + error->text);
      group_ = watch_group(context_);
      return {};
    }
    const std::vector<ClusterNode> nodes = topology::read_cluster_nodes(replies[0].text);
    const auto self = std::ranges::find_if(nodes, &ClusterNode::is_self);
    if (self == nodes.end()) {
      if (has_begun_ || context_.servers.is_cluster)
        return fail("the reply to CLUSTER NODES cannot be understood");
      // The server is not a cluster node, but it may still offer a replication stream.
      group_ = watch_group(context_);
      return {};
    }
    // A node that has been reset or removed knows nothing of the cluster that is being followed.
    const bool is_outside_cluster =
        !table_.shards().empty() && !others_.empty() &&
        std::ranges::all_of(nodes, [](const ClusterNode& node) { return node.slots.empty(); });
    if (is_outside_cluster) return fail(asked.to_string() + " does not know the owner of any slot");
    if (!std::exchange(has_begun_, true)) begin();
    if (std::ranges::count(context_.servers.origins[0].servers, asked) != 0) reach(*self, asked);
    follow(nodes);
    return {};
  }

  // An address from the URL may be the only way to its node, as behind NAT. It may also be that of
  // a load balancer, and lead to another node the next time. A reader of all shards therefore uses
  // it only if the node does not answer with its id at the address that it announces.
  void reach(const ClusterNode& node, const Address& asked) {
    const Address announced = announced_by(node);
    if (!context_.servers.is_cluster || announced.host.empty() || announced == asked) {
      reached_[node.id] = {node.endpoint, asked};
      return;
    }
    const auto known = reached_.find(node.id);
    const bool is_known = known != reached_.end() && known->second.first == node.endpoint;
    if (probe_.is_busy() ||
        (is_known && (known->second.second == announced || !context_.reader.is_stuck())))
      return;
    if (!is_known) reached_[node.id] = {node.endpoint, Address{}};
    probe_.ask(announced, Questions().add({"CLUSTER", "NODES"}),
               [this, node, announced, asked](const Result<Replies>& replies) {
                 const bool is_there = std::ranges::any_of(
                     topology::read_cluster_nodes(replies ? replies->front().text : ""),
                     [&](const ClusterNode& each) { return each.is_self && each.id == node.id; });
                 reached_[node.id] = {node.endpoint, is_there ? announced : asked};
               });
  }

  void begin() {
    const bool has_all = context_.servers.is_cluster;
    context_.reader.begin({.slots = has_all || !context_.wants_whole_stream ? kClusterSlots : 0U,
                           .is_cluster = true,
                           .has_all_shards = has_all,
                           .question = {"CLUSTER", "NODES"},
                           .read_claim = read_node_claim});
    for (const ShardProgress& shard : context_.reader.known_shards())
      table_.add_stored(shard.name, shard.slots.value_or(SlotRuns{}));
  }

  void follow(const std::vector<ClusterNode>& nodes) {
    listed_at_ = loop_.now();
    others_.clear();
    for (const ClusterNode& node : nodes)
      if (!node.is_away() && !address_of(node).host.empty()) others_.push_back(address_of(node));
    const std::vector<std::string> gone = table_.update(nodes, loop_.now());
    bool is_whole = true;
    for (const auto& [name, shard] : table_.shards()) {
      const auto node = std::ranges::find(nodes, shard.node, &ClusterNode::id);
      is_whole = is_whole && !shard.absent_since && node != nodes.end() && !node->is_away();
      if (shard.absent_since || node == nodes.end() || address_of(*node).host.empty()) continue;
      context_.reader.follow(name, address_of(*node));
    }
    for (const std::string& name : gone) context_.reader.drop(name);
    if (!is_whole || context_.reader.is_stuck()) ++turn_;
  }

  // The choice of reach() holds as long as the node announces the same address. The host is empty
  // until that choice is made.
  Address address_of(const ClusterNode& node) const {
    const auto reached = reached_.find(node.id);
    if (reached != reached_.end() &&
        (reached->second.first == node.endpoint ||
         (reached->second.first.host.empty() && !context_.servers.is_cluster)))
      return reached->second.second;
    return announced_by(node);
  }

  Address announced_by(const ClusterNode& node) const {
    if (node.endpoint.port == 0) return {};
    const bool needs_name = context_.servers.login.is_encrypted && !node.host_name.empty();
    return {needs_name ? node.host_name : node.endpoint.host, node.endpoint.port, {}};
  }

  const Context context_;
  Loop& loop_;
  ServerLine line_, probe_;
  ShardTable table_;
  std::unique_ptr<Source> group_;  // set if the server is not in a cluster
  std::vector<Address> others_;
  // By node id: the address that the node announces, and the address that is used.
  std::map<std::string, std::pair<Address, Address>> reached_;
  std::uint64_t turn_ = 0;
  bool has_begun_ = false;
  Instant listed_at_;
  std::string trouble_;
  TimerId timer_ = TimerId::none;
};

}  // namespace

std::unique_ptr<Source> watch_cluster(const Source::Context& context) {
  return std::make_unique<ClusterSource>(context);
}

}  // namespace banyan::changes
