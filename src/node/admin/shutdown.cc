#include "node/admin/shutdown.h"

#include <algorithm>

#include "node/active/active_site.h"
#include "node/clients/pause.h"
#include "node/cluster/cluster_driver.h"
#include "node/node.h"
#include "node/replication/replication.h"
#include "node/storage/aof.h"
#include "node/storage/snapshots.h"

namespace banyan::node {

void Shutdown::begin(const ShutdownRequest& request, std::move_only_function<void()> failed) {
  Task ending = [this, request, failed = std::move(failed)]() mutable {
    start(request, std::move(failed));
  };
  if (request.now) return ending();
  drain_.tick();
  Task over = [this, by_signal = request.by_signal, ending = std::move(ending)]() mutable {
    drain_.begin(by_signal ? 0 : 1, std::move(ending));
  };
  if (node_.cluster_driver() != nullptr) return node_.cluster_driver()->leave(std::move(over));
  if (!request.hands_over || state_ != State::idle) return over();
  departure_.begin(std::move(over));
}

void Shutdown::start(const ShutdownRequest& request, std::move_only_function<void()> failed) {
  ClusterDriver* const driver = node_.cluster_driver();
  if (request.is_safe && !request.force && state_ == State::idle && driver != nullptr &&
      !node_.policy().loading && !driver->state().self().slots.empty()) {
    node_.logger().warning(
        "The safe shutdown is refused: this primary owns slots, and no replica has taken them "
        "over.");
    if (failed) failed();
    return;
  }
  if (failed) failed_.push_back(std::move(failed));
  if (state_ == State::saving || state_ == State::over || (is_waiting() && !request.now)) return;
  request_ = request;
  node_.logger().warning("Beginning to shut down.");
  pause_writes();
  const std::chrono::seconds timeout = node_.settings().process.shutdown_timeout;
  const bool lag = !request.now && timeout.count() > 0 && replicas_lag();
  const bool awaits_file = !request.now && timeout.count() > 0 && file_lags();
  const bool awaits_sites =
      !request.now && timeout.count() > 0 && node_.active_site().do_sites_lag();
  if (!lag && !awaits_file && !awaits_sites && !request.at_tick) return finish();
  state_ = State::waiting_for_replicas;
  deadline_ = node_.main_worker().loop().now() + timeout;
  if (awaits_file)
    node_.logger().notice(
        "Delaying the shutdown until the append-only file is complete, for at most "
        "shutdown-timeout.");
  if (awaits_sites)
    node_.logger().notice(
        "Delaying the shutdown until the other sites have caught up, for at most "
        "shutdown-timeout.");
  if (!lag) return;
  node_.logger().notice(
      "Delaying the shutdown until the replicas have caught up, for at most shutdown-timeout.");
  node_.acknowledgements().request();
}

void Shutdown::pause_writes() {
  node_.main_worker().alone([&] {
    node_.pause().begin(PausePurpose::shutdown, node_.main_worker().loop().now(), Pause::kForEver,
                        dispatch::PauseKind::write);
    end_ = node_.log().next().bytes();
    node_.active_site().mark_last_writes();
  });
}

// A replica that has been sent its whole snapshot may already report that its link is up.
bool Shutdown::replicas_lag() const {
  using FeedState = replication::ReplicaFeed::State;
  return std::ranges::any_of(node_.replication().replicas().all(), [&](const auto& each) {
    const replication::ReplicaFeed& replica = each.second->core();
    return (replica.state() == FeedState::online ||
            replica.state() == FeedState::rdb_transmitted) &&
           !replica.is_in_doubt() && replica.acked() < end_;
  });
}

// A client gets an error and can try again, but the sender of a signal would wait in vain.
bool Shutdown::file_lags() const {
  return request_.by_signal && !request_.force && !node_.policy().is_replica &&
         node_.aof().is_enabled() && !node_.aof().is_complete();
}

Duration Shutdown::left() const {
  return is_waiting() ? std::max(Duration{0}, deadline_ - node_.main_worker().loop().now())
                      : Duration{0};
}

void Shutdown::tick() {
  departure_.tick();
  drain_.tick();
  if (!is_waiting()) return;
  const bool lags = replicas_lag() || file_lags() || node_.active_site().do_sites_lag();
  if (!lags || node_.main_worker().loop().now() >= deadline_) finish();
}

void Shutdown::report_replicas() const {
  const auto& feeds = node_.replication().replicas().all();
  std::size_t in_step = 0;
  for (const auto& [id, feed] : feeds) {
    if (feed->core().acked() >= end_) {
      ++in_step;
      continue;
    }
    const Duration lag = feed->core().lag(node_.main_worker().loop().now());
    node_.logger().notice(
        "Lagging replica {} has not acknowledged the last {} bytes (lag {} s, state {}).",
        feed->core().name(), end_ - feed->core().acked(),
        std::chrono::duration_cast<std::chrono::seconds>(lag).count(),
        replication::info_name(feed->core().state()));
  }
  if (!feeds.empty())
    node_.logger().notice("At shutdown, {} of {} replicas are in sync.", in_step, feeds.size());
}

// A node that is still loading, or is torn, has incomplete data: the file must stay as it is.
bool Shutdown::must_save() const {
  if (node_.policy().loading || node_.snapshots().is_torn() || node_.config().is_sentinel())
    return false;
  if (request_.save == ShutdownRequest::Save::no) return false;
  return request_.save == ShutdownRequest::Save::yes ||
         !node_.settings().persistence.save_points.empty();
}

void Shutdown::finish() {
  report_replicas();
  node_.active_site().report_lagging_sites();
  const bool may_lose = request_.force || node_.policy().is_replica;  // its primary has it, too
  if (node_.aof().is_enabled() && !node_.aof().is_complete()) {
    node_.logger().warning(
        "The first append-only file is not complete yet{}",
        may_lose ? ". The server shuts down without it."
                 : ", so the shutdown is cancelled. Try again later, or use SHUTDOWN FORCE.");
    if (!may_lose) return go_on();
  }
  if (!node_.aof().finish() && !may_lose) {
    node_.logger().warning(
        "The shutdown is cancelled because the append-only file cannot be synced. Check the disk, "
        "or use SHUTDOWN FORCE.");
    return go_on();
  }
  if (must_save()) return save();
  stop(0);
}

void Shutdown::save() {
  node_.logger().notice("Saving a last snapshot for the shutdown.");
  CHECK(node_.pause().is_on(
      PausePurpose::shutdown));  // or what is acknowledged from here on would be lost
  state_ = State::saving;
  const Worker::Inside inside(node_.main_worker());
  node_.replication().replicas().close_syncing("this server is saving its data to shut down");
  node_.snapshots().stop();
  const std::uint64_t failures = node_.snapshots().stats().failures_in_a_row;
  const auto over = [this, failures](bool ok, std::int64_t) {
    // The client that sent SHUTDOWN gets the error; a failed save here is no reason to refuse
    // writes.
    if (!ok) {
      node_.snapshots().stats().failures_in_a_row = failures;
      node_.snapshots().refresh_policy();
    }
    on_saved(ok);
  };
  (void)node_.snapshots().start_file(over);
}

void Shutdown::on_saved(bool ok) {
  CHECK(state_ != State::idle);
  if (!ok && !request_.force) {
    node_.logger().warning("The snapshot for the shutdown could not be saved.");
    node_.logger().warning(
        "The shutdown is cancelled. Correct the cause and try again, or use SHUTDOWN FORCE to exit "
        "without a snapshot.");
    return go_on();
  }
  if (!ok)
    node_.logger().warning(
        "The snapshot for the shutdown could not be saved. The server exits because the shutdown "
        "is forced.");
  stop(0);
}

void Shutdown::stop(int exit_code) {
  state_ = State::over;
  if (exit_code == 0) node_.logger().warning("Banyan is ready to exit, bye bye.");
  node_.close_for_good();
  node_.env().stop(exit_code);
}

bool Shutdown::insist() {
  if (state_ == State::idle || !request_.by_signal) return false;
  node_.logger().warning("SIGINT arrived during the shutdown, so the server exits immediately.");
  (void)node_.aof().finish();
  stop(1);
  return true;
}

void Shutdown::go_on() {
  state_ = State::idle;
  node_.main_worker().alone([&] { node_.pause().end(PausePurpose::shutdown); });
  for (auto& failed : std::exchange(failed_, {})) failed();
}

bool Shutdown::abort() {
  if (!is_waiting()) return false;
  node_.logger().notice("SHUTDOWN ABORT has cancelled the shutdown.");
  go_on();
  return true;
}

}  // namespace banyan::node
