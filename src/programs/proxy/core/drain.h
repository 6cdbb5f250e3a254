// Draining: the proxy goes on serving, but makes its clients leave. Its health checks turn new
// clients away, and those that have sent CLIENT MAINT_NOTIFICATIONS get the notice MOVING. Such a
// client finishes its requests, and then connects again without an error.
//
// How it works  A load balancer needs a moment to stop sending clients here, and the proxy cannot
//               see when it has. The notices therefore go out in *rounds*, at growing intervals.
//               Each round is for the clients that were connected when it began, so a client that
//               is sent back here is told again later.
// Invariants    A connection gets one notice in each drain. It gets none while it is subscribed,
//               blocked, in a transaction or in a database that the application has selected,
//               because the libraries would drop that state.
// Threads       Any worker's thread may call these with its own context, and gets the callback.
#pragma once

#include <functional>

#include "programs/proxy/core/worker_context.h"

namespace banyan::proxy {

// These two apply to all workers. If a drain is in progress, begin_drain() can only set its end.
void begin_drain(WorkerContext& worker, Instant end, std::function<void()> on_done);
void end_drain(WorkerContext& worker, std::function<void()> on_done);

// Counts the clients of all workers that are expected to leave because of a notice.
void count_leaving_clients(WorkerContext& worker, std::function<void(std::size_t)> on_count);

}  // namespace banyan::proxy
