// Group: a primary and its replicas, as far as a Router knows them.
//
// Vocabulary   A group is *in doubt* when its primary cannot be reached or says that it is none.
// Threads      None.
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <vector>

#include "client/sentinels.h"
#include "client/server.h"

namespace banyan::client {

struct Group {
  Server* primary = nullptr;  // null: not known yet
  std::vector<Server*> replicas;
  std::unique_ptr<Sentinels> sentinels;  // null: no Sentinels watch it
  bool has_alternatives = false;         // another server may take the primary's place
  bool is_in_doubt = false;
  bool is_retired = false;          // a SlotMap does not name it, or a cluster gives it no slot
  std::string name = {}, url = {};  // as that map has them
  unsigned failovers = 0;
  Instant replaced_at{};    // when it last got another primary
  std::uint64_t epoch = 0;  // of the Sentinels, in which the primary was named
  // Former primaries, with the epoch in which they were replaced: only a higher one brings them
  // back, even if they call themselves primary, for as long as their successor has the role.
  std::map<const Server*, std::uint64_t> replaced;

  // Returns whether another server may be about to become its primary.
  bool is_unsettled() const { return is_in_doubt || (primary != nullptr && primary->is_silent); }

  // How far the primary was, and when it was asked; the newest last.
  struct Sample {
    Instant asked;
    std::int64_t offset;
  };
  std::deque<Sample> samples;

  // `offset` is how far a replica is now.
  void note_replica(Server& replica, std::int64_t offset) const {
    for (auto sample = samples.rbegin(); sample != samples.rend(); ++sample)
      if (sample->offset <= offset) {
        replica.current_as_of = std::max(replica.current_as_of, sample->asked);
        return;
      }
  }
  void note_primary(Instant asked, std::int64_t offset) {
    samples.push_back({asked, offset});
    if (samples.size() > 16) samples.pop_front();
  }
};

}  // namespace banyan::client
