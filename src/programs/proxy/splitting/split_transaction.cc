#include "programs/proxy/splitting/split_transaction.h"

#include <fmt/core.h>

#include <algorithm>
#include <map>

#include "programs/proxy/core/reply_text.h"
#include "programs/proxy/splitting/split_call.h"

namespace banyan::proxy {
namespace {

bool has_replies(const Outcome& outcome) {
  return !outcome.failure && client::last_reply(outcome.replies).starts_with('*');
}

// Without MULTI, a server runs the commands one by one.
bool is_multi_refused(const Outcome& outcome) { return outcome.replies.starts_with("-NOPERM"); }

bool may_have_changed_data(const Outcome& outcome) {
  if (outcome.failure) return outcome.failure->may_have_run;
  return is_multi_refused(outcome) ||
         !client::last_reply(outcome.replies).starts_with("-EXECABORT");
}

class SplitTransaction final : public SplitCall {
 public:
  SplitTransaction(Client& client, const Request& exec, const Transaction& transaction)
      : SplitCall(client, exec, transaction.bytes()),
        preface_(transaction.preface()),
        preface_count_(transaction.preface_count()),
        is_readonly_(transaction.is_readonly()) {
    std::map<client::Place, std::size_t> part_of_place;
    for (const Transaction::Stretch& stretch : transaction.stretches()) {
      const auto [found, is_new] = part_of_place.try_emplace(stretch.place, parts_.size());
      if (is_new) parts_.push_back({.place = stretch.place});
      parts_[found->second].commands += stretch.commands;
      parts_[found->second].count += stretch.count;
      part_of_command_.insert(part_of_command_.end(), stretch.count, found->second);
    }
  }

  void start() {
    if (preface_.size() * parts_.size() > Transaction::kBytesMax)
      return reply(encode_error("ERR the transaction is too large for a proxy"));
    if (is_readonly_) return send_parts();
    std::vector<client::Command> commands;
    for (const Part& part : parts_)
      commands.push_back(make_rehearsal(part.place, part.commands, part.count));
    run(std::move(commands), [this](const Outcomes& outcomes) { on_rehearsed(outcomes); });
  }

 private:
  struct Part {
    client::Place place;
    std::string commands = {};
    std::uint32_t count = 0;
  };

  void on_rehearsed(const Outcomes& outcomes) {
    if (const auto bare = std::ranges::find_if(outcomes, is_multi_refused); bare != outcomes.end())
      return report_partial("the commands have run without a transaction: " + bare->describe());
    for (const Outcome& outcome : outcomes) {
      if (outcome.failure) return report({.failure = {{outcome.failure->error, false}}});
      if (outcome.is_bad() && !is_only_discard_refused(outcome))
        return reply(
            encode_error("EXECABORT Transaction discarded because of: " + outcome.describe()));
    }
    send_parts();
  }

  void send_parts() {
    std::vector<client::Command> commands;
    for (const Part& part : parts_) {
      client::Command& command =
          commands.emplace_back(make_transaction(part.place, part.commands, part.count));
      command.is_readonly = is_readonly_;
      command.bytes.insert(0, preface_);
      command.preface_bytes = static_cast<std::uint32_t>(preface_.size());
      command.preface_replies = preface_count_;
    }
    run(std::move(commands), [this](const Outcomes& outcomes) { on_ran(outcomes); });
  }

  void on_ran(const Outcomes& outcomes) {
    const auto failed = std::ranges::find_if_not(outcomes, has_replies);
    if (failed == outcomes.end()) return reply(join(outcomes));
    if (!is_readonly_ && std::ranges::any_of(outcomes, may_have_changed_data))
      return report_partial(
          fmt::format("{} of {} parts of the transaction failed: {}",
                      std::ssize(outcomes) - std::ranges::count_if(outcomes, has_replies),
                      outcomes.size(), failed->is_bad() ? failed->describe() : "no replies"));
    failed->failure ? report(*failed) : reply(client::last_reply(failed->replies));
  }

  std::string join(const Outcomes& outcomes) const {
    std::vector<Bytes> unread;
    for (const Outcome& outcome : outcomes)
      unread.push_back(after_header(client::last_reply(outcome.replies)));
    std::string out = fmt::format("*{}\r\n", part_of_command_.size());
    for (const std::size_t part : part_of_command_)
      out += unread[part].empty() ? null_bulk(protocol()) : client::take_reply(unread[part]);
    return out;
  }

  const std::string preface_;
  const std::uint8_t preface_count_;
  const bool is_readonly_;
  std::vector<Part> parts_;
  std::vector<std::size_t> part_of_command_;
};

}  // namespace

void run_split_transaction(Client& client, const Request& exec, const Transaction& transaction) {
  CHECK(transaction.is_split());
  (new SplitTransaction(client, exec, transaction))->start();
}

}  // namespace banyan::proxy
