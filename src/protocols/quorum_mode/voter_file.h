// The files of a voter: what it has promised and whether the data on its disk are complete; its
// seat in its group; and its *mark*, a rank that the data on its disk have reached. They are three
// because versions before rosters read the first one, and refuse words that they do not know.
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

std::string to_text(const Seat& seat);
Result<Seat> parse_seat(Bytes text);

// Of one length, so that it can be overwritten in place. A mark that cannot be read is rank 0.
std::string to_mark(Rank rank);
Rank parse_mark(Bytes text);

}  // namespace banyan::quorum_mode
