#include "programs/relay/status_pages.h"

#include <fmt/core.h>

#include <algorithm>

#include "http/exposition.h"

namespace banyan::relay {
namespace {

using changes::Shard;
using http::MetricType;

double seconds_of(Duration time) { return std::chrono::duration<double>(time).count(); }

std::vector<const Shard*> sorted_shards(const changes::Copier& copier) {
  std::vector<const Shard*> shards;
  for (const Shard& shard : copier.shards()) shards.push_back(&shard);
  std::ranges::sort(shards, {}, &Shard::name);
  return shards;
}

std::string prefix_of(const Shard& shard) {
  return shard.name().empty() ? "" : "shard " + shard.name() + ": ";
}

}  // namespace

StatusPages::StatusPages(Loop& loop, const Relay& relay)
    : loop_(loop),
      relay_(relay),
      server_(loop, [this](const http::Request& request, const Address&) -> http::Response {
        return answer(request);
      }) {}

Result<> StatusPages::start(const Address& at) {
  TRY_IN(listener_,
         loop_.listen(
             at, {}, [this](std::unique_ptr<Stream> stream) { server_.accept(std::move(stream)); }),
         "cannot listen for metrics requests on " + at.to_string());
  return {};
}

http::Response StatusPages::answer(const http::Request& request) const {
  if (request.path == "/metrics")
    return {.body = metrics(), .type = "text/plain; version=0.0.4; charset=utf-8"};
  if (request.path == "/health") return health();
  if (request.path == "/alive") return {.body = "OK\n"};
  return {.status = http::Status::not_found,
          .body = "Not found. The available paths are /metrics, /health and /alive.\n"};
}

std::vector<std::string> StatusPages::problems() const {
  std::vector<std::string> all = relay_.troubles();
  if (!relay_.copier().difference().empty()) all.push_back(relay_.copier().difference());
  if (!all.empty()) return all;
  if (relay_.copier().shards().empty())
    return {"the relay has not yet connected to both the source and the target"};
  for (const Shard* shard : sorted_shards(relay_.copier()))
    if (!shard->follower().is_streaming())
      all.push_back(prefix_of(*shard) + (shard->follower().is_copying()
                                             ? "a snapshot is being copied"
                                             : "the relay is waiting for the primary"));
  return all;
}

http::Response StatusPages::health() const {
  const std::vector<std::string> all = problems();
  http::Response response{.status = all.empty() ? http::Status::ok : http::Status::unavailable,
                          .body = all.empty() ? "OK\n" : ""};
  for (const std::string& problem : all) response.body += problem + "\n";
  for (const Shard* shard : sorted_shards(relay_.copier()))
    if (shard->primary() && shard->follower().position())
      response.body += fmt::format("{}lag {:.1f} s, {} bytes behind {}\n", prefix_of(*shard),
                                   seconds_of(shard->lag().time(loop_.now())), shard->lag().bytes(),
                                   shard->primary()->to_string());
  return response;
}

std::string StatusPages::metrics() const {
  const changes::Copier& copier = relay_.copier();
  http::Exposition page;
  const auto for_shards = [&](std::string_view name, std::string_view help, const auto& figure) {
    page.begin(name, MetricType::gauge, help);
    for (const Shard* shard : sorted_shards(copier))
      page.add({{"shard", shard->name()}}, static_cast<double>(figure(*shard)));
  };
  const auto count = [&](std::string_view name, std::string_view help, std::uint64_t value) {
    page.one(name, MetricType::counter, help, static_cast<double>(value));
  };
  page.one("banyan_relay_healthy", MetricType::gauge, "1 if /health returns status 200.",
           problems().empty() ? 1 : 0);
  page.one("banyan_relay_stuck", MetricType::gauge,
           "1 if an error prevents the relay from making progress. /health gives the reason.",
           relay_.troubles().empty() ? 0 : 1);
  for_shards("banyan_relay_lag_seconds",
             "The age of the oldest change that the primary has and the target lacks.",
             [&](const Shard& shard) { return seconds_of(shard.lag().time(loop_.now())); });
  for_shards("banyan_relay_lag_bytes",
             "The number of bytes of the replication stream that the target lacks.",
             [](const Shard& shard) { return shard.lag().bytes(); });
  for_shards("banyan_relay_streaming",
             "1 if the relay is receiving the replication stream of the primary.",
             [](const Shard& shard) { return shard.follower().is_streaming(); });
  page.one("banyan_relay_unsure_keys", MetricType::gauge,
           "The number of keys whose values are waiting to be read from the source.",
           static_cast<double>(copier.count_unsure()));
  const Shard::Counters& counters = copier.counters();
  count("banyan_relay_changes_total", "The number of changes received from the source.",
        counters.changes);
  count("banyan_relay_values_total", "The number of values read from the source and passed on.",
        counters.values);
  count("banyan_relay_snapshots_total",
        "The number of snapshots that the relay has begun to receive.", counters.snapshots);
  count("banyan_relay_snapshot_keys_total",
        "The number of keys from snapshots that were passed on.", counters.snapshot_keys);
  return page.text();
}

}  // namespace banyan::relay
