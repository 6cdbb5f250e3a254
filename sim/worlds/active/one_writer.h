// OneWriter: a client that is the only writer of its keys, and a plain server that gets the same
// commands afterwards, in a world of its own.
//
// How it works   Deadlines are whole seconds, and the client writes only in the middle of a second
//                by its site's clock. The plain server's clock is set to the same second, so both
//                servers see the same keys. Each transaction stores its number in a key, which
//                tells after a failure how many of them have survived.
// Invariants     A site that has come to rest has exactly what the plain server has. It has every
//                acknowledged transaction, or, if the writer's site has lost data, every one that
//                another node had.
#pragma once

#include <deque>
#include <map>

#include "programs/server/server.h"
#include "protocols/active/writes_for_test.h"
#include "resp/reply_parser.h"
#include "sim/kernel/client.h"

namespace banyan::sim {

class OneWriter {
 public:
  static constexpr Duration kLifetimeMax = 4s;
  static constexpr Duration kLatencyMeanMax = 10ms;  // or a write could miss its second

  // All keys begin with `tag`, and so lie in one slot, which a full copy takes at one moment.
  OneWriter(World& world, std::string tag, std::uint64_t seed, bool has_large_values);

  // Takes the replies, and sends the next transaction if it is time for one.
  void step(NodeId primary);
  // Call this for the nodes that keep their data if the writer's site loses its own.
  void note_held(server::Server& server) { held_ = std::max(held_, last_in(server)); }
  // The client waits until the next check if it cannot know what its site has.
  void on_crash();
  void on_loss(server::Server* successor);
  void note(Bytes event) { history_.push_back({{}, std::string(event)}); }

  // All deadlines must have passed, and the nodes must be at rest.
  Result<> check(std::span<const NodeId> nodes);
  std::uint64_t compared_keys() const { return compared_keys_; }

 private:
  struct Transaction {
    std::uint64_t number;
    UnixMs sent_at;
    std::vector<active::TestWords> commands;
  };
  struct Key {
    std::string name;
    std::size_t family;
    unsigned last_id = 0;
  };
  using Content = std::map<std::string, std::string>;

  std::uint64_t last_in(server::Server& server) const;
  const Key& sibling_of(const Key& key) const {
    return keys_[static_cast<std::size_t>(&key - keys_.data()) ^ 1U];
  }
  void draw(server::Server& server, Transaction& into);
  void fill(active::TestWords words, Key& key, Transaction& into);
  void take_replies();
  void replay(const Transaction& transaction);
  void advance_plain_clock(UnixMs to);
  Content content_of(World& world, Client& client, NodeId node) const;
  std::string history_of(const std::string& key) const;

  World& world_;
  const std::string tag_;
  Rng rng_;
  const bool has_large_values_;
  std::vector<Key> keys_;
  Client client_;
  resp::ReplyParser parser_;
  std::size_t awaited_ = 0;  // replies to the last transaction
  bool is_waiting_ = false;
  std::deque<Transaction> unchecked_;
  std::uint64_t sent_ = 0, required_ = 0, held_ = 0, compared_keys_ = 0;
  std::vector<std::pair<active::TestWords, std::string>> history_;  // a command or an event

  World plain_world_{1};
  const NodeId plain_;
  Client plain_client_{plain_world_, "client"};
};

}  // namespace banyan::sim
