#include "sim/worlds/active/expiry_world.h"

#include <fmt/format.h>

#include "node/active/active_site.h"
#include "node/replication/replication.h"
#include "resp/request_writer.h"
#include "sim/kernel/client.h"
#include "sim/worlds/active/active_checker.h"
#include "sim/worlds/active/expiry_ledger.h"
#include "sim/worlds/server_node.h"

namespace banyan::sim {
namespace {

constexpr Duration kLifetime = 2s, kShortLifetime = 300ms, kLongLifetime = 3600s;
constexpr Duration kClockOffsetMax = 50ms, kMargin = 4 * kClockOffsetMax;

class ExpiryScenario {
 public:
  ExpiryScenario(std::uint64_t seed, bool trace)
      : rng_(seed), world_(rng_.next(), {.faults = draw_calm(), .trace = trace}) {
    for (std::size_t at = 0; at < site_count_; ++at) {
      const std::string name = fmt::format("site{}", at);
      const NodeId node = world_.add_node(
          name, [this, at](Env& env) { return ServerNode::start(env, {}, settings_of(at)); });
      sites_.push_back({node, std::make_unique<Client>(world_, "client-" + name)});
    }
  }

  Result<std::size_t> run() {
    if (!settle()) return failure("the sites did not connect");
    share_keys();
    for (trouble_ends_ = world_.now() + 12s; world_.now() < trouble_ends_;) {
      step(Duration(rng_.between(10'000, 100'000)));
      write();
      if (world_.now() < trouble_ends_ && rng_.chance(0.05)) operate();
    }
    world_.heal();
    for (Kept& key : kept_) key.lifetime = kLongLifetime;
    step(2 * kLifetime);
    if (!settle()) return failure("the sites did not converge" + differences());
    const std::string dropped = files();
    for (const ExpiryLedger& ledger : ledgers_)
      if (const Result<> checked = ledger.check(*server_of(0), dropped); !checked)
        return failure(checked.error().text());
    return drops_;
  }

 private:
  using OnReply = std::function<void(bool has_changed)>;
  struct Site {
    NodeId node;
    std::unique_ptr<Client> client;
    std::deque<OnReply> awaited{};
    Instant alone_until{};  // until then it is cut off from all others
    std::vector<std::pair<ExpiryLedger*, Instant>> unseen{};  // each is deleted by that time
  };
  // A key that one site renews.
  struct Kept {
    ExpiryLedger& ledger;
    std::size_t site;
    Duration lifetime;
    Instant renews_at{}, lives_until{};
  };
  // A key that nobody renews, and that the sites create again when it has expired.
  struct Ended {
    ExpiryLedger& ledger;
    Instant ended_at;
  };

  Faults draw_calm() {
    Faults faults;
    faults.latency_mean = Duration(rng_.between(100, 20'000));
    faults.wall_offset_max = Duration(rng_.between(0, kClockOffsetMax.count()));
    return faults;
  }

  std::string settings_of(std::size_t at) {
    // A full site stays above its limit, so it deletes all expired data that it can.
    world_.env(sites_[at].node).set_memory_meter([this, at] {
      return is_full_[at] ? std::uint64_t{2} << 30 : 0;
    });
    std::string text = fmt::format(
        "save ''\nrepl-timeout 3\ndatabases 1\nappendonly yes\nappendfsync always\nmaxmemory 1gb\n"
        "active-catch-up-timeout 300\nactive-site site{}\nactive-peer",
        at);
    for (std::size_t other = 0; other < site_count_; ++other)
      text += fmt::format(" site{} {} {}", other, ip_of(sites_[other].node), ServerNode::kPort);
    return text + (overflows_ ? "\nactive-backlog-size 16kb\nactive-backlog-disk-size 0\n" : "\n");
  }

  server::Server* server_of(std::size_t site) { return find_server(world_, sites_[site].node); }

  // ---- Clients.

  // The script turns each reply into one line.
  void send(std::size_t at, const active::TestWords& words, OnReply on_reply = [](bool) {}) {
    Site& site = sites_[at];
    if (!site.client->is_connected()) return;
    std::vector<Bytes> call{"EVAL",
                            "local r = redis.call(ARGV[1], KEYS[1], unpack(ARGV, 2)) "
                            "if type(r) == 'table' then r = r[1] end "
                            "return (type(r) == 'number' and r <= 0) and 0 or 1",
                            "1", words[1], words[0]};
    call.insert(call.end(), words.begin() + 2, words.end());
    std::string command;
    resp::append_command(command, call);
    site.client->send(command);
    site.awaited.push_back(std::move(on_reply));
  }

  void step(Duration length) {
    for (const Instant end = world_.now() + length; world_.now() < end;) {
      renew();
      world_.run_for(std::min<Duration>(end - world_.now(), 100ms));
      for (Site& site : sites_) {
        for (; !site.awaited.empty(); site.awaited.pop_front()) {
          const std::optional<std::string> line = site.client->take_line();
          if (!line) break;
          site.awaited.front()(*line == ":1");
        }
        if (site.client->is_connected() || site.client->state() == Client::State::connecting)
          continue;
        site.awaited.clear();
        if (world_.is_up(site.node)) site.client->connect(site.node, ServerNode::kPort);
      }
    }
  }

  ExpiryLedger& new_ledger(Bytes name) {
    return ledgers_.emplace_back(fmt::format("{}{}", name, ledgers_.size()),
                                 static_cast<ExpiryLedger::Kind>(rng_.below(ExpiryLedger::kKinds)));
  }

  void add_required(std::size_t site, ExpiryLedger& ledger) {
    const auto [words, item] = ledger.add_item();
    send(site, words, [&ledger, added = item](bool is_done) {
      if (is_done) ledger.require(added);
    });
  }

  void add_forbidden(std::size_t site, ExpiryLedger& ledger, Duration lifetime) {
    const auto [words, item] = ledger.add_item();
    send(site, words);
    send(site, ledger.renew(lifetime), [&ledger, added = item](bool is_done) {
      if (is_done) ledger.forbid(added);
    });
  }

  // Some of the kept keys are renewed all the time, and the others once.
  void share_keys() {
    for (int left = 8; left > 0; --left) {
      const std::size_t site = rng_.below(site_count_);
      ExpiryLedger& ledger = new_ledger("kept");
      add_required(site, ledger);
      const bool is_once = rng_.chance(0.4);
      const Duration first = is_once ? 2s + draw_up_to(rng_, 6s) : kLifetime;
      send(site, ledger.renew(first));
      kept_.push_back({ledger, site, is_once ? kLongLifetime : kLifetime, world_.now() + first - 1s,
                       world_.now() + first});
    }
    for (int left = 4; left > 0; --left) {
      const Duration lifetime = 1s + draw_up_to(rng_, 6s);
      add_forbidden(rng_.below(site_count_), new_ledger("ended"), lifetime);
      ended_.push_back({ledgers_.back(), world_.now() + lifetime + 2 * kMargin});
    }
    step(800ms);
  }

  void renew() {
    const Instant now = world_.now();
    for (Kept& key : kept_) {
      if (now + kMargin > key.lives_until) key.ledger.give_up();
      if (now < key.renews_at || key.ledger.is_given_up()) continue;
      key.renews_at = now + 400ms;
      if (server::Server* const server = server_of(key.site))
        for (const unsigned item : key.ledger.items_in(*server)) key.ledger.require(item);
      send(key.site, key.ledger.renew(key.lifetime),
           [&key, until = now + key.lifetime](bool is_done) {
             if (!is_done) return;
             key.lives_until = until;
             if (until > key.renews_at + kLongLifetime / 2) key.renews_at = Instant::max();
           });
    }
  }

  void write() {
    const std::size_t site = rng_.below(site_count_);
    if (Kept& key = kept_[rng_.below(kept_.size())]; key.ledger.has_room()) {
      server::Server* const server = server_of(site);
      if (server != nullptr && !key.ledger.is_given_up() &&
          !key.ledger.items_in(*server).contains(0))
        ++drops_;
      // If the journals overflow, an item may expire before the renewing site has received it.
      overflows_ ? send(site, key.ledger.add_item().first) : add_required(site, key.ledger);
      send(site, key.ledger.renew(rng_.chance(0.5) ? kShortLifetime : kLifetime, "NX"));
    }
    if (Ended& key = ended_[rng_.below(ended_.size())];
        world_.now() > key.ended_at && key.ledger.has_room() && rng_.chance(0.3)) {
      add_required(site, key.ledger);
      if (rng_.chance(0.5)) send(site, key.ledger.renew(kLongLifetime));
    }
    if (world_.now() + 1s < sites_[site].alone_until && rng_.chance(0.2)) write_unseen(site);
    if (overflows_) send(site, {"SET", "filler", std::string(400, 'x')});
  }

  // One site writes a key that expires before any other has received it. Another site creates the
  // same key, sooner or later.
  void write_unseen(std::size_t site) {
    ExpiryLedger& ledger = new_ledger("unseen");
    add_forbidden(site, ledger, kShortLifetime);
    sites_[site].unseen.emplace_back(&ledger, world_.now() + 2s);
    const std::size_t other = (site + 1 + rng_.below(site_count_ - 1)) % site_count_;
    world_.after(draw_up_to(rng_, 900ms), [this, other, &ledger] {
      add_required(other, ledger);
      send(other, ledger.renew(kLongLifetime), [&ledger](bool is_done) {
        if (!is_done) ledger.give_up();
      });
    });
  }

  // ---- Troubles.

  void operate() {
    const std::size_t at = rng_.below(site_count_);
    Site& site = sites_[at];
    const std::uint64_t kind = rng_.below(10);
    if (kind < 5) return cut(at, rng_.chance(0.6) ? SIZE_MAX : rng_.below(site_count_));
    if (kind < 8) {
      is_full_[at] = true;
      return world_.after(draw_up_to(rng_, 600ms), [this, at] { is_full_[at] = false; });
    }
    if (!world_.is_up(site.node)) return;
    // Such a key now reaches the others before its expiry does, and a replay cannot separate it
    // from the data that they have under the same name.
    for (const auto& [ledger, deleted_at] : site.unseen)
      if (overflows_ && world_.now() < deleted_at) ledger->allow_all();
    world_.crash(site.node, rng_.chance(0.3) ? CrashKind::power_cut : CrashKind::kill);
    site.client->close();
    world_.after(draw_up_to(rng_, rng_.chance(0.5) ? 500ms : 4s),
                 [this, node = site.node] { world_.restart(node); });
  }

  // Cuts a site off from another one, or from all. Cuts do not overlap.
  void cut(std::size_t site, std::size_t only) {
    if (world_.now() < cut_until_) return;
    const Duration length = std::min(1s + draw_up_to(rng_, 6s), trouble_ends_ - world_.now());
    cut_until_ = world_.now() + length;
    if (only == SIZE_MAX) sites_[site].alone_until = cut_until_;
    for (std::size_t other = 0; other < site_count_; ++other) {
      if (other == site || (only != SIZE_MAX && other != only)) continue;
      const NodeId one = sites_[site].node, two = sites_[other].node;
      for (const auto& way : {std::pair(one, two), std::pair(two, one)}) {
        world_.network().block(way.first, way.second);
        world_.after(length, [this, way] { world_.network().unblock(way.first, way.second); });
      }
    }
  }

  // ---- Checks.

  // The files of the last resort excuse nothing unless journals may overflow.
  std::string files() {
    std::string text;
    for (std::size_t site = 0; overflows_ && site < site_count_; ++site)
      for (const std::string& name : server_of(site)->replication().dropped_writes().files())
        text += world_.disk(sites_[site].node).content("/data/" + name).value_or("");
    return text;
  }

  bool are_equal() {
    std::set<SiteContent> contents;
    for (std::size_t site = 0; site < site_count_; ++site) {
      server::Server* const server = server_of(site);
      if (server == nullptr || !server->active_site().is_in_step() ||
          server->policy().site_wait != dispatch::SiteWait())
        return false;
      SiteContent content;
      add_content(*server, content);
      contents.insert(std::move(content));
    }
    return contents.size() == 1;
  }

  std::string differences() {
    std::map<std::string, std::size_t> counts;
    for (std::size_t site = 0; site < site_count_; ++site) {
      SiteContent content;
      if (server::Server* const server = server_of(site)) add_content(*server, content);
      for (const auto& [key, value] : content) ++counts[fmt::format("{}: {}", key, value)];
    }
    std::string text;
    for (const auto& [line, count] : counts)
      if (count < site_count_) text += fmt::format("\n{} of them have {}", count, line);
    return text;
  }

  bool settle() {
    int in_a_row = 0;
    for (const Instant end = world_.now() + 150s; world_.now() < end && in_a_row < 4;) {
      step(500ms);
      in_a_row = are_equal() ? in_a_row + 1 : 0;
    }
    return in_a_row == 4;
  }

  std::unexpected<Error> failure(Bytes what) {
    return fail(fmt::format("{}\n{} sites, overflows: {}\n{}", what, site_count_, overflows_,
                            world_.logs()));
  }

  Rng rng_;
  const std::size_t site_count_ = 2 + rng_.below(3);
  const bool overflows_ = rng_.chance(0.25);
  std::array<bool, 4> is_full_{};
  World world_;
  std::vector<Site> sites_;
  std::deque<ExpiryLedger> ledgers_;
  std::deque<Kept> kept_;
  std::vector<Ended> ended_;
  Instant cut_until_{}, trouble_ends_{};
  std::size_t drops_ = 0;
};

}  // namespace

Result<std::size_t> run_expiry_world(std::uint64_t seed, bool trace) {
  return ExpiryScenario(seed, trace).run();
}

}  // namespace banyan::sim
