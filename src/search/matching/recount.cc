#include "search/matching/recount.h"

namespace banyan::search {

template <class Visit>
void Recount::for_each_text(DocId doc, std::int64_t& work, const Visit& visit) {
  captured_.clear();
  index_.extractor().capture(*indexes_.entry_of(index_.documents().at(doc).key()), captured_);
  reading_.read(index_.extractor(), captured_, 0);
  work -= Index::work_of(captured_.size());
  for (const Field& field : index_.definition().fields) {
    const std::size_t number = index_.definition().number_of(field);
    if (field.type == FieldType::text &&
        reading_.values()[number].state == Captured::State::present)
      visit(number, field.weight, reading_.analyse(number));
  }
}

std::uint32_t Recount::top_frequency(DocId doc, std::int64_t& work) {
  const std::atomic_ref known(index_.documents().at(doc).top_frequency);
  if (const std::uint16_t frequency = known.load(std::memory_order_relaxed)) return frequency;
  std::map<std::uint64_t, double> by_hash;
  double top = 1;
  for_each_text(doc, work, [&](std::size_t, double weight, const Terms::Range& range) {
    for (const Terms::Term& term : reading_.terms().words(range))
      top = std::max(top, by_hash[term.probe.hash()] +=
                          weight * count_positions(reading_.terms().positions(term)));
  });
  const auto frequency = static_cast<std::uint16_t>(std::min(std::ceil(top), 65535.0));
  known.store(frequency, std::memory_order_relaxed);
  return frequency;
}

const std::vector<std::uint32_t>& Recount::field_starts(DocId doc, std::int64_t& work) {
  starts_.assign(index_.definition().fields.size(), 0);
  std::uint32_t words = 0;
  for_each_text(doc, work, [&](std::size_t field, double, const Terms::Range& range) {
    starts_[field] = words;
    words += range.word_count;
  });
  return starts_;
}

}  // namespace banyan::search
