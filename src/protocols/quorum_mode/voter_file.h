// The file of a voter: what it has promised, and whether the data on its disk are complete.
//
// Threads   None; a value and pure functions.
// Failure   An unknown word is an error: a later version may mean something that this one must
// obey.
#pragma once

#include "base/result.h"
#include "protocols/quorum_mode/voter.h"

namespace banyan::quorum_mode {

struct VoterFile {
  Promise promise{};
  bool is_complete = false;  // everything that this voter has ever confirmed is on its disk
  friend bool operator==(const VoterFile&, const VoterFile&) = default;
};

std::string to_text(const VoterFile& file);
Result<VoterFile> parse_voter_file(Bytes text);

}  // namespace banyan::quorum_mode
