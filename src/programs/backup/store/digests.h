// Digests from OpenSSL. The results are raw bytes unless a name says otherwise.
//
// Threads   Any; pure functions.
#pragma once

#include <openssl/evp.h>
#include <openssl/hmac.h>

#include <string>

#include "base/base64.h"
#include "base/bytes.h"
#include "base/check.h"

namespace banyan::backup {

inline constexpr std::size_t kDigestBytes = 32;

inline const unsigned char* unsigned_bytes(Bytes bytes) {
  return reinterpret_cast<const unsigned char*>(bytes.empty() ? "" : bytes.data());
}
inline unsigned char* room_in(std::string& text) {
  return reinterpret_cast<unsigned char*>(text.data());
}

inline std::string sha256(Bytes data) {
  std::string digest(kDigestBytes, '\0');
  CHECK(EVP_Digest(data.data(), data.size(), room_in(digest), nullptr, EVP_sha256(), nullptr) == 1);
  return digest;
}

// Returns an empty string if the system forbids MD5, as it does in FIPS mode.
inline std::string md5_in_base64(Bytes data) {
  constexpr int kMd5Bytes = 16;
  std::string digest(kMd5Bytes, '\0');
  if (EVP_Digest(data.data(), data.size(), room_in(digest), nullptr, EVP_md5(), nullptr) != 1)
    return "";
  return to_base64(digest);
}

inline std::string hmac_sha256(Bytes key, Bytes data) {
  std::string digest(kDigestBytes, '\0');
  CHECK(HMAC(EVP_sha256(), unsigned_bytes(key), static_cast<int>(key.size()), unsigned_bytes(data),
             data.size(), room_in(digest), nullptr) != nullptr);
  return digest;
}

}  // namespace banyan::backup
