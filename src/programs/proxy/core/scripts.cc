#include "programs/proxy/core/scripts.h"

#include <fmt/core.h>
#include <openssl/sha.h>

#include <algorithm>
#include <array>
#include <functional>

namespace banyan::proxy {

std::string digest_of(Bytes script) {
  std::array<unsigned char, SHA_DIGEST_LENGTH> hash;
  SHA1(reinterpret_cast<const unsigned char*>(script.data()), script.size(), hash.data());
  std::string digits;
  for (const unsigned char byte : hash) digits += fmt::format("{:02x}", byte);
  return digits;
}

bool Scripts::remember(Bytes text) {
  if (text.size() > kBytesMax / 4 || !hashes_.insert(std::hash<Bytes>()(text)).second) return false;
  std::string digest = digest_of(text);
  auto script = std::make_shared<client::Script>(client::Script{count_ever_, std::string(text)});
  if (!texts_.emplace(digest, std::move(script)).second) return false;
  digests_.push_back(std::move(digest));
  ++count_ever_;
  bytes_ += text.size();
  while (bytes_ > kBytesMax) {
    const auto oldest = texts_.find(digests_.front());
    bytes_ -= oldest->second->text.size();
    hashes_.erase(std::hash<Bytes>()(oldest->second->text));
    texts_.erase(oldest);
    digests_.pop_front();
  }
  return true;
}

void Scripts::forget() {
  const std::uint64_t count = count_ever_;
  *this = {};
  count_ever_ = count;
}

std::vector<Bytes> Scripts::since(std::uint64_t count) const {
  const std::size_t newer = std::min<std::size_t>(count_ever_ - count, digests_.size());
  std::vector<Bytes> texts;
  for (std::size_t i = digests_.size() - newer; i < digests_.size(); ++i)
    texts.emplace_back(texts_.at(digests_[i])->text);
  return texts;
}

SharedScript Scripts::find(Bytes digest) const {
  const auto found = texts_.find(lower(digest));
  return found == texts_.end() ? nullptr : found->second;
}

}  // namespace banyan::proxy
