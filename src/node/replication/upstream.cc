#include "node/replication/upstream.h"

#include "base/overloaded.h"
#include "dispatch/admission.h"
#include "node/clients/client_info.h"
#include "node/storage/replayed_writes.h"
#include "resp/client_write.h"
#include "resp/request_writer.h"

namespace banyan::node {

namespace link = replication::link;

Upstream::Upstream(Worker& worker, Logger& logger, log::Log& log, UpstreamOwner& owner,
                   Options options)
    : worker_(worker),
      logger_(logger),
      log_(log),
      owner_(owner),
      link_(std::move(options.link)),
      loading_(options.loading),
      delay_(worker.loop(), loading_.key_load_delay, [this] { resume(); }),
      settings_(options.replication),
      dropped_(options.dropped) {
  session_.kind = commands::SessionKind::primary;
  session_.authenticated = true;
}

Upstream::~Upstream() { worker_.loop().cancel(early_ack_); }

void Upstream::on(const link::Event& event) {
  // The core sends no Disconnect for a link that is already closed. What is left of it must not
  // stay in the log when this node is promoted.
  if (std::holds_alternative<link::Closed>(event)) disconnect();
  link_.on(event, worker_.loop().now(), actions_);
  carry_out();
}

void Upstream::tick() {
  if (is_paused_) {
    on(link::SnapshotProgress{0});  // the stall is ours: we read nothing
    resume();
  }
  link_.tick(worker_.loop().now(), actions_);
  carry_out();
}

void Upstream::on_connected() {
  const Worker::Inside inside(worker_);
  socket_->set_no_delay(true);
  socket_->set_keep_alive(link_.keep_alive());
  session_.peer = socket_->peer().to_string();
  on(link::Connected{});
}

void Upstream::on_connect_failed(const Error& error) {
  const Worker::Inside inside(worker_);
  on(link::ConnectFailed{error.describe()});
}

// Actions may cause events, and these more actions, which run after the present ones.
void Upstream::carry_out() {
  if (carrying_out_) return;
  carrying_out_ = true;
  for (std::size_t i = 0; i < actions_.size(); ++i) {
    const link::Action action = actions_[i];
    std::visit(
        overloaded{
            [&](const LogLine& a) { logger_.write(a); },
            [&](const link::Connect& a) {
              disconnect();
              const Address primary{a.primary.host, static_cast<std::uint16_t>(a.primary.port), {}};
              socket_ = worker_.loop().connect(primary, *this, connect_options_);
              session_.id = owner_.next_client_id();
              session_.peer = primary.to_string();
              session_.created = session_.last_used = worker_.loop().now();
            },
            [&](const link::Disconnect&) { disconnect(); },
            [&](const link::SendCommand& a) {
              std::string encoded;
              resp::append_command(encoded, std::vector<Bytes>(a.words.begin(), a.words.end()));
              send(encoded);
            },
            [&](const link::SendNewline&) { send("\n"); },
            [&](const link::SendAck& a) {
              const std::string offset = std::to_string(a.offset);
              if (!a.fsynced) return send(resp::encode_command({"REPLCONF", "ACK", offset}));
              const std::string fsynced = std::to_string(*a.fsynced);
              send(resp::encode_command({"REPLCONF", "ACK", offset, "FACK", fsynced}));
            },
            [&](const link::BeginSnapshot& a) { handle(a); },
            [&](const link::LoadSnapshot& a) { handle(a); },
            [&](const link::AbortSnapshot&) { drop_snapshot(); },
            [&](const link::AdoptSnapshot& a) { handle(a); },
            [&](const link::AdoptId& a) { owner_.adopt_id(a.replid); },
            [&](const link::ResumeStream& a) { handle(a); },
            [&](const link::BecomePrimary& a) { owner_.become_primary(a.position); },
            [&](const link::HandOverMoved& a) { owner_.on_hand_over(a.to); },
            [&](const link::HistoryRefused& a) { dropped_.on_offer(a.theirs); },
        },
        action);
  }
  actions_.clear();
  carrying_out_ = false;
  owner_.on_link_state();
}

std::string Upstream::describe(Instant now) const {
  CHECK(is_connected());
  return describe_client(session_,
                         {.local_address = local().to_string(),
                          .descriptor = socket_->descriptor(),
                          .flags = "M",
                          .input_bytes = stream_.size(),
                          .output_bytes = unsent_.size(),
                          .output_capacity = unsent_.capacity(),
                          .memory_bytes = sizeof *this + stream_.capacity() + unsent_.capacity()},
                         now);
}

void Upstream::disconnect() {
  socket_.reset();
  unsent_.clear();
  lines_.reset();
  is_paused_ = false;
  held_.clear();
  delay_.forget();
  forget_stream();
}

// An incomplete command does not belong to our history: the next link gets it again as a whole.
void Upstream::forget_stream() {
  if (!stream_.empty() || in_block_) {
    if (log_.active()) log_.truncate_tail(log::Offset(applied_));
  }
  stream_.clear();
  parser_.reset();
  block_.clear();
  block_bytes_ = 0;
  in_block_ = false;
}

void Upstream::send(Bytes bytes) {
  if (socket_ == nullptr) return;
  unsent_ += bytes;
  const IoResult sent = socket_->write(unsent_);
  // The rest is sent with the next heartbeat; a primary that reads nothing times out.
  if (sent.status == IoResult::Status::ok) unsent_.erase(0, sent.count);
}

void Upstream::on_readable() {
  const Worker::Inside inside(worker_);
  (void)read_more();
}

void Upstream::read_rest() {
  if (link_.state() != replication::ReplicaLink::State::streaming) return;
  while (socket_ != nullptr && read_more()) {
  }
}

// False if there was nothing to read, or the link has ended.
bool Upstream::read_more() {
  std::span<char> room = worker_.read_buffer();
  if (payload_)
    room = room.first(
        std::min(room.size(), static_cast<std::size_t>(loading_.loading_events_interval_bytes)));
  const IoResult got = socket_->read(room.data(), room.size());
  if (got.status == IoResult::Status::would_block) return false;
  if (got.status != IoResult::Status::ok) {
    const bool failed = got.status == IoResult::Status::error;
    on(link::Closed{failed ? Error(Errc::io, std::strerror(got.error)).describe() : ""});
    return false;
  }
  bytes_in_ += got.count;
  session_.last_used = worker_.loop().now();
  consume(Bytes(room.data(), got.count));
  return true;
}

void Upstream::consume(Bytes input) {
  const Stream* const socket = socket_.get();
  while (!input.empty() && socket_.get() == socket) {
    if (link_.wants_lines()) {
      switch (lines_.next(input)) {
        case replication::LineReader::Outcome::line:
          on(link::ReplyLine{lines_.line()});
          break;
        case replication::LineReader::Outcome::need_more:
          return;
        case replication::LineReader::Outcome::too_long:
          return on(link::LineTooLong{});
      }
    } else if (payload_) {
      receive_snapshot(input);
    } else if (link_.state() == replication::ReplicaLink::State::streaming) {
      return receive_stream(input);
    } else {
      return;  // not needed: the core is about to disconnect
    }
  }
}

void Upstream::handle(const link::ResumeStream& action) {
  forget_stream();
  applied_ = log_.next().bytes();
  CHECK(!action.position || action.position->offset == applied_);
}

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
  while (at < stream_.size()) {
    words.clear();
    const auto parsed = parser_.parse(Bytes(stream_).substr(at), limits, words);
    if (parsed == resp::RequestParser::Outcome::need_more) break;
    if (parsed == resp::RequestParser::Outcome::protocol_error) {
      logger_.warning("Protocol error from master: {}", parser_.error());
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
  CHECK(at <= stream_.size());
  if (parser_.gathers_apart()) stream_.resize(at + parser_.kept());
  stream_.erase(0, at);
  CHECK(applied_ >= before);
  CHECK(in_block_ == (block_bytes_ > 0));
  if (applied_ != before) freshness_.on_applied(worker_.loop().now());
  if (applied_ != before) on(link::StreamApplied{applied_});
}

// On a paused replica the offset must not move either, so that an administrator can compare it.
bool Upstream::must_wait(std::span<const Bytes> words) const {
  const dispatch::Policy& policy = worker_.shared().policy;
  if (policy.pause == dispatch::PauseKind::none || words.empty()) return false;
  const commands::CommandSpec* spec = worker_.shared().registry.resolve_in_stream(words).spec;
  return spec != nullptr && dispatch::is_paused(policy, session_, *spec);
}

void Upstream::go_on() {
  if (worker_.shared().policy.pause < held_by_ && !stream_.empty()) apply_stream();
}

// False if the link that these bytes came from has been replaced.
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
  }
  applied_ += static_cast<std::int64_t>(size);
  if (!words.empty() && resp::is_client_write(words[0]))
    worker_.dispatcher().stats().last_write = applied_;
  if (log_.active())
    log_.finish({.database = static_cast<std::uint16_t>(session_.database),
                 .time = worker_.dispatcher().context().now},
                log::Offset(applied_));
  if (!ack_requested) return true;
  const Stream* const socket = socket_.get();
  on(link::StreamApplied{applied_});
  if (socket_.get() == socket) on(link::AckRequested{});
  return socket_.get() == socket;
}

// What a primary says in its pings: its time (LogHistory), an ancestor, or that its epoch begins.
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

// What can be refused before any command of a transaction has run.
Result<> Upstream::foresee(std::span<const Bytes> words) {
  if (const auto fits = check_databases(words, worker_.shared().keyspace.database_count()); !fits) {
    logger_.warning("Unable to apply the stream of the master: {}", fits.error().text());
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
    for (const std::vector<std::string>& command : block_) {
      if (command.empty()) continue;
      if (result = apply_now(std::vector<Bytes>(command.begin(), command.end())); !result) return;
      is_block_begun_ = true;
    }
    is_block_begun_ = false;
  });
  return result;
}

Result<> Upstream::apply_now(std::span<const Bytes> words) {
  if (is_cluster_note(words)) return {};
  resp::Output scratch;
  const Result<> applied = worker_.dispatcher().apply(session_, words, scratch);
  return applied ? applied : judge(words, applied.error());
}

// Succeeds if the stream may go on after this error.
Result<> Upstream::judge(std::span<const Bytes> words, const Error& error) {
  const commands::CommandSpec* const spec = worker_.shared().registry.resolve_in_stream(words).spec;
  ++errors_;
  logger_.warning(
      "== CRITICAL == This replica is sending an error to its master: '{}' after processing the "
      "command '{}'",
      error.reply_line(), words[0].substr(0, 64));
  owner_.on_stream_error();
  if (changes_no_data(spec, words) || may_leave_out(settings_, spec, error)) return {};
  return fail(describe_failed_write(words, spec, error));
}

// Returns false, for apply_command().
bool Upstream::give_up(const Error& cause) {
  const bool is_torn = std::exchange(is_block_begun_, false);
  on(link::StreamApplied{applied_});
  on(link::WriteFailed{std::string(cause.text()), is_torn});
  return false;
}

}  // namespace banyan::node
