// The Destination that is a prefix in a bucket of S3, or of another server with its protocol.
//
// Invariants   The signature of each request covers its body, so the server refuses a body that was
//              changed on the way.
#pragma once

#include "programs/backup/store/destination.h"
#include "programs/backup/store/s3_login.h"

namespace banyan::backup {

inline constexpr Bytes kS3Scheme = "s3://";

// `url` is "s3://bucket[/prefix]". Settings that are empty are taken from the environment. The
// requests run on `loop`, which must not be that of the calling thread.
Result<std::unique_ptr<Destination>> open_s3(Env& env, Loop& loop, const Console& console,
                                             Bytes url, S3Settings settings);

}  // namespace banyan::backup
