#include "node/migration/migration.h"

#include "base/overloaded.h"
#include "data/encodings/allocation_class.h"
#include "node/clients/pause.h"
#include "node/migration/key_copy.h"
#include "node/replication/dropped_writes.h"
#include "node/search/search_driver.h"
#include "resp/by_server.h"
#include "resp/request_writer.h"

namespace banyan::node {

namespace {

bool keeps_moved_keys(Node& node) {
  return node.migrations().keep && is_persistent(node) &&
         node.settings().replication.dropped_writes_bytes_max != 0;
}

// `append` adds the commands.
template <class Append>
LeavingKeys leaving_keys(Node& node, unsigned database, Bytes key, const Append& append) {
  LeavingKeys keys{node.keyspace().key(key).table, "",
                   store::Charge(node.keyspace().snapshots().memory())};
  keys.charge.measure(node.env().thread_memory(), [&] {
    resp::append_command(keys.commands, {"SELECT", std::to_string(database)});
    append(keys.commands);
  });
  return keys;
}

// Without REPLACE, a replay of these commands cannot overwrite a newer value.
LeavingKeys keys_to_keep(Node& node, unsigned database,
                         std::span<const migration::KeyCopy> copies) {
  return leaving_keys(node, database, copies[0].key, [&](std::string& commands) {
    for (const migration::KeyCopy& copy : copies)
      if (!copy.is_large)
        resp::append_command(commands, {"RESTORE", copy.key,
                                        std::to_string(copy.expiry == kNoExpiry ? 0 : copy.expiry),
                                        copy.payload, "ABSTTL"});
  });
}

// An index would read a document again for each piece.
bool is_indexed_document(Node& node, const store::Entry& entry) {
  return entry.type() == values::Type::document &&
         std::ranges::any_of(node.search().json_definitions(),
                             [&](const auto& each) { return each->covers(entry.key()); });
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
      keeps_copies_(!request.keeps && keeps_moved_keys(node)),
      leaving_(keeps_copies_ ? std::optional(keys_to_keep(node, database, copies)) : std::nullopt),
      core_(std::move(request), std::move(copies)),
      on_over_(std::move(on_over)) {
  charge_.set(core_.memory_bytes());
  connection_.emplace(
      client_.worker->loop(), to, static_cast<client::ConnectionHandler&>(*this),
      client::ConnectionSettings{.connect = node.connect_options(node.settings().tls.cluster)});
  watch_time();
}

void Migration::on_connected() {
  keep_then(std::exchange(leaving_, std::nullopt), [this] { tell(migration::Connected{}); });
}

void Migration::keep_then(std::optional<LeavingKeys> keys, Task go_on) {
  if (!keys) return go_on();
  Task back = [&loop = client_.worker->loop(), lifetime = std::weak_ptr(lifetime_),
               go_on = std::move(go_on)]() mutable {
    loop.post([lifetime, go_on = std::move(go_on)]() mutable {
      if (!lifetime.expired()) go_on();
    });
  };
  node_.env().main_loop().post(
      [&node = node_, keys = *std::move(keys), back = std::move(back)]() mutable {
        node.migrations().keep(std::move(keys), std::move(back));
      });
}

// Sends the next piece of the large key, or else gives the core all of it.
void Migration::upload_some() {
  if (core_.is_over()) return;
  Worker& worker = *client_.worker;
  const store::Key key = node_.keyspace().key(upload_->key());
  std::optional<Upload::Piece> piece;
  migration::KeyCopy whole = large_copy_of(key.text, kNoExpiry);
  {
    const Worker::Inside inside(worker);
    dispatch::Dispatcher& dispatcher = worker.dispatcher();
    dispatcher.change(store::Keyspace::lock_of(key), [&] {
      const auto place = commands::Database(dispatcher.context(), database_).place(key);
      store::Entry* const entry = place ? place.entry() : nullptr;
      if (entry != nullptr && !is_indexed_document(node_, *entry))
        piece = upload_->next(entry, worker.loop().unix_ms(), keeps_upload_);
      if (!piece && entry != nullptr) whole = copy_of(*entry, dispatcher.context().rdb_format);
      whole.is_gone = entry == nullptr;
      dispatcher.log_effects(database_);
    });
  }
  if (piece) return send_piece(*std::move(piece));
  built_.erase(whole.key);
  if (std::string command = std::exchange(upload_, nullptr)->clean_up(); !command.empty())
    connection_->send_encoded(std::move(command), 1, [](const resp::Value&) {});
  std::optional<LeavingKeys> kept;
  if (keeps_upload_) kept.emplace(keys_to_keep(node_, database_, {&whole, 1}));
  keep_then(std::move(kept),
            [this, built = migration::Event(migration::Built{std::move(whole)})] { tell(built); });
}

void Migration::send_piece(Upload::Piece piece) {
  std::optional<LeavingKeys> kept;
  if (keeps_upload_) {
    kept.emplace(
        leaving_keys(node_, database_, upload_->key(), [&](std::string& to) { to += piece.kept; }));
    kept->continues = upload_;
  }
  keep_then(std::move(kept), [this, piece = std::move(piece)]() mutable {
    if (core_.is_over()) return;
    auto on_reply = [this, left = piece.replies](const resp::Value& reply) mutable {
      if (--left > 0) return;
      const std::optional<migration::Built> built = upload_->take_reply(reply);
      if (!built) return upload_some();
      built_.insert(std::exchange(upload_, nullptr)->key());
      tell(*built);
    };
    connection_->send_encoded(std::move(piece.transaction), piece.replies, std::move(on_reply));
    connection_->flush();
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
                     [&](const migration::Build& a) {
                       upload_ = std::make_shared<Upload>(a, random_hex(node_.env(), 8));
                       keeps_upload_ = keeps_copies_ && !a.is_again;
                       client_.worker->loop().post([this, lifetime = std::weak_ptr(lifetime_)] {
                         if (!lifetime.expired()) upload_some();
                       });
                     },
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
    migration::KeyCopy present{.key = name, .is_gone = true};
    if (entry != nullptr && built_.contains(name)) {
      present = large_copy_of(name, entry->expiry());
      present.is_built = entry->is_marked();
    } else if (entry != nullptr) {
      present = copy_of(*entry, dispatcher.context().rdb_format);
    }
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
