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

Shortfall shortfall(const Offer& offer, Bytes replid, std::int64_t last_write) {
  const Lineage theirs = Lineage::of(offer.replid), ours = Lineage::of(replid);
  if (!theirs.is_marked && !ours.is_marked) return Shortfall::none;
  if (offer.replid == replid) return offer.end < last_write ? Shortfall::writes : Shortfall::none;
  if (offer.previous_replid == replid && offer.previous_end >= last_write) return Shortfall::none;
  if (theirs.group != ours.group) return Shortfall::other_group;
  if (theirs.term != ours.term)
    return theirs.term > ours.term ? Shortfall::none : Shortfall::writes;
  // Whichever history the previous one was, ours cannot have gone on beyond its end.
  const std::int64_t shared = offer.previous_replid.empty() ? offer.end : offer.previous_end;
  return shared < last_write ? Shortfall::writes : Shortfall::none;
}

}  // namespace banyan::quorum
