// Encryption in the file format of the program age, version 1, with X25519 keys. The primitives
// are those of OpenSSL.
//
// This format lets a standard tool read a backup, and unlike that of `openssl enc`, it is
// authenticated. Debian has no C library for it.
//
// Vocabulary   An *identity* is a secret key, and a *recipient* is a public key.
// Invariants   A decryptor passes on only bytes that it has authenticated, and finish() succeeds
//              only if it has had the whole file.
// Threads      None.
// Failure      Errc::corrupt for a file that is not as it was written, and Errc::no_auth if none of
//              the identities opens it.
#pragma once

#include <memory>

#include "programs/backup/store/destination.h"

namespace banyan::backup {

using Identities = std::vector<std::string>;

struct Keyring {
  Identities identities{};                // all are tried for decryption
  std::vector<std::string> recipients{};  // each can decrypt what is written
  bool allows_unencrypted = false;        // such objects are read although there are keys

  static Keyring of_identity(std::string identity);
  bool empty() const { return recipients.empty(); }  // so nothing is encrypted
};

// The recipients are the key on the first line, and all public keys.
Result<Keyring> parse_keyring(Bytes text);

class AgeEncryptor {
 public:
  AgeEncryptor(const std::vector<std::string>& recipients, OnBytes out);

  Result<> add(Bytes bytes);
  Result<> finish() { return seal(true); }

 private:
  Result<> seal(bool is_last);

  const OnBytes out_;
  std::string header_, key_, chunk_, sealed_;
  std::uint64_t chunks_ = 0;
};

class AgeDecryptor {
 public:
  AgeDecryptor(const Identities& identities, OnBytes out)
      : identities_(identities), out_(std::move(out)) {}

  Result<> add(Bytes bytes);
  Result<> finish();

 private:
  Result<> read_header(Bytes& bytes);
  Result<> open(bool is_last);

  const Identities& identities_;
  const OnBytes out_;
  std::string key_, chunk_, opened_;  // `chunk_` holds the header until the key is known
  std::uint64_t chunks_ = 0;
};

}  // namespace banyan::backup
