// How Upstream receives a snapshot, loads it, and puts it in the place of the data in use.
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
  loader_options.env = &node_.env();
  loader_options.disk = &node_.data_disk();
  incoming_ = std::make_unique<IncomingSnapshot>(node_, loader_options, !has_outgrown_room_);
  load_error_.clear();
  is_received_ = has_met_foreign_data_ = false;
  delay_.forget();
}

void Upstream::drop_snapshot() {
  payload_.reset();
  incoming_.reset();
  is_reloading_ = false;
  held_.clear();
  delay_.forget();
  if (std::exchange(is_paused_, false) && socket_ != nullptr) socket_->watch_readable(true);
}

void Upstream::receive_snapshot(Bytes& input) {
  const std::size_t before = input.size();
  const std::uint64_t keys_before = incoming_->loader().keys_seen();
  const replication::PayloadReader::Piece piece = payload_->next(input);
  for (const Bytes part : {piece.held, piece.fresh}) {
    if (part.empty() || !load_error_.empty()) continue;
    if (const auto fed = incoming_->receive(part); !fed) {
      load_error_ = fed.error().describe();
      has_met_foreign_data_ = fed.error().kind() == ErrorKind::foreign_data;
      has_outgrown_room_ |= incoming_->has_outgrown_room();
    }
  }
  if (delay_.is_on() && !incoming_->is_spooled())
    delay_.add(incoming_->loader().keys_seen() - keys_before);
  is_received_ = piece.done;
  on(link::SnapshotProgress{static_cast<std::int64_t>(before - input.size())});
  if (!must_pause()) {
    if (!is_received_ && load_error_.empty()) return;
    end_snapshot();
    if (!must_pause()) return;
  }
  CHECK(!is_paused_ && held_.empty());
  is_paused_ = true;
  held_ = std::exchange(input, {});
  socket_->watch_readable(false);
}

bool Upstream::must_pause() {
  if (link_.is_replacing()) return socket_ != nullptr;
  if (!payload_) return false;
  if (!dropped_.error().empty()) load_error_ = dropped_.error();
  if (!load_error_.empty()) return false;
  if (!is_received_) return delay_.must_wait() || incoming_->awaits_disk();
  const Result<bool> is_secure = incoming_->secure();
  if (!is_secure) load_error_ = is_secure.error().describe();
  return is_secure && (!*is_secure || delay_.must_wait() || dropped_.is_saving());
}

void Upstream::end_snapshot() {
  if (!load_error_.empty())
    return on(link::SnapshotFailed{snapshot_number_, load_error_, has_met_foreign_data_});
  payload_.reset();
  on(link::SnapshotReceived{snapshot_number_});
}

void Upstream::resume() {
  if (!is_paused_ || must_pause()) return;
  const Worker::Inside inside(worker_);
  if (payload_ && is_received_) end_snapshot();
  if (!is_paused_ || must_pause()) return;
  is_paused_ = false;
  socket_->watch_readable(true);
  consume(std::exchange(held_, {}));
}

void Upstream::handle(const link::LoadSnapshot& action) {
  CHECK(is_received_ && !payload_);
  const Result<> whole = incoming_->finish();
  const Instant now = worker_.loop().now();
  if (!whole || !incoming_->is_spooled())
    return link_.on(link::SnapshotLoaded{action.number, whole ? "" : whole.error().describe()}, now,
                    actions_);
  link_.on(link::MakingRoom{action.number}, now, actions_);
  incoming_->begin_loading();
  owner_.drop_data([this, number = action.number] {
    is_reloading_ = number == snapshot_number_ && link_.is_replacing();
  });
}

// Loads the next part of a snapshot whose room has been made.
void Upstream::reload_some() {
  const std::uint64_t keys_before = incoming_->loader().keys_seen();
  const Result<bool> is_last = incoming_->load_some();
  if (delay_.is_on()) delay_.add(incoming_->loader().keys_seen() - keys_before);
  if (is_last && !*is_last) return;
  is_reloading_ = false;
  const Result<> whole = is_last ? incoming_->finish() : std::unexpected(is_last.error());
  link_.on(link::SnapshotLoaded{snapshot_number_, whole ? "" : whole.error().describe()},
           worker_.loop().now(), actions_);
  carry_out();
}

void Upstream::handle(const link::AdoptSnapshot& action) {
  CHECK(!payload_);  // the snapshot is complete
  DataLoader& loader = incoming_->loader();
  owner_.adopt_snapshot(loader, incoming_->replaced_bytes(), action.position);
  set_database(loader.origin().stream_db);
  freshness_.on_sign(loader.origin().as_of_ms, worker_.loop().now());
  loader.report(logger_);
  incoming_.reset();
  has_outgrown_room_ = false;
  delay_.forget();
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
