#include "sim/worlds/clients/proxy_world.h"

#include <fmt/core.h>

#include <deque>
#include <set>

#include "programs/proxy/sessions/proxy.h"
#include "resp/request_writer.h"
#include "sim/kernel/client.h"
#include "sim/worlds/clients/client_groups.h"

namespace banyan::sim {
namespace {

class ProxyScenario {
 public:
  ProxyScenario(std::uint64_t seed, bool trace)
      : rng_(seed),
        kind_(static_cast<Kind>(seed % 3)),
        world_(rng_.next(), {.faults = draw_network(), .trace = trace}),
        machine_(world_.add_bystander("proxy")),
        groups_(world_, rng_, kind_, kind_ != Kind::cluster) {
    world_.run_for(500ms);
    proxy::Pool pool;
    pool.name = "pool";
    pool.listen = {.host = "*", .port = kProxyPort, .path = {}};
    pool.servers = groups_.describe();
    pool.timeout = kTimeout;
    if (rng_.chance(0.5)) {
      pool.reads_own_writes = reads_own_writes_ = true;
      pool.reads = rng_.chance(0.5) ? client::ReadFrom::replica : client::ReadFrom::nearest;
      pool.servers.lag_max = kLagMax;
    }
    proxy_.emplace(world_.env(machine_), proxy::Settings{.pools = {pool}, .workers = 1});
    if (const Result<> started = proxy_->start(); !started) failure_ = started.error().describe();
    const NodeId machine = world_.add_bystander("clients");
    for (std::size_t i = 0; i < kClients; ++i) users_.emplace_back(world_, machine);
  }

  Result<ProxyReport> run() {
    go_on(kTrouble, true);
    world_.heal();
    state_changes_ = false;
    go_on(kHealing, false);
    must_succeed_ = true;
    go_on(kCalm, true);
    go_on(2 * kTimeout, false);
    for (const User& user : users_)
      if (!user.awaited.empty())
        complain(fmt::format("request {} has no reply", user.awaited.front().number));
    look_at_runs();
    if (!failure_.empty()) return fail(fmt::format("{}\n{}", failure_, world_.logs()));
    report_.event_hash = world_.event_hash();
    return report_;
  }

 private:
  using Kind = ClientGroups::Kind;

  static constexpr Duration kTrouble = 20s, kHealing = 30s, kCalm = 3s, kTimeout = 2s;
  // The pause between changes. If a slot moved back at once, its server could refuse one write and
  // run the next.
  static constexpr Duration kRest = 1s;
  static constexpr Duration kLagMax = 400ms;
  static constexpr std::uint16_t kProxyPort = 7000;
  static constexpr std::size_t kClients = 4, kKnownMax = 200;

  // One key of a request.
  struct Sent {
    std::uint64_t number;
    bool is_write;
    std::size_t keys = 1;  // the request's number of keys; set for its first key
  };

  // A client with the requests that it still waits for.
  struct User {
    User(World& world, NodeId machine) : client(world, machine) {}
    Client client;
    std::deque<Sent> awaited;
    std::uint64_t connection = 0;
    std::map<std::string, std::uint64_t> written = {};  // this connection's last write by tag
  };

  struct Known {
    std::string tag;
    std::uint64_t number;
    Instant since;
  };

  // The order of writes is checked in a cluster, so its servers must not crash. After a crash, a
  // server could refuse one write and run the next.
  Faults draw_network() {
    Faults faults = draw_client_network(rng_);
    if (kind_ == Kind::cluster) faults.crashes_per_s = 0;
    return faults;
  }

  void go_on(Duration length, bool sends) {
    const Instant end = world_.now() + length;
    while (world_.now() < end && failure_.empty()) {
      world_.run_for(Duration(rng_.between(1'000, 10'000)));
      if (state_changes_ && world_.now() >= next_change_ && rng_.chance(0.01)) {
        report_.changes += groups_.change_something();
        if (kind_ == Kind::cluster) next_change_ = world_.now() + kRest;
      }
      report_.changes += groups_.replace_the_dead();
      for (User& user : users_) {
        look(user);
        if (sends && rng_.chance(0.3)) send(user);
      }
    }
  }

  void send(User& user) {
    if (user.client.state() == Client::State::connecting) return;
    if (!user.client.is_connected()) {
      for (const Sent& sent : user.awaited)
        if (sent.is_write) writes_.erase(sent.number);  // treated like a failed write
      user.awaited.clear();
      user.written.clear();
      user.client.connect({.host = ip_of(machine_), .port = kProxyPort, .path = {}});
      user.connection = ++last_connection_;
      return;
    }
    std::string bytes;
    const std::string& tag = groups_.tag_of(rng_.below(ClientGroups::kSlotsInUse));
    for (std::uint64_t count = 1 + rng_.below(20); count > 0; --count) {
      const bool is_write = rng_.chance(0.5);
      std::vector<std::string> words = {is_write ? "SET" : "GET"};
      if (rng_.chance(0.8)) {
        add_key(user, tag, is_write, words);
      } else {  // the proxy splits it by slots, and gathers the replies
        words[0] = "M" + words[0];
        const std::size_t keys = 2 + rng_.below(4), first = user.awaited.size();
        for (std::size_t i = 0; i < keys; ++i)
          add_key(user, groups_.tag_of(rng_.below(ClientGroups::kSlotsInUse)), is_write, words);
        user.awaited[first].keys = keys;
      }
      resp::append_command(bytes, std::vector<Bytes>(words.begin(), words.end()));
    }
    user.client.send(bytes);
  }

  void add_key(User& user, const std::string& tag, bool is_write, std::vector<std::string>& words) {
    // Only even numbers are used, because odd keys move first when a slot migrates key by key.
    last_number_ += 2;
    if (is_write) {
      words.insert(words.end(), {fmt::format("{}:{}", tag, last_number_), "x"});
      user.awaited.push_back({last_number_, true});
      writes_[last_number_] = {user.connection, tag};
      user.written[tag] = last_number_;
    } else {
      const auto [of, number] = choose_read(user, tag);
      words.push_back(fmt::format("{}:{}", of, number));
      user.awaited.push_back({number, false});
    }
  }

  // Chooses a key that was never written, that this client has written, or that the replicas must
  // have by now.
  std::pair<std::string, std::uint64_t> choose_read(const User& user, const std::string& tag) {
    if (const auto own = user.written.find(tag);
        reads_own_writes_ && own != user.written.end() && rng_.chance(0.3))
      return *own;
    if (!known_.empty() && rng_.chance(0.3)) {
      const Known& known = known_[rng_.below(known_.size())];
      if (known.since + kLagMax <= world_.now()) return {known.tag, known.number};
    }
    return {tag, last_number_};
  }

  void note_known(std::uint64_t number) {
    const auto write = writes_.find(number);
    if (write == writes_.end()) return;
    known_.push_back({write->second.second, number, world_.now()});
    if (known_.size() > kKnownMax) known_.pop_front();
  }

  void look(User& user) {
    while (const auto line = user.client.take_line()) {
      if (line->starts_with('$')) continue;
      if (user.awaited.empty()) return complain("a reply without a request: " + *line);
      const Sent first = user.awaited.front();
      if (line->starts_with('*')) {
        if (first.is_write || *line != fmt::format("*{}", first.keys))
          complain(fmt::format("request {} got the reply '{}'", first.number, *line));
        continue;
      }
      // An error, or the OK of MSET, applies to all keys. MGET returns a value for each key.
      const bool is_for_all = line->starts_with('-') || first.is_write;
      for (std::size_t keys = is_for_all ? first.keys : 1; keys > 0; --keys) {
        const Sent sent = user.awaited.front();
        user.awaited.pop_front();
        judge(sent, first.keys > 1 && *line == "+OK" ? std::to_string(sent.number) : *line);
      }
    }
  }

  void judge(const Sent& sent, const std::string& reply) {
    if (reply.starts_with("-UNCERTAIN") || reply.starts_with("-TRYAGAIN")) {
      ++report_.refused;
      if (sent.is_write) writes_.erase(sent.number);  // it may still run, at any time
      if (sent.is_write && reply.starts_with("-TRYAGAIN")) never_run_.insert(sent.number);
      if (must_succeed_) complain(fmt::format("request {} failed: {}", sent.number, reply));
    } else if (reply == "absent" && !writes_.contains(sent.number)) {
      ++report_.answered;
    } else if (reply != std::to_string(sent.number)) {
      complain(fmt::format("request {} got the reply '{}'", sent.number, reply));
    } else {
      ++report_.answered;
      if (sent.is_write) note_known(sent.number);
    }
  }

  void look_at_runs() {
    std::map<std::pair<std::uint64_t, std::string>, std::uint64_t> last;
    for (const std::uint64_t number : groups_.truth().order) {
      if (groups_.truth().runs[number] > 1) complain(fmt::format("write {} ran twice", number));
      if (never_run_.contains(number)) complain(fmt::format("write {} ran after all", number));
      const auto write = writes_.find(number);
      if (write == writes_.end()) continue;
      std::uint64_t& before = last[write->second];
      if (kind_ == Kind::cluster && number < before)
        complain(fmt::format("write {} ran after {}, of the same client and slot", number, before));
      before = number;
    }
  }

  void complain(const std::string& what) {
    if (failure_.empty()) failure_ = what;
  }

  Rng rng_;
  const Kind kind_;
  World world_;
  const NodeId machine_;
  ClientGroups groups_;
  std::optional<proxy::Proxy> proxy_;
  std::deque<User> users_;
  std::map<std::uint64_t, std::pair<std::uint64_t, std::string>> writes_;
  std::set<std::uint64_t> never_run_;  // the writes that have got TRYAGAIN
  std::deque<Known> known_;            // acknowledged, the newest last
  std::uint64_t last_number_ = 0, last_connection_ = 0;
  Instant next_change_{};
  bool reads_own_writes_ = false;
  bool state_changes_ = true, must_succeed_ = false;
  std::string failure_;
  ProxyReport report_;
};

}  // namespace

Result<ProxyReport> run_proxy_world(std::uint64_t seed, bool trace) {
  return ProxyScenario(seed, trace).run();
}

}  // namespace banyan::sim
