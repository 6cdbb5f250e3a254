// Commands on the expiry of fields: HEXPIRE and its kin, HTTL and its kin, HPERSIST.
#include "commands/collections/hash_fields.h"
#include "commands/collections/hash_handlers.h"

namespace banyan::collections {

using namespace commands;

namespace {

using store::Entry;
using Unit = FieldTimeUnit;
using Origin = FieldTimeOrigin;

// What is replied for each field.
constexpr std::int64_t kNoField = -2;
constexpr std::int64_t kNoExpiryYet = -1;
constexpr std::int64_t kNotMet = 0;
constexpr std::int64_t kDone = 1;
constexpr std::int64_t kErased = 2;

// Valkey takes XX together with GT or LT.
struct Condition {
  bool nx = false, xx = false, gt = false, lt = false;
};

// Reads the words from `i` on, and moves `i` past the last one.
Result<Condition> read_condition(const Call& call, std::size_t& i) {
  Condition c;
  for (; i < call.size(); ++i) {
    bool* const flag = call.is(i, "nx")   ? &c.nx
                       : call.is(i, "xx") ? &c.xx
                       : call.is(i, "gt") ? &c.gt
                       : call.is(i, "lt") ? &c.lt
                                          : nullptr;
    if (flag == nullptr) break;
    *flag = true;
  }
  if ((c.nx && (c.xx || c.gt || c.lt)) || (c.gt && c.lt))
    return fail("Multiple condition flags specified");
  return c;
}

// A field without an expiry counts as one that expires infinitely late.
bool holds(Condition condition, UnixMs current, UnixMs wanted) {
  if (current == kNoExpiry) return !condition.xx && !condition.gt;
  return !condition.nx && !(condition.gt && wanted <= current) &&
         !(condition.lt && wanted >= current);
}

void reply_missing(Call& call, std::size_t count) {
  call.reply.array(count);
  for (std::size_t i = 0; i < count; ++i) call.reply.integer(kNoField);
}

// What HPEXPIREAT with `at` does to each of the fields.
struct Expiring {
  UnixMs at;
  Condition condition;
  bool is_past;
  std::vector<Bytes> changed = {};  // for the log
  std::vector<Bytes> erased = {};

  std::int64_t apply(Call& call, HashEdit& hash, Bytes field) {
    HashRoom room;
    const auto found = hash->find(field, room);
    if (!found || is_over(*found, call.db.context())) return kNoField;
    if (!holds(condition, found->expiry, at)) return kNotMet;
    if (is_past) {
      hash->erase(field);
      erased.push_back(field);
      return kErased;
    }
    hash->set_expiry(field, std::max<UnixMs>(at, 1));
    changed.push_back(field);
    return kDone;
  }
};

template <Unit unit, Origin origin>
Result<> expire(Call& call) {
  TRY(const Database::Place place, call.db.place(call.key(), values::Type::hash));
  TRY(const UnixMs at, field_time(call, call.arg(2), unit, origin));
  std::size_t fields_at = 3;
  TRY(const Condition condition, read_condition(call, fields_at));
  TRY(const auto fields,
      fields_arg(call, fields_at, "Parameter `numFields` should be greater than 0"));
  if (!place) {
    reply_missing(call, fields.size());
    return {};
  }
  Expiring expiring{.at = at, .condition = condition, .is_past = call.db.is_past(at)};
  call.reply.array(fields.size());
  {
    HashEdit hash(call.db, call.key(), call.db.writable(place));
    for (const Bytes field : fields) call.reply.integer(expiring.apply(call, hash, field));
  }
  const std::size_t changes = expiring.changed.size() + expiring.erased.size();
  if (changes == 0) return {};
  log_fields(call, "HDEL", {}, expiring.erased);
  log_expiry(call, at, expiring.changed);
  call.db.changed(call.key(), EventKind::hash, expiring.erased.empty() ? "hexpire" : "hdel");
  call.db.notify_fields(call.key(), "hexpire", expiring.changed);
  call.db.notify_fields(call.key(), "hdel", expiring.erased);
  call.effects().changed(changes - 1);
  call.db.context().counters.expired_fields += expiring.erased.size();
  erase_if_empty(call.db, call.key());
  return {};
}

template <Unit unit, Origin origin>
Result<> tell(Call& call) {
  TRY(const Entry* entry, find_hash(call));
  TRY(const auto fields, fields_arg(call, 2, "Number of fields must be a positive integer"));
  if (entry == nullptr) {
    reply_missing(call, fields.size());
    return {};
  }
  const HashView hash(entry->body());
  const UnixMs base = origin == Origin::now ? call.now() : 0;
  call.reply.array(fields.size());
  for (const Bytes field : fields) {
    HashRoom room;
    const auto found = hash.find(field, room);
    std::int64_t told = kNoField;
    if (found && !is_over(*found, call.db.context())) {
      const UnixMs left = found->expiry - base;
      told = unit == Unit::seconds ? (left + 999) / 1000 : left;
      if (found->expiry == kNoExpiry) told = kNoExpiryYet;
    }
    call.reply.integer(told);
  }
  return {};
}

}  // namespace

Result<> hexpire(Call& call) {
  return with_options_first(call, 1, expire<Unit::seconds, Origin::now>);
}
Result<> hpexpire(Call& call) {
  return with_options_first(call, 1, expire<Unit::milliseconds, Origin::now>);
}
Result<> hexpireat(Call& call) {
  return with_options_first(call, 1, expire<Unit::seconds, Origin::epoch>);
}
Result<> hpexpireat(Call& call) {
  return with_options_first(call, 1, expire<Unit::milliseconds, Origin::epoch>);
}

Result<> httl(Call& call) { return tell<Unit::seconds, Origin::now>(call); }
Result<> hpttl(Call& call) { return tell<Unit::milliseconds, Origin::now>(call); }
Result<> hexpiretime(Call& call) { return tell<Unit::seconds, Origin::epoch>(call); }
Result<> hpexpiretime(Call& call) { return tell<Unit::milliseconds, Origin::epoch>(call); }

Result<> hpersist(Call& call) {
  TRY(const Database::Place place, call.db.place(call.key(), values::Type::hash));
  TRY(const auto fields, fields_arg(call, 2, "Number of fields must be a positive integer"));
  if (!place) {
    reply_missing(call, fields.size());
    return {};
  }
  std::vector<Bytes> persisted;
  call.reply.array(fields.size());
  {
    HashEdit hash(call.db, call.key(), call.db.writable(place));
    for (const Bytes field : fields) {
      HashRoom room;
      const auto found = hash->find(field, room);
      std::int64_t told = kNoField;
      if (found && !is_over(*found, call.db.context())) {
        told = found->expiry == kNoExpiry ? kNoExpiryYet : kDone;
        if (told == kDone) {
          hash->set_expiry(field, kNoExpiry);
          persisted.push_back(field);
        }
      }
      call.reply.integer(told);
    }
  }
  if (persisted.empty()) return {};
  log_persist(call, persisted);
  call.db.changed(call.key(), EventKind::hash, "hpersist");
  call.db.notify_fields(call.key(), "hpersist", persisted);
  return {};
}

}  // namespace banyan::collections
