#include "programs/proxy/commands/slowlog_command.h"

#include <fmt/core.h>

#include <algorithm>

#include "base/number.h"
#include "programs/proxy/core/ask_workers.h"

namespace banyan::proxy {
namespace {

using Entries = std::vector<SlowEntry>;

constexpr const char* kSlowlogHelp[] = {
    "SLOWLOG <subcommand> [<arg> ...]. Subcommands are:",
    "GET [<count>]",
    "    Show the last <count> entries (default 10, -1 = all), newest first. The last",
    "    argument of each entry shows the time spent at the server and in the proxy.",
    "LEN, RESET, HELP",
    "    Count the entries, delete them, or print this help.",
};

// Client libraries expect entries of exactly six elements, so the split of the time is added as a
// further argument of the command.
void append_entry(std::string& out, const SlowEntry& entry) {
  const Duration total = entry.own + entry.server;
  out += fmt::format("*6\r\n:{}\r\n:{}\r\n:{}\r\n*{}\r\n", entry.id, entry.time / 1000, total / 1us,
                     entry.words.size() + 1);
  for (const std::string& word : entry.words) append_bulk(out, word);
  append_bulk(out, fmt::format("(server {} us, proxy {} us)", entry.server / 1us, entry.own / 1us));
  append_bulk(out, entry.client);
  append_bulk(out, entry.client_name);
}

Entries newest_of(std::vector<Entries> parts, std::size_t count) {
  Entries all;
  for (Entries& part : parts) std::ranges::move(part, std::back_inserter(all));
  std::ranges::sort(all, std::ranges::greater(),
                    [](const SlowEntry& entry) { return std::pair(entry.time, entry.id); });
  all.resize(std::min({all.size(), count, SlowLog::kLengthMax}));
  return all;
}

}  // namespace

void run_slowlog(const Call& call) {
  const Words words = call.words();
  const std::string verb = lower(words[1]);
  if (verb == "help" && words.size() == 2) {
    return call.reply_help(kSlowlogHelp);
  }
  const bool gets = verb == "get";
  if (!gets && verb != "len" && verb != "reset")
    return call.reply_error(
        fmt::format("ERR unknown subcommand '{}'. Try SLOWLOG HELP.", words[1]));
  if (words.size() > (gets ? 3U : 2U))
    return call.reply_error(fmt::format(
        "ERR unknown subcommand or wrong number of arguments for '{}'. Try SLOWLOG HELP.", verb));
  std::int64_t count = 10;
  if (words.size() == 3) {
    const auto given = parse_int(words[2]);
    if (!given || *given < -1)
      return call.reply_error("ERR count should be greater than or equal to -1");
    count = *given;  // -1 means all entries
  }
  PendingReply& pending = call.client.replies().begin();
  ask_workers<Entries>(
      call.client.worker(),
      [clears = verb == "reset"](WorkerContext& worker) -> Entries {
        if (worker.timing() == nullptr) return {};
        SlowLog& log = worker.timing()->slow_log();
        if (clears) log.clear();
        return {log.entries().begin(), log.entries().end()};
      },
      [&pending, verb, gets, count](std::vector<Entries> parts) {
        if (verb == "reset") return pending.on_reply("+OK\r\n");
        const Entries shown =
            newest_of(std::move(parts), gets ? static_cast<std::size_t>(count) : SIZE_MAX);
        if (!gets) return pending.on_reply(fmt::format(":{}\r\n", shown.size()));
        std::string out = fmt::format("*{}\r\n", shown.size());
        for (const SlowEntry& entry : shown) append_entry(out, entry);
        pending.on_reply(out);
      });
}

}  // namespace banyan::proxy
