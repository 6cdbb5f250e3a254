#include "node/cluster/slot_migration/migration_source.h"

#include "base/overloaded.h"
#include "node/active/active_site.h"
#include "node/clients/login.h"
#include "node/clients/pause.h"
#include "node/log/log_history.h"
#include "node/search/search_driver.h"
#include "resp/request_writer.h"

namespace banyan::node {

namespace moving = cluster::slot_migration;

namespace {

std::uint16_t client_port(const Node& node, const cluster::Address& of) {
  return static_cast<std::uint16_t>(of.client_port(node.settings().tls.cluster));
}

}  // namespace

MigrationSource::MigrationSource(Membership& member, AbandonedWalks& abandoned,
                                 cluster::SlotMigration& migration)
    : member_(member),
      abandoned_(abandoned),
      node_(member.node()),
      worker_(node_.main_worker()),
      migration_(migration),
      core_(migration) {
  wake_later();
}

MigrationSource::~MigrationSource() { worker_.loop().cancel(timer_); }

// Each timer makes a turn of the loop, which ends with step().
void MigrationSource::wake_later() {
  timer_ = worker_.loop().call_after(moving::MigrationSource::kTick, [this] { wake_later(); });
}

MigrationSource::Attempt::Attempt(MigrationSource& source, const cluster::Address& to)
    : owner(source),
      connection(source.worker_.loop(), banyan::Address{to.host, client_port(source.node_, to), {}},
                 *this,
                 {.connect = source.node_.connect_options(source.node_.settings().tls.cluster),
                  .keep_alive = 5s}) {
  const std::vector<Bytes> login = login_words(source.node_.settings());
  if (login.empty()) return;
  connection.send(login, [this](const resp::Value& reply) {
    if (reply.is_error()) tell(moving::Refused{reply.text});
  });
}

void MigrationSource::Attempt::tell(const moving::Event& event) {
  if (owner.attempt_.get() == this) owner.tell(event);
}

void MigrationSource::tell(const moving::Event& event) {
  const Worker::Inside inside(worker_);
  moving::Actions actions;
  core_.on(event, moving::look(member_.state(), migration_), worker_.loop().now(), actions);
  carry_out(actions);
}

bool MigrationSource::step() {
  stopped_.reset();
  bool more = attempt_ && attempt_->stream && attempt_->stream->step();
  if (attempt_ && attempt_->digest) more = attempt_->digest->step(kWalkSlice) || more;
  report_copy();
  moving::Actions actions;
  core_.tick(look(), moving::look(member_.state(), migration_), worker_.loop().now(), actions);
  carry_out(actions);
  return more;
}

void MigrationSource::cancel() {
  moving::Actions actions;
  core_.cancel(actions);
  carry_out(actions);
}

void MigrationSource::report_copy() {
  if (!attempt_ || !attempt_->stream) return;
  const SlotStream& stream = *attempt_->stream;
  if (!stream.result()) return tell(moving::CopyFailed{stream.result().error().describe()});
  if (const Result<> checked = node_.active_site().check_export();
      !checked && !attempt_->has_sent_site)
    return tell(moving::CopyFailed{std::string(checked.error().text())});
  if (stream.is_copied() && !std::exchange(attempt_->is_copy_told, true)) tell(moving::Copied{});
}

moving::Progress MigrationSource::look() {
  moving::Progress progress{.unsent_max = node_.settings().cluster.migration_unsent_max_bytes,
                            .collected_max = node_.settings().limits.replica_output.hard_bytes};
  if (!attempt_) return progress;
  const client::Connection& connection = attempt_->connection;
  progress.is_blocked = connection.unsent() > 0;
  progress.last_io = connection.last_progress();
  if (progress.last_io == worker_.loop().now())
    migration_.updated = migration_.heard = worker_.loop().unix_ms();
  migration_.bytes_sent = connection.bytes_sent();
  if (!attempt_->stream) return progress;
  const SlotStream& stream = *attempt_->stream;
  migration_.keys_sent = stream.keys_sent();
  migration_.lag_bytes = stream.lag() + stream.collected();
  progress.unsent = static_cast<std::int64_t>(migration_.lag_bytes + connection.unsent());
  progress.collected = static_cast<std::int64_t>(stream.collected_without_disk());
  progress.is_at_mark = stream.is_at_mark();
  return progress;
}

void MigrationSource::carry_out(const moving::Actions& actions) {
  for (const moving::Action& action : actions)
    std::visit(
        overloaded{
            [&](const moving::Connect& a) { attempt_ = std::make_unique<Attempt>(*this, a.to); },
            [&](const moving::Ask& a) { ask(a); },
            [&](const moving::Copy& a) { copy(a); },
            [&](const moving::SendWrites&) { attempt_->stream->send_writes(); },
            [&](const moving::TakeDigest&) { take_digest(); },
            [&](const moving::PauseWriters& a) { pause_writers(a.length); },
            [&](const moving::Grant&) { grant(); },
            [&](const moving::Stop&) { stop(); },
            [&](const LogLine& a) { node_.logger().write(a); },
        },
        action);
}

void MigrationSource::ask(const moving::Ask& action) {
  if (!attempt_->stream) return send_question(action);
  attempt_->stream->after_writes([this, action] { send_question(action); });
}

void MigrationSource::send_question(const moving::Ask& action) {
  if (paused_at_ && node_.active_site().is_on() && !std::exchange(attempt_->has_sent_site, true))
    attempt_->connection.send({"CLUSTER", "SYNCSLOTS", "SITE",
                               node_.active_site().export_slots(site_slots(migration_.slots))},
                              [attempt = attempt_.get()](const resp::Value& reply) {
                                if (reply.is_error()) attempt->tell(moving::Refused{reply.text});
                              });
  attempt_->connection.send(std::vector<Bytes>(action.words.begin(), action.words.end()),
                            [attempt = attempt_.get()](resp::Value reply) {
                              attempt->tell(moving::Replied{std::move(reply)});
                            });
  attempt_->connection.flush();
}

// A node that joined without redis-cli has none. One that has a library of that name keeps its own.
// The definitions of indexes go with them.
void MigrationSource::send_functions() {
  for (const auto& [name, library] : node_.shared().functions.all())
    attempt_->connection.send(std::vector<Bytes>{"FUNCTION", "LOAD", library->text},
                              [](const resp::Value&) {});
  for (const auto& [database, catalog] : node_.search().catalogs())
    attempt_->connection.send_encoded(resp::encode_command({"SELECT", std::to_string(database)}) +
                                          resp::encode_command({"FT._MERGE", catalog}) +
                                          resp::encode_command({"SELECT", "0"}),
                                      3, [](const resp::Value&) {});
}

void MigrationSource::copy(const moving::Copy& action) {
  const encodings::Division division{
      .bytes_min = 256UL * 1024, .is_for_banyan = action.is_for_banyan, .takes_blocks = true};
  send_functions();
  attempt_->stream.emplace(node_, abandoned_, attempt_->connection, migration_.slots, division,
                           [attempt = attempt_.get()](const std::string& error) {
                             attempt->tell(moving::Refused{error});
                           });
  migration_.started = worker_.loop().unix_ms();
  migration_.keys = attempt_->stream->keys();
}

void MigrationSource::take_digest() {
  worker_.alone([&] {
    attempt_->digest.emplace(
        node_, abandoned_, migration_.slots,
        [attempt = attempt_.get()](const Result<std::string>& digest) {
          attempt->tell(moving::Digested{digest ? *digest : digest.error().describe()});
        });
    attempt_->stream->mark();
  });
}

void MigrationSource::pause_writers(Duration length) {
  paused_at_ = worker_.loop().now();
  worker_.alone([&] {
    node_.pause().begin(PausePurpose::slot_migration, *paused_at_, length,
                        dispatch::PauseKind::write);
    node_.log_history().still(true);
    attempt_->stream->mark();
  });
  node_.wake_main();
}

void MigrationSource::grant() {
  member_.show_granted(true);
  const Result<> granted =
      member_.run([&](cluster::Cluster& core, cluster::Time now, cluster::Actions& out) {
        return core.grant(migration_.slots, migration_.target, now, out);
      });
  tell(moving::Granted{granted ? "" : granted.error().describe()});
}

void MigrationSource::stop() {
  release_writers();
  stopped_ = std::move(attempt_);
  node_.wake_main();
}

void MigrationSource::release_writers() {
  if (!paused_at_) return;
  migration_.pause = worker_.loop().precise_now() - *std::exchange(paused_at_, std::nullopt);
  member_.show_granted(false);
  worker_.alone([&] { node_.pause().end(PausePurpose::slot_migration); });
  node_.log_history().still(node_.pause().is_on(PausePurpose::failover));
}

}  // namespace banyan::node
