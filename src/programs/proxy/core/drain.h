// Draining: the proxy goes on serving, but makes its clients leave. Its health checks turn new
// clients away, and those that have sent CLIENT MAINT_NOTIFICATIONS get the notice MOVING. Such a
// client finishes its requests, and then connects again without an error.
//
// How it works  A load balancer needs a moment to stop sending clients here, and the proxy cannot
//               see when it has. The notices therefore go out in *rounds*, at growing intervals.
//               Each round is for the clients that were connected when it began, so a client that
//               is sent back here is told again later. A client that has asked for the notice, but
//               would lose a part of its state by moving (client_state.h), is closed instead.
// Invariants    A connection gets one notice in each drain. No connection is closed in the middle
//               of a transaction, or before the replies to the requests that ran are delivered.
// Threads       Any worker's thread may call these with its own context, and gets the callback.
#pragma once

#include <functional>

#include "programs/proxy/core/worker_context.h"

namespace banyan::proxy {

// These two apply to all workers. If a drain is in progress, begin_drain() can only set its end.
void begin_drain(WorkerContext& worker, Instant end, std::function<void()> on_done);
void end_drain(WorkerContext& worker, std::function<void()> on_done);

// Closes all connections, each as soon as it can be. Requires a drain with an end.
void close_all_clients(WorkerContext& worker, std::function<void()> on_begun);

// Counts the clients of all workers that are expected to leave: because of a notice or, after
// close_all_clients(), all of them.
void count_leaving_clients(WorkerContext& worker, std::function<void(std::size_t)> on_count);

}  // namespace banyan::proxy
