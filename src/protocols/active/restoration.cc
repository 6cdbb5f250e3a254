#include "protocols/active/restoration.h"

#include "resp/request_writer.h"

namespace banyan::active {

static bool replaces_whole(const Edit& edit) { return edit.replaces || edit.whole != 0; }

bool Restoration::is_made_by(const Edit& edit, const Author& by) const {
  return replaces_whole(edit) && by.has_seen(expiry_) && extenders_.contains(by.dot.writer);
}

void Restoration::cover(const Edit& edit, const Author& by, std::vector<Addition> additions) {
  own_ = by.dot;
  own_end_ = by.dot.position + edit.whole;
  own_deadline_ = edit.deadline;
  covered_ = std::move(additions);
}

std::string Restoration::take(const Edit& edit, const Author& by) {
  std::string answer;
  const bool is_later = own_ && !(by.dot.writer == own_->writer && by.dot.position <= own_end_);
  if (is_later && !by.has_seen(*own_)) {
    if (replaces_whole(edit) && by.dot > *own_) answer = answer_to_winner(edit, by);
  } else if (is_later && edit.removes_key()) {
    own_.reset();
  } else if (is_later &&
             (edit.action == Edit::Action::put || edit.action == Edit::Action::remove)) {
    std::erase_if(covered_, [&](const Addition& each) {
      return std::ranges::count(edit.cells, each.cell, &Edit::Cell::name) > 0;
    });
  }
  if (by.has_seen(expiry_))
    extenders_.erase(by.dot.writer);
  else if (edit.deadline)
    extenders_.insert(by.dot.writer);
  return answer;
}

// The winning value of a string brings its own deadline. If ours was longer, it is set again,
// unless a client has replaced the key.
std::string Restoration::answer_to_winner(const Edit& edit, const Author& by) {
  std::string commands;
  for (const Addition& addition : std::exchange(covered_, {}))
    if (!by.has_seen(addition.dot)) commands += addition.command;
  own_.reset();
  if (!is_made_by(edit, by) || !own_deadline_ || edit.deadline.value_or(kNoExpiry) == kNoExpiry)
    return commands;
  if (*own_deadline_ == kNoExpiry)
    resp::append_command(commands, {"PERSIST", edit.key});
  else if (own_deadline_ > edit.deadline)
    resp::append_command(commands, {"PEXPIREAT", edit.key, std::to_string(*own_deadline_)});
  return commands;
}

}  // namespace banyan::active
