#include "node/storage/replayed_writes.h"

#include <fmt/core.h>

#include "commands/keys/dump_codec.h"
#include "protocols/replication/types.h"

namespace banyan::node {

using commands::Flag;

bool changes_no_data(const commands::CommandSpec* spec, std::span<const Bytes> words) {
  if (spec == nullptr || spec->run == nullptr) return false;
  // DEBUG POPULATE adds keys, though DEBUG has no flag that says so.
  if (words.size() > 1 && equals_ignoring_case(words[0], "DEBUG") &&
      equals_ignoring_case(words[1], "POPULATE"))
    return false;
  return !has(spec->flags, Flag::write | Flag::may_replicate | Flag::in_stream);
}

bool may_leave_out(const config::Replication& settings, const commands::CommandSpec* spec,
                   const Error& error) {
  if (settings.propagation_errors == config::PropagationErrors::skip) return true;
  if (spec == nullptr || (settings.read_only && settings.ignore_maxmemory)) return false;
  return !is_not_understood(error);
}

// Redis gives all these replies the code ERR. Their wording is part of the protocol, which the
// transcripts compare with Redis.
bool is_not_understood(const Error& error) {
  const std::string line = error.reply_line();
  return error.code() == Errc::corrupt || line.contains("syntax error") ||
         line.contains("unknown") || line.contains("wrong number") || line.contains("payload") ||
         line.contains("Bad data format") || error.kind() == ErrorKind::foreign_rule;
}

std::string describe_failed_write(std::span<const Bytes> words, const commands::CommandSpec* spec,
                                  const Error& error) {
  return replication::printable(
      fmt::format("the command '{}': {}", words[0].substr(0, 64),
                  spec == nullptr ? "ERR unknown command" : error.reply_line()));
}

Result<> check_restore_payload(const commands::CommandSpec& spec, std::span<const Bytes> words,
                               const commands::Context& context) {
  if (spec.name != "restore" && spec.name != "restore-asking") return {};
  const persist::LoadOptions options{
      .limits = context.limits, .verify_checksum = context.verifies_dumps, .keep_expired = true};
  TRY(store::Entry* const entry, keys::restore_value(words[1], words[3], options));
  if (entry != nullptr) store::Entry::destroy(entry);
  return {};
}

}  // namespace banyan::node
