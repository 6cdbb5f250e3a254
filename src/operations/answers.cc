#include "operations/answers.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/amounts.h"
#include "base/host_port.h"
#include "base/number.h"
#include "resp/info_text.h"

namespace banyan::operations {
namespace {

using resp::info_index;
using resp::info_item;

std::int64_t number_of(Bytes text) { return parse_int(text).value_or(0); }

struct Primary {
  Bytes host, port, error;
};

// Redis and Valkey do not report that they refuse writes. This class
// concludes it from their other fields.
class RefusalSigns {
 public:
  void take(Bytes name, Bytes value) {
    has_aof_failed_ |= name == "aof_last_write_status" && value == "err";
    has_save_failed_ |= name == "rdb_last_bgsave_status" && value == "err";
    has_sent_misconf_ |= name == "errorstat_MISCONF";
    lacks_replicas_ |= name == "min_slaves_good_slaves" && value == "0";
    lacks_majority_ |= name == "quorum_majority" && value == "0";
    never_evicts_ |= name == "maxmemory_policy" && value == "noeviction";
    if (name == "mem_not_counted_for_evict") uncounted_memory_ = number_of(value);
  }

  // Returns an empty text if nothing shows that writes are refused.
  Bytes refusal(const Facts& facts) const {
    if (facts.reports_service) return {};
    if (has_aof_failed_) return "MISCONF Errors writing to the AOF file";
    // INFO does not show stop-writes-on-bgsave-error, but a refused write shows that it is on.
    if (has_save_failed_ && has_sent_misconf_) return "MISCONF The last snapshot was not saved";
    if (facts.is_replica) return {};
    if (lacks_replicas_) return "NOREPLICAS No replica is in sync";
    if (facts.lacks_lease) return "NOREPLICAS This primary holds no lease";
    if (lacks_majority_) return "NOREPLICAS No majority of the voters follows this primary";
    if (never_evicts_ && facts.memory_max > 0 &&
        facts.memory - uncounted_memory_ > facts.memory_max)
      return "OOM The memory is full, and no key may be evicted";
    return {};
  }

 private:
  bool has_aof_failed_ = false, has_save_failed_ = false;
  bool has_sent_misconf_ = false, lacks_replicas_ = false, never_evicts_ = false;
  bool lacks_majority_ = false;
  std::int64_t uncounted_memory_ = 0;
};

// Reads the fields that report failures.
void take_failure_field(Facts& facts, Bytes name, Bytes value) {
  if (name == "replica_failed_write") facts.copy_error = fmt::format("cannot apply {}", value);
  if (name == "master_copy_refused") facts.copy_error = "keeps writes that the primary lacks";
  facts.refuses_copy |= name == "master_copy_refused";
  if (name.starts_with("tls_"))
    for (const char* const role : {"server", "client", "ca"})
      if (name == certificate_field(role)) facts.certificates[role] = number_of(value);
  if (name == "master_sync_error")
    facts.copy_error = fmt::format("cannot load the snapshot: {}", value);
  if (name == "memory_full_limit") facts.full_limit = value;
  if (name == "memory_full_holders") facts.memory_holders = value;
  if (name == "dropped_writes_file") facts.dropped_file = value;
  if (name == "refused_replica0") facts.refused_replica = value;
  facts.has_wrong_login |= name == "acl_accepts_masterauth" && value == "0";
  if (name == "total_error_replies") facts.errors += number_of(value);
  if (name == "errorstat_MOVED" || name == "errorstat_ASK")
    facts.errors -= number_of(info_item(value, "count"));
  facts.reports_service |= name == "serves_writes";
  facts.is_tilted |= name == "sentinel_tilt" && value == "1";
  facts.lacks_site_data |= name == "active_lost_data" && value == "1";
  if (value == "err") {
    if (name == "rdb_last_bgsave_status") facts.disk_error = "could not save its last snapshot";
    if (name == "aof_last_bgrewrite_status")
      facts.disk_error = "could not rewrite its append-only file, which keeps growing";
    if (name == "aof_last_write_status") facts.disk_error = "cannot write its append-only file";
  }
  if (const std::size_t text = value.find(",text=");
      info_index(name, "link_error") && text != Bytes::npos)
    facts.link_errors.push_back({.peer = std::string(info_item(value, "peer")),
                                 .name = std::string(info_item(value, "name")),
                                 .text = std::string(value.substr(text + 6))});
}

// Reads the fields that describe the server's replicas, voters and sites.
void take_partner_field(Facts& facts, Bytes name, Bytes value) {
  facts.needs_replica |= name == "min_slaves_good_slaves";
  if (name == "primary_max_lag_ms") facts.lag_bound_ms = number_of(value);
  facts.delays_writes |= name == "primary_max_lag_state" && value == "delaying";
  facts.needs_lease |= name == "primary_lease_state";
  facts.lacks_lease |= name == "primary_lease_left_ms" && value == "0";
  facts.is_in_quorum_mode |= name == "quorum_state";
  facts.is_elected |= name == "quorum_state" && value == "leading";
  if (name == "quorum_self") facts.voter = value;
  if (name == "quorum_members") facts.voters = value;
  if (name == "quorum_complete") facts.is_complete = value == "1";
  if (name == "cluster_slots_unsaved") facts.unsaved_slots = number_of(value);
  if (name == "cluster_slots_kept") facts.kept_slots = number_of(value);
  if (name == "active_site") facts.site = value;
  if (info_index(name, "active_peer"))
    facts.sites.push_back({.name = std::string(info_item(value, "name")),
                           .state = std::string(info_item(value, "state")),
                           .lag_ms = number_of(info_item(value, "lag_ms"))});
  if (!info_index(name, "slave")) return;
  constexpr std::int64_t kUnheardS = 4;
  const Bytes port = info_item(value, "port");
  const std::int64_t lag_s =
      std::clamp<std::int64_t>(number_of(info_item(value, "lag")), 0, 1 << 30);
  (port == "0" ? facts.relays : facts.replicas)
      .push_back({.address = address_text(info_item(value, "ip"), port),
                  .offset = number_of(info_item(value, "offset")),
                  .lag_ms = parse_int(info_item(value, "delay_ms"))
                                .value_or(std::max<std::int64_t>(lag_s - 1, 0) * 1000),
                  .is_unheard = lag_s >= kUnheardS});
}

void take_search_field(Facts& facts, Bytes name, Bytes value) {
  if (name == "search_number_of_indexes") facts.index_count = number_of(value);
  if (name == "search_blocked_by_slot") facts.open_slot = number_of(value);
  if (name == "search_used_memory_indexes") facts.index_memory = number_of(value);
  if (const std::size_t text = value.find(",name=");
      info_index(name, "search_index") && text != Bytes::npos)
    facts.indexes.push_back({.name = std::string(value.substr(text + 6)),
                             .state = std::string(info_item(value, "state")),
                             .percent = number_of(info_item(value, "percent")),
                             .failures = number_of(info_item(value, "failures")),
                             .memory = number_of(info_item(value, "memory"))});
}

void take_disk_field(Facts& facts, Bytes name, Bytes value) {
  Facts::DataDisk& disk = facts.disk;
  for (const auto& [its_name, field] : {std::pair("capacity", &disk.capacity),
                                        {"values", &disk.values},
                                        {"value_bytes", &disk.value_bytes},
                                        {"movable_memory", &disk.movable_memory},
                                        {"misses", &disk.misses},
                                        {"waits", &disk.waits},
                                        {"wait_usec", &disk.wait_us}})
    if (name == its_name) *field = std::clamp<std::int64_t>(number_of(value), 0, INT64_MAX / 128);
  if (name != "status") return;
  disk.status = value;
  if (value == "unwritable") facts.disk_error = "cannot move values to its disk";
  if (value == "hanging") facts.disk_error = "gets no answer from the disk with its values";
  if (value == "damaged") facts.disk_error = "cannot read a value from its disk";
}

void take_field(Facts& facts, Primary& primary, Bytes name, Bytes value) {
  const struct {
    Bytes name;
    std::int64_t& field;
  } numbers[] = {{"used_memory", facts.memory},
                 {"maxmemory", facts.memory_max},
                 {"instantaneous_ops_per_sec", facts.requests},
                 {"connected_clients", facts.clients},
                 {"maxclients", facts.clients_max},
                 {"total_system_memory", facts.machine_memory},
                 {"memory_budget", facts.memory_budget},
                 {"min_slaves_good_slaves", facts.good_replicas},
                 {"pubsub_channels", facts.channels},
                 {"uptime_in_seconds", facts.uptime_s},
                 {"total_commands_processed", facts.commands},
                 {"tool_commands_processed", facts.tool_commands},
                 {"keyspace_hits", facts.hits},
                 {"keyspace_misses", facts.misses},
                 {"evicted_keys", facts.evictions},
                 {"worker_threads", facts.workers},
                 {"slave_priority", facts.priority},
                 {facts.is_replica ? "slave_repl_offset" : "master_repl_offset", facts.offset}};
  for (const auto& each : numbers)
    if (each.name == name) each.field = number_of(value);
  if (constexpr Bytes kDisk = "data_disk_"; name.starts_with(kDisk))
    take_disk_field(facts, name.substr(kDisk.size()), value);
  if (name == "used_cpu_sys" || name == "used_cpu_user")
    facts.cpu_ms += static_cast<std::int64_t>(parse_double(value).value_or(0) * 1000);
  if (name == "total_net_input_bytes" || name == "total_net_output_bytes")
    facts.net_bytes += number_of(value);
  if (name == "server_time_usec") facts.clock_ms = number_of(value) / 1000;
  if (name == "config_file") facts.config_file = value;
  if (name == "run_id") facts.run_id = value;
  if (name == "redis_version" && facts.version.empty()) facts.version = fmt::format("{}", value);
  if (name == "valkey_version") facts.version = fmt::format("Valkey {}", value);
  if (name == "banyan_version") facts.version = fmt::format("Banyan {}", value);
  if (name == "availability_zone") facts.zone = value;
  if (name == "redis_mode" || name == "server_mode") facts.mode = value;
  if (info_index(name, "master")) facts.watched.emplace_back(info_item(value, "name"));
  if (name == "role") facts.is_replica = value == "slave";
  if (name == "loading") facts.is_loading = value == "1";
  if (name == "reads_refusal") facts.is_indexing = value.starts_with("INDEXING");
  if (name == "reads_refusal" && !facts.is_indexing) facts.reads_refusal = value;
  take_search_field(facts, name, value);
  if (name == "writes_refusal") facts.writes_refusal = value;
  if (name == "master_host") primary.host = value;
  if (name == "master_port") primary.port = value;
  if (name == "master_link_status") facts.is_linked = value == "up";
  if (name == "master_link_error") primary.error = value;
  if (name == "aof_enabled") facts.has_aof = value == "1";
  if (name == "backup_age_seconds") facts.backup.emplace();
  if (facts.backup) facts.backup->take_info_field(name, value);
  if (info_index(name, "db")) {
    const std::int64_t keys = number_of(info_item(value, "keys"));
    facts.keys += keys;
    facts.keys_by_database[number_of(name.substr(2))] = keys;
  }
}

Watched read_one(const resp::Value& entry) {
  constexpr std::int64_t kPingDelayMaxMs = 2'000;
  Bytes host, port;
  Watched watched;
  for (std::size_t i = 0; i + 1 < entry.items.size(); i += 2) {
    const std::string &name = entry.items[i].text, &value = entry.items[i + 1].text;
    if (name == "ip") host = value;
    if (name == "port") port = value;
    if (name == "quorum") watched.quorum = number_of(value);
    if (name == "flags") watched.flags = value;
    if (name == "runid") watched.run_id = value;
    if (name == "master-link-status") watched.is_linked = value == "ok";
    if (name == "missing-permissions") watched.missing_rights = value;
    if (name == "last-ping-sent") watched.is_reached = number_of(value) <= kPingDelayMaxMs;
  }
  // The flag master_down of a Sentinel is its opinion of the primary.
  watched.is_down = watched.flags.contains("s_down") || watched.flags.contains("o_down");
  watched.is_reached &= !watched.is_down && !watched.flags.contains("disconnected");
  watched.address = address_text(host, port);
  return watched;
}

}  // namespace

std::vector<CommandStats> read_command_stats(Bytes text) {
  constexpr Bytes kStats = "cmdstat_", kTimes = "latency_percentiles_usec_";
  std::vector<CommandStats> all;
  for (auto [name, fields] : resp::info_fields(text)) {
    if (name.starts_with(kStats)) {
      name.remove_prefix(kStats.size());
      all.push_back({.name = std::string(name),
                     .calls = number_of(info_item(fields, "calls")),
                     .us = number_of(info_item(fields, "usec"))});
    } else if (name.starts_with(kTimes)) {
      name.remove_prefix(kTimes.size());
      const auto its = std::ranges::find(all, name, &CommandStats::name);
      const double p99 = parse_double(info_item(fields, "p99")).value_or(0);
      if (its != all.end()) its->p99_us = static_cast<std::int64_t>(p99);
    }
  }
  return all;
}

std::string address_text(Bytes host, Bytes port) {
  const bool is_ipv6 = host.find(':') != Bytes::npos && !host.starts_with('[');
  return fmt::format("{}{}{}:{}", is_ipv6 ? "[" : "", host, is_ipv6 ? "]" : "", port);
}

std::optional<Address> parse_address(Bytes text) {
  const auto parts = split_host_port(text);
  if (!parts || parts->host.empty()) return std::nullopt;
  return Address{.host = std::string(parts->bare_host()), .port = parts->port, .path = {}};
}

Facts read_info(Bytes text) {
  Facts facts;
  Primary primary;
  RefusalSigns signs;
  for (const auto& [name, value] : resp::info_fields(text)) {
    take_field(facts, primary, name, value);
    take_partner_field(facts, name, value);
    take_failure_field(facts, name, value);
    signs.take(name, value);
  }
  if (facts.writes_refusal.empty()) facts.writes_refusal = signs.refusal(facts);
  if (facts.is_replica) facts.primary = address_text(primary.host, primary.port);
  if (!primary.error.empty())  // it adds advice to the peer's error
    facts.link_errors.insert(facts.link_errors.begin(),
                             {facts.primary, "", std::string(primary.error)});
  return facts;
}

std::int64_t Facts::fixed_memory() const {
  return std::max<std::int64_t>(memory - disk.movable_memory, 0);
}

// The disk is of use only while a tenth of the memory is left for values that can move.
std::int64_t Facts::data_max() const {
  if (memory_max <= 0 || disk.capacity == 0) return memory_max;
  const auto limit = static_cast<double>(memory_max);
  const double by_keys =
      static_cast<double>(data()) * 0.9 * limit / static_cast<double>(fixed_memory() + 1);
  return static_cast<std::int64_t>(std::clamp(
      by_keys, limit, std::max(limit, std::min(limit + static_cast<double>(disk.capacity), 1e18))));
}

const Facts::LinkError* Facts::link_error(Bytes peer) const {
  const auto found = std::ranges::find(link_errors, peer, &LinkError::peer);
  return found == link_errors.end() ? nullptr : &*found;
}

Refusal refusal_of(Bytes error) {
  constexpr std::pair<Bytes, Refusal> kCodes[] = {
      {"", Refusal::none},           {"OOM", Refusal::memory},
      {"MISCONF", Refusal::disk},    {"NOREPLICAS", Refusal::replicas},
      {"BEHIND", Refusal::replicas}, {"CLUSTERDOWN", Refusal::cluster},
      {"PAUSED", Refusal::pause},    {"SITELAG", Refusal::site_lag}};
  const Bytes code = take_until(error, ' ');
  for (const auto& [name, refusal] : kCodes)
    if (name == code) return refusal;
  return Refusal::other;
}

// Redis 5 has the code ERR for a wrong password, and all versions have it for a renamed command.
bool concerns_login(Bytes error) {
  constexpr Bytes kSigns[] = {"NOAUTH", "WRONGPASS", "NOPERM", "AUTH: ERR", "ERR unknown"};
  return !error.contains(kNoRoomForClients) &&
         std::ranges::any_of(kSigns, [&](Bytes sign) { return error.contains(sign); });
}

std::string awaited_save(Bytes name, const Facts& facts, bool is_leaver) {
  if (is_leaver && facts.kept_slots > 0)
    return fmt::format("{} may have the only saved copy of {} that it has moved away", name,
                       counted(facts.kept_slots, "slot"));
  if (facts.unsaved_slots == 0) return "";
  return fmt::format("{} has not saved the keys of {} that it has received{}", name,
                     counted(facts.unsaved_slots, "slot"),
                     facts.disk_error.empty() ? "" : ", and " + facts.disk_error);
}

std::vector<std::string> words_in(Bytes text) {
  std::vector<std::string> words;
  while (!text.empty())
    for (Bytes part = take_until(text, ' '); !part.empty();)
      if (const Bytes word = take_until(part, ','); !word.empty()) words.emplace_back(word);
  return words;
}

std::vector<Watched> read_watched(const resp::Value& reply) {
  std::vector<Watched> all;
  if (!reply.items.empty() && !reply.items[0].is_aggregate()) {
    all.push_back(read_one(reply));
  } else {
    for (const resp::Value& entry : reply.items) all.push_back(read_one(entry));
  }
  return all;
}

}  // namespace banyan::operations
