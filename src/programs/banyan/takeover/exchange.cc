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

constexpr Duration kLook = 5ms;                     // between two looks at how far a replica is
constexpr Duration kCatchUpMax = 10s;               // with writes held back
constexpr std::chrono::seconds kStandstillMax{60};  // of a replica that copies the data
constexpr std::int64_t kCopiesMax = 3;  // attempts of one replica at a full synchronisation

Result<> tell(RemoteServer& server, std::vector<std::string> words) {
  TRY_DO(server.ask(std::move(words)));
  return {};
}

Result<> set_port(RemoteServer& server, std::uint16_t port) {
  return tell(server, {"CONFIG", "SET", "port", std::to_string(port)});
}

Result<> hold_writes(RemoteServer& server) {
  const auto pause = std::chrono::milliseconds(kPause).count();
  return tell(server, {"CLIENT", "PAUSE", std::to_string(pause), "WRITE"});
}

Result<> wait_until_in_step(RemoteServer& primary, RemoteServer& replica) {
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
    std::this_thread::sleep_for(kLook);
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

// The old primary leads again; clients that waited go on.
Result<std::uint16_t> take_back(RemoteServer& primary, std::uint16_t port, Error why) {
  const Result<> leads = tell(primary, {"REPLICAOF", "NO", "ONE"});
  const Result<> listens = set_port(primary, port);
  const Result<> goes_on = tell(primary, {"CLIENT", "UNPAUSE"});
  for (const Result<>& step : {leads, listens, goes_on})
    if (!step)
      return fail(fmt::format("{}; and {} could not be put back: {}", why.text(), primary.name(),
                              step.error().text()));
  return std::unexpected(std::move(why));
}

// Each gets its connection closed, and finds the new primary where it connects again.
void send_clients_away(RemoteServer& server) {
  for (const char* type : {"normal", "pubsub"})
    (void)server.ask({"CLIENT", "KILL", "TYPE", type, "SKIPME", "yes"});
  (void)server.ask({"CLIENT", "UNPAUSE"});
}

Result<> set_read_only(RemoteServer& server, const std::string& value) {
  return tell(server, {"CONFIG", "SET", "replica-read-only", value});
}

Result<std::uint16_t> change_places(const Side& primary, const Side& replica, std::uint16_t port,
                                    const std::function<Result<>()>& verify) {
  const std::string host = primary.server.access().address.host;  // the other one will have it
  TRY_DO(hold_writes(primary.server));
  Result<> done = wait_until_in_step(primary.server, replica.server);
  if (done && verify) done = verify();
  if (done) done = tell(replica.server, {"REPLICAOF", "NO", "ONE"});
  if (!done) {
    (void)primary.server.ask({"CLIENT", "UNPAUSE"});
    return std::unexpected(done.error());
  }
  done = hold_writes(primary.server);  // anew: catching up took some of the time
  const Result<std::uint16_t> other = done ? leave_port(primary) : std::unexpected(done.error());
  if (!other) return take_back(primary.server, port, other.error());
  done = tell(primary.server, {"REPLICAOF", host, std::to_string(port)});
  if (done) done = set_port(replica.server, port);
  if (!done) return take_back(primary.server, port, done.error());
  send_clients_away(primary.server);
  return *other;
}

}  // namespace

// Clients of a Unix socket stay with the old primary, which must not acknowledge their writes.
Result<std::uint16_t> exchange(Side primary, Side replica, std::uint16_t port,
                               const std::function<Result<>()>& verify) {
  TRY(const Fields settings, primary.server.config("replica-read-only"));
  const bool is_writable = field(settings, "replica-read-only") == "no";
  if (is_writable) TRY_DO(set_read_only(primary.server, "yes"));
  Result<std::uint16_t> other = change_places(primary, replica, port, verify);
  // The one that leads keeps the operator's choice. It has no effect there, so it may fail.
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
    if (field(state, "loading") == "1") last_progress = now;  // it reads nothing from the primary
    // The primary gives signs of life while it makes a snapshot, which may take long.
    if (field(state, "master_sync_in_progress") == "1" &&
        number(state, "master_sync_last_io_seconds_ago") * 1s < kStandstillMax)
      last_progress = now;
    if (now - last_progress > kStandstillMax)
      return fail(server.name() + " gets no data from the primary; its log says why");
    std::this_thread::sleep_for(kLook);
  }
}

Result<Fields> copy_afresh(RemoteServer& primary, RemoteServer& replica) {
  const doctor::Access& access = primary.access();
  TRY(const Fields leader, primary.info());
  TRY(Fields before, replica.info());
  // The password may have changed since the present link was opened.
  TRY_DO(
      tell(replica, {"CONFIG", "SET", "masteruser", access.user, "masterauth", access.password}));
  // It begins a history of its own, which the primary cannot continue.
  TRY_DO(tell(replica, {"REPLICAOF", "NO", "ONE"}));
  TRY_DO(tell(replica, {"REPLICAOF", access.address.host, std::to_string(access.address.port)}));
  // A Redis that cannot load a snapshot asks for the next one without end.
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
