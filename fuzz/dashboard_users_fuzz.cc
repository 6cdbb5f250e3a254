// Property: a users file is refused or has a user, and a scrypt hash that is accepted is written
// back as the same hash.
#include <cstdint>

#include "base/check.h"
#include "programs/dashboard/accounts.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace banyan::dashboard;
  const banyan::Bytes text(reinterpret_cast<const char*>(data), size);
  if (const auto accounts = Accounts::read(text)) CHECK(!accounts->empty());
  if (const auto hash = read_scrypt_hash(text)) {
    const auto again = read_scrypt_hash(write_scrypt_hash(*hash));
    CHECK(again && *again == *hash);
  }
  return 0;
}
