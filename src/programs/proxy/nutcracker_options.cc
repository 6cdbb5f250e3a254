#include "programs/proxy/nutcracker_options.h"

#include <algorithm>

#include "options/parse.h"

namespace banyan::proxy {
namespace {

using Mode = NutcrackerOptions::Mode;

options::Setter store_log_level(int& level) {
  return [&level](const options::Given& given) -> Result<> {
    TRY(const std::int64_t number, given.number(0, INT32_MAX));
    level = std::min(static_cast<int>(number), kLogLevelMax);
    return {};
  };
}

Result<> check_and_ignore(const options::Given& given) {
  TRY_DO(given.number(1, INT32_MAX));
  return {};
}

options::Option nutcracker_version_option(Mode& mode) {
  options::Option option = options::version_option(options::assign(mode, Mode::version));
  option.short_name = "-V";
  return option;
}

}  // namespace

options::Section nutcracker_options(NutcrackerOptions& into) {
  return {.title = "As a replacement for nutcracker (Twemproxy)",
          .options = {
              {.name = "--conf-file",
               .short_name = "-c",
               .value = "FILE",
               .help = "The configuration file, which is read again when it changes. The default "
                       "is /etc/nutcracker/nutcracker.yml.",
               .set = options::store(into.file)},
              {.name = "--test-conf",
               .short_name = "-t",
               .help = "Check the configuration file and exit.",
               .set = options::assign(into.mode, Mode::test)},
              {.name = "--stats-addr",
               .short_name = "-a",
               .value = "HOST",
               .help = "The address at which statistics are served. The default is 0.0.0.0.",
               .set = options::store(into.statistics.host)},
              {.name = "--stats-port",
               .short_name = "-s",
               .value = "PORT",
               .help = "The port at which statistics are served. The default is 22222.",
               .set = options::store_number(into.statistics.port, 1, UINT16_MAX)},
              {.name = "--describe-stats",
               .short_name = "-D",
               .help = "Print a description of the statistics and exit.",
               .set = options::assign(into.mode, Mode::describe)},
              {.name = "--output",
               .short_name = "-o",
               .value = "FILE",
               .help = "The log file. The default is standard output.",
               .set = options::store(into.log_file)},
              {.name = "--verbose",
               .short_name = "-v",
               .value = "LEVEL",
               .help = "The log level, from 0 to 11. The default is 5.",
               .set = store_log_level(into.log_level)},
              {.name = "--daemonize",
               .short_name = "-d",
               .help = "Run in the background.",
               .set = options::assign(into.is_daemon, true)},
              {.name = "--pid-file",
               .short_name = "-p",
               .value = "FILE",
               .help = "The file for the process id of a proxy in the background. The default is "
                       "/run/nutcracker/nutcracker.pid.",
               .set = options::store(into.pid_file)},
              {.name = "--stats-interval",
               .short_name = "-i",
               .value = "MS",
               .help = "This option is accepted, but has no effect.",
               .set = check_and_ignore},
              {.name = "--mbuf-size",
               .short_name = "-m",
               .value = "BYTES",
               .help = "This option is accepted, but has no effect.",
               .set = check_and_ignore},
              options::help_option(options::assign(into.mode, Mode::help)),
              nutcracker_version_option(into.mode),
          }};
}

Result<NutcrackerOptions> parse_nutcracker_options(const std::vector<std::string>& arguments) {
  NutcrackerOptions parsed;
  TRY_DO(options::parse_like_getopt({nutcracker_options(parsed)}, arguments));
  return parsed;
}

}  // namespace banyan::proxy
