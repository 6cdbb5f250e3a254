// LinkTrouble: why a ReplicaLink is failing.
//
// Invariants   It is cleared when the stream begins. A long synchronisation clears it earlier, when
//              the primary agrees to it, unless the last failure was that of a snapshot too.
// Threads      None.
#pragma once

#include <string>

#include "base/link_error.h"

namespace banyan::replication {

class LinkTrouble {
 public:
  // `account` is a sentence for the log, and `cause` the error of the primary or of the system.
  // Each stands in for the other if that is empty.
  void set(Bytes account, Bytes cause, bool is_of_snapshot, Instant now) {
    if (account.empty() && cause.empty()) return;
    if (cause.starts_with('-')) cause.remove_prefix(1);
    error_.set(cause.empty() ? account : cause, now);
    account_ = account.empty() ? Bytes(error_.cause()) : account;
    is_of_snapshot_ = is_of_snapshot;
  }
  void on_accepted() {
    if (!is_of_snapshot_) clear();
  }
  void clear() { *this = {}; }

  const LinkError& error() const { return error_; }
  const std::string& account() const { return account_; }

 private:
  LinkError error_;
  std::string account_;
  bool is_of_snapshot_ = false;
};

}  // namespace banyan::replication
