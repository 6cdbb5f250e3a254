#include "programs/banyan/takeover/exchange.h"

#include <fmt/format.h>

#include <thread>

#include "os/process.h"

namespace banyan::takeover {

using doctor::field;
using doctor::Fields;
using doctor::number;
using doctor::RemoteServer;

namespace {

constexpr Duration kPollInterval = 5ms;            // between two checks of a replica's progress
constexpr Duration kCatchUpMax = 10s;              // while writes are paused
constexpr std::chrono::seconds kStallTimeout{60};  // without progress in a full synchronisation
constexpr std::int64_t kCopiesMax = 3;  // attempts of one replica at a full synchronisation

Result<> send_command(RemoteServer& server, const std::vector<std::string>& words) {
  TRY_DO(server.ask(words));
  return {};
}

Result<> set_port(RemoteServer& server, std::uint16_t port) {
  return send_command(server, {"CONFIG", "SET", "port", std::to_string(port)});
}

Result<> pause_writes(RemoteServer& server) {
  const auto pause = std::chrono::milliseconds(kPause).count();
  return send_command(server, {"CLIENT", "PAUSE", std::to_string(pause), "WRITE"});
}

Result<> wait_until_caught_up(RemoteServer& primary, RemoteServer& replica) {
  TRY(const Fields end, primary.info("replication"));
  const std::int64_t offset = number(end, "master_repl_offset");
  const Instant until = os::monotonic_now() + kCatchUpMax;
  while (true) {
    TRY(const Fields state, replica.info("replication"));
    if (field(state, "master_link_status") == "up" && number(state, "slave_repl_offset") >= offset)
      return {};
    if (os::monotonic_now() > until)
      return fail(fmt::format("{} has not caught up within {} s", replica.name(),
                              kCatchUpMax / Duration(1s)));
    std::this_thread::sleep_for(kPollInterval);
  }
}

Result<std::uint16_t> leave_port(const Side& side) {
  Error why{Errc::err, "no port is free"};
  for (const std::uint16_t port : side.other_ports) {
    const Result<> set = set_port(side.server, port);
    if (set) return port;
    why = set.error();
  }
  return std::unexpected(why);
}

// Makes the old primary the primary again, and resumes the clients that were paused.
Result<std::uint16_t> roll_back(RemoteServer& primary, std::uint16_t port, Error why) {
  const Result<> leads = send_command(primary, {"REPLICAOF", "NO", "ONE"});
  const Result<> listens = set_port(primary, port);
  const Result<> goes_on = send_command(primary, {"CLIENT", "UNPAUSE"});
  for (const Result<>& step : {leads, listens, goes_on})
    if (!step)
      return fail(fmt::format("{}; in addition, {} could not be restored as the primary: {}",
                              why.text(), primary.name(), step.error().text()));
  return std::unexpected(std::move(why));
}

// Disconnects the clients. They reconnect to the same port, and so reach the new primary.
void disconnect_clients(RemoteServer& server) {
  for (const char* type : {"normal", "pubsub"})
    (void)server.ask({"CLIENT", "KILL", "TYPE", type, "SKIPME", "yes"});
  (void)server.ask({"CLIENT", "UNPAUSE"});
}

Result<> set_read_only(RemoteServer& server, const std::string& value) {
  return send_command(server, {"CONFIG", "SET", "replica-read-only", value});
}

Result<std::uint16_t> swap_roles(const Side& primary, const Side& replica, std::uint16_t port,
                                 const std::function<Result<>()>& verify) {
  // The new primary will be at this host.
  const std::string host = primary.server.access().address.host;
  TRY_DO(pause_writes(primary.server));
  Result<> done = wait_until_caught_up(primary.server, replica.server);
  if (done && verify) done = verify();
  if (done) done = send_command(replica.server, {"REPLICAOF", "NO", "ONE"});
  if (!done) {
    (void)primary.server.ask({"CLIENT", "UNPAUSE"});
    return std::unexpected(done.error());
  }
  done = pause_writes(primary.server);  // renews the pause, part of which catching up has used
  const Result<std::uint16_t> other = done ? leave_port(primary) : std::unexpected(done.error());
  if (!other) return roll_back(primary.server, port, other.error());
  done = send_command(primary.server, {"REPLICAOF", host, std::to_string(port)});
  if (done) done = set_port(replica.server, port);
  if (!done) return roll_back(primary.server, port, done.error());
  disconnect_clients(primary.server);
  return *other;
}

}  // namespace

// Clients of a Unix socket stay with the old primary, which must not acknowledge their writes.
Result<std::uint16_t> exchange(Side primary, Side replica, std::uint16_t port,
                               const std::function<Result<>()>& verify) {
  TRY(const Fields settings, primary.server.config("replica-read-only"));
  const bool is_writable = field(settings, "replica-read-only") == "no";
  if (is_writable) TRY_DO(set_read_only(primary.server, "yes"));
  Result<std::uint16_t> other = swap_roles(primary, replica, port, verify);
  // The primary keeps the operator's setting. It has no effect on a primary, so a failure is
  // ignored.
  if (is_writable) (void)set_read_only(other ? replica.server : primary.server, "no");
  return other;
}

Result<> wait_until_it_follows(RemoteServer& server, const std::function<Result<>()>& may_go_on) {
  Instant last_progress = os::monotonic_now();
  while (true) {
    TRY(const Fields state, server.info("default"));
    if (field(state, "master_link_status") == "up") return {};
    if (const std::string& why = field(state, "master_sync_error"); !why.empty())
      return fail(fmt::format("{} cannot load the data of the primary: {}", server.name(), why));
    if (may_go_on) TRY_DO(may_go_on());
    const Instant now = os::monotonic_now();
    // While loading, it reads nothing from the primary.
    if (field(state, "loading") == "1") last_progress = now;
    // Making a snapshot may take long, but the primary sends keepalives in the meantime.
    if (field(state, "master_sync_in_progress") == "1" &&
        number(state, "master_sync_last_io_seconds_ago") * 1s < kStallTimeout)
      last_progress = now;
    if (now - last_progress > kStallTimeout)
      return fail(server.name() + " gets no data from the primary; its log says why");
    std::this_thread::sleep_for(kPollInterval);
  }
}

Result<Fields> copy_afresh(RemoteServer& primary, RemoteServer& replica) {
  const doctor::Access& access = primary.access();
  TRY(const Fields leader, primary.info());
  TRY(Fields before, replica.info());
  // The password may have changed since the present link was opened.
  TRY_DO(send_command(replica,
                      {"CONFIG", "SET", "masteruser", access.user, "masterauth", access.password}));
  // Promoting the replica starts a new replication history, which forces a full synchronisation.
  TRY_DO(send_command(replica, {"REPLICAOF", "NO", "ONE"}));
  TRY_DO(send_command(replica,
                      {"REPLICAOF", access.address.host, std::to_string(access.address.port)}));
  // A Redis that cannot load a snapshot requests another one indefinitely, so the attempts are
  // counted.
  const std::int64_t syncs_max =
      number(leader, "sync_full") + number(leader, "connected_slaves") + kCopiesMax;
  const auto may_go_on = [&]() -> Result<> {
    TRY(const Fields stats, primary.info("stats"));
    if (number(stats, "sync_full") <= syncs_max) return {};
    return fail(replica.name() + " cannot load the data of the primary; its log says why");
  };
  TRY_DO(wait_until_it_follows(replica, may_go_on));
  return before;
}

}  // namespace banyan::takeover
