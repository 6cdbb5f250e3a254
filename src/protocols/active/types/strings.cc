// Strings, which include counters, bitmaps and HyperLogLogs. A string is one cell.
#include "base/number.h"
#include "protocols/active/commuting.h"
#include "protocols/active/types/forms.h"

namespace banyan::active {
namespace {

// SET is logged with the actual deadline and without conditions, because the key may have another
// deadline or value in other sites.
Result<> set_string(Call& call, const Rules& rules) {
  if (call.size() == 3) return run_handler(call);
  TRY(const bool has_changed, changes(call));
  const store::Entry* const entry = has_changed ? call.db.peek(call.key()) : nullptr;
  if (entry == nullptr) return {};
  if (entry->has_expiry() && find_word(call, "nx", 3) != 0) rules.on_lock(call.arg(1));
  if (call.size() == 5 && entry->has_expiry() && !find_word(call, "keepttl", 3)) return {};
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

bool BitRanges::take(const Write& write, const Author& by) {
  const std::vector<Bytes>& words = write.words;
  const auto number = [](Bytes word, std::size_t from) {
    return parse_unsigned(word.substr(std::min(from, word.size()))).value_or(0);
  };
  if (write.name == short_name("setrange"))
    return add({number(words[2], 0) * 8, words[3].size() * 8}, by);
  bool commutes = true;
  std::string overflow = "wrap";
  for (std::size_t i = 2; i + 3 < words.size(); ++i) {
    const std::uint64_t verb = short_name(words[i]);
    if (verb == short_name("overflow")) overflow = lower(words[i + 1]);
    if (verb != short_name("set") && verb != short_name("incrby")) continue;
    const std::uint64_t bits = number(words[i + 1], 1);
    Range range{
        words[i + 2].starts_with('#') ? number(words[i + 2], 1) * bits : number(words[i + 2], 0),
        bits};
    if (verb == short_name("incrby") && overflow != "fail") range.kind = overflow;
    if (range.kind == "sat")
      range.kind = lower(words[i + 1]) + (words[i + 3].starts_with('-') ? "-" : "+");
    commutes = add(range, by) && commutes;
  }
  return commutes;
}

bool BitRanges::add(const Range& range, const Author& by) {
  bits_max_ = std::max(bits_max_, range.bits);
  writes_[range].add(by.dot);
  for (auto each = writes_.lower_bound({range.first - std::min(range.first, bits_max_)});
       each != writes_.end() && each->first.first < range.first + range.bits; ++each) {
    const auto& [other, writes] = *each;
    if (other.first + other.bits > range.first && (range.kind.empty() || other != range) &&
        !by.has_seen(writes))
      return false;
  }
  return true;
}

}  // namespace banyan::active
