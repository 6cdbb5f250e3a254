// Lists. They have no cells; list_history.h merges their writes. A change logs the former length.
#include "base/size.h"
#include "commands/collections/list_handlers.h"
#include "data/values/list.h"
#include "protocols/active/types/forms.h"

namespace banyan::active {
namespace {

const store::Entry* find_list(Call& call, const store::Key& key) {
  const store::Entry* const entry = call.db.peek(key);
  return entry != nullptr && entry->type() == values::Type::list ? entry : nullptr;
}

// Returns the indexes for Note::list. It must be called before the command runs.
std::string places_of(Call& call, const values::ListView& list) {
  const auto size = static_cast<std::int64_t>(list.size());
  const std::int64_t number = parse_int(call.arg(call.size() > 2 ? 2 : 1)).value_or(0);
  if (call.spec.name == "lset") return "," + std::to_string(number < 0 ? number + size : number);
  const bool inserts = call.spec.name == "linsert", is_backward = !inserts && number < 0;
  if (!inserts && call.spec.name != "lrem") return "";
  const std::uint64_t wanted = inserts ? 1
                               : number == 0
                                   ? UINT64_MAX
                                   : static_cast<std::uint64_t>(std::abs(std::max(number, -size)));
  const auto value = encodings::ListpackValue::of(call.arg(3));
  std::vector<std::int64_t> found;
  std::int64_t at = is_backward ? size - 1 : 0;
  list.visit(static_cast<std::size_t>(at), list.size(), is_backward, [&](const auto& element) {
    if (element.equals(value)) found.push_back(at + (inserts && call.is(2, "after") ? 1 : 0));
    at += is_backward ? -1 : 1;
    return found.size() < wanted;
  });
  std::ranges::sort(found);
  std::string text;
  for (const std::int64_t place : found) text += "," + std::to_string(place);
  return text;
}

// Returns the hashes for Note::list, unless there are very many. It must be called before the
// command runs.
std::string hashes_of(Call& call, const values::ListView& list) {
  constexpr std::size_t kHashesMax = 10'000;
  const Bytes name = call.spec.name.substr(call.spec.name.starts_with('b') ? 1 : 0);
  if (name == "linsert" || name == "lrem" || name.ends_with("pushx")) return "";
  const auto number = [&](std::size_t word) { return parse_int(call.arg(word)).value_or(0); };
  const std::size_t size = list.size(), last = call.size() - 1;
  std::array<Range, 2> removed{};
  if (name == "ltrim") {
    const Range kept = clamp_range(number(2), number(3), size);
    removed = {{{0, kept.first}, {kept.first + kept.count, size - kept.first - kept.count}}};
  } else if (name == "lset") {
    removed[0] = clamp_range(number(2), number(2), size);
  } else if (name == "lmovem") {
    const auto options = collections::move_options(call).value_or(collections::MoveOptions{});
    const std::size_t count = options.count_of(size);
    removed[0] = {options.from == encodings::ListEnd::head ? 0 : size - count, count};
  } else {
    const bool has_count = name == "lmpop"
                               ? number(last) > 0
                               : name == call.spec.name && name.size() == 4 && last == 2;
    const std::size_t count =
        std::min(has_count ? static_cast<std::size_t>(number(last)) : 1, size);
    const bool is_left = name == "lpop" || (name == "lmove" && call.is(3, "left")) ||
                         (name == "lmpop" && call.is(has_count ? last - 2 : last, "left"));
    removed[0] = {is_left ? 0 : size - count, count};
  }
  if (removed[0].count + removed[1].count > kHashesMax) return "";
  Packer out{",#"};
  IntegerText room;
  for (const Range range : removed)
    if (range.count > 0)
      list.visit(range.first, range.count, false, [&](const auto& element) {
        return out.hash(name_hash(element.as_text(room))), true;
      });
  return std::move(out.bytes);
}

// These commands take their elements from the first of their keys that is a list.
Result<> change_list(Call& call, const Rules&) {
  std::size_t length = 0;
  std::string places;
  for (std::size_t i = 0; i < call.keys.size() && length == 0; ++i)
    if (const store::Entry* const entry = find_list(call, call.keys[i])) {
      const values::ListView list(entry->body());
      length = list.size();
      places = places_of(call, list) + hashes_of(call, list);
    }
  TRY(const bool has_changed, changes(call));
  if (!has_changed) return {};
  if (call.effects().verbatim() && (call.spec.name == "lpop" || call.spec.name == "rpop")) {
    call.effects().instead({"PING", note_text(Note::list, std::to_string(length) + places)});
    call.effects().instead(call.words);  // the most frequent commands need no copy of their words
    return log_if_gone(call, call.arg(1)), Result<>();
  }
  Words words = logged(call);
  call.effects().take_back();
  const std::uint64_t name = short_name(words[0]);
  if (name == short_name("lpushx") || name == short_name("rpushx")) {
    words[0].pop_back();
    return log(call, words), Result<>();
  }
  // A move is logged with its push first, so that a list that is rotated onto itself is never
  // empty.
  if (name == short_name("lmove") || equals_ignoring_case(words[0], "rpoplpush")) {
    const bool from_head = words.size() > 3 && equals_ignoring_case(words[3], "left");
    const bool to_head = words.size() < 5 || equals_ignoring_case(words[4], "left");
    IntegerText room;
    const values::ListView target(find_list(call, call.db.key(words[2]))->body());
    const auto moved = target.peek(to_head ? encodings::ListEnd::head : encodings::ListEnd::tail);
    call.effects().instead({to_head ? "LPUSH" : "RPUSH", words[2], moved.as_text(room)});
    if (words[1] == words[2]) ++length;
    words = {from_head ? "LPOP" : "RPOP", words[1]};
  }
  call.effects().instead({"PING", note_text(Note::list, std::to_string(length) + places)});
  log(call, words);
  log_if_gone(call, words[1]);
  return {};
}

// The handler logs a push and a pop, in either order.
Result<> move_elements(Call& call, const Rules&) {
  const store::Entry* const source = find_list(call, call.key());
  if (source == nullptr) return run_handler(call);
  const values::ListView list(source->body());
  std::size_t length = list.size();
  const std::string hashes = hashes_of(call, list);
  TRY(const bool has_changed, changes(call));
  if (!has_changed) return {};
  const std::vector<Words> all = all_logged(call);
  call.effects().take_back();
  // Deletions of keys that had expired come first, and stay in the log.
  for (const Words& words : std::span(all).last(2)) {
    if (words[0].ends_with("POP"))
      call.effects().instead({"PING", note_text(Note::list, std::to_string(length) + hashes)});
    else if (words[1] == call.arg(1))
      length += words.size() - 2;
    log(call, words);
  }
  log_if_gone(call, call.arg(1));
  return {};
}

void read_push(Edit& edit, Rest, const Write&) { edit.is_addition = true; }

constexpr Rule kListCommands[] = {
    {"lpush rpush", nullptr, Action::list, 3, read_push},
    {"linsert", change_list, Action::list, 5, read_push},
    {"lpop rpop", change_list, Action::list, 2},
    {"lrem lset ltrim", change_list, Action::list, 4},
    {"blmove blmpop blpop brpop brpoplpush lmove lmpop lpushx rpoplpush rpushx", change_list},
    {"blmovem lmovem", move_elements}};

}  // namespace

constexpr TypeRules kListRules{Type::list, kListCommands};

}  // namespace banyan::active
