// GroupForTest: a Sentinel's core with a primary, two replicas and two other Sentinels that answer
// at once, as the test wants it.
//
// Vocabulary   Hosts: p is the primary, r1 and r2 its replicas, s1 and s2 the other Sentinels.
// Threads      None.
#pragma once

#include <gtest/gtest.h>

#include <deque>
#include <set>

#include "base/overloaded.h"
#include "protocols/sentinel/hello.h"
#include "protocols/sentinel/sentinel.h"

namespace banyan::sentinel {

struct GroupForTest : testing::Test {
  struct Server {
    bool is_replica = true;
    std::string follows = "p";
    bool is_link_up = true;
    std::int64_t offset = 100, priority = 100;
    std::int64_t link_down_s = 0;
    std::string replid = std::string(40, '1');
    std::string run_id{};
    std::string more{};          // lines of INFO
    std::int64_t lease_ms = -1;  // that it wants; less than 0: it is of another make
    bool is_behind_proxy = false;
  };
  struct Other {  // a Sentinel: what it answers
    bool says_down = true;
    bool votes_for_us = true;
    std::string run_id{};  // empty: it is too old to tell
    bool has_forgotten_floor = false;
  };

  static std::string id(char c) { return std::string(40, c); }
  static Configuration configuration() {
    Configuration result{
        .run_id = id('m'), .resolves_hostnames = true, .announces_hostnames = true};
    result.groups.push_back(
        {.settings = {.name = "g", .quorum = 2, .down_after = 1s, .failover_timeout = 20s},
         .primary = {"p", 6379},
         .replicas = {{"r1", 6379}, {"r2", 6379}},
         .sentinels = {{{"s1", 26379}, id('a')}, {{"s2", 26379}, id('b')}}});
    return result;
  }

  std::map<std::string, Server> servers = {
      {"p", {.is_replica = false, .follows = ""}}, {"r1", {}}, {"r2", {}}};
  std::map<std::string, Other> others = {{"s1", {}}, {"s2", {}}};
  std::map<std::string, std::string> ips;  // of hosts; others: the name is the address
  std::set<std::string> silent;            // hosts that answer nothing
  std::set<std::string> unreachable;       // hosts that cannot be connected to
  std::set<std::string> refusing;          // those of them that say so
  std::set<std::string> forbidden;         // commands that our user may not run
  std::set<std::string> refusals;          // commands that are answered with an error
  std::string refusal = "ERR no";          // that error
  bool stores = true, is_disk_full = false, resolves = true, hears_hellos = true;

  Instant now{1000s};
  Sentinel core{configuration(), 1, now};
  std::map<LinkId, std::string> links;
  std::vector<Announce> events;
  std::vector<Answer> answers;
  std::vector<std::string> log;
  std::vector<RunProgram> programs;
  std::vector<std::pair<std::string, std::string>> commands;  // host, words; without PING and INFO
  std::vector<quorum::Promises::Number> writes;               // while !stores
  std::map<std::string, std::vector<Send>> unanswered;        // by silent peers

  const Group& group() const { return core.groups().front(); }

  void run_for(Duration length) {
    for (const Instant end = now + length; now < end;) {
      now += core.is_urgent() ? Sentinel::kUrgentTick : Sentinel::kTick;
      hear_hellos_if_due();
      tell([&](Actions& out) { core.tick(now, out); });
    }
  }
  void tell(const Event& event) {
    tell([&](Actions& out) { core.on(event, now, out); });
  }
  template <class F>
    requires std::invocable<F, Actions&>
  void tell(F&& act) {
    Actions actions;
    act(actions);
    // As with a driver, the actions that an action causes come after those that are waiting.
    waiting_.insert(waiting_.end(), actions.begin(), actions.end());
    if (std::exchange(is_acting_, true)) return;
    for (; !waiting_.empty(); waiting_.pop_front()) carry_out(waiting_.front());
    is_acting_ = false;
  }
  bool heard(const std::string& name) const {
    return std::ranges::find(events, name, &Announce::name) != events.end();
  }
  std::string text_of(const std::string& name) const {
    const auto found = std::ranges::find(events, name, &Announce::name);
    return found == events.end() ? "" : found->text;
  }
  std::ptrdiff_t times_logged(Bytes part) const {
    return std::ranges::count_if(log, [&](const std::string& line) { return line.contains(part); });
  }
  bool was_sent(const std::string& host, const std::string& part) const {
    return std::ranges::any_of(commands, [&](const auto& command) {
      return command.first == host && command.second.find(part) != std::string::npos;
    });
  }
  // The process is gone: links break, new ones are refused.
  void kill(const std::string& host) {
    unreachable.insert(host);
    break_links(host);
  }
  // The process has ended: its machine refuses connections, and its replicas notice.
  void end_process(const std::string& host) {
    refusing.insert(host);
    for (auto& [name, server] : servers)
      if (server.follows == host) server.is_link_up = false;
    kill(host);
  }
  void restart_process(const std::string& host) {
    refusing.erase(host);
    unreachable.erase(host);
  }
  void break_links(const std::string& host, bool is_orderly = true) {
    for (const auto& [link, to] : std::map(links))
      if (to == host && links.erase(link) == 1) tell(Closed{link, false, is_orderly});
  }
  // The process continues, and gets the requests that arrived meanwhile.
  void wake(const std::string& host) {
    silent.erase(host);
    for (const Send& send : std::exchange(unanswered[host], {}))
      if (links.contains(send.link)) reply(send, host);
  }
  void hear_hello(const std::string& sentinel, char run_id, Epoch epoch,
                  const std::string& primary) {
    tell(HelloHeard{write_hello({.sentinel = {sentinel, 26379},
                                 .run_id = id(run_id),
                                 .current_epoch = epoch,
                                 .group = "g",
                                 .primary = {primary, 6379},
                                 .config_epoch = epoch})});
  }

 private:
  Instant hellos_at_{};
  std::deque<Action> waiting_;
  bool is_acting_ = false;

  // The other Sentinels that can be reached have the same configuration as ours.
  void hear_hellos_if_due() {
    if (!hears_hellos || core.groups().empty() || now - hellos_at_ < core.self().periods.publish)
      return;
    hellos_at_ = now;
    std::vector<std::string> hellos;
    for (const Peer& other : group().sentinels)
      if (!unreachable.contains(other.address.host) && !silent.contains(other.address.host))
        hellos.push_back(write_hello({.sentinel = other.address,
                                      .run_id = other.run_id,
                                      .current_epoch = group().config_epoch,
                                      .group = "g",
                                      .primary = group().current_primary(),
                                      .config_epoch = group().config_epoch}));
    for (const std::string& hello : hellos) tell(HelloHeard{hello});
  }

  std::string host_at(const std::string& ip) const {
    const auto host = std::ranges::find(ips, ip, [](const auto& each) { return each.second; });
    return host == ips.end() ? ip : host->first;
  }

  void carry_out(const Action& action) {
    std::visit(overloaded{
                   [&](const Connect& a) {
                     if (!resolves && ips.contains(a.to.host)) return;
                     const std::string host = host_at(a.to.host);
                     if (unreachable.contains(host))
                       return tell(Closed{a.link, refusing.contains(host)});
                     links[a.link] = host;
                     tell(Connected{a.link, "me"});
                   },
                   [&](const Disconnect& a) { links.erase(a.link); },
                   [&](const Send& a) { answer(a); },
                   [&](const Persist& a) {
                     if (!stores) return writes.push_back(a.number);
                     tell(Stored{a.number, !is_disk_full});
                   },
                   [&](const Answer& a) { answers.push_back(a); },
                   [&](const Announce& a) { events.push_back(a); },
                   [&](const LogLine& a) { log.push_back(a.text); },
                   [&](const Resolve& a) {
                     const auto ip = ips.find(a.host);
                     if (resolves) tell(Resolved{a.host, {ip == ips.end() ? a.host : ip->second}});
                   },
                   [&](const RunProgram& a) { programs.push_back(a); },
                   [](const KillProgram&) {},
               },
               action);
  }

  void answer(const Send& send) {
    const auto link = links.find(send.link);
    if (link == links.end()) return;
    const std::string host = link->second;
    const std::string name = send.words[0];
    std::string line;
    for (const std::string& word : send.words) line += (line.empty() ? "" : " ") + word;
    if (name != "PING" && name != "INFO") commands.emplace_back(host, line);
    if (name == "SLAVEOF" && !refusals.contains(name) && send.words[1] != "CHECK-PERMISSION") {
      servers[host].is_replica = send.words[1] != "NO";
      servers[host].follows = send.words[1];
    }
    if (send.link.kind == LinkKind::messages) return;
    silent.contains(host) ? unanswered[host].push_back(send) : reply(send, host);
  }

  void reply(const Send& send, const std::string& host) {
    const std::string& name = send.words[0];
    using Kind = resp::Value::Kind;
    resp::Value reply = resp::Value::of_text(Kind::simple, name == "PING" ? "PONG" : "OK");
    if (refusals.contains(name)) reply = resp::Value::of_text(Kind::error, refusal);
    if (name == "INFO") reply = resp::Value::of_text(Kind::bulk, info(servers[host]));
    if (name == "SENTINEL") reply = opinion(others[host], send.words);
    if (name == "LEASE")
      reply = resp::Value::of_items(Kind::array,
                                    {resp::Value::of_integer(now.time_since_epoch().count()),
                                     resp::Value::of_integer(servers[host].lease_ms)});
    if (name == "LEASE" && send.words[1] == "PEER")
      reply.items = {
          resp::Value::of_text(Kind::bulk, servers[host].is_behind_proxy ? "proxy" : "me"),
          resp::Value::of_integer(0)};
    if (forbidden.contains(name)) reply = resp::Value::of_text(Kind::error, "NOPERM no");
    tell(Replied{send.link, std::move(reply)});
  }

  static std::string info(const Server& server) {
    std::string text = "run_id:" + server.run_id + "\r\nmaster_replid:" + server.replid + "\r\n";
    text += server.more;
    if (server.lease_ms >= 0) text += "banyan_version:1\r\n";
    if (!server.is_replica) return text + "role:master\r\n";
    return text + "role:slave\r\nmaster_host:" + server.follows +
           "\r\nmaster_port:6379\r\nmaster_link_status:" + (server.is_link_up ? "up" : "down") +
           "\r\nmaster_link_down_since_seconds:" + std::to_string(server.link_down_s) +
           "\r\nslave_repl_offset:" + std::to_string(server.offset) +
           "\r\nslave_priority:" + std::to_string(server.priority) + "\r\n";
  }

  static resp::Value opinion(const Other& other, const std::vector<std::string>& words) {
    using Kind = resp::Value::Kind;
    if (words[1] == "MYID") return resp::Value::of_text(Kind::bulk, other.run_id);
    if (words[1] == "MASTER") {
      const Bytes field = other.has_forgotten_floor ? "lag-floor-unknown" : "name";
      return resp::Value::of_items(Kind::array, {resp::Value::of_text(Kind::bulk, field),
                                                 resp::Value::of_text(Kind::bulk, "1")});
    }
    const bool votes = other.votes_for_us && words[5] != "*";
    return resp::Value::of_items(
        Kind::array, {resp::Value::of_integer(other.says_down),
                      resp::Value::of_text(Kind::bulk, votes ? Bytes(words[5]) : Bytes("*")),
                      resp::Value::of_integer(votes ? std::stoll(words[4]) : 0)});
  }
};

}  // namespace banyan::sentinel
