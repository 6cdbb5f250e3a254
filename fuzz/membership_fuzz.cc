// Property: what is read from a file of members is the same when it is written and read again.
#include <cstdint>

#include "base/check.h"
#include "protocols/replication/membership.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using banyan::replication::Membership;
  const Membership read = Membership::parse({reinterpret_cast<const char*>(data), size}, {});
  const Membership again = Membership::parse(read.text(), {});
  CHECK(again.replid() == read.replid() && again.members() == read.members());
  CHECK(read.members().size() <= Membership::kMembersMax);
  return 0;
}
