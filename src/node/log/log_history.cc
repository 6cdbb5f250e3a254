#include "node/log/log_history.h"

#include "base/overloaded.h"
#include "node/clients/all_workers.h"
#include "node/clients/durability.h"
#include "node/clients/pause.h"
#include "node/clients/worker.h"
#include "node/log/restored.h"
#include "resp/by_server.h"
#include "resp/request_writer.h"

namespace banyan::node {

namespace primary_clock = replication::primary_clock;

LogHistory::LogHistory(Node& node) : node_(node), log_(node.log()), clock_(clock_settings()) {
  history_.adopt(fresh_id());
}

replication::PrimaryClock::Settings LogHistory::clock_settings() const {
  const config::Replication& s = node_.settings().replication;
  const Duration mark_period = std::max<Duration>(s.replica_max_lag, kLagMaxMin) / 3;
  const bool stays = stays_active_ || s.needs_quorum() || !s.active.name.empty();
  return {.ping_period = s.replica_max_lag > 0ms ? std::min<Duration>(mark_period, s.ping_period)
                                                 : Duration(s.ping_period),
          .backlog_ttl = stays ? 0s : s.backlog_ttl,
          .greets_replicas = s.replica_max_lag > 0ms};
}

log::ReplicationId LogHistory::fresh_id(std::optional<quorum::Lineage> lineage) {
  std::string id = random_hex(node_.env(), log::ReplicationId::kDigits);
  const bool is_promotion = lineage.has_value();
  if (!lineage)
    lineage = quorum::Lineage::of(history_.id.is_none() ? Bytes(id) : history_.id.text());
  const bool is_plain = lacks_lineage_ && !is_promotion && !lineage->is_marked;
  if (!is_plain && !node_.settings().replication.needs_quorum()) id = lineage->mark(id);
  if (epoch_ > 0) id = quorum::with_voters(quorum::with_epoch(std::move(id), epoch_), group_);
  return *log::ReplicationId::parse(id);
}

void LogHistory::on_change() { node_.durability().on_history(history_.id); }

replication::LogWindow LogHistory::window() const {
  const log::Window held = log_.window();
  return {.replid = std::string(history_.id.text()),
          .second_replid = std::string(history_.previous_id.text()),
          .second_next = history_.previous_valid_up_to.number(),
          .first = log::byte_after(held.first).number(),
          .next = log::byte_after(held.next).number(),
          .has_backlog = held.active};
}

replication::Position LogHistory::position() const {
  return {std::string(history_.id.text()), log_.next().bytes()};
}

bool LogHistory::has(const log::Position& position) const {
  if (position.history == history_.id && position.offset <= log_.next()) return true;
  return ancestry_.contains(position);
}

// While the log is inactive, writes do not advance the offset, so its end represents all of them.
log::Position LogHistory::position_of(const ClientSession& client) const {
  const EarlierWrite* const earlier = client.earlier_write.get();
  const bool is_last = earlier != nullptr && earlier->last_write_offset == client.last_write_offset;
  if (is_last && (log_.active() || !has(earlier->position))) return earlier->position;
  return {history_.id, log_.active() ? log::Offset(client.last_write_offset) : log_.next()};
}

// While the log is inactive, its end represents all writes. That is safe because no other node has
// the present id then.
std::optional<log::Position> LogHistory::last_write() const {
  if (!log_.active() && count_changes(node_) != changes_when_logged_)
    return log::Position{history_.id, log_.next()};
  std::int64_t end = 0;
  for (const auto& worker : node_.workers())
    end = std::max(end, worker->dispatcher().stats().last_write);
  return end > 0 ? log::Position{history_.id, log::Offset(end)} : last_write_;
}

// Must be called before the id changes, because the workers record only offsets.
void LogHistory::collect_last_write() {
  last_write_ = last_write();
  for (const auto& worker : node_.workers()) worker->dispatcher().stats().last_write = 0;
}

quorum::History describe_history(const log::Ancestry& ancestry,
                                 const std::optional<log::Position>& end,
                                 const std::optional<log::Position>& last_write) {
  const auto plain = [](const log::Position& position) {
    return quorum::Position{std::string(position.history.text()), position.offset.bytes()};
  };
  quorum::History history;
  for (const log::Position& ancestor : ancestry.ancestors())
    history.line.push_back(plain(ancestor));
  if (end) history.line.push_back(plain(*end));
  history.last_write = last_write.transform(plain);
  return history;
}

quorum::History LogHistory::describe() const {
  return describe_history(ancestry_, log::Position{history_.id, log_.next()}, last_write());
}

quorum::History LogHistory::describe_alone() const {
  quorum::History history;
  node_.main_worker().alone([&] { history = describe(); });
  return history;
}

// Without an active log, the present id also covers later writes, which the snapshot lacks. The
// snapshot therefore gets an id of its own, which all servers that load it have in common.
void LogHistory::describe_cut(persist::RdbInfo& info) {
  const std::optional<log::Position> last = last_write();
  if (info.replication) {
    info.ancestry = ancestry_.text();
  } else if (last && !log_.active()) {
    info.ancestry = log::Position{fresh_id(), log::Offset(0)}.text();
  }
  if (last) info.last_write = last->text();
}

void LogHistory::inherit(const log::Ancestry& ancestry,
                         const std::optional<log::Position>& last_write) {
  ancestry_ = ancestry;
  last_write_ = last_write;
  if (last_write && last_write->history.is_none()) last_write_ = {history_.id, log_.next()};
}

// To keep writes cheap, a client's session records only the offset of its last write. This function
// adds the history before the id changes. Writes that were made while the log was inactive may have
// come from any client.
void LogHistory::remember_writes() {
  const bool has_uncounted = !log_.active() && count_changes(node_) != changes_when_logged_;
  for (const auto& worker : node_.workers()) {
    for (const auto& [id, connection] : worker->connections()) {
      ClientSession& client = connection->session();
      if (client.last_write_offset == 0 && !has_uncounted) continue;
      client.earlier_write = std::make_unique<EarlierWrite>(
          EarlierWrite{position_of(client), client.last_write_offset});
    }
  }
}

// Called when the data are kept but are about to get another id.
void LogHistory::leave_history() {
  remember_writes();
  collect_last_write();
  ancestry_.add({history_.id, log_.next()});
}

void LogHistory::learn(const log::Position& ancestor) {
  if (ancestor.offset > log_.next() || ancestry_.contains(ancestor)) return;
  node_.main_worker().alone([&] { ancestry_.add(ancestor); });
}

// A replica that lags behind our promotion adopts our new id at once, and receives the rest of the
// old history under that id. It needs a note to learn where the old history ended.
void LogHistory::on_psync(const replication::PsyncRequest& request) {
  if (history_.previous_id.is_none() || !history_.previous_id.matches(request.replid) ||
      request.first_wanted >= history_.previous_valid_up_to.number())
    return;
  owed_note_ = {history_.previous_id, log::offset_before(history_.previous_valid_up_to)};
}

void LogHistory::append_note() {
  if (node_.pause().stills_log()) return;
  const log::Position ancestor = *std::exchange(owed_note_, std::nullopt);
  if (node_.policy().is_replica || !ancestry_.contains(ancestor)) return;
  log_.append({.time = node_.env().unix_ms()},
              resp::encode_command({"PING", log::Ancestry::note(ancestor)}));
}

void LogHistory::restore(const Restored& restored) {
  changes_when_logged_ = count_changes(node_);
  if (!restored.position) {
    const std::vector<log::Position>& past = restored.ancestry.ancestors();
    if (!past.empty() && !restored.is_from_aof) history_.adopt(past.back().history);
    history_.adopt(fresh_id());
    return inherit(restored.is_from_aof ? log::Ancestry() : restored.ancestry, restored.last_write);
  }
  const log::Offset end = restored.position->offset;
  // Replicas that have our stream up to this offset may resume. New writes belong to another
  // history.
  history_ = {.id = restored.position->history};
  log::Offset at = end;
  for (const Restored::Piece& piece : restored.tail)
    at += -static_cast<std::int64_t>(piece.bytes.size());
  log_.activate(at);
  for (const Restored::Piece& piece : restored.tail) {
    log_.append_raw(piece.bytes);
    log_.finish({.database = piece.database, .time = node_.env().unix_ms()},
                at += static_cast<std::int64_t>(piece.bytes.size()));
  }
  CHECK(at == end && log_.next() == end);
  inherit(restored.ancestry, restored.last_write);
  if (observer_ != nullptr) observer_->on_log();
  const config::Replication& settings = node_.settings().replication;
  if (!settings.primary_host.empty() || settings.needs_quorum()) return;
  leave_history();
  if (restored.has_local_writes)
    history_.adopt(fresh_id());  // no replica has these writes, so none may resume
  else
    history_.promote(fresh_id(), end);
  // Replicas that continue from here still have the keys that we left out: delete them there.
  for (const ExpiredKey& key : restored.expired)
    log_.append(
        {.database = static_cast<std::uint16_t>(key.database), .time = node_.env().unix_ms()},
        resp::encode_command({resp::by_server("DEL"), key.name}));
  on(primary_clock::BacklogCreated{});
}

void LogHistory::on_settings() {
  clock_.set_settings(clock_settings());
  log_.set_backlog_size(node_.settings().replication.backlog_bytes);
}

void LogHistory::tick() {
  if (owed_note_) append_note();
  primary_clock::Actions actions;
  clock_.tick(node_.main_worker().loop().now(), actions);
  carry_out(actions);
}

void LogHistory::activate() {
  if (log_.active()) return;
  // While nothing read the log, writes did not move the offset, so the old id would name two
  // histories.
  node_.main_worker().alone([&] {
    collect_last_write();
    ancestry_.add({history_.id, log_.next()});
    history_.adopt(fresh_id());
    remember_writes();  // under the new id, which replicas of any version will know
    on_change();
    log_.activate(log_.next());
    if (observer_ != nullptr) observer_->on_log();
  });
  on(primary_clock::BacklogCreated{});
}

void LogHistory::keep_active(bool on) {
  stays_active_ = on;
  clock_.set_settings(clock_settings());
  if (on) node_.main_worker().alone([&] { activate(); });
  on_change();
}

void LogHistory::change_id() {
  remember_writes();
  collect_last_write();
  ancestry_ = {};
  history_.adopt(fresh_id());
  on_change();
}

// With an active log, the first snapshot has the id that the replicas will follow. The epochs in a
// backup say nothing about the present voters.
void LogHistory::begin_restored(Bytes former_id) {
  activate();
  leave_history();
  if (node_.settings().replication.needs_quorum()) ancestry_ = {};
  history_.adopt(fresh_id(quorum::Lineage::of(former_id.empty() ? history_.id.text() : former_id)));
  log_.forget_database();
  note_unlogged_write();
  on_change();
}

void LogHistory::drop_lineage() {
  lacks_lineage_ = true;
  history_ = {};
  history_.adopt(fresh_id());
  last_write_ = {history_.id, log_.next()};
}

void LogHistory::begin(const std::optional<replication::Position>& position) {
  remember_writes();
  collect_last_write();
  // The new log may be shorter, so a client's next write could end at the offset of its last one.
  for (const auto& worker : node_.workers()) {
    for (const auto& [number, connection] : worker->connections()) {
      ClientSession& client = connection->session();
      client.last_write_offset = 0;
      if (client.earlier_write != nullptr) client.earlier_write->last_write_offset = 0;
    }
  }
  ancestry_ = {};
  const auto id = position ? log::ReplicationId::parse(position->replid) : std::nullopt;
  history_.adopt(id ? *id : fresh_id());
  const log::Offset offset(position ? position->offset : 0);
  if (log_.active()) {
    log_.reset(offset);
  } else {
    log_.activate(offset);
  }
  if (observer_ != nullptr) observer_->on_log();
  on_change();
}

bool LogHistory::follow(const std::string& id) {
  const auto parsed = log::ReplicationId::parse(id);
  if (!parsed || *parsed == history_.id) return false;
  node_.main_worker().alone([&] {
    leave_history();
    history_.promote(*parsed, log_.next());
    on_change();
  });
  return true;
}

void LogHistory::promote(const std::optional<replication::Position>& position) {
  const quorum::Lineage lineage = quorum::Lineage::of(history_.id.text()).promoted();
  leave_history();
  if (position && log_.active()) {
    CHECK(position->offset == log_.next().bytes());
    const std::string old(history_.id.text());
    history_.promote(fresh_id(lineage), log_.next());
    log_.forget_database();
    node_.logger().notice(
        "Starting a new replication history. The previous id {} remains valid up to offset {}, and "
        "the new id is {}.",
        old, history_.previous_valid_up_to.number(), history_.id.text());
  } else {
    history_.adopt(fresh_id(lineage));
  }
  on_change();
}

void LogHistory::take_old_id() {
  if (!log_.active() || sent_id_ == history_.id ||
      history_.previous_valid_up_to != log::byte_after(log_.next()))
    return;
  leave_history();
  if (history_.follow(log::ReplicationId(history_.previous_id), log_.next())) on_change();
}

void LogHistory::on(const primary_clock::Event& event) {
  primary_clock::Actions actions;
  clock_.on(event, node_.main_worker().loop().now(), actions);
  carry_out(actions);
}

void LogHistory::carry_out(const primary_clock::Actions& actions) {
  for (const primary_clock::Action& action : actions) {
    std::visit(overloaded{
                   [&](const LogLine& a) { node_.logger().write(a); },
                   [&](const primary_clock::AppendPing&) {
                     const UnixMs now = node_.env().unix_ms();
                     const bool is_mark = node_.settings().replication.replica_max_lag > 0ms;
                     log_.append({.time = now},
                                 is_mark ? resp::encode_command({"PING", std::to_string(now)})
                                         : resp::encode_command({"PING"}));
                   },
                   [&](const primary_clock::DropBacklog&) {
                     node_.main_worker().alone([&] {
                       leave_history();
                       changes_when_logged_ = count_changes(node_);
                       log_.deactivate();
                       history_.adopt(fresh_id());
                     });
                   },
               },
               action);
  }
}

}  // namespace banyan::node
