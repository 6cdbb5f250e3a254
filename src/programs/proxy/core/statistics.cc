#include "programs/proxy/core/statistics.h"

#include <fmt/core.h>
#include <algorithm>

#include "base/check.h"
#include "base/version.h"

namespace banyan::proxy {
namespace {

using client::Traffic;

template <class T>
struct Figure {
  Bytes name;
  std::int64_t T::*value;
  Bytes meaning;
};

constexpr Figure<PoolCounters> kPoolFigures[] = {
    {"client_eof", &PoolCounters::client_eof, "connections that clients have closed"},
    {"client_err", &PoolCounters::client_errors, "connections of clients that broke"},
    {"client_connections", &PoolCounters::client_connections, "clients that are connected"},
};

// Summed over the servers of a pool.
constexpr Figure<Traffic> kSummedFigures[] = {
    {"server_ejects", &Traffic::ejections, "times that a server was left out of the ring"},
    {"forward_error", &Traffic::unsent, "requests that reached no server"},
    {"fragments", &Traffic::fragments, "parts of requests that went to several servers"},
};

constexpr Figure<Traffic> kServerFigures[] = {
    {"server_eof", &Traffic::eof, "connections that the server has closed"},
    {"server_err", &Traffic::errors, "connections to the server that broke or failed"},
    {"server_timedout", &Traffic::timeouts, "requests without a reply in time"},
    {"server_connections", &Traffic::connections, "connections to the server"},
    {"server_ejected_at", &Traffic::ejected_at_us,
     "when it was last left out of the ring, in microseconds since 1970"},
    {"requests", &Traffic::requests, "requests"},
    {"request_bytes", &Traffic::request_bytes, "their bytes"},
    {"responses", &Traffic::responses, "replies"},
    {"response_bytes", &Traffic::response_bytes, "their bytes"},
    {"in_queue", &Traffic::in_queue, "requests that wait to be sent"},
    {"in_queue_bytes", &Traffic::in_queue_bytes, "their bytes"},
    {"out_queue", &Traffic::out_queue, "requests that wait for their replies"},
    {"out_queue_bytes", &Traffic::out_queue_bytes, "their bytes"},
};

Traffic sum_of(const std::vector<Traffic>& servers) {
  Traffic sum;
  for (const Traffic& server : servers) sum += server;
  return sum;
}

// `"name":`, with what JSON wants escaped.
void append_name(std::string& out, Bytes name) {
  out += '"';
  for (const char c : name) {
    if (c == '"' || c == '\\') out += '\\';
    if (c >= 0 && c < ' ') {
      out += fmt::format("\\u{:04x}", static_cast<int>(c));
    } else {
      out += c;
    }
  }
  out += "\":";
}

template <class T, std::size_t n>
void append_figures(std::string& out, const T& from, const Figure<T> (&figures)[n]) {
  for (const Figure<T>& figure : figures) {
    if (out.back() != '{') out += ", ";
    append_name(out, figure.name);
    out += std::to_string(from.*figure.value);
  }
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
  std::string out = R"({"service":"nutcracker", )";  // for which tools look
  append_name(out, "source");
  out += fmt::format(R"("{}", "version":"{}", "uptime":{}, "timestamp":{}, )", facts.host,
                     kBanyanVersion, facts.uptime_s, facts.now / 1000);
  std::int64_t ever = sum.clients_ever, now = 0;
  for (const PoolCounters& pool : sum.pools) {
    const Traffic servers = sum_of(pool.servers);
    ever += servers.connects;
    now += pool.client_connections + servers.connections;
  }
  out += fmt::format(R"("total_connections":{}, "curr_connections":{})", ever, now);
  for (std::size_t i = 0; i < settings.pools.size(); ++i) {
    out += ", ";
    append_name(out, settings.pools[i].name);
    out += " {";
    append_figures(out, sum.pools[i], kPoolFigures);
    append_figures(out, sum_of(sum.pools[i].servers), kSummedFigures);
    const std::vector<std::string> names = server_names(settings.pools[i]);
    for (std::size_t j = 0; j < names.size(); ++j) {
      out += ", ";
      append_name(out, names[j]);
      out += " {";
      append_figures(out, sum.pools[i].servers[j], kServerFigures);
      out += '}';
    }
    out += '}';
  }
  return out + "}\n";
}

std::string describe_statistics() {
  std::string out = "Of a pool:\n";
  append_meanings(out, kPoolFigures);
  append_meanings(out, kSummedFigures);
  out += "\nOf each server:\n";
  append_meanings(out, kServerFigures);
  return out;
}

}  // namespace banyan::proxy
