#include "sim/worlds/histories/setup.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <span>
#include <utility>

#include "base/take_until.h"

namespace banyan::sim::histories {
namespace {

constexpr auto kModeNames = std::to_array<Bytes>({"sentinel", "leases", "cluster", "quorum"});
constexpr auto kStorageNames = std::to_array<Bytes>({"snapshots", "aof", "mixed"});
constexpr auto kTopicNames = std::to_array<Bytes>({"roles", "files", "loads", "restores", "slots"});
constexpr auto kEventNames = std::to_array<Bytes>(
    {"write",        "absence",     "failover",       "force",        "flush",
     "snapshot-all", "rewrite-all", "stop-all",       "crash-all",    "restart-all",
     "switch-all",   "blackout",    "move",           "move-by-keys", "move-and-blackout",
     "snapshot",     "stop",        "crash",          "promote",      "start",
     "start-empty",  "start-older", "start-original", "start-slow",   "restore",
     "restore-plain"});
static_assert(kEventNames.size() == std::to_underlying(Event::Kind::restore_plain) + 1U);

// Removes the first word of `text` if it is one of `names`.
template <typename Choice>
bool take_choice(Bytes& text, std::span<const Bytes> names, Choice& choice) {
  Bytes rest = text;
  const auto found = std::ranges::find(names, take_until(rest, '-'));
  if (found == names.end()) return false;
  choice = static_cast<Choice>(found - names.begin());
  text = rest;
  return true;
}

std::vector<Event::Kind> kinds_of(Topic topic) {
  using enum Event::Kind;
  switch (topic) {
    case Topic::roles:
      return {write, absence, failover, force,       snapshot,    stop,
              crash, promote, start,    start_empty, start_older, start_original};
    case Topic::files:
      return {write,       failover,   flush,    snapshot_all, rewrite_all,
              restart_all, switch_all, blackout, crash,        start};
    case Topic::loads:
      return {write, absence, failover, crash_all, stop, crash, start, start_slow};
    case Topic::restores:
      return {write, absence, stop_all, crash_all, blackout, crash, start, restore, restore_plain};
    case Topic::slots:
      return {write,        absence,           failover, blackout, move,
              move_by_keys, move_and_blackout, snapshot, crash,    start};
  }
  std::unreachable();
}

}  // namespace

std::string Event::text() const {
  const Bytes name = kEventNames.at(std::to_underlying(kind));
  return has_server() ? fmt::format("{}-{}", name, Bytes("abcx").at(server)) : std::string(name);
}

std::optional<Setup> Setup::parse(Bytes name) {
  Setup setup;
  if (!take_choice(name, kModeNames, setup.mode)) return std::nullopt;
  if (setup.mode == Mode::quorum) setup.storage = Storage::aof;
  (void)take_choice(name, kStorageNames, setup.storage);
  (void)take_choice(name, kTopicNames, setup.topic);
  if (!name.empty() || (setup.mode == Mode::quorum && setup.storage != Storage::aof) ||
      (setup.topic == Topic::slots && setup.mode != Mode::cluster))
    return std::nullopt;
  return setup;
}

std::string Setup::name() const {
  return fmt::format("{}-{}-{}", kModeNames.at(std::to_underlying(mode)),
                     kStorageNames.at(std::to_underlying(storage)),
                     kTopicNames.at(std::to_underlying(topic)));
}

std::vector<Event> Setup::events() const {
  std::vector<Event> events;
  for (const Event::Kind kind : kinds_of(topic))
    for (std::size_t server = 0; server < (Event{kind}.has_server() ? holders() : 1); ++server)
      events.push_back({kind, server});
  return events;
}

}  // namespace banyan::sim::histories
