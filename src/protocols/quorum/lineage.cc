// The lineage has no file of its own, because that file could disagree with the data after a
// restore. It is not a new field of snapshots either, because Redis would drop such a field.
#include "protocols/quorum/lineage.h"

#include <fmt/core.h>

#include <algorithm>
#include <charconv>

#include "base/check.h"

namespace banyan::quorum {
namespace {

constexpr Bytes kLineageMark = "e90c0002";
constexpr std::size_t kIdDigits = 40, kGroupDigits = 12, kTermDigits = 6;
constexpr std::size_t kTermAt = kIdDigits - kTermDigits, kGroupAt = kTermAt - kGroupDigits;
constexpr std::size_t kMarkAt = kGroupAt - kLineageMark.size();
constexpr std::uint32_t kTermMax = (1U << (4 * kTermDigits)) - 1;
// Versions that predate group ids have random digits in place of the second mark.
constexpr Bytes kEpochMark = "e90c0001", kVotersMark = "90c001";
constexpr std::size_t kEpochDigits = 12, kVotersMarkAt = 20, kVotersDigits = 8;

}  // namespace

Lineage Lineage::of(Bytes replid) {
  if (replid.size() != kIdDigits) return {};
  if (replid.substr(kMarkAt).starts_with(kLineageMark)) {
    std::uint32_t term = 0;
    const char* const end = replid.data() + kIdDigits;
    if (std::from_chars(replid.data() + kTermAt, end, term, 16).ptr == end)
      return {std::string(replid.substr(kGroupAt, kGroupDigits)), term, true};
  }
  return {std::string(replid.substr(kIdDigits - kGroupDigits)), 0, false};
}

Lineage Lineage::promoted() const { return {group, std::min(term + 1, kTermMax), true}; }

std::string Lineage::mark(std::string random) const {
  CHECK(random.size() == kIdDigits && group.size() == kGroupDigits && term <= kTermMax);
  random.resize(kMarkAt);
  return fmt::format("{}{}{}{:06x}", random, kLineageMark, group, term);
}

std::uint64_t epoch_of(Bytes replid) {
  if (replid.size() != kIdDigits || !replid.starts_with(kEpochMark)) return 0;
  const char* const digits = replid.data() + kEpochMark.size();
  std::uint64_t epoch = 0;
  const auto [end, error] = std::from_chars(digits, digits + kEpochDigits, epoch, 16);
  return error == std::errc() && end == digits + kEpochDigits ? epoch : 0;
}

std::string with_epoch(std::string random, std::uint64_t epoch) {
  CHECK(random.size() == kIdDigits && epoch < std::uint64_t{1} << (4 * kEpochDigits));
  const std::string start = fmt::format("{}{:0{}x}", kEpochMark, epoch, kEpochDigits);
  return random.replace(0, start.size(), start);
}

std::string with_voters(std::string replid, Bytes group) {
  CHECK(replid.size() == kIdDigits && group.size() == kVotersDigits);
  return replid.replace(kVotersMarkAt, kVotersMark.size() + kVotersDigits,
                        std::string(kVotersMark).append(group));
}

bool is_of_other_voters(Bytes replid, Bytes group) {
  return epoch_of(replid) > 0 && replid.substr(kVotersMarkAt).starts_with(kVotersMark) &&
         replid.substr(kVotersMarkAt + kVotersMark.size(), kVotersDigits) != group;
}

}  // namespace banyan::quorum
