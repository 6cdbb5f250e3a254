// GroupView: what a voter knows of its group, as the parts of Voter read it.
//
// Threads   None. It is valid during one call.
#pragma once

#include <string>

#include "protocols/quorum_mode/electorate.h"
#include "protocols/quorum_mode/peers.h"

namespace banyan::quorum_mode {

struct GroupView {
  const std::string& self;
  Epoch epoch;  // the one that this voter has promised
  const Electorate& electorate;
  const Peers& peers;

  bool has_promised(const Peer& peer) const {
    return peer.answer && peer.answer->promised.epoch >= epoch;
  }
};

}  // namespace banyan::quorum_mode
