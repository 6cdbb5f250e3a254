#include "protocols/active/journal/section_list.h"

namespace banyan::active {

const SectionList::Run& SectionList::run_of(Number number) const {
  return *std::ranges::upper_bound(runs_, number, {}, &Run::end);
}

const SectionList::View& SectionList::remember(std::uint64_t number, View view) const {
  constexpr std::size_t kViewsMax = 1024;
  if (views_.size() == kViewsMax) views_.clear();
  const auto site = sites_->find(view.site);
  view.site = site != sites_->end() ? *site : *sites_->emplace(view.site).first;
  return views_[number] = std::move(view);
}

const SectionList::View& SectionList::view_of(const Header& header,
                                              const Checksums& checksums) const {
  if (const auto found = views_.find(header.view_number); found != views_.end())
    return found->second;
  Unpacker in(checksums.check({header.view, header.view_size}));
  View view{.site = in.text(), .had = std::make_shared<Progress>(Progress::unpack(in))};
  CHECK(in.is_good());
  return remember(header.view_number, std::move(view));
}

const Checksums& SectionList::begin_reading(Number number) const {
  Volume& volume = *run_of(number).volume;
  volume.note_read();
  return volume.checksums;
}

Section SectionList::at(Number number) const {
  const Header& found = header(number);
  const Checksums& checksums = begin_reading(number);
  View view = view_of(found, checksums);
  const auto loss = losses_.upper_bound(number);
  if (loss != losses_.end()) {
    const Loss& lost = loss->second;
    if (lost.before != view.had)
      lost.after = std::make_shared<Progress>(view.had->without(lost.slots));
    lost.before = std::exchange(view.had, lost.after);
  }
  return {.site = view.site,
          .writer = found.writer,
          .time = found.time,
          .from = found.from,
          .to = found.to,
          .had = std::move(view.had),
          .previous = found.previous,
          .floor = found.floor,
          .database = found.database,
          .bytes = found.bytes(),
          .has_lost_slots = loss != losses_.end(),
          .checksums = &checksums};
}

std::size_t SectionList::section_bytes_on_disk() const {
  std::size_t bytes = 0;
  for (const Run& run : runs_) bytes += run.volume->is_on_disk() ? run.bytes : 0;
  return bytes;
}

void SectionList::push_back(const Section& section, Appender& appender) {
  Header added = may_share_view_ ? header(end() - 1) : Header();
  headers_.push_back(added, appender);  // done first, because it may allocate
  bool shares = may_share_view_ && runs_.back().volume == appender.volume() &&
                appender.has_room(section.bytes.size());
  if (shares) {
    const View& view = view_of(added, appender.volume()->checksums);
    shares = view.site == section.site && (view.had == section.had || *view.had == *section.had);
  }
  const std::string packed = shares ? "" : pack_all(section.site, *section.had);
  char* const room = appender.allocate(packed.size() + section.bytes.size());
  char* const commands = std::ranges::copy(packed, room).out;
  std::ranges::copy(section.checked(), commands);
  if (!shares) {
    added.view = room;
    added.view_size = static_cast<std::uint32_t>(packed.size());
    added.view_number = ++views_made_;
    (void)remember(views_made_, {section.site, section.had});
  }
  const Dot begin{section.time, section.writer, 0};
  headers_.pushed() = {.writer = section.writer,
                       .time = section.time,
                       .previous = section.previous,
                       .floor = section.floor,
                       .from = section.from,
                       .to = section.to,
                       .commands = commands,
                       .size = section.bytes.size(),
                       .view = added.view,
                       .view_number = added.view_number,
                       .view_size = added.view_size,
                       .database = static_cast<std::uint16_t>(section.database),
                       .has_all_slots = section.had->is_one_span_of_all(),
                       .is_latest = begin >= latest_};
  latest_ = std::max(latest_, begin);
  may_share_view_ = true;
  if (runs_.empty() || runs_.back().volume != appender.volume())
    runs_.push_back({appender.volume(), 0, 0});
  runs_.back().end = end();
  runs_.back().bytes += section.memory_bytes();
  bytes_ += section.memory_bytes();
}

void SectionList::remove_bytes(Run& run, std::size_t bytes) {
  run.bytes -= bytes;
  bytes_ -= bytes;
}

void SectionList::cut_back(std::size_t size, Position to, Appender& appender) {
  Header& last = headers_.pushed();
  remove_bytes(runs_.back(), last.size - size);
  last.size = size;
  last.to = to;
  appender.take_back(last.commands + size);
}

void SectionList::pop_back(Appender& appender) {
  const Header last = headers_.pushed();
  headers_.pop_back();
  const bool has_own_view = empty() || header(end() - 1).view_number != last.view_number;
  appender.take_back(has_own_view ? last.view : last.commands);
  may_share_view_ = !has_own_view;
  if (has_own_view) views_.erase(last.view_number);
  remove_bytes(runs_.back(), Section::kHeaderBytes + last.size);
  --runs_.back().end;
  if (runs_.back().bytes == 0) runs_.pop_back();
}

void SectionList::pop_front() {
  remove_bytes(runs_.front(), Section::kHeaderBytes + header(first()).size);
  const std::uint64_t view = header(first()).view_number;
  headers_.pop_front();
  if (empty() || header(first()).view_number != view) views_.erase(view);
  if (runs_.front().end == first()) runs_.pop_front();
  if (empty()) may_share_view_ = false;
  losses_.erase(first());
}

void SectionList::forget(const Slots& slots) {
  ++forgets_;
  if (empty() || slots.empty()) return;
  losses_.try_emplace(end());
  const Slots plain = slots.slots();
  for (auto& [before, loss] : losses_) {
    loss.slots.add(plain);
    loss.before = nullptr;
  }
}

void SectionList::pass(Number number) const {
  const Run& run = run_of(number);
  run.volume->is_walked = true;
  if (run.end == number + 1 && run.volume->is_on_disk()) run.volume->pages->release();
}

}  // namespace banyan::active
