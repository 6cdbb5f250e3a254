// The requests and replies of voters as RESP (docs/internals/protocols/quorum.md).
//
// Vocabulary   A request in the *short* form has no roster, and its reply has eight items. It is
//              sent if the user of masterauth may not run QUORUM GROUP.
// Threads      None.
// Failure      parse_voter_answer() returns nullopt for a malformed reply.
#pragma once

#include "protocols/quorum_mode/voter.h"
#include "resp/reply_writer.h"
#include "resp/value.h"

namespace banyan::node {

// The error with which a voter that restores a backup answers the others.
inline constexpr Bytes kVoterRestores = "LOADING This voter is restoring a backup for its group.";

struct VoterQuestion {
  enum class Kind : std::uint8_t { state, promise, leads };
  Kind kind = Kind::state;
  quorum_mode::Promise claim{};  // for `state`, it has only the name of the sender
  std::int64_t end = 0;          // the end of the leader's log
  quorum_mode::Roster roster{};

  std::vector<std::string> words(bool is_short) const;
};

void write_voter_answer(resp::ReplyWriter& reply, Bytes run_id, const quorum_mode::Answer& answer);
// The run id is the first item.
std::optional<quorum_mode::Answer> parse_voter_answer(const resp::Value& value);

}  // namespace banyan::node
