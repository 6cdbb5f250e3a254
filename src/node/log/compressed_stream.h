// Streams that compress one direction of a replication link with Zstandard.
//
// How it works A replica asks with REPLCONF banyan-compression zstd. Before its reply to PSYNC, the
//              primary then sends the line kCompressionMark, and everything after it is one endless
//              frame. Each write is flushed, so compression delays nothing, and later writes still
//              refer to earlier ones.
// Threads      The loop's. The streams cannot be detached.
// Failure      Input that is not such a frame is an error of read().
#pragma once

#include <memory>
#include <string>

#include "base/env.h"
#include "data/store/transfer_memory.h"

namespace banyan::node {

inline constexpr Bytes kCompressionMark = "+ZSTD";

// `socket` is attached to `loop` already. Its events go to `handler`, and `wire_bytes` counts what
// passes it in the compressed direction. Both must outlive the result.
struct CompressedLink {
  std::unique_ptr<Stream> socket;
  Loop& loop;
  StreamHandler& handler;
  std::uint64_t& wire_bytes;
};

// A compressor takes about 1.5 MB, which are charged here. `thread` is that of the loop.
struct CompressorAccount {
  store::Charge charge;
  ThreadMemory thread;
};

// Sends the mark, and compresses what is written.
std::unique_ptr<Stream> compress_writes(CompressedLink link, CompressorAccount account);
// `received` is what has been read behind the mark.
std::unique_ptr<Stream> decompress_reads(CompressedLink link, Bytes received);

}  // namespace banyan::node
