// How a ClientCensus looks into the connections, which keep their own records for it.
#include <algorithm>

#include "dispatch/client_state.h"
#include "node/clients/client_census.h"
#include "node/clients/connection.h"

namespace banyan::node {
namespace {

ClientCensus::Share share_of(const Connection& connection) {
  const std::size_t bytes = connection.memory_bytes();
  if (connection.session().kind != commands::SessionKind::normal) return {.memory_bytes = bytes};
  const dispatch::ClientState* const state = dispatch::find_state(connection.session());
  return {.clients = 1,
          .blocked = connection.is_blocked() ? 1U : 0U,
          .subscribed = connection.is_subscribed() ? 1U : 0U,
          .watching = state != nullptr && !state->watches.keys.empty() ? 1U : 0U,
          .memory_bytes = bytes};
}

}  // namespace

void ClientCensus::list(Connection& connection) {
  connection.census_record_.is_listed = true;
  listed_.insert(&connection);
}

void ClientCensus::forget(Connection& connection) {
  replace_share(connection.census_record_, {});
  listed_.erase(&connection);
}

void ClientCensus::replace_share(Record& record, const Share& share) {
  for (const auto field : {&Share::clients, &Share::blocked, &Share::subscribed, &Share::watching,
                           &Share::memory_bytes})
    sum_.*field += share.*field - record.share.*field;
  record.share = share;
}

ClientCensus::Totals ClientCensus::count() {
  Totals totals;
  std::erase_if(listed_, [&](Connection* connection) {
    Record& record = connection->census_record_;
    replace_share(record, share_of(*connection));
    totals.input_max = std::max(totals.input_max, connection->input_capacity());
    totals.output_max = std::max(totals.output_max, connection->output().memory_bytes());
    totals.shared_bytes += connection->output().shared_bytes();
    record.is_listed = connection->input_bytes() > 0 || !connection->output().empty();
    return !record.is_listed;
  });
  totals.sum = sum_;
  return totals;
}

}  // namespace banyan::node
