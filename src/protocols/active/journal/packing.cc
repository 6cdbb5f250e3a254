#include "protocols/active/journal/packing.h"

#include <liblzf/lzf.h>

#include <climits>

#include "base/check.h"
#include "base/lzf.h"

namespace banyan::active {

static constexpr char kCompressedMark = 2;

std::string compressed(std::string message) {
  constexpr std::size_t kSizeMin = 128;
  CHECK(!message.starts_with(kCompressedMark));
  if (message.size() < kSizeMin || message.size() > UINT_MAX) return message;
  std::string out = pack_all(kCompressedMark, message.size());
  const std::size_t head = out.size();
  out.resize(message.size());
  const std::size_t size =
      lzf_compress(message.data(), static_cast<unsigned>(message.size()), out.data() + head,
                   static_cast<unsigned>(message.size() - head));
  return size != 0 ? out.substr(0, head + size) : std::move(message);
}

std::string uncompressed(std::string message) {
  constexpr std::size_t kRatioMax = 88;  // the highest compression ratio of LZF
  if (!message.starts_with(kCompressedMark)) return message;
  Unpacker in(Bytes(message).substr(1));
  std::string whole(in.number(message.size() * kRatioMax), '\0');
  return unpack_lzf(in.rest(), whole) ? whole : std::string();
}

}  // namespace banyan::active
