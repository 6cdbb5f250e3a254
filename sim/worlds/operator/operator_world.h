// The world `operator`: the operator takes a group or a cluster of whole servers through random
// operations while a client writes, and is killed after every write or at random. In quorum mode,
// pods are killed during the operations too. Then a meddler changes its objects, the resource is
// created again, or its volumes fill up.
//
// It checks that each of these ends as described, that no acknowledged write is lost, that the
// operator ends no pod while another of its set is down and deletes no claim of a member, and that
// a resource at rest causes no request.
//
// Threads   None.
// Failure   The error says what went wrong, with the operations and the logs.
#pragma once

#include <cstdint>

#include "base/result.h"

namespace banyan::sim {

Result<> run_operator_world(std::uint64_t seed, bool trace);

}  // namespace banyan::sim
