// Commands that look at all keys. KEYS and RANDOMKEY see one moment of the whole database; SCAN
// holds no locks: the keyspace lets it see one partition at a time.
#include <vector>

#include "base/number.h"
#include "commands/call.h"
#include "commands/keys/families.h"
#include "commands/scan_options.h"
#include "data/store/visible_keys.h"

namespace banyan::keys {

using namespace commands;

namespace {

using store::Entry;

bool is_visible(const Entry& entry, const Context& context) {
  return context.expiry == ExpiryMode::ignore || !entry.is_expired(context.now);
}

Result<> keys(Call& call) {
  Context& context = call.db.context();
  const ScanOptions options{.pattern = call.arg(1)};
  const auto array = call.reply.begin_array();
  std::size_t count = 0;
  store::VisibleKeys(context.keyspace, call.db.number()).for_each([&](const Entry& entry) {
    if (!options.matches(entry.key()) || !is_visible(entry, context)) return;
    call.reply.bulk(entry.key());
    ++count;
  });
  call.reply.end_array(array, count);
  return {};
}

// Any key that is not expired. A few random picks find one, unless most keys are expired; then
// looking at all is the sure way.
Result<> randomkey(Call& call) {
  constexpr int kPicks = 100;
  Context& context = call.db.context();
  const store::VisibleKeys visible(context.keyspace, call.db.number());
  const Entry* found = nullptr;
  for (int i = 0; i < kPicks && found == nullptr; ++i) {
    const Entry* entry = visible.random_entry(call.rng());
    if (entry == nullptr) break;
    if (is_visible(*entry, context)) found = entry;
  }
  if (found == nullptr)
    visible.for_each([&](const Entry& entry) {
      if (found == nullptr && is_visible(entry, context)) found = &entry;
    });
  found == nullptr ? call.reply.null() : call.reply.bulk(found->key());
  return {};
}

// Keys one after the other in one string.
class KeyList {
 public:
  void add(Bytes key) {
    text_ += key;
    ends_.push_back(text_.size());
  }
  void reply(resp::ReplyWriter& reply) const {
    reply.array(ends_.size());
    std::size_t begin = 0;
    for (const std::size_t end : ends_) {
      reply.bulk(Bytes(text_).substr(begin, end - begin));
      begin = end;
    }
  }

 private:
  std::string text_;
  std::vector<std::size_t> ends_;
};

Result<> scan(Call& call) {
  TRY(const std::uint64_t cursor, parse_cursor(call.arg(1)));
  TRY(const ScanOptions options, parse_scan_options(call, 2, true));
  Context& context = call.db.context();
  KeyList found;  // the cursor comes before the keys, but is known after them
  std::vector<std::string> expired;
  const auto visit = [&](const Entry& entry) {
    if (!options.matches(entry.key())) return;
    if (!is_visible(entry, context)) {
      expired.emplace_back(entry.key());
    } else if (!options.type ||
               equals_ignoring_case(*options.type, values::name_of(entry.type()))) {
      found.add(entry.key());
    }
  };
  const std::uint64_t next = context.keyspace.scan(call.db.number(), cursor, options.count, visit);
  if (context.effect_log != nullptr && context.expiry == ExpiryMode::remove)
    context.effect_log->drop_expired(call.db.number(), expired);
  call.reply.array(2);
  call.reply.bulk(std::to_string(next));
  found.reply(call.reply);
  return {};
}

constexpr CommandSpec kTable[] = {
    {.name = "keys",
     .summary = "Lists all keys that match a pattern.",
     .complexity = "O(N) in the keys of the database.",
     .since = "1.0.0",
     .group = Group::generic,
     .arity = exactly(2),
     .flags = Flag::readonly | Flag::touches_arbitrary_keys | Flag::shares_keys,
     .categories = Category::keyspace | Category::dangerous,
     .syntax = "pattern",
     .tips = "request_policy:all_shards,nondeterministic_output_order",
     .reads_any_key = always,
     .run = keys},
    {.name = "randomkey",
     .summary = "Picks a key of the database at random.",
     .complexity = "O(1)",
     .since = "1.0.0",
     .group = Group::generic,
     .arity = exactly(1),
     .flags = Flag::readonly | Flag::touches_arbitrary_keys | Flag::shares_keys,
     .categories = Category::keyspace,
     .tips = "request_policy:all_shards,response_policy:special,nondeterministic_output",
     .reads_any_key = always,
     .run = randomkey},
    {.name = "scan",
     .summary = "Returns the next batch of keys of the database. An iteration starts and ends with "
                "cursor 0.",
     .complexity = "O(1) for one call; O(N) in the number of keys for a complete iteration.",
     .since = "2.8.0",
     .group = Group::generic,
     .arity = at_least(2),
     .flags = Flag::readonly | Flag::touches_arbitrary_keys,
     .categories = Category::keyspace,
     .syntax = "cursor [MATCH pattern] [COUNT count] [TYPE type]",
     .tips = "nondeterministic_output,request_policy:special,response_policy:special",
     .run = scan},
};
static_assert(valid(kTable));

}  // namespace

Family scan_commands() { return kTable; }

}  // namespace banyan::keys
