#include "node/cluster/cluster_driver.h"

#include "base/overloaded.h"
#include "node/clients/durability.h"
#include "node/clients/pause.h"
#include "node/cluster/core_settings.h"
#include "node/cluster/disk_silence.h"
#include "node/cluster/stray_keys.h"
#include "node/replication/replication.h"
#include "node/storage/persistence.h"
#include "protocols/cluster/comeback.h"

namespace banyan::node {

using namespace cluster;

namespace {

NodeId fresh_id(Env& env) { return NodeId::parse(random_hex(env, NodeId::kBytes)).value(); }

replication::Order order_of(Move move) {
  if (move == Move::none) return replication::Order::none;
  return move == Move::failover ? replication::Order::failover : replication::Order::person;
}

}  // namespace

ClusterDriver::ClusterDriver(Node& node)
    : node_(node),
      links_(
          node.env().main_loop(), node.logger(), [this](const Event& event) { tell(event); },
          [this](const NodeId& id) {
            const cluster::Node* peer = state().find(id);
            return peer != nullptr && !peer->has(kHandshake);
          }),
      listeners_(
          node.env().main_loop(), node.logger(),
          [this](std::unique_ptr<Stream> stream) { links_.accept(std::move(stream)); },
          Listeners::For::nodes),
      nodes_conf_(*this,
                  [this] {
                    leftover_keys_.forget_wanted();
                    return configuration();
                  }),
      data_status_(*this),
      shutdown_failover_(*this),
      slot_migrations_(*this),
      slot_keys_(node.keyspace()),
      leftover_keys_(*this, slot_keys_, slot_migrations_.target()),
      slot_sizes_(node),
      routes_(*this, slot_migrations_, retirement_) {
  node.shared().routes.turn_on();
  node.shared().other_nodes = this;
}

Time ClusterDriver::now() const {
  const Loop& loop = node_.env().main_loop();
  return {loop.now(), loop.unix_ms()};
}

bool ClusterDriver::is_primary() const {
  return state().self().is_primary() && !node_.replication().is_replica();
}

// ---- Start.

Configuration ClusterDriver::fresh_configuration() const {
  return {.nodes = {{.id = fresh_id(node_.env()),
                     .shard = fresh_id(node_.env()),
                     .flags = kMyself | kPrimary}}};
}

Result<> ClusterDriver::check(const config::Settings& settings) {
  if (settings.replication.primary_lease > 0ms)
    return fail(
        "primary-lease needs Sentinels and cannot be used in a cluster, where cluster-node-timeout "
        "limits how long an isolated primary serves");
  return {};
}

Result<> ClusterDriver::load() {
  TRY_DO(check(node_.settings()));
  if (bus_port_of(node_) > 65535)
    return fail(
        "The port of the cluster bus, which is 'port' plus 10000, would exceed 65535. Choose a "
        "lower port, or set cluster-port.");
  TRY(std::optional<Configuration> known, nodes_conf_.load());
  const bool is_new = !known;
  Configuration configuration = is_new ? fresh_configuration() : *std::move(known);
  for (KnownNode& node : configuration.nodes) {
    // Our present address: the other nodes will tell it.
    if ((node.flags & kMyself) != 0) node.address.host.clear();
    // Before 7.2, Redis wrote only one port: that of the kind which the bus uses.
    if (node_.settings().tls.cluster && node.address.tls_port == 0)
      std::swap(node.address.port, node.address.tls_port);
  }
  node_.logger().notice(
      "{}. The id of this node is {}.",
      is_new ? "Starting as a new cluster node, because there is no saved cluster configuration"
             : "Loaded the saved cluster configuration",
      configuration.myself().id.text());
  begin(configuration);
  leftover_keys_.restore(configuration.left);
  TRY_DO(nodes_conf_.write());
  if (state().self().is_primary()) return {};
  const cluster::Node* primary = state().find(state().self().primary);
  if (primary == nullptr)
    return fail(node_.settings().cluster.config_file + " does not list the primary of this node");
  data_status_.follow(primary->id);
  config::Replication& replication = node_.config().edit().replication;
  replication.primary_host = primary->address.host;
  replication.primary_port =
      static_cast<std::uint16_t>(primary->address.client_port(node_.settings().tls.replication));
  return {};
}

void ClusterDriver::begin(const Configuration& configuration) {
  nodes_conf_.on_new_core();
  links_.close_all();
  core_ = std::make_unique<Cluster>(configuration, core_settings_of(node_),
                                    random_seed(node_.env()), now());
  data_status_.follow({});
  saved_slots_.reset();
  hidden_keys_.forget();
  routes_.forget();
}

Result<> ClusterDriver::listen() {
  config::Network network = node_.settings().network;
  const auto port = static_cast<std::uint16_t>(bus_port_of(node_));
  uses_tls_ = node_.settings().tls.cluster;
  network.port = uses_tls_ ? 0 : port;
  network.unix_socket.clear();
  return listeners_.open(network, uses_tls_ ? port : 0);
}

Result<> ClusterDriver::start() {
  TRY_DO(listen());
  shard_voters_.start();
  moved_keys_.start();
  // A replica that comes to a node without any other belongs to another cluster, and could not take
  // its place.
  if (state().nodes.size() == 1 && !node_.settings().replication.needs_quorum())
    node_.replication().follow(std::nullopt, "");
  if (is_primary())
    claim_stray_keys(*this, slot_keys_, leftover_keys_,
                     node_.replication().guardian().is_restored());
  if (const cluster::Node* primary = state().find(state().self().primary)) judge_loaded(*primary);
  if (!state().self().is_primary()) inherited_leftovers_.on_loaded();
  saved_slots_.reset();
  tick();
  return {};
}

// If all keys are of other slots, this replica was stopped while it moved to another shard.
void ClusterDriver::judge_loaded(const cluster::Node& primary) {
  bool has_its_keys = false, has_other_keys = false;
  for (Slot slot = 0; slot < kClusterSlots; ++slot)
    if (slot_keys_.has(slot)) (primary.slots.has(slot) ? has_its_keys : has_other_keys) = true;
  if (has_its_keys) return data_status_.on_loaded();
  if (!has_other_keys) return;
  const Worker::Inside inside(node_.main_worker());
  follow({primary.id, primary.address, Move::transfer});
}

void ClusterDriver::reset(bool is_hard) {
  Configuration fresh = fresh_configuration();
  if (!is_hard) {
    const Configuration old = configuration();
    fresh.current_epoch = old.current_epoch;
    fresh.vote_epoch = old.vote_epoch;
    fresh.nodes[0].id = old.myself().id;
    fresh.nodes[0].config_epoch = old.myself().config_epoch;
    if (state().self().is_primary()) fresh.nodes[0].shard = old.myself().shard;
  }
  shard_voters_.on_reset();
  const bool was_replica = !state().self().is_primary();
  if (was_replica) lead();
  begin(fresh);
  if (was_replica) delete_all_keys();
  node_.logger().notice("The cluster state was reset. The id of this node is {}.",
                        fresh.myself().id.text());
  run([](Cluster& core, Time time, Actions& out) { core.tick(time, out); });
}

Result<> ClusterDriver::leave_shard() {
  if (state().self().is_primary()) return {};
  if (node_.settings().replication.needs_quorum())
    return fail("A voter cannot leave its shard with this command. Use CLUSTER RESET");
  Configuration changed = configuration();
  cluster::KnownNode& me = *std::ranges::find(changed.nodes, state().id, &cluster::KnownNode::id);
  cluster::KnownNode alone = fresh_configuration().nodes[0];
  alone.id = me.id;
  alone.address = me.address;
  me = std::move(alone);
  lead();
  begin(changed);
  delete_all_keys();
  node_.logger().notice("This node has left its shard and is now an empty primary.");
  run([](Cluster& core, Time time, Actions& out) { core.tick(time, out); });
  return {};
}

void ClusterDriver::leave(Task over) { core_ ? shutdown_failover_.begin(std::move(over)) : over(); }

// The core writes one state at a time, and would begin the next write only in a later turn.
void ClusterDriver::save_before_exit() {
  if (core_ && !state().promises.all_kept()) nodes_conf_.save([](const Result<>&) {});
}

void ClusterDriver::on_settings() {
  routes_.forget();  // they follow from settings, too
  if (uses_tls_ != node_.settings().tls.cluster && !listeners_.empty())
    (void)listen();  // what failed is in the log
  cluster::Settings settings = core_settings_of(node_);
  if (settings == state().settings) return routes_.refresh();
  run([&](Cluster& core, Time time, Actions& out) {
    core.set_settings(std::move(settings), time, out);
  });
}

// ---- The core.

void ClusterDriver::run_core(const CoreCall& act) {
  const Worker::Inside inside(node_.main_worker());
  Actions actions;
  act(*core_, now(), actions);
  site_view_.refresh();
  retirement_.follow_shard();
  hidden_keys_.refresh();
  routes_.refresh();
  for (const Action& action : actions) carry_out(action);
  nodes_conf_.answer_waiting();
}

void ClusterDriver::tick() {
  node_.env().main_loop().call_after(core_->until_tick(), [this] { tick(); });
  links_.close_useless(
      static_cast<std::size_t>(node_.settings().cluster.link_send_buffer_max_bytes));
  if (state().settings.no_failover == may_take_over(node_) ||
      state().settings.priority != priority_of(node_))
    on_settings();
  shard_links_.close_idle(node_.env().main_loop().now());
  saved_slots_.tick();
  report_data();
  report_shard();
  if (state().settings.watches) report_unacknowledged();
  run([](Cluster& core, Time time, Actions& out) { core.tick(time, out); });
  const replication::ReplicaLink& link = node_.replication().upstream().link();
  if (const auto& refusal = link.safekeeping().refusal();
      refusal && is_primary_confirmed(state(), refusal->since)) {
    const Worker::Inside inside(node_.main_worker());
    node_.replication().follow(std::optional(link.primary()), "");
  }
  report_loading_replicas(*this, replica_survey_);
  shard_voters_.tick();
  leftover_keys_.tick();
  moved_keys_.tick();
  retirement_.tick();
  shutdown_failover_.tick();
  const bool is_silent = must_fall_silent(*this);
  links_.hold_back(is_silent);
  node_.replication().quorum().links().set_silent(is_silent);
  if (node_.settings().cluster.slot_stats) slot_sizes_.step();
  hidden_keys_.tick();
}

void ClusterDriver::report_data() {
  DataSeen seen = data_status_.look();
  seen.saved = saved_slots_.slots();
  seen.departed = moved_keys_.slots();
  seen.departed.add_all(leftover_keys_.departures().slots());
  seen.departed.add_all(retirement_.departed());
  if (const SlotSet left = leftover_keys_.all(); is_primary() && !left.empty())
    seen.left = left.without(leftover_keys_.wanted());
  seen.has_left_keys = is_primary() && !leftover_keys_.slots().empty();
  tell(seen);
}

void ClusterDriver::report_shard() {
  replication::Custody::Members members;
  for (const auto& [id, other] : state().nodes) {
    if (other.primary != state().id) continue;
    ++members.all;
    members.working += other.is_working() ? 1 : 0;
    members.successors += other.has(kNoFailover) ? 0 : 1;
  }
  node_.replication().custodian().set_members(members);
}

void ClusterDriver::report_unacknowledged() {
  std::vector<Unacknowledged> reports;
  for (const auto& [id, peer] : state().nodes) {
    if (!peer.waiting_since) continue;
    const auto link = links_.all().find({peer.link});
    if (link != links_.all().end())
      reports.push_back({link->first, link->second->stream->unacknowledged_for()});
  }
  for (const Unacknowledged& report : reports) tell(report);
}

// A replica that is to take over waits for the last byte, so report it at once.
bool ClusterDriver::on_turn() {
  if (state().handover.until && !state().self().is_primary()) report_data();
  const bool more = leftover_keys_.step();
  return slot_migrations_.step() || more;
}

void ClusterDriver::carry_out(const Action& action) {
  std::visit(overloaded{
                 [&](const Connect& a) {
                   links_.connect(a, node_.connect_options(node_.settings().tls.cluster));
                 },
                 [&](const Disconnect& a) { links_.disconnect(a.link); },
                 [&](const Send& a) { links_.send(a); },
                 [&](const Persist& a) { nodes_conf_.store(a.number); },
                 [&](const Follow& a) { follow(a); },
                 [&](const Reconnect&) {
                   if (node_.replication().is_link_up()) node_.replication().kill_link();
                 },
                 [&](const Lead&) { lead(); },
                 [&](const PauseWrites& a) { pause(a.length); },
                 [&](const ResumeWrites&) { resume(); },
                 [&](const DropSlots& a) {
                   saved_slots_.on_lost(a.slots);
                   leftover_keys_.protect(a.slots, slot_migrations_.leaving());
                   drop_slots(*this, a);
                   // The slots may return before the next tick, and must not count as saved then.
                   node_.env().main_loop().post([this] { report_data(); });
                 },
                 [&](const Deliver& a) { deliver(a); },
                 [&](const LogLine& a) { node_.logger().write(a); },
             },
             action);
}

Configuration ClusterDriver::configuration() const {
  Configuration configuration = core_->configuration(now());
  configuration.left = leftover_keys_.all();
  if (!configuration.myself().primary.is_none()) return configuration;
  // The keys of incomplete migrations are deleted after a restart.
  slot_migrations_.target().slots().for_each([&](Slot slot) { configuration.left.add(slot); });
  return configuration;
}

NodeId ClusterDriver::peer_of(const BusLinks::Link& link) const {
  if (link.id.is_inbound) return link.peer;
  const auto called = state().links.find(link.id.number);
  return called != state().links.end() ? called->second : NodeId();
}

void ClusterDriver::cut(const NodeId& peer, bool ours, bool theirs) {
  std::vector<LinkId> found;
  for (const auto& [id, link] : links_.all())
    if (peer_of(*link) == peer && (id.is_inbound ? theirs : ours)) found.push_back(id);
  for (const LinkId id : found) links_.close({id});
}

// ---- The role, and the data.

void ClusterDriver::follow(const Follow& action) {
  data_status_.follow(action.primary);
  const replication::Address address{action.address.host,
                                     action.address.client_port(node_.settings().tls.replication)};
  const bool is_same = node_.replication().upstream().link().primary() == address;
  if (is_same && node_.replication().is_link_up()) return on_in_step();
  if (action.move == Move::transfer && !node_.replication().is_replica()) retirement_.begin();
  if (!is_same || action.move != Move::none)
    node_.replication().follow(address, "", order_of(action.move));
}

// The link, and the primary with it, may end before the next tick: tell the core at once that this
// replica has all data.
void ClusterDriver::on_in_step() {
  data_status_.on_in_step();
  inherited_leftovers_.on_loaded();
  retirement_.forget_slots();
  hidden_keys_.forget();
  node_.env().main_loop().post([this] { report_data(); });
}

void ClusterDriver::lead() {
  const SlotSet left =
      inherited_leftovers_.take(data_status_.source()).without(leftover_keys_.wanted());
  leftover_keys_.protect(left, {});
  delete_keys(left);
  data_status_.follow({});
  node_.replication().follow(std::nullopt, "");
  leftover_keys_.go_on();
}

void ClusterDriver::pause(Duration length) {
  Worker& main = node_.main_worker();
  std::uint64_t offset = 0;
  main.alone([&] {
    node_.pause().begin(PausePurpose::failover, now().instant, length, dispatch::PauseKind::write);
    node_.log_history().still(true);
    offset = static_cast<std::uint64_t>(node_.log().next().bytes());
  });
  main.loop().post([this, offset] { tell(Paused{offset}); });
}

void ClusterDriver::resume() {
  node_.main_worker().alone([&] { node_.pause().end(PausePurpose::failover); });
  node_.log_history().still(node_.pause().is_on(PausePurpose::slot_migration));
}

void ClusterDriver::delete_keys(const SlotSet& slots) {
  const auto forget_costs = [&] {
    for (const auto& worker : node_.workers())
      slots.for_each([&](Slot slot) { worker->dispatcher().stats().slots.at(slot) = {}; });
  };
  if (node_.settings().cluster.slot_stats) node_.main_worker().alone(forget_costs);
  node_.active_site().forget_slots(site_slots(slots));
  leftover_keys_.add(slots);
  hidden_keys_.refresh_all();
}

// A replica's data belonged to its primary. Its own replicas need a full resync, and its files must
// not bring the keys back.
void ClusterDriver::delete_all_keys() {
  Worker& main = node_.main_worker();
  auto old = std::make_shared<std::vector<std::shared_ptr<store::TableSet>>>();
  main.dispatcher().change_alone([&] {
    for (unsigned number = 0; number < node_.keyspace().database_count(); ++number) {
      main.dispatcher().context().observer->on_replace(number, nullptr);
      old->push_back(node_.keyspace().detach(number));
    }
    node_.log_history().change_id();
  });
  main.loop().offload([old] { old->clear(); }, [] {});
  // The data files follow the configuration. Otherwise a crash could leave an empty replica that
  // seems to be ahead of its primary.
  nodes_conf_.save([this, &main, emptied_at = node_.log().next()](const Result<>& saved) {
    const Worker::Inside inside(main);
    main.dispatcher().change_alone([&] {
      node_.persistence().on_new_data();
      // A logged flush is safe sooner than a new base. But it would also undo later writes, and
      // the log of an active site goes to the other sites.
      if (!saved || node_.log().next() != emptied_at || node_.policy().is_replica ||
          node_.log_history().observer() != nullptr)
        return node_.durability().on_new_data();
      main.dispatcher().change(node_.keyspace().all_partitions(), [&] {
        main.dispatcher().context().effects.instead({"FLUSHALL"});
        main.dispatcher().log_effects(0);
      });
    });
  });
}

void ClusterDriver::on_replaced_data() {
  slot_migrations_.target().spoil();
  if (!retirement_.slots().empty()) {
    retirement_.forget_slots();
    hidden_keys_.refresh_alone();
  }
  if (is_primary() || node_.policy().loading) return;
  leftover_keys_.forget();
  saved_slots_.reset();
}

void ClusterDriver::on_migrations() {
  site_view_.refresh();
  hidden_keys_.refresh_all();
  routes_.refresh_all();
  nodes_conf_.save([](const Result<>&) {});
}

// ---- Messages to subscribers.

void ClusterDriver::deliver(const Deliver& action) {
  dispatch::Dispatcher& dispatcher = node_.main_worker().dispatcher();
  const auto topic = action.is_sharded ? dispatch::Topic::shard_channel : dispatch::Topic::channel;
  dispatcher.change({}, [&] {
    (void)dispatcher.message_delivery().publish(topic, action.publication.channel,
                                                action.publication.message);
  });
}

void ClusterDriver::pass_on(dispatch::Topic topic, Bytes channel, Bytes text) {
  Publication publication{std::string(channel), std::string(text)};
  const bool is_sharded = topic == dispatch::Topic::shard_channel;
  node_.env().main_loop().post([this, is_sharded, publication = std::move(publication)] {
    run([&](Cluster& core, Time time, Actions& out) {
      core.publish(publication, is_sharded, time, out);
    });
  });
}

}  // namespace banyan::node
