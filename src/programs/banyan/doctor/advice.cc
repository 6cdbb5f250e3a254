#include "programs/banyan/doctor/advice.h"

#include <fmt/format.h>

#include "base/amounts.h"
#include "base/number.h"

namespace banyan::doctor {

namespace {

// With `appendfsync always`, a sync should take no longer than this.
constexpr Duration kSyncMax = 5ms;
// The same for `appendfsync everysec`. If a sync takes longer, clients have to wait for it too.
constexpr Duration kLateSyncMax = 200ms;

std::string sysctl(Bytes name, std::int64_t value) {
  return fmt::format("echo '{} = {}' >>/etc/sysctl.d/banyan.conf && sysctl --system", name, value);
}

std::string set(const Node& node, Bytes setting, Bytes value) {
  return fmt::format("{} CONFIG SET {} {}", node.cli(), setting, value);
}

double milliseconds(Duration time) {
  return std::chrono::duration<double, std::milli>(time).count();
}

std::string megabytes(std::uint64_t bytes) { return fmt::format("{} MB", bytes >> 20); }

bool is(const Fields& fields, const std::string& name, Bytes value) {
  return field(fields, name) == value;
}

// Redis forks to save a snapshot. Banyan does not, so some kernel settings matter less to it.
bool forks(const Node& node) { return !node.info.empty() && !node.info.contains("banyan_version"); }

void advise_on_kernel(const Machine& machine, const Node& node, Advices& to) {
  const std::int64_t backlog =
      node.settings.contains("tcp-backlog") ? number(node.settings, "tcp-backlog") : 511;
  if (machine.connections_waiting_max > 0 && machine.connections_waiting_max < backlog)
    to.push_back({fmt::format("When many clients connect at once, the kernel queues only {} of "
                              "them (net.core.somaxconn), although tcp-backlog is {}.",
                              machine.connections_waiting_max, backlog),
                  sysctl("net.core.somaxconn", backlog)});
  if (machine.overcommit == 2 || (machine.overcommit == 0 && forks(node)))
    to.push_back({fmt::format("The kernel may refuse to allocate memory although enough is free "
                              "(vm.overcommit_memory is {}), so writes or snapshots can fail.",
                              machine.overcommit),
                  sysctl("vm.overcommit_memory", 1)});
  if (machine.huge_pages == "always" && (forks(node) || is(node.settings, "disable-thp", "no")))
    to.push_back(
        {"The server uses transparent huge pages, so clients have to wait whenever the kernel "
         "clears or copies one.",
         forks(node) ? "echo madvise >/sys/kernel/mm/transparent_hugepage/enabled"
                     : "disable-thp yes     # in " + node.file + ", then restart it"});
}

void advise_on_memory(const Machine& machine, const Node& node, Advices& to) {
  const auto limit = static_cast<std::uint64_t>(number(node.settings, "maxmemory"));
  if (machine.memory_bytes > 0 && limit > machine.memory_bytes)
    to.push_back(
        {fmt::format("maxmemory allows {}, but only {} are available, so the kernel would kill the "
                     "server before it reaches the limit.",
                     megabytes(limit), megabytes(machine.memory_bytes)),
         set(node, "maxmemory", fmt::format("{}mb", (machine.memory_bytes >> 20) / 8 * 3))});
  if (node.process.swapped_bytes > 0)
    to.push_back({fmt::format("{} of the server's memory are swapped out. Clients that need this "
                              "memory have to wait for the disk.",
                              megabytes(node.process.swapped_bytes + (1 << 20) - 1)),
                  "swapoff -a     # needs that much free memory; also disable swap in /etc/fstab"});
}

void advise_on_descriptors(const Node& node, Advices& to) {
  const std::int64_t clients = number(node.settings, "maxclients");
  const std::int64_t files = node.clients_wanted + 64;
  if (!node.is_local || clients == 0 || clients >= node.clients_wanted ||
      std::cmp_greater_equal(node.process.files_max, files))
    return;
  to.push_back(
      {fmt::format("Only {} clients can connect, not {}, because the server may open no more than "
                   "{} files.",
                   clients, node.clients_wanted, node.process.files_max),
       node.service.empty()
           ? fmt::format("ulimit -n {}     # in the shell that starts the server", files)
           : fmt::format("systemctl edit {}     # [Service] LimitNOFILE={}", node.service, files)});
}

void advise_on_disk(const Node& node, Advices& to) {
  if (!node.sync || !is(node.settings, "appendonly", "yes")) return;
  const std::string& directory = field(node.settings, "dir");
  if (is(node.settings, "appendfsync", "always") && *node.sync > kSyncMax)
    to.push_back(
        {fmt::format("With `appendfsync always` each write waits {:.1f} ms for the disk of "
                     "{}.",
                     milliseconds(*node.sync), directory),
         is(node.settings, "repl-ack-mode", "quorum")  // which needs `always`
             ? set(node, "dir", "...") + "     # on a faster disk"
             : set(node, "appendfsync", "everysec") + "     # or a faster disk for `dir`"});
  if (is(node.settings, "appendfsync", "everysec") && *node.sync > kLateSyncMax)
    to.push_back({fmt::format("The disk of {} needs {:.0f} ms for a small write. Clients have to "
                              "wait when the disk falls behind.",
                              directory, milliseconds(*node.sync)),
                  set(node, "dir", "...") + "     # on a faster disk"});
}

bool is_public(const Fields& settings) {
  const std::string& bind = field(settings, "bind");
  Bytes rest = bind;
  while (!rest.empty()) {
    const std::size_t end = std::min(rest.find(' '), rest.size());
    std::string host(rest.substr(0, end));
    rest.remove_prefix(std::min(end + 1, rest.size()));
    if (host.starts_with('-')) host.erase(0, 1);
    if (!host.empty() && !is_loopback(host)) return true;
  }
  return bind.empty();  // all addresses
}

void advise_on_access(const Node& node, Advices& to) {
  if (node.needs_login || !is(node.settings, "protected-mode", "no") || !is_public(node.settings))
    return;
  to.push_back(
      {"The server has no password, so anyone who can reach this machine over the network can read "
       "and delete all data.",
       set(node, "requirepass", "...")});
}

void advise_on_clients(const Node& node, Advices& to) {
  const Fields& info = node.info;
  if (number(info, "rejected_connections") > 0)
    to.push_back(
        {fmt::format(
             "{} refused because there were {} clients already.",
             counted(number(info, "rejected_connections"), "connection was", "connections were"),
             field(node.settings, "maxclients")),
         set(node, "maxclients", std::to_string(2 * number(node.settings, "maxclients")))});
}

}  // namespace

std::string Node::cli() const {
  if (!address.path.empty()) return "redis-cli -s " + address.path;
  const std::string host =
      address.host == "127.0.0.1" || address.host == "localhost" ? "" : "-h " + address.host + " ";
  return fmt::format("redis-cli {}-p {}", host, address.port);
}

void advise_on_address_conflict(const Node& node, Advices& to) {
  const std::string& other = field(node.info, "config_file");
  if (node.service.empty() || other == node.file) return;
  const bool can_take_over = !other.empty() && !node.info.contains("banyan_version") &&
                             is(node.info, "redis_mode", "standalone");
  to.push_back(
      {fmt::format("A different server is running at this address, so the server configured in {} "
                   "cannot start.",
                   node.file),
       can_take_over
           ? "banyan takeover " + other
           : fmt::format("port ...     # choose another port in {}, then run: systemctl restart {}",
                         node.file, node.service)});
}

void advise_on_machine(const Machine& machine, const Node& node, Advices& to) {
  advise_on_kernel(machine, node, to);
  advise_on_memory(machine, node, to);
  advise_on_descriptors(node, to);
  advise_on_disk(node, to);
}

void advise_on_node(const Node& node, Advices& to) {
  advise_on_access(node, to);
  advise_on_clients(node, to);
}

}  // namespace banyan::doctor
