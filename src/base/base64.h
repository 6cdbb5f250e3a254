// Base64 (RFC 4648), from OpenSSL. A folder that uses it must link libcrypto.
//
// Threads   Any; pure functions.
// Failure   A text that is not Base64 is decoded to no bytes.
#pragma once

#include <openssl/evp.h>

#include <algorithm>
#include <string>

#include "base/bytes.h"

namespace banyan {

inline std::string to_base64(Bytes bytes) {
  std::string text((bytes.size() + 2) / 3 * 4 + 1, '\0');
  const int size = EVP_EncodeBlock(reinterpret_cast<unsigned char*>(text.data()),
                                   reinterpret_cast<const unsigned char*>(bytes.data()),
                                   static_cast<int>(bytes.size()));
  text.resize(static_cast<std::size_t>(size));
  return text;
}

inline std::string from_base64(Bytes text) {
  if (text.empty()) return {};
  std::string bytes(text.size() / 4 * 3 + 3, '\0');
  const int size = EVP_DecodeBlock(reinterpret_cast<unsigned char*>(bytes.data()),
                                   reinterpret_cast<const unsigned char*>(text.data()),
                                   static_cast<int>(text.size()));
  const auto padding = std::ranges::count(text, '=');
  bytes.resize(static_cast<std::size_t>(std::max(size - padding, std::ptrdiff_t{0})));
  return bytes;
}

inline std::string to_unpadded_base64(Bytes bytes) {
  const std::string text = to_base64(bytes);
  return text.substr(0, text.find('='));
}

// Accepts only what to_unpadded_base64() writes, so that no two texts give the same bytes.
inline std::string from_unpadded_base64(Bytes text) {
  const std::string bytes = from_base64(std::string(text).append((4 - text.size() % 4) % 4, '='));
  return to_unpadded_base64(bytes) == text ? bytes : std::string();
}

}  // namespace banyan
