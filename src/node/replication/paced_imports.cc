#include "node/replication/paced_imports.h"

#include "node/clients/all_workers.h"
#include "node/clients/durability.h"
#include "node/log/acknowledgements.h"

namespace banyan::node {

// Returns how far the confirmations that clients wait for have come, or nothing if they wait for
// none.
std::optional<std::int64_t> PacedImports::awaited_confirmation() const {
  constexpr Duration kRecent = 60s;
  if (node_.policy().is_replica) return std::nullopt;
  if (node_.settings().replication.needs_quorum()) return node_.durability().safe().bytes();
  const std::optional<Instant> waited_at = node_.acknowledgements().last_wait_for_replicas();
  const bool is_awaited = bounded_lag_.core().bound() > Duration{} ||
                          (waited_at && node_.main_worker().loop().now() - *waited_at < kRecent);
  return is_awaited ? bounded_lag_.best_confirmed() : std::nullopt;
}

void PacedImports::on_turn() {
  const dispatch::ImportCredit& credit = node_.policy().import_credit;
  const std::optional<std::int64_t> confirmed = awaited_confirmation();
  if (!confirmed) {
    if (!credit.is_limited()) return;
    core_.reset();
    return allow(dispatch::ImportCredit::kUnlimited);
  }
  const replication::ImportPace::Step step = core_.look({.is_spent = credit.is_spent(),
                                                         .log_end = node_.log().next().bytes(),
                                                         .confirmed = *confirmed,
                                                         .bound = bounded_lag_.core().bound()},
                                                        node_.main_worker().loop().now());
  if (step.wants_ack) node_.acknowledgements().request();
  if (step.window) allow(*step.window);
}

void PacedImports::allow(std::int64_t bytes) {
  if (node_.policy().import_credit.replace(bytes) <= 0) retry_paused_clients(node_);
}

}  // namespace banyan::node
