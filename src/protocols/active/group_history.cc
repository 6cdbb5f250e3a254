#include "protocols/active/group_history.h"

#include "commands/streams/stream_args.h"

namespace banyan::active {

namespace {

bool is_xgroup(const Write& write, Bytes verb) {
  return write.name == short_name("xgroup") && equals_ignoring_case(write.words[1], verb);
}

std::optional<values::StreamId> position_in(const Write& write) {
  const std::vector<Bytes>& words = write.words;
  if (write.name == short_name("xclaim") && equals_ignoring_case(words[words.size() - 2], "LASTID"))
    return stream_id_in(words.back());
  if (words.size() > 4 && (is_xgroup(write, "SETID") || is_xgroup(write, "CREATE")))
    return stream_id_in(words[4]);
  return std::nullopt;
}

const values::StreamGroup* find_group(const KeyPlace& place, Bytes name) {
  const values::StreamValue* const stream = place.stream();
  return stream != nullptr ? stream->find_group(name) : nullptr;
}

}  // namespace

std::optional<Bytes> GroupHistory::group_of(const Write& write) {
  if (write.name == short_name("xgroup")) return write.words[3];
  if (write.name == short_name("xack") || write.name == short_name("xclaim") ||
      write.name == short_name("xnack"))
    return write.words[2];
  return std::nullopt;
}

Removed Removed::by(const Author& author) {
  Removed removed{*author.had};
  removed.seen.add({author.dot.time, author.dot.writer, author.dot.position - 1});
  return removed;
}

void Removed::add(const Removed& other) {
  seen.add(other.seen);
  runs.insert(other.runs.begin(), other.runs.end());
}

bool Removed::has(const Dot& dot) const {
  const auto run = runs.lower_bound({dot.writer, dot.position});
  return seen.has(dot) ||
         (run != runs.end() && run->first.first == dot.writer && run->second < dot.position);
}

// ---- Writes.

bool GroupHistory::knows_creation(const Author& by) const {
  return std::ranges::any_of(creations_, [&](const Dot& dot) { return by.has_seen(dot); });
}

void GroupHistory::take(const Write& write, const Author& by, bool knows_key, bool is_shown) {
  if (!is_shown && !is_removed_) sweep();
  if (is_xgroup(write, "DESTROY")) {
    destructions_.add(by.dot);
    remove(Removed::by(by), is_shown);
  } else if (is_xgroup(write, "CREATE") || knows_creation(by) ||
             (knows_key && by.has_seen(destructions_))) {
    apply(write, by, is_shown);
  }
}

void GroupHistory::remove(const Removed& removed, bool is_shown) {
  removed_.add(removed);
  std::erase_if(creations_, [&](const Dot& dot) { return removed.has(dot); });
  unswept_ = writes_.size();
  is_changed_ = is_removed_ = is_changed_ || !is_shown;
}

void GroupHistory::sweep() {
  if (unswept_ == 0) return;
  creations_.clear();
  positions_.clear();
  deliveries_.clear();
  changed_.clear();
  consumer_writes_.clear();
  for (const Kept& kept : std::exchange(writes_, {})) {
    const Write write = Writes(kept.command).first();
    if (unswept_ == 0 ||
        (!removed_.has(kept.by.dot) && (is_xgroup(write, "CREATE") || knows_creation(kept.by))))
      apply(write, kept.by, !is_removed_);
    if (unswept_ > 0) --unswept_;
  }
}

void GroupHistory::apply(const Write& write, const Author& by, bool is_shown) {
  const std::vector<Bytes>& words = write.words;
  writes_.push_back({by, write.raw});
  is_changed_ = is_changed_ || !is_shown;
  const auto delivery_of = [&](Bytes id) -> Delivery& {
    if (!is_shown) changed_.insert(stream_id_in(id));
    return deliveries_[stream_id_in(id)];
  };
  if (is_xgroup(write, "CREATE")) creations_.push_back(by.dot);
  if (const std::optional<Id> position = position_in(write)) {
    std::erase_if(positions_, [&](const auto& each) { return by.has_seen(each.first.dot); });
    positions_.emplace_back(by, *position);
    has_moved_ = has_moved_ || !is_shown;
  }
  if (write.name == short_name("xack")) {
    for (const Bytes id : std::span(words).subspan(3)) {
      Delivery& delivery = delivery_of(id);
      delivery.acknowledgements.add(by.dot);
      delivery.claims.clear();
    }
  } else if (write.name == short_name("xclaim") || write.name == short_name("xnack")) {
    // XNACK releases an entry, which is treated as a claim without a consumer. Each of these
    // commands names one entry.
    Delivery& delivery = delivery_of(words[write.name == short_name("xnack") ? 6 : 5]);
    if (!by.has_seen(delivery.acknowledgements)) return;
    std::erase_if(delivery.claims, [&](const Claim& claim) { return by.has_seen(claim.dot); });
    delivery.claims.push_back({words[3] != streams::kLateConsumer, by.dot, write.raw});
  } else if (!is_shown && (is_xgroup(write, "CREATECONSUMER") || is_xgroup(write, "DELCONSUMER"))) {
    consumer_writes_.push_back(write.raw);
  }
}

void GroupHistory::on_entry(Id id) {
  sweep();
  if (!deliveries_.contains(id)) return;
  changed_.insert(id);
  is_changed_ = true;
}

bool GroupHistory::has_missed(Id id, const Dot& added) const {
  bool has_passed = false;
  for (const auto& [by, position] : positions_) {
    if (position < id) continue;
    if (by.has_seen(added)) return false;
    has_passed = true;
  }
  return has_passed && !deliveries_.contains(id);
}

// ---- The group in the keyspace.

std::pair<GroupHistory::Id, GroupHistory::Id> GroupHistory::show(const KeyPlace& place, Bytes name,
                                                                 std::vector<Id>& claimed) {
  sweep();
  if (!std::exchange(is_changed_, false)) return {};
  if (std::exchange(is_removed_, false) && find_group(place, name) != nullptr)
    place.run({"XGROUP", "DESTROY", place.key, name});
  if (!creations_.empty() && find_group(place, name) == nullptr)
    place.run({"XGROUP", "CREATE", place.key, name, "0", "MKSTREAM"});
  const values::StreamGroup* const group = find_group(place, name);
  const Id from = group != nullptr ? group->last_id : Id();
  for (const Id id : std::exchange(changed_, {})) {
    if (const std::vector<Claim>& claims = deliveries_.at(id).claims; !claims.empty())
      place.out.run_all(place.database, std::ranges::max(claims).command), claimed.push_back(id);
    else
      place.run({"XACK", place.key, name, id_text(id)});
  }
  show_consumers(place, name);
  const bool has_moved = std::exchange(has_moved_, false) && !positions_.empty();
  if (group == nullptr) return {};
  // ENTRIESREAD is not set, because each site has counted in a stream that lacked the entries of
  // the others.
  const Id to =
      has_moved ? std::ranges::max(positions_, {}, &std::pair<Author, Id>::second).second : from;
  if (from != to || find_group(place, name)->last_id != to)
    place.run({"XGROUP", "SETID", place.key, name, id_text(to)});
  return {from, to};
}

// DELCONSUMER is preceded by an XACK for the pending entries that its author had seen. If the
// consumer has other pending entries, it is not deleted.
void GroupHistory::show_consumers(const KeyPlace& place, Bytes name) {
  for (const Bytes command : std::exchange(consumer_writes_, {})) {
    const Command words = Writes(command).first().words;
    const values::StreamGroup* const group = find_group(place, name);
    const auto* const consumer = group != nullptr ? group->find_consumer(words.back()) : nullptr;
    if (consumer == nullptr || consumer->pending.size() == 0) place.out.run(place.database, words);
  }
}

}  // namespace banyan::active
