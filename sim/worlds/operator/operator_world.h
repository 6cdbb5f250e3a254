// The world `operator`: the operator takes a group or a cluster of whole servers through random
// operations while a client writes, and is killed after every write or at random. In quorum mode,
// pods are killed during the operations too.
//
// It checks that each operation ends as described, that no acknowledged write is lost, that the
// operator ends no pod while another of its set is down, and that a further pass writes nothing.
//
// Threads   None.
// Failure   The error says what went wrong, with the operations and the logs.
#pragma once

#include <cstdint>

#include "base/result.h"

namespace banyan::sim {

Result<> run_operator_world(std::uint64_t seed, bool trace);

}  // namespace banyan::sim
