#include "changes/follower.h"

#include <algorithm>
#include <cstring>

#include "base/check.h"
#include "base/number.h"
#include "base/overloaded.h"
#include "base/version.h"
#include "resp/request_writer.h"

namespace banyan::changes {

namespace link = replication::link;
using State = replication::ReplicaLink::State;

namespace {

constexpr std::size_t kReadAtOnce = 256UL * 1024;

replication::ReplicaLink::Settings link_settings(const Follower::Settings& settings) {
  return {.listening_port = 0,  // nothing can connect to it
          .user = settings.user,
          .password = settings.password,
          .version = std::string(kRedisVersion),
          .load_from_socket = true};
}

}  // namespace

Follower::Follower(Loop& loop, ChangeSink& sink, Settings settings,
                   std::optional<StreamPosition> from)
    : loop_(loop),
      sink_(sink),
      settings_(std::move(settings)),
      link_(link_settings(settings_)),
      first_(std::move(from)),
      room_(kReadAtOnce) {}

Follower::~Follower() = default;

void Follower::follow(const Address& primary) {
  if (primary_ == primary) return;
  primary_ = primary;
  link::TopologyChanged event{.primary = replication::Address{primary.host, primary.port},
                              .own = std::nullopt};
  if (first_) {
    event.own = first_->at;
    offset_ = first_->at.offset;
    database_ = offset_database_ = first_->database;
    first_.reset();
  }
  on(event);
}

std::optional<StreamPosition> Follower::position() const {
  if (first_) return first_;
  if (rdb_ != nullptr || !link_.position()) return std::nullopt;
  return StreamPosition{{link_.position()->replid, offset_}, offset_database_};
}

void Follower::pause(bool on) {
  if (on == is_paused_) return;
  is_paused_ = on;
  if (socket_ != nullptr) socket_->watch_readable(!on);
}

void Follower::tick() {
  if (is_paused_) {  // the silence is ours
    if (rdb_ != nullptr) on(link::SnapshotProgress{0});
    on(link::StreamBytes{});
  }
  link_.tick(loop_.now(), actions_);
  carry_out();
}

// ---- The link.

void Follower::on(const link::Event& event) {
  if (std::holds_alternative<link::Closed>(event)) disconnect();
  link_.on(event, loop_.now(), actions_);
  carry_out();
}

void Follower::on_connected() {
  socket_->set_no_delay(true);
  on(link::Connected{});
}

void Follower::on_connect_failed(const Error& error) { on(link::ConnectFailed{error.describe()}); }

// Actions may cause events, and these more actions, which run after the present ones.
void Follower::carry_out() {
  if (carrying_out_) return;
  carrying_out_ = true;
  for (std::size_t i = 0; i < actions_.size(); ++i) {
    const link::Action action = actions_[i];
    std::visit(
        overloaded{
            [&](const LogLine& a) { sink_.on_log_line(a); },
            [&](const link::Connect& a) {
              disconnect();
              const Address to{a.primary.host, static_cast<std::uint16_t>(a.primary.port), {}};
              socket_ = loop_.connect(to, *this, {.is_encrypted = settings_.is_encrypted});
              if (is_paused_) socket_->watch_readable(false);
            },
            [&](const link::Disconnect&) { disconnect(); },
            [&](const link::SendCommand& a) {
              const std::vector<Bytes> words(a.words.begin(), a.words.end());
              std::string encoded;
              resp::append_command(encoded, words);
              send(encoded);
            },
            [&](const link::SendNewline&) { send("\n"); },
            [&](const link::SendAck&) {
              send(resp::encode_command({"REPLCONF", "ACK", "0"}));
            },
            [&](const link::BeginSnapshot& a) { handle(a); },
            [&](const link::LoadSnapshot& a) { handle(a); },
            [&](const link::AbortSnapshot&) {
              payload_.reset();
              rdb_.reset();
            },
            [&](const link::AdoptSnapshot& a) { handle(a); },
            [&](const link::ResumeStream& a) {
              CHECK(!a.position || a.position->offset == offset_);
            },
            [](const link::AdoptId&) {},
            [](const link::BecomePrimary&) {},
            [](const link::HandOverMoved&) {},
            [](const link::HistoryRefused&) {},
        },
        action);
  }
  actions_.clear();
  carrying_out_ = false;
}

// An incomplete command, or transaction, comes again as a whole.
void Follower::disconnect() {
  socket_.reset();
  unsent_.clear();
  lines_.reset();
  payload_.reset();
  rdb_.reset();
  stream_.clear();
  parser_.reset();
  block_.clear();
  block_bytes_ = 0;
  in_block_ = false;
  database_ = offset_database_;
}

void Follower::send(Bytes bytes) {
  if (socket_ == nullptr) return;
  unsent_ += bytes;
  const IoResult sent = socket_->write(unsent_);
  if (sent.status == IoResult::Status::ok) unsent_.erase(0, sent.count);
}

void Follower::on_readable() {
  const IoResult got = socket_->read(room_.data(), room_.size());
  if (got.status == IoResult::Status::would_block) return;
  if (got.status != IoResult::Status::ok) {
    const bool failed = got.status == IoResult::Status::error;
    return on(link::Closed{failed ? std::strerror(got.error) : ""});
  }
  consume(Bytes(room_.data(), got.count));
}

void Follower::consume(Bytes input) {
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
    } else if (link_.state() == State::streaming) {
      return receive_stream(input);
    } else {
      return;  // not needed: the link is about to end
    }
  }
}

// ---- The snapshot.

void Follower::handle(const link::BeginSnapshot& action) {
  CHECK(rdb_ == nullptr && !payload_);
  DCHECK(stream_.empty() && !in_block_);
  snapshot_number_ = action.number;
  if (action.mark.empty()) {
    payload_.emplace(action.length);
  } else {
    payload_.emplace(Bytes(action.mark));
  }
  rdb_ = std::make_unique<persist::RdbLoader>(static_cast<persist::RdbSink&>(*this),
                                              persist::RdbLoader::Limits{});
  load_error_.clear();
  snapshot_database_ = stream_database_ = 0;
  sink_.on_snapshot_begin();
  // Should this snapshot fail, the stream cannot go on behind what the sink had before it.
  link_.on(link::OldDataDropped{}, loop_.now(), actions_);
  CHECK(!link_.position());
}

void Follower::receive_snapshot(Bytes& input) {
  const std::size_t before = input.size();
  const replication::PayloadReader::Piece piece = payload_->next(input);
  for (const Bytes part : {piece.held, piece.fresh}) {
    if (part.empty() || !load_error_.empty()) continue;
    if (const auto fed = rdb_->feed(part); !fed) load_error_ = fed.error().describe();
  }
  on(link::SnapshotProgress{static_cast<std::int64_t>(before - input.size())});
  if (!load_error_.empty()) return on(link::SnapshotFailed{snapshot_number_, load_error_});
  if (!piece.done) return;
  payload_.reset();
  on(link::SnapshotReceived{snapshot_number_});
}

void Follower::handle(const link::LoadSnapshot& action) {
  CHECK(rdb_ != nullptr && !payload_ && action.number == snapshot_number_);
  const Result<> whole = rdb_->finish();
  link_.on(link::SnapshotLoaded{action.number, whole ? "" : whole.error().describe()}, loop_.now(),
           actions_);
}

void Follower::handle(const link::AdoptSnapshot& action) {
  rdb_.reset();
  offset_ = action.position ? action.position->offset : 0;
  database_ = offset_database_ = stream_database_;
  if (action.position) sink_.on_snapshot_end({*action.position, stream_database_});
}

Result<> Follower::on_aux(Bytes key, Bytes value) {
  if (key == "repl-stream-db") stream_database_ = parse_int(value).value_or(0);
  return {};
}

Result<> Follower::on_select(std::uint64_t db) {
  snapshot_database_ = static_cast<std::int64_t>(db);
  return {};
}

Result<> Follower::on_key(const persist::RdbKey& key) {
  sink_.on_key(snapshot_database_, key, rdb_->version());
  return {};
}

Result<> Follower::on_function(Bytes code) {
  sink_.on_function(code);
  return {};
}

// ---- The stream.

void Follower::receive_stream(Bytes input) {
  DCHECK(rdb_ == nullptr);
  on(link::StreamBytes{});
  stream_ += input;
  const std::int64_t before = offset_;
  std::size_t at = 0;
  std::vector<Bytes> words;
  constexpr resp::Limits kLimits{.bulk_max = SIZE_MAX / 2, .arguments_max = INT32_MAX};
  while (at < stream_.size()) {
    words.clear();
    const auto parsed = parser_.parse(Bytes(stream_).substr(at), kLimits, words);
    if (parsed == resp::RequestParser::Outcome::need_more) break;
    if (parsed == resp::RequestParser::Outcome::protocol_error)
      return on(link::Closed{"protocol error in the stream: " + std::string(parser_.error())});
    at += parser_.consumed();
    take(words, parser_.consumed());
  }
  stream_.erase(0, at);
  if (offset_ != before) on(link::StreamApplied{offset_});
  // After a broken link, the stream goes on exactly behind the last change that the sink has got.
  DCHECK(!link_.position() || link_.position()->offset == offset_);
  if (std::exchange(wants_ack_, false)) on(link::AckRequested{});
}

void Follower::take(std::span<const Bytes> words, std::size_t size) {
  DCHECK(in_block_ || (block_.empty() && block_bytes_ == 0 && database_ == offset_database_));
  const auto is = [&](Bytes name) {
    return !words.empty() && equals_ignoring_case(words[0], name);
  };
  block_bytes_ += static_cast<std::int64_t>(size);
  if (is("SELECT") && words.size() == 2) {
    database_ = parse_int(words[1]).value_or(0);
  } else if (is("MULTI")) {
    in_block_ = true;
  } else if (is("EXEC")) {
    end_block();
  } else if (in_block_ && !words.empty() && !is("PING")) {
    block_.push_back({database_, {words.begin(), words.end()}});
  } else if (is("REPLCONF")) {
    wants_ack_ = words.size() > 1 && equals_ignoring_case(words[1], "GETACK");
  } else if (!words.empty() && !is("PING")) {
    const Command command{database_, words};
    sink_.on_change({.commands = {&command, 1}, .offset = offset_ + block_bytes_});
  }
  if (in_block_) return;
  offset_ += std::exchange(block_bytes_, 0);
  offset_database_ = database_;
}

void Follower::end_block() {
  in_block_ = false;
  std::vector<std::vector<Bytes>> words;
  words.reserve(block_.size());
  std::vector<Command> commands;
  for (const Kept& kept : block_) {
    words.emplace_back(kept.words.begin(), kept.words.end());
    commands.push_back({kept.database, words.back()});
  }
  if (!commands.empty())
    sink_.on_change(
        {.commands = commands, .offset = offset_ + block_bytes_, .is_transaction = true});
  block_.clear();
}

}  // namespace banyan::changes
