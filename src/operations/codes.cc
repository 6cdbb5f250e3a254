#include "operations/codes.h"

#include <fmt/core.h>

#include <algorithm>

namespace banyan::operations {
namespace {

constexpr CodeFacts kCodeTable[] = {
    {Code::no_servers, "no_servers", Bearing::cause, Clause::none,
     "No node answers, or none lists the servers.",
     "Check the URL, the name of the group and the network."},
    {Code::certificate_expired, "certificate_expired", Bearing::cause, Clause::expired,
     "A certificate of a server, Sentinel or proxy has expired.",
     "[Renew it](tls.md#new-certificates)."},
    {Code::machine_down, "machine_down", Bearing::local_cause, Clause::machine,
     "No program of a machine answers, and other nodes cannot reach them either.",
     "Start it, or remove it."},
    {Code::machine_unseen, "machine_unseen", Bearing::local_cause, Clause::machine,
     "A machine cannot be asked from here.", "Check that it runs, and the firewall."},
    {Code::password_differs, "password_differs", Bearing::cause, Clause::password,
     "A primary has another password than all its replicas.",
     "Change it on all servers and Sentinels, or change it back."},
    {Code::node_down, "node_down", Bearing::local_effect, Clause::node,
     "A node does not answer, and other nodes cannot reach it either.", "Start it, or remove it."},
    {Code::node_unseen, "node_unseen", Bearing::local_effect, Clause::node,
     "A node cannot be asked from here.",
     "Check the login, the firewall, and the address that it announces."},
    {Code::proxy_down, "proxy_down", Bearing::local_effect, Clause::proxy,
     "A proxy does not answer, or accepts no new connection.",
     "Start it, or remove it if it is no longer used."},
    {Code::clients_full, "clients_full", Bearing::local_cause, Clause::refusal,
     "A node has reached `maxclients`.",
     "Close the connections with a handover, and find the application that keeps them."},
    {Code::node_refuses, "node_refuses", Bearing::local_cause, Clause::refusal,
     "A node answers every command with an error, such as `BUSY`.",
     "End the script, or look the error up."},
    {Code::connections_fail, "connections_fail", Bearing::local_effect, Clause::refusal,
     "A node serves its open connections, but the dashboard cannot open another.",
     "Correct what the error names."},
    {Code::service_down, "service_down", Bearing::local_cause, Clause::none,
     "The doctor finds a service that is configured on its machine but does not run.", "Start it."},
    {Code::sentinel_lacks_rights, "sentinel_lacks_rights", Bearing::cause, Clause::none,
     "The Sentinels' user lacks a permission on a server.",
     "Grant [the listed ones](../users.md#users-for-replicas-and-sentinels)."},
    {Code::users_differ, "users_differ", Bearing::effect, Clause::none,
     "A replica lacks users of its primary, or their roles.",
     "Create them there, since [users are not replicated](../users.md)."},
    {Code::login_refused, "login_refused", Bearing::effect, Clause::none,
     "The `masteruser` and `masterauth` of a server do not fit its own users.",
     "Set them on all servers, including the primary."},
    {Code::question_refused, "question_refused", Bearing::cause, Clause::none,
     "The user who asks lacks a permission, or a Sentinel does not know the group.",
     "Grant [the permissions](../dashboard.md#what-it-costs-the-servers)."},
    {Code::backup_down, "backup_down", Bearing::cause, Clause::none,
     "The doctor finds a backup service that does not run.", "Start it."},
    {Code::link_failing, "link_failing", Bearing::local_effect, Clause::link,
     "A node cannot use its link to another one that runs.",
     "Correct the password, the permission or the firewall."},
    {Code::disk_error, "disk_error", Bearing::local_cause, Clause::disk,
     "The disk is full, has failed or is not writable.", "Free space, or repair the disk."},
    {Code::loading, "loading", Bearing::cause, Clause::none,
     "A server is starting or synchronising.", "Wait."},
    {Code::replica_refused, "replica_refused", Bearing::cause, Clause::none,
     "A replica runs a program that cannot hold the data of its primary.",
     "Replace it, or [remove those data](../availability/replication.md#limits)."},
    {Code::sentinel_tilted, "sentinel_tilted", Bearing::cause, Clause::none,
     "A Sentinel has stalled, or its clock has jumped.", "Wait 30 seconds."},
    {Code::site_unlinked, "site_unlinked", Bearing::cause, Clause::site,
     "Another active site is down, cut off or refused.",
     "Check `active-peer` and the network, and [look the error "
     "up](../reference/messages.md#active-sites-and-the-relay)."},
    {Code::slots_unowned, "slots_unowned", Bearing::cause, Clause::none,
     "Slots of a cluster are not assigned.",
     "Start the failed nodes before you consider `CLUSTER ADDSLOTSRANGE`, which cannot bring back "
     "their data."},
    {Code::not_restored, "not_restored", Bearing::cause, Clause::none,
     "On Kubernetes, the backup that `start` names has not been restored yet.",
     "Wait, and read the condition `Ready`."},
    {Code::no_primary, "no_primary", Bearing::effect, Clause::none,
     "The primary is down and has not been replaced.",
     "Check for a suitable replica, and for a majority of the Sentinels, voters or primaries."},
    {Code::primary_unseen, "primary_unseen", Bearing::effect, Clause::none,
     "A primary cannot be asked from here.", "See `node_unseen`."},
    {Code::replica_stale, "replica_stale", Bearing::effect, Clause::stale,
     "A replica is disconnected, [cannot apply a write](../availability/replication.md#limits), or "
     "[keeps writes that its primary "
     "lacks](troubleshooting.md#a-replica-refuses-to-copy-its-primary).",
     "Mend the link, or decide whose data to keep."},
    {Code::two_primaries, "two_primaries", Bearing::effect, Clause::rival,
     "A second server of a group accepts writes.",
     "If this lasts, [demote one](troubleshooting.md#split-brain)."},
    {Code::former_primary, "former_primary", Bearing::effect, Clause::none,
     "A second server of a group is a primary, but accepts no writes.",
     "If this lasts, demote it."},
    {Code::sentinel_disagrees, "sentinel_disagrees", Bearing::effect, Clause::none,
     "A Sentinel names another server as the primary.",
     "Let it reach the other Sentinels. All must use the same address for a server."},
    {Code::no_sentinels, "no_sentinels", Bearing::cause, Clause::none, "A group has no Sentinel.",
     "Run three on three machines."},
    {Code::few_sentinels, "few_sentinels", Bearing::cause, Clause::none,
     "A Sentinel knows fewer than two others.", "Run three on three machines."},
    {Code::quorum_too_high, "quorum_too_high", Bearing::cause, Clause::none,
     "Too few Sentinels exist to agree on a failure.",
     "Add Sentinels, or lower the quorum with `SENTINEL SET`."},
    {Code::few_voters, "few_voters", Bearing::cause, Clause::none,
     "There are fewer than three voters.", "Add voters one at a time."},
    {Code::voter_not_voting, "voter_not_voting", Bearing::cause, Clause::none,
     "A server in `repl-voters` does not confirm writes.",
     "Run Banyan with `repl-ack-mode quorum` on it."},
    {Code::no_quorum, "no_quorum", Bearing::effect, Clause::none,
     "Too few Sentinels reach each other to agree on a failure.",
     "Start them, or mend their links."},
    {Code::voters_missing, "voters_missing", Bearing::effect, Clause::none,
     "A voter does not answer.", "Start it."},
    {Code::voter_incomplete, "voter_incomplete", Bearing::effect, Clause::none,
     "A voter has not caught up since its restart.",
     "Wait. If there is no primary, start all voters."},
    {Code::site_incomplete, "site_incomplete", Bearing::effect, Clause::none,
     "An active site has not finished copying data that it lost.",
     "Wait, and watch `ACTIVE STATUS`."},
    {Code::memory_full, "memory_full", Bearing::cause, Clause::none,
     "A server has used more than 90 % of `maxmemory`, or has just refused writes at its "
     "`memory-budget`. For a cache the first is a note.",
     "Delete keys, or add capacity. After a refusal, the finding names what takes the memory."},
    {Code::writes_refused, "writes_refused", Bearing::effect, Clause::none,
     "A primary answers writes with an error.",
     "Look it up under [error replies](troubleshooting.md#error-replies)."},
    {Code::reads_refused, "reads_refused", Bearing::effect, Clause::none,
     "A replica answers reads with an error.", "See `writes_refused`."},
    {Code::writes_delayed, "writes_delayed", Bearing::effect, Clause::none,
     "Writes wait, because no replica is within "
     "[`primary-max-lag`](../availability/consistency.md#limiting-what-a-failover-can-lose).",
     "Start or relieve a replica, or set the bound to 0."},
    {Code::searches_fail, "searches_fail", Bearing::effect, Clause::none,
     "A primary of a cluster with indexes cannot log in to the other shards.",
     "See `login_refused`."},
    {Code::no_proxy, "no_proxy", Bearing::effect, Clause::none, "All proxies are down or draining.",
     "Start or resume one."},
    {Code::proxy_failing, "proxy_failing", Bearing::effect, Clause::none,
     "A request that the doctor sends through a proxy fails.",
     "Mend the servers behind it, or the URL that it has for them."},
    {Code::no_successor, "no_successor", Bearing::effect, Clause::none,
     "No replica is in sync, or none is promoted automatically.",
     "Start or add one, or change the setting that the evidence names."},
    {Code::backups_behind, "backups_behind", Bearing::effect, Clause::backups,
     "[The backups](../backup.md) are overdue.",
     "Restart the backup program. If you have ended the backups, send `REPLCONF BACKUP NONE` to "
     "the primary, and restart the dashboard if the primary has changed since."},
    {Code::backups_missing, "backups_missing", Bearing::effect, Clause::none,
     "The description has backups, and none was reported.", "Start the backup program."},
    {Code::critical_machine, "critical_machine", Bearing::effect, Clause::none,
     "Its loss would stop a group. The text says why.",
     "Spread replicas, voters, Sentinels, cluster primaries and proxies over three machines."},
    {Code::critical_zone, "critical_zone", Bearing::effect, Clause::none,
     "The same holds for a zone.", "Spread them over three zones."},
    {Code::certificate_expiring, "certificate_expiring", Bearing::cause, Clause::expiring,
     "A certificate expires within 30 days.", "[Renew it](tls.md#new-certificates)."},
    {Code::dropped_writes, "dropped_writes", Bearing::cause, Clause::none,
     "A server has saved writes that a failover or a merge has discarded.",
     "[Recover them](troubleshooting.md#recovering-dropped-writes), and delete the file."},
    {Code::max_lag_differs, "max_lag_differs", Bearing::cause, Clause::none,
     "A replica has another `primary-max-lag` than its primary.",
     "Give all servers the same value."},
    {Code::lease_differs, "lease_differs", Bearing::cause, Clause::none,
     "Only some servers have `primary-lease`.", "Give all servers the same value."},
    {Code::voters_differ, "voters_differ", Bearing::cause, Clause::none,
     "The lists of voters differ, which puts confirmed writes at risk.",
     "[Give all voters the same list](../availability/quorum.md#adding-and-removing-voters)."},
    {Code::voter_not_durable, "voter_not_durable", Bearing::cause, Clause::none,
     "A power failure of all voters would lose writes.",
     "Set `appendonly yes` and `appendfsync always`."},
    {Code::site_not_durable, "site_not_durable", Bearing::cause, Clause::none,
     "After a crash, the site must copy another one before it serves.",
     "Set `appendonly yes` on all its nodes."},
    {Code::users_unseen, "users_unseen", Bearing::cause, Clause::none,
     "The users of the replicas could not be compared with those of the primary.",
     "See `question_refused`."},
    {Code::dashboard, "dashboard", Bearing::cause, Clause::none,
     "The dashboard has a problem of its own, as with its store.", "The text names it."},
};

constexpr bool has_each_code_in_its_place() {
  for (std::size_t i = 0; i < std::size(kCodeTable); ++i)
    if (static_cast<std::size_t>(kCodeTable[i].code) != i) return false;
  return std::end(kCodeTable)[-1].code == Code::dashboard;
}
static_assert(has_each_code_in_its_place());

}  // namespace

const CodeFacts& code_facts(Code code) { return kCodeTable[static_cast<std::size_t>(code)]; }

std::optional<Code> code_named(Bytes name) {
  const auto* const found = std::ranges::find(kCodeTable, name, &CodeFacts::name);
  return found == std::end(kCodeTable) ? std::nullopt : std::optional(found->code);
}

std::string render_codes_md() {
  std::string text = "| Code | Meaning | Remedy |\n|---|---|---|\n";
  for (const CodeFacts& each : kCodeTable)
    text += fmt::format("| `{}`{} | {} | {} |\n", each.name,
                        each.clause == Clause::none ? "" : " †", each.meaning, each.remedy);
  return text;
}

}  // namespace banyan::operations
