#include "node/clients/worker.h"

#include "dispatch/scripts.h"

namespace banyan::node {

namespace {
// How long a client may take to authenticate.
constexpr Duration kAuthenticationTimeMax = 10s;
// Of look_for_overdue(): what one connection costs, and one that is closed.
constexpr std::size_t kWorkAtOnceMax = 64, kWorkOfClosing = 8;
}  // namespace

void Worker::start() {
  long_wait = this;
  loop_.set_turn_hook([this] { return end_turn(); });
}

void Worker::answer_busy() {
  if (busy_dispatcher_ != nullptr) return;  // in the middle of it
  busy_dispatcher_ =
      std::make_unique<dispatch::Dispatcher>(shared_, *this, number_, std::uint64_t{0}, true);
  admit_all();
  // Replies that wait for the end of the turn, which may be far.
  if (durability_ == nullptr || !durability_->is_on())
    for (Connection* const connection : to_flush_)
      if (!connection->is_closing()) connection->flush();
  loop_.serve_clients();
  busy_dispatcher_.reset();
}

void Worker::admit_later(Task admission) {
  {
    const std::lock_guard lock(admissions_mutex_);
    admissions_.push_back(std::move(admission));
  }
  loop_.post([this] { admit_all(); });
}

// While this waits to be inside, it is called again by what answers clients meanwhile.
void Worker::admit_all() {
  const Inside inside(*this);
  std::vector<Task> admissions;
  {
    const std::lock_guard lock(admissions_mutex_);
    admissions.swap(admissions_);
  }
  for (Task& admission : admissions) admission();
}

bool Worker::serve() {
  constexpr Duration kBetween = 1ms;
  if (shared_.long_scripts.load(std::memory_order_relaxed) == 0) return false;
  ++depth_;  // this worker may be waiting to be alone, or to enter the gate
  answer_busy();
  --depth_;
  loop_.hang(kBetween);
  return true;
}

void Worker::hang(Duration length) {
  // A script has one time, and keeps what it holds.
  const bool is_alone = shared_.gate.is_alone(number_) || dispatcher_.scripts().is_running();
  if (!is_alone) shared_.gate.leave(number_);
  loop_.hang(length);
  if (!is_alone) enter();
}

bool Worker::end_turn() {
  ++traffic_.turns;
  const bool more = turn_work_ && turn_work_();
  std::optional<Inside> inside(std::in_place, *this);  // the main worker may have served ours
  const bool led = dispatcher_.take_led() || led_;
  const std::uint64_t terms_over = durability_ == nullptr ? 0 : durability_->terms_over();
  const bool is_term_over = std::exchange(terms_over_, terms_over) != terms_over;
  if (to_flush_.empty() && to_close_.empty() && to_resume_.empty() && to_go_on_.empty())
    return more;
  resume_answered();
  if (is_term_over || (led && is_lease_over())) drop_late_replies(is_term_over);
  bool waits = false;
  if (durability_ == nullptr || !durability_->is_on()) {
    flush_all();
  } else if (waits = awaits_sharers(); !waits) {
    flush_what_is_safe(inside);
  }
  if (limits_.clients_bytes != 0) [[unlikely]]
    client_total_->check(*this);
  led_ = led && waits;
  for (const std::uint64_t id : std::exchange(to_go_on_, {}))
    if (Connection* connection = find(id)) connection->go_on();
  std::vector<std::uint64_t> ids;
  ids.swap(to_close_);
  for (const std::uint64_t id : ids) {
    // It may have been closed during a long script.
    if (Connection* connection = find(id)) dispatcher_.forget(connection->session());
    const auto found = connections_.find(id);
    if (found == connections_.end()) continue;
    CHECK(found->second->is_closing());
    if (found->second->flush_queued_) {  // still listed in to_flush_
      to_close_.push_back(id);
      continue;
    }
    if (on_close_) on_close_(*found->second);
    census_.forget(*found->second);
    connections_.erase(found);
  }
  return more || !to_go_on_.empty() || (!to_flush_.empty() && !waits);
}

bool Worker::is_lease_over() const {
  const dispatch::WriteLease& lease = shared_.policy.lease;
  return lease.is_limited() && lease.is_over(loop_.precise_now());
}

// This worker stalled for so long that another node may be the primary by now, and our writes may
// be lost. Close the connection without a reply, as if this node had crashed. A redirection shows
// no data and is sent: it tells the client that its command has not run.
void Worker::drop_late_replies(bool is_term_over) {
  const bool leads = !is_term_over && shared_.policy.standing == dispatch::Standing::leads;
  for (Connection* connection : to_flush_) {
    const ClientSession& session = connection->session();
    if (session.shows_data && (session.last_write_offset > 0 || !leads)) connection->close();
  }
}

void Worker::flush_all() {
  for (std::size_t i = 0; i < to_flush_.size(); ++i) {  // closing a client may add others
    Connection* connection = to_flush_[i];
    CHECK(connection->flush_queued_);
    connection->flush_queued_ = false;
    connection->is_closing() ? connection->close() : connection->flush_judged();
  }
  to_flush_.clear();
}

// A reply that shows data may show the effect of a write, so it waits until the writes are as safe
// as the policy promises. Others (INFO) may tell how long the log is: they wait only until the log
// is written to the file. Output that the main worker writes for our clients while we are outside
// the gate waits for the next turn.
void Worker::flush_what_is_safe(std::optional<Inside>& inside) {
  flushing_.swap(to_flush_);
  bool show_data = false;
  for (Connection* connection : flushing_) {
    CHECK(connection->flush_queued_);
    connection->flush_queued_ = false;
    connection->withhold_output();
    show_data |= connection->withheld_.may_show_data();
  }
  const Duration gathering_time = durability_->gathering_time();
  if (show_data) durability_->before_data_leave(loop_);
  inside.reset();  // the disk may take a while
  const Durability::Waits waiting = durability_->before_replies(loop_);
  inside.emplace(*this);
  const bool is_term_over = terms_over_ != durability_->terms_over();
  const log::Offset safe = durability_->safe();
  Replies of_writers, of_readers;
  for (Connection* connection : flushing_) {
    const bool wrote = log::Offset(connection->session().last_write_offset) > safe;
    if (connection->is_closing()) {
      connection->close();
    } else if (is_term_over && connection->withheld_.may_show_data()) {
      connection->drop_output();
    } else if (waiting == Durability::Waits::none || !connection->withheld_.may_show_data() ||
               (waiting == Durability::Waits::writers && !wrote)) {
      connection->release_output(connection->withheld_.end());
    } else {
      (wrote ? of_writers : of_readers)
          .emplace_back(connection->session().id, connection->withheld_.end());
    }
  }
  if (gathering_time > Duration{0}) count_sharers(gathering_time);
  flushing_.clear();
  send_when_safe(std::move(of_writers), true);
  send_when_safe(std::move(of_readers), false);
}

// Clients released by one sync send their next writes at about the same time. A write that misses
// the start of the next sync waits for the one after it. On a slow disk it is therefore faster for
// all to start the sync a little later.
bool Worker::awaits_sharers() {
  if (to_flush_.size() >= expected_sharers_ || durability_->gathering_time() == Duration{0} ||
      loop_.precise_now() >= awaited_until_)
    return false;
  if (!std::exchange(has_timer_, true))
    loop_.call_at(awaited_until_, [this] { has_timer_ = false; });
  return true;
}

// Expect the clients that waited for one of the last two syncs to wait for the next one, too.
void Worker::count_sharers(Duration gathering_time) {
  std::size_t again = 0;
  for (Connection* connection : flushing_)
    again += std::exchange(connection->last_sync_, syncs_ + 1) == syncs_ ? 1 : 0;
  ++syncs_;
  expected_sharers_ = flushing_.size() + last_sharers_ - again;
  last_sharers_ = flushing_.size();
  awaited_until_ = loop_.precise_now() + gathering_time;
}

void Worker::send_when_safe(Replies replies, bool are_writers) {
  if (replies.empty()) return;
  auto release = [this, replies = std::move(replies), are_writers](bool is_safe) {
    const Inside inside(*this);
    const bool is_late = are_writers && is_lease_over();
    for (const auto& [id, end] : replies) {
      Connection* const connection = find(id);
      if (connection == nullptr) continue;
      // A full synchronisation has replaced the data, and with them perhaps this write.
      const bool is_replaced = are_writers && connection->session().last_write_offset == 0;
      if (!is_safe) {
        connection->drop_output();
      } else {
        is_late || is_replaced ? connection->close() : connection->release_output(end);
      }
    }
  };
  durability_->when_safe(loop_, std::move(release), are_writers);
}

void Worker::add(std::unique_ptr<Stream> stream, std::uint64_t id) {
  const Inside inside(*this);
  Stream& socket = *stream;
  auto connection = std::make_unique<Connection>(*this, std::move(stream), id);
  socket.attach(loop_, *connection);
  census_.list(*connection);
  logger_.verbose("Accepted a connection from {}", connection->peer().to_string());
  const bool is_new = connections_.emplace(id, std::move(connection)).second;
  CHECK(is_new);
}

Connection* Worker::find(std::uint64_t id) {
  const auto found = connections_.find(id);
  return found == connections_.end() ? nullptr : found->second.get();
}

void Worker::close_overdue(unsigned shares) {
  const Inside inside(*this);
  if (limits_.clients_bytes != 0) client_total_->check(*this);
  look_for_overdue(connections_.bucket_count() / shares + 1);
}

// To look at thousands at once, or to close them, would keep the others waiting: after a few, they
// have their turn.
void Worker::look_for_overdue(std::size_t buckets) {
  const Inside inside(*this);
  for (std::size_t work = 0; buckets > 0; --buckets) {
    if (work >= kWorkAtOnceMax) return loop_.post([this, buckets] { look_for_overdue(buckets); });
    next_bucket_ = (next_bucket_ + 1) % connections_.bucket_count();
    for (auto each = connections_.begin(next_bucket_); each != connections_.end(next_bucket_);
         ++each) {
      ++work;
      Connection& connection = *each->second;
      if (connection.is_closing() || !is_overdue(connection)) continue;
      connection.close();
      work += kWorkOfClosing;
    }
  }
}

bool Worker::is_overdue(Connection& connection) {
  const ClientSession& session = connection.session();
  // A client that reads nothing also has a soft limit if no more is written to it.
  if (!connection.output().empty() && connection.close_if_over_limit()) return true;
  if (session.kind != commands::SessionKind::normal || connection.awaits_reply()) return false;
  if (connection.is_subscribed() || session.imports_slots) return false;
  const Instant now = loop_.now();
  if (!session.authenticated && now - session.unauthenticated_since > kAuthenticationTimeMax) {
    logger_.verbose("Disconnecting the client {}, which did not authenticate in time.",
                    connection.peer().to_string());
    return true;
  }
  if (limits_.idle_timeout == 0s || now - session.last_used <= limits_.idle_timeout) return false;
  logger_.verbose("Disconnecting the client {}, which was idle for longer than 'timeout'.",
                  connection.peer().to_string());
  return true;
}

void Worker::resume_answered() {
  while (!to_resume_.empty()) {
    for (const std::uint64_t id : std::exchange(to_resume_, {}))
      if (Connection* connection = find(id)) connection->release();
  }
}

void Worker::run_on_main(std::uint64_t id) {
  dispatch::Dispatcher& main = *shared_.dispatchers.front();
  main.host().post_inside([this, id, &main] {
    main.serve_client_of(dispatcher_, [&] {
      Connection* connection = find(id);
      if (connection == nullptr || connection->is_closing()) return;
      if (connection->run_next(main)) resume_later(id);
    });
    loop_.post([] {});  // wakes it: at the end of its turn the client goes on
  });
}

void Worker::run_inside(Task task) {
  const Inside inside(*this);
  task();
}

void Worker::post_inside(Task task) {
  loop_.post([this, task = std::move(task)]() mutable { run_inside(std::move(task)); });
}

Worker::Client Worker::find_client(std::uint64_t id) {
  Connection* connection = find(id);
  if (connection == nullptr || connection->is_closing()) return {};
  return {&connection->session(), &connection->output()};
}

void Worker::send_later(std::uint64_t id) {
  Connection* connection = find(id);
  if (connection == nullptr) return;
  connection->session().shows_data = true;
  connection->flush_later();
  (void)connection->close_if_over_limit();
}

void Worker::resume_later(std::uint64_t id) {
  if (Connection* connection = find(id)) {
    connection->answered_ = true;
    census_.list(*connection);
    connection->session().shows_data = true;
  }
  to_resume_.push_back(id);
}

void Worker::retry_paused() {
  const Inside inside(*this);
  std::vector<std::uint64_t> ids;
  for (const auto& [id, connection] : connections_)
    if (connection->is_paused()) ids.push_back(id);
  for (const std::uint64_t id : ids) {
    Connection* connection = find(id);
    if (connection != nullptr && connection->is_paused()) connection->retry();
  }
}

}  // namespace banyan::node
