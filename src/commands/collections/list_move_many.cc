// LMOVEM and BLMOVEM: a block of elements from one list to another. They are logged as a push and a
// pop, which every replica knows.
#include <algorithm>

#include "commands/collections/list_handlers.h"

namespace banyan::collections {

using namespace commands;
using encodings::ListEnd;

namespace {

// `pushed` has the elements in the order in which they were pushed. The push comes first, so that a
// list that is moved onto itself is never empty, which would cost it its expiry.
void log_block_move(Call& call, const MoveOptions& options, std::span<const Bytes> pushed,
                    bool took_all) {
  if (!call.effects().wanted()) return;
  // The pop must not take what was just pushed. For a whole list, either end gives the same result.
  const bool is_same_end = call.arg(1) == call.arg(2) && options.from == options.to;
  const bool pops_first = is_same_end && !took_all, uses_other_end = is_same_end && took_all;
  const bool at_head = (options.to == ListEnd::head) != uses_other_end;
  std::vector<Bytes> push = {at_head ? "LPUSH" : "RPUSH", call.arg(2)};
  push.insert(push.end(), pushed.begin(), pushed.end());
  if (uses_other_end) std::reverse(push.begin() + 2, push.end());
  if (!pops_first) call.effects().instead(push);
  call.effects().instead({options.from == ListEnd::head ? "LPOP" : "RPOP", call.arg(1),
                          std::to_string(pushed.size())});
  if (pops_first) call.effects().instead(push);
}

// Returns false, without a reply, if nothing can be moved.
Result<bool> move_block(Call& call, const MoveOptions& options) {
  const store::Key& source = call.key(0);
  const store::Key& target = call.key(1);
  TRY(const Database::Place place, call.db.place(source, values::Type::list));
  const std::size_t size = place ? values::ListView(place.entry()->body()).size() : 0;
  const std::size_t count = options.count_of(size);
  if (count == 0) return false;
  // Making the target may move the source's place.
  TRY(store::Entry * taker, call.db.open(target, values::Type::list));
  TRY(const OpenList giver, open_list(call, source));

  const std::size_t first = options.from == ListEnd::head ? 0 : size - count;
  std::vector<std::string> block;  // in the order that it has in the target
  block.reserve(count);
  list_of(call, giver.entry).visit(first, count, false, [&](const encodings::ListpackValue& value) {
    IntegerText room;
    block.emplace_back(value.as_text(room));
    return true;
  });
  if (options.is_one_by_one && options.from == options.to) std::ranges::reverse(block);
  std::vector<Bytes> pushed(block.begin(), block.end());
  if (options.to == ListEnd::head) std::ranges::reverse(pushed);
  list_of(call, giver.entry).erase(first, count);
  list_of(call, taker).push(options.to, pushed);

  call.db.notify(target, EventKind::list, options.to == ListEnd::head ? "lpush" : "rpush");
  note_pop(call, giver, options.from, count, count == size && taker != giver.entry);
  log_block_move(call, options, pushed, count == size);
  call.reply.array(count);
  for (const std::string& element : block) call.reply.bulk(element);
  return true;
}

}  // namespace

Result<MoveOptions> move_options(const Call& call) {
  const std::size_t at = has(call.spec.flags, Flag::blocking) ? 6 : 5;
  MoveOptions options;
  TRY(options.from, end_arg(call, 3));
  TRY(options.to, end_arg(call, 4));
  if (call.size() == at) return options;
  options.is_exact = call.is(at, "exactly");
  if (call.size() != at + 3 || (!options.is_exact && !call.is(at, "count")))
    return fail(Errc::syntax);
  const auto count = parse_int(call.arg(at + 1));
  if (!count || *count < 1) return fail("count should be greater than 0");
  options.count = static_cast<std::size_t>(*count);
  options.is_one_by_one = call.is(at + 2, "obo");
  if (!options.is_one_by_one && !call.is(at + 2, "bulk")) return fail(Errc::syntax);
  return options;
}

Result<> lmovem(Call& call) {
  TRY(const MoveOptions options, move_options(call));
  TRY(const bool moved, move_block(call, options));
  if (!moved) call.reply.null_array();
  return {};
}

Result<> blmovem(Call& call) {
  TRY(const MoveOptions options, move_options(call));
  TRY(const UnixMs deadline, call.timeout_arg(5));
  TRY(const bool moved, move_block(call, options));
  if (moved) return {};
  return call.wait_for_keys(deadline, TimeoutReply::null_array, {.keys = 1});
}

}  // namespace banyan::collections
