// Claims: the conditions that a history sets for a serial order, computed before the search for
// one.
//
// Vocabulary   A *step* is what a client sees at once: an operation, or a message (numbered after
//              the operations). A *claim* says that some operations have one place in the order.
//              Most claims have one operation; all operations that began and ended between the
//              answer to CLIENT PAUSE and the request CLIENT UNPAUSE are one claim, too, because
//              nothing may change in between.
// Invariants   A claim comes after all that was over when it was asked (`asked`), and before all
//              that was asked after it was over (`due`). A pause is due before it is asked.
// Threads      None; values.
#pragma once

#include <map>
#include <set>
#include <vector>

#include "sim/history/history.h"

namespace banyan::sim {

inline constexpr std::size_t kNoStep = SIZE_MAX;

struct Claim {
  Moment asked = 0, due = kNever;
  std::vector<std::size_t> operations{};
  bool is_optional = false;  // without an answer: it may never have happened
};

struct Claims {
  std::vector<Claim> claims;        // by the first moment that concerns them
  std::vector<std::size_t> before;  // by step: the one that its client saw before it, or kNoStep
  std::vector<std::size_t> free;    // steps without a place: a replica's own messages, never logged
};

// Operations without an answer are optional; but when `present` is given, those in it did happen,
// by the time at which they must have if at all, and the others did not.
Claims make_claims(const History& history, const std::set<std::size_t>* present);

// When CLIENT KILL was asked to end a client, and had said that it is gone.
struct Kill {
  Moment asked = kNever, answered = kNever;
};
std::vector<Kill> find_kills(const History& history);  // by client

// Clients by the ids that CLIENT ID told them. A node that starts anew gives the same ids again.
class ClientIds {
 public:
  explicit ClientIds(const History& history);
  std::optional<unsigned> find(const std::string& id, Moment at) const;

 private:
  std::map<std::pair<std::string, Moment>, unsigned> clients_;
};

// CLIENT with this subcommand.
bool is_client_command(const Operation& operation, Bytes name);

}  // namespace banyan::sim
