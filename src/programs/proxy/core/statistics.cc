#include "programs/proxy/core/statistics.h"

#include <fmt/core.h>
#include <algorithm>

#include "base/check.h"
#include "base/version.h"
#include "json/writer.h"

namespace banyan::proxy {
namespace {

using client::Traffic;

template <class T>
struct Figure {
  Bytes name;
  std::int64_t T::* value;
  Bytes meaning;
};

constexpr Figure<PoolCounters> kPoolFigures[] = {
    {"client_eof", &PoolCounters::client_eof, "connections that clients have closed"},
    {"client_err", &PoolCounters::client_errors, "client connections that broke"},
    {"client_connections", &PoolCounters::client_connections, "clients that are connected"},
};

// Summed over the servers of a pool.
constexpr Figure<Traffic> kSummedFigures[] = {
    {"server_ejects", &Traffic::ejections, "times that a server was ejected from the ring"},
    {"forward_error", &Traffic::unsent, "requests that could not be sent to a server"},
    {"fragments", &Traffic::fragments, "parts of requests that went to several servers"},
};

constexpr Figure<Traffic> kServerFigures[] = {
    {"server_eof", &Traffic::eof, "connections that the server has closed"},
    {"server_err", &Traffic::errors, "connections to the server that broke or failed"},
    {"server_timedout", &Traffic::timeouts, "requests that timed out"},
    {"server_connections", &Traffic::connections, "connections to the server"},
    {"server_ejected_at", &Traffic::ejected_at_us,
     "when the server was last ejected from the ring, in microseconds since 1970"},
    {"requests", &Traffic::requests, "requests"},
    {"request_bytes", &Traffic::request_bytes, "bytes of the requests"},
    {"responses", &Traffic::responses, "replies"},
    {"response_bytes", &Traffic::response_bytes, "bytes of the replies"},
    {"in_queue", &Traffic::in_queue, "requests that wait to be sent"},
    {"in_queue_bytes", &Traffic::in_queue_bytes, "bytes of the requests that wait to be sent"},
    {"out_queue", &Traffic::out_queue, "requests that wait for their replies"},
    {"out_queue_bytes", &Traffic::out_queue_bytes,
     "bytes of the requests that wait for their replies"},
};

Traffic sum_of(const std::vector<Traffic>& servers) {
  Traffic sum;
  for (const Traffic& server : servers) sum += server;
  return sum;
}

template <class T, std::size_t n>
void write_figures(json::Writer& out, const T& from, const Figure<T> (&figures)[n]) {
  for (const Figure<T>& figure : figures) out.member(figure.name, from.*figure.value);
}

void write_server_figures(json::Writer& out, const Traffic& server) {
  out.begin_object();
  write_figures(out, server, kServerFigures);
  out.end_object();
}

void write_pool_figures(json::Writer& out, const Pool& pool, const PoolCounters& counters) {
  out.begin_object();
  write_figures(out, counters, kPoolFigures);
  write_figures(out, sum_of(counters.servers), kSummedFigures);
  const std::vector<std::string> names = server_names(pool);
  for (std::size_t i = 0; i < names.size(); ++i)
    out.member(names[i], [&](json::Writer& to) { write_server_figures(to, counters.servers[i]); });
  out.end_object();
}

template <class T, std::size_t n>
void append_meanings(std::string& out, const Figure<T> (&figures)[n]) {
  for (const Figure<T>& figure : figures)
    out += fmt::format("  {:<20}{}\n", figure.name, figure.meaning);
}

}  // namespace

Counters::Counters(const Settings& settings) {
  for (const Pool& pool : settings.pools)
    pools.push_back({.servers = std::vector<Traffic>(server_names(pool).size())});
}

PoolCounters& PoolCounters::operator+=(const PoolCounters& other) {
  CHECK(servers.size() == other.servers.size());
  for (const auto& figure : kPoolFigures) this->*figure.value += other.*figure.value;
  usage += other.usage;
  for (std::size_t i = 0; i < servers.size(); ++i) servers[i] += other.servers[i];
  return *this;
}

Counters& Counters::operator+=(const Counters& other) {
  CHECK(pools.size() == other.pools.size());
  for (std::size_t i = 0; i < pools.size(); ++i) pools[i] += other.pools[i];
  return *this;
}

std::vector<std::string> server_names(const Pool& pool) {
  std::vector<std::string> names;
  for (const topology::Member& member : pool.members) names.push_back(member.name);
  if (names.empty())
    for (const client::Origin& origin : pool.servers.origins)
      names.push_back(origin.servers[0].to_string());
  return names;
}

std::string write_statistics(const Settings& settings, const Counters& sum,
                             const ProcessFacts& facts) {
  std::int64_t ever = sum.clients_ever, now = 0;
  for (const PoolCounters& pool : sum.pools) {
    const Traffic servers = sum_of(pool.servers);
    ever += servers.connects;
    now += pool.client_connections + servers.connections;
  }
  std::string text;
  json::Writer out(text, json::Layout::twemproxy);
  out.begin_object();
  out.members({{"service", "nutcracker"},  // monitoring tools look for this name
               {"source", facts.host},
               {"version", kBanyanVersion},
               {"uptime", facts.uptime_s},
               {"timestamp", facts.now / 1000},
               {"total_connections", ever},
               {"curr_connections", now}});
  if (facts.is_draining) out.member("draining", 1);  // Twemproxy has no such field
  for (std::size_t i = 0; i < settings.pools.size(); ++i) {
    const Pool& pool = settings.pools[i];
    out.member(pool.name, [&](json::Writer& to) { write_pool_figures(to, pool, sum.pools[i]); });
  }
  out.end_object();
  return text + '\n';
}

std::string describe_statistics() {
  std::string out = "Statistics of each pool:\n";
  append_meanings(out, kPoolFigures);
  append_meanings(out, kSummedFigures);
  out += "\nStatistics of each server:\n";
  append_meanings(out, kServerFigures);
  return out;
}

}  // namespace banyan::proxy
