#include "sim/worlds/active/one_writer_world.h"

#include <fmt/format.h>

#include "node/active/active_site.h"
#include "node/replication/replication.h"
#include "sim/worlds/active/active_checker.h"
#include "sim/worlds/active/one_writer.h"
#include "sim/worlds/server_node.h"

namespace banyan::sim {
namespace {

class OneWriterScenario {
 public:
  OneWriterScenario(std::uint64_t seed, bool trace)
      : rng_(seed), world_(rng_.next(), {.faults = draw_latency(), .trace = trace}) {
    const std::size_t sure_writer = rng_.below(site_count_);
    for (std::size_t at = 0; at < site_count_; ++at) {
      const Duration skew = draw_up_to(rng_, skew_max_);
      Site& site = sites_.emplace_back(add_node(at, "site", skew));
      site.overflows = overflows_ && rng_.chance(0.7);
      if (at == 0 && rng_.chance(0.5)) replica_ = add_node(at, "replica", skew);
      if (at != sure_writer && rng_.chance(0.5)) continue;
      site.writer = std::make_unique<OneWriter>(world_, fmt::format("{{{}}}", at), rng_.next(),
                                                has_large_values_);
    }
  }

  Result<std::uint64_t> run() {
    if (!settle()) return failure("the sites did not connect");
    for (int round = 0; round < 3; ++round) {
      has_lost_ = has_returned_ = false;
      for (const Instant end = world_.now() + 9s; world_.now() < end;) step();
      world_.run_for(kTroubleMax + OneWriter::kLifetimeMax + skew_max_);
      if (!settle()) return failure("the sites did not come to rest");
      for (const Site& site : sites_)
        if (const Result<> checked = site.writer ? site.writer->check(nodes()) : Result<>();
            !checked)
          return failure(checked.error().text());
    }
    std::uint64_t compared = 0;
    for (const Site& site : sites_) compared += site.writer ? site.writer->compared_keys() : 0;
    return compared;
  }

 private:
  static constexpr Duration kTroubleMax = 6s;
  struct Site {
    NodeId primary;
    bool overflows = false;
    std::unique_ptr<OneWriter> writer{};  // an idle site has none
  };

  Faults draw_latency() {
    Faults faults;
    faults.latency_mean = 100us + draw_up_to(rng_, OneWriter::kLatencyMeanMax - 100us);
    return faults;
  }

  NodeId add_node(std::size_t site, Bytes role, Duration skew) {
    const NodeId node =
        world_.add_node(fmt::format("{}{}", role, site), [this, at = members_.size()](Env& env) {
          return ServerNode::start(env, {}, settings_of(at));
        });
    world_.jump_wall(node, skew);
    members_.emplace_back(site, node);
    return node;
  }

  std::string settings_of(std::size_t at) const {
    const auto [site, node] = members_[at];
    std::string text = fmt::format(
        "save ''\nrepl-timeout 3\nrepl-ping-replica-period 1\nrepl-diskless-sync-delay 0\n"
        "databases 1\nappendonly yes\nappendfsync always\nauto-aof-rewrite-min-size 100kb\n"
        "enable-debug-command yes\nactive-catch-up-timeout 300\nactive-site site{}\n",
        site);
    for (const auto& [its_site, other] : members_)
      text += fmt::format("active-peer site{} {} {}\n", its_site, ip_of(other), ServerNode::kPort);
    if (sites_[site].overflows) text += "active-backlog-size 16kb\nactive-backlog-disk-size 0\n";
    if (node == replica_)
      text += fmt::format("replicaof {} {}\n", ip_of(sites_[site].primary), ServerNode::kPort);
    return text;
  }

  std::vector<NodeId> nodes() const {
    std::vector<NodeId> all;
    for (const Site& site : sites_) all.push_back(site.primary);
    if (replica_) all.push_back(*replica_);
    return all;
  }

  void step() {
    world_.run_for(Duration(rng_.between(10'000, 50'000)));
    for (const Site& site : sites_) {
      if (!site.writer) continue;
      site.writer->step(site.primary);
      for (const Site& other : sites_)
        if (server::Server* const server = find_server(world_, other.primary);
            server != nullptr && &other != &site)
          site.writer->note_held(*server);
    }
    if (rng_.chance(0.02)) operate();
  }

  // ---- Troubles.

  void note(Bytes event, std::size_t site) {
    for (const Site& each : sites_)
      if (each.writer)
        each.writer->note(fmt::format("site{} {} at {}", site, event,
                                      world_.clock(each.primary).unix_ms(world_.now())));
  }

  // Only one site loses data in a round, or nobody might have the writes of the others. A site
  // that has just returned may have a renewal, but no longer the expired value, if that was large
  // or has left its journal. The writer's site then has the only copy.
  void operate() {
    const std::size_t at = rng_.below(site_count_);
    const std::uint64_t kind = rng_.below(10);
    if (kind < 5) return cut(at, rng_.chance(0.6) ? SIZE_MAX : rng_.below(site_count_));
    Site& site = sites_[at];
    if (!world_.is_up(site.primary)) return;
    const bool has_only_copy = site.writer && has_returned_ && (overflows_ || has_large_values_);
    const bool loses = kind >= 8 && !has_lost_ && !has_only_copy;
    server::Server* const successor =
        loses && at == 0 && replica_ ? find_server(world_, *replica_) : nullptr;
    if (loses && at == 0 && replica_ && (successor == nullptr || successor->policy().loading))
      return;
    has_lost_ |= loses;
    note(!loses ? "crashes" : successor != nullptr ? "fails over" : "loses its disk", at);
    if (site.writer) loses ? site.writer->on_loss(successor) : site.writer->on_crash();
    world_.crash(site.primary, rng_.chance(0.3) ? CrashKind::power_cut : CrashKind::kill);
    world_.after(10ms + draw_up_to(rng_, rng_.chance(0.5) ? 500ms : 4s),
                 [this, node = site.primary, wipes = loses && successor == nullptr] {
                   if (wipes) world_.disk(node).wipe();
                   world_.restart(node);
                   has_returned_ = true;
                 });
    if (successor == nullptr) return;
    std::swap(site.primary, *replica_);
    world_.env(site.primary).main_loop().post([successor] {
      const node::Worker::Inside inside(successor->main_worker());
      successor->replication().follow(std::nullopt, "");
    });
  }

  // Cuts a site off from another one, or from all. Cuts do not overlap.
  void cut(std::size_t site, std::size_t only) {
    if (world_.now() < cut_until_ || only == site) return;
    const Duration length = 1s + draw_up_to(rng_, kTroubleMax - 1s);
    cut_until_ = world_.now() + length;
    note(only == SIZE_MAX ? "is cut off" : fmt::format("is cut off from site{}", only), site);
    for (const auto& [its_site, one] : members_)
      for (const auto& [other, two] : members_) {
        if (its_site != site || other == site || (only != SIZE_MAX && other != only)) continue;
        for (const auto& way : {std::pair(one, two), std::pair(two, one)}) {
          world_.network().block(way.first, way.second);
          world_.after(length, [this, way] { world_.network().unblock(way.first, way.second); });
        }
      }
    world_.after(length, [this, site] {
      has_returned_ = true;
      note("is linked again", site);
    });
  }

  // ---- Checks.

  bool is_at_rest() {
    for (const Site& site : sites_)
      if (server::Server* const server = find_server(world_, site.primary);
          server == nullptr || !server->active_site().is_in_step() ||
          server->policy().site_wait != dispatch::SiteWait())
        return false;
    server::Server* const replica = replica_ ? find_server(world_, *replica_) : nullptr;
    if (replica == nullptr) return !replica_;
    SiteContent its, primarys;
    add_content(*replica, its);
    add_content(*find_server(world_, sites_[0].primary), primarys);
    return its == primarys && !replica->policy().loading;
  }

  bool settle() {
    int in_a_row = 0;
    for (const Instant end = world_.now() + 150s; world_.now() < end && in_a_row < 4;) {
      world_.run_for(500ms);
      in_a_row = is_at_rest() ? in_a_row + 1 : 0;
    }
    return in_a_row == 4;
  }

  std::unexpected<Error> failure(Bytes what) {
    return fail(fmt::format("{}\n{} sites, overflows: {}, large values: {}, clocks: {} ms\n{}",
                            what, site_count_, overflows_, has_large_values_, skew_max_ / 1ms,
                            world_.logs()));
  }

  Rng rng_;
  const std::size_t site_count_ = 2 + rng_.below(3);
  const bool overflows_ = rng_.chance(0.3), has_large_values_ = rng_.chance(0.1);
  const Duration skew_max_ = rng_.chance(0.6) ? 50ms : 3s;
  World world_;
  std::vector<std::pair<std::size_t, NodeId>> members_;  // each node with its site
  std::vector<Site> sites_;
  std::optional<NodeId> replica_;  // of the first site
  Instant cut_until_{};
  bool has_lost_ = false, has_returned_ = false;  // in this round
};

}  // namespace

Result<std::uint64_t> run_one_writer_world(std::uint64_t seed, bool trace) {
  return OneWriterScenario(seed, trace).run();
}

}  // namespace banyan::sim
