#include "dispatch/guarded_commands.h"

namespace banyan::dispatch {

using commands::Flag;
using commands::has;

// For a script that has declared its flags, `may_replicate` has been replaced by `write` or
// removed.
bool may_write(const commands::CommandSpec& spec, Flag flags) {
  return has(flags, Flag::write) ||
         (spec.group == commands::Group::scripting && has(flags, Flag::may_replicate));
}

bool is_guarded(const ClientState& state, const commands::CommandSpec& spec) {
  if (!has(spec.flags, Flag::runs_queue)) return may_write(spec, spec.flags);
  return state.transaction.may_write && !state.transaction.broken;
}

void begin_guarded(commands::Session& session, const commands::CommandSpec& spec) {
  ClientState& state = state_of(session);
  state.guarded = {.may_write = is_guarded(state, spec), .wrote_before = session.last_write_offset};
}

// Some commands that are not writes append to the log as well, such as PUBLISH.
bool pass_reply(commands::Session& session, Bytes reply, resp::Output& output) {
  ClientState* const state = find_state(session);
  const auto command = state == nullptr ? std::nullopt : std::exchange(state->guarded, {});
  if (!command || state->guard == nullptr ||
      (!command->may_write && command->wrote_before == session.last_write_offset)) {
    output.append(reply);
    return true;
  }
  state->guard->hold(std::string(reply));
  return false;
}

}  // namespace banyan::dispatch
