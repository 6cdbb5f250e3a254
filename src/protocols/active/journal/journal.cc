// The sections of a Journal. journal_index.cc has its index.
#include "protocols/active/journal/journal.h"

#include <cstring>

#include "base/check.h"

namespace banyan::active {

std::size_t Journal::heap_bytes() const {
  std::size_t bytes = sections_.heap_bytes() + places_.heap_bytes() + bucket_bytes_ * 9 / 8;
  for (const auto& [writer, ends] : by_writer_) bytes += ends.heap_bytes();
  return bytes;
}

void Journal::append(const Section& section) {
  auto& ends = by_writer_[section.writer];
  const Position furthest = std::max(section.to, ends.empty() ? 0 : ends[ends.end() - 1].position);
  ends.push_back({furthest, end()}, section_room_);
  if (std::optional<Cover> cover = section.cover()) covers_[end()] = std::move(cover->writes);
  if (section.contains(kParkedMark)) parkings_.push_back(end());
  sections_.push_back(section, section_room_);
  if (!slots_.is_one_span_of_all()) slots_.add(section.had->slots());
}

void Journal::cut_last(const Write& write) {
  const auto size =
      static_cast<std::size_t>(write.raw.data() - sections_.header(end() - 1).commands);
  sections_.cut_back(size + write.raw.size(), write.position, section_room_);
}

void Journal::drop_last() {
  by_writer_.at(sections_.header(end() - 1).writer).pop_back();
  sections_.pop_back(section_room_);
  covers_.erase(end());
  if (!parkings_.empty() && parkings_.back() == end()) parkings_.pop_back();
  CHECK(indexed_ <= end());
}

void Journal::trim_front() {
  const auto ends = by_writer_.find(sections_.header(first()).writer);
  ends->second.pop_front();
  if (ends->second.empty()) by_writer_.erase(ends);
  while (!places_.empty() && number_of(places_.first()) == first()) places_.pop_front();
  covers_.erase(first());
  if (!parkings_.empty() && parkings_.front() == first()) parkings_.pop_front();
  sections_.pass(first());
  sections_.pop_front();
  while (!flushes_.empty() && !is_kept(flushes_.front().ref)) flushes_.pop_front();
  while (!functions_.empty() && !is_kept(functions_.front())) functions_.pop_front();
  if (places_.empty()) drop_index();
  if (!empty()) return;
  section_room_.close();
  slots_ = {};
}

void Journal::forget(const Slots& slots) {
  const Slots lost = slots_.only(slots);
  sections_.forget(lost);
  if (lost.empty()) return;
  slots_ = slots_.without(lost);
  for (auto& [number, writes] : covers_) writes = writes.without(lost);
  std::erase_if(covers_, [](const auto& cover) { return cover.second.empty(); });
  if (shards_.empty()) return;
  generations_.resize(kClusterSlots);
  for (const Slots::Span& span : lost.spans())
    for (Slot slot = span.first; slot <= span.last; ++slot) ++generations_[slot];
}

bool Journal::has_cover_of(const Progress& seen) const {
  return std::ranges::any_of(covers_, [&](const auto& cover) {
    const auto is_unseen = [&](const Progress::Span& span) {
      const SectionList::Header& header = sections_.header(cover.first);
      return span.first <= cover.second.spans().back().last &&
             span.last >= cover.second.spans()[0].first &&
             !span.seen.has(Dot{header.time, header.writer, header.from + 1});
    };
    if (std::ranges::none_of(seen.spans(), is_unseen)) return false;
    const Section section = at(cover.first);
    return !section.had->has(cover.second.only(section.lacking_in(seen)).common(seen));
  });
}

// ---- Windows.

Journal::Number Journal::first_beyond(Writer writer, Position position) const {
  const auto ends = by_writer_.find(writer);
  if (ends == by_writer_.end()) return end();
  const auto found =
      ends->second.partition_point([&](const End& each) { return each.position <= position; });
  return found != ends->second.end() ? ends->second[found].number : end();
}

// Adds, for each writer, the first section that the author of `section` lacks. The writer's later
// sections have seen more than that one, but only in its slots. If it does not cover all slots in
// question, the first section of the journal is added as well.
void Journal::add_lacked(const Section& section, const Progress& has,
                         std::vector<Number>& numbers) const {
  const auto add = [&](Number number) {
    if (std::ranges::count(numbers, number) == 0) numbers.push_back(number);
  };
  for (const auto& [first, last, had] : section.had->spans())
    for (auto ours = std::ranges::lower_bound(has.spans(), first, {}, &Progress::Span::last);
         ours != has.spans().end() && ours->first <= last; ++ours)
      for (const Dot& dot : ours->seen.dots()) {
        if (dot.writer == section.writer || had.has(dot)) continue;
        const Number number = first_beyond(dot.writer, had.of(dot.writer));
        if (number == end()) continue;
        add(number);
        if (std::ranges::count(numbers, sections_.first()) > 0) return;
        if (!sections_.has_all_slots(number) &&
            !Slots::of(std::max(first, ours->first), std::min(last, ours->last))
                 .without(*at(number).had)
                 .empty())
          add(sections_.first());
      }
}

// A concurrent write may make an unseen write void. Whether it does may depend on writes that it
// had not seen itself, so the search goes three levels deep. An example is XGROUP DESTROY, and the
// CREATE of the group that the unseen write has used.
Journal::Window Journal::window(const Progress& has) const {
  std::vector<Number> numbers{end() - 1};
  Window window{};
  for (std::size_t level = 0, done = 0; level < 3; ++level) {
    for (const std::size_t size = numbers.size(); done < size; ++done)
      add_lacked(at(numbers[done]), has, numbers);
    window.context = std::ranges::min(numbers);
    if (level == 0) window.unseen = window.context;
    if (window.context == first()) break;
  }
  return window;
}

Journal::Number Journal::last_with(const Seen& dots, Slot slot) const {
  Number last = first();
  for (const Dot& dot : dots.dots())
    if (const Number number = first_beyond(dot.writer, dot.position - 1);
        number < end() && sections_.header(number).from < dot.position &&
        (sections_.has_all_slots(number) || at(number).had->at(slot) != nullptr))
      last = std::max(last, number);
  return last;
}

}  // namespace banyan::active
