// Surveys, once, the deployment to which a server or a Sentinel belongs.
//
// Threads   The calling thread waits. The connections run on `loop`, which another thread runs.
// Failure   A node that does not answer is in the survey, with the reason. A node that has not been
//           asked within half a minute counts as unreachable.
#pragma once

#include "operations/survey.h"
#include "programs/banyan/doctor/remote_server.h"

namespace banyan::doctor {

// `info` is the INFO of the node that `access` leads to. The other nodes are tried with the same
// login, then with $REDISCLI_AUTH, and then without a password.
operations::Survey survey_around(Loop& loop, const Access& access, const Fields& info);
// Likewise for the servers of a URL, whose password files have been read.
operations::Survey survey_of(Loop& loop, client::Deployment deployment);

}  // namespace banyan::doctor
