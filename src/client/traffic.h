// Traffic: what a Router has exchanged with one of its groups. A whole cluster counts as one group.
//
// Vocabulary   A *gauge* is a number that can decrease as well as increase.
// Threads      None.
// Failure      None.
#pragma once

#include <cstdint>

namespace banyan::client {

struct Traffic {
  std::int64_t connects = 0;  // connections that were opened successfully
  // Connections that the server closed, connections that failed, and requests that timed out.
  std::int64_t eof = 0, errors = 0, timeouts = 0;
  std::int64_t connections = 0;  // gauge
  std::int64_t ejections = 0;
  std::int64_t ejected_at_us = 0;  // the Unix time of the last ejection
  std::int64_t requests = 0, request_bytes = 0, responses = 0, response_bytes = 0;
  std::int64_t fragments = 0;  // requests that were parts of a command for several groups
  std::int64_t unsent = 0;     // requests that failed before a server received them
  // Gauges: requests that wait to be sent, and those that wait for their replies.
  std::int64_t in_queue = 0, in_queue_bytes = 0, out_queue = 0, out_queue_bytes = 0;

  Traffic& operator+=(const Traffic& other);
};

}  // namespace banyan::client
