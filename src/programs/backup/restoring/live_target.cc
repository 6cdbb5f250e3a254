#include "programs/backup/restoring/live_target.h"

#include <fmt/core.h>

#include "commands/keys/dump_codec.h"
#include "resp/request_writer.h"

namespace banyan::backup {
namespace {

constexpr Bytes kKeySubject = "the key", kLibrarySubject = "the library";

// The reply is that of EXISTS or of FUNCTION LIST.
bool reports_presence(const resp::Value& reply) {
  return reply.integer > 0 || !reply.items.empty();
}

}  // namespace

Result<> LiveTarget::add_key(unsigned database, const store::Entry& entry, UnixMs expiry) {
  constexpr std::size_t kBatchKeys = 1000, kBatchBytes = std::size_t{1} << 20;
  const std::string deadline = std::to_string(expiry == kNoExpiry ? 0 : expiry);
  const std::string payload = is_dry_ ? "" : keys::dump_value(entry);
  std::vector<Bytes> words{"RESTORE", entry.key(), deadline, payload, "ABSTTL"};
  if (replaces_) words.emplace_back("REPLACE");
  if (is_dry_) words = {"EXISTS", entry.key()};
  Servers::Request& request = filling_.emplace_back(database, std::string(entry.key()));
  resp::append_command(request.command, words);
  request.may_repeat = replaces_ || is_dry_;
  filling_subjects_.emplace_back(kKeySubject, entry.key());
  filling_bytes_ += request.command.size();
  return filling_.size() < kBatchKeys && filling_bytes_ < kBatchBytes ? Result<>() : send_batch();
}

Result<> LiveTarget::add_function(const std::string& name, Bytes code) {
  TRY_DO(finish());
  TRY_DO(servers_.ask({"PING"}));
  std::vector<Bytes> words{"FUNCTION", "LOAD", code};
  if (replaces_) words = {"FUNCTION", "LOAD", "REPLACE", code};
  if (is_dry_) words = {"FUNCTION", "LIST", "LIBRARYNAME", name};
  Servers::Request& request = filling_.emplace_back();
  resp::append_command(request.command, words);
  request.may_repeat = replaces_ || is_dry_;
  filling_subjects_.emplace_back(kLibrarySubject, name);
  return {};
}

Result<> LiveTarget::finish() {
  TRY_DO(send_batch());
  return await_batch();
}

Result<> LiveTarget::send_batch() {
  TRY_DO(await_batch());
  sent_subjects_ = std::exchange(filling_subjects_, {});
  sent_ = servers_.start(std::exchange(filling_, {}));
  filling_bytes_ = 0;
  return {};
}

Result<> LiveTarget::await_batch() {
  constexpr std::uint64_t kExamplesMax = 3;
  if (!sent_.valid()) return {};
  TRY_IN(const Servers::Answers answers, sent_.get(), "write to the target");
  Result<> outcome;
  for (std::size_t i = 0; i < answers.size(); ++i) {
    const auto& [kind, name] = sent_subjects_[i];
    const auto error = std::ranges::find_if(answers[i], &resp::Value::is_error);
    const bool is_found = is_dry_ && std::ranges::any_of(answers[i], reports_presence);
    if (error == answers[i].end() && !is_found) {
      keys_written_ += kind == kKeySubject ? 1U : 0U;
      continue;
    }
    const std::string subject = fmt::format("{} {}", kind, resp::quoted(name.substr(0, 100)));
    if (is_found || error->text.starts_with("BUSYKEY") ||
        (error->text.starts_with("ERR Library") && error->text.ends_with("already exists"))) {
      if (++existing_.count <= kExamplesMax)
        existing_.examples += (existing_.count == 1 ? "" : ", ") + subject;
    } else if (outcome) {
      outcome = fail(fmt::format("the target refuses {}: {}", subject, error->text));
    }
  }
  return outcome;
}

}  // namespace banyan::backup
