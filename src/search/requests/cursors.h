// Cursors: keeps the rows of aggregations that clients read in portions. The rows are complete when
// the cursor is opened, so later writes, slot moves and failovers of shards do not affect them.
//
// Invariants   Only the user who has opened a cursor can use it.
// Threads      Any. All workers share one object, because a client may read on another connection.
// Failure      A cursor that has been idle for too long, or that another process has opened, is not
//              found.
#pragma once

#include <mutex>

#include "base/time.h"
#include "search/requests/request.h"
#include "search/rows/account.h"

namespace banyan::search {

inline constexpr std::size_t kCursorsMax = 1024;

class Cursors {
 public:
  // The seed keeps the ids of different processes apart.
  explicit Cursors(std::uint64_t seed) : last_id_(seed % (std::uint64_t{1} << 30) + 1) {}

  // Writes the reply to a query, and opens a cursor in the account if the request asks for one.
  Result<> answer(resp::ReplyWriter& reply, const Request& request, Found found, Account account,
                  Bytes user, Instant now);
  // Runs FT.CURSOR READ or FT.CURSOR DEL.
  Result<> run(resp::ReplyWriter& reply, std::span<const Bytes> words, Bytes user, Instant now);
  void close_idle(Instant now);
  std::size_t count() const;

 private:
  struct Cursor {
    Holding holding;
    std::string user;
    std::vector<Column> columns;
    Found found;
    std::size_t count;
    Duration idle_max;
    Instant used;
  };
  using Open = std::map<std::uint64_t, Cursor>;
  void write_portion(resp::ReplyWriter& reply, Open::iterator cursor);

  mutable std::mutex mutex_;
  Open open_;
  std::uint64_t last_id_;
};

}  // namespace banyan::search
