// Keeps the memory that the proxy holds for the clients of all workers within --max-memory.
//
// How it works  A worker only adds up the bytes that pass through it. Whenever they reach a small
//               part of the limit, and once a second, it measures its clients and publishes their
//               sum and the largest of them. While the sum of all workers is too high, the worker
//               that has the largest client disconnects it.
// Invariants    The limit is exceeded by at most a sixteenth, plus one reply for each worker.
// Threads       Only the worker's thread calls it.
// Failure       Each disconnection is logged and counted.
#pragma once

#include "programs/proxy/core/worker_context.h"

namespace banyan::proxy {

// This may evict any client of the worker.
void limit_client_memory(WorkerContext& worker);

}  // namespace banyan::proxy
