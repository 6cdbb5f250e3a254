// The CLUSTER subcommands that only read.
#include <fmt/format.h>

#include <algorithm>

#include "node/cluster/cluster_handlers.h"
#include "node/cluster/endpoints.h"

namespace banyan::node {

using namespace commands;
using cluster::SlotSet;

namespace {

// The number of assigned slots, by the state of their owners: working, silent, or failed.
struct SlotCounts {
  std::size_t assigned = 0, ok = 0, silent = 0, failed = 0;
};

SlotCounts count_slots(const cluster::State& state) {
  SlotCounts counts;
  for (const auto& [id, node] : state.nodes) {
    const std::size_t slots = node.slots.count();
    counts.assigned += slots;
    (node.has(cluster::kFailed)   ? counts.failed
     : node.has(cluster::kSilent) ? counts.silent
                                  : counts.ok) += slots;
  }
  return counts;
}

bool is_slot(std::int64_t number) { return number >= 0 && number < kClusterSlots; }

std::string describe_messages(const BusLinks::Counts& counts) {
  std::string text;
  const auto describe = [&](const auto& by_type, const char* way) {
    std::uint64_t sum = 0;
    for (std::size_t type = 0; type < by_type.size(); ++type) {
      if (by_type[type] == 0) continue;
      sum += by_type[type];
      text += fmt::format("cluster_stats_messages_{}_{}:{}\r\n",
                          cluster::to_string(static_cast<cluster::MessageType>(type)), way,
                          by_type[type]);
    }
    text += fmt::format("cluster_stats_messages_{}:{}\r\n", way, sum);
  };
  describe(counts.sent, "sent");
  describe(counts.received, "received");
  return text;
}

cluster::Configuration known_to(const Call& call, const ClusterDriver& driver) {
  cluster::Configuration known = driver.configuration();
  for (cluster::KnownNode& node : known.nodes) {
    node.address.host = client_host(node.address, node.labels, call.session.uses_ipv6);
    node.address.port = port_for_clients(node.address, node.labels, call.session.uses_tls);
  }
  return known;
}

}  // namespace

Result<cluster::Slot> slot_arg(const Call& call, std::size_t word) {
  const auto slot = parse_int(call.arg(word));
  if (!slot || !is_slot(*slot)) return fail("Invalid or out of range slot");
  return static_cast<cluster::Slot>(*slot);
}

Result<const cluster::Node*> node_arg(const Call& call, std::size_t word, ClusterDriver& driver) {
  const auto id = cluster::NodeId::parse(call.arg(word));
  const cluster::Node* node = id ? driver.state().find(*id) : nullptr;
  if (node == nullptr) return fail(fmt::format("Unknown node {}", call.arg(word).substr(0, 128)));
  return node;
}

Result<> cluster_my_id(Call& call, ClusterDriver& driver) {
  call.reply.bulk(driver.state().id.text());
  return {};
}

Result<> cluster_my_shard_id(Call& call, ClusterDriver& driver) {
  call.reply.bulk(driver.state().shard_of(driver.state().self()).text());
  return {};
}

Result<> cluster_nodes(Call& call, ClusterDriver& driver) {
  const cluster::Configuration known = known_to(call, driver);
  std::string text;
  for (const cluster::KnownNode& node : known.nodes) text += describe_node(known, node) + '\n';
  call.reply.verbatim("txt", text);
  return {};
}

Result<> cluster_replicas(Call& call, ClusterDriver& driver) {
  TRY(const cluster::Node* node, node_arg(call, 2, driver));
  if (!node->is_primary()) return fail("The specified node is not a master");
  const cluster::Configuration known = known_to(call, driver);
  std::vector<std::string> lines;
  for (const cluster::KnownNode& other : known.nodes)
    if (other.primary == node->id) lines.push_back(describe_node(known, other));
  call.reply.array(lines.size());
  for (const std::string& line : lines) call.reply.bulk(line);
  return {};
}

std::string cluster_lines(ClusterDriver& driver) {
  const cluster::State& state = driver.state();
  const SlotCounts slots = count_slots(state);
  const cluster::Node& me = state.self();
  const cluster::Node* leader = me.is_primary() ? &me : state.find(me.primary);
  return fmt::format(
      "cluster_state:{}\r\n"
      "cluster_slots_assigned:{}\r\n"
      "cluster_slots_ok:{}\r\n"
      "cluster_slots_pfail:{}\r\n"
      "cluster_slots_fail:{}\r\n"
      "cluster_known_nodes:{}\r\n"
      "cluster_size:{}\r\n"
      "cluster_current_epoch:{}\r\n"
      "cluster_my_epoch:{}\r\n"
      "cluster_hidden_keys:{}\r\n"
      "{}"
      "total_cluster_links_buffer_limit_exceeded:{}\r\n",
      state.is_ok && !state.is_cut_off ? "ok" : "fail", slots.assigned, slots.ok, slots.silent,
      slots.failed, state.nodes.size(), state.voters(), number(state.current_epoch),
      leader ? number(leader->config_epoch) : 0, driver.slot_keys().hidden_count(),
      describe_messages(driver.links().counts()), driver.links().counts().over_limit);
}

Result<> cluster_info(Call& call, ClusterDriver& driver) {
  call.reply.verbatim("txt", cluster_lines(driver));
  return {};
}

Result<> cluster_key_slot(Call& call, ClusterDriver& /*driver*/) {
  call.reply.integer(store::slot_of(call.arg(2)));
  return {};
}

Result<> cluster_count_failure_reports(Call& call, ClusterDriver& driver) {
  TRY(const cluster::Node* node, node_arg(call, 2, driver));
  const cluster::State& state = driver.state();
  const Duration fresh = 2 * state.settings.node_timeout;
  call.reply.integer(
      static_cast<std::int64_t>(node->reports.count(driver.core().awake_now(), fresh)));
  return {};
}

static const store::Table* visible_table(Call& call, std::int64_t slot) {
  return store::VisibleKeys(call.db.context().keyspace, call.db.number())
      .table(static_cast<cluster::Slot>(slot));
}

Result<> cluster_count_keys_in_slot(Call& call, ClusterDriver& /*driver*/) {
  TRY(const std::int64_t slot, call.int_arg(2));
  if (!is_slot(slot)) return fail("Invalid slot");
  const store::Table* const table = visible_table(call, slot);
  call.reply.integer(table == nullptr ? 0 : static_cast<std::int64_t>(table->size()));
  return {};
}

// A tool that knows only database 0 would move its keys, and then give the slot away without the
// others.
static Result<> check_knows_databases(const Call& call, ClusterDriver& driver, cluster::Slot slot) {
  const bool is_leaving = std::ranges::any_of(driver.state().open_slots, [slot](const auto& open) {
    return open.slot == slot && !open.is_importing;
  });
  if (!is_leaving || call.db.number() != 0 || call.session.knows_databases ||
      !driver.slot_keys().has_beyond_database_0(slot))
    return {};
  return fail(
      fmt::format("Slot {} has keys in databases other than 0. Move those first, or finish the "
                  "migration with a tool that knows them, such as valkey-cli --cluster fix",
                  slot));
}

Result<> cluster_get_keys_in_slot(Call& call, ClusterDriver& driver) {
  TRY(const std::int64_t slot, call.int_arg(2));
  TRY(const std::int64_t count, call.int_arg(3));
  if (!is_slot(slot) || count < 0) return fail("Invalid slot or number of keys");
  TRY_DO(check_knows_databases(call, driver, static_cast<cluster::Slot>(slot)));
  const store::Table* const table = visible_table(call, slot);
  const std::uint64_t wanted =
      table == nullptr ? 0 : std::min(table->size(), static_cast<std::uint64_t>(count));
  std::vector<Bytes> keys;
  for (std::uint32_t bucket = 0; keys.size() < wanted && bucket < table->bucket_count(); ++bucket)
    table->visit_bucket(bucket, false, [&](store::Entry& entry) {
      if (keys.size() < wanted) keys.push_back(entry.key());
    });
  call.reply.array(keys.size());
  for (const Bytes key : keys) call.reply.bulk(key);
  return {};
}

}  // namespace banyan::node
