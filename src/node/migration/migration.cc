#include "node/migration/migration.h"

#include "base/overloaded.h"
#include "data/encodings/allocation_class.h"
#include "node/clients/pause.h"
#include "node/migration/key_copy.h"
#include "node/replication/dropped_writes.h"
#include "resp/by_server.h"
#include "resp/request_writer.h"

namespace banyan::node {

namespace {

// Without REPLACE, a replay of these commands cannot overwrite a newer value.
std::optional<LeavingKeys> keys_to_keep(Node& node, unsigned database,
                                        const std::vector<migration::KeyCopy>& copies) {
  if (!node.migrations().keep || !is_persistent(node) ||
      node.settings().replication.dropped_writes_bytes_max == 0)
    return std::nullopt;
  LeavingKeys keys{node.keyspace().key(copies[0].key).table, "",
                   store::Charge(node.keyspace().snapshots().memory())};
  keys.charge.measure(node.env().thread_memory(), [&] {
    resp::append_command(keys.commands, {"SELECT", std::to_string(database)});
    for (const migration::KeyCopy& copy : copies)
      resp::append_command(
          keys.commands,
          {"RESTORE", copy.key, std::to_string(copy.expiry == kNoExpiry ? 0 : copy.expiry),
           copy.payload, "ABSTTL"});
  });
  return keys;
}

}  // namespace

Migration::Migration(Node& node, DeferredReply client, const Address& to, unsigned database,
                     migration::Request request, std::vector<migration::KeyCopy> copies,
                     std::move_only_function<void()> on_over)
    : node_(node),
      client_(client),
      database_(database),
      names_([&] {
        std::vector<std::string> names;
        for (const migration::KeyCopy& copy : copies) names.push_back(copy.key);
        return names;
      }()),
      charge_(node.keyspace().snapshots().memory()),
      leaving_(request.keeps ? std::nullopt : keys_to_keep(node, database, copies)),
      core_(std::move(request), std::move(copies)),
      on_over_(std::move(on_over)) {
  charge_.set(core_.memory_bytes());
  connection_.emplace(
      client_.worker->loop(), to, static_cast<client::ConnectionHandler&>(*this),
      client::ConnectionSettings{.connect = node.connect_options(node.settings().tls.cluster)});
  watch_time();
}

void Migration::on_connected() {
  if (!leaving_) return tell(migration::Connected{});
  Task go_on = [this, &loop = client_.worker->loop(), lifetime = std::weak_ptr(lifetime_)] {
    loop.post([this, lifetime] {
      if (!lifetime.expired()) tell(migration::Connected{});
    });
  };
  node_.env().main_loop().post(
      [&node = node_, keys = *std::move(leaving_), go_on = std::move(go_on)]() mutable {
        node.migrations().keep(std::move(keys), std::move(go_on));
      });
}

void Migration::watch_time() {
  Loop& loop = client_.worker->loop();
  migration::Actions actions;
  core_.tick(connection_->last_progress(), loop.now(), actions);
  carry_out(std::move(actions));
  if (!core_.is_over())
    timer_ = loop.call_at(core_.deadline(connection_->last_progress()), [this] { watch_time(); });
}

void Migration::tell(const migration::Event& event) {
  store::Charge scratch(node_.keyspace().snapshots().memory());
  scratch.measure(node_.env().thread_memory(), [&] {
    migration::Actions actions;
    core_.on(event, client_.worker->loop().unix_ms(), actions);
    carry_out(std::move(actions));
  });
}

// Each comparison leads to the next one, and a command may have a million keys.
void Migration::carry_out(migration::Actions actions) {
  while (!actions.empty())
    for (migration::Action& action : std::exchange(actions, {}))
      std::visit(overloaded{
                     [&](migration::Send& a) { send(a); },
                     [&](const migration::Compare& a) { compare(a.key, actions); },
                     [&](const migration::Over& a) { end(a.error); },
                 },
                 action);
}

void Migration::send(migration::Send& action) {
  charge_.set(core_.memory_bytes() + encodings::allocation_class(action.commands.capacity() + 1));
  connection_->send_encoded(std::move(action.commands), action.replies,
                            [this](const resp::Value& reply) {
                              tell(migration::Replied{reply.is_error() ? reply.text : ""});
                            });
  connection_->flush();
}

// Deletes the key, if the core says so.
void Migration::compare(const std::string& name, migration::Actions& actions) {
  Worker& worker = *client_.worker;
  const Worker::Inside inside(worker);
  dispatch::Dispatcher& dispatcher = worker.dispatcher();
  const store::Key key = node_.keyspace().key(name);
  const UnixMs now = worker.loop().unix_ms();
  dispatcher.change(store::Keyspace::lock_of(key), [&] {
    // A replica's keys are its primary's matter, and a successor would not wait for the deletion.
    if (node_.policy().is_replica || node_.pause().is_on(PausePurpose::failover))
      return void(core_.on_present(nullptr, now, actions));
    commands::Database database(dispatcher.context(), database_);
    const store::Entry* entry = database.peek(key);
    const migration::KeyCopy present = entry != nullptr
                                           ? copy_of(*entry, dispatcher.context().rdb_format)
                                           : migration::KeyCopy{.key = name, .is_gone = true};
    if (core_.on_present(&present, now, actions)) {
      if (entry != nullptr && database.erase(key)) {
        database.changed(key, commands::EventKind::generic, "del");
        dispatcher.context().effects.instead({resp::by_server("DEL"), name});
      }
      node_.shared().keys_in_flight.remove(name);
    }
    dispatcher.log_effects(database_);
  });
}

void Migration::end(const std::string& error) {
  Loop& loop = client_.worker->loop();
  for (const std::string& key : names_) node_.shared().keys_in_flight.remove(key);
  if (core_.lacks_permission() && !node_.migrations().has_warned.exchange(true))
    node_.logger().warning(
        "MIGRATE cannot ask whether the replicas of its target have the keys, so a failover there "
        "can lose them. Give its user the permission +banyan.custody on the target.");
  loop.cancel(timer_);
  connection_.reset();
  answer(client_,
         [error](resp::ReplyWriter& reply) { error.empty() ? reply.ok() : reply.error(error); });
  loop.post(std::exchange(on_over_, nullptr));
}

}  // namespace banyan::node
