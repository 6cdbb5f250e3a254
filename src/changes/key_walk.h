// KeyWalk: lists the keys of all databases of a server with SCAN. Its user sends questions() and
// passes the replies to take(), until is_over().
//
// Invariants   A key that exists throughout the scan is listed at least once. After each batch of
//              requests, the connection has its original database selected.
// Threads      None.
// Failure      take() returns the server's error. The same requests can then be sent again.
#pragma once

#include "changes/changed_keys.h"
#include "changes/replies.h"

namespace banyan::changes {

class KeyWalk {
 public:
  // `home` is the database that the connection has selected.
  explicit KeyWalk(std::int64_t home, std::string pattern = {})
      : home_(home), pattern_(std::move(pattern)) {}

  bool is_over() const { return databases_ && databases_->empty(); }
  Questions questions() const;
  // `replies` may end with replies to additional requests, which are ignored.
  Result<std::vector<Key>> take(Replies& replies);

 private:
  Result<> take_databases(const resp::Value& info);

  std::int64_t home_;
  std::string pattern_;
  std::optional<std::vector<std::int64_t>> databases_;  // the last one is being scanned
  std::string cursor_ = "0";
};

}  // namespace banyan::changes
