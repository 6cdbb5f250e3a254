#include "data/values/stream_groups.h"

#include <algorithm>

namespace banyan::values {

StreamGroup StreamGroup::copy() const {
  StreamGroup result(last_id, entries_read);
  for (const auto& [name, consumer] : consumers_) {
    StreamConsumer* made = result.create_consumer(name, consumer->seen);
    made->active = consumer->active;
  }
  for (auto at = pending_.begin(); !pending_.is_end(at); at = pending_.next(at)) {
    StreamPending pending = pending_.at(at);
    pending.consumer =
        is_released(pending) ? &result.nobody() : result.find_consumer(pending.consumer->name);
    result.append_pending(pending);
  }
  result.turns_ = turns_;
  return result;
}

StreamConsumer* StreamGroup::find_consumer(Bytes name) const {
  const auto found = consumers_.find(name);
  return found == consumers_.end() ? nullptr : found->second.get();
}

StreamConsumer* StreamGroup::create_consumer(Bytes name, UnixMs now) {
  const auto place = consumers_.lower_bound(name);
  if (place != consumers_.end() && place->first == name) return nullptr;
  auto consumer = std::make_unique<StreamConsumer>(name, now);
  const Bytes key = consumer->name;
  return consumers_.emplace_hint(place, key, std::move(consumer))->second.get();
}

std::optional<std::size_t> StreamGroup::erase_consumer(Bytes name) {
  const auto found = consumers_.find(name);
  if (found == consumers_.end()) return std::nullopt;
  const OrderedById<StreamId>& ids = found->second->pending;
  const std::size_t count = ids.size();
  for (auto at = ids.begin(); !ids.is_end(at); at = ids.next(at)) {
    const auto pending = pending_.lower_bound(ids.at(at));
    drop_from_index(pending_.at(pending));
    pending_.erase(pending);
  }
  consumers_.erase(found);
  return count;
}

StreamPending& StreamGroup::assign(StreamId id, StreamConsumer& consumer) {
  StreamPending& pending = pending_.insert({.id = id});
  if (pending.consumer != &consumer) {
    if (pending.consumer != nullptr) pending.consumer->pending.erase(id);
    consumer.pending.insert(id);
    pending.consumer = &consumer;
  }
  return pending;
}

void StreamGroup::append_pending(const StreamPending& pending) {
  StreamPending& added = pending_.append(pending);
  if (added.turn == 0) added.turn = ++turns_;
  by_age_.reset();
  if (pending.consumer != nullptr) pending.consumer->pending.append(pending.id);
}

bool StreamGroup::acknowledge(StreamId id) {
  const auto at = pending_.lower_bound(id);
  if (pending_.is_end(at) || pending_.at(at).id != id) return false;
  pending_.at(at).consumer->pending.erase(id);
  drop_from_index(pending_.at(at));
  pending_.erase(at);
  return true;
}

void StreamGroup::drop_from_index(const StreamPending& pending) {
  if (by_age_ != nullptr) by_age_->erase({pending.delivered, pending.turn});
}

void StreamGroup::stamp(StreamPending& pending, UnixMs delivered) {
  drop_from_index(pending);
  pending.delivered = delivered;
  pending.turn = ++turns_;
  if (by_age_ != nullptr) by_age_->emplace(std::pair(delivered, pending.turn), pending.id);
}

StreamConsumer& StreamGroup::nobody() {
  if (released_ == nullptr) released_ = std::make_unique<StreamConsumer>("", 0);
  return *released_;
}

StreamPending& StreamGroup::release(StreamId id) {
  StreamPending& pending = assign(id, nobody());
  stamp(pending, 0);
  return pending;
}

std::vector<StreamId> StreamGroup::released_ids() const {
  std::vector<StreamId> result;
  if (released_ == nullptr) return result;
  std::vector<std::pair<std::uint64_t, StreamId>> by_turn;
  const OrderedById<StreamId>& ids = released_->pending;
  for (auto at = ids.begin(); !ids.is_end(at); at = ids.next(at))
    by_turn.emplace_back(pending_.find(ids.at(at))->turn, ids.at(at));
  std::ranges::sort(by_turn);
  result.reserve(by_turn.size());
  for (const auto& [turn, id] : by_turn) result.push_back(id);
  return result;
}

const StreamGroup::ByAge& StreamGroup::by_age() {
  if (by_age_ != nullptr) return *by_age_;
  by_age_ = std::make_unique<ByAge>();
  for (auto at = pending_.begin(); !pending_.is_end(at); at = pending_.next(at)) {
    const StreamPending& pending = pending_.at(at);
    by_age_->emplace(std::pair(pending.delivered, pending.turn), pending.id);
  }
  return *by_age_;
}

std::size_t StreamGroup::memory_bytes() const {
  std::size_t bytes = pending_.memory_bytes();
  if (released_ != nullptr) bytes += sizeof(StreamConsumer) + released_->pending.memory_bytes();
  if (by_age_ != nullptr) bytes += by_age_->size() * (sizeof(ByAge::value_type) + 32);
  for (const auto& [name, consumer] : consumers_)
    bytes += sizeof(Consumers::value_type) + 32 + name.size() + sizeof(StreamConsumer) +
             consumer->pending.memory_bytes();
  return bytes;
}

}  // namespace banyan::values
