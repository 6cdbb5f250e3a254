// KnownTopology: what a Router has learned about a deployment beyond its URLs. Another Router can
// start from it, and then finds the servers even if those that the URLs name are gone.
//
// It only tells a Router whom to ask. No command goes to a server on its word alone, so outdated
// knowledge does no harm.
//
// Threads   None.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/env.h"

namespace banyan::topology {

struct KnownTopology {
  struct Sentinel {
    Address address;
    std::string id;
  };
  // A group that Sentinels watch.
  struct Watched {
    std::string identity;  // its name, and the Sentinels that its URL names
    Address primary;
    std::uint64_t epoch = 0;
    std::vector<Sentinel> sentinels = {};  // those that the URL does not name
  };

  std::vector<Address> members;  // of a cluster or of sharded groups
  std::vector<Watched> watched;

  bool empty() const { return members.empty() && watched.empty(); }
  const Watched* find(Bytes identity) const;
  // Takes over what `newer` says, and keeps what it is silent about.
  void update(const KnownTopology& newer);
};

// The encoding is a series of commands in RESP. Decoding skips whatever it does not understand.
std::string encode(const KnownTopology& known);
KnownTopology decode_topology(Bytes encoded);

}  // namespace banyan::topology
