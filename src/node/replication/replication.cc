#include "node/replication/replication.h"

#include <fmt/core.h>

#include <algorithm>

#include "node/clients/all_workers.h"
#include "node/clients/durability.h"
#include "node/log/certain_replies.h"
#include "node/search/search_driver.h"
#include "node/storage/aof.h"
#include "node/storage/persistence.h"
#include "protocols/replication/psync.h"

namespace banyan::node {

namespace link = replication::link;
namespace primary_clock = replication::primary_clock;

Replication::Replication(Node& node)
    : node_(node),
      history_(node.log_history()),
      acknowledgements_(node.acknowledgements()),
      arrivals_(node),
      replicas_(node),
      full_syncs_(node, history_, replicas_),
      quorum_(node, *this, replicas_),
      dropped_(node),
      upstream_(node, *this,
                {.link = link_settings(), .dropped = dropped_, .helpers = applying_helpers(node)}),
      failover_(node, *this),
      lease_(node),
      guardian_(node, upstream_.safekeeping(), lease_, replicas_) {
  upstream_.loader_options.keep_expired = true;
  upstream_.loader_options.helpers = loading_helpers(node_);
  acknowledgements_.set_on_disk([this](log::Offset synced) {
    if (is_replica()) upstream_.on(link::StreamFsynced{synced.bytes()});
  });
}

replication::ReplicaLink::Settings Replication::link_settings() const {
  const config::Settings& s = node_.settings();
  return {.listening_port = s.replication.announce_port != 0 ? s.replication.announce_port
                                                             : replication_port(node_),
          .announce_ip = s.replication.announce_ip,
          .user = s.replication.primary_user,
          .password = s.replication.primary_password,
          .version = std::string(replication::kValkeyVersionAnnounced),
          .load_from_socket = true,
          .wants_compression = s.replication.compression != config::Compression::no,
          .epoch_min = quorum_.epoch_min(),
          .acks_at_once = quorum_.is_on(),
          .acks_disk = quorum_.is_on() && quorum_.acks_disk(),
          .fetches_to = quorum_.fetches_to(),
          .group = quorum_.bound_group(),
          .voter = quorum_.name_for_primary(),
          .timeout = s.replication.timeout};
}

void Replication::on_settings() {
  upstream_.set_settings(link_settings());
  upstream_.set_connect_options(node_.connect_options(node_.settings().tls.replication));
  full_syncs_.on_settings();
  history_.on_settings();
  publish_freshness(node_, upstream_);
  lease_.on_settings();
  bounded_lag_.configure();
  replicas_.refresh_policy();
  // The handshake decides about compression, and the next link resumes where this one ends.
  const bool wants = node_.settings().replication.compression != config::Compression::no;
  if (std::exchange(wants_compression_, wants) != wants && is_link_up())
    upstream_.on(link::Closed{"repl-compression has changed"});
}

void Replication::restore(const Restored& restored) {
  if (restored.position) upstream_.set_database(restored.stream_db);
  history_.restore(restored);
  is_from_aof_ = restored.position && restored.is_from_aof;
  guardian_.on_loaded(restored);
  if (restored.has_local_writes && !node_.settings().replication.primary_host.empty())
    node_.main_worker().dispatcher().stats().has_local_write = true;
}

Result<> Replication::start() {
  on_settings();
  const config::Replication& s = node_.settings().replication;
  if (s.needs_quorum())
    TRY_DO(quorum_.begin(quorum::epoch_of(history_.now().id.text()), is_from_aof_,
                         guardian_.is_restored()));
  guardian_.start(s.primary_host.empty());
  dropped_.start();
  has_led_last_ = s.primary_host.empty() && !s.needs_quorum();
  if (!s.primary_host.empty())
    follow(replication::Address{s.primary_host, s.primary_port}, "", replication::Order::none);
  return {};
}

bool Replication::was_just_demoted() const {
  return !has_led_last_ && demoted_at_ &&
         node_.main_worker().loop().precise_now() - *demoted_at_ < 1min;
}

void Replication::tick() {
  guardian_.tick();
  dropped_.tick();
  upstream_.tick();
  hot_key_link_.tick();
  publish_freshness(node_, upstream_);
  lease_.tick();
  quorum_.tick();
  history_.tick();
  replicas_.tick();
  bounded_lag_.tick();
  custodian_.tick();
  failover_.tick();
  full_syncs_.tick();
  acknowledgements_.tick();
  if (node_.log().active()) (void)node_.log().trim();
}

bool Replication::on_turn() {
  const bool more = upstream_.go_on();
  custodian_.on_turn();
  paced_imports_.on_turn();
  acknowledgements_.on_turn();
  arrivals_.on_turn();
  replicas_.on_turn();
  return more;
}

// --- Roles.

void Replication::follow(const std::optional<replication::Address>& primary, Bytes by,
                         replication::Order order) {
  if (primary && primary == upstream_.link().primary()) {
    const bool has_refused = upstream_.safekeeping().refusal().has_value();
    upstream_.safekeeping().on_repeated_order(order);
    if (has_refused) upstream_.on(link::PrimaryReady{});
  } else if (order != replication::Order::none) {
    if (primary && order == replication::Order::person && is_link_up()) dropped_.on_transfer();
    upstream_.safekeeping().on_order(order, !primary);
  }
  if (primary || !quorum_.is_on()) return change_primary(primary, by, false);
  node_.main_worker().alone([&] { node_.config().edit().replication.primary_host.clear(); });
  if (!by.empty()) node_.logger().notice("This voter will try to become the primary ({}).", by);
  quorum_.lead();
}

void Replication::lead_epoch(std::uint64_t epoch, const std::string& group) {
  history_.set_epoch(epoch, group);
  if (quorum_.core().voters().size() == 1) guardian_.on_copied();
  if (is_replica()) return change_primary(std::nullopt, "", false);
  become_primary(history_.position());
}

void Replication::follow_voter(const replication::Address& voter) {
  upstream_.set_settings(link_settings());
  if (upstream_.link().primary() == voter) return upstream_.on(link::PrimaryReady{});
  // Sentinels disconnect the clients of a primary that they demote, but this node steps down
  // without them. A client that only reads or publishes would get no error, and would stay
  // connected to a replica.
  if (!is_replica() && upstream_.safekeeping().was_watched() && !node_.settings().cluster.enabled)
    node_.main_worker().loop().post([&node = node_] {
      const Worker::Inside inside(node.main_worker());
      send_clients_away(node);
    });
  change_primary(voter, "", false);
}

void Replication::leave_primary() {
  upstream_.set_settings(link_settings());
  if (is_replica()) upstream_.on(link::Closed{"this voter has voted in a later epoch"});
}

void Replication::on_marker(std::uint64_t epoch) {
  quorum_.on_marker(epoch);
  if (const auto id = coming_ids_.extract(epoch)) adopt_id(id.mapped());
  upstream_.set_settings(link_settings());
}

void Replication::hand_over_to(const replication::Address& target) {
  upstream_.safekeeping().on_order(replication::Order::failover, false);
  change_primary(target, "", true);
}

void Replication::take_back() {
  follow(std::nullopt, "");
  lease_.lead(PrimaryLease::Cause::handover);
}

void Replication::change_primary(const std::optional<replication::Address>& primary, Bytes by,
                                 bool hands_over) {
  node_.main_worker().alone([&] {
    config::Replication& settings = node_.config().edit().replication;
    settings.primary_host = primary ? primary->host : "";
    settings.primary_port = primary ? static_cast<std::uint16_t>(primary->port) : std::uint16_t{0};
  });
  const std::optional<replication::Address> present = upstream_.link().primary();
  if (primary && present && *primary == *present) {
    node_.logger().notice(
        "REPLICAOF changes nothing, because this server is already a replica of {}:{}.",
        primary->host, primary->port);
    if (upstream_.link().lacks_feature()) upstream_.on(link::PrimaryReady{});
    return;
  }
  // REPLICAOF NO ONE makes a primary serve clients, even if it may lack data.
  if (!primary && !present && lease_.is_in_doubt()) lease_.lead(PrimaryLease::Cause::order);
  if (!primary && !present) return;
  std::optional<replication::Position> own;
  upstream_.set_settings(link_settings());
  if (primary) become_replica(*primary, by, !present, hands_over, own);
  upstream_.on(link::TopologyChanged{primary, own, hands_over});
  if (!hands_over) failover_.on_other_role();  // its pause would block the new primary's stream
  if (!primary && !by.empty()) node_.logger().notice("This server is now a primary ({}).", by);
}

// If this node was a primary, `own` is set to its position, from which a partial resync may be
// possible.
void Replication::become_replica(const replication::Address& primary, Bytes by, bool was_primary,
                                 bool hands_over, std::optional<replication::Position>& own) {
  quorum_.on_follow();
  const log::ReplicationId before = history_.now().id;
  node_.main_worker().dispatcher().change_alone([&] {
    // No other worker may write after this.
    if (was_primary && !hands_over) history_.take_old_id();
    if (was_primary && node_.log().active()) own = history_.position();
    node_.certain_replies().end();  // the voters' driver may still wait for the disk
    node_.policy().is_replica = true;
    demoted_at_.reset();
    if (std::exchange(has_led_last_, false)) demoted_at_ = node_.main_worker().loop().now();
    node_.policy().primary = fmt::format("{}:{}", primary.host, primary.port);
    node_.policy().link_is_up = false;
    node_.policy().refresh();
    end_waiting(node_);
  });
  if (history_.now().id != before) replicas_.close_all("the previous replication id was restored");
  // This node's data may be about to be replaced, so they must not replace the data of its
  // replicas.
  if (was_primary && !hands_over) replicas_.close_syncing("this server is no longer a primary");
  lease_.follow();
  bounded_lag_.configure();
  guardian_.on_follow(primary);
  acknowledgements_.release_all();
  if (was_primary) history_.on(primary_clock::RoleChanged{.is_primary = false});
  node_.logger().set_role('S');
  node_.on_role();
  if (!by.empty())
    node_.logger().notice("This server is now a replica of {}:{} ({}).", primary.host, primary.port,
                          by);
}

void Replication::become_primary(const std::optional<replication::Position>& position) {
  node_.main_worker().alone([&] {
    // The log lacks the writes that clients made on this replica, so neither the files nor other
    // replicas can continue with it.
    const bool had_local_writes = forget_own_keys(node_);
    history_.promote(had_local_writes ? std::nullopt : position);
    if (had_local_writes) {
      node_.logger().notice(
          "Clients have written to this server while it was a replica, so it saves all its data "
          "again, and its replicas need a full synchronisation.");
      history_.note_unlogged_write();
      node_.durability().on_new_data();
      node_.persistence().on_new_data();
    }
    node_.aof().on_promotion();
    lease_.lead(PrimaryLease::Cause::order);
    node_.policy().is_replica = false;
    has_led_last_ = true;
    bounded_lag_.configure();
    if (quorum_.is_on()) {
      node_.policy().standing = dispatch::Standing::leads;
      quorum_.write_marker();  // before any write
    }
    node_.policy().refresh();
  });
  node_.logger().set_role('M');
  node_.on_role();
  dropped_.on_settled();
  replicas_.close_all("this node was promoted");
  history_.on(primary_clock::RoleChanged{.is_primary = true});
  if (node_.log().active()) history_.on(primary_clock::BacklogCreated{});
}

void Replication::adopt(Connection::Handover client) {
  const Result<> leads = take_over(client);  // which ends all feeds
  downstream_.adopt(std::move(client), leads);
}

// PSYNC ... FAILOVER: our primary hands its role to us. The rest of its stream is applied first.
Result<> Replication::take_over(const Connection::Handover& client) {
  const Result<replication::PsyncRequest> request =
      replication::parse_psync({client.words.begin() + 1, client.words.end()});
  if (!request || !request->is_failover) return {};
  node_.logger().notice("The primary asks this replica to take over the replication history {}.",
                        replication::printable(request->replid));
  TRY_DO(replication::check_failover(*request, !is_replica(), history_.now().id.text()));
  upstream_.read_rest();
  follow(std::nullopt, "handed over by the former primary on " + client.stream->peer().host);
  lease_.lead(PrimaryLease::Cause::handover);
  return {};
}

replication::failover::View Replication::view() const {
  replication::failover::View view{.replicas = {}, .log_end = node_.log().next().bytes()};
  for (const auto& [id, feed] : replicas_.all()) {
    const replication::ReplicaFeed& core = feed->core();
    if (*replication::info_name(core.state()) == '\0') continue;
    // Any other replica would lead without asking the voters.
    if (quorum_.is_on() && quorum_.voter_of(core) == nullptr) continue;
    view.replicas.push_back(
        {.address = {core.ip(), core.profile().listening_port},
         .acked = core.acked(),
         .is_online =
             core.state() == replication::ReplicaFeed::State::online && !core.is_in_doubt(),
         // A primary that is leaving, or cannot search either, has no reason to wait.
         .is_unready = core.is_indexing() && !failover_.is_wanted() && node_.search().readiness()});
  }
  return view;
}

// --- The link to our primary.

void Replication::adopt_snapshot(DataLoader& loader, std::int64_t old_bytes,
                                 const std::optional<replication::Position>& position) {
  replicas_.close_all("the replication history has changed");
  exchange_.adopt(loader, old_bytes, position);
  coming_ids_.clear();
  if (position) quorum_.on_snapshot(quorum::epoch_of(position->replid));
}

void Replication::drop_data(Task then) {
  replicas_.close_all("the replication history has changed");
  exchange_.drop_old_data(std::move(then));
}

// Files and snapshots record the epoch of their data in the replication id. A voter therefore keeps
// its old id until the marker of the new epoch has arrived. Otherwise it would outrank voters that
// have more data.
void Replication::adopt_id(const std::string& id) {
  const std::uint64_t epoch = quorum::epoch_of(id);
  if (quorum_.is_on() && epoch > quorum_.data_epoch()) {
    coming_ids_[epoch] = id;
    return;
  }
  if (history_.follow(id)) replicas_.close_all("the replication id has changed");
}

void Replication::on_stream_error() {
  const config::Replication& s = node_.settings().replication;
  const bool ends = s.propagation_errors == config::PropagationErrors::panic ||
                    s.propagation_errors == config::PropagationErrors::panic_on_replicas;
  if (!ends || !s.read_only) return;
  node_.logger().warning(
      "This replica exits after the failed write, as propagation-error-behavior requires.");
  node_.env().stop(1);
}

void Replication::on_link_state() {
  if (upstream_.link().state() == replication::ReplicaLink::State::ping_sent)
    guardian_.report_history();
  node_.snapshots().set_torn(upstream_.link().is_torn());
  if (upstream_.link().is_torn())
    replicas_.close_syncing("this server has applied only part of a transaction");
  publish_freshness(node_, upstream_);
  if (!upstream_.link().is_replacing()) exchange_.end_loading();
  quorum_.on_data();
  if (quorum_.is_on() && quorum_.acks_disk() && upstream_.link().has_unsynced())
    node_.durability().on_wait();
  const bool up = is_link_up();
  if (up) dropped_.on_settled();
  if (node_.policy().link_is_up == up) return;
  node_.main_worker().alone([&] { node_.policy().link_is_up = up; });
  if (!up) return;
  if (node_.shared().other_nodes != nullptr) node_.shared().other_nodes->on_in_step();
  node_.wake_sentinels();  // Sentinels promote only replicas that they have seen in step
}

void Replication::kill_link() {
  if (upstream_.is_connected()) upstream_.on(link::Closed{"closed by CLIENT KILL"});
}

persist::RdbInfo Replication::rdb_info() const {
  const ProcessStats process = node_.env().process_stats();
  return {.created_unix_seconds = node_.env().unix_ms() / 1000,
          .used_memory_bytes = process.allocated_bytes,
          .replication = node_.log().active() && !upstream_.link().is_torn()
                             ? std::optional(persist::RdbInfo::Replication{
                                   .stream_db = is_replica() ? upstream_.database() : 0,
                                   .id = std::string(history_.now().id.text()),
                                   .offset = node_.log().next().bytes()})
                             : std::nullopt,
          .cut_ms = node_.env().unix_ms(),
          .is_watched = !node_.settings().cluster.enabled &&
                        upstream_.link().safekeeping().is_watched(node_.main_worker().loop().now()),
          .has_local_writes = std::ranges::any_of(node_.workers(), [](const auto& worker) {
            return worker->dispatcher().stats().has_local_write;
          })};
}

}  // namespace banyan::node
