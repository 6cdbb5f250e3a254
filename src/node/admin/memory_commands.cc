// MEMORY: the memory use of keys, and of the whole node.
#include "commands/help.h"
#include "node/admin/memory_figures.h"
#include "node/clients/access.h"
#include "node/families.h"

namespace banyan::node {

using namespace commands;

namespace {

// Options in any order. Sizes that are not tracked are estimated from samples.
Result<> usage(Call& call) {
  std::int64_t samples = 5;
  for (std::size_t i = 3; i < call.size(); i += 2) {
    if (!call.is(i, "samples") || i + 1 >= call.size()) return fail(Errc::syntax);
    TRY(samples, call.int_arg(i + 1));
    if (samples < 0) return fail(Errc::syntax);
  }
  const store::Entry* entry = call.db.peek(call.key());
  if (entry == nullptr) {
    call.reply.null();
  } else {
    const std::size_t blocks =
        samples == 0 ? values::kAllBlocks : static_cast<std::size_t>(samples);
    // A key's share of its bucket is counted as one pointer.
    call.reply.integer(static_cast<std::int64_t>(entry->memory_bytes(blocks) + sizeof(void*)));
  }
  return {};
}

class Pairs {
 public:
  explicit Pairs(resp::ReplyWriter& reply) : reply_(reply), map_(reply.begin_map()) {}
  void add(Bytes name, std::uint64_t value) { add(name, static_cast<std::int64_t>(value)); }
  void add(Bytes name, std::int64_t value) {
    key(name);
    reply_.integer(value);
  }
  void add(Bytes name, double value) {
    key(name);
    reply_.real(value);
  }
  void add(Bytes name, Bytes bytes_name, const MemoryFigures::Waste& waste) {
    add(name, waste.ratio);
    add(bytes_name, waste.bytes);
  }
  void key(Bytes name) {
    reply_.bulk(name);
    ++count_;
  }
  void end() { reply_.end_map(map_, count_); }

 private:
  resp::ReplyWriter& reply_;
  resp::ReplyWriter::Deferred map_;
  std::size_t count_ = 0;
};

Result<> stats(Call& call) {
  const MemoryFigures m = memory_figures(node_of(call));
  Pairs pairs(call.reply);
  pairs.add("peak.allocated", m.peak);
  pairs.add("total.allocated", m.used);
  pairs.add("startup.allocated", m.startup);
  pairs.add("replication.backlog", m.backlog);
  pairs.add("clients.slaves", m.clients_replicas);
  pairs.add("clients.normal", m.clients_normal);
  pairs.add("cluster.links", m.cluster_links);
  pairs.add("aof.buffer", m.aof_buffer);
  pairs.add("lua.caches", m.scripts);
  pairs.add("functions.caches", m.functions);
  for (const MemoryFigures::Database& database : m.databases) {
    pairs.key(fmt::format("db.{}", database.number));
    call.reply.map(3);
    call.reply.bulk("overhead.hashtable.main");
    call.reply.integer(static_cast<std::int64_t>(database.table_bytes));
    call.reply.bulk("overhead.hashtable.expires");
    call.reply.integer(0);
    call.reply.bulk("overhead.hashtable.slot-to-keys");
    call.reply.integer(0);
  }
  pairs.add("overhead.total", m.overhead());
  pairs.add("keys.count", m.keys);
  pairs.add("keys.bytes-per-key", m.keys == 0 ? 0 : m.above_startup() / m.keys);
  pairs.add("dataset.bytes", m.dataset());
  pairs.add("dataset.percentage", m.dataset_percent());
  pairs.add("peak.percentage", m.peak_percent());
  pairs.add("allocator.allocated", m.allocated);
  pairs.add("allocator.active", m.active);
  pairs.add("allocator.resident", m.allocator_resident);
  pairs.add("allocator-fragmentation.ratio", "allocator-fragmentation.bytes", m.fragmentation());
  pairs.add("allocator-rss.ratio", "allocator-rss.bytes", m.allocator_rss());
  pairs.add("rss-overhead.ratio", "rss-overhead.bytes", m.rss_overhead());
  pairs.add("fragmentation", "fragmentation.bytes", m.total_waste());
  pairs.end();
  return {};
}

bool is_high(const MemoryFigures::Waste& waste, double ratio) {
  return waste.ratio > ratio && waste.bytes > 10 * 1024 * 1024;
}

std::string diagnosis(const MemoryFigures& m) {
  const bool is_full = m.limit != 0 && m.used > m.limit / 100 * 99 + m.not_counted;
  if (m.used < 5 * 1024 * 1024 && !is_full)
    return "Hi Sam, this instance is empty or is using very little memory, so there is nothing to "
           "report yet.\n";
  std::string report;
  if (is_full)
    report += fmt::format(
        " * Memory limit reached: {} of maxmemory {} are in use, so keys are evicted or writes are "
        "refused, depending on maxmemory-policy. Keys and values take {}, their tables {}, client "
        "buffers {}, and the replication backlog {}.\n\n",
        human_bytes(m.used - m.not_counted), human_bytes(m.limit), human_bytes(m.dataset()),
        human_bytes(m.tables()), human_bytes(m.clients_normal), human_bytes(m.backlog));
  if (m.peak * 2 > m.used * 3)
    report +=
        " * Peak memory: the server once used more than 150% of the memory that it uses now. The "
        "process may still hold pages from that time; MEMORY PURGE tries to release them.\n\n";
  if (is_high(m.total_waste(), 1.4))
    report +=
        " * High total RSS: the process holds more than 1.4 times the memory that it uses. Check "
        "this report for an earlier peak or for fragmentation.\n\n";
  if (is_high(m.fragmentation(), 1.1))
    report += " * High allocator fragmentation: pages are only partly in use.\n\n";
  if (is_high(m.allocator_rss(), 1.1))
    report +=
        " * High allocator RSS overhead: the allocator holds pages that are not in use; MEMORY "
        "PURGE tries to release them.\n\n";
  if (is_high(m.rss_overhead(), 1.1))
    report +=
        " * High process RSS overhead: the process holds much memory outside the allocator.\n\n";
  if (m.replicas > 0 && m.clients_replicas / m.replicas > 10 * 1024 * 1024)
    report +=
        " * Big replica buffers: replicas lag by more than 10 MB on average. See the slaveN lines "
        "of INFO replication.\n\n";
  if (m.clients > 0 && m.clients_normal / m.clients > 200 * 1024)
    report +=
        " * Big client buffers: clients use more than 200 kB each on average. See CLIENT LIST for "
        "clients that do not read their replies.\n\n";
  if (report.empty()) return "Hi Sam, I can't find any memory issue in your instance.\n";
  return "Sam, I detected a few issues in this instance:\n\n" + report;
}

Result<> memory_doctor(Call& call) {
  call.reply.verbatim("txt", diagnosis(memory_figures(node_of(call))));
  return {};
}

Result<> malloc_stats(Call& call) {
  const std::string report = node_of(call).env().allocator_report();
  if (report.empty()) {
    call.reply.bulk("Stats not supported for the current allocator");
  } else {
    call.reply.verbatim("txt", report);
  }
  return {};
}

Result<> purge(Call& call) {
  node_of(call).env().return_free_memory();
  call.reply.ok();
  return {};
}

Result<> memory_help(Call& call) {
  static constexpr std::string_view kLines[] = {
      "DOCTOR",
      "    Report problems with the server's memory usage.",
      "MALLOC-STATS",
      "    Show the allocator's own report.",
      "PURGE",
      "    Ask the allocator to return free pages to the operating system.",
      "STATS",
      "    Show statistics of the server's memory usage.",
      "USAGE <key> [SAMPLES <count>]",
      "    Return the number of bytes that <key> and its value use. <count> elements of a",
      "    collection are sampled (default 5, 0 = all).",
  };
  reply_help(call, kLines);
  return {};
}

constexpr std::string_view kAllShards =
    "nondeterministic_output,request_policy:all_shards,response_policy:special";

constexpr CommandSpec kSubcommands[] = {
    {.name = "memory|doctor",
     .summary = "Reports problems with the server's memory usage.",
     .complexity = "O(1)",
     .since = "4.0.0",
     .group = Group::server,
     .arity = exactly(2),
     .flags = Flag::exclusive,
     .tips = kAllShards,
     .run = memory_doctor},
    {.name = "memory|help",
     .summary = "Lists the subcommands.",
     .complexity = "O(1)",
     .since = "4.0.0",
     .group = Group::server,
     .arity = exactly(2),
     .flags = Flag::loading | Flag::stale,
     .run = memory_help},
    {.name = "memory|malloc-stats",
     .summary = "Shows the allocator's own report.",
     .complexity = "Depends on how much memory is allocated.",
     .since = "4.0.0",
     .group = Group::server,
     .arity = exactly(2),
     .tips = kAllShards,
     .run = malloc_stats},
    {.name = "memory|purge",
     .summary = "Asks the allocator to return free pages to the operating system.",
     .complexity = "Depends on how much memory is allocated.",
     .since = "4.0.0",
     .group = Group::server,
     .arity = exactly(2),
     .tips = "request_policy:all_shards,response_policy:all_succeeded",
     .run = purge},
    {.name = "memory|stats",
     .summary = "Returns statistics of the server's memory usage.",
     .complexity = "O(1)",
     .since = "4.0.0",
     .group = Group::server,
     .arity = exactly(2),
     .flags = Flag::exclusive,
     .tips = kAllShards,
     .run = stats},
    {.name = "memory|usage",
     .summary = "Returns the number of bytes that a key and its value use.",
     .complexity = "O(N) with N samples",
     .since = "4.0.0",
     .group = Group::server,
     .arity = at_least(3),
     .flags = Flag::readonly,
     .keys = {key_at(2, KeyFlag::ro)},
     .syntax = "key [SAMPLES count]",
     .run = usage},
};
static_assert(valid(kSubcommands));

constexpr CommandSpec kTable[] = {
    {.name = "memory",
     .summary = "Contains the commands that report memory usage.",
     .complexity = "Depends on the subcommand.",
     .since = "4.0.0",
     .group = Group::server,
     .arity = at_least(2),
     .subcommands = kSubcommands},
};
static_assert(valid(kTable));

}  // namespace

Family memory_commands() { return kTable; }

}  // namespace banyan::node
