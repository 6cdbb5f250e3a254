// With `appendfsync always`, a worker waits for a fast disk instead of running further commands. It
// can then run the requests that have arrived in one batch, which costs less than waking up for
// each of them. If the sync takes long, the worker continues and only the replies wait.
#include "node/storage/aof.h"

#include "base/check.h"
#include "base/overloaded.h"
#include "node/log/acknowledgements.h"
#include "node/log/log_history.h"
#include "node/node.h"
#include "node/storage/aof_loader.h"

namespace banyan::node {

using namespace storage::aof;
using storage::AofPlan;

namespace {
constexpr Duration kSlowSync = 1ms;  // clients need about so long to come again
}  // namespace

Aof::Aof(Node& node)
    : node_(node),
      writer_(std::make_shared<AofWriter>(node.env(), node.log())),
      files_(node, writer_) {}

Aof::~Aof() { writer_->close(); }

// --- The plan.

View Aof::view() const {
  return {.is_open = writer_->is_open(),
          .has_failed = writer_->has_failed(),
          .is_lost = writer_->is_lost(),
          .is_syncing = writer_->is_syncing(),
          .is_writing = writer_->is_writing(),
          .written = writer_->written(),
          .synced = writer_->synced(),
          .log_end = node_.log().next(),
          .bytes = writer_->file_bytes(),
          .replies_wait = !waiting_.empty(),
          .is_snapshot_running = node_.snapshots().is_running(),
          .syncs_ended = writer_->syncs_ended()};
}

void Aof::tell(const Event& event) {
  storage::aof::Actions actions;
  plan_.on(event, view(), node_.main_worker().loop().now(), actions);
  carry_out(actions);
}

// Other workers read these one by one, so what is still safe is told before the rest.
void Aof::publish() {
  const AofPlan::Promise promise = plan_.promise();
  CHECK(!is_complete() || writer_->is_open());
  safe_before_ = promise.safe_before;
  is_recovering_ = promise.is_recovering;
  is_promised_ = promise.is_on;
  syncs_ = promise.syncs;
}

void Aof::carry_out(const storage::aof::Actions& actions) {
  publish();
  for (const Action& action : actions)
    std::visit(overloaded{
                   [&](const LogLine& a) { node_.logger().write(a); },
                   [&](const Write&) { write_rest(); },
                   [&](const Sync& a) {
                     if (a.is_awaited) is_awaited_ = true;
                     sync();
                   },
                   [&](const CloseFile&) { writer_->close(); },
                   [&](const TellWaiters&) {
                     report();
                     release_replies();
                   },
                   [&](const RefuseWrites&) {
                     const std::string error = writer_->error();
                     node_.logger().warning(
                         "Cannot write the append-only file: {}. Check the disk that holds 'dir'.",
                         error);
                     set_policy(error.empty() ? "the file is being rewritten" : error);
                   },
                   [&](const AcceptWrites&) {
                     node_.logger().warning("The append-only file can be written again.");
                     set_policy("");
                   },
                   [&](const DiskChanged&) { publish_disk(); },
                   [&](const PrepareRewrite& a) { prepare_rewrite(a.with_increment); },
                   [&](const StartBase& a) { start_base(a.increment); },
                   [&](const Commit& a) { commit_rewrite(a.has_successor); },
                   [&](const DropRewrite&) { drop_rewrite(); },
               },
               action);
}

void Aof::set_policy(const std::string& error) {
  node_.main_worker().alone([&] {
    node_.policy().aof_error = error;
    node_.policy().refresh();
  });
}

// In one step, so that no write is admitted while reads are still answered without the disk.
void Aof::publish_disk() {
  using DiskState = storage::DiskWatch::State;
  const DiskState state = plan_.disk().state();
  node_.main_worker().alone([&] {
    hangs_ = state == DiskState::hangs;
    node_.policy().disk = hangs_                       ? dispatch::Disk::hangs
                          : state == DiskState::stalls ? dispatch::Disk::stalls
                                                       : dispatch::Disk::works;
    node_.policy().refresh();
  });
}

void Aof::tick() {
  if (is_enabled()) on_synced();
  storage::aof::Actions actions;
  plan_.tick(view(), node_.main_worker().loop().now(), actions);
  carry_out(actions);
}

// --- Switching on and off.

Result<> Aof::begin(bool needs_new_base) {
  TRY_DO(files_.open());
  node_.log_history().keep_active(true);
  TRY(const AofFiles::Sizes sizes, files_.begin(needs_new_base));
  on_settings();
  tell(Opened{sizes.sealed_bytes, sizes.base_bytes});
  node_.acknowledgements().add_disk();
  return {};
}

Result<> Aof::enable() {
  if (is_enabled()) return {};
  tell(Disabled{});  // a client may have asked for a rewrite meanwhile
  TRY_DO(files_.open());
  on_settings();
  node_.log_history().keep_active(true);
  node_.acknowledgements().add_disk();
  tell(Enabled{});
  tick();
  return {};
}

void Aof::disable() {
  if (!is_enabled()) return;
  (void)finish();
  tell(Disabled{});
  node_.acknowledgements().remove_disk();
  node_.log_history().keep_active(false);
}

void Aof::on_settings() {
  const config::Persistence& s = node_.settings().persistence;
  writer_->set_timestamps(s.aof_timestamps);
  plan_.set_settings({.fsync = s.fsync,
                      .no_sync_on_rewrite = s.no_fsync_on_rewrite,
                      .rewrite_percentage = static_cast<std::uint64_t>(s.aof_rewrite_percentage),
                      .rewrite_min_bytes = static_cast<std::uint64_t>(s.aof_rewrite_min_bytes)});
  publish();
  if (!s.aof_keep_history) files_.remove_history();
}

// Also called to go back if the new directory cannot be used: then the file is off, though the
// setting says on.
Result<> Aof::on_directory() {
  if (!node_.settings().persistence.append_only) return {};
  if (is_enabled() && aof_folder(node_).path() != files_.path()) disable();
  return enable();
}

// Offsets may be smaller now, so earlier acknowledgements of the disk do not count.
void Aof::on_new_data() {
  if (!is_enabled()) return;
  node_.acknowledgements().remove_disk();
  node_.acknowledgements().add_disk();
  tell(DataReplaced{});
}

bool Aof::finish() {
  if (!writer_->is_open()) return true;
  node_.logger().notice("Syncing the append-only file to disk.");
  writer_->finish();
  if (!writer_->has_failed()) return true;
  node_.logger().warning("Cannot sync the append-only file to disk: {}.", writer_->error());
  return false;
}

// --- Writing.

Durability::Waits Aof::before_replies(Loop& loop) {
  const Duration delay = write_delay_.load(std::memory_order_relaxed);
  if (delay > Duration{0} && writer_->waiting_bytes() > 0) [[unlikely]]
    loop.hang(delay);
  const bool hangs = hangs_.load(std::memory_order_relaxed);
  if (!hangs || !writer_->is_writing()) writer_->write();
  if (hangs) return Waits::writers;
  if (writer_->has_failed() || is_recovering_) return Waits::writers;
  const log::Offset end = writer_->written();
  if (!syncs_ || writer_->synced() >= end) return Waits::none;
  if (!node_.env().has_threads()) return Waits::all;
  sync();
  return writer_->await_sync(end) ? Waits::none : Waits::all;
}

Duration Aof::gathering_time() const {
  if (!syncs_ || writer_->synced() >= node_.log().next()) return Duration{0};
  const Duration sync = writer_->sync_time();
  return sync < kSlowSync ? Duration{0} : sync / 2;
}

void Aof::when_safe(Loop& loop, Release release, bool are_writers) {
  node_.env().main_loop().post(
      [this, replies = WaitingReplies{node_.log().next(), &loop, std::move(release),
                                      are_writers}]() mutable {
        const Worker::Inside inside(node_.main_worker());
        waiting_.push_back(std::move(replies));
        release_replies();
        if (!waiting_.empty()) tell(RepliesWait{});
      });
}

void Aof::release_replies() {
  const View now = view();
  std::erase_if(waiting_, [&](WaitingReplies& replies) {
    if (!plan_.may_reply(replies.end, replies.are_writers, now)) return false;
    replies.loop->post([release = std::move(replies.release)]() mutable { release(true); });
    return true;
  });
}

void Aof::report() {
  if (is_complete()) node_.acknowledgements().on_disk(writer_->synced());
}

// Wake the main worker at once if one of its own clients waits; otherwise it sees the result at its
// next tick. Most replies wait on the other workers.
void Aof::sync() {
  if (!writer_->is_open() || !writer_->want_sync()) return;
  if (files_.thread() == nullptr)
    return node_.env().main_loop().offload([writer = writer_] { writer->sync_wanted(); },
                                           [this] { on_synced(); });
  files_.thread()->post([this] {
    writer_->sync_wanted();
    if (is_awaited_.exchange(false) || writer_->has_failed())
      node_.env().main_loop().post([this] { on_synced(); });
  });
}

void Aof::on_synced() {
  const Worker::Inside inside(node_.main_worker());
  tell(SyncEnded{});
}

void Aof::write_rest() {
  if (std::exchange(is_writing_, true)) return;
  files_.offload(
      [writer = writer_]() -> Result<> {
        writer->write();
        return {};
      },
      [this](const Result<>&) { is_writing_ = false; });
}

// --- Rewriting.

Result<bool> Aof::rewrite() {
  if (plan_.rewrite() != AofPlan::Rewrite::none)
    return fail("Background append only file rewriting already in progress");
  if (!is_enabled()) TRY_DO(files_.open());
  storage::aof::Actions actions;
  const bool begins = plan_.request_rewrite(view(), node_.main_worker().loop().now(), actions);
  carry_out(actions);
  return begins;
}

void Aof::prepare_rewrite(bool with_increment) {
  if (!with_increment) return files_.prepare_rewrite({});
  files_.prepare_rewrite([this](const Result<>& created) {
    if (!created)
      node_.logger().warning(
          "Cannot create the increment for a rewrite of the append-only file: {}",
          created.error().text());
    tell(IncrementCreated{created.has_value()});
  });
}

void Aof::start_base(StartBase::Increment increment) {
  const auto at_cut = [&] {
    const log::Offset cut = node_.log().next();
    const unsigned database = node_.stream_database();
    if (increment == StartBase::Increment::successor)
      writer_->add_successor(files_.take_increment(), cut, database);
    if (increment == StartBase::Increment::first)
      writer_->open(files_.take_increment(), 0, cut, database);
  };
  (void)node_.snapshots().start_base(
      files_.new_base(),
      [this](bool ok, std::int64_t bytes) {
        tell(BaseWritten{ok, static_cast<std::uint64_t>(bytes)});
      },
      at_cut);
}

void Aof::commit_rewrite(bool has_successor) {
  files_.commit_rewrite(has_successor, [this](const Result<>& placed) {
    if (!placed)
      node_.logger().warning("Cannot install the rewritten append-only file: {}",
                             placed.error().text());
    tell(Committed{placed.has_value()});
  });
}

void Aof::drop_rewrite() {
  files_.drop_rewrite();
  if (node_.snapshots().is_rewriting()) node_.snapshots().cancel_file();
}

Aof::Figures Aof::figures() const {
  const bool is_rewriting = plan_.rewrite() != AofPlan::Rewrite::none;
  Figures now{plan_.stats()};
  now.is_rewriting = is_rewriting;
  now.is_scheduled = plan_.is_scheduled();
  if (is_rewriting) now.rewriting_for = node_.main_worker().loop().now() - plan_.rewrite_started();
  now.bytes = plan_.sealed_bytes() + writer_->file_bytes();
  now.waiting_bytes = writer_->waiting_bytes();
  now.is_syncing = writer_->is_syncing();
  return now;
}

}  // namespace banyan::node
