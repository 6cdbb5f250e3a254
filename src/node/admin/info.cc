// The INFO command, and the choice of its sections.
#include "node/active/active_site.h"
#include "node/admin/certificates.h"
#include "node/admin/info_sections.h"
#include "node/clients/access.h"
#include "node/disk/data_disk.h"
#include "node/families.h"
#include "resp/modules.h"

namespace banyan::node {

using namespace commands;

namespace {

struct Section {
  std::string_view name;
  std::string_view headline;
  enum class Shown : std::uint8_t { by_default, if_any, with_all, by_name } shown;
  std::string (*lines)(Node&);
};

std::string modules_info(Node&) { return resp::describe_modules(); }
std::string active_info(Node& node) { return node.active_site().info(); }
std::string disk_info(Node& node) { return node.data_disk().info(); }
std::string tls_info(Node& node) {
  return certificate_lines(node.certificates().left_at(node.env().unix_ms()));
}

using enum Section::Shown;
constexpr Section kSections[] = {
    {"server", "Server", by_default, server_info},
    {"tls", "TLS", if_any, tls_info},
    {"clients", "Clients", by_default, clients_info},
    {"memory", "Memory", by_default, memory_info},
    {"disk", "Disk", if_any, disk_info},
    {"persistence", "Persistence", by_default, persistence_info},
    {"stats", "Stats", by_default, stats_info},
    {"replication", "Replication", by_default, replication_info},
    {"active", "Active", if_any, active_info},
    {"links", "Links", if_any, links_info},
    {"cpu", "CPU", by_default, cpu_info},
    {"modules", "Modules", by_default, modules_info},
    {"search", "Search", if_any, search_info},
    {"commandstats", "Commandstats", with_all, command_stats_info},
    {"errorstats", "Errorstats", by_default, error_stats_info},
    {"latencystats", "Latencystats", with_all, latency_stats_info},
    {"cluster", "Cluster", by_default, cluster_info},
    {"workers", "Workers", with_all, workers_info},
    {"keyspace", "Keyspace", by_default, keyspace_info},
    {"keysizes", "Keysizes", by_name, keysizes_info},
    {"debug", "Debug", by_name, debug_info},
};
constexpr Section kSentinelSections[] = {
    {"server", "Server", by_default, server_info},
    {"tls", "TLS", if_any, tls_info},
    {"clients", "Clients", by_default, clients_info},
    {"stats", "Stats", by_default, stats_info},
    {"cpu", "CPU", by_default, cpu_info},
    {"links", "Links", if_any, links_info},
    {"sentinel", "Sentinel", by_default, sentinel_info},
};

std::span<const Section> sections_of(Node& node) {
  return node.sentinel() ? std::span<const Section>(kSentinelSections) : kSections;
}

void add(std::string& text, const Section& section, Node& node) {
  const std::string lines = section.lines(node);
  if (section.shown == if_any && lines.empty()) return;
  if (!text.empty()) text += "\r\n";
  text += fmt::format("# {}\r\n", section.headline);
  text += lines;
}

bool is_wanted(const Section& section, const Call& call) {
  if (call.size() == 1) return section.shown <= if_any;
  for (std::size_t i = 1; i < call.size(); ++i) {
    if (call.is(i, section.name)) return true;
    if (call.is(i, "modules") && section.name == "search") return true;  // as in Redis
    if (call.is(i, "default") && section.shown <= if_any) return true;
    if ((call.is(i, "all") || call.is(i, "everything")) && section.shown != by_name) return true;
  }
  return false;
}

Result<> info(Call& call) {
  std::string text;
  for (const Section& section : sections_of(node_of(call)))
    if (is_wanted(section, call)) add(text, section, node_of(call));
  // Libraries detect search by this section.
  if (text.empty() && call.size() == 2 && call.is(1, "search") && !node_of(call).sentinel())
    text = "# Search\r\nsearch_number_of_indexes:0\r\n";
  call.reply.verbatim("txt", text);
  return {};
}

constexpr CommandSpec kTable[] = {
    {.name = "info",
     .summary = "Returns information and statistics about the server, by section.",
     .complexity = "O(1)",
     .since = "1.0.0",
     .group = Group::server,
     .arity = at_least(1),
     .flags = Flag::loading | Flag::stale | Flag::sentinel | Flag::exclusive,
     .categories = Category::dangerous,
     .syntax = "[section ...]",
     .tips = "nondeterministic_output,request_policy:all_shards,response_policy:special",
     .run = info},
};
static_assert(valid(kTable));

}  // namespace

std::string all_info(Node& node) {
  std::string text;
  for (const Section& section : sections_of(node))
    if (section.shown != by_name) add(text, section, node);
  return text;
}

Family info_commands() { return kTable; }

}  // namespace banyan::node
