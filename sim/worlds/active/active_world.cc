#include "sim/worlds/active/active_world.h"

#include <fmt/format.h>

#include "node/active/active_site.h"
#include "node/cluster/cluster_driver.h"
#include "node/replication/replication.h"
#include "protocols/active/writes_for_test.h"
#include "resp/request_writer.h"
#include "sim/kernel/client.h"
#include "sim/worlds/active/active_checker.h"
#include "sim/worlds/server_node.h"

namespace banyan::sim {
namespace {

constexpr Duration kSiteTrouble = 8s, kSiteHealing = 150s;
constexpr const char* kSiteNames[] = {"ams", "fra", "rom"};

class SitesScenario {
 public:
  SitesScenario(std::uint64_t seed, bool trace)
      : families_(active::families_for(seed)),
        rng_(seed),
        world_(rng_.next(), {.faults = faults_.healed(), .trace = trace}) {
    for (std::size_t site = 0; site < site_count_; ++site) {
      const std::size_t size = shape_ == Shape::single   ? 1
                               : shape_ == Shape::groups ? (site == 0 ? 2 : 1)
                                                         : 2 + site % 2;
      primaries_.push_back(members_.size());
      for (std::size_t i = 0; i < size; ++i) add_member(site, i);
    }
    for (const char* const tag : {"{a}", "{b}", "{c}"}) checkers_.emplace_back(tag);
  }

  Result<ActiveReport> run() {
    if (shape_ == Shape::clusters) make_clusters();
    if (!settle(30s)) return failure("the sites did not connect");
    world_.begin_trouble(faults_);
    for (const Instant end = world_.now() + kSiteTrouble; world_.now() < end;) {
      step(Duration(rng_.between(500, 8'000)));
      write();
      operate();
      if (const Result<> checked = check(false); !checked) return failure(checked.error().text());
    }
    world_.heal();
    step(2s);
    // Some connections lead to machines that have lost power.
    for (Member& member : members_) member.client->close();
    if (!settle(kSiteHealing)) return failure("the sites did not converge");
    if (const Result<> checked = check(true); !checked) return failure(checked.error().text());
    report_.event_hash = world_.event_hash();
    for (const Member& member : members_)
      report_.conflicts += server_of(member)->active_site().data().conflicts().size();
    return report_;
  }

 private:
  enum class Shape : std::uint8_t { single, groups, clusters };
  struct Member {
    std::size_t site;
    NodeId node;
    std::unique_ptr<Client> client;
    std::deque<std::function<void()>> awaited{};
  };

  // ---- The sites.

  void add_member(std::size_t site, std::size_t number) {
    const std::string name = fmt::format("{}{}", kSiteNames[site], number);
    const NodeId node = world_.add_node(name, [this, at = members_.size()](Env& env) {
      return ServerNode::start(env, {}, settings_of(at));
    });
    members_.push_back({site, node, std::make_unique<Client>(world_, "client-" + name)});
  }

  std::string settings_of(std::size_t at) const {
    const std::size_t site = members_[at].site;
    std::string text = fmt::format(
        "repl-diskless-sync-delay 0\nsave ''\nrepl-timeout 3\ndatabases 1\nactive-site "
        "{}\nactive-peer",
        kSiteNames[site]);
    for (const Member& other : members_) {
      const bool is_linked = !is_chain_ || site == 1 || other.site == 1;
      text += fmt::format(" {} {} {}", kSiteNames[other.site], ip_of(other.node),
                          is_linked ? ServerNode::kPort : 0);
    }
    text += has_small_backlog_ ? "\nactive-backlog-size 64kb\n" : "\n";
    text += "active-catch-up-timeout 500\n";
    if (has_copies_) text += "active-backlog-disk-size 0\n";
    if (!loses(site))
      text += "appendonly yes\nappendfsync always\nauto-aof-rewrite-min-size 200kb\n";
    if (shape_ == Shape::clusters)
      text +=
          "cluster-enabled yes\ncluster-node-timeout 3000\ncluster-allow-replica-migration no\n";
    if (shape_ == Shape::groups && primaries_[site] != at)
      text += fmt::format("replicaof {} {}\n", ip_of(members_[primaries_[site]].node),
                          ServerNode::kPort);
    return text;
  }

  // The first site may lose writes, either in a failover or because it has no disk.
  bool loses(std::size_t site) const {
    return site == 0 && (shape_ == Shape::groups || (shape_ == Shape::single && lacks_disk_));
  }
  server::Server* server_of(const Member& member) { return find_server(world_, member.node); }

  void make_clusters() {
    step(200ms);
    step(1s);
    for (std::size_t site = 0; site < site_count_; ++site) {
      const std::size_t size = 2 + site % 2;
      for (std::size_t i = 0; i < size; ++i) {
        Member& member = members_[primaries_[site] + i];
        say(member, {"CLUSTER", "SET-CONFIG-EPOCH", std::to_string(i + 1)});
        say(member, {"CLUSTER", "ADDSLOTSRANGE", std::to_string(i * kClusterSlots / size),
                     std::to_string((i + 1) * kClusterSlots / size - 1)});
        if (i > 0) say(member, {"CLUSTER", "MEET", ip_of(members_[primaries_[site]].node), "6379"});
      }
    }
    step(3s);
  }

  Faults draw_site_faults() {
    Faults faults = draw_faults(rng_);
    faults.latency_mean = std::min<Duration>(faults.latency_mean, 50ms);
    faults.socket_buffer_bytes = std::max<std::size_t>(faults.socket_buffer_bytes, 16 * 1024);
    faults.write_error = faults.sync_error = 0;
    faults.partitions_per_s *= 3;
    if (shape_ == Shape::groups) faults.crashes_per_s = 0;  // nodes crash only in fail_over()
    return faults;
  }

  // ---- Clients and operators.

  void send(Member& member, const active::TestWords& words) {
    std::string command;
    resp::append_command(command, std::vector<Bytes>(words.begin(), words.end()));
    member.client->send(command);
  }
  void say(Member& member, const active::TestWords& words) {
    send(member, {"CLIENT", "REPLY", "SKIP"});
    send(member, words);
  }

  void step(Duration length) {
    world_.run_for(length);
    for (Member& member : members_) {
      while (const std::optional<std::string> line = member.client->take_line()) {
        if (member.awaited.empty()) continue;
        if (!line->starts_with('-') && !loses(member.site)) member.awaited.front()();
        member.awaited.pop_front();
        ++report_.written;
      }
      if (member.client->is_connected() || member.client->state() == Client::State::connecting)
        continue;
      member.awaited.clear();
      member.client->connect(member.node, ServerNode::kPort);
    }
  }

  // Returns the primary that serves the keys of a checker in a site.
  Member* owner(std::size_t site, const ActiveChecker& checker) {
    const auto slot = static_cast<cluster::Slot>(store::slot_of(checker.tag()));
    for (Member& member : members_) {
      server::Server* const server = member.site == site ? server_of(member) : nullptr;
      if (server == nullptr || !server->active_site().leads()) continue;
      const node::ClusterDriver* const driver = server->cluster_driver();
      if (driver == nullptr || driver->core().serves(slot, driver->now().instant)) return &member;
    }
    return nullptr;
  }

  void write() {
    for (std::size_t site = 0; site < site_count_; ++site) {
      ActiveChecker& checker = checkers_[rng_.below(checkers_.size())];
      Member* const member = owner(site, checker);
      if (member == nullptr || !member->client->is_connected() || rng_.chance(0.4)) continue;
      if (has_flushes_ && rng_.chance(0.004)) {
        say(*member, {"FLUSHDB"});
      } else if (rng_.chance(0.7)) {
        const auto family = static_cast<unsigned>(rng_.below(families_));
        say(*member, active::draw_write(rng_, family, checker.tag(), families_));
      } else {
        ActiveChecker::Write known = checker.draw(rng_, *server_of(*member));
        // The site may have seen increments that it later loses.
        if (known.words[0] == "SET" && loses(site)) continue;
        send(*member, known.words);
        member->awaited.push_back(std::move(known.on_acknowledged));
      }
    }
  }

  void operate() {
    if (shape_ == Shape::groups && rng_.chance(0.002)) fail_over();
    if (shape_ == Shape::clusters && rng_.chance(0.006)) move_slots();
  }

  void fail_over() {
    Member &primary = members_[primaries_[0]], &replica = members_[1 - primaries_[0]];
    server::Server* const next = server_of(replica);
    if (next == nullptr || !world_.is_up(primary.node)) return;
    primaries_[0] = 1 - primaries_[0];
    world_.crash(primary.node);
    world_.env(replica.node).main_loop().post([next] {
      const node::Worker::Inside inside(next->main_worker());
      next->replication().follow(std::nullopt, "");
    });
    world_.after(Duration(rng_.between(100'000, 900'000)),
                 [this, node = primary.node] { world_.restart(node); });
  }

  void move_slots() {
    const std::size_t site = rng_.below(site_count_);
    const ActiveChecker& checker = checkers_[rng_.below(checkers_.size())];
    Member* const source = owner(site, checker);
    server::Server* const target = server_of(members_[primaries_[site] + rng_.below(2 + site % 2)]);
    if (source == nullptr || target == nullptr) return;
    const std::uint32_t slot = store::slot_of(checker.tag());
    say(*source,
        {"CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", std::to_string(slot),
         std::to_string(slot + rng_.below(2)), "NODE", target->cluster_driver()->state().id.str()});
  }

  // ---- Checks.

  std::string dropped() {
    std::string text;
    for (const Member& member : members_)
      for (const std::string& name : server_of(member)->replication().dropped_writes().files())
        if (name.contains("-site-"))
          text += world_.disk(member.node).content("/data/" + name).value_or("");
    return text;
  }

  Result<> check(bool is_end) {
    if (has_flushes_) return {};
    for (ActiveChecker& checker : checkers_)
      for (std::size_t site = 0; site < site_count_; ++site) {
        Member* const member = owner(site, checker);
        if (member == nullptr) continue;
        if (is_end) TRY_DO(checker.check_end(*server_of(*member), has_copies_ ? dropped() : ""));
        if (!has_copies_ && !loses(0)) TRY_DO(checker.check_now(*server_of(*member)));
        if (!has_copies_ && site > 0) checker.note_sum(*server_of(*member));
      }
    return {};
  }

  bool are_equal() {
    std::vector<std::map<std::string, std::string>> contents(site_count_);
    for (const Member& member : members_) {
      server::Server* const server = server_of(member);
      if (server == nullptr || !member.awaited.empty() || member.client->unsent() > 0) return false;
      const bool is_replica = server->policy().is_replica;
      if (is_replica ? !server->active_site().data().site().is_at_rest()
                     : !server->active_site().is_in_step())
        return false;
    }
    for (const Member& member : members_) {
      server::Server& server = *server_of(member);
      add_content(server,
                  server.policy().is_replica ? contents.emplace_back() : contents[member.site]);
    }
    return std::ranges::count(contents, contents[0]) == std::ssize(contents);
  }

  bool settle(Duration limit) {
    int in_a_row = 0;
    for (const Instant end = world_.now() + limit; world_.now() < end && in_a_row < 3;) {
      step(500ms);
      in_a_row = are_equal() ? in_a_row + 1 : 0;
    }
    return in_a_row == 3;
  }

  std::unexpected<Error> failure(Bytes what) {
    std::string out = fmt::format(
        "{}\nshape {}, {} sites, copies: {}, lacks a disk: {}, flushes: {}, chain: {}\n", what,
        static_cast<int>(shape_), site_count_, has_copies_, loses(0), has_flushes_, is_chain_);
    for (const Member& member : members_) {
      server::Server* const server = server_of(member);
      if (server == nullptr) continue;
      out += server->active_site().info();
      std::map<std::string, std::string> content;
      add_content(*server, content);
      for (const auto& [key, value] : content) out += fmt::format("  {}: {}\n", key, value);
    }
    return fail(out + world_.logs());
  }

  unsigned families_;
  Rng rng_;
  const Shape shape_ = static_cast<Shape>(rng_.below(3));
  const std::size_t site_count_ = rng_.chance(shape_ == Shape::clusters ? 0.8 : 0.5) ? 2 : 3;
  const bool has_copies_ = rng_.chance(0.3), lacks_disk_ = rng_.chance(0.3);
  const bool has_flushes_ = rng_.chance(0.2);
  // The first and the last site have no direct link.
  const bool is_chain_ = site_count_ == 3 && rng_.chance(0.3);
  const Faults faults_ = draw_site_faults();
  // If the run has no full copies, a small backlog makes the journal continue on disk.
  const bool has_small_backlog_ = has_copies_ || Rng(rng_).chance(0.6);
  World world_;
  std::vector<Member> members_;
  std::vector<std::size_t> primaries_;  // by site; for a cluster, its first member
  std::deque<ActiveChecker> checkers_;
  ActiveReport report_;
};

}  // namespace

Result<ActiveReport> run_active_world(std::uint64_t seed, bool trace) {
  return SitesScenario(seed, trace).run();
}

}  // namespace banyan::sim
