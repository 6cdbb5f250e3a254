#include "programs/proxy/commands/proxy_command.h"

#include <fmt/core.h>

#include <algorithm>
#include <cmath>

#include "base/number.h"
#include "programs/proxy/core/ask_workers.h"
#include "programs/proxy/core/drain.h"

namespace banyan::proxy {
namespace {

constexpr const char* kProxyHelp[] = {
    "PROXY <subcommand> [<arg> ...]. Subcommands are:",
    "HOTKEYS [<count>]",
    "    Show the <count> keys (default 10) that clients use most now, each with its",
    "    requests per second, estimated from a sample of the last 10 seconds.",
    "DRAIN",
    "    Report this proxy as unhealthy, so that new clients go elsewhere, and send the notice",
    "    MOVING to the clients that have asked for it. The proxy keeps serving.",
    "RESUME",
    "    Undo DRAIN.",
    "HELP",
    "    Print this help.",
};

std::string hottest(std::span<const HotKeys::Rates> workers, std::size_t count) {
  HotKeys::Rates sum;
  for (const HotKeys::Rates& rates : workers)
    for (const auto& [key, rate] : rates) sum[key] += rate;
  std::vector<std::pair<double, Bytes>> order;
  for (const auto& [key, rate] : sum) order.emplace_back(rate, key);
  std::ranges::sort(order, std::ranges::greater());
  order.resize(std::min(order.size(), count));
  std::string out = fmt::format("*{}\r\n", order.size());
  for (const auto& [rate, key] : order)
    out += fmt::format("*2\r\n${}\r\n{}\r\n:{}\r\n", key.size(), key, std::lround(rate));
  return out;
}

void set_draining(const Call& call, bool is_draining) {
  PendingReply& pending = call.client.replies().begin();
  WorkerContext& worker = call.client.worker();
  if (is_draining)
    return begin_drain(worker, Instant::max(), [&pending] { pending.on_reply(kOkReply); });
  end_drain(worker, [&pending, &worker] {
    pending.on_reply(worker.is_draining() ? "-ERR the proxy is shutting down\r\n" : kOkReply);
  });
}

}  // namespace

void run_proxy(const Call& call) {
  const Words words = call.words();
  if (words.size() == 2 && equals_ignoring_case(words[1], "help")) {
    return call.reply_help(kProxyHelp);
  }
  if (const std::string verb = lower(words[1]);
      words.size() == 2 && (verb == "drain" || verb == "resume"))
    return set_draining(call, verb == "drain");
  if (!equals_ignoring_case(words[1], "hotkeys") || words.size() > 3)
    return call.reply_error(fmt::format(
        "ERR unknown subcommand or wrong number of arguments for '{}'. Try PROXY HELP.", words[1]));
  const auto count = words.size() == 3 ? parse_int(words[2]) : 10;
  if (!count || *count < 1) return call.reply_error("ERR count should be greater than 0");
  PendingReply& pending = call.client.replies().begin();
  ask_workers<HotKeys::Rates>(
      call.client.worker(),
      [](WorkerContext& worker) { return worker.hot_keys().rates(worker.loop().now()); },
      [&pending, count](const std::vector<HotKeys::Rates>& rates) {
        pending.on_reply(hottest(rates, static_cast<std::size_t>(*count)));
      });
}

}  // namespace banyan::proxy
