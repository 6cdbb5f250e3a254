// Deployment: three whole servers with their arbiter, on which an operator and bad luck act.
//
// Vocabulary   The servers are a, b and c; a is the first primary. The *arbiter* is a Sentinel, or
//              two more shards of a cluster. A server without an append-only file loses all
//              writes since its last snapshot in a crash. The others use `appendfsync always`.
// Threads      None.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "resp/reply_parser.h"
#include "sim/worlds/histories/data_files.h"
#include "sim/worlds/histories/setup.h"
#include "sim/worlds/server_node.h"

namespace banyan::sim::histories {

class Deployment {
 public:
  using Words = std::vector<std::string>;

  // All servers are in step afterwards, and have saved write 0.
  Deployment(const Setup& setup, std::uint64_t seed);

  World& world() { return world_; }
  const Setup& setup() const { return setup_; }
  Mode mode() const { return setup_.mode; }
  NodeId node(std::size_t server) const { return world_.nodes().at(server); }
  bool is_up(std::size_t server) const { return world_.is_up(node(server)); }
  bool leads(std::size_t server);

  // An error if there is no reply.
  resp::Value call(std::size_t server, const Words& words) { return ask(node(server), words); }
  resp::Value call_sentinel(const Words& words) { return ask(arbiter(), words); }
  // The primary of the group, according to the arbiter.
  std::optional<std::size_t> named_primary();
  // The server to which the arbiter sends clients. After a slot move, that is x.
  std::optional<std::size_t> named_owner();
  bool write(std::size_t server, unsigned number);
  // Returns when the arbiter names the new owner, or when the move has failed.
  void move_slot(bool by_keys);

  // The options with which a server starts.
  struct Options {
    bool has_aof = false;
    bool loads_slowly = false;  // until finish_loads()
  };
  Options& options(std::size_t server) { return options_.at(server); }
  void finish_loads();

  DataFiles files(std::size_t server) { return {world_.disk(node(server)), flushed_}; }
  // The files with write 0.
  const DataFiles::Contents& backup(std::size_t server) const { return originals_.at(server).data; }
  void restore_configuration(std::size_t server);

  // A server that has founded a group of its own unseen by the Sentinel cannot be told from a
  // stranger, which must be left alone. The operator makes it follow.
  void enrol_strangers();

  // What the server has in memory, or in its files if it is down or loading.
  Writes copy_of(std::size_t server);
  // One server leads, the arbiter names it, and the others are in step with it.
  std::optional<std::size_t> primary_of_whole_group();
  // Returns a text by which the search recognises a state that it has visited. The text leaves out
  // offsets, random ids and the phase of timers.
  std::string describe_state();

 private:
  NodeId arbiter() const { return world_.nodes().back(); }
  std::optional<std::size_t> named_for(const std::string& key);
  resp::Value ask(NodeId to, const Words& words);
  std::string configuration(std::size_t number) const;
  void add(const std::string& name);
  void form_cluster();
  void wait_for(const char* what, const std::function<bool()>& holds);
  std::string describe_server(std::size_t server);
  std::string describe_arbiter();

  Setup setup_;
  World world_;
  std::array<Options, kHoldersMax> options_{};
  Writes flushed_ = 0;
  NodeId client_{};
  struct Originals {
    DataFiles::Contents data;
    std::string nodes_conf;
  };
  std::array<Originals, kServers> originals_;
};

}  // namespace banyan::sim::histories
