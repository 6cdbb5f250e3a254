#include "programs/backup/store/age.h"

#include <fmt/core.h>
#include <openssl/crypto.h>
#include <openssl/rand.h>

#include <array>

#include "base/base64.h"
#include "base/take_until.h"
#include "programs/backup/store/digests.h"

namespace banyan::backup {
namespace {

constexpr Bytes kAgeVersion = "age-encryption.org/v1", kAgeStanza = "-> X25519 ";
constexpr Bytes kAgeHeaderEnd = "\n---";
constexpr std::size_t kAgeChunkBytes = 65536, kAgeTagBytes = 16, kAgeNonceBytes = 16;
constexpr std::size_t kAgeFileKeyBytes = 16, kEncodedDigestBytes = 43;

using KeyPair = std::unique_ptr<EVP_PKEY, decltype(&EVP_PKEY_free)>;

std::string random_bytes(std::size_t count) {
  std::string bytes(count, '\0');
  CHECK(RAND_bytes(room_in(bytes), static_cast<int>(count)) == 1);
  return bytes;
}

// HKDF-SHA256 (RFC 5869) with one block of output.
std::string derive(Bytes secret, Bytes salt, Bytes purpose) {
  return hmac_sha256(hmac_sha256(salt, secret), fmt::format("{}\x01", purpose));
}

// Returns no bytes unless `text` encodes exactly 32.
std::string decode_digest(Bytes text) {
  return text.size() == kEncodedDigestBytes ? from_unpadded_base64(text) : "";
}

KeyPair pair_of(Bytes secret) {
  KeyPair pair(
      EVP_PKEY_new_raw_private_key(EVP_PKEY_X25519, nullptr, unsigned_bytes(secret), secret.size()),
      &EVP_PKEY_free);
  CHECK(pair != nullptr);
  return pair;
}

std::string public_key(Bytes secret) {
  std::string key(kDigestBytes, '\0');
  std::size_t size = key.size();
  CHECK(EVP_PKEY_get_raw_public_key(pair_of(secret).get(), room_in(key), &size) == 1);
  return key;
}

// Returns the key that wraps the key of a file, or nothing if `peer` is no usable public key.
std::string wrapping_key(Bytes secret, Bytes peer, Bytes salt) {
  const KeyPair own = pair_of(secret);
  const KeyPair other(
      EVP_PKEY_new_raw_public_key(EVP_PKEY_X25519, nullptr, unsigned_bytes(peer), peer.size()),
      &EVP_PKEY_free);
  const std::unique_ptr<EVP_PKEY_CTX, decltype(&EVP_PKEY_CTX_free)> exchange(
      EVP_PKEY_CTX_new(own.get(), nullptr), &EVP_PKEY_CTX_free);
  std::string shared(kDigestBytes, '\0');
  std::size_t size = shared.size();
  if (other == nullptr || EVP_PKEY_derive_init(exchange.get()) != 1 ||
      EVP_PKEY_derive_set_peer(exchange.get(), other.get()) != 1 ||
      EVP_PKEY_derive(exchange.get(), room_in(shared), &size) != 1)
    return "";
  return derive(shared, salt, fmt::format("{}/X25519", kAgeVersion));
}

enum class Direction : std::uint8_t { open, seal };

// ChaCha20-Poly1305 for one chunk. Returns false if `in` is to be opened and is not authentic.
bool transform(Direction direction, Bytes key, std::uint64_t number, bool is_last, Bytes in,
               std::string& out) {
  const bool seals = direction == Direction::seal;
  if (!seals && in.size() < kAgeTagBytes) return false;
  const std::size_t size = seals ? in.size() : in.size() - kAgeTagBytes;
  std::array<unsigned char, 12> nonce{};
  store_to(&nonce[3], std::byteswap(number));
  nonce[11] = is_last ? 1 : 0;
  std::string tag = seals ? std::string(kAgeTagBytes, '\0') : std::string(in.substr(size));
  const std::unique_ptr<EVP_CIPHER_CTX, decltype(&EVP_CIPHER_CTX_free)> owner(EVP_CIPHER_CTX_new(),
                                                                              &EVP_CIPHER_CTX_free);
  EVP_CIPHER_CTX* const cipher = owner.get();
  out.resize(size);
  int count = 0;
  CHECK(EVP_CipherInit_ex(cipher, EVP_chacha20_poly1305(), nullptr, unsigned_bytes(key),
                          nonce.data(), seals ? 1 : 0) == 1);
  CHECK(EVP_CipherUpdate(cipher, room_in(out), &count, unsigned_bytes(in),
                         static_cast<int>(size)) == 1);
  if (!seals)
    CHECK(EVP_CIPHER_CTX_ctrl(cipher, EVP_CTRL_AEAD_SET_TAG, kAgeTagBytes, tag.data()) == 1);
  const bool is_good = EVP_CipherFinal_ex(cipher, room_in(out), &count) == 1;
  if (!seals) return is_good;
  CHECK(is_good &&
        EVP_CIPHER_CTX_ctrl(cipher, EVP_CTRL_AEAD_GET_TAG, kAgeTagBytes, tag.data()) == 1);
  out += tag;
  return true;
}

// Returns the 32 bytes in a text of Bech32 (BIP 173), or nothing.
std::string decode_key(Bytes line, Bytes prefix) {
  constexpr Bytes kDigits = "qpzry9x8gf2tvdw0s3jn54khce6mua7l";
  constexpr std::array<std::uint32_t, 5> kGenerator{0x3b6a57b2, 0x26508e6d, 0x1ea119fa, 0x3d4233dd,
                                                    0x2a1462b3};
  constexpr std::size_t kDigitCount = 58;
  const std::string text = lower(line);
  if (!text.starts_with(fmt::format("{}1", prefix)) ||
      text.size() != prefix.size() + 1 + kDigitCount)
    return "";
  std::uint32_t checksum = 1, bits = 0, bit_count = 0;
  const auto add = [&](std::uint32_t digit) {
    const std::uint32_t top = checksum >> 25;
    checksum = ((checksum & 0x1ffffff) << 5) ^ digit;
    for (std::size_t i = 0; i < kGenerator.size(); ++i)
      if ((top >> i & 1) != 0) checksum ^= kGenerator.at(i);
  };
  for (const char c : prefix) add(static_cast<std::uint32_t>(c) >> 5);
  add(0);
  for (const char c : prefix) add(static_cast<std::uint32_t>(c) & 31);
  std::string bytes;
  for (const char c : Bytes(text).substr(prefix.size() + 1)) {
    if (!kDigits.contains(c)) return "";
    const auto digit = static_cast<std::uint32_t>(kDigits.find(c));
    add(digit);
    bits = bits << 5 | digit;
    bit_count += 5;
    if (bit_count < 8) continue;
    bit_count -= 8;
    bytes += static_cast<char>(bits >> bit_count);
  }
  return checksum == 1 ? bytes.substr(0, kDigestBytes) : "";
}

Result<std::string> unwrap_file_key(Bytes header, const Identities& identities) {
  if (take_until(header, '\n') != kAgeVersion)
    return fail(Errc::corrupt, "it is not in the age format");
  while (!header.empty()) {
    const Bytes line = take_until(header, '\n');
    if (!line.starts_with(kAgeStanza)) continue;
    const std::string share = decode_digest(line.substr(kAgeStanza.size()));
    const std::string wrapped = decode_digest(take_until(header, '\n'));
    for (const std::string& identity : identities) {
      const std::string key =
          share.empty() ? "" : wrapping_key(identity, share, share + public_key(identity));
      std::string file_key;
      if (!key.empty() && transform(Direction::open, key, 0, false, wrapped, file_key))
        return file_key;
    }
  }
  return fail(Errc::no_auth, "no key in the key file can decrypt it, or its header is damaged");
}

std::string header_mac(Bytes file_key, Bytes header) {
  return to_unpadded_base64(hmac_sha256(derive(file_key, "", "header"), header));
}

}  // namespace

Keyring Keyring::of_identity(std::string identity) {
  std::string recipient = public_key(identity);
  return {{std::move(identity)}, {std::move(recipient)}};
}

Result<Keyring> parse_keyring(Bytes text) {
  constexpr std::size_t kRecipientsMax = 100;  // a header must fit into one chunk
  Keyring keys;
  for (int number = 1; !text.empty(); ++number) {
    const Bytes line = trim(take_until(text, '\n'));
    if (line.empty() || line.starts_with('#')) continue;
    if (std::string identity = decode_key(line, "age-secret-key-"); !identity.empty()) {
      if (keys.empty()) keys.recipients.push_back(public_key(identity));
      keys.identities.push_back(std::move(identity));
      continue;
    }
    const std::string& recipient = keys.recipients.emplace_back(decode_key(line, "age"));
    if (recipient.empty() || wrapping_key(random_bytes(kDigestBytes), recipient, "").empty())
      return fail(
          fmt::format("line {} is not a secret or public key as age-keygen writes it", number));
  }
  if (keys.empty()) return fail("it contains no key; create one with age-keygen");
  if (keys.recipients.size() > kRecipientsMax)
    return fail(fmt::format("it contains more than {} public keys", kRecipientsMax));
  return keys;
}

AgeEncryptor::AgeEncryptor(const std::vector<std::string>& recipients, OnBytes out)
    : out_(std::move(out)), header_(kAgeVersion) {
  CHECK(!recipients.empty());
  const std::string file_key = random_bytes(kAgeFileKeyBytes), nonce = random_bytes(kAgeNonceBytes);
  for (const std::string& recipient : recipients) {
    const std::string secret = random_bytes(kDigestBytes), share = public_key(secret);
    const std::string wrapping = wrapping_key(secret, recipient, share + recipient);
    CHECK(!wrapping.empty() && transform(Direction::seal, wrapping, 0, false, file_key, sealed_));
    header_ += fmt::format("\n{}{}\n{}", kAgeStanza, to_unpadded_base64(share),
                           to_unpadded_base64(sealed_));
  }
  header_ += kAgeHeaderEnd;
  header_ += fmt::format(" {}\n{}", header_mac(file_key, header_), nonce);
  key_ = derive(file_key, nonce, "payload");
}

// A full chunk waits for more bytes, because the last chunk is sealed differently.
Result<> AgeEncryptor::add(Bytes bytes) {
  while (!bytes.empty()) {
    if (chunk_.size() == kAgeChunkBytes) TRY_DO(seal(false));
    const Bytes piece = bytes.substr(0, kAgeChunkBytes - chunk_.size());
    chunk_ += piece;
    bytes.remove_prefix(piece.size());
  }
  return {};
}

Result<> AgeEncryptor::seal(bool is_last) {
  if (chunks_ == 0) TRY_DO(out_(header_));
  CHECK(transform(Direction::seal, key_, chunks_++, is_last, chunk_, sealed_));
  chunk_.clear();
  return out_(sealed_);
}

// Takes the bytes of the header and of the nonce after it out of `bytes`.
Result<> AgeDecryptor::read_header(Bytes& bytes) {
  constexpr std::size_t kTailBytes =
      kAgeHeaderEnd.size() + kEncodedDigestBytes + 2 + kAgeNonceBytes;
  const std::size_t before = chunk_.size();
  chunk_ += bytes.substr(0, kAgeChunkBytes - before);
  const std::size_t end = chunk_.find(kAgeHeaderEnd);
  if (end == Bytes::npos || chunk_.size() < end + kTailBytes) {
    if (chunk_.size() == kAgeChunkBytes) return fail(Errc::corrupt, "it is not in the age format");
    bytes = {};
    return {};
  }
  bytes.remove_prefix(end + kTailBytes - before);
  const Bytes all = Bytes(chunk_).substr(0, end + kTailBytes);
  const Bytes header = all.substr(0, end + kAgeHeaderEnd.size());
  TRY(const std::string file_key, unwrap_file_key(header, identities_));
  const std::string mac = fmt::format(" {}\n", header_mac(file_key, header));
  if (CRYPTO_memcmp(mac.data(), all.substr(header.size()).data(), mac.size()) != 0)
    return fail(Errc::corrupt, "its header fails authentication");
  key_ = derive(file_key, all.substr(all.size() - kAgeNonceBytes), "payload");
  chunk_.clear();
  return {};
}

Result<> AgeDecryptor::add(Bytes bytes) {
  if (key_.empty()) TRY_DO(read_header(bytes));
  while (!bytes.empty()) {
    if (chunk_.size() == kAgeChunkBytes + kAgeTagBytes) TRY_DO(open(false));
    const Bytes piece = bytes.substr(0, kAgeChunkBytes + kAgeTagBytes - chunk_.size());
    chunk_ += piece;
    bytes.remove_prefix(piece.size());
  }
  return {};
}

Result<> AgeDecryptor::finish() {
  if (key_.empty()) return fail(Errc::corrupt, "it ends inside its header");
  return open(true);
}

Result<> AgeDecryptor::open(bool is_last) {
  if (!transform(Direction::open, key_, chunks_++, is_last, chunk_, opened_))
    return fail(Errc::corrupt, "its content fails authentication");
  chunk_.clear();
  return out_(opened_);
}

}  // namespace banyan::backup
