#include "node/cluster/slot_migration/slot_stream.h"

#include <array>

#include "node/log/log_history.h"
#include "node/storage/transit.h"
#include "resp/request_writer.h"

namespace banyan::node {
namespace {

constexpr std::size_t kUnsentMax = 1024 * 1024;
constexpr std::size_t kReadAtOnce = 256 * 1024;
// The log keeps everything that this stream has not read yet. So that fast writers cannot fill the
// memory, a step reads the log one more time for every kLagPerRead bytes that the stream is behind.
constexpr std::size_t kLagPerRead = 1024 * 1024, kExtraReadsMax = 32;
constexpr std::size_t kPieceBytes = 64 * 1024;

}  // namespace

SlotStream::SlotStream(Node& node, AbandonedWalks& abandoned, client::Connection& connection,
                       const cluster::SlotSet& slots, const encodings::Division& division,
                       OnRefused on_refused)
    : node_(node),
      worker_(node.main_worker()),
      spool_(node.transit().spool()),
      losses_seen_(spool_.losses()),
      abandoned_(abandoned),
      connection_(connection),
      on_refused_(std::move(on_refused)),
      filter_(node.registry(), slots),
      delay_(worker_.loop(), node.settings().persistence.key_save_delay) {
  node_.log_history().keep_active(true);
  worker_.alone([&] {
    RdbWalk::Options options = walk_options(slots);
    options.format = format_ = std::make_shared<CommandFormat>(node_, options, division);
    walk_ = std::make_unique<RdbWalk>(node_, options, worker_.loop().unix_ms());
    reader_ = log::Reader::open(node_.log(), node_.log().next());
    node_.log().forget_database();  // what the filter reads first says which it is for
  });
  walk_->add_target(*this);
  node_.wake_main();
}

SlotStream::~SlotStream() {
  abandoned_.take(std::move(walk_));
  node_.log_history().keep_active(node_.settings().persistence.append_only);
}

// A chunk may end within a command, and the walk may have begun commands for later chunks. Their
// replies are then expected early, which is harmless because nothing else is sent in between.
void SlotStream::on_chunk(const Chunk& chunk) {
  const std::uint64_t begun = format_->commands();
  send({*chunk, begun - std::exchange(commands_sent_, begun)});
  flush();
}

void SlotStream::on_end() {
  is_copied_ = true;
  node_.wake_main();
}

void SlotStream::send(Commands commands) {
  store::Charge charge(node_.keyspace().snapshots().memory(), heap_bytes(commands));
  unsent_.emplace_back(commands.text.size(), std::move(charge));
  unsent_bytes_ += commands.text.size();
  connection_.send_encoded(std::move(commands.text), commands.count,
                           [this](const resp::Value& reply) {
                             if (reply.is_error()) on_refused_(reply.text);
                           });
}

void SlotStream::flush() {
  connection_.flush();
  while (!unsent_.empty() && unsent_bytes_ - unsent_.front().first >= connection_.unsent()) {
    unsent_bytes_ -= unsent_.front().first;
    unsent_.pop_front();
  }
}

bool SlotStream::step() {
  if (!result_) return false;
  if (reader_->is_cut_off()) {
    result_ = fail("the data were replaced");
    return false;
  }
  if (std::exchange(losses_seen_, spool_.losses()) != spool_.losses() && !collected_.empty()) {
    result_ = fail(spool_.loss());
    return false;
  }
  bool more = collect();
  const std::size_t extra_reads =
      std::min(static_cast<std::size_t>(reader_->lag_bytes()) / kLagPerRead, kExtraReadsMax);
  for (std::size_t i = 0; i < extra_reads && more && result_; ++i) more = collect();
  if (sends_writes_) send_collected();
  flush();
  more = more || (sends_writes_ && !collected_.empty() && connection_.unsent() < kUnsentMax);
  if (!walk_->is_over()) more = walk_->step(worker_, kWalkSlice, &delay_) || more;
  return more;
}

// Reads some of the log. True if more could be read now.
bool SlotStream::collect() {
  std::size_t wanted = kReadAtOnce;
  if (mark_) wanted = std::min(wanted, static_cast<std::size_t>(*mark_ - reader_->position()));
  if (wanted == 0) return false;
  std::array<Bytes, 64> pieces;
  const std::size_t count = reader_->read(pieces, wanted);
  std::size_t bytes = 0;
  for (std::size_t i = 0; i < count && result_; ++i) {
    if (open_.text.size() >= kPieceBytes) close_piece();
    const std::size_t before = open_.text.size();
    const Result<std::size_t> appended = filter_.feed(pieces[i], open_.text);
    if (!appended) result_ = std::unexpected(appended.error());
    open_.count += appended.value_or(0);
    collected_bytes_ += open_.text.size() - before;
    open_memory_.set(heap_bytes(open_));
    bytes += pieces[i].size();
  }
  if (result_) reader_->advance(bytes);
  return bytes > 0;
}

void SlotStream::send_writes() {
  mark_.reset();
  sends_writes_ = true;
  node_.wake_main();
}

// Beyond the limit for a replica, the writes go to disk even if the budget has room for them.
void SlotStream::close_piece() {
  if (open_.text.empty()) return;
  Commands commands = std::exchange(open_, {});
  open_memory_.set(0);
  const std::int64_t limit = node_.settings().limits.replica_output.hard_bytes;
  const bool is_over = limit > 0 && std::cmp_greater(collected_bytes_, limit);
  collected_.push_back({.commands = is_over ? spool_.store(std::move(commands.text))
                                            : spool_.keep(std::move(commands.text)),
                        .count = commands.count});
}

void SlotStream::after_writes(Task send_more) {
  close_piece();
  collected_.push_back({.then = std::move(send_more)});
  send_collected();
}

void SlotStream::send_collected() {
  while (result_ && connection_.unsent() < kUnsentMax) {
    if (collected_.empty()) close_piece();
    if (collected_.empty()) return;
    Piece piece = std::move(collected_.front());
    collected_.pop_front();
    if (piece.then) {
      piece.then();
    } else if (const Result<Chunk> text = piece.commands->read(); !text) {
      result_ = std::unexpected(text.error());
    } else {
      collected_bytes_ -= (*text)->size();
      send({**text, piece.count});
    }
  }
}

std::uint64_t SlotStream::collected_without_disk() const {
  return spool_.trouble().empty() ? 0 : collected_bytes_;
}

}  // namespace banyan::node
