#include "sim/worlds/histories/sequence.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

namespace banyan::sim::histories {
namespace {

using Kind = Event::Kind;

constexpr Duration kBetweenEvents = 200ms, kLook = 50ms;
constexpr Duration kWriteRetries = 4s, kAbsence = 35s, kRecoveryMax = 120s;
constexpr unsigned kProbe = 31;  // the number of the last write
// A restarted primary has to notice a member that starts no later than this after it.
constexpr Duration kTogether = 100ms;

}  // namespace

std::vector<Event> Sequence::possible_events() {
  const bool are_alike = group_.setup().storage != Storage::mixed && !has_led_[1] && !has_led_[2] &&
                         (group_.leads(0) || !group_.is_up(1)) &&
                         std::ranges::none_of(events_, [](const Event& event) {
                           return event.server == 1 || event.server == 2;
                         });
  std::vector<Event> events = group_.setup().events();
  std::erase_if(events, [&](const Event& event) {
    return (are_alike && event.server == 2) || !is_possible(event);
  });
  return events;
}

bool Sequence::is_possible(const Event& event) {
  if (event.has_server() && group_.is_up(event.server) == event.is_start()) return false;
  if (event.kind == Kind::flush) return !has_flushed_;
  if (event.kind == Kind::switch_all) return group_.mode() != Mode::quorum;
  if (event.kind == Kind::force) return group_.mode() != Mode::cluster;
  if (event.kind == Kind::promote) return !group_.leads(event.server);
  // The configuration file of a cluster node names no role.
  if (event.kind == Kind::start_original) return group_.mode() != Mode::cluster;
  return event.kind < Kind::restore || can_restore(event.server);
}

// The manual restores a primary that has no successor, or any voter of a stopped group.
bool Sequence::can_restore(std::size_t server) {
  const bool is_quorum = group_.mode() == Mode::quorum;
  for (std::size_t each = 0; each < kServers; ++each)
    if (is_quorum ? group_.is_up(each) : has_led_.at(each) != (each == server)) return false;
  return true;
}

void Sequence::play(const Event& event) {
  events_.push_back(event);
  run_for(kLook);
  act(event);
  run_for(kBetweenEvents);
}

void Sequence::act(const Event& event) {
  const std::size_t server = event.server;
  switch (event.kind) {
    case Kind::write:
      return void(write(writes_, kWriteRetries));
    case Kind::flush:
      has_flushed_ = true;
      return void(write(kFlush, kWriteRetries));
    case Kind::absence:
      run_for(kAbsence);
      is_recent_ = {};
      moved_ = 0;
      is_ordered_ = false;
      return group_.finish_loads();
    case Kind::failover:
    case Kind::force:
      return fail_over(event.kind == Kind::force);
    case Kind::snapshot_all:
      for (std::size_t each = 0; each < kServers; ++each) save(each);
      return;
    case Kind::rewrite_all:
      for (std::size_t each = 0; each < kServers; ++each) (void)group_.call(each, {"BGREWRITEAOF"});
      return;
    case Kind::stop_all:
      return stop_all();
    case Kind::crash_all:
      return cut_power(0, kServers);
    case Kind::restart_all:
    case Kind::switch_all:
      stop_all();
      for (std::size_t each = 0; each < kServers && event.kind == Kind::switch_all; ++each)
        group_.options(each).has_aof = !group_.options(each).has_aof;
      return start_all();
    case Kind::move:
    case Kind::move_by_keys:
      moved_ = owed_;
      return group_.move_slot(event.kind == Kind::move_by_keys);
    case Kind::move_and_blackout:
      moved_ = owed_;
      group_.move_slot(false);
      [[fallthrough]];
    case Kind::blackout:
      cut_power(0, group_.world().nodes().size());
      run_for(kLook);
      return start_all();
    case Kind::snapshot:
      return save(server);
    case Kind::promote:
      return promote(server);
    case Kind::stop:
      return stop(server);
    case Kind::crash:
      return cut_power(server, server + 1);
    case Kind::start:
    case Kind::start_empty:
    case Kind::start_older:
    case Kind::start_original:
    case Kind::start_slow:
    case Kind::restore:
    case Kind::restore_plain:
      return start(event);
  }
}

void Sequence::save(std::size_t server) {
  const Writes copy = group_.copy_of(server);
  if (group_.call(server, {"SAVE"}).text == "OK") vouched_.at(server) |= copy;
}

void Sequence::stop(std::size_t server) {
  if (!group_.is_up(server)) return;
  World& world = group_.world();
  vouched_.at(server) |= group_.copy_of(server);
  world.signal(group_.node(server), Signal::terminate);
  const Instant end = world.now() + kRecoveryMax;
  while (group_.is_up(server) && world.now() < end) run_for(kLook);
  if (group_.is_up(server)) fmt::print(stderr, "{}\n", logs());
  CHECK(!group_.is_up(server));
  is_recent_.at(server) = true;
  group_.options(server).loads_slowly = false;
}

void Sequence::stop_all() {
  for (std::size_t server = 0; server < kServers; ++server)
    if (!group_.leads(server)) stop(server);
  for (std::size_t server = 0; server < kServers; ++server) stop(server);
}

void Sequence::cut_power(std::size_t first, std::size_t end) {
  // A slot stays with its new owner even if that has not saved the keys yet. The former owner then
  // reports them in a file (docs/internals/protocols/slot-migration.md).
  overruled_ |= moved_;
  strike([&] {
    for (std::size_t each = first; each < end; ++each)
      group_.world().crash(group_.node(each), CrashKind::power_cut);
    group_.world().run_for(1us);
  });
  for (std::size_t server = first; server < std::min(end, kHoldersMax); ++server) {
    is_recent_.at(server) = true;
    group_.options(server).loads_slowly = false;
  }
}

void Sequence::start(const Event& event) {
  const Kind kind = event.kind;
  const std::size_t server = event.server;
  if (kind == Kind::start_empty || kind == Kind::start_older || kind >= Kind::restore)
    strike([&] {
      DataFiles files = group_.files(server);
      if (kind == Kind::start_empty) files.replace_by({});
      if (kind == Kind::start_older) files.replace_by(group_.backup(server));
      if (kind == Kind::restore) files.declare_restore(group_.backup(server));
      if (kind == Kind::restore_plain) files.declare_restore_without_history();
      vouched_.at(server) = kind == Kind::start_empty ? 0 : 1;
      ++disks_replaced_;
    });
  if (kind >= Kind::restore) {
    restored_ = server;
    undone_ = (Writes{1} << writes_) - 2;  // all but write 0
    overruled_ |= undone_;
  }
  if (kind == Kind::start_original) group_.restore_configuration(server);
  group_.options(server).loads_slowly = kind == Kind::start_slow;
  is_recent_.at(server) = true;
  started_.at(server) = group_.world().now();
  group_.world().restart(group_.node(server));
}

void Sequence::start_all() {
  for (std::size_t server = 0; server < group_.setup().holders(); ++server)
    if (!group_.is_up(server)) start({Kind::start, server});
  for (const NodeId node : group_.world().nodes()) group_.world().restart(node);
}

// Like an application, it tries again for a while. Without `server` it asks the arbiter. Returns
// the server that has acknowledged the write.
std::optional<std::size_t> Sequence::write(unsigned number, Duration patience,
                                           std::optional<std::size_t> server) {
  const World& world = group_.world();
  const Instant began = world.now();
  const Writes bit = Writes{1} << number;
  do {
    const auto to = server ? server : group_.named_owner();
    if (to && group_.write(*to, number)) {
      owed_ |= bit;
      if (group_.options(*to).has_aof) vouched_.at(*to) |= bit;
      if (number == writes_) ++writes_;
      return to;
    }
    run_for(world.now() < began + kWriteRetries ? kLook : 1s);
  } while (world.now() < began + patience);
  // A write without a reply may still take effect, so its number is not used again.
  if (number == writes_ && (held() & bit) != 0) ++writes_;
  return std::nullopt;
}

// A primary that accepts a write too early makes the copies diverge. That is excused only for the
// writes of members that were down when it started.
void Sequence::write_promptly(const Copies& copies) {
  const std::optional<std::size_t> primary = write(writes_, kAbsence);
  if (!primary || group_.mode() == Mode::quorum) return;
  Writes available = 0;
  for (std::size_t each = 0; each < group_.setup().holders(); ++each)
    if (started_.at(each) <= started_.at(*primary) + kTogether) available |= copies.at(each);
  overruled_ |= owed_ & ~available;
}

// If its primary is well, a Sentinel makes a promoted replica follow again, as in Redis.
void Sequence::promote(std::size_t server) {
  const bool is_cluster = group_.mode() == Mode::cluster;
  const std::optional<std::size_t> named = group_.named_primary();
  (void)group_.call(server, is_cluster ? Deployment::Words{"CLUSTER", "FAILOVER", "TAKEOVER"}
                                       : Deployment::Words{"REPLICAOF", "NO", "ONE"});
  if (group_.mode() == Mode::quorum) return void(write(writes_, kBetweenEvents, server));
  overruled_ |= owed_ & ~group_.copy_of(server);
  const Writes before = owed_;
  (void)write(writes_, {}, server);
  if (!is_cluster && named != server) overruled_ |= owed_ & ~before;
  is_chosen_.at(server) = true;
}

void Sequence::fail_over(bool is_forced) {
  if (group_.mode() != Mode::cluster) {
    Deployment::Words words{"SENTINEL", "FAILOVER", "g"};
    if (is_forced) words.emplace_back("FORCE");
    const bool has_begun = group_.call_sentinel(words).text == "OK";
    is_ordered_ |= has_begun && group_.mode() != Mode::quorum;
    return;
  }
  for (std::size_t server = 0; server < kServers; ++server)
    if (group_.call(server, {"CLUSTER", "FAILOVER"}).text == "OK") return;
}

// Writes whose last copy the fault destroys are not owed any more, unless a server vouches for
// them. In quorum mode a majority does, so the loss of one disk excuses nothing.
void Sequence::strike(const std::function<void()>& fault) {
  Writes destroyed = held();
  fault();
  destroyed &= ~held();
  for (const Writes vouched : vouched_) destroyed &= ~vouched;
  if (group_.mode() != Mode::quorum || disks_replaced_ > 1) owed_ &= ~destroyed;
}

// Watches for promotions meanwhile.
void Sequence::run_for(Duration length) {
  World& world = group_.world();
  for (const Instant end = world.now() + length; world.now() < end;) {
    world.run_for(kLook);
    for (std::size_t server = 0; server < kServers; ++server) {
      const bool leads = group_.leads(server);
      if (group_.is_up(server)) has_led_.at(server) = leads;
      // Like a write, a restore can be lost in a failover before the others have copied it.
      if (leads && restored_ && !group_.is_up(*restored_)) undone_ &= ~group_.copy_of(server);
      if (group_.mode() == Mode::quorum) continue;  // an election overrules no write
      if (!leads) is_chosen_.at(server) = false;
      if (!std::exchange(follows_.at(server), group_.is_up(server) && !leads) || !leads) continue;
      Writes available = group_.copy_of(server);
      for (std::size_t other = 0; other < group_.setup().holders() && !is_ordered_; ++other)
        if (group_.is_up(other)) available |= group_.copy_of(other);
      overruled_ |= owed_ & ~available;
      is_ordered_ = false;
    }
  }
}

Writes Sequence::held() {
  Writes found = 0;
  for (std::size_t server = 0; server < group_.setup().holders(); ++server)
    found |= group_.copy_of(server) | group_.files(server).dropped_writes();
  return found;
}

Writes Sequence::reported_in_files() {
  Writes reported = 0;
  for (std::size_t server = 0; server < group_.setup().holders(); ++server)
    if (group_.call(server, {"INFO", "replication"}).text.contains("_file:dropped-writes-"))
      reported |= group_.files(server).dropped_writes();
  return reported;
}

Result<> Sequence::conclude() {
  World& world = group_.world();
  run_for(kBetweenEvents);
  Copies copies{};
  Writes all = 0;
  for (std::size_t server = 0; server < group_.setup().holders(); ++server)
    all |= copies.at(server) = group_.copy_of(server) & ~undone_;
  start_all();
  if (group_.setup().topic == Topic::loads) write_promptly(copies);
  group_.finish_loads();
  std::optional<std::size_t> owner;
  for (const Instant end = world.now() + kRecoveryMax; !owner || !group_.write(*owner, kProbe);
       owner = group_.primary_of_whole_group() ? group_.named_owner() : std::nullopt) {
    if (world.now() > end) return fail("the group does not become whole");
    if (world.now() > end - kRecoveryMax / 2) group_.enrol_strangers();
    world.run_for(500ms);
  }
  const Writes served = group_.copy_of(*owner), lost = owed_ & ~served;
  // A server without keys has nothing to save, so only promise 2 covers the FLUSHALL itself.
  if (const Writes keys = lost & ~(Writes{1} << kFlush);
      keys != 0 && (keys & ~reported_in_files()) != 0)
    return fail("a write is neither served nor in a reported file");
  if ((served & undone_) != 0) return fail("a write from before the restore is served");
  if (group_.mode() == Mode::quorum && (lost & ~overruled_) != 0)
    return fail("a committed write is not served");
  const Writes best = std::ranges::count(copies, all) > 0 ? all & ~overruled_ : 0;
  if ((best & lost) != 0 && !is_ordered_ && !is_chosen_.at(*owner))
    return fail("one copy contained all others, but another one is served");
  return {};
}

std::string Sequence::text() const {
  std::string text;
  for (const Event& event : events_) text += (text.empty() ? "" : ",") + event.text();
  return text;
}

std::string Sequence::describe_state() {
  std::string text = fmt::format("{} {} {} {} {} {} {} {} {}", group_.describe_state(), owed_,
                                 overruled_, undone_, fmt::join(vouched_, ","), is_ordered_,
                                 has_flushed_, moved_, fmt::join(is_recent_, ","));
  // With slow loads, it matters which servers have started before a primary.
  for (std::size_t server = 0; server < kServers && group_.setup().topic == Topic::loads; ++server)
    for (std::size_t other = 0; other < kServers && group_.leads(server); ++other)
      text += group_.is_up(other) && started_.at(other) <= started_.at(server) ? '<' : '>';
  return text;
}

}  // namespace banyan::sim::histories
