// HOTKEYS: finds the keys that cost most processor time and traffic.
#include <memory>
#include <string>
#include <vector>

#include <fmt/core.h>

#include "base/number.h"
#include "commands/help.h"
#include "node/clients/metrics.h"
#include "node/families.h"
#include "node/node.h"

namespace banyan::node {

using namespace commands;
using dispatch::HotKeys;

namespace {

Result<std::int64_t> number_up_to(Bytes word, std::int64_t max, const char* otherwise) {
  const std::int64_t number = parse_int(word).value_or(0);
  if (number < 1 || number > max) return fail(otherwise);
  return number;
}

// Returns the word after the metrics.
Result<std::size_t> read_metrics(const Call& call, HotKeys::Request& request) {
  if (call.size() < 4 || !call.is(2, "metrics")) return fail("METRICS parameter is required");
  TRY(const std::int64_t count, number_up_to(call.arg(3), 2, "METRICS count must be > 0 and <= 2"));
  const std::size_t end = 4 + static_cast<std::size_t>(count);
  if (end > call.size())
    return fail("METRICS count does not match number of metric types provided");
  for (std::size_t i = 4; i < end; ++i) {
    if (!call.is(i, "cpu") && !call.is(i, "net"))
      return fail("METRICS no valid metrics passed. Supported: CPU|NET");
    if (std::exchange(call.is(i, "cpu") ? request.by_time : request.by_bytes, true))
      return fail(fmt::format("METRICS {} defined more than once!", upper(call.arg(i))));
  }
  return end;
}

// `i` is the number of slots, and moves to the last one.
Result<> read_hot_slots(Call& call, std::size_t& i, HotKeys::Request& request) {
  const dispatch::Routes& routes = node_of(call).shared().routes;
  if (!routes.is_on()) return fail("SLOTS parameter cannot be used in non-cluster mode");
  TRY(std::int64_t count, number_up_to(call.arg(i), static_cast<std::int64_t>(call.size() - i - 1),
                                       "SLOTS count does not match the number of slots"));
  for (; count > 0; --count) {
    const auto slot = parse_unsigned(call.arg(++i));
    if (!slot || *slot >= kClusterSlots) return fail("Invalid or out of range slot");
    if (!routes.is_ours(static_cast<std::uint32_t>(*slot)))
      return fail(fmt::format("slot {} not handled by this node", *slot));
    if (!request.slots.insert(static_cast<std::uint32_t>(*slot)).second)
      return fail("duplicate slot number");
  }
  return {};
}

Result<HotKeys::Request> read_hot_request(Call& call) {
  HotKeys::Request request{.started = call.now()};
  TRY(std::size_t i, read_metrics(call, request));
  for (; i < call.size(); ++i) {
    const std::string option = lower(call.arg(i));
    if (++i == call.size()) return fail(Errc::syntax);
    if (option == "count") {
      TRY(const std::int64_t count,
          number_up_to(call.arg(i), 64, "COUNT must be between 1 and 64"));
      request.count = static_cast<std::size_t>(count);
    } else if (option == "duration") {
      TRY(const std::int64_t seconds,
          number_up_to(call.arg(i), 1'000'000, "DURATION must be between 1 and 1000000"));
      request.ends = request.started + seconds * 1000;
    } else if (option == "sample") {
      TRY(const std::int64_t ratio,
          number_up_to(call.arg(i), INT32_MAX, "SAMPLE ratio must be positive"));
      request.sample_ratio = static_cast<std::uint64_t>(ratio);
    } else if (option == "slots") {
      TRY_DO(read_hot_slots(call, i, request));
    } else {
      return fail(Errc::syntax);
    }
  }
  return request;
}

// Notices that the duration is over, too.
dispatch::Observation& observation_of(Call& call) {
  dispatch::Observation& observation = node_of(call).shared().observation;
  observation.tracks_keys =
      observation.hot_keys != nullptr && observation.hot_keys->is_active(call.now());
  observation.refresh();
  return observation;
}

Result<> hotkeys_start(Call& call) {
  if (observation_of(call).tracks_keys) return fail("hotkey tracking session already in progress");
  TRY(HotKeys::Request request, read_hot_request(call));
  const ProcessStats process = node_of(call).env().process_stats();
  request.user_seconds = process.cpu_user_seconds;
  request.system_seconds = process.cpu_system_seconds;
  observation_of(call).hot_keys =
      std::make_unique<HotKeys>(std::move(request), node_of(call).workers().size());
  observation_of(call);
  call.reply.ok();
  return {};
}

Result<> hotkeys_stop(Call& call) {
  dispatch::Observation& observation = observation_of(call);
  if (!observation.tracks_keys) {
    call.reply.null();
    return {};
  }
  observation.hot_keys->request.ends = call.now();
  observation_of(call);
  call.reply.ok();
  return {};
}

Result<> hotkeys_reset(Call& call) {
  dispatch::Observation& observation = observation_of(call);
  if (observation.tracks_keys)
    return fail("hotkey tracking session in progress, stop tracking first");
  observation.hot_keys.reset();
  call.reply.ok();
  return {};
}

void reply_hot_slots(Call& call, const HotKeys::Request& request) {
  const dispatch::Routes& routes = node_of(call).shared().routes;
  std::vector<std::pair<std::uint32_t, std::uint32_t>> ranges;
  for (std::uint32_t slot = 0; slot < kClusterSlots; ++slot) {
    if (request.slots.empty() ? routes.is_on() && !routes.is_ours(slot)
                              : !request.slots.contains(slot))
      continue;
    if (ranges.empty() || ranges.back().second + 1 != slot) ranges.emplace_back(slot, slot);
    ranges.back().second = slot;
  }
  call.reply.array(ranges.size());
  for (const auto& [first, last] : ranges) {
    call.reply.array(first == last ? 1 : 2);
    call.reply.integer(first);
    if (first != last) call.reply.integer(last);
  }
}

Result<> hotkeys_get(Call& call) {
  const dispatch::Observation& observation = observation_of(call);
  if (observation.hot_keys == nullptr) {
    call.reply.null();
    return {};
  }
  const HotKeys& keys = *observation.hot_keys;
  const HotKeys::Request& request = keys.request;
  const HotKeys::Totals totals = keys.totals();
  const ProcessStats process = node_of(call).env().process_stats();
  const auto in_us = [&](std::uint64_t ticks) {
    return node_of(call).metrics().to_us(static_cast<Ticks>(ticks));
  };
  std::size_t fields = 0;
  const auto name = [&](Bytes text) {
    ++fields;
    call.reply.bulk(text);
  };
  const auto figure = [&](Bytes text, auto value, bool is_shown = true) {
    if (!is_shown) return;
    name(text);
    call.reply.integer(static_cast<std::int64_t>(value));
  };
  const auto ranking = [&](Bytes text, std::uint64_t HotKeys::Cost::* measure) {
    const HotKeys::Ranking ranked = keys.ranking(measure);
    name(text);
    call.reply.array(2 * ranked.size());
    for (const auto& [key, cost] : ranked) {
      call.reply.bulk(key);
      call.reply.integer(measure == &HotKeys::Cost::ticks ? static_cast<std::int64_t>(in_us(cost))
                                                          : static_cast<std::int64_t>(cost));
    }
  };
  const bool selects = !request.slots.empty(), samples = selects && request.sample_ratio > 1;
  call.reply.array(1);
  const auto map = call.reply.begin_map();
  figure("tracking-active", observation.tracks_keys);
  figure("sample-ratio", request.sample_ratio);
  name("selected-slots");
  reply_hot_slots(call, request);
  figure("sampled-commands-selected-slots-us", in_us(totals.sampled.ticks), samples);
  figure("all-commands-selected-slots-us", in_us(totals.selected.ticks), selects);
  figure("all-commands-all-slots-us", in_us(totals.all.ticks));
  figure("net-bytes-sampled-commands-selected-slots", totals.sampled.bytes, samples);
  figure("net-bytes-all-commands-selected-slots", totals.selected.bytes, selects);
  figure("net-bytes-all-commands-all-slots", totals.all.bytes);
  figure("collection-start-time-unix-ms", request.started);
  figure("collection-duration-ms", std::min(call.now(), request.ends) - request.started);
  figure("total-cpu-time-user-ms", (process.cpu_user_seconds - request.user_seconds) * 1000,
         request.by_time);
  figure("total-cpu-time-sys-ms", (process.cpu_system_seconds - request.system_seconds) * 1000,
         request.by_time);
  figure("total-net-bytes", totals.all.bytes, request.by_bytes);
  if (request.by_time) ranking("by-cpu-time-us", &HotKeys::Cost::ticks);
  if (request.by_bytes) ranking("by-net-bytes", &HotKeys::Cost::bytes);
  call.reply.end_map(map, fields);
  return {};
}

Result<> hotkeys_help(Call& call) {
  static constexpr std::string_view kLines[] = {
      "GET",
      "    Show the hottest keys of the current or the last session.",
      "RESET",
      "    Discard the results of the last session.",
      "START METRICS <count> [CPU] [NET] [COUNT <k>] [DURATION <s>] [SAMPLE <n>] [SLOTS <count> "
      "...]",
      "    Start a session that samples one in <n> commands and reports <k> keys.",
      "STOP",
      "    Stop the session, and keep its results.",
  };
  reply_help(call, kLines);
  return {};
}

constexpr Flag kHotFlags = Flag::admin | Flag::no_script | Flag::exclusive;

constexpr CommandSpec kHotSubcommands[] = {
    {.name = "hotkeys|get",
     .summary = "Returns the keys that use the most CPU time or network traffic.",
     .complexity = "O(1)",
     .since = "8.6.0",
     .group = Group::server,
     .arity = exactly(2),
     .flags = kHotFlags,
     .tips = "nondeterministic_output,request_policy:special,response_policy:special",
     .run = hotkeys_get},
    {.name = "hotkeys|help",
     .summary = "Lists the subcommands.",
     .complexity = "O(1)",
     .since = "8.6.1",
     .group = Group::server,
     .arity = exactly(2),
     .flags = Flag::loading | Flag::stale,
     .run = hotkeys_help},
    {.name = "hotkeys|reset",
     .summary = "Discards the results of the last session.",
     .complexity = "O(1)",
     .since = "8.6.0",
     .group = Group::server,
     .arity = exactly(2),
     .flags = kHotFlags,
     .tips = "request_policy:special",
     .run = hotkeys_reset},
    {.name = "hotkeys|start",
     .summary = "Starts measuring the CPU time and network traffic of each key.",
     .complexity = "O(1)",
     .since = "8.6.0",
     .group = Group::server,
     .arity = at_least(2),
     .flags = kHotFlags,
     .syntax = "<metrics: METRICS count [CPU] [NET]> [COUNT k:integer] [DURATION seconds] [SAMPLE "
               "ratio:integer] [slots: SLOTS count slot...]",
     .tips = "request_policy:special",
     .run = hotkeys_start},
    {.name = "hotkeys|stop",
     .summary = "Stops the measurement, and keeps its results.",
     .complexity = "O(1)",
     .since = "8.6.0",
     .group = Group::server,
     .arity = exactly(2),
     .flags = kHotFlags,
     .tips = "request_policy:special",
     .run = hotkeys_stop},
};
static_assert(valid(kHotSubcommands));

constexpr CommandSpec kHotTable[] = {
    {.name = "hotkeys",
     .summary = "Finds the keys that use the most CPU time and network traffic.",
     .complexity = "Depends on the subcommand.",
     .since = "8.6.0",
     .group = Group::server,
     .arity = at_least(2),
     .subcommands = kHotSubcommands},
};
static_assert(valid(kHotTable));

}  // namespace

Family hotkeys_commands() { return kHotTable; }

}  // namespace banyan::node
