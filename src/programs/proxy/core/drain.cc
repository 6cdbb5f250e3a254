#include "programs/proxy/core/drain.h"

#include <fmt/core.h>

#include <algorithm>

#include "base/check.h"
#include "programs/proxy/core/ask_workers.h"
#include "programs/proxy/core/client_state.h"
#include "programs/proxy/core/reply_text.h"

namespace banyan::proxy {
namespace {

constexpr Duration kNoticeCheck = 50ms, kFirstRound = 2s, kLongestRound = 32s;
// The time that a notice announces. A client that is given no address waits for half of it.
constexpr Duration kAnnouncedTime = 10s;
// The clients that cannot move are closed this long after the others have been told.
constexpr Duration kClosingDelay = 2s;

// Returns how long after the drain's beginning the latest round began, or 0 before the first one.
Duration latest_round(const Drain& drain, Instant now) {
  Duration round = 0us;
  for (Duration next = std::clamp<Duration>((drain.end - drain.began) / 3, 1ms, kFirstRound);
       drain.began + next <= now; next += std::min(next, kLongestRound))
    round = next;
  return round;
}

bool has_asked(Client& client) {
  return client.notice.wish != NoticeWish::no_notice && client.login().protocol() == 3 &&
         client.replies().accepts_pushes();
}

// A client in a transaction may become one that moves.
bool may_move_by_notice(Client& client) {
  if (!has_asked(client)) return false;
  const Departure departure = departure_of(client);
  return departure == Departure::moving || departure == Departure::later;
}

// Returns the last element of the client's notice, or nothing if it needs an address that the proxy
// does not know. The proxy's own address is no substitute: behind a load balancer that translates
// addresses, the client would stay with a proxy that is about to end.
std::optional<std::string> encode_destination(Client& client) {
  std::optional<Address> to = client.worker().common().operation.drain_to;
  if (to && to->port == 0) to->port = client.connection().stream().local().port;
  if (client.notice.wish == NoticeWish::without_address || !to || to->port == 0) {
    if (client.notice.wish == NoticeWish::with_address) return std::nullopt;
    return std::string(null_bulk(3));
  }
  std::string encoded;
  append_bulk(encoded, to->to_string());
  return encoded;
}

void tell_to_move(Client& client, const Drain& drain, Duration round) {
  const std::optional<std::string> destination = encode_destination(client);
  if (!destination) return;
  // A pool ignores a number that it has seen, so it acts once on each round of each proxy.
  const UnixMs number = drain.began_ms + round / 1ms;
  const Duration left = drain.end - client.worker().loop().now();
  client.notice.is_sent = true;
  client.replies().push(fmt::format(">4\r\n$6\r\nMOVING\r\n:{}\r\n:{}\r\n{}", number,
                                    std::clamp<Duration>(left, 1s, kAnnouncedTime) / 1s,
                                    *destination));
}

// A blocking command is taken back from its server, so that no element is lost.
void close_when_possible(Client& client) {
  if (!client.connection().is_open() || departure_of(client) == Departure::later) return;
  if (!client.connection().is_ending()) client.dismiss();
  if (client.replies().is_blocked() && client.wait != nullptr) client.wait->recall();
}

void urge_clients(WorkerContext& worker) {
  Drain& drain = *worker.drain;
  worker.loop().cancel(drain.timer);
  drain.timer = worker.loop().call_after(kNoticeCheck, [&worker] { urge_clients(worker); });
  if (drain.closes_all) return worker.contents().for_each_client(close_when_possible);
  const Instant now = worker.loop().now();
  const Duration round = latest_round(drain, now);
  const Duration closing_round = latest_round(drain, now - kClosingDelay);
  worker.contents().for_each_client([&](Client& client) {
    const auto is_in = [&](Duration a_round) {
      return a_round != 0us && client.connection().facts().since <= drain.began + a_round;
    };
    if (client.notice.is_sent || !has_asked(client) || !is_in(round) ||
        client.replies().is_blocked())
      return;
    const Departure departure = departure_of(client);
    if (departure == Departure::moving) tell_to_move(client, drain, round);
    if (departure == Departure::reconnecting && is_in(closing_round) &&
        client.input().held().empty())
      client.dismiss();
  });
}

std::size_t count_clients(WorkerContext& worker, bool have_destination) {
  std::size_t count = 0;
  worker.contents().for_each_client([&](Client& client) {
    if (may_move_by_notice(client) && encode_destination(client).has_value() == have_destination)
      ++count;
  });
  return count;
}

std::size_t total_of(const std::vector<std::size_t>& counts) {
  std::size_t total = 0;
  for (const std::size_t count : counts) total += count;
  return total;
}

}  // namespace

void begin_drain(WorkerContext& worker, Instant end, std::function<void()> on_done) {
  const Drain drain{.began = worker.loop().now(), .began_ms = worker.loop().unix_ms(), .end = end};
  ask_workers<std::size_t>(
      worker,
      [drain](WorkerContext& each) {
        if (!each.drain) {
          each.drain = drain;
          urge_clients(each);
        }
        each.drain->end = std::min(each.drain->end, drain.end);
        return count_clients(each, false);
      },
      [&worker, on_done = std::move(on_done)](const std::vector<std::size_t>& untold) {
        if (const std::size_t count = total_of(untold); count > 0)
          worker.common().env.write_log_line(
              fmt::format("banyan-proxy: {} of the clients cannot be told to move, because they "
                          "need an address and --drain-to is not set\n",
                          count));
        on_done();
      });
}

// The drain of a proxy that is about to exit does not end.
void end_drain(WorkerContext& worker, std::function<void()> on_done) {
  worker.ask_all(
      [](WorkerContext& each) {
        if (each.drain && each.drain->end == Instant::max()) {
          each.loop().cancel(each.drain->timer);
          each.drain.reset();
          each.contents().for_each_client([](Client& client) { client.notice.is_sent = false; });
        }
        return std::string();
      },
      [on_done = std::move(on_done)](std::span<const std::string>) { on_done(); });
}

void close_all_clients(WorkerContext& worker, std::function<void()> on_begun) {
  worker.ask_all(
      [](WorkerContext& each) {
        CHECK(each.drain && each.drain->end != Instant::max());
        each.drain->closes_all = true;
        urge_clients(each);
        return std::string();
      },
      [on_begun = std::move(on_begun)](std::span<const std::string>) { on_begun(); });
}

void count_leaving_clients(WorkerContext& worker, std::function<void(std::size_t)> on_count) {
  ask_workers<std::size_t>(
      worker,
      [](WorkerContext& each) {
        return each.drain->closes_all ? each.contents().count_clients() : count_clients(each, true);
      },
      [on_count = std::move(on_count)](const std::vector<std::size_t>& counts) {
        on_count(total_of(counts));
      });
}

}  // namespace banyan::proxy
