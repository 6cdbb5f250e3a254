#include "node/replication/upstream.h"

#include "base/overloaded.h"
#include "node/clients/client_info.h"
#include "node/log/compressed_stream.h"
#include "node/search/search_driver.h"
#include "protocols/replication/replconf.h"
#include "resp/request_writer.h"

namespace banyan::node {

namespace link = replication::link;

namespace {
// A replica that lags reads this much at once. Its clients wait while it applies that.
constexpr std::size_t kLargeReadBytes = 512UL * 1024;
// Changing an indexed key can take a hundred times as long as an ordinary write.
constexpr std::size_t kIndexedReadBytes = 4UL * 1024;

// Such a replica does not count for the primary-max-lag of its primary.
bool never_leads(Node& node) {
  const config::Settings& settings = node.settings();
  return settings.replication.priority == 0 || !node.policy().failed_write.empty() ||
         (settings.cluster.enabled && settings.cluster.replica_no_failover);
}

std::string encode_ack(const link::SendAck& ack, Node& node) {
  const Worker::Inside inside(node.main_worker());
  const std::string offset = std::to_string(ack.offset);
  const std::string fsynced = std::to_string(ack.fsynced.value_or(0));
  std::vector<Bytes> words = {"REPLCONF", "ACK", offset};
  if (ack.fsynced) words.insert(words.end(), {"FACK", fsynced});
  if (!node.search().readiness()) words.insert(words.end(), {replication::kIsIndexing, "1"});
  if (never_leads(node)) words.insert(words.end(), {replication::kNeverLeads, "1"});
  std::string request;
  resp::append_command(request, words);
  return request;
}
}  // namespace

Upstream::Upstream(Node& node, UpstreamOwner& owner, Options options)
    : node_(node),
      worker_(node.main_worker()),
      logger_(node.logger()),
      log_(node.log()),
      owner_(owner),
      link_(std::move(options.link)),
      loading_(node.settings().persistence),
      delay_(worker_.loop(), loading_.key_load_delay),
      settings_(node.settings().replication),
      dropped_(options.dropped),
      parallel_(worker_.dispatcher(), std::move(options.helpers)) {
  session_.kind = commands::SessionKind::primary;
  session_.authenticated = true;
}

Upstream::~Upstream() { worker_.loop().cancel(early_ack_); }

void Upstream::on(const link::Event& event) {
  // The core sends no Disconnect for a link that is already closed. An incomplete command from that
  // link must not stay in the log when this node is promoted.
  if (std::holds_alternative<link::Closed>(event)) disconnect();
  if (const auto* const change = std::get_if<link::TopologyChanged>(&event)) {
    link_history_.on_new_primary();
    // A node that loads refuses to be promoted, but an earlier order may still be on its way.
    while (!change->primary && link_.is_replacing()) reload_some();
  }
  link_.on(event, worker_.loop().now(), actions_);
  carry_out();
}

void Upstream::free_large_buffers() {
  std::vector<char>().swap(large_buffer_);
  parallel_.free_buffers();
  if (stream_.empty()) std::string().swap(stream_);
}

void Upstream::tick() {
  if (!std::exchange(has_read_much_, false) && !large_buffer_.empty()) free_large_buffers();
  // While we do not read, the primary is not at fault.
  if (is_paused_) on(link::SnapshotProgress{0});
  if (is_throttled_) on(link::StreamBytes{});
  if (link_.is_up() && node_.data_disk().health().has_damage())
    (void)give_up({Errc::io, "because a value cannot be read from its own disk"});
  if (!is_connected())
    relocation_.forget();
  else if (relocation_.has_moved(*socket_, primary_))
    on(link::Closed{"the name of the primary leads to another address now"});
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

// Actions may cause events, which may cause more actions. Those run after the present ones.
void Upstream::carry_out() {
  if (carrying_out_) return;
  carrying_out_ = true;
  for (std::size_t i = 0; i < actions_.size(); ++i) {
    const link::Action action = actions_[i];
    std::visit(overloaded{
                   [&](const LogLine& a) { write_to_log(a); },
                   [&](const link::Connect& a) {
                     disconnect();
                     link_history_.on_attempt();
                     primary_ = {a.primary.host, static_cast<std::uint16_t>(a.primary.port), {}};
                     socket_ = worker_.loop().connect(primary_, *this, connect_options_);
                     session_.id = owner_.next_client_id();
                     session_.peer = primary_.to_string();
                     session_.created = session_.last_used = worker_.loop().now();
                   },
                   [&](const link::Disconnect&) { disconnect(); },
                   [&](const link::SendCommand& a) {
                     std::string encoded;
                     resp::append_command(encoded,
                                          std::vector<Bytes>(a.words.begin(), a.words.end()));
                     send(encoded);
                   },
                   [&](const link::SendNewline&) { send("\n"); },
                   [&](const link::SendAck& a) { send(encode_ack(a, node_)); },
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
  link_history_.on_state(link_.primary().has_value(),
                         link_.state() == replication::ReplicaLink::State::streaming,
                         worker_.loop().now());
  owner_.on_link_state();
}

// The attempts of a failing link log the same lines every second. Only the first is worth reading.
void Upstream::write_to_log(const LogLine& line) {
  using State = replication::ReplicaLink::State;
  if (link_.state() == State::none || link_.state() > State::awaiting_snapshot)
    attempt_lines_.clear();
  const bool is_new = attempt_lines_.add(line.text, worker_.loop().now());
  const bool is_repeated = !is_new && link_.trouble().error().is_set();
  logger_.write(is_repeated ? LogLevel::verbose : line.level, line.text);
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
  is_paused_ = is_compressed_ = is_throttled_ = false;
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
  fetcher_.reset();
  writes_.clear();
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
  apply_rest();
}

// Returns false if there was nothing to read, or the link has ended.
bool Upstream::read_more() {
  std::span<char> room = worker_.read_buffer();
  if (!large_buffer_.empty() && may_apply_in_parallel()) room = large_buffer_;
  if (writes_indexed_keys_) room = room.first(kIndexedReadBytes);
  if (payload_)
    room = room.first(
        std::min(room.size(), static_cast<std::size_t>(loading_.loading_events_interval_bytes)));
  const IoResult got = socket_->read(room.data(), room.size());
  if (got.status == IoResult::Status::would_block) return false;
  if (got.status != IoResult::Status::ok) {
    const bool failed = got.status == IoResult::Status::error;
    const Stream* const socket = socket_.get();
    apply_rest();
    if (socket_.get() != socket) return false;
    on(link::Closed{failed ? Error(Errc::io, std::strerror(got.error)).describe() : ""});
    return false;
  }
  if (got.count >= ParallelWrites::kRunBytesMin && may_apply_in_parallel()) {
    large_buffer_.resize(kLargeReadBytes);
    has_read_much_ = true;
  }
  if (!is_compressed_) bytes_in_ += got.count;
  session_.last_used = worker_.loop().now();
  consume(Bytes(room.data(), got.count));
  writes_indexed_keys_ = !payload_ && node_.search().has_seen_writes();
  return true;
}

void Upstream::consume(Bytes input) {
  const Stream* const socket = socket_.get();
  while (!input.empty() && socket_.get() == socket) {
    if (link_.wants_lines()) {
      switch (lines_.next(input)) {
        case replication::LineReader::Outcome::line:
          if (lines_.line() == kCompressionMark && !std::exchange(is_compressed_, true)) {
            socket_ =
                decompress_reads({std::move(socket_), worker_.loop(), *this, bytes_in_}, input);
            return;
          }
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

}  // namespace banyan::node
