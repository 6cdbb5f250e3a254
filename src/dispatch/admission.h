// Admission: which commands a client may run now, and which must wait for the end of a pause.
//
// Invariants   Answers hold as long as the policy and the session do: inside the gate, until the
//              worker steps out of it.
// Threads      Pure functions.
#pragma once

#include <span>

#include "commands/registry.h"
#include "commands/session.h"
#include "data/store/keyspace.h"
#include "dispatch/policy.h"

namespace banyan::dispatch {

// Refuses commands that are invalid, or that this client may not send. What its user may do is
// another question (rights.h).
Result<> admit(const commands::Session& session, const commands::Found& found,
               std::span<const Bytes> words);
// Subscribers of the old protocol may send little else.
Result<> admit_subscriber(const commands::Session& session, const commands::CommandSpec& spec);

// A command that is about to run.
struct Attempt {
  const commands::CommandSpec& spec;
  std::span<const store::Key> keys = {};
  Instant now{};
  bool lease_is_over = false;  // another node may be the primary by now
  bool is_scripted = false;    // a script calls it
};
// What the state of the node forbids. Every way in asks here: clients, transactions, scripts, and
// clients that have waited for keys. So does service.h, which therefore reports every refusal that
// is added here. Nothing is refused unless the policy is `restricted` or the lease is over.
Result<> admit_by_policy(const Policy& policy, const commands::Session& session,
                         const Attempt& attempt);
// Refuses a write to a key whose home is another site. This part of admit_by_policy() depends on
// the keys, so transactions and scripts ask it for each of their commands.
Result<> admit_at_home(const Policy& policy, const commands::Session& session,
                       const commands::CommandSpec& spec, std::span<const store::Key> keys);
// Why writes are not acknowledged while the disk stalls or hangs.
Error disk_is_silent();
// A pause concerns the command. It may be one of our primary's: a paused replica stands still.
bool is_paused(const Policy& policy, const commands::Session& session,
               const commands::CommandSpec& spec);
// Whether the command must wait after Policy::lag_lease is over.
bool waits_for_replicas(const Policy& policy, const commands::Session& session,
                        const commands::CommandSpec& spec);

// What EXEC answers when it is refused.
Error execabort(const Error& reason);
// How an HTTP request begins and goes on, when a web page is made to talk to us.
bool is_browser_word(Bytes word);

// Whether the reply to a command with these flags can tell what the data are.
constexpr bool may_show_data(commands::Flag flags) {
  using commands::Flag;
  return has(flags, Flag::write | Flag::readonly | Flag::may_replicate | Flag::runs_queue) &&
         !has(flags, Flag::pubsub);
}

// Whether this refusal sends a client that follows redirections to the primary.
bool names_primary(const Error& refusal);

// Whether the connection must end after this refusal, so that its client looks for the primary
// again. A load balancer or a name can still lead to the old primary when the Sentinels disconnect
// its clients. Those that come back to it would otherwise get READONLY for good.
bool is_misdirected(const Policy& policy, const commands::Session& session, const Error& refusal,
                    Instant now);

// During FAILOVER a client that follows redirections waits until the target has taken over. Before
// that, the target would send it back.
bool awaits_new_primary(const Policy& policy, const commands::Session& session,
                        const commands::CommandSpec& spec);

}  // namespace banyan::dispatch
