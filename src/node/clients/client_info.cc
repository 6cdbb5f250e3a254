#include "node/clients/client_info.h"

#include <fmt/core.h>

#include "node/clients/client_handlers.h"
#include "node/clients/worker.h"

namespace banyan::node {

namespace {

// Redis keeps replies up to this size in the client itself, and longer ones in its reply list.
constexpr std::size_t kOwnBufferBytes = 16 * 1024;

std::string_view events_of(const Connection& connection) {
  if (connection.is_closing()) return "";
  return connection.awaits_room() ? "rw" : "r";
}

}  // namespace

std::string flags_of(const Connection& connection) {
  const ClientSession& s = connection.session();
  std::string flags;
  const dispatch::ClientState* state = dispatch::find_state(s);
  if (state != nullptr && !state->subscriptions.of(dispatch::Topic::commands).empty()) flags += 'O';
  if (connection.is_subscribed()) flags += 'P';
  if (state != nullptr && state->transaction.open) flags += 'x';
  if (connection.is_blocked()) flags += 'b';
  if (state != nullptr && state->tracking.is_on()) {
    flags += 't';
    if (state->tracking.is_receiver_gone) flags += 'R';
    if (state->tracking.mode == dispatch::Tracking::Mode::prefixes) flags += 'B';
  }
  if (state != nullptr && state->watches.dirty) flags += 'd';
  if (s.close_after_reply) flags += 'c';
  if (connection.is_closing()) flags += 'A';
  if (!connection.local().path.empty()) flags += 'U';
  if (s.reads_replica) flags += 'r';
  if (s.no_evict) flags += 'e';
  if (s.no_touch) flags += 'T';
  if (s.is_import_source) flags += 'I';
  return flags.empty() ? "N" : flags;
}

std::string describe_client(const Connection& connection, Instant now, std::size_t argument_bytes) {
  const ClientSession& s = connection.session();
  const std::size_t buffer = connection.output().memory_bytes();
  ClientFigures figures{
      .local_address = connection.local().to_string(),
      .descriptor = connection.descriptor(),
      .flags = flags_of(connection),
      .events = events_of(connection),
      .argument_bytes = argument_bytes,
      .input_bytes = connection.input_bytes(),
      .input_free_bytes = connection.input_free_bytes(),
      .output_bytes = connection.output().size(),
      .output_capacity = buffer,
      .memory_bytes = connection.memory_bytes() + argument_bytes,
      .bytes_in = s.bytes_in,
      .bytes_out = s.bytes_out,
  };
  if (const dispatch::ClientState* state = dispatch::find_state(s)) {
    figures.channels = state->subscriptions.of(dispatch::Topic::channel).size();
    figures.patterns = state->subscriptions.of(dispatch::Topic::pattern).size();
    figures.shard_channels = state->subscriptions.of(dispatch::Topic::shard_channel).size();
    figures.queued_bytes = state->transaction.memory_bytes;
    figures.watched_keys = state->watches.keys.size();
    if (state->transaction.open)
      figures.queued_commands = static_cast<std::int64_t>(state->transaction.commands.size());
  }
  return describe_client(s, figures, now);
}

std::string describe_client(const commands::Session& s, const ClientFigures& f, Instant now) {
  const auto seconds = [&](Instant since) {
    // A time that another worker noted may be later than this worker's cached time.
    return std::max<std::int64_t>(0, std::chrono::floor<std::chrono::seconds>(now - since).count());
  };
  const bool fits = f.output_bytes <= kOwnBufferBytes;
  return fmt::format(
      "id={} addr={} laddr={} fd={} name={} age={} idle={} flags={} db={} sub={} psub={} ssub={} "
      "multi={} watch={} qbuf={} qbuf-free={} argv-mem={} multi-mem={} rbs={} rbp={} obl={} oll={} "
      "omem={} "
      "tot-mem={} events={} cmd={} user={} redir={} resp={} lib-name={} lib-ver={} tot-net-in={} "
      "tot-net-out={} tot-cmds={}",
      s.id, s.peer, f.local_address, f.descriptor, s.name, seconds(s.created), seconds(s.last_used),
      f.flags, s.database, f.channels, f.patterns, f.shard_channels, f.queued_commands,
      f.watched_keys, f.input_bytes, f.input_free_bytes, f.argument_bytes, f.queued_bytes,
      std::min(f.output_capacity, kOwnBufferBytes), std::min(f.output_bytes, kOwnBufferBytes),
      fits ? f.output_bytes : 0,
      fits ? 0 : (f.output_capacity + kOwnBufferBytes - 1) / kOwnBufferBytes,
      fits ? 0 : f.output_capacity, f.memory_bytes, f.events,
      s.last_command.empty() ? "NULL" : s.last_command, user_name(s), redirection_of(s),
      static_cast<int>(s.protocol), s.library_name, s.library_version, f.bytes_in, f.bytes_out,
      s.commands);
}

}  // namespace banyan::node
