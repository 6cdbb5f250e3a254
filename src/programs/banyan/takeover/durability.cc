#include "programs/banyan/takeover/durability.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <deque>
#include <filesystem>
#include <fstream>
#include <thread>

namespace banyan::takeover {

using doctor::field;
using doctor::Fields;
using doctor::number;
using doctor::RemoteServer;

namespace {

constexpr Duration kFilesPollInterval = 10ms;

// INFO reports that a file could not be written, but only the log gives the reason.
std::string last_warnings(RemoteServer& server) {
  constexpr std::streamoff kTailBytes = 16384;
  constexpr std::size_t kWarnings = 3;
  const Fields settings = server.config("*").value_or(Fields{});
  const std::string& name = field(settings, "logfile");
  const auto path = std::filesystem::path(field(settings, "dir")) / name;
  std::error_code is_missing;
  if (!std::filesystem::is_regular_file(path, is_missing)) return "";
  std::ifstream log(path, std::ios::ate);
  log.seekg(std::max<std::streamoff>(0, std::streamoff(log.tellg()) - kTailBytes));
  std::deque<std::string> warnings;
  for (std::string line; std::getline(log, line);) {
    if (const std::size_t mark = line.find(" # "); mark != std::string::npos)
      warnings.push_back(line.substr(mark + 3));
    if (warnings.size() > kWarnings) warnings.pop_front();
  }
  return fmt::format("{}", fmt::join(warnings, "\n  "));
}

Result<> cannot_write(RemoteServer& server, Bytes what) {
  const std::string why = last_warnings(server);
  return fail(fmt::format("{} cannot write its {}; {}", server.name(), what,
                          why.empty() ? "its log says why." : "its log says:\n  " + why));
}

bool is_rewriting(const Fields& state) {
  return field(state, "aof_rewrite_in_progress") == "1" ||
         field(state, "aof_rewrite_scheduled") == "1";
}

Result<> wait_until_rewritten(RemoteServer& server) {
  while (true) {
    TRY(const Fields state, server.info("persistence"));
    if (field(state, "aof_rewrite_in_progress") != "1" &&
        field(state, "aof_last_bgrewrite_status") != "ok")
      return cannot_write(server, "append-only file");
    if (!is_rewriting(state)) return {};
    std::this_thread::sleep_for(kFilesPollInterval);
  }
}

// Waits until no snapshot is being written and at least `saves` have been begun. Returns the last
// INFO.
Result<Fields> wait_for_saves(RemoteServer& server, std::int64_t saves) {
  while (true) {
    TRY(Fields state, server.info("persistence"));
    if (field(state, "rdb_bgsave_in_progress") != "1" &&
        (number(state, "rdb_saves") >= saves || field(state, "rdb_last_bgsave_status") != "ok"))
      return state;
    std::this_thread::sleep_for(kFilesPollInterval);
  }
}

// Banyan saves a new copy by itself. Redis keeps the file that it has received only if it loads it
// from the disk, so it is sent BGSAVE.
Result<> wait_until_saved(RemoteServer& server, bool is_ours, const Fields& settings) {
  if (!is_ours) {
    TRY_DO(wait_for_saves(server, 0));
    if (const auto begun = server.ask({"BGSAVE"}); !begun) {
      // It may have begun by itself just now, or the command may have been renamed.
      if (field(settings, "repl-diskless-load") == "disabled") return {};
      if (!begun.error().text().contains("in progress")) return std::unexpected(begun.error());
    }
  }
  TRY(const Fields state, wait_for_saves(server, is_ours ? 1 : 0));
  if (field(state, "rdb_last_bgsave_status") != "ok") return cannot_write(server, "snapshot");
  return {};
}

}  // namespace

Result<> wait_until_durable(RemoteServer& replica) {
  TRY(const Fields info, replica.info("default"));
  if (field(info, "aof_enabled") == "1") return wait_until_rewritten(replica);
  TRY(const Fields settings, replica.config("*"));
  if (field(settings, "save").empty()) return {};
  return wait_until_saved(replica, info.contains("banyan_version"), settings);
}

Result<> check_still_durable(RemoteServer& primary, RemoteServer& replica, const Fields& before) {
  TRY(const Fields stats, primary.info("stats"));
  TRY(const Fields state, replica.info("persistence"));
  if (field(state, "aof_enabled") == "1" && field(state, "aof_last_write_status") != "ok")
    return cannot_write(replica, "append-only file");
  if (field(stats, "sync_full") != field(before, "sync_full") &&
      (is_rewriting(state) || field(state, "rdb_bgsave_in_progress") == "1"))
    return fail(replica.name() +
                " may have copied the data again, and is still saving them. Try again.");
  return {};
}

}  // namespace banyan::takeover
