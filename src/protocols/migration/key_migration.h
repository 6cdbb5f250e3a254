// KeyMigration: the core of MIGRATE, which moves keys to another server.
//
//   connecting --> asking --> building --> sent --every key is answered--> securing --> over
//                                ^---------- keys that have changed since are sent again --'
//
// Vocabulary   A *copy* is what was sent for a key: its value and expiry, or that it does not
//              exist. The *target* is the other server. *Secured* is the term of
//              protocols/replication/custody.h. The states `asking` and `securing` are left out
//              unless the request needs custody and the target offers it. A *large* key has no
//              payload. The driver *builds* it on a target of Banyan, or else supplies the payload.
// Invariants   A key is deleted here only while the target has exactly the same value. So a client
//              that no longer finds it here finds it there. That value, or an earlier one of a key
//              that changes faster than it can be secured, is secured there.
// Threads      None.
// Failure      Keys that were not deleted are still here. Over names the first error. With custody,
//              their copies are withdrawn first if the target still answers.
//
// The driver   carries out the actions in order, and reports the replies in order. It answers each
//              Compare by on_present(), under the lock of the key.
#pragma once

#include <deque>
#include <set>
#include <string>
#include <variant>
#include <vector>

#include "base/after_step.h"
#include "base/bytes.h"
#include "base/time.h"

namespace banyan::migration {

struct KeyCopy {
  std::string key;
  std::string payload{};  // as DUMP gives it
  UnixMs expiry = kNoExpiry;
  bool is_gone = false;
  // A hash with expiring fields in the format of the other family (Redis or Valkey). It is sent if
  // the target refuses the first one.
  std::string other_payload{};
  bool sends_other = false;
  bool is_there = false;  // the target has an older copy from us
  // The payload is that of an empty string. For on_present(), `is_built` says that the value is the
  // one that was built.
  bool is_large = false, is_built = false;
};

struct Request {
  std::string user{}, password{};  // no password: no AUTH
  std::int64_t database = 0;       // at the target
  Duration timeout = 1s;
  bool keeps = false;     // COPY: the keys stay here, too
  bool replaces = false;  // REPLACE
  bool in_cluster = false;
  bool needs_custody = false;  // the keys have replicas here
};

// ---- Events.
struct Connected {};
struct Replied {  // to the next command of Send
  std::string error{};
};
struct Disconnected {
  bool was_connected = true;
};
struct Built {   // the answer to Build
  KeyCopy copy;  // unless it is large, it is sent like any other
  std::string error{};
};
using Event = std::variant<Connected, Replied, Disconnected, Built>;

// ---- Actions.
struct Send {
  std::string commands;
  std::size_t replies = 0;
};
struct Build {
  std::string key;
  bool replaces = false;
  bool is_whole = false;  // the target takes no pieces
  bool is_again = false;  // the key has been sent before
};
// The target has this key as it was sent: look at it again.
struct Compare {
  std::string key;
};
struct Over {
  std::string error;  // for the client; empty: OK
};
using Action = std::variant<Send, Build, Compare, Over>;
using Actions = std::vector<Action>;

class KeyMigration {
 public:
  // Requires: there are copies.
  KeyMigration(Request request, std::vector<KeyCopy> copies);

  void on(const Event& event, UnixMs now, Actions& out);
  // The present state of the key to Compare; nullptr: this node may not change it any more. True:
  // the driver deletes it, if it exists, before any client can change it.
  bool on_present(const KeyCopy* present, UnixMs now, Actions& out);
  // When the target has been silent for too long, if it has been since `last_progress`.
  Instant deadline(Instant last_progress) const { return last_progress + request_.timeout; }
  void tick(Instant last_progress, Instant now, Actions& out);
  bool is_over() const { return is_over_; }
  // Whether the target has refused the question about custody for lack of a permission.
  bool lacks_permission() const { return lacks_permission_; }
  // The memory that the payloads of this round take.
  std::size_t memory_bytes() const;

 private:
  class Invariants;

  enum class Stage : std::uint8_t {
    asking,
    building,
    sent,
    watching,
    securing,
    comparing,
    withdrawing
  };

  void greet(UnixMs now, Actions& out);
  void append_question(std::string& commands, Bytes level) const;
  void build_next(UnixMs now, Actions& out);
  void on_built(const Built& built, UnixMs now, Actions& out);
  void send_copies(std::string commands, UnixMs now, Actions& out);
  void on_reply(const std::string& error, UnixMs now, Actions& out);
  void on_offer(const std::string& error, UnixMs now, Actions& out);
  void on_restored(const std::string& error, UnixMs now, Actions& out);
  void on_secured(const std::string& error, UnixMs now, Actions& out);
  void note_error(const std::string& error);
  void compare_next(UnixMs now, Actions& out);
  void withdraw_and_end(Actions& out);
  void fail_io(const char* doing, Actions& out);
  void end(std::string error, Actions& out);

  const Request request_;
  Stage stage_ = Stage::asking;
  std::vector<KeyCopy> copies_;     // of this round
  std::size_t answered_ = 0;        // of them
  std::deque<std::size_t> stored_;  // those that the target has, and that are not compared yet
  std::vector<KeyCopy> changed_;    // for the next round
  std::size_t greetings_ = 0;       // replies to AUTH and SELECT that are still to come
  std::size_t offers_ = 0;          // replies to the first questions about custody
  bool is_misplaced_ = false;       // AUTH or SELECT has failed: copies may be in another database
  bool secures_ = false;            // this round
  bool has_stalled_ = true;         // every key that this round has compared has changed
  bool lacks_permission_ = false;
  bool takes_pieces_ = false;            // the target
  bool may_withdraw_ = false;            // the target watches the keys of this round
  std::set<std::string> on_both_sides_;  // keys
  bool is_over_ = false;
  std::string error_;
};

// The invariants above, as checks (invariants.cc).
class KeyMigration::Invariants {
 public:
  Invariants(const KeyMigration& core, const Event& event, const Actions& out)
      : core_(core), event_(event), actions_(out), was_over_(core.is_over_) {}
  void check() const;

 private:
  const KeyMigration& core_;
  const Event& event_;
  NewActions<Action> actions_;
  bool was_over_;
};

}  // namespace banyan::migration
