// How Upstream receives a snapshot, loads it beside the data in use, and puts it in their place.
#include "node/replication/upstream.h"

namespace banyan::node {

namespace link = replication::link;

void Upstream::handle(const link::BeginSnapshot& action) {
  snapshot_number_ = action.number;
  if (action.mark.empty()) {
    payload_.emplace(action.length);
  } else {
    payload_.emplace(Bytes(action.mark));
  }
  loader_options.now = worker_.loop().unix_ms();
  loader_options.lfu = worker_.dispatcher().context().lfu;
  loader_options.limits = worker_.dispatcher().context().limits;
  loader_ = std::make_unique<DataLoader>(worker_.shared().keyspace, loader_options, site);
  rdb_ = std::make_unique<persist::RdbLoader>(
      loader_->sink(),
      persist::RdbLoader::Limits{.verify_checksum = loader_options.verify_checksum});
  load_error_.clear();
  is_received_ = has_met_foreign_data_ = false;
  delay_.forget();
}

void Upstream::drop_snapshot() {
  payload_.reset();
  rdb_.reset();
  loader_.reset();
  held_.clear();
  delay_.forget();
  if (std::exchange(is_paused_, false) && socket_ != nullptr) socket_->watch_readable(true);
}

void Upstream::receive_snapshot(Bytes& input) {
  const std::size_t before = input.size();
  const std::uint64_t keys_before = loader_->keys_seen();
  const replication::PayloadReader::Piece piece = payload_->next(input);
  for (const Bytes part : {piece.held, piece.fresh}) {
    if (part.empty() || !load_error_.empty()) continue;
    if (const auto fed = rdb_->feed(part); !fed) {
      load_error_ = fed.error().describe();
      has_met_foreign_data_ = persist::is_about_foreign_data(fed.error());
    }
  }
  if (delay_.is_on()) delay_.add(loader_->keys_seen() - keys_before);
  is_received_ = piece.done;
  on(link::SnapshotProgress{static_cast<std::int64_t>(before - input.size())});
  if (must_pause()) return pause(input);
  if (is_received_ || !load_error_.empty()) end_snapshot();
}

bool Upstream::must_pause() {
  if (!dropped_.error().empty()) load_error_ = dropped_.error();
  return load_error_.empty() && (delay_.must_wait() || (is_received_ && dropped_.is_saving()));
}

void Upstream::end_snapshot() {
  if (!load_error_.empty())
    return on(link::SnapshotFailed{snapshot_number_, load_error_, has_met_foreign_data_});
  payload_.reset();
  on(link::SnapshotReceived{snapshot_number_});
}

void Upstream::pause(Bytes& input) {
  CHECK(!is_paused_ && held_.empty());
  is_paused_ = true;
  held_ = input;
  input = {};
  socket_->watch_readable(false);
}

void Upstream::resume() {
  if (!is_paused_ || must_pause()) return;
  const Worker::Inside inside(worker_);
  is_paused_ = false;
  const Stream* const socket = socket_.get();
  socket_->watch_readable(true);
  const std::string held = std::exchange(held_, {});
  if (is_received_) end_snapshot();
  if (socket_.get() == socket) consume(held);
}

void Upstream::handle(const link::LoadSnapshot& action) {
  CHECK(is_received_ && !payload_);
  std::string error;
  const DataLoader::Origin& origin = loader_->origin();
  if (const Result<> whole = rdb_->finish(); !whole) {
    error = whole.error().describe();
  } else if (!origin.has_stream_db) {
    error = lacks_database(static_cast<std::uint64_t>(origin.stream_db),
                           worker_.shared().keyspace.database_count())
                .describe();
  }
  rdb_.reset();
  link_.on(link::SnapshotLoaded{action.number, error}, worker_.loop().now(), actions_);
}

void Upstream::handle(const link::AdoptSnapshot& action) {
  CHECK(rdb_ == nullptr && !payload_);  // the snapshot is complete
  owner_.adopt_snapshot(*loader_, action.position);
  set_database(loader_->origin().stream_db);
  freshness_.on_sign(loader_->origin().as_of_ms, worker_.loop().now());
  loader_->report(logger_);
  loader_.reset();
  acknowledge_again(2ms);
}

// Redis holds the stream back until it sees that the process which sent the snapshot has ended. It
// looks for that at each acknowledgement, and otherwise only ten times a second.
void Upstream::acknowledge_again(Duration after) {
  if (after > 20ms) return;
  worker_.loop().cancel(early_ack_);
  early_ack_ = worker_.loop().call_after(after, [this, after] {
    if (link_.state() != replication::ReplicaLink::State::streaming) return;
    on(link::AckRequested{});
    acknowledge_again(2 * after);
  });
}

}  // namespace banyan::node
