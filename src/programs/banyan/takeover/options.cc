#include "programs/banyan/takeover/options.h"

#include <fmt/core.h>

#include "options/parse.h"

namespace banyan::takeover {
namespace {

options::Program declare_takeover(Options& into) {
  const auto set_redis_file = [&into](const options::Given& given) -> Result<> {
    if (!into.redis_file.empty()) return fail(fmt::format("unknown argument '{}'", given.value()));
    into.redis_file = given.value();
    return {};
  };
  options::Option help = options::help_option(options::assign(into.wants_help, true));
  help.takes_rest = false;  // invalid arguments after --help are still refused
  return {
      .name = "banyan takeover",
      .summary = "replace a running Redis with Banyan, keeping its data",
      .forms = {"banyan takeover [--back] REDIS.conf [--to FILE.conf] [--data FOLDER] "
                "[--user NAME] [--allow-eviction] [--yes]"},
      .description =
          "This command replaces a Redis that runs on this machine with Banyan, keeping the same "
          "settings, data and port. Redis continues as a replica, so that you can switch back "
          "without losing a write. If any step fails, Redis serves as before.",
      .table = {{.title = "Options",
                 .options = {
                     {.value = "REDIS.conf",
                      .help = "The configuration file with which Redis runs.",
                      .set = set_redis_file},
                     {.name = "--yes",
                      .help = "Carry the plan out. Without this option, the plan is printed and "
                              "nothing is changed.",
                      .set = options::assign(into.is_confirmed, true)},
                     {.name = "--back",
                      .help = "Switch back, so that Redis serves the port again.",
                      .set = options::assign(into.goes_back, true)},
                     {.name = "--to",
                      .value = "FILE.conf",
                      .help = "The configuration file to write for Banyan. The default is "
                              "/etc/banyan/banyan.conf.",
                      .set = options::store(into.file)},
                     {.name = "--data",
                      .value = "FOLDER",
                      .help = "Where Banyan keeps its data. The default is /var/lib/banyan.",
                      .set = options::store(into.directory)},
                     {.name = "--user",
                      .value = "NAME",
                      .help = "The user that logs in on both servers, which must have all rights. "
                              "Its password is taken from REDISCLI_AUTH, as is that of the default "
                              "user if REDIS.conf has no requirepass.",
                      .set = options::store(into.user)},
                     {.name = "--allow-eviction",
                      .help = "Continue even if the data exceed maxmemory in the server that gets "
                              "the port, which then evicts keys. This is meant for a full cache.",
                      .set = options::assign(into.allows_eviction, true)},
                     help,
                 }}}};
}

}  // namespace

options::Program describe_program() { return options::describe(declare_takeover); }

Result<Options> parse_options(std::span<const std::string> words) {
  Options parsed;
  TRY_DO(options::parse(declare_takeover(parsed).table, words));
  if (parsed.redis_file.empty() && !parsed.wants_help)
    return fail("The configuration file of Redis is required.");
  return parsed;
}

}  // namespace banyan::takeover
