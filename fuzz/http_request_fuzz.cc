// Property: how the network cuts the bytes does not change what an HTTP request is, errors
// included, and neither a head nor a chunked body is ever longer than allowed.
#include <cstdint>

#include "base/check.h"
#include "http/chunked.h"
#include "http/request.h"

namespace {

void check_chunks(banyan::Bytes input) {
  constexpr std::size_t kBytesMax = 300;
  banyan::http::ChunkedBody whole(kBytesMax), cut(kBytesMax);
  const std::size_t step = 1 + input.size() % 7;
  std::size_t taken = 0;
  for (std::size_t at = 0; at < input.size(); at += step) taken += cut.feed(input.substr(at, step));
  CHECK(whole.feed(input) == taken);
  CHECK(whole.error() == cut.error() && whole.is_complete() == cut.is_complete());
  CHECK(whole.body() == cut.body() && whole.body().size() <= kBytesMax);
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace banyan::http;
  const banyan::Bytes all(reinterpret_cast<const char*>(data), size);
  const Parsed whole = parse_request(all);
  CHECK(whole.outcome != Parsed::Outcome::need_more || size < kHeadBytesMax);
  CHECK(whole.consumed <= std::min(size, kHeadBytesMax));
  CHECK(!whole.request.is_chunked || whole.request.body_size == 0);
  check_chunks(all.substr(whole.consumed));
  for (std::size_t cut = 0; cut < size; cut += 1 + size / 32) {
    const Parsed part = parse_request(all.substr(0, cut));
    if (part.outcome == Parsed::Outcome::need_more) continue;
    CHECK(part.outcome == whole.outcome && part.consumed == whole.consumed);
    if (part.outcome == Parsed::Outcome::error) {
      CHECK(part.error == whole.error);
    } else {
      CHECK(part.request.path == whole.request.path && part.request.path.size() <= kHeadBytesMax);
      CHECK(part.request.keeps_alive == whole.request.keeps_alive);
      CHECK(part.request.accepts_gzip == whole.request.accepts_gzip);
    }
  }
  return 0;
}
