// banyan-sim <world> [--seed N | --seeds A..B] [--trace]: runs a world for one seed or a range.
// banyan-sim crowd <nodes>: how so many cores of Cluster replace ten primaries, and how much they
// say.
// banyan-sim search <setup> <depth | events> [seconds]: tries all sequences of so many events, or
// one of them.
//
// Exit code 0 = all held, 1 = a seed failed (the first one is shown), 2 = wrong arguments.
#include <algorithm>
#include <csignal>
#include <cstdio>
#include <optional>

#include <fmt/core.h>

#include "base/number.h"
#include "sim/worlds/cluster/cluster_crowd.h"
#include "sim/worlds/histories/histories_world.h"
#include "sim/worlds/registry.h"

namespace banyan::sim {
namespace {

constexpr const char* kSearchSeconds = "1200";

struct Arguments {
  const WorldSpec* world = nullptr;
  std::uint64_t first = 1, last = 100;
  bool trace = false;
};

Result<> parse_seeds(std::string_view text, Arguments& out) {
  const auto dots = text.find("..");
  const auto first = parse_unsigned(text.substr(0, dots));
  const auto last = dots == std::string_view::npos ? first : parse_unsigned(text.substr(dots + 2));
  if (!first || !last || *first > *last) return fail("bad seeds: " + std::string(text));
  out.first = *first;
  out.last = *last;
  return {};
}

Result<Arguments> parse(std::span<char*> words) {
  if (words.empty()) return fail("which world?");
  Arguments out;
  out.world = find_world(words[0]);
  if (!out.world) return fail(fmt::format("no world is called '{}'", words[0]));
  for (std::size_t i = 1; i < words.size(); ++i) {
    const std::string_view word = words[i];
    const bool takes_value = word == "--seed" || word == "--seeds";
    if (takes_value && i + 1 < words.size()) {
      TRY_DO(parse_seeds(words[++i], out));
    } else if (word == "--trace") {
      out.trace = true;
    } else {
      return fail(fmt::format("what is '{}'?", word));
    }
  }
  return out;
}

// Of the run under way: a CHECK ends the program, and only the handler of its signal can name it.
const char* running_world = "";
std::uint64_t running_seed = 0;

void name_the_seed(int) {
  fmt::print("seed {} failed. Again: dev sim {} --seed {} --trace\n", running_seed, running_world,
             running_seed);
  std::fflush(stdout);
}

int run(const Arguments& arguments) {
  const WorldSpec& world = *arguments.world;
  running_world = world.name;
  std::signal(SIGABRT, name_the_seed);
  for (std::uint64_t seed = arguments.first;; ++seed) {
    running_seed = seed;
    if (const auto result = world.run(seed, arguments.trace); !result) {
      fmt::print("{}\n", result.error().describe());
      name_the_seed(0);
      return 1;
    }
    if (seed == arguments.last) break;
  }
  fmt::print("{}: seeds {}..{} hold\n", world.name, arguments.first, arguments.last);
  return 0;
}

int weigh_crowd(std::string_view nodes) {
  const auto count = parse_unsigned(nodes);
  const auto report = run_crowd(count.value_or(0), 15s);
  fmt::print("{}\n", report ? describe(*report) : report.error().describe());
  return report ? 0 : 1;
}

void print_usage() {
  fmt::print(stderr,
             "banyan-sim <world> [--seed N | --seeds A..B] [--trace]\n"
             "banyan-sim crowd <nodes>\n"
             "banyan-sim search sentinel|leases|cluster|quorum[-aof|-mixed]"
             "[-files|-loads|-restores|-slots] <depth [seconds] | event,event,...>\n");
  for (const WorldSpec& world : all_worlds())
    fmt::print(stderr, "  {:12} {}\n", world.name, world.summary);
}

int search_histories(std::string_view name, std::string_view what, std::string_view limit) {
  const auto setup = histories::Setup::parse(name);
  const auto depth = parse_unsigned(what), seconds = parse_unsigned(limit);
  if (!setup || depth == 0U || depth > 16U || !seconds || *seconds == 0 || *seconds > INT32_MAX) {
    print_usage();
    return 2;
  }
  if (!depth) {
    const Result<> held = histories::replay(*setup, what, true);
    if (!held) fmt::print("{}\n", held.error().describe());
    return held ? 0 : 1;
  }
  const auto report =
      histories::search(*setup, static_cast<unsigned>(*depth), std::chrono::seconds(*seconds));
  fmt::print("{}, depth {} completed: {} sequences played, {} states concluded, {} findings\n",
             name, report.depth, report.sequences, report.states, report.findings);
  if (report.depth < *depth)
    fmt::print("The limit of {} seconds ended the search during depth {}.\n", *seconds,
               report.depth + 1);
  return report.findings == 0 ? 0 : 1;
}

}  // namespace
}  // namespace banyan::sim

int main(int argc, char** argv) {
  using namespace banyan::sim;
  if (argc == 3 && std::string_view(argv[1]) == "crowd") return weigh_crowd(argv[2]);
  if ((argc == 4 || argc == 5) && std::string_view(argv[1]) == "search")
    return search_histories(argv[2], argv[3], argc == 5 ? argv[4] : kSearchSeconds);
  const auto arguments = parse(std::span(argv + 1, static_cast<std::size_t>(argc - 1)));
  if (!arguments) {
    fmt::print(stderr, "{}\n", arguments.error().describe());
    print_usage();
    return 2;
  }
  return run(*arguments);
}
