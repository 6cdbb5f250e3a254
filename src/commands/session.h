// Session: what the server knows of one client, apart from its socket. Proxies, scripts, links and
// the simulator have sessions without sockets.
//
// Threads   The worker that runs the client's commands. Other workers ask through its mailbox.
#pragma once

#include <cstdint>
#include <memory>
#include <span>
#include <string>

#include "base/time.h"
#include "resp/reply_writer.h"

namespace banyan::commands {

enum class SessionKind : std::uint8_t {
  normal,
  replica,   // a replica's link to us: after PSYNC or SYNC
  primary,   // our link to our primary: its commands are applied, never answered
  internal,  // loading, scripts: no client at all
};

// CLIENT REPLY.
enum class ReplyMode : std::uint8_t { on, off, skip_next, skipping };

// What the engine keeps of a session (dispatch/client_state.h).
struct SessionState {
  virtual ~SessionState() = default;
};

struct Found;          // commands/registry.h
class Fieldsets;       // commands/fieldsets.h
struct FetchedValues;  // commands/cold_values.h

// The user that a client is logged in as (users/user.h), as handlers ask it. Changes only while a
// worker is alone on the node.
struct UserBase {
  explicit UserBase(std::string_view its_name) : name(its_name) {}
  virtual ~UserBase() = default;
  // Whether it may run another command than the present one, which dispatch has checked.
  // `reads_all`: and may read every key besides, as SORT BY does.
  virtual bool may_run(const Found& command, std::span<const Bytes> words, unsigned database,
                       bool reads_all) const = 0;

  const std::string name;
  bool is_limited = true;  // there is something that it may not do
};

struct Session {
  // What limits clients does not concern replication links, append-only files and slot transfers:
  // there, what happened elsewhere happens again.
  bool is_client() const { return kind == SessionKind::normal && !imports_slots; }
  // Its user may not do everything.
  bool is_limited() const { return user != nullptr && user->is_limited && !imports_slots; }

  std::uint64_t id = 0;
  SessionKind kind = SessionKind::normal;
  unsigned database = 0;
  resp::Protocol protocol = resp::Protocol::resp2;
  bool authenticated = false;  // or not required
  ReplyMode reply_mode = ReplyMode::on;
  bool no_evict = false;
  bool no_touch = false;
  bool reads_replica = false;     // READONLY, in a cluster
  bool is_asking = false;         // ASKING came right before this command or transaction
  bool imports_slots = false;     // it is a node that sends us whole slots, and what happens there
  bool is_import_source = false;  // CLIENT IMPORT-SOURCE
  bool knows_databases = false;   // it has asked for the setting cluster-databases
  bool uses_ipv6 = false;         // its connection
  bool uses_tls = false;
  // What was written for it since its output was last looked at may show data.
  bool shows_data = false;
  bool close_after_reply = false;
  bool close_asap = false;
  bool attack_suspected = false;  // it sent what a web browser would
  Instant last_used{};
  std::string_view last_command = {};  // its spec's name
  std::uint64_t commands = 0;          // that it has run
  // Null for those that never asked for a transaction, a subscription or the like: most.
  std::unique_ptr<SessionState> state = {};
  std::shared_ptr<const UserBase> user = {};  // null: links and files, which may do everything
  std::int64_t last_write_offset = 0;         // log offset behind the client's last write, for WAIT
  // What commands do not ask for lies behind what each of them does: fewer cache lines.
  std::string peer = {};  // the client's address, as logs show it; empty for other kinds
  std::string name = {};
  std::string library_name = {};
  std::string library_version = {};
  Instant created{};
  std::shared_ptr<Fieldsets> fieldsets = {};  // null until HIMPORT PREPARE
  // It is null unless the client's next commands have waited for the disk.
  std::shared_ptr<FetchedValues> fetched = {};
};

}  // namespace banyan::commands
