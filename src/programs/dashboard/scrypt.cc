#include "programs/dashboard/scrypt.h"

#include <fmt/format.h>
#include <openssl/err.h>
#include <openssl/evp.h>

#include <algorithm>

#include "base/base64.h"
#include "base/number.h"

namespace banyan::dashboard {
namespace {

constexpr std::uint64_t kScryptBlockBytes = 128, kScryptMemoryMax = std::uint64_t{256} << 20U;

Bytes take_phc_field(Bytes& text, char separator) {
  const Bytes field = text.substr(0, text.find(separator));
  text.remove_prefix(std::min(field.size() + 1, text.size()));
  return field;
}

// Returns 0, which no parameter may be, if the next field is not `name` with a number.
std::uint64_t take_phc_number(Bytes& text, Bytes name, char separator) {
  const Bytes field = take_phc_field(text, separator);
  return field.starts_with(name) ? parse_unsigned(field.substr(name.size())).value_or(0) : 0;
}

bool is_affordable(const ScryptCost& cost) {
  if (cost.ln > 20 || cost.r > 32 || cost.p > 16) return false;
  if (cost.ln >= 16 * cost.r) return false;  // scrypt does not allow that
  const std::uint64_t memory = (kScryptBlockBytes * cost.r) << cost.ln;
  return memory <= kScryptMemoryMax && memory * cost.p <= 2 * kScryptMemoryMax;
}

}  // namespace

Result<std::string> derive_key(Bytes password, Bytes salt, const ScryptCost& cost) {
  std::string key(ScryptHash::kKeyBytes, '\0');
  if (EVP_PBE_scrypt(password.data(), password.size(),
                     reinterpret_cast<const unsigned char*>(salt.data()), salt.size(),
                     std::uint64_t{1} << cost.ln, cost.r, cost.p, 2 * kScryptMemoryMax,
                     reinterpret_cast<unsigned char*>(key.data()), key.size()) == 1)
    return key;
  ERR_clear_error();
  return fail("scrypt could not hash the password; memory may be short");
}

Result<ScryptHash> read_scrypt_hash(Bytes text) {
  const bool has_prefix = text.starts_with(ScryptHash::kPrefix);
  if (has_prefix) text.remove_prefix(ScryptHash::kPrefix.size());
  ScryptHash hash;
  hash.cost.ln = take_phc_number(text, "ln=", ',');
  hash.cost.r = take_phc_number(text, "r=", ',');
  hash.cost.p = take_phc_number(text, "p=", '$');
  hash.salt = from_unpadded_base64(take_phc_field(text, '$'));
  hash.key = from_unpadded_base64(text);
  if (!has_prefix || hash.cost.ln == 0 || hash.cost.r == 0 || hash.cost.p == 0 ||
      hash.salt.empty() || hash.key.size() != ScryptHash::kKeyBytes)
    return fail("the hash is damaged: expected $scrypt$ln=N,r=N,p=N$SALT$KEY, with a 32-byte key");
  if (!is_affordable(hash.cost))
    return fail("the hash would take too much memory or time: reduce ln, r or p");
  return hash;
}

std::string write_scrypt_hash(const ScryptHash& hash) {
  return fmt::format("{}ln={},r={},p={}${}${}", ScryptHash::kPrefix, hash.cost.ln, hash.cost.r,
                     hash.cost.p, to_unpadded_base64(hash.salt), to_unpadded_base64(hash.key));
}

}  // namespace banyan::dashboard
