// The commands that return one fact about each match, such as its type or its length.
#include "commands/json/families.h"
#include "commands/json/replies.h"
#include "data/documents/spelling.h"

namespace banyan::json_commands {

namespace {

// What a command replies if there is nothing to inspect. Redis has no common rule for this.
using Outcome = Result<> (*)(Call&);
struct Inspection {
  std::optional<Kind> kind = {};
  Outcome without_key, legacy_without_key, legacy_without_match;
  std::unexpected<Error> (*legacy_of_other_kind)(Kind) = wrong_kind;
  std::size_t path_at = 2;
  bool reads_content = false;  // so its time grows with the size of the matches
};

Result<> give_null(Call& call) {
  call.reply.null();
  return {};
}
Result<> refuse_key(Call& /*call*/) { return no_such_document(); }
Result<> refuse_path(Call& /*call*/) { return no_such_path(); }

Result<> inspect(Call& call, const Inspection& how, const std::function<void(Value)>& reply) {
  TRY(const Value root, find_document(call));
  TRY(const Path path, path_arg(call, how.path_at));
  if (!root) return path.is_legacy ? how.legacy_without_key(call) : how.without_key(call);
  TRY(const Matches matches, Selector(root).select(path.segments));
  const auto fits = [&](const Match& match) { return !how.kind || match.value.is(*how.kind); };
  if (path.is_legacy) {
    if (matches.empty()) return how.legacy_without_match(call);
    if (!fits(matches[0])) return how.legacy_of_other_kind(*how.kind);
    reply(matches[0].value);
    return {};
  }
  if (std::size_t room = bytes_allowed(root); how.reads_content) TRY_DO(claim_room(room, matches));
  call.reply.array(matches.size());
  for (const Match& match : matches) fits(match) ? reply(match.value) : call.reply.null();
  return {};
}

void reply_size(Call& call, std::size_t size) {
  call.reply.integer(static_cast<std::int64_t>(size));
}

Result<> json_type(Call& call) {
  if (call.reply.protocol() == resp::Protocol::resp3) call.reply.array(1);
  return inspect(call, {{}, give_null, give_null, give_null}, [&](Value value) {
    call.reply.bulk(value.is_integer() ? "integer" : name_of(value.kind()));
  });
}

Result<> json_strlen(Call& call) {
  Inspection how{Kind::string, refuse_key, give_null, refuse_path};
  how.reads_content = true;
  return inspect(call, how, [&](Value string) {
    std::string room;
    reply_size(call, documents::unspell(string.spelling(), room).size());
  });
}

Result<> json_arrlen(Call& call) {
  return inspect(call, {Kind::array, refuse_key, give_null, refuse_path, no_path_to},
                 [&](Value array) { reply_size(call, array.count()); });
}

Result<> json_objlen(Call& call) {
  const Outcome refuse = [](Call&) -> Result<> { return no_path_to(Kind::object); };
  return inspect(call, {Kind::object, refuse, give_null, give_null},
                 [&](Value object) { reply_size(call, object.count()); });
}

Result<> json_objkeys(Call& call) {
  Inspection how{Kind::object, refuse_key, give_null, give_null, no_path_to};
  how.reads_content = true;
  return inspect(call, how, [&](Value object) {
    call.reply.array(object.count());
    for (const Item& member : Items(object)) reply_string(call.reply, member.name);
  });
}

// `stop` is excluded, and 0 stands for the end. A start beyond the end names the last element.
std::int64_t index_of(Value wanted, Value array, std::int64_t start, std::int64_t stop) {
  const std::size_t count = array.count();
  const std::size_t end = stop == 0 ? count : json_path::clamp_index(stop, count);
  for (const Item& item : Items(array, std::min(json_path::clamp_index(start, count), count - 1))) {
    if (item.position >= end) break;
    if (are_equal(item.value, wanted, true)) return static_cast<std::int64_t>(item.position);
  }
  return -1;
}

Result<> json_arrindex(Call& call) {
  if (call.size() > 6) return wrong_arity(call);
  TRY(const std::int64_t start, call.size() > 4 ? call.int_arg(4) : Result<std::int64_t>(0));
  TRY(const std::int64_t stop, call.size() > 5 ? call.int_arg(5) : Result<std::int64_t>(0));
  TRY(const Document wanted, json_arg(call, 3));
  Inspection how{Kind::array, refuse_path, refuse_path, refuse_path};
  how.reads_content = true;
  return inspect(call, how, [&](Value array) {
    call.reply.integer(index_of(wanted.root(), array, start, stop));
  });
}

Result<> json_debug_memory(Call& call) {
  const Outcome give_none = [](Call& its) -> Result<> {
    its.reply.array(0);
    return {};
  };
  const Outcome give_zero = [](Call& its) -> Result<> {
    its.reply.integer(0);
    return {};
  };
  Inspection how{{}, give_none, give_zero, refuse_path};
  how.path_at = 3;
  return inspect(call, how, [&](Value value) { reply_size(call, memory_of(value)); });
}

// As in Redis, the subcommands are not commands of their own for ACL rules.
Result<> json_debug(Call& call) {
  static constexpr std::string_view kLines[] = {
      "MEMORY <key> [<path>] - Returns the bytes that the values at the path take.",
      "HELP - Returns this text.",
  };
  if (call.is(1, "MEMORY")) return call.size() < 3 ? wrong_arity(call) : json_debug_memory(call);
  if (!call.is(1, "HELP")) return fail("unknown subcommand - try `JSON.DEBUG HELP`");
  call.reply.array(std::size(kLines));
  for (const Bytes line : kLines) call.reply.bulk(line);
  return {};
}

constexpr commands::KeySpec kAfterMemory = {
    .flags = kKeyRead, .begin = commands::KeySpec::Begin::keyword, .index = 1, .keyword = "MEMORY"};

constexpr CommandSpec kTable[] = {
    json_command({.name = "json.arrindex",
                  .summary = "Returns the first index of a value in the arrays at a path.",
                  .complexity = "O(V+N) for V visited values and arrays of size N.",
                  .since = "1.0.0",
                  .arity = at_least(4),
                  .flags = Flag::readonly,
                  .syntax = "key path value [range: start:integer [stop:integer]]",
                  .run = json_arrindex}),
    json_command({.name = "json.arrlen",
                  .summary = "Returns the lengths of the arrays at a path.",
                  .complexity = "O(V) for V values that the path visits.",
                  .since = "1.0.0",
                  .arity = at_least(2),
                  .flags = Flag::readonly,
                  .syntax = "key [path]",
                  .run = json_arrlen}),
    json_command({.name = "json.debug",
                  .summary = "Returns the memory of the values at a path, in bytes.",
                  .complexity = "O(V) for V values that the path visits.",
                  .since = "1.0.0",
                  .arity = at_least(2),
                  .flags = Flag::readonly | Flag::movable_keys,
                  .keys = {kAfterMemory},
                  .syntax = "MEMORY key [path]",
                  .run = json_debug}),
    json_command({.name = "json.objkeys",
                  .summary = "Returns the names of the members of the objects at a path.",
                  .complexity = "O(V+N) for V visited values and a reply of size N.",
                  .since = "1.0.0",
                  .arity = at_least(2),
                  .flags = Flag::readonly,
                  .syntax = "key [path]",
                  .run = json_objkeys}),
    json_command({.name = "json.objlen",
                  .summary = "Counts the members of the objects at a path.",
                  .complexity = "O(V) for V values that the path visits.",
                  .since = "1.0.0",
                  .arity = at_least(2),
                  .flags = Flag::readonly,
                  .syntax = "key [path]",
                  .run = json_objlen}),
    json_command({.name = "json.strlen",
                  .summary = "Returns the lengths of the strings at a path, in bytes.",
                  .complexity = "O(V+N) for V visited values and strings of size N.",
                  .since = "1.0.0",
                  .arity = at_least(2),
                  .flags = Flag::readonly,
                  .syntax = "key [path]",
                  .run = json_strlen}),
    json_command({.name = "json.type",
                  .summary = "Returns the types of the values at a path.",
                  .complexity = "O(V) for V values that the path visits.",
                  .since = "1.0.0",
                  .arity = at_least(2),
                  .flags = Flag::readonly,
                  .syntax = "key [path]",
                  .run = json_type}),
};
static_assert(valid(kTable));

}  // namespace

commands::Family inspecting_commands() { return kTable; }

}  // namespace banyan::json_commands
