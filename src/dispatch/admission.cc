#include "dispatch/admission.h"

#include <fmt/core.h>

#include "base/glob.h"
#include "dispatch/client_state.h"

namespace banyan::dispatch {

using commands::CommandSpec;
using commands::Flag;
using commands::has;
using commands::Session;
using commands::SessionKind;

namespace {

// A word for an error message: cut, so that an error is no copy of what the client sent.
Bytes excerpt(Bytes word) { return word.substr(0, 128); }

Error unknown_command(std::span<const Bytes> words) {
  std::string arguments;
  for (std::size_t i = 1; i < words.size() && arguments.size() < 128; ++i)
    arguments += fmt::format("'{}' ", excerpt(words[i]).substr(0, 128 - arguments.size()));
  return {Errc::err, fmt::format("unknown command '{}', with args beginning with: {}",
                                 excerpt(words[0]), arguments)};
}

Error unknown_subcommand(const CommandSpec& container, Bytes word) {
  return {Errc::err, fmt::format("unknown subcommand '{}'. Try {} HELP.", excerpt(word),
                                 upper(container.name))};
}

// EXEC is refused when one of its commands would be.
Flag flags_of(const Session& session, const CommandSpec& spec) {
  const ClientState* state = find_state(session);
  if (state == nullptr || !has(spec.flags, Flag::runs_queue)) return spec.flags;
  constexpr Flag kRefused =
      Flag::write | Flag::readonly | Flag::deny_oom | Flag::may_replicate | Flag::no_async_loading;
  constexpr Flag kAllowed = Flag::loading | Flag::stale;
  const Transaction& transaction = state->transaction;
  return (spec.flags & (~kAllowed | transaction.all)) | (transaction.any & kRefused);
}

// Replicas may come and show what they have. Sentinels take an error to PING for a dead primary.
Result<> admit_unless_led(Standing standing, const CommandSpec& spec, Flag flags) {
  if (has(flags, Flag::write | Flag::readonly | Flag::may_replicate))
    return fail(Errc::custom, "LOADING This primary does not know yet whether it still leads.");
  if (standing == Standing::behind && spec.name == "ping")
    return fail(Errc::custom,
                "STALE A replica holds newer data than this primary, or this primary has lost its "
                "majority of voters.");
  return {};
}

// An error to PING starts the failure timeout of Sentinels, also of those of Redis. A primary that
// no replica could replace gains nothing by that, and would lose the clients that only read.
Result<> admit_with_silent_disk(const Policy& policy, const CommandSpec& spec, Flag flags) {
  const bool is_refused = spec.name == "ping"
                              ? policy.has_replicas.load(std::memory_order_relaxed)
                              : policy.disk == Disk::hangs && has(flags, Flag::write);
  if (is_refused) return std::unexpected(disk_is_silent());
  return {};
}

// Clients and scripts wait for the end of loading with PING. Sentinels take this error for a sign
// of life, but need PUBLISH to find each other.
Result<> admit_while_site_waits(const SiteWait& wait, const CommandSpec& spec, Flag flags) {
  const bool is_refused = spec.name == "ping"
                              ? wait.scope == SiteWait::Scope::data_and_ping
                              : !has(flags, Flag::loading) &&
                                    has(flags, Flag::write | Flag::readonly | Flag::may_replicate);
  if (is_refused) return fail(Errc::custom, wait.error);
  return {};
}

Result<> admit_on_primary(const Policy& policy, const CommandSpec& spec, Flag flags) {
  if (policy.site_wait.scope >= SiteWait::Scope::data && policy.standing == Standing::leads)
    TRY_DO(admit_while_site_waits(policy.site_wait, spec, flags));
  const bool writes = has(flags, Flag::write);
  // A value that the disk has damaged makes all snapshots fail, until its key is deleted.
  const bool may_mend =
      !policy.data_disk_error.empty() && (spec.name == "del" || spec.name == "unlink");
  if (policy.save_failed && !may_mend && (writes || has(flags, Flag::needs_saves)))
    return fail(Errc::custom,
                "MISCONF Redis is configured to save RDB snapshots, but it's currently unable to "
                "persist to disk. Commands that may modify the data set are disabled, because this "
                "instance is configured to report errors during writes if RDB snapshotting fails "
                "(stop-writes-on-bgsave-error option). Please check the Redis logs for details "
                "about the RDB error.");
  if (!policy.aof_error.empty() && (writes || has(flags, Flag::needs_saves)))
    return fail(Errc::custom, "MISCONF Errors writing to the AOF file: " + policy.aof_error);
  if (policy.disk != Disk::works) TRY_DO(admit_with_silent_disk(policy, spec, flags));
  if (policy.lacks_good_replicas && writes)
    return fail(Errc::custom, "NOREPLICAS Not enough good replicas to write.");
  if (policy.replicas_lag && writes)
    return fail(Errc::custom,
                "NOREPLICAS Not enough good replicas to write: none is within primary-max-lag." +
                    (policy.lag_cause.empty() ? "" : " " + policy.lag_cause));
  return {};
}

Result<> admit_on_replica(const Policy& policy, const Session& session, const Attempt& attempt,
                          Flag flags) {
  const bool writes = has(flags, Flag::write), reads = has(flags, Flag::readonly);
  const ClientState* state = find_state(session);
  if (state != nullptr && state->follows_redirects &&
      (writes || (reads && !session.reads_replica && !attempt.is_scripted)))
    return fail(Errc::custom, "REDIRECT " + policy.primary);
  if (writes && policy.replica_read_only) return fail(Errc::read_only);
  if (reads && attempt.now >= policy.fresh_until.load(std::memory_order_relaxed))
    return fail(Errc::custom,
                fmt::format("BEHIND {} is the primary; this replica lags by more than "
                            "replica-max-lag",
                            policy.primary));
  if (!policy.link_is_up && !policy.serve_stale_data && !has(flags, Flag::stale))
    return fail(Errc::custom,
                "MASTERDOWN Link with MASTER is down and replica-serve-stale-data is set to 'no'.");
  return {};
}

}  // namespace

bool is_paused(const Policy& policy, const Session& session, const CommandSpec& spec) {
  if (session.kind == SessionKind::replica) return false;
  switch (policy.pause) {
    case PauseKind::none:
      return false;
    case PauseKind::write:
      return has(flags_of(session, spec), Flag::write | Flag::may_replicate);
    case PauseKind::all:
      return !has(spec.flags, Flag::no_auth | Flag::while_paused);
  }
  return false;
}

// PUBLISH is not held, because the hello of a Sentinel would hold up its PING. A script that does
// not declare whether it writes is held like a write, and is refused only when it tries one.
bool waits_for_replicas(const Policy& policy, const Session& session, const CommandSpec& spec) {
  return session.kind == SessionKind::normal && !policy.replicas_lag &&
         has(flags_of(session, spec), Flag::write | Flag::may_replicate) &&
         (has(spec.flags, Flag::write | Flag::runs_queue) ||
          spec.group == commands::Group::scripting);
}

bool names_primary(const Error& refusal) { return refusal.describe().starts_with("REDIRECT "); }

// A client that understands READONLY has left before its connection is a second old. Closing the
// connection sooner would leave it in doubt about the rest of its pipeline.
bool is_misdirected(const Policy& policy, const Session& session, const Error& refusal,
                    Instant now) {
  constexpr Duration kLongestMisdirection = 60s, kTimeToLeave = 1s;
  return refusal.code() == Errc::read_only && session.is_client() &&
         session.created >= policy.dismissed_clients_at &&
         session.created - policy.dismissed_clients_at < kLongestMisdirection &&
         now - session.created >= kTimeToLeave;
}

bool awaits_new_primary(const Policy& policy, const Session& session, const CommandSpec& spec) {
  const ClientState* state = find_state(session);
  if (!policy.hands_over || !policy.is_replica || state == nullptr || !state->follows_redirects)
    return false;
  const Flag flags = flags_of(session, spec);
  return has(flags, Flag::write | Flag::may_replicate) ||
         (has(flags, Flag::readonly) && !session.reads_replica);
}

Result<> admit_by_policy(const Policy& policy, const Session& session, const Attempt& attempt) {
  // What a file or our primary says was admitted before.
  if (session.kind == SessionKind::internal || session.kind == SessionKind::primary) return {};
  const CommandSpec& spec = attempt.spec;
  const Flag flags = flags_of(session, spec);
  if (attempt.lease_is_over && has(flags, Flag::write))
    return fail(Errc::custom,
                "NOREPLICAS No majority of the Sentinels says that this primary still leads.");
  if (!policy.restricted) return {};
  if (policy.loading && !has(flags, Flag::loading)) return fail(Errc::loading);
  if (policy.standing != Standing::leads) TRY_DO(admit_unless_led(policy.standing, spec, flags));
  // Sentinels then replace this primary, and do not promote this replica.
  if (!policy.data_disk_error.empty() && spec.name == "ping" &&
      (policy.is_replica || policy.has_replicas.load(std::memory_order_relaxed)))
    return fail(Errc::custom, "MISCONF " + policy.data_disk_error);
  TRY_DO(policy.is_replica ? admit_on_replica(policy, session, attempt, flags)
                           : admit_on_primary(policy, spec, flags));
  const bool has_keys = !attempt.keys.empty() || has(spec.flags, Flag::runs_queue) ||
                        spec.group == commands::Group::search;
  if (policy.site_lags && session.kind == SessionKind::normal && has(flags, Flag::write) &&
      has_keys)
    return fail(Errc::custom, "SITELAG Another site exceeds active-max-lag");
  return admit_at_home(policy, session, spec, attempt.keys);
}

Result<> admit_at_home(const Policy& policy, const Session& session, const CommandSpec& spec,
                       std::span<const store::Key> keys) {
  if (session.kind != SessionKind::normal || !has(spec.flags, Flag::write)) return {};
  for (const store::Key& key : keys) {
    const auto home = std::ranges::find_if(
        policy.other_homes, [&](const Home& each) { return glob_match(each.pattern, key.text); });
    if (home != policy.other_homes.end() && !home->site.empty())
      return fail(Errc::custom,
                  fmt::format("HOMESITE {} is written at {}", excerpt(key.text), home->site));
    if (home != policy.other_homes.end() && policy.site_wait.scope != SiteWait::Scope::nothing)
      return fail(Errc::custom, policy.site_wait.error);
  }
  return {};
}

Error disk_is_silent() {
  return {Errc::custom,
          "MISCONF The disk of the append-only file does not answer, so writes cannot be "
          "acknowledged. Check the device that holds 'dir'."};
}

Result<> admit(const Session& session, const commands::Found& found, std::span<const Bytes> words) {
  const CommandSpec* spec = found.spec;
  if (spec == nullptr) return std::unexpected(unknown_command(words));
  if (spec->run == nullptr) {
    if (words.size() < 2)
      return fail(fmt::format("wrong number of arguments for '{}' command", spec->name));
    return std::unexpected(unknown_subcommand(*spec, words[1]));
  }
  if (!spec->arity.accepts(words.size()))
    return fail(fmt::format("wrong number of arguments for '{}' command", spec->name));
  if (!session.authenticated && !has(spec->flags, Flag::no_auth)) return fail(Errc::no_auth);
  const ClientState* state = find_state(session);
  if (state != nullptr && state->transaction.open && has(spec->flags, Flag::no_multi))
    return fail("Command not allowed inside a transaction");
  return {};
}

Result<> admit_subscriber(const Session& session, const CommandSpec& spec) {
  const ClientState* state = find_state(session);
  if (state == nullptr) return {};
  if (!state->subscriptions.of(Topic::commands).empty() &&
      has(spec.flags, Flag::write | Flag::readonly | Flag::may_replicate))
    return fail("Replica can't interact with the keyspace");  // Redis's words for MONITOR's clients
  if (session.protocol != resp::Protocol::resp2 || !state->subscriptions.any() ||
      has(spec.flags, Flag::for_subscribers))
    return {};
  return fail(
      fmt::format("Can't execute '{}': only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / QUIT / "
                  "RESET are allowed in this context",
                  spec.name));
}

Error execabort(const Error& reason) {
  return {Errc::custom,
          "EXECABORT Transaction discarded because of: " +
              (reason.code() == Errc::err ? std::string(reason.text()) : reason.reply_line())};
}

bool is_browser_word(Bytes word) {
  return equals_ignoring_case(word, "post") || equals_ignoring_case(word, "host:");
}

}  // namespace banyan::dispatch
