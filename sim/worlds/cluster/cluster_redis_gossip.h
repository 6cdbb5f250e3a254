// What the bus of a calm cluster costs by Redis's rules: the measure for ours.
//
//   each second    the one of five nodes drawn that was heard longest ago gets a ping
//   each 100 ms    so does every node of which half a node timeout brought no news
//   each message   tells of a tenth of all nodes when they were last heard: to the receiver
//                  that is as good as news of its own, for as long as it waits for no answer
//
// Source    https://redis.io/docs/latest/operate/oss_and_stack/reference/cluster-spec, and what
//           redis-server 7.0 does.
// Threads   None.
#pragma once

#include <cstddef>

#include "base/time.h"

namespace banyan::sim {

// Bytes that a node sends in a second, on average.
double redis_gossip_rate(std::size_t nodes, Duration node_timeout);

}  // namespace banyan::sim
