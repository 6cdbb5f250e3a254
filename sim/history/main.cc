// banyan-history PORT [--seconds N] [--seed N] [--troubles pause,role,...] [--record FILE]: sends
// many different commands to a node on this machine at the same time, and checks whether one serial
// order explains its answers. Exit code 0: every history has one; 1: a history has none (the reason
// is printed); 2: wrong arguments. The node's data are deleted.
#include <algorithm>
#include <cstdio>

#include <fmt/format.h>

#include "base/number.h"
#include "base/text_file.h"
#include "net/kernel_env.h"
#include "sim/history/history_load.h"

namespace banyan::sim {
namespace {

struct Arguments {
  std::uint16_t port = 0;
  std::uint64_t seconds = 20;
  std::string record;  // a file for a history without an order
  HistoryLoad::Habits habits;
};

Result<std::set<Trouble>> parse_troubles(Bytes text) {
  std::set<Trouble> troubles;
  while (!text.empty()) {
    const Bytes name = text.substr(0, text.find(','));
    text.remove_prefix(std::min(text.size(), name.size() + 1));
    const auto found = std::ranges::find(kTroubleNames, name);
    if (found == kTroubleNames.end()) return fail(fmt::format("no trouble is called '{}'", name));
    troubles.insert(static_cast<Trouble>(found - kTroubleNames.begin()));
  }
  return troubles;
}

Result<Arguments> parse(std::span<char*> words) {
  Arguments out;
  if (words.size() % 2 == 0) return fail("a port, and options with a value each");
  const auto port = parse_unsigned(words[0]);
  if (!port || *port > UINT16_MAX) return fail("which port?");
  out.port = static_cast<std::uint16_t>(*port);
  for (std::size_t i = 1; i < words.size(); i += 2) {
    const Bytes option = words[i], value = words[i + 1];
    const auto number = parse_unsigned(value);
    if (option == "--troubles") {
      TRY(out.habits.troubles, parse_troubles(value));
    } else if (option == "--record") {
      out.record = value;
    } else if (option == "--seconds" && number) {
      out.seconds = *number;
    } else if (option == "--seed" && number) {
      out.habits.seed = *number;
    } else {
      return fail(fmt::format("what is '{} {}'?", option, value));
    }
  }
  return out;
}

int run(const Arguments& arguments) {
  net::KernelEnv env;
  HistoryLoad* running = nullptr;
  const auto report = [&](const std::string& fault) {
    fmt::print("No serial order explains this, in round {} with {}:\n{}", running->rounds(),
               running->troubles(), fault);
    if (!arguments.record.empty())
      (void)write_whole_file(env.files(), arguments.record, to_text(running->history()));
    env.stop(1);
  };
  HistoryLoad load(env.main_loop(), {.host = "127.0.0.1", .port = arguments.port, .path = {}},
                   arguments.habits, report);
  running = &load;
  env.main_loop().call_after(std::chrono::seconds(arguments.seconds), [&] { env.stop(0); });
  load.start();
  const int code = env.run();
  fmt::print("{} operations in {} rounds, {} of them without a whole log\n", load.operations(),
             load.rounds(), load.rounds_unjudged());
  return code;
}

}  // namespace
}  // namespace banyan::sim

int main(int argc, char** argv) {
  const auto arguments =
      banyan::sim::parse(std::span(argv + 1, static_cast<std::size_t>(argc - 1)));
  if (arguments) return banyan::sim::run(*arguments);
  fmt::print(stderr, "{}\n", arguments.error().describe());
  return 2;
}
