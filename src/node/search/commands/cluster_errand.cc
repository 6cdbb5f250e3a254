// Runs a search command on all primaries of a cluster. The main worker coordinates, because it has
// the addresses of the nodes. It asks its own node like any other.
#include "node/clients/deferred.h"
#include "node/clients/slices.h"
#include "node/cluster/cluster_driver.h"
#include "node/search/commands/handlers.h"
#include "node/search/search_driver.h"
#include "search/coordinator/errand.h"

namespace banyan::node {
namespace {

class ClusterErrand final : public search::Errand {
 public:
  struct Client {
    DeferredReply reply;
    std::string user;
    unsigned database;
  };
  ClusterErrand(Node& node, search::Words words, search::Coordinator::Settings settings,
                Client client)
      : Errand(node.env().main_loop(), std::move(words), std::move(settings),
               &node.search().turns()),
        node_(node),
        client_(std::move(client)) {}

 private:
  void within_owner(const std::function<void()>& step) override {
    const Worker::Inside inside(node_.main_worker());
    step();
  }

  search::Layout find_layout() override {
    search::Layout layout{kClusterSlots};
    addresses_.clear();
    for (const auto& [id, other] : node_.cluster_driver()->state().nodes) {
      if (!other.is_voter()) continue;
      const int port = other.address.client_port(node_.settings().tls.cluster);
      const std::string host = other.address.host.empty() ? "127.0.0.1" : other.address.host;
      addresses_.push_back({host, static_cast<std::uint16_t>(port), {}});
      layout.shards.push_back({fmt::format("{}:{}", host, port)});
    }
    return layout;
  }

  void send(std::size_t shard, const search::Words& words, Duration patience,
            OnReply on_reply) override {
    node_.cluster_driver()->shard_links().ask({addresses_[shard], client_.database},
                                              search::views_of(words), patience,
                                              std::move(on_reply));
  }

  void answer(search::Coordinator& coordinator) override {
    node::answer(client_.reply,
                 [this, self = shared_from_this(), &coordinator](resp::ReplyWriter& reply) {
                   coordinator.write_answer(reply, node_.search().cursors(), client_.user,
                                            client_.reply.worker->loop().now());
                 });
  }

  Node& node_;
  const Client client_;
  std::vector<Address> addresses_;
};

}  // namespace

bool needs_coordinator(commands::Call& call) {
  const dispatch::Routes& routes = node_of(call).shared().routes;
  return routes.is_on() && call.session.is_client() && !routes.at_hand().all();
}

Result<> coordinate(commands::Call& call) {
  Node& node = node_of(call);
  if (must_not_wait(call))
    return fail(
        fmt::format("{} concerns all shards, so it cannot be part of a script or a "
                    "transaction in a cluster",
                    upper(call.spec.name)));
  if (!node.shared().routes.map().is_ok)
    return fail(Errc::custom, "CLUSTERDOWN The cluster is down");
  TRY(const DeferredReply reply, defer_reply(call));
  search::Words words(call.words.begin(), call.words.end());
  words[0] = call.spec.name;
  node.env().main_loop().post(
      [&node, words = std::move(words),
       settings = search::Coordinator::Settings{node.settings().limits.search_timeout,
                                                node.search().account(), permit_of(call),
                                                defaults_of(call), key_permit_of(call),
                                                call.reply.protocol()},
       client = ClusterErrand::Client{reply, user_name_of(call), call.db.number()}]() mutable {
        std::make_shared<ClusterErrand>(node, std::move(words), std::move(settings),
                                        std::move(client))
            ->start();
      });
  return {};
}

}  // namespace banyan::node
