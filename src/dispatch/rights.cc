#include "dispatch/rights.h"

#include <fmt/core.h>

#include "base/number.h"
#include "dispatch/client_state.h"

namespace banyan::dispatch {

using commands::Session;
using users::Denial;
using users::DenialContext;
using users::DenialReason;
using users::Denied;

namespace {

DenialReason reason_of(Denied what) {
  if (what == Denied::key) return DenialReason::key;
  if (what == Denied::database) return DenialReason::database;
  return what == Denied::channel ? DenialReason::channel : DenialReason::command;
}

Error no_longer_allowed(Denied what) {
  std::string_view reason = "no permission to execute the command or subcommand";
  if (what == Denied::key) reason = "no permission to touch the specified keys";
  if (what == Denied::database) reason = "no permission to access the database";
  if (what == Denied::channel)
    reason = "no permission to access one of the channels used as arguments";
  return {Errc::custom,
          fmt::format("NOPERM ACLs rules changed between the moment the transaction was "
                      "accumulated and the EXEC call. This command is no longer allowed for the "
                      "following reason: {}",
                      reason)};
}

DenialContext context_of(const Session& session, Occasion occasion) {
  if (occasion == Occasion::scripted) return DenialContext::script;
  const ClientState* state = find_state(session);
  const bool is_queued = state != nullptr && state->transaction.open;
  return is_queued || occasion == Occasion::executed ? DenialContext::transaction
                                                     : DenialContext::top_level;
}

// A command that is being queued will run in the database of the last queued SELECT.
unsigned database_of(const Session& session, const users::User& user) {
  const ClientState* state = find_state(session);
  if (state == nullptr || !user.rights().limits_databases()) return session.database;
  const auto& commands = state->transaction.commands;
  for (auto queued = commands.rbegin(); queued != commands.rend(); ++queued)
    if (queued->found.spec->name == "select")
      return static_cast<unsigned>(parse_int(queued->words.get()[1]).value_or(session.database));
  return session.database;
}

}  // namespace

Result<> check_rights(const Shared& shared, Session& session, const commands::Found& found,
                      std::span<const Bytes> words, Occasion occasion) {
  if (!session.is_limited()) return {};
  const users::User& user = users::user_of(session);
  const Denial denial = user.check(found, words, database_of(session, user));
  if (!denial) return {};
  if (occasion == Occasion::received) session.last_command = found.spec->name;
  if (occasion == Occasion::executed) session.last_command = "exec";
  if (shared.refusals != nullptr)
    shared.refusals->on_refused(
        {.session = session,
         .reason = reason_of(denial.what),
         .context = context_of(session, occasion),
         .object = denial.what == Denied::command ? Bytes(found.spec->name) : words[denial.word],
         .has_connection = occasion != Occasion::resumed});
  if (occasion == Occasion::executed) return std::unexpected(no_longer_allowed(denial.what));
  const std::string reason = describe(denial, user, *found.spec, words, false);
  if (occasion == Occasion::scripted) return fail("ACL failure in script: " + reason);
  return fail(Errc::custom, "NOPERM " + reason);
}

}  // namespace banyan::dispatch
