// The questions and answers of voters as RESP (docs/protocols/quorum.md).
//
// Vocabulary   A question in the *short* form has no roster, and its answer has eight items: that
//              is all that versions before rosters understand.
// Threads      None.
// Failure      An answer that does not have the form is nullopt.
#pragma once

#include "protocols/quorum_mode/voter.h"
#include "resp/reply_writer.h"
#include "resp/value.h"

namespace banyan::node {

struct VoterQuestion {
  enum class Kind : std::uint8_t { state, promise, leads };
  Kind kind = Kind::state;
  quorum_mode::Promise claim{};  // with `state`, only the name of the asker
  std::int64_t end = 0;          // of the leader's log
  quorum_mode::Roster roster{};

  std::vector<std::string> words(bool is_short) const;
};

void write_voter_answer(resp::ReplyWriter& reply, Bytes run_id, const quorum_mode::Answer& answer);
// The run id is the first item.
std::optional<quorum_mode::Answer> parse_voter_answer(const resp::Value& value);

}  // namespace banyan::node
