#include "protocols/active/bloom_additions.h"

#include "data/values/opaque_body.h"

namespace banyan::active {

static const sketches::BloomFilter* find_bloom(const Write& write, Data& data) {
  const store::Entry* const entry = data.find(write.database, write.words[1]);
  return entry != nullptr && entry->type() == values::Type::bloom_filter
             ? &values::BloomBody::of(entry->body())
             : nullptr;
}

void BloomAdditions::take(const Write& write) {
  for (const Bytes item : std::span(write.words).subspan(2)) ++counts_[item];
}

bool BloomAdditions::run(const Write& write, Block& out) const {
  const sketches::BloomFilter* filter = find_bloom(write, out.data());
  std::uint64_t expected = filter != nullptr ? filter->items() : 0;
  // An item that two sites have added is counted once, whichever write comes first.
  for (const Bytes item : std::span(write.words).subspan(2))
    if (filter == nullptr || counts_.at(item) == 1 || !filter->contains(item)) ++expected;
  if (!out.run(write.database, write.words)) return false;
  filter = find_bloom(write, out.data());
  return filter != nullptr && filter->items() == expected &&
         (filter->layers().size() == 1 || filter->layers().back().figures.items > counts_.size());
}

}  // namespace banyan::active
