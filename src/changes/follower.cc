#include "changes/follower.h"

#include <algorithm>
#include <cstring>

#include "base/check.h"
#include "base/number.h"
#include "base/overloaded.h"
#include "base/take_until.h"
#include "resp/index_writes.h"
#include "resp/receipt_note.h"
#include "resp/request_writer.h"

namespace banyan::changes {

namespace link = replication::link;
using State = replication::ReplicaLink::State;

namespace {

constexpr std::size_t kReadAtOnce = 256UL * 1024, kWaitingMax = 1024UL * 1024;
constexpr int kEagerAcks = 10;
// A machine that acknowledges no packets for this long has lost power or changed its address.
constexpr std::chrono::seconds kVanishedAfter = 4s;
constexpr int kSnapshotPauseMaxS = 30;  // less than the link's timeout for connecting

// Valkey makes CLUSTER SETSLOT wait for every replica that announces version 8 or later. A Follower
// never acknowledges an offset, so it announces an older version. Valkey 9 then aborts a snapshot
// at the first field with an expiry time, perhaps before it has sent a byte, unless the replica
// requests a snapshot from a file.
replication::ReplicaLink::Settings link_settings(const Follower::Settings& settings,
                                                 bool wants_file = false) {
  return {.listening_port = 0,  // a Follower accepts no connections
          .user = settings.user,
          .password = settings.password,
          .version = "7.2.5",
          .load_from_socket = true,
          .wants_file = wants_file};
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

Follower::~Follower() { loop_.cancel(connect_timer_); }

void Follower::follow(const Address& primary) {
  if (primary_ == primary) return;
  primary_ = primary;
  failed_snapshots_ = 0;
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
  is_paused_ = on;
  watch_socket();
}

// The link learns of the closed connection only afterwards, or it would connect again at once.
void Follower::stay_away(bool on) {
  if (std::exchange(is_away_, on) == on) return;
  on ? disconnect() : this->on(link::Closed{""});
}

void Follower::watch_socket() {
  const bool reads = !is_paused_ && (needs_more_ || stream_.size() - taken_ < kWaitingMax);
  if (std::exchange(is_reading_, reads) != reads && socket_ != nullptr)
    socket_->watch_readable(reads);
}

void Follower::tick() {
  if (is_away_) return;
  if (!is_reading_) {  // the link must not time out while we are not reading
    if (rdb_ != nullptr) on(link::SnapshotProgress{0});
    on(link::StreamBytes{});
  }
  end_dead_link();
  // After a snapshot, Redis starts the stream at the first acknowledgement that arrives when it is
  // ready. The Follower therefore sends several.
  if (acks_left_ > 0 && is_streaming()) {
    --acks_left_;
    on(link::AckRequested{});
  }
  link_.tick(loop_.now(), actions_);
  carry_out();
}

// ---- The link.

void Follower::end_dead_link() {
  if (socket_ == nullptr) return;
  const Instant now = loop_.now();
  if (is_connected_) heard_at_ = std::max(heard_at_, now - socket_->unacknowledged_for());
  // If this process was suspended, the silence does not show that the primary has failed.
  if (now - std::exchange(ticked_at_, now) > 1s) heard_at_ = now;
  if (now - heard_at_ <= kVanishedAfter) return;
  if (is_connected_) return on(link::Closed{"the primary's machine does not respond"});
  on(link::ConnectFailed{"the primary's machine does not respond"});
}

void Follower::on(const link::Event& event) {
  if (std::holds_alternative<link::Closed>(event)) {
    disconnect();
    if (link_.state() == State::awaiting_snapshot || link_.state() == State::receiving_snapshot) {
      ++failed_snapshots_;
      wants_file_ = !wants_file_ && may_be_valkey_;
      link_.set_settings(link_settings(settings_, wants_file_));
    }
  }
  link_.on(event, loop_.now(), actions_);
  carry_out();
}

void Follower::on_connected() {
  is_connected_ = true;
  socket_->set_no_delay(true);
  // The Follower sends nothing else during a snapshot.
  socket_->set_keep_alive(2 * kVanishedAfter);
  on(link::Connected{});
}

void Follower::on_connect_failed(const Error& error) { on(link::ConnectFailed{error.describe()}); }

// Actions may cause events, which may cause further actions. Those run after the current ones.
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
              if (failed_snapshots_ < 2) return connect(to);
              const int seconds = std::min(1 << std::min(failed_snapshots_, 8), kSnapshotPauseMaxS);
              connect_timer_ = loop_.call_after(seconds * 1s, [this, to] { connect(to); });
            },
            [&](const link::Disconnect&) { disconnect(); },
            [&](const link::SendCommand& a) {
              const std::vector<Bytes> words(a.words.begin(), a.words.end());
              std::string encoded;
              resp::append_command(encoded, words);
              send(encoded);
            },
            [&](const link::SendNewline&) { send("\n"); },
            [&](const link::SendAck&) { send(resp::encode_command({"REPLCONF", "ACK", "0"})); },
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

void Follower::connect(const Address& to) {
  is_connected_ = false;
  heard_at_ = ticked_at_ = loop_.now();
  socket_ = loop_.connect(to, *this, {.is_encrypted = settings_.is_encrypted});
  if (!is_reading_) socket_->watch_readable(false);
}

// Changes that the sink has not consumed are discarded. The primary will send them again.
void Follower::disconnect() {
  loop_.cancel(connect_timer_);
  ++link_number_;
  socket_.reset();
  unsent_.clear();
  lines_.reset();
  payload_.reset();
  rdb_.reset();
  stream_.clear();
  taken_ = 0;
  needs_more_ = true;
  parser_.reset();
  block_.clear();
  block_bytes_ = 0;
  in_block_ = false;
  database_ = offset_database_;
  watch_socket();
  sink_.on_news();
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
  sink_.on_news();
}

void Follower::consume(Bytes input) {
  const Stream* const socket = socket_.get();
  while (!input.empty() && socket_.get() == socket) {
    if (link_.wants_lines()) {
      switch (lines_.next(input)) {
        case replication::LineReader::Outcome::line:
          if (Bytes line = lines_.line(); take_until(line, ' ') == "+FULLRESYNC")
            offered_id_ = take_until(line, ' ');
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
      return;  // the link is about to close, so the input is dropped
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
  // If this snapshot fails, the stream cannot resume from the position that the sink had before it.
  link_.on(link::OldDataDropped{}, loop_.now(), actions_);
  CHECK(!link_.position());
}

void Follower::receive_snapshot(Bytes& input) {
  const std::size_t before = input.size();
  const replication::PayloadReader::Piece piece = payload_->next(input);
  for (const Bytes part : {piece.held, piece.fresh}) {
    if (part.empty() || !load_error_.empty()) continue;
    sink_.on_snapshot_bytes(part);
    if (const auto fed = rdb_->feed(part); !fed) load_error_ = fed.error().describe();
  }
  on(link::SnapshotProgress{static_cast<std::int64_t>(before - input.size())});
  if (!load_error_.empty()) {
    ++failed_snapshots_;
    return on(link::SnapshotFailed{snapshot_number_, load_error_});
  }
  if (!piece.done) return;
  payload_.reset();
  on(link::SnapshotReceived{snapshot_number_});
}

void Follower::handle(const link::LoadSnapshot& action) {
  CHECK(rdb_ != nullptr && !payload_ && action.number == snapshot_number_);
  const Result<> whole = rdb_->finish();
  failed_snapshots_ = whole ? 0 : failed_snapshots_ + 1;
  link_.on(link::SnapshotLoaded{action.number, whole ? "" : whole.error().describe()}, loop_.now(),
           actions_);
}

void Follower::handle(const link::AdoptSnapshot& action) {
  rdb_.reset();
  offset_ = action.position ? action.position->offset : 0;
  database_ = offset_database_ = stream_database_;
  acks_left_ = kEagerAcks;
  if (action.position) sink_.on_snapshot_end({*action.position, stream_database_});
}

Result<> Follower::on_aux(Bytes key, Bytes value) {
  if (key == "valkey-ver" || key == "redis-ver") may_be_valkey_ = key == "valkey-ver";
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
  stream_.erase(0, std::exchange(taken_, 0));
  stream_ += input;
  needs_more_ = false;
  failed_snapshots_ = acks_left_ = 0;
  watch_socket();
}

void Follower::advance(std::int64_t limit, const std::function<bool()>& goes_on) {
  const std::int64_t before = offset_;
  std::vector<Bytes> words;
  constexpr resp::Limits kLimits{.bulk_max = SIZE_MAX / 2, .arguments_max = INT32_MAX};
  std::string error;
  while (!needs_more_ && offset_ < limit && goes_on()) {
    words.clear();
    const auto parsed = taken_ == stream_.size()
                            ? resp::RequestParser::Outcome::need_more
                            : parser_.parse(Bytes(stream_).substr(taken_), kLimits, words);
    if (parsed == resp::RequestParser::Outcome::protocol_error)
      error = "protocol error in the stream: " + std::string(parser_.error());
    needs_more_ = parsed != resp::RequestParser::Outcome::command;
    if (needs_more_) break;
    taken_ += parser_.consumed();
    take(words, parser_.consumed());
  }
  watch_socket();
  if (offset_ != before) on(link::StreamApplied{offset_});
  // After a broken connection, the stream resumes exactly after the last change that the sink has
  // received.
  DCHECK(!is_streaming() || !link_.position() || link_.position()->offset == offset_);
  if (!error.empty()) return on(link::Closed{error});
  if (std::exchange(wants_ack_, false)) on(link::AckRequested{});
}

void Follower::take(std::span<const Bytes> words, std::size_t size) {
  DCHECK(in_block_ || (block_.empty() && block_bytes_ == 0 && database_ == offset_database_));
  const auto is = [&](Bytes name) {
    return !words.empty() && equals_ignoring_case(words[0], name);
  };
  block_bytes_ += static_cast<std::int64_t>(size);
  const std::array<Bytes, 2> merge{"FT._MERGE", words.size() == 2 ? words[1] : Bytes()};
  if (resp::is_index_note(words) || is("FT._MERGE"))
    words = settings_.wants_indexes ? std::span<const Bytes>(merge) : words.first(0);
  if (is("SELECT") && words.size() == 2) {
    database_ = parse_int(words[1]).value_or(0);
  } else if (is("MULTI")) {
    in_block_ = true;
    has_receipt_ = false;
  } else if (is("EXEC")) {
    end_block();
  } else if (resp::ReceiptNote::parse(words)) {
    has_receipt_ = true;
  } else if (!settings_.keeps_everything && (is("CLUSTER") || is("TRIMSLOTS"))) {
    // These commands only move slots between the shards of the source, whose data stay the same.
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
    sink_.on_change({.commands = commands,
                     .offset = offset_ + block_bytes_,
                     .is_transaction = commands.size() > 1 || !has_receipt_});
  block_.clear();
}

}  // namespace banyan::changes
