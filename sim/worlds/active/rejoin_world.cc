#include "sim/worlds/active/rejoin_world.h"

#include <fmt/format.h>

#include "data/persist/rdb_encoder.h"
#include "node/active/active_site.h"
#include "node/replication/replication.h"
#include "protocols/active/writes_for_test.h"
#include "resp/request_writer.h"
#include "sim/kernel/client.h"
#include "sim/worlds/active/active_checker.h"
#include "sim/worlds/active/rejoin_ledger.h"
#include "sim/worlds/server_node.h"

namespace banyan::sim {
namespace {

class RejoinScenario {
 public:
  RejoinScenario(std::uint64_t seed, bool trace, bool forgets)
      : forgets_(forgets),
        families_(active::families_for(seed)),
        rng_(seed),
        world_(rng_.next(), {.faults = draw_calm(), .trace = trace}) {
    // The last member is a replica in the first site.
    for (std::size_t at = 0; at <= site_count_; ++at) {
      const std::string name =
          fmt::format("site{}{}", at % site_count_, at == site_count_ ? "b" : "");
      const NodeId node = world_.add_node(
          name, [this, at](Env& env) { return ServerNode::start(env, {}, settings_of(at)); });
      members_.push_back({at % site_count_, node, rng_.chance(0.5),
                          std::make_unique<Client>(world_, "client-" + name)});
    }
  }

  Result<std::size_t> run() {
    for (const Instant end = world_.now() + 12s; world_.now() < end;) {
      step(Duration(rng_.between(2'000, 40'000)));
      write();
      if (rng_.chance(0.03)) operate();
      if (forgets_ && rng_.chance(0.05)) forget_or_back_up();
    }
    joined_ = site_count_;
    world_.heal();
    if (!settle()) return failure("the sites did not converge");
    if (primaries()[0]->active_site().data().find(0, kDeletedKey) != nullptr)
      return failure("a backup has brought back a deleted key");
    const std::string dropped = collect_files();
    std::size_t owed = 0;
    for (const RejoinLedger& ledger : ledgers_) {
      if (const Result<> checked = ledger.check(*primaries()[0], dropped, forgets_); !checked)
        return failure(checked.error().text());
      owed += ledger.owed();
    }
    return owed;
  }

 private:
  static constexpr Bytes kDeletedKey = "deleted";
  static constexpr std::size_t kKeeper = 1;  // in "last_resort", this member never fails

  struct Member {
    std::size_t site;
    NodeId node;
    bool has_aof;
    std::unique_ptr<Client> client;
    std::size_t told = 0;  // the number of sites that its client has named to it
  };

  Faults draw_calm() {
    Faults faults;
    faults.latency_mean = Duration(rng_.between(100, 20'000));
    faults.wall_offset_max = Duration(rng_.between(0, 300'000));
    return faults;
  }

  // A site that has not joined yet names all sites, but the others do not name it.
  std::string peers_of(const Member& member) const {
    std::string text;
    for (const Member& other : members_)
      if (other.site < joined_ || member.site >= joined_)
        text += fmt::format("{}site{} {} {}", text.empty() ? "" : " ", other.site,
                            ip_of(other.node), ServerNode::kPort);
    return text;
  }

  std::string settings_of(std::size_t at) const {
    const Member& member = members_[at];
    std::string text = fmt::format(
        "repl-diskless-sync-delay 0\nsave ''\nrepl-timeout 3\nrepl-ping-replica-period "
        "1\ndatabases 1\nactive-site site{}\n"
        "active-peer {}\nactive-catch-up-timeout {}\nappendonly {}\n",
        member.site, peers_of(member), wait_ms_, member.has_aof ? "yes" : "no");
    if (overflows_) text += "active-backlog-size 16kb\nactive-backlog-disk-size 0\n";
    if (!leads(at))
      text +=
          fmt::format("replicaof {} {}\n", ip_of(members_[first_primary_].node), ServerNode::kPort);
    return text;
  }

  bool leads(std::size_t at) const { return members_[at].site != 0 || at == first_primary_; }
  server::Server* server_of(const Member& member) { return find_server(world_, member.node); }
  std::vector<server::Server*> primaries(std::size_t but = SIZE_MAX) {
    std::vector<server::Server*> all;
    for (std::size_t at = 0; at < members_.size(); ++at)
      if (server::Server* const server = server_of(members_[at]);
          server != nullptr && leads(at) && at != but && server->active_site().leads())
        all.push_back(server);
    return all;
  }

  // ---- Clients and operators.

  static void say(Member& member, const active::TestWords& words) {
    std::string command;
    resp::append_command(command, std::vector<Bytes>(words.begin(), words.end()));
    if (member.client->is_connected()) member.client->send(command);
  }

  void step(Duration length) {
    world_.run_for(length);
    for (Member& member : members_) {
      while (member.client->take_line()) {
      }
      if (member.client->is_connected() && std::exchange(member.told, joined_) != joined_)
        say(member, {"CONFIG", "SET", "active-peer", peers_of(member)});
      if (!member.client->is_connected() && member.client->state() != Client::State::connecting &&
          world_.is_up(member.node))
        member.client->connect(member.node, ServerNode::kPort);
    }
  }

  void write() {
    const std::size_t site = rng_.below(site_count_);
    Member& member = members_[site == 0 ? first_primary_ : site];
    RejoinLedger& ledger = ledgers_[rng_.below(ledgers_.size())];
    say(member, ledger.draw(rng_));
    say(member,
        active::draw_write(rng_, static_cast<unsigned>(rng_.below(families_)), "{c}", families_));
    if (rng_.chance(0.3))
      for (server::Server* const server : primaries()) ledger.observe(*server);
  }

  void operate() {
    const std::size_t at = rng_.below(members_.size());
    const std::uint64_t kind = rng_.below(10);
    if (kind < 3)
      return cut(members_[at].site, rng_.chance(0.5) ? SIZE_MAX : rng_.below(site_count_));
    if (kind < 6) return say(members_[at], {"SAVE"});
    if (kind == 6) return void(joined_ = site_count_);
    if (world_.is_up(members_[at].node) && !(forgets_ && at == kKeeper)) restart(at);
  }

  // A primary refuses to forget a site that is connected.
  void forget_or_back_up() {
    if (rng_.chance(0.5)) {
      for (Member& member : members_)
        for (std::size_t site = 0; site < site_count_; ++site)
          if (rng_.chance(0.5)) say(member, {"ACTIVE", "FORGET", fmt::format("site{}", site)});
      return;
    }
    // Until all sites have once been in step, a backup cannot be told from the first data.
    for (const Member& member : members_)
      if (server::Server* const each = server_of(member);
          each == nullptr || !active::is_confirmed(each->active_site().data().site()))
        return;
    server::Server* const server = server_of(members_[kKeeper]);
    std::string pending;
    persist::RdbEncoder encoder(pending, {.compression = persist::Compression::off});
    encoder.begin({});
    encoder.select_db(0);
    server->keyspace().for_each(0, [&](const store::Entry& entry) {
      encoder.key(
          persist::rdb_type(entry), entry.key(),
          {.expires_at = entry.has_expiry() ? std::optional(entry.expiry()) : std::nullopt});
      encoder.value(entry);
    });
    encoder.key(persist::RdbType::string, kDeletedKey, {});
    encoder.encode_string("old");
    encoder.end();
    encoder.take(backup_);
  }

  // Cuts a site off from another one, or from all.
  void cut(std::size_t site, std::size_t other) {
    const Duration length(rng_.between(200'000, 8'000'000));
    for (const Member& one : members_)
      for (const Member& two : members_) {
        if (one.site != site || two.site == site || (other != SIZE_MAX && two.site != other))
          continue;
        for (const auto& way : {std::pair(one.node, two.node), std::pair(two.node, one.node)}) {
          world_.network().block(way.first, way.second);
          world_.after(length, [this, way] { world_.network().unblock(way.first, way.second); });
        }
      }
  }

  // The primary of the first site is replaced by its replica, whatever that has.
  void restart(std::size_t at) {
    Member& member = members_[at];
    Member& replica = members_[site_count_ - first_primary_];
    server::Server* const next = server_of(replica);
    if (at == first_primary_ && (next == nullptr || next->policy().loading)) return;
    const std::string dropped = collect_files();
    if (leads(at))
      for (RejoinLedger& ledger : ledgers_)
        ledger.before_failure(*server_of(member), primaries(at), dropped);
    world_.crash(member.node, rng_.chance(0.3) ? CrashKind::power_cut : CrashKind::kill);
    member.client->close();
    if (rng_.chance(0.3)) world_.disk(member.node).wipe();
    if (!backup_.empty() && rng_.chance(0.6)) {
      world_.disk(member.node).wipe();
      world_.disk(member.node).put("/data/dump.rdb", backup_);
    }
    world_.after(Duration(rng_.between(10'000, 1'500'000)),
                 [this, node = member.node] { world_.restart(node); });
    if (at != first_primary_) return;
    first_primary_ = site_count_ - first_primary_;
    world_.env(replica.node).main_loop().post([next] {
      const node::Worker::Inside inside(next->main_worker());
      next->replication().follow(std::nullopt, "");
    });
  }

  // ---- Checks.

  // Returns all files that nodes have reported. They excuse nothing unless the last resort applies.
  std::string collect_files() {
    for (const Member& member : members_)
      if (server::Server* const server = server_of(member))
        for (const std::string& name : server->replication().dropped_writes().files())
          if (name.contains("-site-"))
            files_[name] = world_.disk(member.node).content("/data/" + name).value_or("");
    std::string dropped;
    for (const auto& [name, text] : files_) dropped += overflows_ || forgets_ ? text : "";
    return dropped;
  }

  bool are_equal() {
    std::set<SiteContent> contents;
    for (std::size_t at = 0; at < members_.size(); ++at) {
      server::Server* const server = server_of(members_[at]);
      if (server == nullptr || (leads(at) && (!server->active_site().is_in_step() ||
                                              server->policy().site_wait != dispatch::SiteWait())))
        return false;
      SiteContent content;
      add_content(*server, content);
      contents.insert(std::move(content));
      bool has_expired = false;
      server->keyspace().for_each(0, [&](const store::Entry& entry) {
        has_expired |= entry.is_expired(server->env().unix_ms());
      });
      if (has_expired) return false;
    }
    return contents.size() == 1;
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
    std::string out = fmt::format("{}\n{} sites, overflows: {}, wait: {} ms\n", what, site_count_,
                                  overflows_, wait_ms_);
    std::optional<SiteContent> first;
    for (const Member& member : members_) {
      server::Server* const server = server_of(member);
      if (server == nullptr) continue;
      out += server->active_site().info() + server->policy().site_wait.error + "\n";
      SiteContent content;
      add_content(*server, content);
      if (!first) first = content;
      for (const auto& [key, value] : content) first->try_emplace(key);
      for (const auto& [key, value] : *first)
        if (content[key] != value)
          out += fmt::format("  {}: {}, not {}\n", key, content[key], value);
    }
    return fail(out + world_.logs());
  }

  const bool forgets_;
  unsigned families_;
  Rng rng_;
  const std::size_t site_count_ = 2 + rng_.below(3);
  const bool overflows_ = rng_.chance(0.35);
  const int wait_ms_ = rng_.chance(0.7) ? 300 : 3000;
  std::size_t joined_ = site_count_ - (rng_.chance(0.3) ? 1 : 0), first_primary_ = 0;
  World world_;
  std::vector<Member> members_;
  std::array<RejoinLedger, 2> ledgers_{RejoinLedger("{a}"), RejoinLedger("{b}")};
  std::map<std::string, std::string> files_;
  std::string backup_;
};

}  // namespace

Result<std::size_t> run_rejoin_world(std::uint64_t seed, bool trace) {
  return RejoinScenario(seed, trace, false).run();
}

Result<std::size_t> run_last_resort_world(std::uint64_t seed, bool trace) {
  return RejoinScenario(seed, trace, true).run();
}

}  // namespace banyan::sim
