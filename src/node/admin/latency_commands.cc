// LATENCY: slow events, and histograms of command times.
#include "commands/help.h"
#include "node/admin/info_sections.h"
#include "node/admin/slowlog.h"
#include "node/clients/access.h"
#include "node/families.h"

namespace banyan::node {

using namespace commands;

namespace {

LatencyMonitor& monitor_of(Call& call) { return node_of(call).slow_log().latency(); }

Result<> history(Call& call) {
  const LatencyMonitor::Events events = monitor_of(call).events();
  const auto found = events.find(call.arg(2));
  if (found == events.end()) {
    call.reply.array(0);
    return {};
  }
  call.reply.array(found->second.samples.size());
  for (const LatencySample& sample : found->second.samples) {
    call.reply.array(2);
    call.reply.integer(sample.second);
    call.reply.integer(sample.ms);
  }
  return {};
}

Result<> latest(Call& call) {
  const LatencyMonitor::Events events = monitor_of(call).events();
  call.reply.array(events.size());
  for (const auto& [name, event] : events) {
    call.reply.array(4);
    call.reply.bulk(name);
    call.reply.integer(event.samples.back().second);
    call.reply.integer(event.samples.back().ms);
    call.reply.integer(event.worst_ms);
  }
  return {};
}

Result<> latency_reset(Call& call) {
  LatencyMonitor& monitor = monitor_of(call);
  std::size_t count = 0;
  if (call.size() == 2) count = monitor.clear();
  for (std::size_t i = 2; i < call.size(); ++i) count += monitor.clear(call.arg(i)) ? 1 : 0;
  call.reply.integer(static_cast<std::int64_t>(count));
  return {};
}

// Columns of '#', one per sample, at most 80.
std::string drawing(Bytes name, const LatencyEvent& event) {
  constexpr std::size_t kColumns = 80, kRows = 4;
  const std::size_t skipped = event.samples.size() - std::min(event.samples.size(), kColumns);
  const std::span<const LatencySample> shown = std::span(event.samples).subspan(skipped);
  const auto [low, high] = std::ranges::minmax(shown, {}, &LatencySample::ms);
  std::string text = fmt::format("{} - high {} ms, low {} ms (all time high {} ms)\n", name,
                                 high.ms, low.ms, event.worst_ms);
  text += std::string(kColumns, '-') + "\n";
  for (std::size_t row = kRows; row > 0; --row) {
    for (const LatencySample& sample : shown) {
      const auto height = sample.ms * static_cast<std::int64_t>(kRows);
      text += height > high.ms * static_cast<std::int64_t>(row - 1) ? '#' : ' ';
    }
    text += '\n';
  }
  return text;
}

Result<> graph(Call& call) {
  const LatencyMonitor::Events events = monitor_of(call).events();
  const auto found = events.find(call.arg(2));
  if (found == events.end())
    return fail(fmt::format("No samples available for event '{}'", call.arg(2)));
  call.reply.verbatim("txt", drawing(found->first, found->second));
  return {};
}

Result<> latency_doctor(Call& call) {
  const LatencyMonitor::Events events = monitor_of(call).events();
  std::string text;
  if (events.empty() && node_of(call).settings().logging.latency_monitor_threshold.count() == 0) {
    text =
        "I'm sorry, Dave, I can't do that. Latency monitoring is disabled in this instance. You "
        "may use \"CONFIG SET latency-monitor-threshold <milliseconds>.\" in order to enable "
        "it.\n";
  } else if (events.empty()) {
    text = "Dave, no latency spike was observed during the lifetime of this instance.\n";
  } else {
    text = "Dave, I have observed latency spikes in this instance:\n\n";
    for (const auto& [name, event] : events) {
      std::int64_t sum = 0;
      for (const LatencySample& sample : event.samples) sum += sample.ms;
      text += fmt::format("{}: {} latency spikes (average {}ms). Worst all time event {}ms.\n",
                          name, event.samples.size(),
                          sum / static_cast<std::int64_t>(event.samples.size()), event.worst_ms);
    }
    text += "\nUse SLOWLOG GET to list the slow commands.\n";
  }
  call.reply.verbatim("txt", text);
  return {};
}

void reply_distribution(Call& call, const CommandTotals& totals) {
  const Distribution distribution = distribution_of(totals, node_of(call).metrics());
  call.reply.map(2);
  call.reply.bulk("calls");
  call.reply.integer(static_cast<std::int64_t>(totals.latency_count));
  call.reply.bulk("histogram_usec");
  call.reply.map(distribution.size());
  for (const auto& [us, calls] : distribution) {
    call.reply.integer(us);
    call.reply.integer(static_cast<std::int64_t>(calls));
  }
}

Result<> histogram(Call& call) {
  const Registry& registry = call.registry;
  const auto map = call.reply.begin_map();
  std::size_t pairs = 0;
  const auto is_wanted = [&](Bytes name) {
    if (call.size() == 2) return true;
    for (const Bytes word : call.words.subspan(2)) {
      if (equals_ignoring_case(name, word)) return true;
      if (equals_ignoring_case(name.substr(0, name.find('|')), word)) return true;
    }
    return false;
  };
  for (std::uint32_t id = 0; id < registry.id_count(); ++id) {
    if (!is_wanted(registry.by_id(id).name)) continue;
    const CommandTotals totals = command_totals(node_of(call), id);
    if (totals.latency_count == 0) continue;
    call.reply.bulk(registry.by_id(id).name);
    reply_distribution(call, totals);
    ++pairs;
  }
  call.reply.end_map(map, pairs);
  return {};
}

Result<> latency_help(Call& call) {
  static constexpr std::string_view kLines[] = {
      "DOCTOR",
      "    Report latency spikes in readable form.",
      "GRAPH <event>",
      "    Draw a graph of the samples of <event>.",
      "HISTOGRAM [COMMAND ...]",
      "    Show cumulative histograms of the durations of commands, in microseconds.",
      "HISTORY <event>",
      "    List the samples of <event>, each with its time and its latency in milliseconds.",
      "LATEST",
      "    Show the last sample of each event.",
      "RESET [<event> ...]",
      "    Discard the samples of the given events (default: all events).",
  };
  reply_help(call, kLines);
  return {};
}

constexpr Flag kFlags =
    Flag::admin | Flag::no_script | Flag::loading | Flag::stale | Flag::exclusive;
constexpr std::string_view kNodesDiffer =
    "nondeterministic_output,request_policy:all_nodes,response_policy:special";

constexpr CommandSpec kSubcommands[] = {
    {.name = "latency|doctor",
     .summary = "Reports latency spikes in readable form.",
     .complexity = "O(1)",
     .since = "2.8.13",
     .group = Group::server,
     .arity = exactly(2),
     .flags = kFlags,
     .tips = kNodesDiffer,
     .run = latency_doctor},
    {.name = "latency|graph",
     .summary = "Draws a graph of the samples of an event.",
     .complexity = "O(1)",
     .since = "2.8.13",
     .group = Group::server,
     .arity = exactly(3),
     .flags = kFlags,
     .syntax = "event",
     .tips = kNodesDiffer,
     .run = graph},
    {.name = "latency|help",
     .summary = "Lists the subcommands.",
     .complexity = "O(1)",
     .since = "2.8.13",
     .group = Group::server,
     .arity = exactly(2),
     .flags = Flag::loading | Flag::stale,
     .run = latency_help},
    {.name = "latency|histogram",
     .summary = "Returns histograms of the durations of commands.",
     .complexity = "O(N) with N commands",
     .since = "7.0.0",
     .group = Group::server,
     .arity = at_least(2),
     .flags = kFlags,
     .syntax = "[command ...]",
     .tips = kNodesDiffer,
     .run = histogram},
    {.name = "latency|history",
     .summary = "Shows the samples of an event.",
     .complexity = "O(1)",
     .since = "2.8.13",
     .group = Group::server,
     .arity = exactly(3),
     .flags = kFlags,
     .syntax = "event",
     .tips = kNodesDiffer,
     .run = history},
    {.name = "latency|latest",
     .summary = "Shows the last sample of each event.",
     .complexity = "O(1)",
     .since = "2.8.13",
     .group = Group::server,
     .arity = exactly(2),
     .flags = kFlags,
     .tips = kNodesDiffer,
     .run = latest},
    {.name = "latency|reset",
     .summary = "Discards the samples of events.",
     .complexity = "O(1)",
     .since = "2.8.13",
     .group = Group::server,
     .arity = at_least(2),
     .flags = kFlags,
     .syntax = "[event ...]",
     .tips = "request_policy:all_nodes,response_policy:agg_sum",
     .run = latency_reset},
};
static_assert(valid(kSubcommands));

constexpr CommandSpec kTable[] = {
    {.name = "latency",
     .summary = "Reports latency spikes and the durations of commands.",
     .complexity = "Depends on the subcommand.",
     .since = "2.8.13",
     .group = Group::server,
     .arity = at_least(2),
     .subcommands = kSubcommands},
};
static_assert(valid(kTable));

}  // namespace

Family latency_commands() { return kTable; }

}  // namespace banyan::node
