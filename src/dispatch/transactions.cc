#include "dispatch/transactions.h"

#include "commands/linked_keys.h"
#include "commands/lone_commands.h"
#include "dispatch/admission.h"
#include "dispatch/guarded_commands.h"
#include "dispatch/monitor.h"
#include "dispatch/rights.h"
#include "dispatch/scripts.h"

namespace banyan::dispatch {

using commands::Call;
using commands::CommandSpec;
using commands::Flag;
using commands::has;
using commands::runs_alone;
using commands::Session;

void Transactions::queue(ClientState& state, const commands::Found& found,
                         std::span<const Bytes> words, Flag flags, std::span<BlobPtr> apart) {
  Transaction& transaction = state.transaction;
  // EXEC will run none of them: no need to keep more.
  if (transaction.broken || state.watches.dirty.load(std::memory_order_relaxed)) return;
  transaction.commands.push_back({found, OwnedWords(words, apart)});
  transaction.memory_bytes +=
      sizeof(QueuedCommand) + transaction.commands.back().words.memory_bytes();
  transaction.may_write |= may_write(*found.spec, flags);
  transaction.any = transaction.any | flags;
  transaction.all = transaction.all & flags;
}

const Transactions::Plan& Transactions::plan(const Transaction& transaction) {
  plan_ = {};
  if (transaction.broken) return plan_;
  std::vector<commands::KeyPosition> positions;
  bool may_make_links = false;
  plan_.key_counts.reserve(transaction.commands.size());
  for (const QueuedCommand& command : transaction.commands) {
    const CommandSpec& spec = *command.found.spec;
    // What comes before a script cannot be taken back, should it need other keys.
    plan_.alone |= runs_alone(spec) || Scripts::is_call(spec);
    positions.clear();
    (void)commands::find_keys(spec, command.words.get(), positions);
    for (const commands::KeyPosition& position : positions) {
      plan_.keys.push_back(shared_.keyspace.key(command.words.get()[position.word]));
      plan_.locks.add(store::partition_of(plan_.keys.back().table));
    }
    if (spec.reads_any_key != nullptr && spec.reads_any_key(command.words.get()))
      plan_.locks = shared_.keyspace.all_partitions();
    plan_.key_counts.push_back(positions.size());
    may_make_links |=
        spec.group == commands::Group::time_series || spec.name.starts_with("restore");
  }
  plan_.may_follow_links =
      has(transaction.any, Flag::follows_links) && commands::links_need_locks(shared_.keyspace);
  if (plan_.may_follow_links && may_make_links) plan_.locks = shared_.keyspace.all_partitions();
  return plan_;
}

Result<> Transactions::exec(Call& call) {
  ClientState* state = find_state(call.session);
  if (state == nullptr || !state->transaction.open) return fail("EXEC without MULTI");
  Transaction transaction = std::exchange(state->transaction, {});
  const bool dirty = state->watches.dirty.load(std::memory_order_relaxed) ||
                     shared_.interest.has_expired(state->watches, call.now());
  shared_.interest.unwatch_all(state->watches);
  if (transaction.broken)
    return fail(Errc::custom, "EXECABORT Transaction discarded because of previous errors.");
  if (dirty) {
    call.reply.null_array();
    return {};
  }
  // The home of a key may have moved since its command was queued.
  for (std::size_t i = 0, key = 0;
       !shared_.policy.other_homes.empty() && i < transaction.commands.size();
       key += plan_.key_counts[i++])
    if (const Result<> admitted =
            admit_at_home(shared_.policy, call.session, *transaction.commands[i].found.spec,
                          std::span(plan_.keys).subspan(key, plan_.key_counts[i]));
        !admitted)
      return std::unexpected(execabort(admitted.error()));
  const Ticks began = runner_.last_ticks();
  run(call.session, transaction, call.reply.output());
  runner_.count_from(began);
  return {};
}

void Transactions::run(Session& session, Transaction& transaction, resp::Output& output) {
  CHECK(!is_running() && !runner_.is_gathering() && parts_.empty());
  CHECK(plan_.key_counts.size() == transaction.commands.size());
  const resp::Output::Mark mark = output.mark();
  const std::size_t reply_begin = output.size();
  resp::ReplyWriter(output, session.protocol).array(transaction.commands.size());
  reply_ = &output;
  commands::Context& context = runner_.context();
  const bool may_wait = std::exchange(context.may_wait, false);
  runner_.gather();
  std::size_t key = 0;
  for (std::size_t i = 0; i < transaction.commands.size(); ++i) {
    QueuedCommand& queued = transaction.commands[i];
    const Invocation command{
        .found = queued.found,
        .words = queued.words.get(),
        .keys = std::span<const store::Key>(plan_.keys).subspan(key, plan_.key_counts[i])};
    key += plan_.key_counts[i];
    if (const Result<> allowed =
            check_rights(shared_, session, command.found, command.words, Occasion::executed);
        !allowed) {
      runner_.count_error(allowed.error());
      resp::ReplyWriter(output, session.protocol).error(allowed.error());
      continue;
    }
    const unsigned database = session.database;
    if (shared_.policy.is_monitored)
      show_to_monitors(message_delivery_, session, *command.found.spec, command.words, context.now);
    invalidations_.on_read(session, *command.found.spec, command.keys);
    runner_.begin(session, *command.found.spec);
    context.apart = queued.words.apart();
    (void)runner_.invoke(session, command, output);
    (void)runner_.log(database, command.words, {});
    runner_.count(session, command);
  }
  CHECK(key == plan_.keys.size());
  if (const std::int64_t end = runner_.end_block(); end != 0) session.last_write_offset = end;
  context.effects.begin(false);  // all is told: EXEC itself has none
  context.may_wait = may_wait;
  context.apart = {};
  reply_ = nullptr;
  // The client will be closed: it waits for nothing.
  if (output.is_cut() && session.reply_mode == commands::ReplyMode::on) parts_.clear();
  if (!parts_.empty()) part_reply(session, reply_begin, mark, output);
}

// Some commands are answered elsewhere and later: what there is of the reply waits for them.
void Transactions::part_reply(Session& session, std::size_t reply_begin, resp::Output::Mark mark,
                              resp::Output& output) {
  PartedReply parted;
  parted.silent = session.reply_mode != commands::ReplyMode::on;
  parted.missing = parts_.size();
  parted.parts.resize(parts_.size());
  std::string reply;
  if (!parted.silent) reply = output.text().substr(reply_begin);
  output.rollback(mark);
  std::size_t at = 0;
  for (std::size_t i = 0; i < parts_.size() && !parted.silent; ++i) {
    const std::size_t part = parts_[i];
    CHECK(part >= reply_begin + at && part - reply_begin <= reply.size());
    parted.pieces.push_back(reply.substr(at, part - reply_begin - at));
    at = part - reply_begin;
  }
  parted.pieces.push_back(reply.substr(at));
  parts_.clear();
  ClientState& state = state_of(session);
  CHECK(state.parted.missing == 0);  // its client waits for that: it can ask for nothing more
  state.parted = std::move(parted);
}

bool Transactions::fill_part(ClientState& state, std::size_t part, std::string text,
                             resp::Output& output) {
  PartedReply& parted = state.parted;
  if (part > parted.parts.size() || parted.parts[part - 1]) return false;
  CHECK(parted.missing > 0);
  CHECK(parted.silent || parted.pieces.size() == parted.parts.size() + 1);
  parted.parts[part - 1] = std::move(text);
  if (--parted.missing > 0) return false;
  for (std::size_t i = 0; i < parted.parts.size() && !parted.silent; ++i) {
    output.append(parted.pieces[i]);
    output.append(*parted.parts[i]);
  }
  if (!parted.silent) output.append(parted.pieces.back());
  output.append(parted.messages);
  parted = {};
  return true;
}

}  // namespace banyan::dispatch
