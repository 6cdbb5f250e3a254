// The driver of MIGRATE: the connection to the other server, and the keys of this one. The core
// (protocols/migration/key_migration.h) decides.
//
// Invariants   Only the client that sent MIGRATE waits for the other server. Until the end the keys
//              are served here (dispatch::KeysInFlight).
// Threads      The worker of the client that sent MIGRATE.
// Failure      As the core says.
#pragma once

#include <atomic>
#include <map>
#include <optional>

#include "client/transport/connection.h"
#include "node/clients/deferred.h"
#include "node/migration/upload.h"
#include "node/node.h"
#include "protocols/migration/key_migration.h"

namespace banyan::node {

// The keys of one MIGRATE in a cluster, as the commands that would restore them.
struct LeavingKeys {
  std::uint32_t slot = 0;
  std::string commands;
  store::Charge charge;
  // As long as this has an owner, more pieces of a value follow, and must go to the same file.
  std::weak_ptr<void> continues = {};
};

class Migration final : private client::ConnectionHandler {
 public:
  // `on_over` is called once, in a later turn.
  Migration(Node& node, DeferredReply client, const Address& to, unsigned database,
            migration::Request request, std::vector<migration::KeyCopy> copies,
            std::move_only_function<void()> on_over);

 private:
  void on_connected() override;
  void on_failed(const Error&) override { tell(migration::Disconnected{.was_connected = false}); }
  void on_closed(const Error&) override { tell(migration::Disconnected{}); }

  void tell(const migration::Event& event);
  void carry_out(migration::Actions actions);
  void send(migration::Send& action);
  void keep_then(std::optional<LeavingKeys> keys, Task go_on);
  void upload_some();
  void send_piece(Upload::Piece piece);
  void compare(const std::string& name, migration::Actions& actions);
  void end(const std::string& error);
  void watch_time();

  Node& node_;
  const DeferredReply client_;
  const unsigned database_;
  std::vector<std::string> names_;  // of all keys
  store::Charge charge_;            // for the copies, and the commands that carry them
  const bool keeps_copies_;         // in a file
  std::optional<LeavingKeys> leaving_;
  std::shared_ptr<Upload> upload_;
  bool keeps_upload_ = false;
  std::set<std::string> built_;  // the keys whose last copy is large
  migration::KeyMigration core_;
  const std::shared_ptr<bool> lifetime_ = std::make_shared<bool>();  // for late callbacks
  std::optional<client::Connection> connection_;
  std::move_only_function<void()> on_over_;
  TimerId timer_ = TimerId::none;
};

// All running migrations of keys.
class Migrations {
 public:
  explicit Migrations(std::size_t workers) : by_worker_(workers) {}

  // Called on the client's worker. The keys are of `database`.
  void start(Node& node, DeferredReply client, const Address& to, unsigned database,
             migration::Request request, std::vector<migration::KeyCopy> copies) {
    OfWorker& own = by_worker_[client.worker->number()];
    const std::uint64_t number = ++own.last;
    own.running[number] = std::make_unique<Migration>(
        node, client, to, database, std::move(request), std::move(copies),
        [&own, number] { own.running.erase(number); });
  }

  // A cluster node sets this to keep a copy of keys before they are sent. It is called on the main
  // worker.
  std::function<void(LeavingKeys keys, Task go_on)> keep;
  std::atomic<bool> has_warned = false;  // of a user that may not ask about custody

 private:
  struct OfWorker {
    std::map<std::uint64_t, std::unique_ptr<Migration>> running;
    std::uint64_t last = 0;
  };
  std::vector<OfWorker> by_worker_;
};

}  // namespace banyan::node
