#include "dispatch/runner.h"

#include "resp/request_writer.h"

namespace banyan::dispatch {

using commands::ExpiryMode;
using commands::Session;
using commands::SessionKind;

// A write must delete the expired data that it meets, because its replicas would find them. Other
// commands leave them if somebody else may still renew them (a primary, a copying tool or another
// site), or if the data set must not change.
ExpiryMode Runner::choose_expiry(const Session& session, const commands::CommandSpec& spec) const {
  const Policy& policy = shared_.policy;
  const bool is_imported = session.is_import_source && policy.imports && !policy.is_replica;
  const bool is_held = policy.loading || policy.is_replica || policy.pause != PauseKind::none;
  if (session.imports_slots || is_imported || (is_held && session.kind != SessionKind::normal))
    return ExpiryMode::ignore;
  const bool writes = has(spec.flags, commands::Flag::write);
  if (policy.is_replica) return writes ? ExpiryMode::remove_locally : ExpiryMode::hide;
  const bool is_left = is_held || policy.imports || context_.site != nullptr;
  return is_left && (!writes || has(spec.flags, commands::Flag::probes)) ? ExpiryMode::hide
                                                                         : ExpiryMode::remove;
}

void Runner::begin_change() {
  client_ = 0;
  context_.expiry = ExpiryMode::remove;
  context_.effects.begin(shared_.log.active() && !shared_.policy.is_replica &&
                         !shared_.policy.loading);
}

Result<> Runner::invoke(Session& session, const Invocation& command, resp::Output& output) {
  return invoke_hot(session, command, output);
}

void Runner::invoke_once(Session& session, const Invocation& command, const ReceiptTicket& ticket,
                         resp::Output& output) {
  if (const auto kept = shared_.receipts.find(ticket)) return output.append(*kept);
  resp::Output reply;
  const bool is_done = invoke(session, command, reply).has_value() && !context_.wait;
  const std::string text = reply.text();
  output.append(text);
  if (!is_done || context_.effects.dirty() == 0) return;
  const resp::ReceiptNote note{ticket.owner, ticket.number, text};
  // The log of an active site goes to the other sites, which read the arguments of its PINGs.
  if (shared_.receipts.keep(note, host_.host_loop().now()) && context_.effects.wanted() &&
      context_.site == nullptr)
    context_.effects.before({"PING", note.text()});
}

// A command that must wait is looked at when it is served.
void Runner::observe(const Session& session, const Invocation& command, std::size_t reply_bytes) {
  if (context_.wait) return;
  const Observation& wanted = shared_.observation;
  const commands::CommandSpec& spec = *command.found.spec;
  const std::size_t request_bytes = resp::command_size(command.words);
  if (shared_.slow_commands != nullptr && session.kind == SessionKind::normal) {
    if (request_bytes > wanted.large_request_bytes)
      shared_.slow_commands->on_large(worker_, session, spec, command.words,
                                      {false, request_bytes, context_.now});
    if (reply_bytes > wanted.large_reply_bytes)
      shared_.slow_commands->on_large(worker_, session, spec, command.words,
                                      {true, reply_bytes, context_.now});
  }
  // The commands within a script or a transaction count by themselves.
  const bool runs_others =
      spec.group == commands::Group::scripting || has(spec.flags, commands::Flag::runs_queue);
  if (wanted.tracks_keys && !runs_others && wanted.hot_keys->is_active(context_.now))
    wanted.hot_keys->note(
        worker_, has(spec.flags, commands::Flag::pubsub) ? command.keys.first(0) : command.keys,
        {static_cast<std::uint64_t>(read_ticks() - last_ticks_), request_bytes + reply_bytes},
        context_.rng);
  if (stats_.slots.empty() || command.keys.empty()) return;
  // Counted for the slot of the first key: most commands use only one slot.
  SlotStats& slot = stats_.slots.at(command.keys.front().table);
  ++(has(spec.flags, commands::Flag::write) ? slot.writes : slot.reads);
  slot.bytes_in += request_bytes;
  slot.bytes_out += reply_bytes;
  slot.ticks += read_ticks() - last_ticks_;
}

void Runner::count(Session& session, const Invocation& command) { count_hot(session, command); }

// Behind it in the batch it is later; a transaction has one time.
void Runner::end_slow(const Session& session, const Invocation& command, Ticks took) {
  const UnixMs began = context_.now;
  if (!gathering_) context_.now = host_.host_loop().unix_ms();
  if (shared_.slow_commands != nullptr)
    shared_.slow_commands->on_slow(worker_, session, *command.found.spec, command.words, took,
                                   began);
}

std::int64_t Runner::append(unsigned database, std::span<const Bytes> words, Bytes raw) {
  const commands::Effects& effects = context_.effects;
  const bool is_verbatim = effects.verbatim() && effects.dirty() != 0 && effects.count() == 0;
  const bool is_long = raw.empty() && !words.empty() && !context_.apart.empty();
  // With rename-command the bytes received may have another name than the words.
  if (is_verbatim && (raw.starts_with('*') || is_long) && !gathering_ &&
      !shared_.registry.has_renames()) {
    const log::EntryInfo info{.database = static_cast<std::uint16_t>(database),
                              .time = context_.now};
    if (!is_long) return stats_.last_write = shared_.log.append(info, raw, worker_).bytes();
    std::string headers;
    return stats_.last_write =
               shared_.log.append(info, resp::command_pieces(words, headers), worker_).bytes();
  }
  block_.add(database, effects, words);
  return gathering_ ? 0 : end_block();
}

std::int64_t Runner::end_block() {
  gathering_ = false;
  if (block_.empty()) return 0;
  const bool has_write = block_.has_write();
  const std::int64_t end = block_.append_to(shared_.log, context_.now, worker_).bytes();
  if (has_write) stats_.last_write = end;
  return end;
}

void Runner::count_error(const Error& error) {
  if (error.code() == Errc::corrupt) host_.on_corrupt_data(error);
  const std::string line = error.reply_line();
  const Bytes code = Bytes(line).substr(0, line.find(' '));
  ++stats_.error_replies;
  const auto found = stats_.errors.find(code);
  if (found != stats_.errors.end()) {
    ++found->second;
  } else if (stats_.errors.size() < kErrorCodesMax) {
    stats_.errors.emplace(code, 1);
  }
}

}  // namespace banyan::dispatch
