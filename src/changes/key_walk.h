// KeyWalk: lists the keys of all databases of a server with SCAN. Its user sends questions() and
// passes the replies to take(), until is_over().
//
// Invariants   A key that exists from the beginning to the end is listed at least once. The
//              connection is left in the database in which it was found.
// Threads      None.
// Failure      take() passes on an error of the server. The same questions can be asked again.
#pragma once

#include "changes/changed_keys.h"
#include "changes/questions.h"

namespace banyan::changes {

class KeyWalk {
 public:
  // `home`: the database of the connection.
  explicit KeyWalk(std::int64_t home, std::string pattern = {})
      : home_(home), pattern_(std::move(pattern)) {}

  bool is_over() const { return databases_ && databases_->empty(); }
  Questions questions() const;
  // Further replies may follow those to the questions.
  Result<std::vector<Key>> take(Replies& replies);

 private:
  Result<> take_databases(const resp::Value& info);

  std::int64_t home_;
  std::string pattern_;
  std::optional<std::vector<std::int64_t>> databases_;  // the last one is being walked
  std::string cursor_ = "0";
};

}  // namespace banyan::changes
