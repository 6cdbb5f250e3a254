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
#include "operations/report.h"

namespace banyan::deploy {

// A slot migration, as its source reports it.
struct Export {
  std::string state = {}, message = {};
  std::int64_t keys = 0, keys_sent = 0, age_s = 0;  // the age is that of its last change
};

struct Seen : Member, operations::Report {
  std::string error = {};  // why it is not up
  bool refuses_login = false;
  operations::Facts facts = {};
  std::string info = {};
  HashesByUser hashes = {};

  // Of a server in a cluster.
  std::string ip = {};
  operations::ClusterNode self = {};
  std::vector<Export> exports = {};           // the newest first
  std::vector<std::int64_t> slot_bytes = {};  // by slot, if measure_slots() has needed them

  bool is_up() const { return error.empty(); }
  bool leads() const { return is_up() && !is_sentinel && !facts.is_replica; }
  operations::Refusal why_no_writes() const { return operations::refusal_of(facts.writes_refusal); }
  // A full primary counts, because it serves reads and deletions, and must not block a remedy.
  bool serves_writes() const {
    return leads() && (why_no_writes() == operations::Refusal::none ||
                       why_no_writes() == operations::Refusal::memory);
  }
  std::int64_t figure(Bytes field) const;  // a number in INFO, or 0
  // Returns what a Sentinel says of the group, or null if it does not watch it.
  const operations::Watch* watch() const {
    return watches.empty() ? nullptr : &watches.begin()->second;
  }
};

struct View {
  Description description;
  HashesByUser hashes;
  std::vector<Seen> members;
};

View observe(Wire& wire, const Description& description, const HashesByUser& hashes,
             const std::vector<Member>& members);
// Adds the leavers that the members name. On plain machines nothing else knows of them.
// New Sentinels do not name those that they replace, so the last port of the Sentinels is tried
// too.
void find_leavers(Wire& wire, View& view, int last_sentinel_port = 0);

using operations::words_in;

}  // namespace banyan::deploy
