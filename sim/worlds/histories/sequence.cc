#include "sim/worlds/histories/sequence.h"

#include <fmt/format.h>

#include <algorithm>

namespace banyan::sim::histories {
namespace {

using Kind = Event::Kind;

constexpr std::array<const char*, 11> kEventNames = {
    "write",   "absence", "failover",    "snapshot",    "stop",          "crash",
    "promote", "start",   "start-empty", "start-older", "start-original"};
constexpr Duration kBetweenEvents = 200ms, kLook = 50ms;
constexpr Duration kWriteRetries = 4s, kAbsence = 35s, kRecoveryMax = 120s;
constexpr unsigned kProbe = 31;  // the number of the last write

std::vector<Event> all_events() {
  std::vector<Event> events;
  for (std::size_t number = 0; number < kEventNames.size(); ++number) {
    const auto kind = static_cast<Kind>(number);
    for (std::size_t server = 0; server < (kind < Kind::snapshot ? 1 : kServers); ++server)
      events.push_back({kind, server});
  }
  return events;
}

}  // namespace

std::string Event::text() const {
  const char* const name = kEventNames.at(static_cast<std::size_t>(kind));
  return kind < Kind::snapshot ? name : fmt::format("{}-{}", name, static_cast<char>('a' + server));
}

std::optional<Event> Event::parse(Bytes text) {
  for (const Event& event : all_events())
    if (event.text() == text) return event;
  return std::nullopt;
}

std::vector<Event> Sequence::possible_events() {
  const bool are_alike =
      group_.leads(0) && !group_.leads(1) && !group_.leads(2) &&
      std::ranges::all_of(events_, [](const Event& event) { return event.server == 0; });
  std::vector<Event> events = all_events();
  std::erase_if(events, [&](const Event& event) {
    if (event.kind < Kind::snapshot) return false;
    if (event.kind == Kind::promote && group_.leads(event.server)) return true;
    // The configuration file of a cluster node names no role.
    if (event.kind == Kind::start_original && group_.mode() == Mode::cluster) return true;
    return (are_alike && event.server == 2) ||
           group_.is_up(event.server) != (event.kind < Kind::start);
  });
  return events;
}

void Sequence::play(const Event& event) {
  events_.push_back(event);
  run_for(kLook);
  act(event);
  run_for(kBetweenEvents);
}

void Sequence::act(const Event& event) {
  World& world = group_.world();
  const std::size_t server = event.server;
  const NodeId node = group_.node(server);
  switch (event.kind) {
    case Kind::write:
      return write(std::nullopt);
    case Kind::absence:
      run_for(kAbsence);
      is_recent_ = {};
      is_ordered_ = false;
      return;
    case Kind::failover:
      return fail_over();
    case Kind::snapshot:
      return void(group_.call(server, {"SAVE"}));
    case Kind::promote:
      return promote(server);
    case Kind::stop:
      world.signal(node, Signal::terminate);
      for (const Instant end = world.now() + kRecoveryMax; group_.is_up(server); run_for(kLook))
        CHECK(world.now() < end);
      break;
    case Kind::crash:
      strike(server, [&] {
        world.crash(node, CrashKind::power_cut);
        world.run_for(1us);
      });
      break;
    case Kind::start:
      break;
    case Kind::start_empty:
      strike(server, [&] { group_.remove_data(server); });
      break;
    case Kind::start_older:
      strike(server, [&] { group_.roll_back(server); });
      break;
    case Kind::start_original:
      group_.restore_configuration(server);
      break;
  }
  is_recent_.at(server) = true;
  if (event.kind >= Kind::start) world.restart(node);
}

// Like an application, it tries again for a while. Without `server` it asks the arbiter.
void Sequence::write(std::optional<std::size_t> server) {
  const Instant end = group_.world().now() + (server ? Duration{} : kWriteRetries);
  do {
    const auto to = server ? server : group_.named_primary();
    if (to && group_.write(*to, writes_)) {
      owed_ |= Writes{1} << writes_++;
      return;
    }
    run_for(kLook);
  } while (group_.world().now() < end);
  // A write without a reply may still take effect, so its number is not used again.
  for (std::size_t each = 0; each < kServers; ++each)
    if ((group_.copy_of(each) >> writes_ & 1) != 0) ++writes_;
}

// If its primary is well, a Sentinel makes a promoted replica follow again, as in Redis.
void Sequence::promote(std::size_t server) {
  const bool is_cluster = group_.mode() == Mode::cluster;
  const std::optional<std::size_t> named = group_.named_primary();
  (void)group_.call(server, is_cluster ? Deployment::Words{"CLUSTER", "FAILOVER", "TAKEOVER"}
                                       : Deployment::Words{"REPLICAOF", "NO", "ONE"});
  overruled_ |= owed_ & ~group_.copy_of(server);
  const Writes before = owed_;
  write(server);
  if (!is_cluster && named != server) overruled_ |= owed_ & ~before;
  is_chosen_.at(server) = true;
}

void Sequence::fail_over() {
  if (group_.mode() != Mode::cluster) {
    is_ordered_ |= group_.call_sentinel({"SENTINEL", "FAILOVER", "g"}).text == "OK";
    return;
  }
  for (std::size_t server = 0; server < kServers; ++server)
    if (group_.call(server, {"CLUSTER", "FAILOVER"}).text == "OK") return;
}

// A fault at one server. Writes whose last copy it destroys are not owed any more.
void Sequence::strike(std::size_t server, const std::function<void()>& fault) {
  Writes destroyed = held_by(server);
  fault();
  for (std::size_t each = 0; each < kServers; ++each) destroyed &= ~held_by(each);
  owed_ &= ~destroyed;
}

// Watches for promotions meanwhile.
void Sequence::run_for(Duration length) {
  World& world = group_.world();
  for (const Instant end = world.now() + length; world.now() < end;) {
    world.run_for(kLook);
    for (std::size_t server = 0; server < kServers; ++server) {
      const bool leads = group_.leads(server);
      if (!leads) is_chosen_.at(server) = false;
      if (!std::exchange(follows_.at(server), group_.is_up(server) && !leads) || !leads) continue;
      Writes available = group_.copy_of(server);
      for (std::size_t other = 0; other < kServers && !is_ordered_; ++other)
        if (group_.is_up(other)) available |= group_.copy_of(other);
      overruled_ |= owed_ & ~available;
      is_ordered_ = false;
    }
  }
}

Writes Sequence::held_by(std::size_t server) {
  return group_.copy_of(server) | group_.in_files_of_dropped_writes(server);
}

Writes Sequence::reported_in_files() {
  Writes reported = 0;
  for (std::size_t server = 0; server < kServers; ++server)
    if (group_.call(server, {"INFO", "replication"}).text.contains("_file:dropped-writes-"))
      reported |= group_.in_files_of_dropped_writes(server);
  return reported;
}

Result<> Sequence::conclude() {
  World& world = group_.world();
  run_for(kBetweenEvents);
  std::array<Writes, kServers> copies{};
  Writes all = 0;
  for (std::size_t server = 0; server < kServers; ++server) {
    all |= copies.at(server) = group_.copy_of(server);
    world.restart(group_.node(server));
  }
  const Writes best = std::ranges::count(copies, all) > 0 ? all & owed_ & ~overruled_ : 0;
  std::optional<std::size_t> primary;
  for (const Instant end = world.now() + kRecoveryMax; !primary || !group_.write(*primary, kProbe);
       primary = group_.primary_of_whole_group()) {
    if (world.now() > end) return fail("the group does not become whole");
    if (world.now() > end - kRecoveryMax / 2) group_.enrol_strangers();
    world.run_for(500ms);
  }
  const Writes served = group_.copy_of(*primary);
  if (const Writes lost = owed_ & ~served; lost != 0 && (lost & ~reported_in_files()) != 0)
    return fail("a write is neither served nor in a reported file");
  if ((best & ~served) != 0 && !is_ordered_ && !is_chosen_.at(*primary))
    return fail("one copy contained all others, but another one is served");
  return {};
}

std::string Sequence::text() const {
  std::string text;
  for (const Event& event : events_) text += (text.empty() ? "" : ",") + event.text();
  return text;
}

std::string Sequence::describe_state() {
  return fmt::format("{} {} {} {}{}{}{}", group_.describe_state(), owed_, overruled_, is_ordered_,
                     is_recent_[0], is_recent_[1], is_recent_[2]);
}

}  // namespace banyan::sim::histories
