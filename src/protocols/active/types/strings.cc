// Strings, which include counters, bitmaps and HyperLogLogs. A string is one cell.
#include "protocols/active/types/forms.h"

namespace banyan::active {
namespace {

// SET with KEEPTTL is logged with the actual deadline, because the key may have a different one in
// other sites.
Result<> set_string(Call& call, const Rules& rules) {
  if (call.size() == 3) return run_handler(call);
  TRY(const bool has_changed, changes(call));
  const store::Entry* const entry = has_changed ? call.db.peek(call.key()) : nullptr;
  if (entry == nullptr) return {};
  if (entry->has_expiry() && has_word(call, 3, "NX")) rules.on_lock(call.arg(1));
  if (!has_word(call, 3, "KEEPTTL")) return {};
  call.effects().take_back();
  log_whole(call, call.db.number(), call.key());
  return {};
}

void read_value(Edit& edit, Rest rest, const Write& write) {
  edit.cells[0].value = rest.empty() ? Bytes() : rest[0];
  edit.replaces = true;
  const bool has_pxat = write.name == short_name("set") && rest.size() == 3;
  edit.deadline = has_pxat ? parse_int(rest[2]).value_or(kNoExpiry) : kNoExpiry;
}

void read_amount(Edit& edit, Rest rest, const Write& write) {
  const bool is_one = write.name == short_name("incr") || write.name == short_name("decr");
  edit.amount = is_one ? 1 : parse_long_double(rest[0]).value_or(0);
  if (write.name == short_name("decr") || write.name == short_name("decrby")) edit.amount *= -1;
}

std::string repair_string(const store::Entry& entry, Bytes) {
  IntegerText room;
  return resp::encode_command({"SET", entry.key(), entry.text(room), "KEEPTTL"});
}

constexpr Rule kStringCommands[] = {
    {"set", set_string, Action::put, 3, read_value},
    {"mset msetnx setnx", nullptr, Action::put, 3, read_value},
    {"decr incr", nullptr, Action::change, 2, read_amount, Change::sum},
    {"decrby incrby", nullptr, Action::change, 3, read_amount, Change::sum},
    {"incrbyfloat", add_real, Action::change, 3, read_amount, Change::real_sum},
    {"setbit", add_members, Action::change, 4, nullptr, Change::bit},
    {"bitfield setrange", nullptr, Action::change, 4, nullptr, Change::range},
    {"append", nullptr, Action::change},
    {"pfadd pfcount", nullptr, Action::change, 2},
    {"bitop pfdebug pfmerge", write_whole},
    {"delex delifeq getdel getex getset increx msetex psetex setex"}};

}  // namespace

constexpr TypeRules kStringRules{Type::string,   kStringCommands,     "SET value KEEPTTL", "DEL",
                                 "INCRBY value", "INCRBYFLOAT value", repair_string};

}  // namespace banyan::active
