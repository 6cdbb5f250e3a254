// What the proxy answers itself, and the table of it.
#include <fmt/core.h>

#include <algorithm>
#include <set>

#include "base/number.h"
#include "base/version.h"
#include "programs/proxy/core/ask_workers.h"
#include "programs/proxy/core/metrics_page.h"
#include "programs/proxy/core/session.h"
#include "programs/proxy/core/session_table.h"
#include "programs/proxy/core/worker.h"

namespace banyan::proxy {

const Session::OwnEntry* Session::find_own(Bytes name) {
  static constexpr auto kOnChannels = [](std::string_view of, OwnCommand run, std::size_t least) {
    return OwnEntry{
        .name = of, .run = run, .least = least, .is_alone = true, .is_for_subscribers = true};
  };
  static constexpr OwnEntry kTable[] = {
      {.name = "acl", .run = &Session::acl, .least = 2},
      {.name = "asking", .run = &Session::refuse_cluster, .least = 1},
      {.name = "auth", .run = &Session::auth, .least = 2, .is_alone = true, .is_for_all = true},
      {.name = "client", .run = &Session::client, .least = 2},
      {.name = "cluster", .run = &Session::refuse_cluster, .least = 2},
      {.name = "discard",
       .run = &Session::discard,
       .least = 1,
       .most = 1,
       .ends_transaction = true},
      {.name = "echo", .run = &Session::echo, .least = 2, .most = 2},
      {.name = "eval", .run = &Session::eval, .least = 1},
      {.name = "eval_ro", .run = &Session::eval, .least = 1},
      {.name = "evalsha", .run = &Session::evalsha, .least = 1},
      {.name = "evalsha_ro", .run = &Session::evalsha, .least = 1},
      {.name = "exec", .run = &Session::exec, .least = 1, .most = 1, .ends_transaction = true},
      {.name = "failover", .run = &Session::refuse_here, .least = 1},
      {.name = "hello", .run = &Session::hello, .least = 1, .is_alone = true, .is_for_all = true},
      {.name = "info", .run = &Session::info, .least = 1},
      {.name = "monitor", .run = &Session::refuse_here, .least = 1},
      {.name = "multi", .run = &Session::multi, .least = 1, .most = 1},
      {.name = "ping", .run = &Session::ping, .least = 1, .most = 2, .is_for_subscribers = true},
      {.name = "proxy", .run = &Session::proxy, .least = 2},
      kOnChannels("psubscribe", &Session::subscribe, 2),
      {.name = "psync", .run = &Session::refuse_here, .least = 1},
      kOnChannels("punsubscribe", &Session::unsubscribe, 1),
      {.name = "quit",
       .run = &Session::quit,
       .least = 1,
       .is_for_all = true,
       .is_for_subscribers = true,
       .ends_transaction = true},
      {.name = "readonly", .run = &Session::refuse_cluster, .least = 1},
      {.name = "readwrite", .run = &Session::refuse_cluster, .least = 1},
      {.name = "replconf", .run = &Session::refuse_here, .least = 1},
      {.name = "replicaof", .run = &Session::refuse_here, .least = 1},
      {.name = "reset",
       .run = &Session::reset,
       .least = 1,
       .is_alone = true,
       .is_for_all = true,
       .is_for_subscribers = true,
       .ends_transaction = true},
      {.name = "script", .run = &Session::script, .least = 2},
      {.name = "select", .run = &Session::select, .least = 2, .most = 2, .is_alone = true},
      {.name = "shutdown", .run = &Session::refuse_here, .least = 1},
      {.name = "slaveof", .run = &Session::refuse_here, .least = 1},
      {.name = "slowlog", .run = &Session::slowlog, .least = 2},
      kOnChannels("ssubscribe", &Session::subscribe, 2),
      kOnChannels("subscribe", &Session::subscribe, 2),
      kOnChannels("sunsubscribe", &Session::unsubscribe, 1),
      {.name = "sync", .run = &Session::refuse_here, .least = 1},
      kOnChannels("unsubscribe", &Session::unsubscribe, 1),
      {.name = "unwatch", .run = &Session::unwatch, .least = 1, .most = 1, .is_alone = true},
      {.name = "wait", .run = &Session::refuse_here, .least = 1},
      {.name = "waitaof", .run = &Session::refuse_here, .least = 1},
      {.name = "waitsites", .run = &Session::refuse_here, .least = 1},
      {.name = "watch", .run = &Session::watch, .least = 2, .is_alone = true},
  };
  for (const OwnEntry& entry : kTable)
    if (equals_ignoring_case(entry.name, name)) return &entry;
  return nullptr;
}

// ---- Whether a request may start.

std::string Session::find_obstacle(const Request& request, const OwnEntry* own) const {
  if (!is_logged_in_ && (own == nullptr || !own->is_for_all))
    return "NOAUTH Authentication required.";
  if (!channels_.empty() && access_.protocol == 2 && (own == nullptr || !own->is_for_subscribers))
    return fmt::format(
        "ERR Can't execute '{}': only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / QUIT / RESET are "
        "allowed in this context",
        request.facts == nullptr ? lower(request.words[0]) : request.facts->name);
  return {};
}

void Session::update_way() {
  is_plain_ = guard_ == nullptr && caching_ == client::Caching::as_usual && is_way_free();
}

bool Session::is_way_free() const {
  return is_logged_in_ && transaction_ == nullptr && (channels_.empty() || access_.protocol == 3);
}

// ---- Replies.

void Session::reply(Bytes encoded) { settle(begin(0), encoded); }

void Session::reply_error(Bytes text) {
  reply("-" + Error(Errc::custom, std::string(text)).reply_line() + "\r\n");
}

std::string encode_text(Bytes text, int protocol) {
  return protocol == 3 ? fmt::format("={}\r\ntxt:{}\r\n", text.size() + 4, text)
                       : fmt::format("${}\r\n{}\r\n", text.size(), text);
}

void Session::reply_bulk(Bytes text) { reply(fmt::format("${}\r\n{}\r\n", text.size(), text)); }

void Session::reply_null() { reply(access_.protocol == 3 ? "_\r\n" : "$-1\r\n"); }

void Session::reply_arity(Bytes name) {
  reply_error(fmt::format("ERR wrong number of arguments for '{}' command", lower(name)));
}

void Session::reply_help(std::span<const char* const> lines) {
  std::string out = fmt::format("*{}\r\n", lines.size());
  for (const char* const line : lines) out += fmt::format("+{}\r\n", line);
  reply(out);
}

// ---- Commands.

void Session::ping(const Request& request) {
  const Bytes text = request.words.size() == 2 ? request.words[1] : Bytes();
  if (!channels_.empty() && access_.protocol == 2)
    return reply(fmt::format("*2\r\n$4\r\npong\r\n${}\r\n{}\r\n", text.size(), text));
  if (request.words.size() == 2) return reply_bulk(text);
  reply("+PONG\r\n");
}

void Session::echo(const Request& request) { reply_bulk(request.words[1]); }

void Session::quit(const Request&) {
  reply_ok();
  ends_ = true;
}

void Session::refuse_cluster(const Request&) {
  reply_error("ERR This instance has cluster support disabled");
}

void Session::refuse_here(const Request& request) {
  reply_error(fmt::format("ERR {} needs a connection to a server, not to a proxy",
                          upper(request.words[0])));
}

// What a worker counts while a changed file comes to it may be left out.
static PoolCounters traffic_of(const Worker& worker, const Pool& pool) {
  const std::size_t servers = server_names(pool).size();
  PoolCounters sum{.servers = std::vector<client::Traffic>(servers)};
  for (const auto& each : worker.pools())
    if (each->pool().name == pool.name && server_names(each->pool()).size() == servers)
      each->add_counters(sum);
  return sum;
}

// Sections that are not asked for, or not known, are left out. Clients look for `loading:0` and the
// version.
void Session::info(const Request& request) {
  const Common& common = worker_.common();
  std::set<std::string> wanted;
  for (const Bytes word : request.words.subspan(1)) wanted.insert(lower(word));
  if (wanted.empty() || wanted.contains("all") || wanted.contains("default") ||
      wanted.contains("everything"))
    wanted = {"server",      "clients", "persistence", "stats",
              "replication", "cluster", "servers",     "latency"};
  const std::string server = fmt::format(
      "redis_version:{}\r\nredis_mode:standalone\r\nbanyan_version:{}\r\nprocess_id:{}\r\n"
      "run_id:{}\r\nuptime_in_seconds:{}\r\nproxy_pool:{}\r\nproxy_workers:{}\r\n",
      kRedisVersion, kBanyanVersion, common.env.process_id(), common.run_id,
      (worker_.loop().now() - common.started) / 1s, pool_.pool().name, common.workers.size());
  PendingReply& pending = begin(0);
  struct Part {
    std::size_t clients = 0;
    PoolCounters traffic = {};
  };
  const auto pool = std::make_shared<const Pool>(pool_.pool());
  ask_workers<Part>(
      worker_,
      [pool](const Worker& worker) {
        return Part{worker.sessions().size(), traffic_of(worker, *pool)};
      },
      [&pending, pool, server, wanted,
       protocol = access_.protocol](const std::vector<Part>& parts) {
        std::size_t clients = 0;
        PoolCounters traffic = parts[0].traffic;
        for (const Part& part : parts) {
          clients += part.clients;
          if (&part != &parts[0]) traffic += part.traffic;
        }
        std::vector<InfoSection> sections = {
            {"Server", server},
            {"Clients", fmt::format("connected_clients:{}\r\n", clients)},
            {"Persistence", "loading:0\r\n"},
            {"Replication", "role:master\r\nconnected_slaves:0\r\n"},
            {"Cluster", "cluster_enabled:0\r\n"}};
        for (InfoSection& section : info_sections(*pool, traffic))
          sections.push_back(std::move(section));
        std::string text;
        for (const auto& [name, content] : sections)
          if (wanted.contains(lower(name)))
            text += fmt::format("{}# {}\r\n{}", text.empty() ? "" : "\r\n", name, content);
        pending.on_reply(encode_text(text, protocol));
      });
}

}  // namespace banyan::proxy
