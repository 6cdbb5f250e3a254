// Property: a history that a peer tells is read again as it is written, and comparing two of them
// gives the same answer in both directions.
#include <cstdint>

#include "base/check.h"
#include "base/take_until.h"
#include "protocols/quorum/history.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace banyan::quorum;
  banyan::Bytes rest(reinterpret_cast<const char*>(data), size);
  const auto one = History::parse(banyan::take_until(rest, '\n'));
  const auto other = History::parse(rest);
  if (!one || !other) return 0;
  CHECK(History::parse(one->text()) == one);
  CHECK((compare(*one, *other) == Relation::contains) ==
        (compare(*other, *one) == Relation::contained));
  return 0;
}
