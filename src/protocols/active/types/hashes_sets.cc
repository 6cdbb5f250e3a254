// Hashes, sets and sorted sets. Each field or member is a cell; a score is the value of its cell.
#include "data/values/hash_value.h"
#include "data/values/set.h"
#include "data/values/sorted_set.h"
#include "protocols/active/types/forms.h"

namespace banyan::active {
namespace {

// The name of a cell is word `kName` of a pair, and the other word is its value or increment.
template <std::size_t kName>
void read_pairs(Edit& edit, Rest rest, const Write&) {
  edit.cells.clear();
  for (; rest.size() > 1; rest = rest.subspan(2))
    edit.cells.push_back({rest[kName], rest[1 - kName]});
}

template <std::size_t kName>
void read_increment(Edit& edit, Rest rest, const Write&) {
  edit.cells[0].name = rest[kName];
  edit.amount = parse_long_double(rest[1 - kName]).value_or(0);
}

// [milliseconds] FIELDS count names
void read_field_deadline(Edit& edit, Rest rest, const Write& write) {
  edit.is_addition = false;
  edit.amount = parse_long_double(rest[0]).value_or(INT64_MAX);
  read_names(edit, rest.subspan(equals_ignoring_case(rest[0], "FIELDS") ? 2 : 3), write);
}

// The log has HSETEX only as a repair.
void read_repair(Edit& edit, Rest rest, const Write&) { edit.cells[0] = {rest[4], rest[5]}; }

std::string repair_field(const store::Entry& entry, Bytes cell) {
  values::HashRoom room;
  const auto field = values::HashView(entry.body()).find(cell, room);
  if (!field) return "";
  if (field->expiry == kNoExpiry)
    return resp::encode_command({"HSET", entry.key(), cell, field->value});
  return resp::encode_command({"HSETEX", entry.key(), "PXAT", std::to_string(field->expiry),
                               "FIELDS", "1", cell, field->value});
}

constexpr Rule kHashCommands[] = {
    {"hmset hset hsetnx", nullptr, Action::put, 4, read_pairs<0>},
    {"hdel", if_changed<log_emptying>, Action::remove, 3, read_names},
    {"hincrby", nullptr, Action::change, 4, read_increment<0>, Change::sum},
    {"hincrbyfloat", add_real, Action::change, 4, read_increment<0>, Change::real_sum},
    {"hpersist", nullptr, Action::change, 5, read_field_deadline, Change::field_deadline},
    {"hpexpireat", if_changed<log_emptying>, Action::change, 6, read_field_deadline,
     Change::field_deadline},
    {"hsetex", if_changed<log_emptying>, Action::repair, 8, read_repair},
    {"hexpire hexpireat hgetdel hgetex hpexpire", if_changed<log_emptying>},
    {"himport|set", write_whole}};

// The handler logs a pop of all members as DEL, which does not say what the client has received.
Result<> pop_members(Call& call, const Rules& rules) {
  const store::Entry* const entry = call.size() == 3 ? call.db.peek(call.key()) : nullptr;
  if (entry == nullptr || entry->type() != values::Type::set ||
      std::cmp_less(parse_int(call.arg(2)).value_or(0), values::Set::of(entry->body()).size()))
    return if_changed<log_emptying>(call, rules);
  Words words{"SREM", std::string(call.arg(1))};
  IntegerText room;
  values::Set::of(entry->body()).for_each([&](const auto& each) {
    words.emplace_back(each.as_text(room));
  });
  TRY_DO(run_handler(call));
  log_instead(call, words);
  log_if_gone(call, call.arg(1));
  return {};
}

void log_move(Call& call) {
  call.effects().instead({"SADD", call.arg(2), call.arg(3)});
  call.effects().instead({"SREM", call.arg(1), call.arg(3)});
  log_if_gone(call, call.arg(1));
}

constexpr Rule kSetCommands[] = {{"sadd", add_members, Action::put, 3, read_names},
                                 {"srem", if_changed<log_emptying>, Action::remove, 3, read_names},
                                 {"spop", pop_members},
                                 {"smove", if_changed<log_move>},
                                 {"sdiffstore sinterstore sunionstore", write_whole}};

std::string repair_score(const store::Entry& entry, Bytes cell) {
  const auto score = values::SortedSetView(entry.body()).score(cell);
  return score ? resp::encode_command({"ZADD", entry.key(), format_double(*score), cell}) : "";
}

constexpr Rule kSortedSetCommands[] = {
    {"zadd", add_members, Action::put, 4, read_pairs<1>},
    {"zincrby", nullptr, Action::change, 4, read_increment<1>, Change::real_sum},
    {"zrem", if_changed<log_emptying>, Action::remove, 3, read_names},
    {"bzmpop bzpopmax bzpopmin zmpop zpopmax zpopmin", if_changed<log_emptying>},
    {"zremrangebylex zremrangebyrank zremrangebyscore", if_changed<log_emptying>},
    {"zdiffstore zinterstore zrangestore zunionstore", write_whole},
    {"georadius georadiusbymember geosearchstore", write_whole},
    {"geoadd"}};

}  // namespace

constexpr TypeRules kHashRules{Type::hash,  kHashCommands,        "HSET name value",
                               "HDEL name", "HINCRBY name value", "HINCRBYFLOAT name value",
                               repair_field};
constexpr TypeRules kSetRules{Type::set, kSetCommands, "SADD name", "SREM name"};
constexpr TypeRules kSortedSetRules{Type::sorted_set, kSortedSetCommands,   "ZADD value name",
                                    "ZREM name",      "ZINCRBY value name", "ZINCRBY value name",
                                    repair_score};

}  // namespace banyan::active
