#include "topology/md5.h"

#include <openssl/evp.h>

#include "base/check.h"

namespace banyan::topology {

std::array<std::uint32_t, 4> md5(Bytes text) {
  // Looking the algorithm up takes longer than a digest. "-fips" allows it on a machine that
  // forbids MD5 for security.
  static const EVP_MD* const algorithm = EVP_MD_fetch(nullptr, "MD5", "-fips");
  std::array<std::uint32_t, 4> words{};
  CHECK(EVP_Digest(text.data(), text.size(), reinterpret_cast<unsigned char*>(words.data()),
                   nullptr, algorithm, nullptr) == 1);
  return words;
}

}  // namespace banyan::topology
