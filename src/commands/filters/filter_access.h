// What the handlers of all filters need: a key's filter, to be read, changed or created; and the
// parts of a command table that they share.
//
// Threads   See Call.
#pragma once

#include "commands/call.h"
#include "data/values/opaque_body.h"

namespace banyan::filters {

// The keys and flags of commands.
inline constexpr commands::KeyFlag kFilterRead = commands::KeyFlag::ro | commands::KeyFlag::access;
inline constexpr commands::KeyFlag kFilterUpdate =
    commands::KeyFlag::rw | commands::KeyFlag::access | commands::KeyFlag::update;
inline constexpr commands::KeySpecs kReadsFilter = {commands::key_at(1, kFilterRead)};
inline constexpr commands::KeySpecs kChangesFilter = {commands::key_at(1, kFilterUpdate)};
inline constexpr commands::Flag kReadFast = commands::Flag::readonly | commands::Flag::fast;
inline constexpr commands::Flag kGrowFilter = commands::Flag::write | commands::Flag::deny_oom;

constexpr commands::CommandSpec filter_command(commands::CommandSpec spec) {
  spec.group = commands::Group::filter;
  return spec;
}

// An error whose text has no code word before it, as RedisBloom sends many.
inline std::unexpected<Error> fail_plainly(std::string text) {
  return fail(Errc::custom, std::move(text));
}

inline std::unexpected<Error> wrong_arity(const commands::Call& call) {
  return fail("wrong number of arguments for '" + std::string(call.spec.name) + "' command");
}

// Null when the key is missing.
template <class Body>
auto find_filter(commands::Call& call, const store::Key& key)
    -> Result<decltype(&Body::of(values::Body()))> {
  TRY(const store::Entry* entry, call.db.find(key, Body::kType));
  return entry == nullptr ? nullptr : &Body::of(entry->body());
}

// Of a key that may have another type: then it has no items, either.
template <class Body>
auto find_any(commands::Call& call) -> decltype(&Body::of(values::Body())) {
  const store::Entry* const entry = call.db.find(call.key());
  return entry != nullptr && entry->type() == Body::kType ? &Body::of(entry->body()) : nullptr;
}

// BF.EXISTS and CF.EXISTS.
template <class Body>
Result<> run_exists(commands::Call& call) {
  const auto* const filter = find_any<Body>(call);
  call.reply.boolean(filter != nullptr && filter->contains(call.arg(2)));
  return {};
}

// BF.MEXISTS and CF.MEXISTS.
template <class Body>
Result<> run_mexists(commands::Call& call) {
  const auto* const filter = find_any<Body>(call);
  call.reply.array(call.size() - 2);
  for (const Bytes item : call.words.subspan(2))
    call.reply.boolean(filter != nullptr && filter->contains(item));
  return {};
}

// A filter takes its memory as it fills, and a few thousand items touch all of its pages. So it is
// judged by its reserved size: one that can never fit would evict all other keys.
inline std::size_t filter_bytes_max(const commands::Call& call) {
  return call.session.is_client() && !call.is_replayed() ? call.db.context().memory_limit
                                                         : SIZE_MAX;
}
inline Error filter_over_limit() {
  return Error(Errc::custom, "OOM the filter would need more memory than 'maxmemory' allows");
}
// Answers the items from word `first` on with that error. The log gets only the items before them,
// because a replica does not apply the limit.
inline void refuse_items_from(commands::Call& call, std::size_t first, bool has_added) {
  for (std::size_t i = first; i < call.size(); ++i) call.reply.error(filter_over_limit());
  has_added ? call.effects().instead(call.words.first(first)) : call.effects().nothing();
}

// A replayed command does not depend on this server's settings. If they have shaped a new filter,
// the log therefore gets the command that reserves it.
inline const config::Encodings& filter_settings(const commands::Call& call) {
  static constexpr config::Encodings kBuiltIn;
  return call.is_replayed() ? kBuiltIn : call.db.context().limits;
}

// As find_filter(), for a command that adds to the filter.
template <class Body>
auto open_filter(commands::Call& call) -> Result<decltype(&Body::of(values::Body()))> {
  TRY(const commands::Database::Place place, call.db.place(call.key(), Body::kType));
  if (!place) return nullptr;
  if (Body::of(place.entry()->body()).reserved_bytes() > filter_bytes_max(call))
    return std::unexpected(filter_over_limit());
  return &Body::of(call.db.writable(place)->body());
}

// Requires: the key is missing. Clients that watch it are told; there is no keyspace event, as
// modules send none.
template <class Body, class Filter>
Result<Filter*> create_filter(commands::Call& call, Filter filter) {
  if (filter.reserved_bytes() > filter_bytes_max(call)) return std::unexpected(filter_over_limit());
  store::Entry* const entry = store::Entry::make_collection(call.key().text, Body::kType);
  Filter& created = Body::of(entry->body());
  created = std::move(filter);
  call.db.insert(call.key(), entry);
  call.db.changed_quietly(call.key());
  return &created;
}

}  // namespace banyan::filters
