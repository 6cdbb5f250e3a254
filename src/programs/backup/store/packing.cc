#include "programs/backup/store/packing.h"

#include <zstd.h>

#include "base/check.h"

namespace banyan::backup {

Result<> check_readable(const std::string& name, const Keyring& keys) {
  if (is_encrypted(name) && keys.identities.empty())
    return fail(Errc::no_auth, name + " is encrypted, so --key-file is needed, with a secret key");
  if (is_encrypted(name) || keys.empty() || keys.allows_unencrypted) return {};
  return fail(Errc::no_auth, name +
                                 " is not encrypted, so the key cannot authenticate it; "
                                 "--allow-unencrypted accepts such objects");
}

Packer::Packer(const Keyring& keys, OnBytes out)
    : out_(std::move(out)), zstd_(ZSTD_createCCtx()), room_(ZSTD_CStreamOutSize(), '\0') {
  constexpr int kLevel = 1;
  CHECK(zstd_ != nullptr);
  ZSTD_CCtx_setParameter(zstd_, ZSTD_c_compressionLevel, kLevel);
  ZSTD_CCtx_setParameter(zstd_, ZSTD_c_checksumFlag, 1);
  if (!keys.empty()) encryptor_.emplace(keys.recipients, out_);
}

Packer::~Packer() { ZSTD_freeCCtx(zstd_); }

Result<> Packer::compress(Bytes bytes, bool is_last) {
  ZSTD_inBuffer in{bytes.data(), bytes.size(), 0};
  for (bool has_more = true; has_more;) {
    ZSTD_outBuffer out{room_.data(), room_.size(), 0};
    const std::size_t left =
        ZSTD_compressStream2(zstd_, &out, &in, is_last ? ZSTD_e_end : ZSTD_e_continue);
    CHECK(ZSTD_isError(left) == 0);
    const Bytes made(room_.data(), out.pos);
    if (!made.empty()) TRY_DO(encryptor_ ? encryptor_->add(made) : out_(made));
    has_more = in.pos < in.size || (is_last && left != 0);
  }
  return {};
}

Result<> Packer::finish() {
  TRY_DO(compress("", true));
  return encryptor_ ? encryptor_->finish() : Result<>();
}

Unpacker::Unpacker(std::string name, const Keyring& keys, OnBytes out)
    : name_(std::move(name)),
      out_(std::move(out)),
      readable_(check_readable(name_, keys)),
      zstd_(ZSTD_createDCtx()),
      room_(ZSTD_DStreamOutSize(), '\0') {
  CHECK(zstd_ != nullptr);
  if (is_encrypted(name_))
    decryptor_.emplace(keys.identities, [this](Bytes got) { return decompress(got); });
}

Unpacker::~Unpacker() { ZSTD_freeDCtx(zstd_); }

Result<> Unpacker::named(Result<> result) const {
  if (result || has_callback_failed_) return result;
  return in_object(name_, result.error());
}

Result<> Unpacker::decompress(Bytes bytes) {
  ZSTD_inBuffer in{bytes.data(), bytes.size(), 0};
  for (bool has_more = !bytes.empty(); has_more;) {
    if (is_complete_) return fail(Errc::corrupt, "it has extra bytes after its end");
    ZSTD_outBuffer out{room_.data(), room_.size(), 0};
    const std::size_t left = ZSTD_decompressStream(zstd_, &out, &in);
    if (ZSTD_isError(left) != 0) return fail(Errc::corrupt, ZSTD_getErrorName(left));
    is_complete_ = left == 0;
    Result<> taken = out_(Bytes(room_.data(), out.pos));
    has_callback_failed_ = !taken;
    if (!taken) return taken;
    has_more = in.pos < in.size || (out.pos == out.size && !is_complete_);
  }
  return {};
}

Result<> Unpacker::add(Bytes bytes) {
  TRY_DO(readable_);
  return named(decryptor_ ? decryptor_->add(bytes) : decompress(bytes));
}

Result<> Unpacker::finish() {
  if (decryptor_) TRY_DO(named(decryptor_->finish()));
  if (!is_complete_) return damaged(name_, "it is truncated");
  return {};
}

std::string pack(const Keyring& keys, Bytes bytes) {
  std::string packed;
  Packer packer(keys, [&](Bytes more) {
    packed += more;
    return Result<>();
  });
  CHECK(packer.add(bytes) && packer.finish());
  return packed;
}

Result<std::string> unpack(const std::string& name, const Keyring& keys, Bytes packed) {
  std::string bytes;
  Unpacker unpacker(name, keys, [&](Bytes more) {
    bytes += more;
    return Result<>();
  });
  TRY_DO(unpacker.add(packed));
  TRY_DO(unpacker.finish());
  return bytes;
}

}  // namespace banyan::backup
