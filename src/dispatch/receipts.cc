// Only blocking writes get receipts, because a receipt for every write would double the replication
// stream. The proxy cannot use BLMOVE to a list of its own instead, since job queues wait for
// several keys and BLMOVE has only one source.
#include "dispatch/receipts.h"

#include "base/check.h"

namespace banyan::dispatch {

std::size_t Receipts::Receipt::memory_bytes() const {
  constexpr std::size_t kNodeBytes = 80;  // of the list and of the map
  return sizeof(Receipt) + kNodeBytes + owner.size() + reply.size();
}

std::optional<std::string> Receipts::find(const ReceiptTicket& ticket) const {
  const std::lock_guard lock(mutex_);
  const auto found = by_owner_.find(ticket.owner);
  if (found == by_owner_.end() || found->second->number != ticket.number) return std::nullopt;
  return found->second->reply;
}

bool Receipts::keep(const resp::ReceiptNote& note, Instant now) {
  if (note.owner.size() + note.reply.size() > kReplyBytesMax) return false;
  Receipt receipt{std::string(note.owner), note.number, std::string(note.reply), now};
  const std::lock_guard lock(mutex_);
  if (const auto found = by_owner_.find(note.owner); found != by_owner_.end()) {
    if (found->second->number > note.number) return false;
    drop(found->second);
  }
  bytes_ += receipt.memory_bytes();
  const auto place = by_age_.insert(by_age_.end(), std::move(receipt));
  by_owner_.emplace(place->owner, place);
  while (bytes_ > kBytesMax) drop(by_age_.begin());
  CHECK(!by_age_.empty() && by_age_.size() == by_owner_.size());
  return true;
}

void Receipts::expire(Instant now) {
  const std::lock_guard lock(mutex_);
  while (!by_age_.empty() && by_age_.front().kept_at + kLifetime <= now) drop(by_age_.begin());
}

void Receipts::clear() {
  const std::lock_guard lock(mutex_);
  by_owner_.clear();
  by_age_.clear();
  bytes_ = 0;
}

void Receipts::drop(Place place) {
  bytes_ -= place->memory_bytes();
  by_owner_.erase(place->owner);
  by_age_.erase(place);
}

}  // namespace banyan::dispatch
