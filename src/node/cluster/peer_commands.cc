#include "node/cluster/peer_commands.h"

#include "node/clients/worker.h"
#include "node/cluster/cluster_driver.h"
#include "node/search/search_driver.h"

namespace banyan::node {
namespace {

struct PeerCommand {
  unsigned database;
  std::vector<std::string> words;
};

Address address_of_peer(const Node& node, const cluster::Node& peer) {
  const int port = peer.address.client_port(node.settings().tls.cluster);
  return {peer.address.host, static_cast<std::uint16_t>(port), {}};
}

// Runs the commands from the last to the first, until one fails. That something "already exists" is
// no failure.
void run_in_turn(Node& node, const Address& peer, std::vector<PeerCommand> commands,
                 OnPeerDone done) {
  const PeerCommand command = std::move(commands.back());
  commands.pop_back();
  node.cluster_driver()->shard_links().ask(
      {peer, command.database}, std::vector<Bytes>(std::from_range, command.words), 2s,
      [&node, peer, rest = std::move(commands),
       done = std::move(done)](const Result<resp::Value>& reply) mutable {
        if (!reply) return done(reply.error().describe());
        if (reply->is_error() && !reply->text.ends_with("already exists")) return done(reply->text);
        if (rest.empty()) return done("");
        const Worker::Inside inside(node.main_worker());
        run_in_turn(node, peer, std::move(rest), std::move(done));
      });
}

}  // namespace

void run_on_peer(Node& node, const cluster::Node& peer, const std::vector<std::string>& words,
                 OnPeerDone done) {
  run_in_turn(node, address_of_peer(node, peer), {{0, words}}, std::move(done));
}

bool lacks_functions(Node& node, const cluster::Node& peer) {
  return peer.slots.empty() &&
         (!node.shared().functions.all().empty() || !node.search().catalogs().empty());
}

void copy_functions(Node& node, const cluster::Node& peer, Task done) {
  std::vector<PeerCommand> loads;
  for (const auto& [database, catalog] : node.search().catalogs())
    loads.push_back({database, {"FT._MERGE", catalog}});
  for (const auto& [name, library] : node.shared().functions.all())
    loads.push_back({0, {"FUNCTION", "LOAD", library->text}});
  CHECK(!loads.empty());
  const Address to = address_of_peer(node, peer);
  run_in_turn(node, to, std::move(loads),
              [&node, to, done = std::move(done)](const std::string& error) mutable {
                if (!error.empty())
                  node.logger().warning(
                      "Could not copy the functions to the new node {}: {}. Check masterauth, and "
                      "load them there with FUNCTION RESTORE.",
                      to.to_string(), error);
                done();
              });
}

}  // namespace banyan::node
