// SavedSite: the state of a site at the start of a snapshot. It is written in pieces while the site
// keeps running, and Site::load_part() reads it.
//
// Cost      Creating it takes no time for the journal, but copies the traces and the lists.
// Threads   The same as for the site.
#pragma once

#include <string>
#include <utility>

#include "data/persist/long_aux.h"
#include "protocols/active/journal/section_list.h"

namespace banyan::active {

class SavedSite final : public persist::LongAux {
 public:
  // The sections of `journal`, narrowed to `slots`, are written between `head` and `tail`.
  SavedSite(std::string head, SectionList journal, Slots slots, std::string tail)
      : LongAux(persist::kAuxSite, persist::kAuxSiteContinued),
        head_(std::move(head)),
        journal_(std::move(journal)),
        slots_(std::move(slots)),
        tail_(std::move(tail)) {}

  bool append_piece(std::string& out) override {
    constexpr std::size_t kPieceBytes = 32 * 1024;
    if (!std::exchange(has_begun_, true)) out += head_;
    if (next_ == journal_.end()) {
      out.append(tail_, tail_done_, kPieceBytes);
      tail_done_ += kPieceBytes;
      return tail_done_ < tail_.size();
    }
    Packer packer{std::move(out)};
    for (std::size_t done = 0; done < kPieceBytes && next_ < journal_.end(); ++next_) {
      const Section section = journal_.at(next_);
      if (section.had->is_one_span_like(slots_))
        packer.add(1, section);
      else if (!section.had->only(slots_).empty())
        packer.add(1, section.narrowed(slots_));
      done += section.memory_bytes();
      journal_.pass(next_);
    }
    out = std::move(packer.bytes);
    return true;
  }

  void rewind() override {
    has_begun_ = false;
    next_ = journal_.first();
    tail_done_ = 0;
  }

  std::string all() {
    std::string bytes;
    while (append_piece(bytes)) {
    }
    return bytes;
  }

 private:
  const std::string head_;
  const SectionList journal_;
  const Slots slots_;
  const std::string tail_;
  bool has_begun_ = false;
  SectionList::Number next_ = journal_.first();
  std::size_t tail_done_ = 0;
};

}  // namespace banyan::active
