// The codes of the findings, and the one table that says what each of them means. The incidents,
// the clauses of the headline, the alerts that follow the headline, and the list in
// docs/operation/findings.md all come from that table.
//
// Invariants   The names are part of the dashboard's API and of its alerts, so they do not change.
// Threads      None; a table.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "base/bytes.h"

namespace banyan::operations {

// Causes stand before their effects. A finding can explain only those with a later code.
enum class Code : std::uint8_t {
  no_servers,
  certificate_expired,
  machine_down,
  machine_unseen,
  password_differs,
  node_down,
  node_unseen,
  proxy_down,
  clients_full,
  node_refuses,
  connections_fail,
  service_down,
  sentinel_lacks_rights,
  users_differ,
  login_refused,
  question_refused,
  backup_down,
  link_failing,
  disk_error,
  loading,
  replica_refused,
  sentinel_tilted,
  site_unlinked,
  slots_unowned,
  not_restored,
  no_primary,
  primary_unseen,
  replica_stale,
  two_primaries,
  former_primary,
  sentinel_disagrees,
  no_sentinels,
  few_sentinels,
  quorum_too_high,
  few_voters,
  voter_not_voting,
  no_quorum,
  voters_missing,
  voter_incomplete,
  site_incomplete,
  memory_full,
  values_on_disk,
  writes_refused,
  reads_refused,
  writes_delayed,
  searches_fail,
  slot_open,
  index_failed,
  index_building,
  index_rejects_keys,
  indexes_large,
  no_proxy,
  proxy_failing,
  no_successor,
  backups_behind,
  backups_missing,
  critical_machine,
  critical_zone,
  certificate_expiring,
  dropped_writes,
  max_lag_differs,
  series_settings_differ,
  lease_differs,
  voters_differ,
  voter_not_durable,
  site_not_durable,
  users_unseen,
  slot_too_heavy,
  skew_remains,
  shards_needed,
  dashboard,
};

// What a finding can be in an incident. Any finding can begin one, and an `effect` can also belong
// to that of another finding. Findings with the same code are taken for one mistake that was made
// in several places, unless the code is *local*: then they must also share a node.
enum class Bearing : std::uint8_t { cause, local_cause, effect, local_effect };

// The failures that the headline names, in this order (headline.cc).
enum class Clause : std::uint8_t {
  none,
  machine,
  node,
  proxy,
  refusal,
  rival,
  site,
  stale,
  link,
  disk,
  password,
  expired,
  expiring,
  backups,
};

struct CodeFacts {
  Code code;
  Bytes name;
  Bearing bearing;
  Clause clause;
  Bytes meaning, remedy;  // for the manual, in Markdown
};

const CodeFacts& code_facts(Code code);
inline Bytes code_name(Code code) { return code_facts(code).name; }
std::optional<Code> code_named(Bytes name);
// Returns the table for the manual.
std::string render_codes_md();

}  // namespace banyan::operations
