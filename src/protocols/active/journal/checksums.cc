#include "protocols/active/journal/checksums.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/crc.h"

namespace banyan::active {

Checksums::Sum Checksums::sum_of(std::size_t block) const {
  return static_cast<Sum>(crc64(UINT64_MAX, all_.substr(block * kBlockBytes, kBlockBytes)));
}

void Checksums::compute(Bytes all) {
  if (is_enabled_) return;
  all_ = all;
  sums_.resize((all.size() + kBlockBytes - 1) / kBlockBytes);
  is_checked_.resize(sums_.size());
  for (std::size_t block = 0; block < sums_.size(); ++block) sums_[block] = sum_of(block);
}

void Checksums::check_blocks(Bytes part) const {
  const std::uintptr_t begin =
      reinterpret_cast<std::uintptr_t>(part.data()) - reinterpret_cast<std::uintptr_t>(all_.data());
  if (part.empty() || begin >= all_.size()) return;
  if (std::exchange(round_, shared_->round) != shared_->round)
    is_checked_.assign(sums_.size(), false);
  const std::size_t end = std::min(begin + part.size(), all_.size());
  for (std::size_t block = begin / kBlockBytes; block * kBlockBytes < end; ++block) {
    if (is_checked_[block]) continue;
    const bool is_journal_intact = sum_of(block) == sums_[block];
    if (!is_journal_intact && shared_->on_damage) shared_->on_damage();
    CHECK(is_journal_intact);
    is_checked_[block] = true;
  }
}

}  // namespace banyan::active
