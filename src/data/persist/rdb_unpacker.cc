#include "data/persist/rdb_unpacker.h"

#include <fmt/core.h>
#include <lz4frame.h>
#include <zstd.h>

#include "base/check.h"
#include "data/persist/rdb_format.h"

namespace banyan::persist {

constexpr std::size_t kPackedHeaderBytes = 7;
constexpr std::size_t kUnpackedBytes = 256 << 10;

RdbUnpacker::~RdbUnpacker() {
  LZ4F_freeDecompressionContext(lz4_);
  ZSTD_freeDCtx(zstd_);
}

Result<Bytes> RdbUnpacker::next(Bytes& input) {
  if (header_.size() < kPackedHeaderBytes) TRY_DO(take_header(input));
  while (header_.size() == kPackedHeaderBytes && !at_end_) {
    TRY(const Bytes part, decompress(input));
    if (!part.empty() || input.empty()) return part;
  }
  return Bytes();
}

Result<> RdbUnpacker::take_header(Bytes& input) {
  const Bytes taken = input.substr(0, kPackedHeaderBytes - header_.size());
  header_ += taken;
  offset_ += taken.size();
  input.remove_prefix(taken.size());
  if (header_.size() < kPackedHeaderBytes) return {};
  if (!header_.starts_with(kPackedMagic))
    return fail(Errc::corrupt,
                "The data do not begin with the signature of an RDB file (at byte 0)");
  const auto at = [this](std::size_t i) {
    return unsigned{static_cast<unsigned char>(header_[i])};
  };
  const unsigned version = at(3), codec = at(4), flags = at(5), kind = at(6);
  if (version != 1 || (codec != 1 && codec != 2) || flags != 0 || kind != 1)
    return fail(Errc::corrupt,
                fmt::format("The compression of the RDB file is not supported: version {}, codec "
                            "{}, flags {}, kind {}",
                            version, codec, flags, kind));
  if (codec == 1) {
    CHECK(LZ4F_isError(LZ4F_createDecompressionContext(&lz4_, LZ4F_VERSION)) == 0);
  } else {
    zstd_ = ZSTD_createDCtx();
    CHECK(zstd_ != nullptr);
  }
  room_.resize(kUnpackedBytes);
  return {};
}

// One call of the library. Both return 0 at the end of the frame.
Result<Bytes> RdbUnpacker::decompress(Bytes& input) {
  std::size_t taken = input.size(), made = room_.size(), left = 0;
  const char* error = nullptr;
  if (lz4_ != nullptr) {
    left = LZ4F_decompress(lz4_, room_.data(), &made, input.empty() ? "" : input.data(), &taken,
                           nullptr);
    if (LZ4F_isError(left) != 0) error = LZ4F_getErrorName(left);
  } else {
    ZSTD_inBuffer in{input.data(), input.size(), 0};
    ZSTD_outBuffer out{room_.data(), room_.size(), 0};
    left = ZSTD_decompressStream(zstd_, &out, &in);
    if (ZSTD_isError(left) != 0) error = ZSTD_getErrorName(left);
    taken = in.pos;
    made = out.pos;
  }
  if (error != nullptr)
    return fail(Errc::corrupt,
                fmt::format("The RDB file cannot be decompressed with {}: {} (after byte {})",
                            lz4_ != nullptr ? "LZ4" : "Zstandard", error, offset_));
  input.remove_prefix(taken);
  offset_ += taken;
  at_end_ = left == 0;
  return Bytes(room_).substr(0, made);
}

}  // namespace banyan::persist
