#include "protocols/sentinel/info.h"

#include <algorithm>

#include "base/number.h"
#include "base/take_until.h"
#include "protocols/quorum/guesses.h"
#include "resp/info_text.h"

namespace banyan::sentinel {
namespace {

constexpr std::int64_t kSecondsMax = std::int64_t{1} << 32;  // so that a Duration holds them

int parse_port(Bytes text) {
  const auto port = parse_int(text);
  return port && *port > 0 && *port <= 65535 ? static_cast<int>(*port) : 0;
}

// "ip=10.0.0.2,port=6379,state=online,..."; before Redis 2.8 "10.0.0.2,6379,online".
void add_replica(Bytes value, std::vector<Address>& replicas) {
  const bool has_names = value.contains('=');
  Address address;
  address.host = has_names ? resp::info_item(value, "ip") : take_until(value, ',');
  address.port = parse_port(has_names ? resp::info_item(value, "port") : take_until(value, ','));
  if (!address.host.empty() && address.port != 0) replicas.push_back(std::move(address));
}

// The fields of INFO from which the history and the tenure are derived at the end, since they may
// come in any order.
struct Clues {
  std::optional<quorum::History> history;
  std::optional<quorum::Tenure> tenure;
  quorum::Position previous;
  Duration uptime{};
  bool has_started_empty = false;
};

void read_clue(Bytes name, Bytes value, Clues& clues) {
  if (name == "repl_history") clues.history = quorum::History::parse(value);
  if (name == "primary_tenure") clues.tenure = quorum::parse_tenure(value);
  if (name == "master_replid2") clues.previous.replid = value;
  if (name == "second_repl_offset")
    clues.previous.offset = std::max<std::int64_t>(parse_int(value).value_or(0), 1) - 1;
  if (name == "uptime_in_seconds")
    clues.uptime = std::chrono::seconds(
        std::clamp<std::int64_t>(parse_int(value).value_or(0), 0, kSecondsMax));
  if (name == "primary_started_empty") clues.has_started_empty = value == "1";
}

void read_identity(Bytes name, Bytes value, Info& info) {
  if (name == "run_id") info.run_id = value;
  if (name == "banyan_version") info.is_ours = true;
  if (name == "master_replid") info.replid = value;
  if (name == "primary_is_behind") info.is_behind = value == "1";
  if (name == "replica_only_loaded") info.has_only_loaded = value == "1";
  if (name == "master_failover_state") info.is_handing_over = value != "no-failover";
  if ((name == "primary_lease_state" && value == "asking") || name == "primary_waits_for_loading")
    info.is_asking = true;
  if (name == "primary_restored") info.is_restored = value == "1";
  if (name == "master_sync_in_progress") info.is_syncing = value == "1";
  if (name == "primary_is_leaving") info.is_leaving = value == "1";
}

void read_field(Bytes name, Bytes value, Info& info) {
  const auto integer = [&](std::int64_t otherwise) { return parse_int(value).value_or(otherwise); };
  if (name == "dropped_writes") info.dropped_writes = integer(0);
  if (name == "dropped_writes_file") info.dropped_file = value;
  if (name == "quorum_state") info.has_quorum = true;
  if (name == "primary_max_lag_ms")
    info.lag_bound =
        std::chrono::milliseconds(std::clamp<std::int64_t>(integer(0), 0, kSecondsMax));
  if (name == "quorum_self") info.is_voter = !value.empty();
  if (name == "role") info.is_replica = value == "slave";
  if (resp::info_index(name, "db")) info.has_keys = true;
  if (name == "loading") info.is_loading = value == "1";
  if (name == "reads_refusal") info.is_indexing = value.starts_with("INDEXING");
  if (resp::info_index(name, "slave")) add_replica(value, info.replicas);
  if (resp::info_index(name, "refused_replica")) add_replica(value, info.refused_replicas);
  if (name == "better_replica") add_replica(value, info.better_replicas);
  if (name == "acl_changes") info.acl_changes = parse_int(value).value_or(0);
  if (name == "master_copy_refused") info.refuses_copy = true;
  if (name == "master_host") info.primary.host = value;
  if (name == "master_port") info.primary.port = parse_port(value);
  if (name == "master_link_status") info.is_link_up = value == "up";
  if (name == "master_link_down_since_seconds")
    info.link_down = std::chrono::seconds(std::clamp<std::int64_t>(integer(0), 0, kSecondsMax));
  if (name == "slave_priority") info.priority = integer(100);
  // A replica reports both offsets: slave_repl_offset is the one that counts.
  if (name == "slave_repl_offset" || (name == "master_repl_offset" && !info.is_replica))
    info.offset = integer(0);
  if (name == "replica_announced") info.is_announced = integer(1) != 0;
}

}  // namespace

Info parse_info(Bytes text) {
  Info info;
  Clues clues;
  for (const auto& [name, value] : resp::info_fields(text)) {
    read_clue(name, value, clues);
    read_identity(name, value, info);
    read_field(name, value, info);
  }
  info.history = clues.history.value_or(
      quorum::guess_history(clues.previous, {info.replid, info.offset}, info.has_keys));
  if (!info.is_replica)
    info.tenure = clues.tenure.value_or(
        quorum::guess_tenure(info.has_keys, clues.has_started_empty, info.is_behind, clues.uptime));
  return info;
}

}  // namespace banyan::sentinel
