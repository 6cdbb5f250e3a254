// The formats of a voter's three files. The first has its promise, and records whether the data on
// its disk are complete. The second has its Seat. The third has its *mark*, a rank that the data on
// its disk have reached. The files are separate because versions that predate rosters read the
// first one, and reject words that they do not know.
//
// Threads   None; a value and pure functions.
// Failure   An unknown word is an error, because a later version may have written something that
//           must not be ignored.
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

std::string to_text(const Seat& seat);
Result<Seat> parse_seat(Bytes text);

// The text has a fixed length, so that it can be overwritten in place. A mark that cannot be parsed
// counts as rank 0.
std::string to_mark(Rank rank);
Rank parse_mark(Bytes text);

}  // namespace banyan::quorum_mode
