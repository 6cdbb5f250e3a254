#include "sim/worlds/replication/quorum_world.h"

#include <fmt/core.h>

#include "node/replication/quorum_group.h"
#include "resp/request_writer.h"
#include "sim/kernel/client.h"
#include "sim/worlds/replication/quorum_registers.h"
#include "sim/worlds/replication/replication_checker.h"
#include "sim/worlds/replication/voter_backups.h"
#include "sim/worlds/server_node.h"

namespace banyan::sim {
namespace {

constexpr std::size_t kVotersMin = 3, kVotersMax = 5, kClients = 4;
constexpr int kKeys = 4;
constexpr Duration kTrouble = 20s, kHealing = 120s;

struct Habits {
  bool has_disks = true;
  bool is_linearizable = true;
  double orders_per_s = 0;          // without a reason
  double deaths_per_s = 0.3;        // of nodes without disks
  std::size_t voters = kVotersMin;  // at the beginning
  double changes_per_s = 0;         // of the voters; then there are kVotersMax nodes
  double restores_per_s = 0;        // of nodes with disks, from a backup
  double handovers_per_s = 0;       // FAILOVER at the leader
};

Faults draw_quorum_faults(Rng& rng, const Habits& habits) {
  Faults faults = draw_faults(rng);
  faults.latency_mean = std::min<Duration>(faults.latency_mean, 20ms);
  faults.socket_buffer_bytes = std::max<std::size_t>(faults.socket_buffer_bytes, 16 * 1024);
  if (!habits.has_disks) faults.crashes_per_s = 0;  // the scenario chooses the moments
  return faults;
}

// One request at a time, to the node that answered last.
class RegisterClient {
 public:
  RegisterClient(World& world, QuorumRegisters& registers, std::uint64_t seed,
                 const std::string& name, bool may_be_old, double reads)
      : world_(world),
        registers_(registers),
        rng_(seed),
        client_(world, name),
        may_be_old_(may_be_old),
        share_of_reads_(reads) {}

  void tick(bool begins) {
    if (is_waiting_) {
      while (const auto line = client_.take_line()) {
        on_line(*line);
        if (!is_waiting_) return;
      }
      if (client_.is_connected() && world_.now() - began_ < 3s) return;
      is_waiting_ = false;  // the outcome is not known
      return leave();
    }
    if (!begins) return;
    if (client_.state() == Client::State::connecting && world_.now() - began_ < 1s) return;
    if (!client_.is_connected()) return leave();
    ask();
  }

  // A read of the present value, when all is quiet.
  void ask_for(int key) { send(key, true); }
  bool is_waiting() const { return is_waiting_; }

 private:
  void leave() {
    began_ = world_.now();
    client_.connect(world_.nodes()[rng_.below(world_.nodes().size())], ServerNode::kPort);
  }

  void ask() { send(int(rng_.below(kKeys)), rng_.chance(share_of_reads_)); }

  void send(int key, bool reads) {
    key_ = key;
    reads_ = reads;
    began_ = world_.now();
    is_waiting_ = true;
    value_ = 0;
    const std::string name = fmt::format("k{}", key);
    // Replicas refuse WAIT. A leader without a majority answers this, but no command that may
    // write.
    if (reads)
      return client_.send(resp::encode_command({"MULTI"}) + resp::encode_command({"GET", name}) +
                          resp::encode_command({"WAIT", "0", "0"}) +
                          resp::encode_command({"EXEC"}));
    value_ = registers_.begin_write(key, began_);
    client_.send(resp::encode_command({"SET", name, std::to_string(value_)}));
  }

  void on_line(const std::string& line) {
    const Instant now = world_.now();
    if (reads_ && line.find_first_of("-:") != 0) {  // WAIT is answered behind the value
      if (line.find_first_of("+*$") != 0) value_ = std::stoi(line);
      return;
    }
    is_waiting_ = false;
    if (line.starts_with('-')) {
      const bool is_unknown = line.starts_with("-UNCERTAIN");
      if (!reads_ && !is_unknown) registers_.on_refused(key_, value_);
      return leave();
    }
    if (!reads_) return registers_.on_acknowledged(key_, value_, now);
    registers_.on_read(key_, value_, began_, now, may_be_old_);
  }

  World& world_;
  QuorumRegisters& registers_;
  Rng rng_;
  Client client_;
  const bool may_be_old_;
  const double share_of_reads_;
  bool is_waiting_ = false, reads_ = false;
  int key_ = 0, value_ = 0;
  Instant began_{};
};

class Scenario {
 public:
  Scenario(std::uint64_t seed, bool trace)
      : rng_(seed),
        habits_{.has_disks = rng_.chance(0.5),
                .is_linearizable = rng_.chance(0.7),
                .orders_per_s = rng_.chance(0.5) ? rng_.unit() : 0,
                .deaths_per_s = rng_.chance(0.5) ? 0.3 : 5,
                .voters = rng_.chance(0.3) ? kVotersMax : kVotersMin,
                .changes_per_s = rng_.chance(0.4) ? 4 * rng_.unit() : 0,
                .restores_per_s = rng_.chance(0.5) ? 3.0 : 0.0,
                .handovers_per_s = seed % 3 == 0 ? 1.0 : 0.0},
        world_(rng_.next(), {.faults = draw_quorum_faults(rng_, habits_), .trace = trace}) {
    for (std::size_t i = 1; i <= (habits_.changes_per_s > 0 ? kVotersMax : habits_.voters); ++i)
      world_.add_node(fmt::format("node{}", i), [this, i](Env& env) { return start(env, i); });
    for (std::size_t i = 1; i <= kClients; ++i)  // the last one only reads: no write holds it up
      clients_.push_back(std::make_unique<RegisterClient>(
          world_, registers_, rng_.next(), fmt::format("client{}", i), !habits_.is_linearizable,
          i == kClients ? 1 : 0.4));
  }

  Result<QuorumReport> run() {
    while (world_.now() < Instant(kTrouble) && failure().empty()) tick(true);
    world_.heal();
    is_healed_ = true;
    settle();
    if (!failure().empty())
      return fail(fmt::format("{}\n{}{}", failure(), describe(), world_.logs()));
    return QuorumReport{.event_hash = world_.event_hash(),
                        .acknowledged = registers_.acknowledged(),
                        .epochs = epochs_,
                        .changes = changes_,
                        .restores = backups_.restores()};
  }

 private:
  std::unique_ptr<Node> start(Env& env, std::size_t number) {
    std::string text = "repl-ack-mode quorum\nrepl-diskless-sync-delay 0\nsave ''\nrepl-voters";
    // The file is never rewritten. A node that is to be added later names itself, too.
    for (std::size_t i = 1; i <= world_.nodes().size(); ++i)
      if (i <= habits_.voters || i == number) text += " " + name_of(world_.nodes()[i - 1]);
    text += fmt::format("\nlinearizable-reads {}\n", habits_.is_linearizable ? "yes" : "no");
    if (habits_.has_disks) text += "appendonly yes\nappendfsync always\n";
    if (number > 1)
      text += fmt::format("replicaof {} {}\n", ip_of(world_.nodes().front()), ServerNode::kPort);
    return ServerNode::start(env, {}, text);
  }

  static std::string name_of(NodeId node) {
    return fmt::format("{}:{}", ip_of(node), ServerNode::kPort);
  }

  node::QuorumGroup* find_group(NodeId node) {
    server::Server* const server = find_server(world_, node);
    const bool is_on = server != nullptr && server->replication().quorum().is_on();
    return is_on ? &server->replication().quorum() : nullptr;
  }

  // Those of the latest roster that a running node knows.
  std::vector<NodeId> voters() {
    quorum_mode::Roster latest;
    for (const NodeId node : world_.nodes())
      if (const node::QuorumGroup* const group = find_group(node))
        if (group->core().electorate().roster().is_newer_than(latest))
          latest = group->core().electorate().roster();
    std::vector<NodeId> all = world_.nodes();
    if (latest.has_stamp())
      std::erase_if(
          all, [&](NodeId node) { return !quorum_mode::has_name(latest.voters, name_of(node)); });
    return all;
  }

  const std::string& failure() const { return failure_.empty() ? registers_.failure() : failure_; }

  void tick(bool begins) {
    const Duration step = Duration(rng_.between(1'000, 10'000));
    world_.run_for(step);
    for (const auto& client : clients_) client->tick(begins);
    const double seconds = std::chrono::duration<double>(step).count();
    operate(seconds);
    if (!habits_.has_disks && !is_healed_ && rng_.chance(habits_.deaths_per_s * seconds))
      lose_memory();
    if (!is_healed_ && rng_.chance(habits_.changes_per_s * seconds)) change_voters();
    if (habits_.has_disks && !is_healed_ && rng_.chance(habits_.restores_per_s * seconds))
      back_up_or_restore();
    if (habits_.handovers_per_s > 0 && !is_healed_ &&
        rng_.chance(habits_.handovers_per_s * seconds))
      hand_over();
  }

  // Often the target is cut off meanwhile, and a third voter is elected.
  void hand_over() {
    server::Server* const leader = find_leader();
    if (leader == nullptr) return;
    const std::vector<NodeId> all = voters();
    const NodeId target = all[rng_.below(all.size())], rival = all[rng_.below(all.size())];
    leader->env().main_loop().post([leader, target] {
      const node::Worker::Inside inside(leader->main_worker());
      leader->main_worker().alone([&] {
        (void)leader->replication().failover().begin(
            {.target = replication::Address{ip_of(target), ServerNode::kPort}, .timeout = 1s});
      });
    });
    if (rng_.chance(0.5)) return;
    world_.after(draw_up_to(rng_, 50ms), [this, from = node_of(*leader), target, rival] {
      if (is_healed_) return;
      part(from, target);
      order(rival, std::nullopt);
    });
  }

  // Adds or removes a node, mostly at the leader, and often while that is cut off from some voters.
  void change_voters() {
    server::Server* const leader = find_leader();
    const NodeId any = world_.nodes()[rng_.below(world_.nodes().size())];
    const NodeId asked = leader != nullptr && rng_.chance(0.8) ? node_of(*leader) : any;
    if (find_group(asked) == nullptr) return;
    if (rng_.chance(0.1))
      for (const NodeId node : world_.nodes())
        if (rng_.chance(0.5)) part(asked, node);
    server::Server* const server = find_server(world_, asked);
    const std::string name = name_of(world_.nodes()[rng_.below(world_.nodes().size())]);
    server->env().main_loop().post([this, server, name] {
      const node::Worker::Inside inside(server->main_worker());
      node::QuorumGroup& group = server->replication().quorum();
      quorum_mode::Names wanted = group.core().voters();
      if (std::erase(wanted, name) == 0) wanted.push_back(name);
      if (group.is_voter() && wanted.size() >= kVotersMin && group.change_voters(wanted) &&
          group.leads())
        ++changes_;
    });
  }

  // Often while another voter is cut off, and followed by an election among the two.
  void back_up_or_restore() {
    const NodeId node = world_.nodes()[rng_.below(world_.nodes().size())];
    if (find_group(node) == nullptr) return;
    if (!backups_.has(node)) return backups_.take(node);
    server::Server* const leader = find_leader();
    const NodeId other = world_.nodes()[rng_.below(world_.nodes().size())];
    const NodeId led_by = leader != nullptr ? node_of(*leader) : other;
    part(led_by, other);
    world_.after(draw_up_to(rng_, 300ms), [this, node, other, led_by] {
      if (is_healed_ || !world_.is_up(node) || !are_complete(node)) return;
      part(led_by, node);
      backups_.restore(node);
      order(other, std::nullopt);
    });
  }

  server::Server* find_leader() {
    for (const NodeId node : world_.nodes()) {
      server::Server* const server = find_server(world_, node);
      if (server == nullptr || !server->replication().quorum().is_on()) continue;
      const node::QuorumGroup& group = server->replication().quorum();
      if (!group.leads() || !group.has_majority()) continue;
      epochs_ = std::max(epochs_, group.data_epoch());
      return server;
    }
    return nullptr;
  }

  // As Sentinels would: if no node leads, one is told to.
  void operate(double seconds) {
    if (find_leader() != nullptr) led_at_ = world_.now();
    const bool is_needed = world_.now() - led_at_ > 3s && rng_.chance(seconds);
    if (!is_needed && (is_healed_ || !rng_.chance(habits_.orders_per_s * seconds))) return;
    const NodeId node = world_.nodes()[rng_.below(world_.nodes().size())];
    const NodeId other = world_.nodes()[rng_.below(world_.nodes().size())];
    std::optional<replication::Address> primary;
    if (!is_needed && other != node && rng_.chance(0.3))
      primary = replication::Address{ip_of(other), ServerNode::kPort};
    if (!is_healed_ && !primary) interfere(node);
    order(node, primary);
  }

  // Makes it harder for the voters to agree that this one leads.
  void interfere(NodeId candidate) {
    const NodeId other = world_.nodes()[rng_.below(world_.nodes().size())];
    const Duration delay = draw_up_to(rng_, 30ms);
    server::Server* const leader = find_leader();
    switch (rng_.below(5)) {
      case 0:  // a rival
        return order(other, std::nullopt);
      case 1:  // the present leader does not hear of it, or of anything
        if (leader == nullptr) return;
        for (const NodeId node : world_.nodes())
          if (node == candidate || rng_.chance(0.5)) part(node_of(*leader), node);
        return;
      case 2:  // a voter dies while it gives its promise, and a rival wants the same one
        if (habits_.has_disks && other != candidate) break_promise(candidate, other, delay);
        return;
      case 3:  // the present leader stands still meanwhile
        if (leader != nullptr && node_of(*leader) != candidate)
          overtake(node_of(*leader), candidate);
        return;
      default:
        return;
    }
  }

  // When it goes on, it finds the requests that came meanwhile and, behind them, the order to
  // follow: all in one turn. After more than repl-ack-timeout it might refuse them.
  void overtake(NodeId leader, NodeId heir) {
    const Duration length = 400ms + draw_up_to(rng_, 400ms);
    world_.pause(leader, length);
    world_.after(length - 1ms, [this, leader, heir] {
      if (!is_healed_) order(leader, replication::Address{ip_of(heir), ServerNode::kPort});
    });
  }

  void break_promise(NodeId candidate, NodeId rival, Duration delay) {
    part(candidate, rival);
    for (const NodeId voter : world_.nodes()) {
      if (voter == candidate || voter == rival) continue;
      world_.after(delay, [this, voter] {
        if (!is_healed_ && world_.is_up(voter)) world_.crash(voter, CrashKind::power_cut);
      });
      world_.after(delay + 1ms, [this, voter] { world_.restart(voter); });
    }
    world_.after(delay + 2ms, [this, rival] {
      if (!is_healed_) order(rival, std::nullopt);
    });
  }

  void part(NodeId a, NodeId b) {
    if (a == b) return;
    world_.network().block(a, b);
    world_.network().block(b, a);
    world_.after(draw_up_to(rng_, 5s), [this, a, b] {
      world_.network().unblock(a, b);
      world_.network().unblock(b, a);
    });
  }

  void order(NodeId node, const std::optional<replication::Address>& primary) {
    server::Server* const server = find_server(world_, node);
    if (server == nullptr || !server->replication().quorum().is_on()) return;
    server->env().main_loop().post([server, primary] {
      const node::Worker::Inside inside(server->main_worker());
      server->replication().follow(primary, "the operator");
    });
  }

  bool are_complete(NodeId except) {
    const std::vector<NodeId> needed = voters();
    return !backups_.is_restoring() && std::ranges::all_of(world_.nodes(), [&](NodeId node) {
      const node::QuorumGroup* const group = find_group(node);
      const bool votes = std::ranges::find(needed, node) != needed.end();
      return node == except || (group != nullptr && (group->is_complete() || !votes));
    });
  }

  void lose_memory() {
    const NodeId node = world_.nodes()[rng_.below(world_.nodes().size())];
    if (!world_.is_up(node) || !are_complete(node)) return;
    world_.crash(node, rng_.chance(0.5) ? CrashKind::power_cut : CrashKind::kill);
    world_.after(Duration(rng_.between(0, 3'000'000)), [this, node] { world_.restart(node); });
  }

  bool is_in_step() {
    server::Server* const leader = find_leader();
    if (leader == nullptr || !are_complete(NodeId::none)) return false;
    const quorum_mode::Roster& roster = leader->replication().quorum().core().electorate().roster();
    return roster.is_bound && std::ranges::all_of(voters(), [&](NodeId node) {
             server::Server* const server = find_server(world_, node);
             return server != nullptr && find_group(node)->core().electorate().roster() == roster &&
                    !server->replication().failover().core().is_on() &&
                    server->log().next() == leader->log().next() &&
                    server->log_history().now().id == leader->log_history().now().id;
           });
  }

  void settle() {
    // The last orders are still being carried out, also by nodes that stand still.
    const Instant calm = world_.now() + world_.faults().pause_max + 1s;
    const Instant limit = world_.now() + kHealing;
    const auto are_waiting = [&] {
      return std::ranges::any_of(clients_, [](const auto& client) { return client->is_waiting(); });
    };
    while (failure().empty() && (world_.now() < calm || are_waiting() || !is_in_step())) {
      if (world_.now() > limit) return void(failure_ = "the voters are not in step again");
      tick(false);
    }
    if (!failure().empty()) return;
    server::Server* const leader = find_leader();
    if (leader == nullptr) return void(failure_ = "the leader is gone, with no reason");
    const std::uint64_t data = digest_of(leader->keyspace());
    for (const NodeId node : voters())
      if (digest_of(find_server(world_, node)->keyspace()) != data)
        failure_ = fmt::format("{} is in step and has other data", ip_of(node));
    read_all(*leader);
  }

  void read_all(server::Server& leader) {
    Client reader(world_, "reader");
    reader.connect({.host = ip_of(node_of(leader)), .port = ServerNode::kPort, .path = {}});
    if (!reader.wait_connected()) return void(failure_ = "the leader accepts no client");
    for (int key = 0; key < kKeys && failure().empty(); ++key) {
      const Instant began = world_.now();
      reader.send(resp::encode_command({"GET", fmt::format("k{}", key)}));
      auto line = reader.wait_line();
      if (line && line->starts_with('$') && *line != "$-1") line = reader.wait_line();
      if (!line || line->starts_with('-')) return void(failure_ = "the leader answers no read");
      registers_.on_read(key, *line == "$-1" ? 0 : std::stoi(*line), began, world_.now(), false);
    }
  }

  NodeId node_of(const server::Server& wanted) {
    for (const NodeId node : world_.nodes())
      if (find_server(world_, node) == &wanted) return node;
    return NodeId::none;
  }

  std::string describe() {
    std::string out =
        fmt::format("disks: {}, linearizable: {}\n", habits_.has_disks, habits_.is_linearizable);
    for (const NodeId node : world_.nodes())
      if (server::Server* const server = find_server(world_, node))
        out += fmt::format("{}: offset {}\n{}", ip_of(node), server->log().next().bytes(),
                           server->replication().quorum().info());
    return out;
  }

  Rng rng_;
  const Habits habits_;
  QuorumRegisters registers_;
  World world_;
  VoterBackups backups_{world_};
  std::vector<std::unique_ptr<RegisterClient>> clients_;
  Instant led_at_{};
  bool is_healed_ = false;
  std::uint64_t epochs_ = 0, changes_ = 0;
  std::string failure_;
};

}  // namespace

Result<QuorumReport> run_quorum_world(std::uint64_t seed, bool trace) {
  return Scenario(seed, trace).run();
}

}  // namespace banyan::sim
