// Runner: runs single commands for one worker: calls the handler, handles its error, logs its
// effects, and updates the statistics. The caller has already checked the command and has its hold.
//
// Vocabulary   *Gathering*: between gather() and end_block() all effects become one block of the
//              log, those of a transaction.
// Threads      One per worker, inside the gate. Counts are read by others alone on the node.
#pragma once

#include "dispatch/effect_block.h"
#include "dispatch/host.h"
#include "dispatch/shared.h"
#include "dispatch/stats.h"

namespace banyan::dispatch {

// A command and all that it runs with.
struct Invocation {
  const commands::Found& found;
  std::span<const Bytes> words;
  std::span<const store::Key> keys;
};

class Runner {
 public:
  Runner(Shared& shared, Host& host, unsigned worker, std::uint64_t seed)
      : shared_(shared),
        host_(host),
        worker_(worker),
        context_{.keyspace = shared.keyspace, .rng = Rng(seed)},
        stats_(shared.registry.id_count()) {}

  commands::Context& context() { return context_; }
  unsigned worker() const { return worker_; }
  WorkerStats& stats() { return stats_; }
  const WorkerStats& stats() const { return stats_; }

  // Makes the context ready for a command of `session`.
  void begin(const commands::Session& session, const commands::CommandSpec& spec) {
    client_ = session.id;
    const Policy& policy = shared_.policy;
    context_.expiry = commands::ExpiryMode::remove;
    if (policy.restricted || session.imports_slots || context_.site != nullptr) [[unlikely]]
      context_.expiry = choose_expiry(session, spec);
    context_.touch = !session.no_touch;
    if (context_.cold_copies != nullptr) [[unlikely]]
      context_.cold_copies.reset();
    context_.effects.begin(shared_.log.active() && !policy.is_replica && !policy.loading);
  }
  // The same for changes that are no command's: expiry.
  void begin_change();

  // Runs the handler; an error is written as the reply, too, and counted.
  Result<> invoke(commands::Session& session, const Invocation& command, resp::Output& output);
  // The same for a blocking command with a ticket. If the ticket has a receipt, that is the reply,
  // and the handler does not run. Otherwise a command that takes something leaves a receipt.
  void invoke_once(commands::Session& session, const Invocation& command,
                   const ReceiptTicket& ticket, resp::Output& output);
  // What the command did, as one entry. `raw` is the command as received, or empty. Returns the
  // offset behind it, 0 if there was nothing to log.
  [[gnu::always_inline]] std::int64_t log(unsigned database, std::span<const Bytes> words,
                                          Bytes raw) {
    stats_.dirty += context_.effects.dirty();
    if (context_.effects.wanted()) return append(database, words, raw);
    if (context_.expiry == commands::ExpiryMode::remove_locally) [[unlikely]]
      stats_.has_local_write |= context_.effects.dirty() != 0;
    return 0;
  }

  // Whose command it is; 0: no client's.
  std::uint64_t client() const { return client_; }

  void gather() { gathering_ = true; }
  bool is_gathering() const { return gathering_; }
  std::int64_t end_block();

  // The ticks since the last command, or since start_clock(), are this one's.
  void count(commands::Session& session, const Invocation& command);
  void start_clock() { last_ticks_ = read_ticks(); }
  // All since `began` are the next command's.
  Ticks last_ticks() const { return last_ticks_; }
  void count_from(Ticks began) { last_ticks_ = began; }
  void count_error(const Error& error);
  void count_failure(const commands::Found& found, const Error& error) {
    ++stats_.by_command[found.id].failed;
    count_error(error);
  }

  // Inlined where every command comes by: calls there cost a twentieth of a GET.
  [[gnu::always_inline]] inline Result<> invoke_hot(commands::Session& session,
                                                    const Invocation& command,
                                                    resp::Output& output) {
    const resp::Output::Mark mark = output.mark();
    resp::ReplyWriter reply(output, session.protocol);
    commands::Call call{.words = {command.words.data(), command.words.size()},
                        .keys = {command.keys.data(), command.keys.size()},
                        .spec = *command.found.spec,
                        .session = session,
                        .db = commands::Database(context_, session.database),
                        .reply = reply,
                        .registry = shared_.registry,
                        .node = shared_.node,
                        .string_bytes_max = shared_.string_bytes_max};
    Result<> result = context_.site == nullptr ? command.found.spec->run(call)
                                               : context_.site->run(call, command.found.id);
    if (!result) [[unlikely]] {
      output.rollback(mark);
      resp::ReplyWriter(output, session.protocol).error(result.error());
      count_failure(command.found, result.error());
    }
    if (const std::size_t bytes = output.size_since(mark);
        bytes >= shared_.observation.reply_bytes_min ||
        command.words.size() > Observation::kPlainWordsMax || !context_.apart.empty()) [[unlikely]]
      observe(session, command, bytes);
    return result;
  }
  [[gnu::always_inline]] inline void count_hot(commands::Session& session,
                                               const Invocation& command) {
    session.last_command = command.found.spec->name;
    ++session.commands;
    ++stats_.commands;
    const Ticks now = read_ticks();
    const Ticks took = now - last_ticks_;
    stats_.by_command[command.found.id].count(took, shared_.track_latency);
    last_ticks_ = now;
    if (took >= shared_.slow_ticks.load(std::memory_order_relaxed)) [[unlikely]]
      end_slow(session, command, took);
  }

 private:
  void observe(const commands::Session& session, const Invocation& command,
               std::size_t reply_bytes);
  commands::ExpiryMode choose_expiry(const commands::Session& session,
                                     const commands::CommandSpec& spec) const;
  void end_slow(const commands::Session& session, const Invocation& command, Ticks took);
  std::int64_t append(unsigned database, std::span<const Bytes> words, Bytes raw);

  Shared& shared_;
  Host& host_;
  unsigned worker_;
  commands::Context context_;
  WorkerStats stats_;
  EffectBlock block_;
  std::uint64_t client_ = 0;
  bool gathering_ = false;
  Ticks last_ticks_ = 0;
};

}  // namespace banyan::dispatch
