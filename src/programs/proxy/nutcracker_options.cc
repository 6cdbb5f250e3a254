#include "programs/proxy/nutcracker_options.h"

#include <fmt/core.h>
#include <getopt.h>

#include <algorithm>

#include "base/number.h"

namespace banyan::proxy {
namespace {

using Options = NutcrackerOptions;

constexpr option kLongOptions[] = {{"help", no_argument, nullptr, 'h'},
                                   {"version", no_argument, nullptr, 'V'},
                                   {"test-conf", no_argument, nullptr, 't'},
                                   {"daemonize", no_argument, nullptr, 'd'},
                                   {"describe-stats", no_argument, nullptr, 'D'},
                                   {"verbose", required_argument, nullptr, 'v'},
                                   {"output", required_argument, nullptr, 'o'},
                                   {"conf-file", required_argument, nullptr, 'c'},
                                   {"stats-port", required_argument, nullptr, 's'},
                                   {"stats-interval", required_argument, nullptr, 'i'},
                                   {"stats-addr", required_argument, nullptr, 'a'},
                                   {"pid-file", required_argument, nullptr, 'p'},
                                   {"mbuf-size", required_argument, nullptr, 'm'},
                                   {nullptr, 0, nullptr, 0}};

Result<int> parse_number(int letter, Bytes text, int least, int most) {
  const auto number = parse_int(text);
  if (!number || *number < least || *number > most)
    return fail(fmt::format("-{} {}: a number from {} to {} is needed", static_cast<char>(letter),
                            text, least, most));
  return static_cast<int>(*number);
}

Result<> take_option(Options& options, int letter, Bytes value) {
  switch (letter) {
    case 'h':
      options.mode = Options::Mode::help;
      return {};
    case 'V':
      options.mode = Options::Mode::version;
      return {};
    case 't':
      options.mode = Options::Mode::test;
      return {};
    case 'D':
      options.mode = Options::Mode::describe;
      return {};
    case 'd':
      options.is_daemon = true;
      return {};
    case 'o':
      options.log_file = value;
      return {};
    case 'c':
      options.file = value;
      return {};
    case 'a':
      options.statistics.host = value;
      return {};
    case 'p':
      options.pid_file = value;
      return {};
    case 'v': {
      TRY(options.log_level, parse_number(letter, value, 0, INT32_MAX));
      options.log_level = std::min(options.log_level, kLogLevelMax);
      return {};
    }
    case 's': {
      TRY(const int port, parse_number(letter, value, 1, UINT16_MAX));
      options.statistics.port = static_cast<std::uint16_t>(port);
      return {};
    }
    default:  // -i and -m: how often statistics are gathered, and in what pieces memory is taken
      TRY_DO(parse_number(letter, value, 1, INT32_MAX));
      return {};
  }
}

}  // namespace

bool are_for_nutcracker(const std::vector<std::string>& arguments) {
  constexpr Bytes kOthers[] = {"--listen", "--ring", "--workers", "--timeout", "--password"};
  if (arguments.empty() || arguments == std::vector<std::string>{"-v"}) return false;
  return std::ranges::find_first_of(arguments, kOthers) == arguments.end();
}

Result<Options> parse_nutcracker_options(std::vector<std::string> arguments) {
  arguments.insert(arguments.begin(), "banyan-proxy");
  std::vector<char*> words;
  for (std::string& argument : arguments) words.push_back(argument.data());
  words.push_back(nullptr);
  const int count = static_cast<int>(arguments.size());
  Options options;
  optind = 0;  // begins anew
  opterr = 0;
  while (true) {
    const int at = std::max(optind, 1);
    const int letter =
        ::getopt_long(count, words.data(), ":hVtdDv:o:c:s:i:a:p:m:", kLongOptions, nullptr);
    if (letter == -1) break;
    if (letter == ':') return fail(fmt::format("{} needs a value", words[at]));
    if (letter == '?') return fail(fmt::format("unknown option '{}'", words[at]));
    TRY_DO(take_option(options, letter, optarg == nullptr ? "" : optarg));
  }
  if (optind < count) return fail(fmt::format("unknown argument '{}'", words[optind]));
  return options;
}

}  // namespace banyan::proxy
