// Deployment: three whole servers with their arbiter, on which an operator and bad luck act.
//
// Vocabulary   The servers are a, b and c; a is the first primary. The *arbiter* is a Sentinel, or
//              two more shards of a cluster. Each write creates a key of its own, so a *copy* of
//              the data is a set of numbers. The servers save snapshots and have no append-only
//              file, so a crash loses all writes since the last snapshot.
// Threads      None.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "resp/reply_parser.h"
#include "sim/worlds/server_node.h"

namespace banyan::sim::histories {

enum class Mode : std::uint8_t { sentinel, leases, cluster };
inline constexpr std::array<const char*, 3> kModeNames = {"sentinel", "leases", "cluster"};
inline constexpr std::size_t kServers = 3;

using Writes = std::uint64_t;  // bit n stands for write n

class Deployment {
 public:
  using Words = std::vector<std::string>;

  // All servers are in step afterwards, and have saved write 0.
  Deployment(Mode mode, std::uint64_t seed);

  World& world() { return world_; }
  Mode mode() const { return mode_; }
  NodeId node(std::size_t server) const { return servers_.at(server); }
  bool is_up(std::size_t server) const { return world_.is_up(node(server)); }
  bool leads(std::size_t server);

  // An error if there is no reply.
  resp::Value call(std::size_t server, const Words& words) { return ask(node(server), words); }
  resp::Value call_sentinel(const Words& words) { return ask(arbiters_.front(), words); }
  // The server to which the arbiter sends clients.
  std::optional<std::size_t> named_primary();
  bool write(std::size_t server, unsigned number);

  // These change the disk of a server that is down.
  void remove_data(std::size_t server);
  void roll_back(std::size_t server);  // to the snapshot with write 0
  void restore_configuration(std::size_t server);

  // A server that has founded a group of its own unseen by the Sentinel cannot be told from a
  // stranger, which must be left alone. The operator makes it follow.
  void enrol_strangers();

  // What the server has in memory, or in its snapshot if it is down.
  Writes copy_of(std::size_t server);
  Writes in_files_of_dropped_writes(std::size_t server);
  // One server leads, the arbiter names it, and the others are in step with it.
  std::optional<std::size_t> primary_of_whole_group();
  // Returns a text by which the search recognises a state that it has visited. The text leaves out
  // offsets, random ids and the phase of timers.
  std::string describe_state();

 private:
  resp::Value ask(NodeId to, const Words& words);
  std::string configuration(std::size_t number) const;
  NodeId add(const std::string& name, std::size_t number);
  void form_cluster();
  void wait_for(const char* what, const std::function<bool()>& holds);
  std::string describe_server(std::size_t server);
  std::string describe_arbiter();

  Mode mode_;
  World world_;
  std::vector<NodeId> servers_, arbiters_;
  NodeId client_{};
  struct Originals {
    std::string snapshot, nodes_conf;
  };
  std::array<Originals, kServers> originals_;
};

}  // namespace banyan::sim::histories
