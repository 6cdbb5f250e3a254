// Ending a connection without losing what was written to it.
//
// If input reaches a socket that has been closed, the kernel resets the connection, and drops the
// output that the peer has not acknowledged yet. A program whose peer may go on sending must
// therefore keep the socket open until that output has arrived.
//
// Threads   The stream's thread.
// Failure   A stream about which the kernel says nothing counts as delivered.
#pragma once

#include "base/env.h"

namespace banyan::net {

// Returns true if the stream can be closed, because the peer's kernel has all its output or the
// connection is broken. Otherwise the caller asks again later. Nothing may be written after the
// first call, and the peer of a stream without TLS reads the end directly after the output.
bool finish_sending(Stream& stream);

}  // namespace banyan::net
