// View: a description, and what the members of its deployment say at one moment.
//
// Invariants   A member counts as up only if it accepts the deployment's internal password. So a
//              server of another deployment never gets an order, whatever its address is.
// Threads      None; values. observe() waits for the members.
// Failure      A member that does not answer is in the view, with the reason.
#pragma once

#include "deploy/accounts.h"
#include "deploy/members.h"
#include "deploy/wire.h"
#include "operations/answers.h"

namespace banyan::deploy {

// A slot migration, as its source reports it.
struct Export {
  std::string state = {}, message = {};
  std::int64_t keys = 0, keys_sent = 0, age_s = 0;  // the age is that of its last change
};

struct Seen : Member {
  std::string error = {};  // why it is not up
  dashboard::Facts facts = {};
  std::string info = {};
  HashesByUser hashes = {};
  std::string users = {};  // the lines of ACL LIST
  SettingValues settings = {};

  // Of a server in a cluster.
  std::string cluster_nodes = {}, ip = {};
  std::vector<dashboard::ClusterNode> known = {};
  dashboard::ClusterNode self = {};
  std::vector<Export> exports = {};           // the newest first
  std::vector<std::int64_t> slot_bytes = {};  // by slot, if measure_slots() has needed them
  // Of a Sentinel that watches the group: the replies to SENTINEL MASTER, REPLICAS and SENTINELS.
  std::vector<resp::Value> watching = {};

  bool is_up() const { return error.empty(); }
  bool leads() const { return is_up() && !is_sentinel && !facts.is_replica; }
  // A full primary counts, because it serves reads and deletions, and must not block a remedy.
  bool serves_writes() const {
    return leads() && (facts.writes_refusal.empty() || facts.writes_refusal.starts_with("OOM"));
  }
  std::int64_t figure(Bytes field) const;  // a number in INFO, or 0
  // Returns what a Sentinel says of the primary (0), the replicas (1) or the other Sentinels (2).
  std::vector<dashboard::Watched> watched(std::size_t reply) const;
};

struct View {
  Description description;
  HashesByUser hashes;
  std::vector<Seen> members;
};

View observe(Wire& wire, const Description& description, const HashesByUser& hashes,
             const std::vector<Member>& members);
// Adds the leavers that the members name. On plain machines nothing else knows of them.
void find_leavers(Wire& wire, View& view);

using dashboard::words_in;

}  // namespace banyan::deploy
