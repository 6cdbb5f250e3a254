// The PSYNC request, and whether a primary may answer it with a partial resync.
//
// Vocabulary   The *window* describes the log: its two ids, and the numbers of the oldest byte that
//              it holds and of the next one. The second id is that of the history before the last
//              promotion; it is valid up to `second_next`, the number of the next byte at that
//              time.
// Invariants   judge() says `yes` only if the replica's data are a prefix of ours and the log holds
//              every byte that it lacks. In all other cases a full resync follows.
// Threads      None; pure functions.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/result.h"
#include "protocols/replication/types.h"

namespace banyan::replication {

struct PsyncRequest {
  std::string replid;  // "?" asks for a full synchronisation
  std::int64_t first_wanted = -1;
  bool is_failover = false;  // the sender hands its role to us
};

// From the words after PSYNC. The error is the reply.
Result<PsyncRequest> parse_psync(const std::vector<std::string>& words);

struct LogWindow {
  std::string replid, second_replid;
  std::int64_t second_next = -1;  // -1: there is no second id
  std::int64_t first = 1, next = 1;
  bool has_backlog = true;
};

enum class Continuation : std::uint8_t { yes, full_wanted, unknown_id, second_id_passed, not_held };

struct Verdict {
  Continuation answer = Continuation::full_wanted;
  LogWindow window;  // as it was when the question was answered
};

Verdict judge(const PsyncRequest& request, LogWindow window);
// A request with FAILOVER asks us, a replica, to become a primary first. The error is the reply.
Result<> check_failover(const PsyncRequest& request, bool is_primary, Bytes own_replid);
// The reason for the refusal, as a line for the log; empty for `yes`.
std::string explain(const Verdict& verdict, const PsyncRequest& request, Bytes replica_name);

}  // namespace banyan::replication
