#include "protocols/cluster/packed.h"

#include <algorithm>

#include "base/check.h"
#include "base/lzf.h"

namespace banyan::cluster {
namespace {

std::uint32_t big_endian(std::size_t value) {
  return std::byteswap(static_cast<std::uint32_t>(value));
}

// Returns where the bytes from `at` on stop being equal to the one at `at`.
std::size_t end_of_run(Bytes text, std::size_t at) {
  const std::uint64_t eight = 0x0101010101010101ULL * static_cast<std::uint8_t>(text[at]);
  std::size_t end = at + 1;
  while (end + 8 <= text.size() && load<std::uint64_t>(text.data() + end) == eight) end += 8;
  while (end < text.size() && text[end] == text[at]) ++end;
  return end;
}

void append_literals(std::string& out, Bytes text) {
  constexpr std::size_t kLiteralsMax = 32;
  while (!text.empty()) {
    const Bytes part = text.substr(0, kLiteralsMax);
    out += static_cast<char>(part.size() - 1);
    out += part;
    text.remove_prefix(part.size());
  }
}

// Appends matches that repeat the previous byte `count` times. A match covers at least three bytes,
// so up to two bytes may remain. Returns their number; the caller writes them as literals.
std::size_t append_repeats(std::string& out, std::size_t count) {
  constexpr std::size_t kMatchMin = 3, kMatchMax = 264, kShortMax = 6;
  while (count >= kMatchMin) {
    const std::size_t length = std::min(count, kMatchMax), code = length - 2;
    out += static_cast<char>(std::min(code, kShortMax + 1) << 5);
    if (code > kShortMax) out += static_cast<char>(code - kShortMax - 1);
    out += '\0';  // the distance, less one
    count -= length;
  }
  return count;
}

// Writes the format of base/lzf.h, but uses matches only for runs of equal bytes. Such runs give
// nearly all of the compression of a message. A search for other matches would need a large hash
// table, which the processor's cache loses between two messages.
void append_packed(std::string& out, Bytes text) {
  std::size_t done = 0;
  for (std::size_t at = 0; at + 4 <= text.size();) {
    if (load<std::uint32_t>(text.data() + at) !=
        0x01010101U * static_cast<std::uint8_t>(text[at])) {
      at += 4;  // a run that begins here is found a few bytes later
      continue;
    }
    const std::size_t end = end_of_run(text, at);
    append_literals(out, text.substr(done, at + 1 - done));
    done = end - append_repeats(out, end - at - 1);
    at = end;
  }
  append_literals(out, text.substr(done));
}

}  // namespace

std::string pack(std::string frame) {
  CHECK(!frame.starts_with(kPackedSignature));
  if (frame.size() <= kPackedHeaderBytes || frame.size() > kUnpackedMax) return frame;
  std::string packed(kPackedHeaderBytes, '\0');
  packed.reserve(frame.size() / 4);
  append_packed(packed, frame);
  if (packed.size() >= frame.size()) return frame;
  kPackedSignature.copy(packed.data(), kPackedSignature.size());
  store_to(packed.data() + 4, big_endian(packed.size()));
  store_to(packed.data() + 8, big_endian(frame.size()));
  return packed;
}

Result<std::string> unpack(Bytes packed) {
  CHECK(packed.size() >= kPackedHeaderBytes);
  const std::size_t size = std::byteswap(load<std::uint32_t>(packed.data() + 8));
  if (size > kUnpackedMax)
    return fail(Errc::corrupt, "a compressed message exceeds the size limit when unpacked");
  std::string frame(size, '\0');
  if (!unpack_lzf(packed.substr(kPackedHeaderBytes), frame))
    return fail(Errc::corrupt, "a compressed message is corrupt");
  return frame;
}

}  // namespace banyan::cluster
