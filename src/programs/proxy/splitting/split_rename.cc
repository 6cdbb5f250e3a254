#include "programs/proxy/splitting/split_rename.h"

#include <algorithm>

#include "base/hash.h"
#include "client/refusal.h"
#include "data/persist/value_module.h"
#include "programs/proxy/core/reply_text.h"
#include "programs/proxy/splitting/split_call.h"
#include "resp/request_writer.h"

namespace banyan::proxy {
namespace {

class SplitRename final : public SplitCall {
 public:
  SplitRename(Client& client, const Request& request, bool replaces)
      : SplitCall(client, request, request.raw.size()),
        name_(request.facts->name),
        source_(request.words[1]),
        target_(request.words[2]),
        place_(router().place_of(source_)),
        replaces_(replaces) {}
  ~SplitRename() override { watch_.forget_watch(router()); }

  // The command names one key twice, because it must be valid in one slot. That also makes it
  // harmless if it does run, for a user who may not run MULTI.
  void rehearse(Duration pause = {}) {
    const std::string& key = is_copy() ? target_ : source_;
    std::vector<client::Command> commands;
    commands.push_back(
        make_rehearsal(router().place_of(key), resp::encode_command({name_, key, key}), 1));
    if (!is_copy())
      commands.push_back({.bytes = resp::encode_command({"BANYAN.CUSTODY", "COPIED", "0", "0"}),
                          .place = router().place_of(target_),
                          .is_readonly = true});
    run(
        std::move(commands),
        [this](const Outcomes& outcomes) {
          if (outcomes[0].is_bad() && !is_only_discard_refused(outcomes[0]))
            return give_up(outcomes[0]);
          is_copy() ? dump() : on_offer(outcomes[1]);
        },
        pause);
  }

 private:
  static constexpr Duration kPause = 20ms;

  bool is_copy() const { return name_ == "copy"; }

  // The source may be old, but its copy is a new write, which a failover could lose. The shard of
  // the destination must therefore take custody of it, as in a slot move. Redis and Valkey do not
  // know the question, and a user may lack the right to ask it.
  void on_offer(const Outcome& offer) {
    const Bytes error = offer.error();
    if (offer.is_bad() && !error.starts_with("-ERR") && !error.starts_with("-NOPERM"))
      return give_up(offer);
    asks_custody_ = !offer.is_bad();
    watch();
  }

  // A connection with a watch is not redirected or replaced by the Router. A key that has
  // already left a migrating slot can therefore be watched only when the whole slot has moved.
  void watch() {
    client::Command command = make({"WATCH", source_});
    command.may_write = false;
    command.session = watch_.begin_watch(router(), place_);
    run(std::move(command), [this](const Outcome& outcome) {
      watch_.confirm_watch();
      if (!outcome.is_bad()) return dump();
      watch_.close_watch(router());
      is_passing(outcome) ? begin_again(outcome) : give_up(outcome);
    });
  }

  void begin_again(const Outcome& cause) {
    if (!is_overdue()) return rehearse(kPause);
    give_up({.failure = {{Error(Errc::closed, cause.describe()), false}}});
  }

  void dump() {
    const std::string commands =
        resp::encode_command({"PEXPIRETIME", source_}) + resp::encode_command({"DUMP", source_});
    client::Command command = make_transaction(place_, commands, 2);
    command.is_readonly = true;
    run(std::move(command), [this](const Outcome& outcome) {
      if (outcome.is_bad()) return give_up(outcome);
      const Outcome both{.replies = std::string(after_header(client::last_reply(outcome.replies)))};
      if (both.is_bad()) return give_up(both);
      Bytes value = both.replies;
      const Bytes expiry = client::take_reply(value);
      if (copied_) return *copied_ == digest(expiry, value) ? delete_source() : leave_changed();
      if (value.starts_with('$') && !is_null_reply(value)) return restore(expiry, value);
      reply(is_copy() ? ":0\r\n" : "-ERR no such key\r\n");
    });
  }

  static std::uint64_t digest(Bytes expiry, Bytes value) {
    return hash_bytes(value, {hash_bytes(expiry, {1, 2}), 3});
  }

  // Both arguments are encoded replies. The destination is written only once, because other clients
  // may use it from then on.
  void restore(Bytes expiry, Bytes value) {
    const Bytes time = expiry.starts_with(":-") ? "0" : expiry.substr(1, expiry.size() - 3);
    const Bytes payload = after_header(value.substr(0, value.size() - 2));
    if (!is_copy() && persist::opaque_type_of_dump(payload) == values::Type::time_series)
      return reply(refuse_to_split("a time series would be separated from the keys of its rules"));
    std::vector<Bytes> words = {"RESTORE", target_, time, payload, "ABSTTL"};
    if (replaces_) words.emplace_back("REPLACE");
    client::Command command = make(words);
    if (asks_custody_) {  // the server gives up before we do, so that the client learns its reason
      const std::string wait = std::to_string(time_left() * 4 / 5 / 1ms);
      resp::append_command(command.bytes, {"BANYAN.CUSTODY", "SECURED", wait});
      command.replies = 2;
      command.blocks = command.has_questions = true;
    }
    run(std::move(command), [this, sent = digest(expiry, value)](const Outcome& outcome) {
      if (outcome.replies.starts_with("-BUSYKEY")) return reply(":0\r\n");
      if (outcome.failure) return report(outcome);
      if (outcome.replies.starts_with("+OK")) copied_ = sent;
      if (outcome.is_bad()) return give_up(outcome);
      is_copy() ? reply(":1\r\n") : delete_source();
    });
  }

  void delete_source() {
    client::Command command = make_transaction(place_, resp::encode_command({"DEL", source_}), 1);
    const client::SessionId session = command.session = watch_.take_watch();
    run(std::move(command), [this, session](const Outcome& outcome) {
      router().close_session(session, !outcome.is_bad());
      if (outcome.is_bad() &&
          (!is_passing(outcome) || (outcome.failure && outcome.failure->may_have_run)))
        return give_up(outcome);
      if (outcome.is_bad()) return begin_again(outcome);
      is_null_reply(client::last_reply(outcome.replies)) ? leave_changed()
                                                         : reply(replaces_ ? kOkReply : ":1\r\n");
    });
  }

  // Returns whether the command may succeed on a new connection.
  static bool is_passing(const Outcome& bad) {
    if (!bad.failure) return client::is_refusal(bad.describe(), true, false);
    return bad.failure->error.code() != Errc::timed_out &&
           bad.failure->error.code() != Errc::custom;
  }

  // Before the first RESTORE, nothing has been changed.
  void give_up(const Outcome& bad) {
    if (copied_) return leave_both(bad.describe());
    bad.failure ? report({.failure = {{bad.failure->error, false}}}) : report(bad);
  }
  void leave_changed() { leave_both("the source has changed or expired meanwhile"); }
  void leave_both(const std::string& reason) {
    report_partial("the destination was written, but the rename did not finish: " + reason);
  }

  const Bytes name_;
  const std::string source_, target_;
  const client::Place place_;  // of the source
  const bool replaces_;
  TransactionState watch_;
  bool asks_custody_ = false;
  std::optional<std::uint64_t> copied_;  // the digest of what the destination has been given
};

}  // namespace

void run_split_rename(Client& client, const Request& request,
                      std::span<const std::size_t> /*keys*/) {
  const Words options = request.words.subspan(3);
  const auto is_replace = [](Bytes word) { return equals_ignoring_case(word, "replace"); };
  const auto other = std::ranges::find_if_not(options, is_replace);
  if (other == options.end())
    (new SplitRename(client, request, request.facts->name == "rename" || !options.empty()))
        ->rehearse();
  else if (equals_ignoring_case(*other, "db") && other + 1 != options.end())
    client.replies().add(refuse_to_split("COPY with DB cannot be split"));
  else
    client.replies().add(encode_error("ERR syntax error"));
}

}  // namespace banyan::proxy
