// How Upstream parses the stream of its primary's writes, and applies them.
#include "commands/json/foreign_writes.h"
#include "dispatch/admission.h"
#include "node/replication/upstream.h"
#include "node/storage/replayed_writes.h"
#include "protocols/quorum/lineage.h"
#include "resp/client_write.h"

namespace banyan::node {

namespace link = replication::link;

namespace {

using json_commands::Author;

bool is_led_by_banyan(const replication::ReplicaLink& link) {
  if (!link.position()) return false;
  const std::string& replid = link.position()->replid;
  return quorum::Lineage::of(replid).is_marked || quorum::epoch_of(replid) > 0;
}

// Only JSON writes depend on their author. A Banyan that passes on the stream of another server
// has already checked them.
Author author_of(const replication::ReplicaLink& link, Bytes command) {
  using Product = replication::Handshake::Product;
  const Product product = link.handshake().product();
  if (product == Product::banyan || !json_commands::is_json_command(command) ||
      is_led_by_banyan(link))
    return Author::banyan;
  if (product == Product::unknown) return Author::unknown;
  return product == Product::redis ? Author::redis : Author::valkey;
}

// The stream reaches our append-only file and our replicas unchanged, so we cannot add a PERSIST
// to it. The keys may keep their expiry only if the next command replaces it.
Result<> check_kept_expiries(std::span<const Bytes> keys, std::span<const std::string> next) {
  for (const Bytes key : keys)
    if (next.size() != 3 || !equals_ignoring_case(next[0], "PEXPIREAT") || next[1] != key)
      return json_commands::expiry_differs();
  return {};
}

}  // namespace

void Upstream::receive_stream(Bytes input) {
  if (log_.active()) log_.append_raw(input);
  on(link::StreamBytes{});
  while (parser_.gathers_apart() && !input.empty()) {
    const std::span<char> room = parser_.room();
    const std::size_t count = std::min(room.size(), input.size());
    std::memcpy(room.data(), input.data(), count);
    parser_.add(count);
    input.remove_prefix(count);
  }
  if (parser_.gathers_apart()) return;
  stream_ += input;
  apply_stream();
}

void Upstream::apply_stream() {
  const std::int64_t before = applied_;
  std::size_t at = 0;
  held_by_ = dispatch::PauseKind::none;
  std::vector<Bytes> words;
  const Stream* const socket = socket_.get();
  const resp::Limits limits{
      .bulk_max = SIZE_MAX / 2, .arguments_max = INT32_MAX, .apart_min = 64UL * 1024};
  // The first command may have been parsed in part, so no parallel run begins with it.
  std::size_t next_attempt = may_apply_in_parallel() ? 1 : SIZE_MAX;
  while (at < stream_.size()) {
    if (at >= next_attempt && !in_block_ && !apply_in_parallel(at, next_attempt)) return;
    words.clear();
    const auto parsed = parser_.parse(Bytes(stream_).substr(at), limits, words);
    if (parsed == resp::RequestParser::Outcome::command && worker_.shared().cold_disk != nullptr &&
        awaits_disk(words, Bytes(stream_).substr(at + parser_.consumed()))) [[unlikely]] {
      parser_.give_again();
      break;
    }
    if (parsed == resp::RequestParser::Outcome::command && is_plain_write(words)) {
      at += parser_.consumed();
      writes_.add(words, parser_.consumed());
      if (writes_.is_full() && !apply_writes()) return;
      continue;
    }
    if (!apply_writes()) return;
    if (parsed == resp::RequestParser::Outcome::need_more) break;
    if (parsed == resp::RequestParser::Outcome::protocol_error) {
      logger_.warning("The replication stream from the primary violates the protocol: {}",
                      parser_.error());
      return end_stream("protocol error in the stream");
    }
    if (must_wait(words)) {
      held_by_ = worker_.shared().policy.pause;
      parser_.give_again();
      break;
    }
    at += parser_.consumed();
    worker_.dispatcher().context().apart = parser_.apart();
    const bool goes_on = apply_command(words, parser_.consumed() + parser_.apart_bytes());
    worker_.dispatcher().context().apart = {};
    if (!goes_on || socket_.get() != socket) return;
    parser_.forget_apart();
  }
  if (!apply_writes()) return;
  CHECK(at <= stream_.size());
  if (parser_.gathers_apart()) stream_.resize(at + parser_.kept());
  stream_.erase(0, at);
  CHECK(applied_ >= before);
  CHECK(in_block_ == (block_bytes_ > 0));
  if (applied_ != before) freshness_.on_applied(worker_.loop().now());
  if (applied_ != before) on(link::StreamApplied{applied_});
}

// The commands of a transaction are applied together, so they wait at its EXEC.
bool Upstream::awaits_disk(std::span<const Bytes> words, Bytes rest) {
  if (words.empty() || (in_block_ && !equals_ignoring_case(words[0], "EXEC"))) return false;
  return fetcher_.must_wait({session_.database, words, block_, rest});
}

// Writes that have arrived would be lost with the link, so they do not wait for the disk then.
void Upstream::apply_rest() {
  if (!fetcher_.is_waiting()) return;
  fetcher_.set_urgent(true);
  apply_stream();
  fetcher_.set_urgent(false);
}

// Whether the command that was just parsed concerns nothing but its keys. Such commands are
// gathered and applied as a batch, so that their waits for memory overlap.
bool Upstream::is_plain_write(std::span<const Bytes> words) const {
  using commands::Flag;
  const dispatch::Shared& shared = worker_.shared();
  if (words.empty() || in_block_ || parser_.owns_words() ||
      shared.policy.pause != dispatch::PauseKind::none ||
      author_of(link_, words[0]) != Author::banyan)
    return false;
  const commands::CommandSpec* const spec = shared.registry.look_up_in_stream(words[0]).spec;
  return spec != nullptr && has(spec->flags, Flag::write) &&
         !has(spec->flags, Flag::exclusive | Flag::main_worker) &&
         check_databases(words, shared.keyspace.database_count());
}

// Applies the gathered writes. Returns false if the link has ended meanwhile.
bool Upstream::apply_writes() {
  if (writes_.empty()) return true;
  const Stream* const socket = socket_.get();
  const std::span<const std::span<const Bytes>> commands = writes_.commands();
  resp::Output scratch;
  for (std::size_t next = 0; next < commands.size();) {
    Result<> result;
    const auto on_applied = [&](std::span<const Bytes>, const Result<>& applied) {
      scratch.consume(scratch.size());
      result = applied;
      if (!result) return false;
      count_applied(commands[next], writes_.stream_bytes(next));
      ++next;
      return true;
    };
    worker_.dispatcher().apply_all(session_, commands.subspan(next), scratch, on_applied);
    if (result) break;
    if (result = judge(commands[next], result.error()); !result) {
      writes_.clear();
      return give_up(result.error());
    }
    if (socket_.get() != socket) return false;
    count_applied(commands[next], writes_.stream_bytes(next));
    ++next;
  }
  writes_.clear();
  return true;
}

// If a write of a parallel run fails, the data correspond to no position any more. Another kind of
// server may well send commands that fail here, and has only one thread that writes, so its stream
// is applied in order. A replica that evicts keys must be able to do so between any two writes,
// and one with values on disk must be able to wait for them.
bool Upstream::may_apply_in_parallel() const {
  if (!parallel_.is_possible() || !settings_.ignore_maxmemory ||
      worker_.shared().cold_disk != nullptr ||
      link_.state() != replication::ReplicaLink::State::streaming)
    return false;
  return is_led_by_banyan(link_);
}

// Applies the run of writes that begins at `at`, if it is long enough, and moves `at` past it.
// Returns false if the link has ended meanwhile.
bool Upstream::apply_in_parallel(std::size_t& at, std::size_t& next_attempt) {
  constexpr std::size_t kRunBytesMin = ParallelWrites::kRunBytesMin;
  next_attempt = SIZE_MAX;
  if (stream_.size() - at < kRunBytesMin || !parallel_.is_possible()) return true;
  if (!apply_writes()) return false;
  const Stream* const socket = socket_.get();
  const ParallelWrites::Outcome run = parallel_.apply(session_, Bytes(stream_).substr(at));
  if (socket_.get() != socket) return false;
  // The commands of a run that is too short are parsed twice, so the next attempt is postponed.
  next_attempt = at + run.bytes + (run.is_applied ? 1 : 4 * (run.bytes + kRunBytesMin));
  if (!run.is_applied) return true;
  for (const ParallelWrites::Failure& failure : run.failures) {
    const std::vector<Bytes> words(failure.words.begin(), failure.words.end());
    if (const Result<> judged = judge(words, failure.error); !judged) {
      is_block_begun_ = true;
      return give_up(judged.error());
    }
    if (socket_.get() != socket) return false;
  }
  if (run.last_write_end > 0)
    worker_.dispatcher().stats().last_write =
        applied_ + static_cast<std::int64_t>(run.last_write_end);
  count_applied({}, run.bytes);
  at += run.bytes;
  return true;
}

// A command that took `size` bytes of the stream has been applied.
void Upstream::count_applied(std::span<const Bytes> words, std::size_t size) {
  applied_ += static_cast<std::int64_t>(size);
  if (!words.empty() && resp::is_client_write(words[0]))
    worker_.dispatcher().stats().last_write = applied_;
  if (log_.active())
    log_.finish({.database = static_cast<std::uint16_t>(session_.database),
                 .time = worker_.dispatcher().context().now},
                log::Offset(applied_));
}

// On a paused replica the offset must not move either, so that an administrator can compare it.
bool Upstream::must_wait(std::span<const Bytes> words) const {
  const dispatch::Policy& policy = worker_.shared().policy;
  if (policy.pause == dispatch::PauseKind::none || words.empty()) return false;
  const commands::CommandSpec* spec = worker_.shared().registry.resolve_in_stream(words).spec;
  return spec != nullptr && dispatch::is_paused(policy, session_, *spec);
}

bool Upstream::go_on() {
  if (link_.state() == replication::ReplicaLink::State::none) [[likely]]
    return false;
  if (is_reloading_ && !delay_.must_wait()) reload_some();
  resume();
  if ((worker_.shared().policy.pause < held_by_ || fetcher_.may_go_on()) && !stream_.empty())
    apply_stream();
  constexpr std::size_t kWaitingBytesMax = 256UL * 1024;
  const bool is_held = (held_by_ != dispatch::PauseKind::none && !stream_.empty() &&
                        node_.transit().holds_writers()) ||
                       (fetcher_.is_waiting() && stream_.size() > kWaitingBytesMax);
  if (std::exchange(is_throttled_, is_held) != is_held) socket_->watch_readable(!is_held);
  return is_reloading_ && !delay_.must_wait();
}

// Returns false if the link that these bytes came from has been replaced.
bool Upstream::apply_command(std::span<const Bytes> words, std::size_t size) {
  const auto is = [&](Bytes name) {
    return !words.empty() && equals_ignoring_case(words[0], name);
  };
  bool ack_requested = false;
  if (const Result<> known = foresee(words); !known) return give_up(known.error());
  if (is("MULTI")) {
    in_block_ = true;
    block_bytes_ += static_cast<std::int64_t>(size);  // a second one changes nothing
    return true;
  }
  if (in_block_) {
    block_bytes_ += static_cast<std::int64_t>(size);
    if (!is("EXEC")) {
      block_.emplace_back(words.begin(), words.end());
      return true;
    }
    if (const Result<> applied = apply_block(); !applied) return give_up(applied.error());
    size = static_cast<std::size_t>(std::exchange(block_bytes_, 0));
    block_.clear();
    in_block_ = false;
  } else if (is("REPLCONF")) {
    ack_requested = words.size() > 1 && equals_ignoring_case(words[1], "GETACK");
  } else if (!words.empty()) {
    if (is("PING") && words.size() == 1) freshness_.on_sign(std::nullopt, worker_.loop().now());
    if (is("PING") && words.size() == 2) hear(words[1]);
    if (const Result<> applied = apply_now(words); !applied) return give_up(applied.error());
    if (is("PUBLISH") && words.size() == 3 && words[1] == "__sentinel__:hello")
      worker_.dispatcher().tool_traffic().count_replicated();
  }
  count_applied(words, size);
  if (!ack_requested) return true;
  const Stream* const socket = socket_.get();
  on(link::StreamApplied{applied_});
  if (socket_.get() == socket) on(link::AckRequested{});
  return socket_.get() == socket;
}

// Handles the argument of a PING from the primary, which is its time (see LogHistory), an ancestor,
// or the marker of a new epoch.
void Upstream::hear(Bytes text) {
  constexpr Bytes kEpoch = "epoch:";
  if (!text.starts_with(kEpoch)) {
    if (const auto mark = parse_int(text)) freshness_.on_sign(mark, worker_.loop().now());
    if (const auto ancestor = log::Ancestry::parse_note(text)) owner_.on_ancestor(*ancestor);
  } else if (const auto epoch = parse_unsigned(text.substr(kEpoch.size()))) {
    owner_.on_marker(*epoch);
  }
}

// Report the commands applied so far to the core, because the next link continues after them.
void Upstream::end_stream(const std::string& why) {
  const Stream* const socket = socket_.get();
  on(link::StreamApplied{applied_});
  if (socket_.get() == socket) on(link::Closed{why});
}

// Detects the errors that can be found before any command of a transaction has run.
Result<> Upstream::foresee(std::span<const Bytes> words) {
  if (const auto fits = check_databases(words, worker_.shared().keyspace.database_count()); !fits) {
    logger_.warning("Cannot apply the replication stream of the primary: {}", fits.error().text());
    return fail(describe_failed_write(words,
                                      worker_.shared().registry.resolve_in_stream(words).spec,
                                      {Errc::err, std::string(fits.error().text())}));
  }
  if (!in_block_ || words.empty() ||
      settings_.propagation_errors == config::PropagationErrors::skip)
    return {};
  const commands::Found found = worker_.shared().registry.resolve_in_stream(words);
  Result<> admitted = dispatch::admit(session_, found, words);
  if (admitted)
    admitted = check_restore_payload(*found.spec, words, worker_.dispatcher().context());
  return admitted ? admitted : judge(words, admitted.error());
}

Result<> Upstream::apply_block() {
  Result<> result;
  worker_.dispatcher().apply_together([&] {
    for (std::size_t i = 0; i < block_.size(); ++i) {
      if (block_[i].empty()) continue;
      const std::vector<Bytes> words(block_[i].begin(), block_[i].end());
      result = i + 1 < block_.size() ? apply_now(words, block_[i + 1]) : apply_now(words);
      if (!result) return;
      is_block_begun_ = true;
    }
    is_block_begun_ = false;
  });
  return result;
}

Result<> Upstream::apply_now(std::span<const Bytes> words, std::span<const std::string> next) {
  if (is_cluster_note(words)) return {};
  const auto persisted = json_commands::check_foreign_write(
      worker_.dispatcher().context(), session_.database, author_of(link_, words[0]), words);
  if (!persisted) return judge(words, persisted.error());
  if (const Result<> kept = check_kept_expiries(*persisted, next); !kept)
    return judge(words, kept.error());
  resp::Output scratch;
  const Result<> applied = worker_.dispatcher().apply(session_, words, scratch);
  return applied ? applied : judge(words, applied.error());
}

// Succeeds if the stream may go on after this error.
Result<> Upstream::judge(std::span<const Bytes> words, const Error& error) {
  const commands::CommandSpec* const spec = worker_.shared().registry.resolve_in_stream(words).spec;
  ++errors_;
  logger_.warning(
      "== CRITICAL == This replica got the error '{}' when it applied the command '{}' from its "
      "primary.",
      error.reply_line(), words[0].substr(0, 64));
  owner_.on_stream_error();
  if (changes_no_data(spec, words) || may_leave_out(settings_, spec, error)) return {};
  return fail(Errc::err, describe_failed_write(words, spec, error), {error.kind()});
}

// Returns false, for apply_command().
bool Upstream::give_up(const Error& cause) {
  const bool is_torn = std::exchange(is_block_begun_, false);
  on(link::StreamApplied{applied_});
  on(link::WriteFailed{std::string(cause.text()), is_torn, is_not_understood(cause)});
  return false;
}

}  // namespace banyan::node
