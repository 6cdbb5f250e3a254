// Shape: what kind of deployment a URL leads to. A URL that names one server of a cluster or of
// sharded groups does not say so.
//
// Threads   One thread, which must not be that of the main loop. find_shape() blocks.
#pragma once

#include "programs/backup/restoring/servers.h"
#include "programs/backup/store/other_clock.h"

namespace banyan::backup {

struct Shape {
  client::Deployment deployment{};
  std::optional<OtherClock> clock{};
  // The server refuses to say whether it is one of several sharded groups.
  bool hides_slot_map = false;
};

// Fails if no server answers.
Result<Shape> find_shape(Env& env, client::Deployment deployment);

// Returns the server's clock from a reply to INFO.
std::optional<OtherClock> clock_in(Bytes info);
// Whether this reply to the question for the slot map proves that there is none.
bool is_absent_slot_map(const resp::Value& reply);

}  // namespace banyan::backup
