#include "protocols/active/edit.h"

#include <algorithm>

#include "base/hash.h"
#include "base/number.h"
#include "base/take_until.h"
#include "data/store/entry.h"
#include "data/vector_sets/exact_element.h"
#include "protocols/active/lifetime_marks.h"
#include "resp/by_server.h"

namespace banyan::active {

namespace {

using Action = Edit::Action;

// How the words after the key are parsed.
enum class Shape : std::uint8_t {
  nothing,   // no words, or words that the merge ignores
  names,     // the names of cells
  pairs,     // name, value
  scores,    // value, name
  fields,    // ... FIELDS count names
  value,     // the value of the only cell
  expiring,  // value [PXAT milliseconds]
  one,       // adds 1
  amount,
  name_amount,
  amount_name,
};

struct Reading {
  Bytes name;
  Action action;
  Type type = Type::string;
  Shape shape = Shape::nothing;
  std::size_t words_min = 3;
  Change change = Change::other;
};

// All commands that site_rules.cc lets into the log, sorted by name.
constexpr Reading kReadings[] = {
    {"append", Action::change},
    {"bf.add", Action::change, Type::filter, Shape::nothing, 3, Change::items},
    {"bf.insert", Action::change, Type::filter},
    {"bf.loadchunk", Action::change, Type::filter},
    {"bf.madd", Action::change, Type::filter, Shape::nothing, 3, Change::items},
    {"bf.reserve", Action::change, Type::filter},
    {"bitfield", Action::change, Type::string, Shape::nothing, 4, Change::range},
    {"cf.add", Action::change, Type::filter},
    {"cf.addnx", Action::change, Type::filter},
    {"cf.compact", Action::change, Type::filter, Shape::nothing, 2},
    {"cf.del", Action::change, Type::filter},
    {"cf.insert", Action::change, Type::filter},
    {"cf.insertnx", Action::change, Type::filter},
    {"cf.loadchunk", Action::change, Type::filter},
    {"cf.reserve", Action::change, Type::filter},
    {"cms.incrby", Action::change, Type::filter},
    {"cms.initbydim", Action::change, Type::filter},
    {"cms.initbyprob", Action::change, Type::filter},
    {"decr", Action::change, Type::string, Shape::one, 2, Change::sum},
    {"decrby", Action::change, Type::string, Shape::amount, 3, Change::sum},
    {"del", Action::remove_key, Type::string, Shape::nothing, 2},
    {"hdel", Action::remove, Type::hash, Shape::names},
    {"hincrby", Action::change, Type::hash, Shape::name_amount, 4, Change::sum},
    {"hincrbyfloat", Action::change, Type::hash, Shape::name_amount, 4, Change::real_sum},
    {"hmset", Action::put, Type::hash, Shape::pairs, 4},
    {"hpersist", Action::change, Type::hash, Shape::fields, 5, Change::field_deadline},
    {"hpexpireat", Action::change, Type::hash, Shape::fields, 6, Change::field_deadline},
    {"hset", Action::put, Type::hash, Shape::pairs, 4},
    {"hsetex", Action::repair, Type::hash, Shape::nothing, 8},
    {"hsetnx", Action::put, Type::hash, Shape::pairs, 4},
    {"incr", Action::change, Type::string, Shape::one, 2, Change::sum},
    {"incrby", Action::change, Type::string, Shape::amount, 3, Change::sum},
    {"incrbyfloat", Action::change, Type::string, Shape::amount, 3, Change::real_sum},
    {"json.arrappend", Action::change, Type::document, Shape::nothing, 4, Change::path},
    {"json.arrinsert", Action::change, Type::document, Shape::nothing, 4, Change::path},
    {"json.arrpop", Action::change, Type::document, Shape::nothing, 4, Change::path},
    {"json.arrtrim", Action::change, Type::document, Shape::nothing, 4, Change::path},
    {"json.del", Action::change, Type::document, Shape::nothing, 3, Change::path},
    {"json.numincrby", Action::change, Type::document, Shape::nothing, 4, Change::path},
    {"json.set", Action::change, Type::document, Shape::nothing, 4, Change::path},
    {"json.strappend", Action::change, Type::document, Shape::nothing, 4, Change::path},
    {"linsert", Action::list, Type::list, Shape::nothing, 5},
    {"lpop", Action::list, Type::list, Shape::nothing, 2},
    {"lpush", Action::list, Type::list},
    {"lrem", Action::list, Type::list, Shape::nothing, 4},
    {"lset", Action::list, Type::list, Shape::nothing, 4},
    {"ltrim", Action::list, Type::list, Shape::nothing, 4},
    {"mset", Action::put, Type::string, Shape::value},
    {"msetnx", Action::put, Type::string, Shape::value},
    {"persist", Action::deadline, Type::string, Shape::nothing, 2},
    {"pexpireat", Action::deadline},
    {"pfadd", Action::change, Type::string, Shape::nothing, 2},
    {"pfcount", Action::change, Type::string, Shape::nothing, 2},
    {"restore", Action::put, Type::filter, Shape::nothing, 4},
    {"rpop", Action::list, Type::list, Shape::nothing, 2},
    {"rpush", Action::list, Type::list},
    {"sadd", Action::put, Type::set, Shape::names},
    {"set", Action::put, Type::string, Shape::expiring},
    {"setbit", Action::change, Type::string, Shape::nothing, 4, Change::bit},
    {"setnx", Action::put, Type::string, Shape::value},
    {"setrange", Action::change, Type::string, Shape::nothing, 4, Change::range},
    {"srem", Action::remove, Type::set, Shape::names},
    {"topk.add", Action::change, Type::filter},
    {"topk.incrby", Action::change, Type::filter},
    {"topk.reserve", Action::change, Type::filter},
    {"unlink", Action::remove_key, Type::string, Shape::nothing, 2},
    {"vadd", Action::put, Type::vector_set, Shape::nothing, 7},
    {"vrem", Action::remove, Type::vector_set, Shape::names},
    {"xack", Action::group, Type::stream, Shape::nothing, 4},
    {"xadd", Action::put, Type::stream, Shape::nothing, 5},
    {"xcfgset", Action::group, Type::stream, Shape::nothing, 4},
    {"xclaim", Action::group, Type::stream, Shape::nothing, 6},
    {"xdel", Action::remove, Type::stream, Shape::names},
    {"xgroup", Action::group, Type::stream, Shape::nothing, 4},
    {"xidmprecord", Action::group, Type::stream, Shape::nothing, 5},
    {"xnack", Action::group, Type::stream, Shape::nothing, 7},
    {"xsetid", Action::group, Type::stream},
    {"xtrim", Action::trim, Type::stream, Shape::nothing, 4},
    {"zadd", Action::put, Type::sorted_set, Shape::scores, 4},
    {"zincrby", Action::change, Type::sorted_set, Shape::amount_name, 4, Change::real_sum},
    {"zrem", Action::remove, Type::sorted_set, Shape::names},
};
static_assert(std::ranges::is_sorted(kReadings, {}, &Reading::name));

// A DUMP of a document begins with the type of module values, and the name "ReJSON-RL".
bool is_dump_of_document(Bytes value) {
  return value.starts_with("\x07\x81\x45\xe2\x52\x38\xdf\x91\x2c");
}

const Reading* reading_of(const Write& write) {
  const std::string name = lower(write.words[0]);
  const auto found = std::ranges::lower_bound(kReadings, Bytes(name), {}, &Reading::name);
  const Reading* reading = found != std::end(kReadings) && found->name == name ? found : nullptr;
  return reading != nullptr && write.words.size() >= reading->words_min ? reading : nullptr;
}

void read_cells(Shape shape, std::span<const Bytes> rest, Edit& edit) {
  const auto add = [&](Bytes name, Bytes amount) {
    edit.cells.push_back({name});
    edit.amount = parse_long_double(amount).value_or(0);
  };
  switch (shape) {
    case Shape::nothing:
      return edit.cells.push_back({});
    case Shape::fields:
      edit.amount = parse_long_double(rest[0]).value_or(INT64_MAX);
      rest = rest.subspan(equals_ignoring_case(rest[0], "FIELDS") ? 2 : 3);
      [[fallthrough]];
    case Shape::names:
      for (const Bytes name : rest) edit.cells.push_back({name});
      return;
    case Shape::pairs:
    case Shape::scores:
      for (std::size_t i = 0; i + 1 < rest.size(); i += 2)
        edit.cells.push_back(shape == Shape::pairs ? Edit::Cell{rest[i], rest[i + 1]}
                                                   : Edit::Cell{rest[i + 1], rest[i]});
      return;
    case Shape::value:
    case Shape::expiring:
      edit.cells.push_back({{}, rest.empty() ? Bytes() : rest[0]});
      edit.replaces = true;
      edit.deadline = shape == Shape::expiring && rest.size() == 3
                          ? parse_int(rest[2]).value_or(kNoExpiry)
                          : kNoExpiry;
      return;
    case Shape::one:
      return add({}, "1");
    case Shape::amount:
      return add({}, rest[0]);
    case Shape::name_amount:
      return add(rest[0], rest[1]);
    case Shape::amount_name:
      return add(rest[1], rest[0]);
  }
}

// Parses the details that the shapes do not cover.
void read_particulars(const Write& write, Edit& edit) {
  const std::vector<Bytes>& words = write.words;
  switch (write.name) {
    case short_name("decr"):
    case short_name("decrby"):
      edit.amount = -edit.amount;
      return;
    case short_name("hsetex"):  // key PXAT milliseconds FIELDS 1 name value
      edit.cells = {{words[6], words[7]}};
      return;
    case short_name("restore"):
      edit.cells[0].value = words[3];
      if (is_dump_of_document(words[3])) edit.type = Type::document;
      return;
    case short_name("json.set"):
      if (words[2] != "$") return;
      edit.action = Action::put;
      edit.cells[0].value = words[3];
      return;
    case short_name("vadd"):
      edit.cells = {{words[vector_sets::kNameWord], write.raw}};
      return;
    case short_name("xadd"):  // key [MAXLEN 0] id ...; MAXLEN 0 creates an empty stream
      edit.cells = {{words[2], write.raw}};
      edit.is_addition = true;
      if (!equals_ignoring_case(words[2], "MAXLEN")) return;
      edit.action = Action::group;
      return;
    case short_name("xtrim"):
      edit.cells = {{write.note ? write.note->content : Bytes()}};
      return;
    case short_name("xgroup"):
      edit.is_addition = equals_ignoring_case(words[1], "CREATE");
      return;
    case short_name("lpush"):
    case short_name("rpush"):
    case short_name("linsert"):
      edit.is_addition = true;
      return;
    default:
      if (edit.action != Action::deadline) return;
      edit.deadline = words.size() > 2 ? parse_int(words[2]).value_or(kNoExpiry) : kNoExpiry;
  }
}

void read_lifetime(const Write& write, Edit& edit) {
  const Beginning marked = edit.is_addition ? beginning_in(write.words[0]) : Beginning::none;
  edit.begins_key = edit.replaces || edit.whole != 0 || marked == Beginning::key;
  edit.begins_cells = edit.action == Action::put || marked != Beginning::none;
  edit.is_emptied = write.words[0] == resp::kDeletionOfEmptied;
  if (!write.note) return;
  if (Bytes content = write.note->content; edit.is_expiry && write.note->kind == Note::below)
    edit.expired_at = parse_int(take_until(content, '='));
  if (edit.action != Action::deadline && edit.change != Change::field_deadline) return;
  const std::optional<Revival> revival = Revival::of(write);
  if (!revival || edit.cells.empty()) return;
  Writes writes(revival->commands, 0, 0);
  const Write& first = *writes.next();
  const Type type = read_edit(first, first.keys().first).type;
  if (edit.action != Action::deadline && type != Type::hash) return;
  edit.is_revival = edit.is_addition = true;
  edit.type = type;
}

}  // namespace

Type type_of(const store::Entry& entry) {
  switch (shape_of(entry.type())) {
    case values::Shape::string:
      return Type::string;
    case values::Shape::list:
      return Type::list;
    case values::Shape::set:
      return Type::set;
    case values::Shape::sorted_set:
      return Type::sorted_set;
    case values::Shape::hash:
      return Type::hash;
    case values::Shape::stream:
      return Type::stream;
    case values::Shape::opaque:
      break;
  }
  if (entry.type() == values::Type::vector_set) return Type::vector_set;
  return entry.type() == values::Type::document ? Type::document : Type::filter;
}

Edit read_edit(const Write& write, std::size_t word) {
  const Reading* const reading = reading_of(write);
  if (reading == nullptr) return {};
  Edit edit{.action = reading->action,
            .type = reading->type,
            .key = write.words[word],
            .change = reading->change};
  read_cells(reading->shape, std::span(write.words).subspan(word + 1), edit);
  edit.is_expiry = (edit.action == Action::remove_key || write.name == short_name("hdel")) &&
                   resp::is_by_server(write.words[0]);
  edit.is_addition = edit.action == Action::put ||
                     (edit.action == Action::change && reading->shape != Shape::fields);
  read_particulars(write, edit);
  if (write.note && write.note->kind == Note::whole && edit.action == Action::remove_key)
    edit.whole = parse_unsigned(write.note->content).value_or(0);
  if (write.note && write.note->kind == Note::repair && edit.action == Action::put) {
    edit.action = Action::repair;
    edit.replaces = edit.is_addition = false;
    edit.deadline.reset();
  }
  read_lifetime(write, edit);
  return edit;
}

bool is_list_write(const Write& write) {
  const Reading* const reading = reading_of(write);
  if (reading == nullptr) return false;
  const bool may_revive = reading->action == Action::deadline && write.note;
  return (may_revive ? read_edit(write, 1).type : reading->type) == Type::list;
}

bool is_obeyed(const Write& write) {
  // Sentinels discover each other through this channel, and the Sentinels of two sites must stay
  // apart.
  if (write.is_message()) return write.words.size() > 1 && write.words[1] != "__sentinel__:hello";
  return write.is_flush() || write.is_function() || write.is_catalog() ||
         reading_of(write) != nullptr;
}

std::uint64_t name_hash(Bytes text, std::uint64_t seed, bool has_length) {
  return hash_bytes(text, {0x9E3779B97F4A7C15 ^ seed,
                           0xD1B54A32D192ED03 * (has_length ? 2 * text.size() + 3 : 1)});
}

Bytes library_in(const Command& words) {
  const std::uint64_t verb = words.size() > 2 ? short_name(words[1]) : 0;
  if (verb != short_name("load")) return verb == short_name("delete") ? words[2] : Bytes();
  Bytes name = words.back().substr(words.back().find('=') + 1);
  name.remove_prefix(name.starts_with('"') || name.starts_with('\'') ? 1 : 0);
  return name.substr(0, name.find_first_of(" \t\r\n\"'"));
}

Command put_command(Type type, Bytes key, const Edit::Cell& cell) {
  if (type == Type::set) return {"SADD", key, cell.name};
  if (type == Type::hash) return {"HSET", key, cell.name, cell.value};
  if (type == Type::sorted_set) return {"ZADD", key, cell.value, cell.name};
  if (type == Type::vector_set) return Writes(cell.value, 0, 0).next()->words;
  if (type == Type::document && !is_dump_of_document(cell.value))
    return {"JSON.SET", key, "$", cell.value};
  if (type == Type::filter || type == Type::document)
    return {"RESTORE", key, "0", cell.value, "REPLACE"};
  return {"SET", key, cell.value, "KEEPTTL"};
}

Command remove_command(Type type, Bytes key, Bytes cell) {
  if (type == Type::set) return {"SREM", key, cell};
  if (type == Type::hash) return {"HDEL", key, cell};
  if (type == Type::sorted_set) return {"ZREM", key, cell};
  if (type == Type::vector_set) return {"VREM", key, cell};
  return {"DEL", key};
}

Command add_command(Type type, Bytes key, const Edit::Cell& cell, bool is_real) {
  if (type == Type::sorted_set) return {"ZINCRBY", key, cell.value, cell.name};
  if (type == Type::hash) return {is_real ? "HINCRBYFLOAT" : "HINCRBY", key, cell.name, cell.value};
  return {is_real ? "INCRBYFLOAT" : "INCRBY", key, cell.value};
}

}  // namespace banyan::active
