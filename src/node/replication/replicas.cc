#include "node/replication/replicas.h"

#include <fmt/core.h>

#include "data/store/recent_rarities.h"
#include "node/clients/worker.h"
#include "node/node.h"
#include "node/storage/eviction.h"
#include "node/storage/snapshots.h"
#include "protocols/replication/primary_clock.h"

namespace banyan::node {

namespace feed = replication::feed;

namespace {

constexpr Duration kRefusalLogPeriod = 10min;

}  // namespace

Replicas::~Replicas() {
  for (auto& [id, feed] : feeds_) node_.snapshots().drop_target(*feed);
}

Feed& Replicas::add(FeedOwner& owner, Connection::Handover client) {
  client.stream->set_no_delay(!node_.settings().replication.disable_tcp_nodelay);
  const std::uint64_t id = ++last_id_;
  CompressorAccount account{store::Charge(node_.eviction().compressors()),
                            node_.env().thread_memory()};
  auto owned =
      std::make_unique<Feed>(id, node_.main_worker(), node_.logger(), node_.log(), lagging_.disk(),
                             owner, std::move(client), std::move(account));
  Feed& added = *owned;
  feeds_.emplace(id, std::move(owned));
  for (const auto& [other_id, other] : feeds_)
    if (other_id != id && other->core().has_same_name_as(added.core()))
      other->on(feed::SameNameConnected{});
  return added;
}

void Replicas::remove(Feed& feed) {
  node_.snapshots().drop_target(feed);
  const auto found = feeds_.find(feed.id());
  CHECK(found != feeds_.end());
  ended_.push_back(std::move(found->second));
  feeds_.erase(found);
  note_change();
  (void)node_.log().trim();  // frees the part that only this replica needed
}

Feed* Replicas::find(std::uint64_t id) const {
  const auto found = feeds_.find(id);
  return found == feeds_.end() ? nullptr : found->second.get();
}

void Replicas::close_all(Bytes reason) {
  for_each([&](Feed& feed) { feed.close(reason); });
}

void Replicas::close_syncing(Bytes reason) {
  for_each([&](Feed& feed) {
    const auto state = feed.core().state();
    if (state == replication::ReplicaFeed::State::wait_snapshot_start ||
        state == replication::ReplicaFeed::State::wait_snapshot_end)
      feed.close(reason);
  });
}

std::vector<replication::Extension> Replicas::extensions() const {
  const store::RecentRarities recent(node_.keyspace());
  std::vector<replication::Extension> used;
  for (const values::Type type : values::kOpaqueTypes)
    if (const replication::Extension its = describe(type).capability;
        recent.has(store::rarity_of(type)) && std::ranges::count(used, its) == 0)
      used.push_back(its);
  if (recent.has(store::rarity_of(values::Type::top_k))) used.push_back(replication::kTopKLists);
  if ((!node_.settings().replication.active.name.empty() || imports_exact_vectors_) &&
      recent.has(store::rarity_of(values::Type::vector_set)))
    used.push_back(replication::kExactVectors);
  if (node_.settings().persistence.rdb_format == config::RdbFormat::automatic &&
      (recent.has(store::Rarity::stream_with_producers) ||
       recent.has(store::Rarity::stream_with_released)))
    used.push_back(replication::kStreamsOfRedis8);
  return used;
}

// Redis and Valkey do not announce their modules, so the operator has to vouch for them. Redis
// sends no version. Of Valkey's modules, only the one for documents can follow us.
bool Replicas::can_hold(const Feed& feed, replication::Extension extension) const {
  const replication::ReplicaProfile& profile = feed.core().profile();
  if (extension == replication::kTopKLists)
    return profile.can_hold(describe(values::Type::top_k).capability);
  if (profile.can_hold(extension)) return true;
  const config::Settings& settings = node_.settings();
  const bool reads_format =
      profile.version.empty() || (extension == replication::kDocuments &&
                                  settings.persistence.rdb_format == config::RdbFormat::valkey);
  return reads_format && config::replicas_have_module(settings, replication::module_of(extension));
}

bool Replicas::can_all_hold(replication::Extension extension) const {
  bool can = true;
  for_each_feed(feeds_, [&](Feed& feed) { can = can && can_hold(feed, extension); });
  return can;
}

void Replicas::set_imports_exact_vectors(bool imports) {
  note_extensions();
  imports_exact_vectors_ = imports;
  note_extensions();
}

void Replicas::check_extensions(Feed& feed, std::span<const replication::Extension> used) {
  const auto lacks = [&](replication::Extension each) { return !can_hold(feed, each); };
  const bool is_old = lacks(replication::kRecentRelease);
  const auto lacking = std::ranges::find_if(used, lacks);
  if (!is_old && lacking == used.end()) return;
  note_extensions();
  const Instant now = node_.main_worker().loop().now();
  const auto [known, is_first] = refused_.try_emplace(feed.core().name());
  const bool is_news = is_first || now - known->second.logged_at > kRefusalLogPeriod;
  known->second = {.address = fmt::format("ip={},port={}", feed.core().ip(),
                                          feed.core().profile().listening_port),
                   .logged_at = is_news ? now : known->second.logged_at,
                   .seen_at = now};
  has_refusal_news_ |= is_first;
  feed.on(feed::ExtensionFound{.extension = is_old ? replication::kRecentRelease : *lacking,
                               .is_logged = !is_news});
}

void Replicas::note_extensions() {
  const std::vector<replication::Extension> before = std::exchange(in_use_, extensions());
  const std::int64_t end = node_.log().next().bytes();
  // After a new history.
  for (auto& [extension, offset] : used_until_) offset = std::min(offset, end);
  for (const replication::Extension extension : before) used_until_[extension] = end;
}

// A value that has been deleted is still in the log, where a replica would skip it together with
// the rest of its transaction. It therefore counts until all such replicas have been disconnected.
void Replicas::forget_deleted_values() {
  store::RecentRarities recent(node_.keyspace());
  for (std::size_t number = 0; number < store::kRarities; ++number) {
    const auto rarity = static_cast<store::Rarity>(number);
    if (!recent.has(rarity) || node_.keyspace().has(rarity)) continue;
    note_extensions();
    for_each([&](Feed& feed) { check_extensions(feed, extensions()); });
    // No command is then running, so the log has all that have stored such a value.
    node_.main_worker().alone([&] { recent.forget(rarity); });
  }
}

replication::LogWindow Replicas::window_for(const Feed& feed, replication::LogWindow window) {
  note_extensions();
  window.first = std::min(window.first, log::byte_after(lagging_.disk().first()).number());
  for (const auto& [extension, offset] : used_until_)
    if (!can_hold(feed, extension))
      window.first = std::min(std::max(window.first, offset + 1), window.next);
  return window;
}

void Replicas::on_turn() {
  ended_.clear();
  if (std::exchange(has_changed_, false)) refresh_policy();
  if (feeds_.empty() && lagging_.is_idle()) return;
  for_each([](Feed& feed) { feed.pump(); });
  lagging_.on_turn();
  // Writes of other workers must wake the main loop.
  if (node_.workers().size() > 1) (void)node_.log().arm();
}

void Replicas::tick() {
  for_each([&](Feed& feed) { feed.tick(node_.settings().replication.timeout); });
  lagging_.tick();
  forget_deleted_values();
  note_extensions();
  refresh_policy();
  if (!refused_.empty()) review_refused();
}

// Sentinels must not promote a replica that is refused, so they are notified of each change at
// once.
void Replicas::review_refused() {
  const Instant now = node_.main_worker().loop().now();
  const std::size_t before = refused_.size();
  std::erase_if(refused_,
                [&](const auto& each) { return now - each.second.seen_at > kRefusalLogPeriod; });
  for_each([&](Feed& feed) {
    if (feed.has_caught_up()) refused_.erase(feed.core().name());
  });
  if (std::exchange(has_refusal_news_, false) || refused_.size() != before) node_.wake_sentinels();
}

int Replicas::count_good() const {
  std::vector<const replication::ReplicaFeed*> cores;
  for (const auto& [id, feed] : feeds_) cores.push_back(&feed->core());
  const config::Replication& s = node_.settings().replication;
  const Duration lag_max = s.min_replicas_max_lag > 0s ? s.min_replicas_max_lag : s.timeout;
  return replication::count_good_replicas(cores, node_.main_worker().loop().now(), lag_max);
}

std::int64_t Replicas::lag_ms(const replication::ReplicaFeed& replica) const {
  const log::Offset acked(replica.acked());
  if (acked >= node_.log().next()) return 0;
  auto entry = node_.log().mark_at_or_before(acked);
  if (!entry) entry = node_.log().mark_at_or_after(acked);
  return entry ? std::max<std::int64_t>(node_.env().unix_ms() - entry->info.time, 0) : 0;
}

void Replicas::refresh_policy() {
  const config::Replication& s = node_.settings().replication;
  const replication::GoodReplicasRule rule{
      .replicas_min = static_cast<int>(s.min_replicas_to_write), .lag_max = s.min_replicas_max_lag};
  const int good = count_good();
  // A replica without a port is a tool, such as banyan-relay, and keeps no copy of the data.
  std::vector<const replication::ReplicaFeed*> servers;
  for (const auto& [id, feed] : feeds_)
    if (feed->core().profile().listening_port != 0) servers.push_back(&feed->core());
  const int in_step =
      replication::count_good_replicas(servers, node_.main_worker().loop().now(), s.timeout);
  good_max_ = std::max(good_max_.load(), static_cast<std::size_t>(in_step));
  good_ = static_cast<std::size_t>(good);
  node_.policy().has_replicas = in_step > 0;
  const bool lacks = !replication::has_enough_good_replicas(rule, good) || lacks_majority_;
  if (node_.policy().lacks_good_replicas == lacks) return;
  node_.main_worker().alone([&] {
    node_.policy().lacks_good_replicas = lacks;
    node_.policy().refresh();
  });
}

}  // namespace banyan::node
