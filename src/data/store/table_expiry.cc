// Table: what it knows of the keys and the fields of hashes that expire, and of its collections.
#include "data/store/bucket_chain.h"
#include "data/store/table_set.h"
#include "data/time_series/label_index.h"
#include "data/values/hash_value.h"
#include "data/values/stream.h"

namespace banyan::store {

void Table::index_expiries(UnixMs soonest) {
  if (bucket_count_ >= kIndexedBucketsMin)
    key_expiries_ = std::make_unique<KeyExpiries>(bucket_count_, soonest);
}

void Table::note_expiry(std::uint32_t number, UnixMs at) {
  if (key_expiries_ == nullptr) index_expiries(kNever);  // the first that expires, or few buckets
  if (key_expiries_ != nullptr) key_expiries_->lower(number, at);
  owner_->lower_soonest(*this, at);
}

void Table::move_field_expiry(Bytes key, UnixMs before, UnixMs after) {
  if (before != kNoExpiry) field_expiries_.remove(key, before);
  if (after == kNoExpiry) return;
  field_expiries_.add(key, after);
  owner_->lower_soonest(*this, after);
}

static bool may_be_rare(values::Type type) {
  return type == values::Type::stream || is_opaque(type);
}

void Table::count_rarities(const Entry& entry, std::int64_t more) const {
  if (is_opaque(entry.type())) return owner_->count_rarity(rarity_of(entry.type()), more);
  const values::StreamValue& stream = values::Stream::of(entry.body());
  if (stream.producers() != nullptr) owner_->count_rarity(Rarity::stream_with_producers, more);
  if (stream.has_released()) owner_->count_rarity(Rarity::stream_with_released, more);
}

static bool is_series(const Entry& entry) { return entry.type() == values::Type::time_series; }
static time_series::Series& series_in(const Entry& entry) {
  return *entry.body().as<time_series::Series>();
}

// No observer needs the value of a stub, and it has no fields that expire.
void Table::announce_write(const Entry& entry) const {
  if (entry.is_cold()) return;
  if (is_series(entry)) return owner_->labels_of(*this).run_watchers();
  if (ValueObserver* const observer = owner_->observer())
    observer->before_write(owner_->number_of(*this), entry);
}

void Table::note_value(const Entry& entry) {
  if (entry.is_cold()) return is_opaque(entry.type()) ? count_rarities(entry, 1) : void();
  if (is_series(entry))
    owner_->labels_of(*this).add(series_in(entry), entry.key(), context_->secret);
  if (ValueObserver* const observer = owner_->observer())
    observer->on_insertion(owner_->number_of(*this), entry);
  if (may_be_rare(entry.type())) return count_rarities(entry, 1);
  move_field_expiry(entry.key(), kNoExpiry, soonest_field_expiry(entry.type(), entry.body()));
}

void Table::forget_value(const Entry& entry) {
  if (entry.is_cold()) return is_opaque(entry.type()) ? count_rarities(entry, -1) : void();
  if (is_series(entry)) owner_->labels_of(*this).remove(series_in(entry));
  if (ValueObserver* const observer = owner_->observer())
    observer->before_removal(owner_->number_of(*this), entry);
  if (may_be_rare(entry.type())) return count_rarities(entry, -1);
  move_field_expiry(entry.key(), soonest_field_expiry(entry.type(), entry.body()), kNoExpiry);
}

Table::Expired Table::find_expired(UnixMs now, std::size_t enough) {
  Expired found;
  UnixMs soonest_of_all = kNever;
  for (std::uint32_t n = next_due(0, now); n < bucket_count_; n = next_due(n + 1, now)) {
    if (found.keys.size() >= enough || found.looked_at >= 32 * enough) {
      soonest_of_all = 0;  // there may be more
      break;
    }
    visit_bucket(n, true, [](const Entry& entry) { touch(&entry); });
    UnixMs soonest = kNever;
    visit_bucket(n, true, [&](const Entry& entry) {
      ++found.looked_at;
      if (entry.is_expired(now)) {
        found.keys.emplace_back(entry.key());
      } else {
        soonest = std::min(soonest, entry.expiry());
      }
    });
    if (key_expiries_ != nullptr) key_expiries_->set(n, soonest);
    soonest_of_all = std::min(soonest_of_all, soonest);
  }
  if (key_expiries_ != nullptr) soonest_of_all = key_expiries_->soonest();
  owner_->set_soonest(*this, std::min(soonest_of_all, field_expiries_.soonest()));
  return found;
}

std::uint32_t Table::next_used(std::uint32_t from, bool only_expiring) {
  for (std::uint32_t n = from; n < bucket_count_; ++n) {
    if (only_expiring) n = next_due(n, kNever);
    if (n >= bucket_count_) break;
    const bool is_used =
        only_expiring ? is_any_expiring(head(n)) : head(n)->used_slots() != 0 || head(n)->next();
    if (is_used) return n;
    if (key_expiries_ != nullptr) key_expiries_->set(n, kNever);  // its keys went
  }
  return bucket_count_;
}

void Table::sample_expiring(std::size_t enough,
                            const std::function<void(const Entry&)>& visit) const {
  std::size_t seen = 0;
  for (std::uint32_t n = next_due(0, kNever); n < bucket_count_ && seen < enough;
       n = next_due(n + 1, kNever))
    visit_bucket(n, true, [&](const Entry& entry) {
      ++seen;
      visit(entry);
    });
}

}  // namespace banyan::store
