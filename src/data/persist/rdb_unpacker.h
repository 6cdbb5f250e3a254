// RdbUnpacker: decompresses an RDB file that Valkey has compressed as a whole. Such a file has
// seven bytes ("VCS", the version 1, the codec, 0, and the kind 1), and then one frame of LZ4
// (codec 1) or Zstandard (codec 2).
//
// Invariants   It takes no byte after the end of the frame.
// Threads      None.
// Failure      corrupt: a header that is not known, or a damaged frame. The object is then of no
//              further use.
#pragma once

#include <cstdint>
#include <string>

#include "base/bytes.h"
#include "base/result.h"

struct LZ4F_dctx_s;
struct ZSTD_DCtx_s;

namespace banyan::persist {

class RdbUnpacker {
 public:
  RdbUnpacker() = default;
  ~RdbUnpacker();
  RdbUnpacker(const RdbUnpacker&) = delete;
  RdbUnpacker& operator=(const RdbUnpacker&) = delete;

  // Takes bytes off `input`, and returns the next part of the RDB, which lasts until the next call.
  // The result is empty if more input is needed, or if the frame has ended.
  Result<Bytes> next(Bytes& input);

  bool at_end() const { return at_end_; }  // the frame is whole, and its checksums were right
  std::uint64_t offset() const { return offset_; }  // the bytes taken so far

 private:
  Result<> take_header(Bytes& input);
  Result<Bytes> decompress(Bytes& input);

  std::string header_, room_;
  LZ4F_dctx_s* lz4_ = nullptr;
  ZSTD_DCtx_s* zstd_ = nullptr;
  std::uint64_t offset_ = 0;
  bool at_end_ = false;
};

}  // namespace banyan::persist
