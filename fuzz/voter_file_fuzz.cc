// Property: what is read from a file of a voter is the same when it is written and read again.
#include <cstdint>

#include "base/check.h"
#include "protocols/quorum_mode/voter_file.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace banyan::quorum_mode;
  const banyan::Bytes text(reinterpret_cast<const char*>(data), size);
  CHECK(parse_mark(to_mark(parse_mark(text))) == parse_mark(text));
  if (const auto seat = parse_seat(text)) {
    const auto same = parse_seat(to_text(*seat));
    CHECK(same && *same == *seat);
  }
  const auto file = parse_voter_file(text);
  if (!file) return 0;
  const auto again = parse_voter_file(to_text(*file));
  CHECK(again && *again == *file);
  return 0;
}
