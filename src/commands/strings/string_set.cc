#include <algorithm>
#include <string>
#include <vector>

#include "base/check.h"
#include "commands/strings/set_options.h"
#include "commands/strings/string_handlers.h"

namespace banyan::strings {

using namespace commands;

namespace {

using store::Entry;
using store::Key;

class TimeText {
 public:
  explicit TimeText(UnixMs at) : size_(write_int(room_, at)) {}
  Bytes text() const { return {room_, size_}; }

 private:
  IntegerText room_;
  std::size_t size_;
};

void reply_value(Call& call, const Entry* entry) {
  IntegerText room;
  if (entry == nullptr) return call.reply.null();
  call.reply.bulk(entry->text(room), entry->blob());
}

void put(Call& call, const Key& key, Bytes value, UnixMs expiry = kNoExpiry) {
  call.db.set_string(key, call.db.value_of(value), expiry);
  call.db.changed(key, EventKind::string, "set");
}

// Replicas must neither add up their own time nor answer GET, and not all of them can compare; an
// absolute time in ms says the same everywhere, so those words stay.
void log_set(Call& call, const SetOptions& options, Bytes value, UnixMs expiry) {
  const Bytes key = call.key().text;
  if (options.lifetime == Lifetime::pxat && !options.comparison) return;
  if (options.has_time() && !call.effects().wanted()) return call.effects().nothing();
  if (options.has_time())
    return call.effects().instead({"SET", key, value, "PXAT", TimeText(expiry).text()});
  if (!options.get && !options.comparison) return;
  if (options.lifetime == Lifetime::keep)
    return call.effects().instead({"SET", key, value, "KEEPTTL"});
  call.effects().instead({"SET", key, value});
}

Result<bool> holds(const Database::Place& place, const Comparison& comparison) {
  return comparison.holds(place ? place.entry() : nullptr);
}

void delete_key(Call& call, const Key& key) {
  if (!call.db.erase(key)) return;
  call.db.changed(key, EventKind::generic, "del");
  call.effects().instead({call.db.context().expiry_deletion, key.text});
}

// The new value counts as expired, even if it replaces none.
void expire_at_once(Call& call, const Key& key) {
  ++call.db.context().counters.expired;
  delete_key(call, key);
}

// True when the value was stored. With GET, the old value is the reply.
Result<bool> put_with(Call& call, const SetOptions& options, Bytes value) {
  UnixMs expiry = kNoExpiry;
  if (options.has_time()) {
    TRY(expiry, expiry_of(call, options));
  }
  const Key& key = call.key();
  if (options.get) {
    TRY(const Entry* old, call.db.find_string(key));
    reply_value(call, old);
  }
  if (options.has_condition() || options.lifetime == Lifetime::keep) {
    const Database::Place place = options.comparison ? call.db.place(key) : call.db.locate(key);
    if (place ? options.nx : options.xx) return false;
    if (options.comparison) {
      TRY(const bool is_met, holds(place, *options.comparison));
      if (!is_met) return false;
    }
    if (place && options.lifetime == Lifetime::keep) expiry = place.entry()->expiry();
  }
  if (options.has_time() && call.db.is_past(expiry)) [[unlikely]] {
    expire_at_once(call, key);
    return true;
  }
  put(call, key, value, expiry);
  if (options.has_time()) call.db.notify(key, EventKind::generic, "expire");
  log_set(call, options, value, expiry);
  return true;
}

Result<> put_for(Call& call, Lifetime lifetime) {
  TRY_DO(put_with(call, {.lifetime = lifetime, .time = call.arg(2)}, call.arg(3)));
  call.reply.ok();
  return {};
}

bool are_distinct(std::span<const Key> keys) {
  std::vector<std::uint64_t> hashes;
  for (const Key& key : keys) hashes.push_back(key.hash);
  std::ranges::sort(hashes);
  return std::ranges::adjacent_find(hashes) == hashes.end();
}

void put_pairs(Call& call) {
  // The log needs every word, also that of a value which a later pair replaces: no key may take it.
  std::span<BlobPtr>& apart = call.db.context().apart;
  if (!apart.empty() && !are_distinct(call.keys)) apart = {};
  for (std::size_t i = 0; i < call.keys.size(); ++i) put(call, call.key(i), call.arg(2 * i + 2));
}

Result<> check_pairs(const Call& call) {
  if (call.size() % 2 == 1) return {};
  return fail("wrong number of arguments for '" + std::string(call.spec.name) + "' command");
}

// What GETEX does to a key that exists, once it is answered.
void renew(Call& call, const SetOptions& options, UnixMs expiry) {
  const Key& key = call.key();
  const Database::Place place = call.db.place(key);
  CHECK(place);
  if (options.lifetime == Lifetime::persist) {
    if (!place.entry()->has_expiry()) return;
    call.db.set_expiry(place, kNoExpiry);
    call.db.changed(key, EventKind::generic, "persist");
    call.effects().instead({"PERSIST", key.text});
  } else if (call.db.is_past(expiry)) {
    call.db.erase(place);
    call.db.changed(key, EventKind::generic, "del");
    call.effects().instead({call.db.context().expiry_deletion, key.text});
  } else {
    call.db.set_expiry(place, expiry);
    call.db.changed(key, EventKind::generic, "expire");
    call.effects().instead({"PEXPIREAT", key.text, TimeText(expiry).text()});
  }
}

}  // namespace

Result<> set(Call& call) {
  if (call.size() == 3) [[likely]] {
    put(call, call.key(), call.arg(2));
    call.reply.ok();
    return {};
  }
  TRY(const SetOptions options, parse_set_options(call));
  TRY(const bool stored, put_with(call, options, call.arg(2)));
  if (options.get) return {};
  stored ? call.reply.ok() : call.reply.null();
  return {};
}

Result<> setnx(Call& call) {
  TRY(const bool stored, put_with(call, {.nx = true}, call.arg(2)));
  call.reply.integer(stored ? 1 : 0);
  return {};
}

Result<> setex(Call& call) { return put_for(call, Lifetime::ex); }
Result<> psetex(Call& call) { return put_for(call, Lifetime::px); }

Result<> getset(Call& call) {
  const Key& key = call.key();
  TRY(const Entry* old, call.db.find_string(key));
  reply_value(call, old);
  put(call, key, call.arg(2));
  call.effects().instead({"SET", key.text, call.arg(2)});
  return {};
}

Result<> getdel(Call& call) {
  const Key& key = call.key();
  TRY(const Entry* old, call.db.find_string(key));
  reply_value(call, old);
  if (old != nullptr) delete_key(call, key);
  return {};
}

Result<> delifeq(Call& call) {
  TRY(const bool is_equal, holds(call.db.place(call.key()), {.operand = call.arg(2)}));
  if (is_equal) delete_key(call, call.key());
  call.reply.integer(is_equal ? 1 : 0);
  return {};
}

Result<> delex(Call& call) {
  if (call.size() != 2 && call.size() != 4)
    return fail("wrong number of arguments for 'delex' command");
  const Database::Place place = call.db.place(call.key());
  bool deletes = static_cast<bool>(place);
  if (place && call.size() == 4) {
    if (!place.entry()->is_string())
      return fail("Key should be of string type if conditions are specified");
    const auto comparison = Comparison::of(call.arg(2), call.arg(3));
    if (!comparison) return fail("Invalid condition. Use IFEQ, IFNE, IFDEQ, or IFDNE");
    TRY(deletes, holds(place, *comparison));
  }
  if (deletes) delete_key(call, call.key());
  call.reply.integer(deletes ? 1 : 0);
  return {};
}

Result<> digest(Call& call) {
  TRY(const Entry* entry, call.db.find_string(call.key()));
  IntegerText room;
  entry == nullptr ? call.reply.null() : call.reply.bulk(digest_of(entry->text(room)));
  return {};
}

Result<> getex(Call& call) {
  TRY(const SetOptions options, parse_getex_options(call));
  TRY(const Entry* entry, call.db.find_string(call.key()));
  UnixMs expiry = kNoExpiry;
  if (entry != nullptr && options.has_time()) {
    TRY(expiry, expiry_of(call, options));
  }
  reply_value(call, entry);
  if (entry != nullptr && options.lifetime != Lifetime::none) renew(call, options, expiry);
  return {};
}

Result<> mset(Call& call) {
  TRY_DO(check_pairs(call));
  put_pairs(call);
  call.reply.ok();
  return {};
}

// It is logged as one SET for each key, which every version knows.
Result<> msetex(Call& call) {
  const auto count = parse_int(call.arg(1));
  if (!count || *count < 1 || *count > INT32_MAX) return fail("invalid numkeys value");
  const std::size_t first_option = 2 + 2 * static_cast<std::size_t>(*count);
  if (first_option > call.size()) return fail("wrong number of key-value pairs");
  TRY(const SetOptions options, parse_msetex_options(call, first_option));
  UnixMs expiry = kNoExpiry;
  if (options.has_time()) {
    TRY(expiry, expiry_of(call, options));
  }
  const auto is_refused = [&](const Key& key) {
    return call.db.place(key) ? options.nx : options.xx;
  };
  // Also without a condition: expired keys must be logged before the first SET.
  const bool stores = std::ranges::count_if(call.keys, is_refused) == 0;
  call.reply.integer(stores ? 1 : 0);
  call.db.context().apart = {};  // a key may be named twice
  for (std::size_t i = 0; stores && i < call.keys.size(); ++i) {
    const Key& key = call.key(i);
    const Bytes value = call.arg(2 * i + 3);
    if (options.has_time() && call.db.is_past(expiry)) {
      expire_at_once(call, key);
      continue;
    }
    if (options.lifetime == Lifetime::keep) {
      const Entry* const old = call.db.peek(key);
      expiry = old != nullptr ? old->expiry() : kNoExpiry;
    }
    if (options.has_time()) call.db.notify(key, EventKind::generic, "expire");
    put(call, key, value, expiry);
    expiry == kNoExpiry
        ? call.effects().instead({"SET", key.text, value})
        : call.effects().instead({"SET", key.text, value, "PXAT", TimeText(expiry).text()});
  }
  return {};
}

Result<> msetnx(Call& call) {
  TRY_DO(check_pairs(call));
  for (const Key& key : call.keys) {
    if (call.db.locate(key)) {
      call.reply.integer(0);
      return {};
    }
  }
  put_pairs(call);
  call.reply.integer(1);
  return {};
}

}  // namespace banyan::strings
