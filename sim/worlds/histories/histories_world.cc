#include "sim/worlds/histories/histories_world.h"

#include <fmt/format.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cstdio>

#include "base/take_until.h"

namespace banyan::sim::histories {
namespace {

constexpr std::uint64_t kSearchSeed = 1;
constexpr unsigned kRandomEvents = 8;

// In memory that all processes of a search share. Only one of them runs at a time.
struct Visits {
  struct State {
    std::uint64_t hash;
    unsigned events_left;  // with which it has been continued
    bool is_concluded;
  };
  static constexpr std::size_t kStatesMax = 1 << 20;

  State& find(const std::string& description) {
    const std::uint64_t hash = std::hash<std::string>()(description) | 1;
    CHECK(report.states < kStatesMax / 2);
    std::size_t at = (hash >> 1) % kStatesMax;
    while (states.at(at).hash != 0 && states.at(at).hash != hash) at = (at + 1) % kStatesMax;
    states.at(at).hash = hash;
    return states.at(at);
  }

  SearchReport report;
  std::chrono::steady_clock::time_point deadline;
  bool is_cut_short;
  std::array<State, kStatesMax> states;
};

// Runs `work` on a copy of this process. False if it fails or crashes.
bool in_child(const std::function<bool()>& work) {
  (void)std::fflush(stdout);
  const pid_t child = ::fork();
  CHECK(child >= 0);
  if (child == 0) {
    const bool holds = work();
    (void)std::fflush(stdout);
    ::_exit(holds ? 0 : 1);
  }
  int status = 0;
  CHECK(::waitpid(child, &status, 0) == child);
  return status == 0;
}

bool holds(Sequence& sequence) {
  const Result<> concluded = sequence.conclude();
  if (!concluded) fmt::print("{}: ", concluded.error().text());
  return concluded.has_value();
}

// NOLINTNEXTLINE(misc-no-recursion): once for each event of a sequence
void continue_with(Sequence& sequence, unsigned events_left, Visits& visits) {
  for (const Event& event : sequence.possible_events()) {
    const std::string text = sequence.text() + (sequence.text().empty() ? "" : ",") + event.text();
    visits.is_cut_short = std::chrono::steady_clock::now() >= visits.deadline;
    if (visits.is_cut_short) return;
    const bool is_new = events_left == 1;  // the shorter ones were counted at their own depth
    if (is_new) ++visits.report.sequences;
    const bool has_held = in_child([&] {
      sequence.play(event);
      Visits::State& state = visits.find(sequence.describe_state());
      const unsigned left = events_left - 1;
      if (!std::exchange(state.is_concluded, true)) {
        ++visits.report.states;
        state.events_left = UINT32_MAX;  // until it has held
        if (!(left == 0 ? holds(sequence) : in_child([&] { return holds(sequence); })))
          return false;
        state.events_left = 0;
      }
      if (left <= state.events_left) return true;
      state.events_left = left;
      continue_with(sequence, left, visits);
      return true;
    });
    if (has_held || std::exchange(visits.find("finding " + text).is_concluded, true)) continue;
    ++visits.report.findings;
    fmt::print("{}\n", text);
  }
}

Result<> conclude(const Setup& setup, Sequence& sequence, bool trace) {
  const Result<> concluded = sequence.conclude();
  if (concluded && trace) fmt::print("{}\n{}\n", sequence.logs(), sequence.text());
  if (concluded) return {};
  return fail(fmt::format("{}\n{}, {}: {}", sequence.logs(), setup.name(), sequence.text(),
                          concluded.error().text()));
}

}  // namespace

SearchReport search(const Setup& setup, unsigned depth, std::chrono::seconds limit) {
  void* const memory =
      ::mmap(nullptr, sizeof(Visits), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
  CHECK(memory != MAP_FAILED && depth > 0);
  Visits& visits = *static_cast<Visits*>(memory);
  Sequence sequence(setup, kSearchSeed);
  visits.deadline = std::chrono::steady_clock::now() + limit;
  for (unsigned events = 1; events <= depth && !visits.is_cut_short; ++events) {
    continue_with(sequence, events, visits);
    if (!visits.is_cut_short) visits.report.depth = events;
  }
  const SearchReport report = visits.report;
  CHECK(::munmap(memory, sizeof(Visits)) == 0);
  return report;
}

Result<> replay(const Setup& setup, Bytes events, bool trace) {
  Sequence sequence(setup, kSearchSeed);
  const std::vector<Event> known = setup.events();
  while (!events.empty()) {
    const Bytes name = take_until(events, ',');
    const auto event = std::ranges::find(known, name, &Event::text);
    if (event == known.end()) return fail(fmt::format("{} has no event '{}'", setup.name(), name));
    sequence.play(*event);
    (void)sequence.describe_state();  // as in the search, where its questions take time
  }
  return conclude(setup, sequence, trace);
}

Result<> run_random_sequence(std::uint64_t seed, bool trace) {
  constexpr std::array kModes = {Mode::sentinel, Mode::leases, Mode::cluster};
  const Setup setup{.mode = kModes.at(seed % kModes.size())};
  Sequence sequence(setup, seed);
  Rng rng(seed);
  for (unsigned played = 0; played < kRandomEvents; ++played) {
    const std::vector<Event> events = sequence.possible_events();
    // Without writes, all copies would be equal.
    sequence.play(rng.chance(0.2) ? Event{} : events[rng.below(events.size())]);
  }
  return conclude(setup, sequence, trace);
}

}  // namespace banyan::sim::histories
