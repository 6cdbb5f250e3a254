// The driver of cluster::slot_migration::MigrationSource: this node as the source of a slot
// migration.
//
// Threads   The main worker's.
#pragma once

#include <optional>

#include "node/cluster/slot_migration/membership.h"
#include "node/cluster/slot_migration/slot_stream.h"
#include "protocols/cluster/migration_source.h"

namespace banyan::node {

class MigrationSource {
 public:
  MigrationSource(Membership& member, AbandonedWalks& abandoned, cluster::SlotMigration& migration);
  ~MigrationSource();

  // At the end of each turn: runs a slice; true if it could continue at once.
  bool step();
  // Requires: there is no grant any more.
  void cancel();
  bool is_over() const { return core_.is_over(); }

 private:
  // One attempt: the connection to the target, and what is sent over it.
  struct Attempt final : client::ConnectionHandler {
    Attempt(MigrationSource& source, const cluster::Address& to);
    void on_connected() override { tell(cluster::slot_migration::Connected{}); }
    void on_failed(const Error& cause) override { on_closed(cause); }
    void on_closed(const Error& cause) override {
      tell(cluster::slot_migration::Disconnected{cause.describe()});
    }
    // Nothing once the attempt is over.
    void tell(const cluster::slot_migration::Event& event);

    MigrationSource& owner;
    client::Connection connection;
    std::optional<SlotStream> stream{};
    std::optional<DigestWalk> digest{};
    bool is_copy_told = false, has_sent_site = false;
  };

  void tell(const cluster::slot_migration::Event& event);
  void carry_out(const cluster::slot_migration::Actions& actions);
  void ask(const cluster::slot_migration::Ask& action);
  void send_question(const cluster::slot_migration::Ask& action);
  void send_functions();
  void copy(const cluster::slot_migration::Copy& action);
  void take_digest();
  void pause_writers(Duration length);
  void grant();
  void stop();
  void release_writers();
  void report_copy();
  cluster::slot_migration::Progress look();
  void wake_later();

  Membership& member_;
  AbandonedWalks& abandoned_;
  Node& node_;
  Worker& worker_;
  cluster::SlotMigration& migration_;
  cluster::slot_migration::MigrationSource core_;
  std::unique_ptr<Attempt> attempt_;
  std::unique_ptr<Attempt> stopped_;  // until the end of the turn: one of its callbacks may run
  std::optional<Instant> paused_at_{};
  TimerId timer_ = TimerId::none;
};

}  // namespace banyan::node
