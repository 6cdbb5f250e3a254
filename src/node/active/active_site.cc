#include "node/active/active_site.h"

#include "base/amounts.h"
#include "base/glob.h"
#include "node/replication/replication.h"
#include "node/storage/active_expiry.h"
#include "node/storage/aof.h"

namespace banyan::node {

constexpr std::int64_t kUnreadBytesMax = 256 * 1024;
constexpr std::size_t kRepairBytesAtOnce = 64 * 1024;
// Sections that stay in the journal this long indicate that a site is disconnected. The merge will
// need their index, so it is built in advance.
constexpr active::Time kUnindexedTimeMax = 1000 * active::kTimePerMs;

static void set_home(config::ActiveSite& settings, const std::string& pattern,
                     const std::string& site) {
  std::erase_if(settings.homes, [&](const auto& home) { return home.pattern == pattern; });
  if (!site.empty()) settings.homes.push_back({pattern, site});
}

std::vector<config::ActiveSite::Home> homes_in_order(const config::ActiveSite& settings) {
  std::vector<config::ActiveSite::Home> homes = settings.homes;
  std::ranges::sort(homes, {}, [](const config::ActiveSite::Home& home) {
    return std::tuple(-std::ssize(home.pattern), Bytes(home.pattern), Bytes(home.site));
  });
  return homes;
}

// A pattern has no effect if an earlier one covers all its keys. That is so if the earlier one
// matches its text, with nothing but stars for its wildcards.
static Result<> check_effect(config::ActiveSite settings, const std::string& name,
                             const std::string& site) {
  if (site.empty() || name.find_first_of("[\\") != std::string::npos) return {};
  set_home(settings, name, site);
  const std::vector<config::ActiveSite::Home> homes = homes_in_order(settings);
  const auto home =
      std::ranges::find_if(homes, [&](const auto& each) { return glob_match(each.pattern, name); });
  if (home == homes.end() || home->site == site) return {};
  if (name.find_first_of("*?") != std::string::npos &&
      home->pattern.find_first_of("?[\\") != std::string::npos)
    return {};
  return fail(fmt::format("The pattern {} takes precedence, so the home would remain {}.",
                          home->pattern, home->site));
}

// ---- The role.

void ActiveSite::prepare() {
  if (node_.settings().replication.active.name.empty()) return;
  context_ = std::make_unique<SiteContext>(node_);
  feeds_.emplace(*context_);
  senders_.emplace(*context_);
  uses_.emplace(*context_, *feeds_);
  if (node_.settings().cluster.enabled) slots_ = {};
}

void ActiveSite::use_pages(MakePages make) {
  if (is_on()) data().disk().shelf()->use_pages(make);
}

void ActiveSite::start() {
  if (!is_on()) return;
  const Worker::Inside inside(node_.main_worker());
  has_started_ = true;
  node_.active_expiry().horizon = 0;
  catch_up_.emplace(*context_);
  on_settings();
  apply_wait(catch_up_->before_leading(watched_peers_));
  on_role();
}

void ActiveSite::on_role() {
  if (!has_started_) return;
  const QuorumGroup& quorum = node_.replication().quorum();
  if (generation_ != data().generation()) set_leading(false);
  set_leading(!node_.policy().is_replica && node_.policy().standing == dispatch::Standing::leads &&
              (!quorum.is_on() || quorum.leads()));
}

void ActiveSite::set_leading(bool leads) {
  generation_ = data().generation();
  if (std::exchange(leads_, leads) == leads) return;
  if (leads) {
    node_.main_worker().alone([&] { node_.log_history().activate(); });
    data().read();
    apply_homes();
    horizon_.emplace(*context_);
  } else {
    data().begin_writer();
    feeds_->end_all();
    senders_->end_all();
    if (check_) check_->cancel();
    check_.reset();
    unkept_.clear();
    data().peers().limit_clocks(node_.active_expiry().horizon = 0);
    has_met_all_ = false;
    context_->clock = 1;
    context_->kept = context_->copied = {};
    acknowledgements_.release_all();
  }
  write_slots();
  make_peers();
}

void ActiveSite::on_settings() {
  if (!has_started_) return;
  make_peers();
  apply_homes();
  if (is_alone())
    node_.logger().warning(
        "active-peer names no other site than this one, {}. Each site needs a name of its own.",
        data().site().name());
  for (const config::ActiveSite::Home& home : node_.settings().replication.active.homes)
    if (std::ranges::count(context_->names, home.site) == 0)
      node_.logger().warning(
          "The home of {} is {}, which active-peer does not name. No site "
          "accepts writes to these keys.",
          home.pattern, home.site);
}

void ActiveSite::make_peers() {
  const config::ActiveSite& settings = node_.settings().replication.active;
  std::map<std::string, std::vector<Address>> wanted;
  for (const config::ActiveSite::Peer& peer : settings.peers) {
    if (peer.name == settings.name) continue;  // the setting may name this site too
    std::vector<Address>& addresses = wanted[peer.name];
    if (peer.port != 0) addresses.push_back({peer.host, peer.port, {}});
  }
  std::vector<std::string> names;
  for (const auto& [name, addresses] : wanted) names.push_back(name);
  data().peers().set_names(names);
  names.insert(std::ranges::upper_bound(names, settings.name), settings.name);
  const bool is_first = context_->names.empty();
  const bool has_same_names = std::exchange(context_->names, names) == names;
  if (!has_same_names) {
    feeds_->end_all();  // those sites must have the new list too
    unconfirmed_.clear();
    for (const auto& [name, addresses] : wanted)
      if (!is_first || !addresses.empty()) unconfirmed_.insert(name);
    apply_site_number();
  }
  if (!has_same_names || !leads_)
    for (std::size_t site = 1; site <= active::kSitesMax; ++site)
      acknowledgements_.remove_replica(site);
  peers_.splice(peers_.end(), watched_peers_);
  peers_.remove_if([&](const SitePeer& peer) {
    return !has_same_names || wanted.at(peer.name()) != peer.addresses();
  });
  for (auto& [name, addresses] : wanted)
    if (std::ranges::count(peers_, name, &SitePeer::name) == 0)
      peers_.emplace_back(*context_, *feeds_, name, std::move(addresses));
  peers_.sort([](const SitePeer& one, const SitePeer& other) { return one.name() < other.name(); });
  if (!leads_) return watched_peers_.splice(watched_peers_.end(), peers_);
  for (SitePeer& peer : peers_) {
    peer.make_links();
    peer.tick();
  }
}

// The number of a site is its place in the list of all sites. While those lists differ, as when a
// site is being added, two sites can have the same number.
void ActiveSite::apply_site_number() {
  const std::string& name = data().site().name();
  const auto number = std::ranges::find(context_->names, name) - context_->names.begin();
  node_.main_worker().alone([&] {
    data().rules().set_site_number(static_cast<unsigned>(number));
    if (!unconfirmed_.empty()) data().rules().add_name_to_ids(name);
  });
}

void ActiveSite::on_names_of(const std::string& site, bool are_the_same) {
  if (std::ranges::count(peers_, site, &SitePeer::name) == 0) return;
  if (are_the_same ? unconfirmed_.erase(site) > 0 : unconfirmed_.insert(site).second)
    apply_site_number();
}

bool ActiveSite::is_alone() const {
  return context_->names.size() == 1 && !node_.settings().replication.active.peers.empty();
}

// Applies the moved homes. They are also written to the settings, so that these show the homes in
// force and CONFIG REWRITE stores them.
void ActiveSite::apply_homes() {
  node_.main_worker().alone([&] {
    config::ActiveSite& settings = node_.config().edit().replication.active;
    applied_moves_ = data().site().home_moves();
    for (const auto& [pattern, move] : applied_moves_.by_pattern)
      set_home(settings, pattern, move.site);
    std::vector<dispatch::Home>& homes = node_.policy().other_homes;
    homes.clear();
    for (const config::ActiveSite::Home& home : homes_in_order(settings))
      homes.push_back({home.pattern, home.site != settings.name ? home.site : ""});
    const bool are_open = node_.policy().site_wait.scope == dispatch::SiteWait::Scope::nothing;
    while (are_open && !homes.empty() && homes.back().site.empty()) homes.pop_back();
    node_.policy().refresh();
  });
}

void ActiveSite::apply_wait(const dispatch::SiteWait& wait) {
  if (wait == node_.policy().site_wait) return;
  node_.main_worker().alone([&] {
    node_.policy().site_wait = wait;
    apply_homes();
  });
}

// A node that is not the primary changes only its own settings. That change lasts until its primary
// replicates a move.
Result<> ActiveSite::move_home(const std::string& pattern, const std::string& site) {
  if (leads_ && !context_->may_write()) return fail(Errc::custom, "TRYAGAIN Writes are paused.");
  TRY_DO(check_effect(node_.settings().replication.active, pattern, site));
  data().alone([&] {
    if (!leads_) return set_home(node_.config().edit().replication.active, pattern, site);
    active::HomeMoves moves = data().site().home_moves();
    active::HomeMoves::Move& move = moves.by_pattern[pattern];
    move = {std::max(move.time + 1, data().site().time_at(data().now())), site};
    data().site().write_home_moves(moves, data());
    if (node_.keyspace().has_slots()) return;  // the sites of a cluster exchange no messages
    // Moves travel beside the journal. This message is in it, so that the move counts as unsent.
    active::Block out(data());
    out.add(0, resp::encode_command({"PUBLISH", "__active__:+home", pattern + " " + site}), 0);
    out.commit();
  });
  apply_homes();
  ++context_->version;
  return {};
}

std::shared_ptr<active::SavedSite> ActiveSite::state_for_snapshot() {
  if (!is_on()) return nullptr;
  data().read();
  return data().site().begin_saving();
}

// ---- Slots.

void ActiveSite::set_slots(SiteSlots slots, bool is_primary) {
  slots_ = std::move(slots);
  if (is_primary) write_slots();
}

void ActiveSite::write_slots() {
  context_->served = leads_ ? slots_.served : active::Slots();
  // Importing slots count as own slots, because a flush also deletes their keys.
  active::Slots own = data().site().has().only(slots_.importing).slots();
  own.add(slots_.owned);
  if (leads_ && own != data().site().own_slots())
    node_.main_worker().alone([&] {
      data().read();
      const active::Slots added = slots_.owned.without(data().site().has());
      data().write_note(active::Note::slots, active::pack_all(own, data().has_keys(added)));
    });
  for (SitePeer& peer : peers_) peer.make_links();
  ++context_->version;
}

// Exporting slots reads the whole journal in one step to find their writes, so it is refused if the
// journal is too large.
Result<> ActiveSite::check_export() {
  if (!is_on()) return {};
  const std::size_t bytes = data().site().journal().section_bytes();
  const auto backlog = static_cast<std::size_t>(node_.settings().replication.active_backlog_bytes);
  if (bytes <= std::max(backlog, SiteData::kSpareBytes)) return {};
  return fail(
      fmt::format("The source keeps {} bytes of writes for other sites, which is more than "
                  "active-backlog-size. Move the slots when those sites have caught up.",
                  bytes));
}

std::string ActiveSite::export_slots(const active::Slots& slots) {
  data().read();
  return data().site().pack(slots);
}

Result<> ActiveSite::import_slots(Bytes state, const active::Slots& slots) {
  if (!leads_) return fail("The target is not the primary of an active site");
  active::Unpacker in(state);
  const std::optional<active::SlotState> read = active::SlotState::unpack(in);
  if (!read || read->slots != slots)
    return fail("The state of active sites that the source has sent cannot be read");
  data().read();
  data().write_note(active::Note::replaced, state);
  write_slots();
  return {};
}

void ActiveSite::forget_slots(const active::Slots& slots) {
  if (!leads_) return;
  const active::Slots known = data().site().has().only(slots).without(slots_.owned);
  if (known.empty()) return;
  node_.main_worker().alone([&] {
    data().read();
    data().write_note(active::Note::replaced, active::Site("", {}).pack(known));
  });
}

// ---- Periodic work.

void ActiveSite::read_log() {
  if (leads_) data().read();
  is_reading_ = !leads_ && data().read_some();
}

bool ActiveSite::on_turn() {
  if (!has_started_) return false;
  if (generation_ != data().generation()) on_role();
  if (is_reading_ || data().unread_bytes() > kUnreadBytesMax) read_log();
  data().on_turn();
  if (applied_moves_ != data().site().home_moves()) apply_homes();
  // Expiries that do not wait for all sites need the index at once.
  const active::Time unindexed_max = leads_ && horizon_->may_lack_keys() ? 0 : kUnindexedTimeMax;
  bool more = data().site().journal().unindexed_time() > unindexed_max && data().index_some();
  more = senders_->on_turn() || is_reading_ || more;
  if (!leads_) return data().trim_alone_if_full() || more;
  more = uses_->on_turn() || more;
  for (SitePeer& peer : peers_)
    for (SiteLink& link : peer.links()) more = link.on_turn() || more;
  if (data().site().journal().parkings().empty() == data().rules().lifetimes().horizon.has_parked())
    follow_clocks();
  if (catch_up_->is_waiting() && !context_->served.empty())
    apply_wait(catch_up_->while_leading(peers_));
  if (is_maintaining_) more = (is_maintaining_ = maintain()) || more;
  if (acknowledged_version_ != context_->version) acknowledge();
  if (check_ && !check_->step()) check_.reset();
  return feeds_->on_turn() || more;
}

void ActiveSite::tick() {
  if (!has_started_) return;
  on_role();
  read_log();
  data().tick();
  const auto max_lag = node_.settings().replication.active_max_lag;
  bool lags = false;
  if (context_->now() > context_->copies_until) context_->sent_copies.clear();
  context_->online.clear();
  context_->exchanging.clear();
  for (SitePeer& peer : peers_) {
    if (!peer.is_linked()) continue;
    const bool exchanges = peer.state() == SiteLink::State::exchanging;
    (exchanges ? context_->exchanging : context_->online).insert(peer.name());
  }
  for (SitePeer& peer : watched_peers_) peer.watch();
  for (SitePeer& peer : peers_) {
    peer.tick();
    lags = lags || (max_lag > 0ms && !peer.is_given_up() && peer.lag_ms() > max_lag.count());
  }
  if (lags != node_.policy().site_lags)
    node_.main_worker().alone([&] {
      node_.policy().site_lags = lags;
      node_.policy().refresh();
    });
  apply_wait(leads_ ? catch_up_->while_leading(peers_) : catch_up_->before_leading(watched_peers_));
  if (!leads_) return;
  note_protocols();
  follow_clocks();
  advance_kept();
  uses_->tick();
  // Pending repairs hold up the trimming, so they do not wait if the journal is too long.
  const active::Site& site = data().site();
  is_maintaining_ = is_maintaining_ || !site.has_repairs() ||
                    repair_pace_.admits(site.repair_demands(), context_->now()) ||
                    site.journal().section_bytes() > journal_limit().bytes + SiteData::kSpareBytes;
  // A migration that ended in a crash or a failover can leave state for slots that this node does
  // not own. That state is removed here.
  const active::Slots others = data().site().has().without(slots_.owned).without(slots_.importing);
  if (!others.empty() && context_->may_write() && !data().has_keys(others)) forget_slots(others);
}

void ActiveSite::follow_clocks() {
  constexpr UnixMs kTurnMs = 50;  // a worker reads the clock only at the beginning of its turn
  const UnixMs now = data().now();
  data().peers().limit_clocks(now);
  horizon_->advance(peers_, catch_up_->is_waiting());
  // A new primary vouches for nothing until it has met all sites, because its predecessor may have
  // sent a write to only one of them. Until then, its clock merely shows that it is alive.
  has_met_all_ = has_met_all_ || horizon_->certain() != 0;
  node_.active_expiry().horizon = horizon_->of_deletions();
  node_.main_worker().alone([&] {
    context_->clock = has_met_all_ ? now - kTurnMs : 1;
    horizon_->apply();
  });
}

// Advances the progress that this site reports as kept, which means safe from a failover. Other
// sites rely on that report to put writes to rest.
void ActiveSite::advance_kept() {
  const active::Progress& has = data().site().has();
  if (has_met_all_ && has != (unkept_.empty() ? context_->kept : unkept_.back().second))
    unkept_.emplace_back(node_.log().next(), has);
  std::int64_t acknowledged = node_.log().next().bytes();
  for (const auto& [id, feed] : node_.replication().replicas().all())
    if (feed->core().state() == replication::ReplicaFeed::State::online &&
        feed->core().profile().listening_port != 0)
      acknowledged = std::min(acknowledged, feed->core().acked());
  const bool syncs =
      node_.aof().is_enabled() && node_.settings().persistence.fsync != config::FsyncPolicy::never;
  const auto is_kept = [&](log::Offset end) {
    return end.bytes() <= acknowledged &&
           (!syncs || node_.acknowledgements().reached({.offset = end}).on_local_disk);
  };
  if (!context_->copied.empty() && is_kept(context_->copied_at)) context_->copied = {};
  for (; !unkept_.empty() && is_kept(unkept_.front().first); unkept_.pop_front()) {
    context_->kept = std::move(unkept_.front().second);
    ++context_->version;
  }
  if (!context_->copied.empty() ||
      (!unkept_.empty() && unkept_.back().first.bytes() > acknowledged))
    node_.acknowledgements().request();
}

active::Peers::Limit ActiveSite::journal_limit() {
  constexpr std::size_t kReplayedBytesMin = 256 * 1024 * 1024;
  constexpr active::Time kSparedTime = 5000 * active::kTimePerMs;
  const active::Site& site = data().site();
  const config::Replication& settings = node_.settings().replication;
  // After a disconnection, the writes of each other site are added to those that have waited here,
  // so the limit grows with the number of connected sites.
  const auto for_all_sites = [&](std::int64_t bytes) {
    return std::min(static_cast<std::size_t>(bytes), SIZE_MAX / 2 / active::kSitesMax) *
           (1 + context_->online.size());
  };
  std::size_t bytes = for_all_sites(settings.active_backlog_bytes);
  const std::size_t memory_bytes = bytes, useless_bytes = std::min(bytes, active::kLargeBytes);
  if (data().journal_memory_bytes() <= bytes + SiteData::kSpareBytes)
    bytes += for_all_sites(settings.active_backlog_disk_bytes);
  // The journal that comes with a copy must not push out the writes that are still to be replayed.
  const bool is_copying = context_->now() < context_->copies_until;
  if (is_copying) bytes += SiteData::kSpareBytes;
  // A replay needs several times as much memory as the writes that it cannot fold.
  if (context_->copier != nullptr)
    bytes = std::min(bytes, std::max(memory_bytes, kReplayedBytesMin) + context_->copied_bytes);
  // However small the backlog is, recent writes are spared. Otherwise a site that is following or
  // copying this one would immediately lack trimmed writes.
  const std::optional<active::Time> snapshot_time = senders_->earliest_snapshot_time();
  if ((snapshot_time || is_copying || !context_->online.empty()) &&
      site.journal().section_bytes() <= bytes + SiteData::kSpareBytes)
    return {bytes, snapshot_time.value_or(site.time_at(data().now())) - kSparedTime, useless_bytes};
  return {.bytes = bytes, .useless_bytes = useless_bytes};
}

// Repairs are written first, because replicas take a trim to mean that all repairs have been
// written.
bool ActiveSite::maintain() {
  active::Site& site = data().site();
  context_->is_trimming = false;
  if (!context_->may_write() || (site.is_at_rest() && !data().peers().has_new_confirmation()))
    return false;
  if (!site.journal().parkings().empty()) follow_clocks();
  const active::Peers::Limit limit = journal_limit();
  const bool was_whole = site.rested().has(site.trimmed());
  data().alone([&] {
    const std::int64_t before = node_.log().next().bytes();
    const bool has_repairs = site.write_repairs(data(), kRepairBytesAtOnce);
    repair_pace_.on_written(node_.log().next().bytes() - before, context_->now());
    context_->is_trimming =
        has_repairs ||
        site.parked().restore_early(data().peers().stable(), horizon_->certain(), data()) ||
        data().peers().trim(limit, data());
    if (!context_->is_trimming) site.write_floor(data().peers().confirmed(), data());
  });
  if (was_whole && !site.rested().has(site.trimmed()))
    node_.logger().warning(
        "The journal has dropped writes that another site lacks, so a full copy will be needed. "
        "The journal takes {} of memory and {} of disk.",
        memory_text(data().journal_memory_bytes()),
        memory_text(data().disk().shelf()->disk_bytes()));
  return context_->is_trimming;
}

void ActiveSite::acknowledge() {
  acknowledged_version_ = context_->version;
  std::uint64_t number = 0;
  for (const SitePeer& peer : peers_) {
    ++number;
    if (!data().peers().has_reported(peer.name())) continue;
    const log::Offset offset = data().offset_reached(data().peers().has(peer.name()));
    acknowledgements_.on_replica(number, offset, offset);
  }
}

}  // namespace banyan::node
