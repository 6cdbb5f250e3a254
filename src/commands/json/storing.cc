// The commands that store, merge and delete values of any kind.
#include <map>

#include "commands/json/change.h"
#include "commands/json/families.h"
#include "data/documents/name_index.h"

namespace banyan::json_commands {

namespace {

struct SetOptions {
  bool only_new = false, only_existing = false;
  std::optional<documents::Precision> precision;
  bool merges = false;
};

// Where a value goes: to the root, in place of the matches, or into them as a new member.
struct Assignment {
  Document value;
  Bytes text = {};  // of the value, unless that was rounded
  bool is_root = false;
  Matches matches = {};
  std::string new_name = {};  // encoded
  std::size_t added_bytes = 0, removed_bytes = 0;
  bool is_too_deep = false;
};

Result<documents::Precision> precision_arg(const Call& call, std::size_t i) {
  using enum documents::Precision;
  constexpr std::pair<Bytes, documents::Precision> kNames[] = {
      {"FP16", fp16}, {"BF16", bf16}, {"FP32", fp32}, {"FP64", fp64}};
  for (const auto& [name, precision] : kNames)
    if (call.is(i, name)) return precision;
  return fail("invalid FPHA type");
}

Result<SetOptions> read_set_options(const Call& call, bool merges) {
  SetOptions options;
  options.merges = merges;
  for (std::size_t i = 4; i < call.size(); ++i) {
    const bool takes_condition = !merges && !options.only_new && !options.only_existing;
    if (takes_condition && (call.is(i, "NX") || call.is(i, "XX"))) {
      (call.is(i, "NX") ? options.only_new : options.only_existing) = true;
    } else if (!call.is(i, "FORMAT") && (merges || !call.is(i, "FPHA"))) {
      return fail(Errc::syntax);
    } else if (++i == call.size()) {
      return wrong_arity(call);
    } else if (call.is(i - 1, "FPHA")) {
      TRY(options.precision, precision_arg(call, i));
    } else if (!call.is(i, "JSON") && !call.is(i, "STRING")) {
      return fail("wrong format: the value must be JSON text");
    }
  }
  return options;
}

// A path without a match can add a member, if it is static and its parent is an object.
Result<> find_places(Change& change, const Path& path, const SetOptions& options, Assignment& to) {
  Selector selector(change.root());
  TRY(to.matches, change.allowance().locate(selector, path.segments));
  const bool exists = !to.matches.empty();
  if (!options.merges) json_path::keep_outermost(to.matches);
  if (exists ? !options.only_new : options.only_existing) return {};
  to.matches.clear();
  if (!path.is_static())
    return fail("wrong static path: only names and indexes can lead to a new member");
  if (exists) return {};
  const json_path::Segment& last = path.segments.back();
  if (last.kind != json_path::Segment::Kind::name) return fail("array index out of range");
  documents::append_name(to.new_name, last.name);
  const Selector::Rest to_parent = std::span(path.segments).first(path.segments.size() - 1);
  TRY(to.matches, change.allowance().locate(selector, to_parent));
  return {};
}

// Returns the bytes of all locations that a merge visits, and may log.
std::size_t merge_work(Value patch, std::size_t location_bytes) {
  std::size_t work = location_bytes;
  if (patch.is(Kind::object))
    for (const Item& member : Items(patch))
      work += merge_work(member.value, location_bytes + member.name.size());
  return work;
}

Result<> check_merge_work(const Assignment& assignment, Value root) {
  const Value patch = assignment.value.root();
  const std::size_t own = merge_work(patch, 0), per_byte = merge_work(patch, 1) - own;
  std::size_t work = 0;
  for (const Match& match : assignment.matches) work += own + per_byte * match.location().size();
  if (work > bytes_allowed(root) + bytes_allowed(patch))
    return fail("the merge needs too much work; use a smaller patch or shorter names");
  return {};
}

// A merge may make an edit for each location that it visits.
Allowance::Edits edits_for(const Assignment& assignment, Bytes key, bool merges) {
  const Value value = assignment.value.root();
  const std::size_t bytes = value.text_size() + assignment.new_name.size();
  if (!merges) return {1, key.size() + bytes};
  return {merge_work(value, 1) - merge_work(value, 0), merge_work(value, key.size()) + bytes};
}

// Opens the key with this number, and reads the path and the value that follow it.
Result<Assignment> prepare(Call& call, Change& change, std::size_t key, const SetOptions& options) {
  const std::size_t at = 3 * key + 2;
  TRY_DO(change.open(key));
  TRY(Document value, json_arg(call, at + 1, options.precision));
  TRY(const Path path, path_arg(call, at));
  const Value root = change.root();
  const std::size_t size = value.root().text_size();
  Assignment to{std::move(value), options.precision ? Bytes() : call.arg(at + 1)};
  if (!root && options.only_existing) return to;
  if (!root && !path.is_root()) return fail("new objects must be created at the root");
  if (path.is_root() && !(root && options.merges)) {
    to.is_root = !root || !options.only_new;
    to.added_bytes = to.is_root ? size : 0;
    to.removed_bytes = root ? root.text_size() : 0;
    return to;
  }
  TRY_DO(find_places(change, path, options, to));
  if (options.merges) TRY_DO(check_merge_work(to, root));
  if (call.db.context().site != nullptr)
    TRY_DO(change.allowance().claim_edits(to.matches,
                                          edits_for(to, call.key(key).text, options.merges)));
  const bool adds = !to.new_name.empty();
  const std::size_t levels = depth_of(to.value.root()) + adds;
  for (const Match& match : to.matches) {
    to.is_too_deep |= !change.fits(match, levels);
    to.added_bytes += size + (adds ? Value(to.new_name.data()).text_size() + 2 : 0);
    const bool is_repeated =
        &match != to.matches.data() && (&match - 1)->value.data() == match.value.data();
    if (!adds && !options.merges && !is_repeated) to.removed_bytes += match.value.text_size();
  }
  return to;
}

// `added_bytes` is what the whole command adds to the document.
Result<> check_growth(Change& change, const Assignment& assignment, std::size_t added_bytes) {
  TRY_DO(change.check_size(added_bytes, assignment.removed_bytes));
  return change.allowance().claim_text(assignment.added_bytes, assignment.matches.size());
}

// Returns true if the patch contains no deletion, so that it is its own result on an empty object.
bool only_adds(Value patch) {
  if (!patch.is(Kind::object)) return !patch.is(Kind::null);
  for (const Item& member : Items(patch))
    if (!only_adds(member.value)) return false;
  return true;
}

// Applies a merge patch to the value at the location, which exists.
void merge(Change& change, Location& location, Value patch) {
  const Scalar empty = Scalar::empty(Kind::object);
  if (!patch.is(Kind::object)) return change.replace(location, patch);
  if (!value_at(change.root(), location).is(Kind::object)) change.replace(location, empty.value());
  const Location object = location;
  for (const Item& member : Items(patch)) {
    location += member.name.bytes();
    const bool exists = static_cast<bool>(value_at(change.root(), location));
    if (member.value.is(Kind::null)) {
      if (exists) change.remove(location);
    } else if (!exists && only_adds(member.value)) {
      change.add_member(object, member.name, member.value);
    } else {
      if (!exists) change.add_member(object, member.name, empty.value());
      merge(change, location, member.value);
    }
    location.resize(object.size());
  }
}

// Returns whether there was a place for the value. An earlier part of the command may have removed
// or filled a place, which is then left out.
bool carry_out(Change& change, Assignment& assignment, bool merges) {
  if (assignment.is_root) {
    change.set_root(std::move(assignment.value), assignment.text);
    return true;
  }
  const Value value = assignment.value.root(), name(assignment.new_name.data());
  bool is_placed = false;
  for (const Match& match : assignment.matches) {
    const Value target = change.current(match);
    if (!target) continue;
    Location location = match.location();
    if (assignment.new_name.empty()) {
      merges ? merge(change, location, value) : change.replace(location, value);
      is_placed = true;
    } else if (target.is(Kind::object) && !find_member(target, name.spelling()).value) {
      change.add_member(location, name, value);
      is_placed = true;
    }
  }
  return is_placed;
}

// Returns true if every server gives the assignment the same meaning.
bool is_portable(const Change& change, const Assignment& assignment) {
  return assignment.is_root && !change.has_expiry();
}

Result<> set_or_merge(Call& call, bool merges) {
  TRY(const SetOptions options, read_set_options(call, merges));
  Change change(call);
  TRY(Assignment assignment, prepare(call, change, 0, options));
  TRY_DO(check_growth(change, assignment, assignment.added_bytes));
  // Redis refuses such a value with null. A replica must not skip a write in silence.
  if (assignment.is_too_deep && call.is_replayed()) return documents::too_deep();
  if (!merges && call.size() == 4 && is_portable(change, assignment)) change.log_as_received();
  !assignment.is_too_deep&& carry_out(change, assignment, merges) ? call.reply.ok()
                                                                  : call.reply.null();
  change.finish(call.spec.name);
  return {};
}

Result<> json_set(Call& call) { return set_or_merge(call, false); }
Result<> json_merge(Call& call) { return set_or_merge(call, true); }

// As in Redis, all paths refer to the documents as they were before the command. The triples of one
// key are carried out together, so that its document is logged at most once.
Result<> json_mset(Call& call) {
  if (call.size() % 3 != 1) return wrong_arity(call);
  struct Triples {
    std::vector<std::size_t> numbers;
    std::size_t added_bytes = 0;
  };
  Change change(call);
  std::vector<Assignment> assignments;
  std::map<Bytes, Triples> by_key;
  bool are_portable = true;
  for (std::size_t i = 0; i < call.keys.size(); ++i) {
    TRY(Assignment its, prepare(call, change, i, {}));
    Triples& triples = by_key[call.key(i).text];
    triples.numbers.push_back(i);
    TRY_DO(check_growth(change, its, triples.added_bytes += its.added_bytes));
    if (its.is_too_deep) return documents::too_deep();
    are_portable &= is_portable(change, its);
    assignments.push_back(std::move(its));
  }
  if (are_portable) change.log_as_received();
  for (const store::Key& key : call.keys) {
    std::size_t placed = 0;
    for (const std::size_t i : std::exchange(by_key[key.text].numbers, {})) {
      CHECK(change.open(i).has_value());
      for (Match& match : assignments[i].matches)
        match.value = value_at(change.root(), match.location());
      placed += carry_out(change, assignments[i], false) ? 1 : 0;
    }
    change.finish(call.spec.name, placed);
  }
  call.reply.ok();
  return {};
}

Result<> json_del(Call& call) {
  Change change(call);
  TRY_DO(change.open());
  TRY(const Path path, path_arg(call, 2));
  std::int64_t deleted = change.root() && path.is_root() ? 1 : 0;
  if (change.root() && !path.is_root()) {
    TRY(Matches matches, change.locate(path));
    json_path::keep_outermost(matches);
    TRY_DO(change.allowance().claim_edits(matches, {.bytes = call.key().text.size()}));
    for (const Match& match : matches) {
      if (!change.current(match)) continue;
      change.remove(match.location());
      ++deleted;
    }
  }
  if (deleted > 0 && (path.is_root() || change.root().count() == 0)) change.erase_key();
  change.finish("json.del");
  call.reply.integer(deleted);
  return {};
}

Result<> json_clear(Call& call) {
  if (call.size() > 3) return wrong_arity(call);
  Change change(call);
  TRY_DO(change.open());
  TRY(const Path path, path_arg(call, 2));
  if (!change.root()) return no_such_document();
  TRY(const Matches matches, change.locate(path));
  TRY_DO(change.allowance().claim_edits(matches, {.bytes = call.key().text.size()}));
  std::int64_t cleared = 0;
  for (const Match& match : matches) {
    const Value value = change.current(match);
    if (value && value.is_container() && value.count() > 0)
      change.replace(match.location(), Scalar::empty(value.kind()).value());
    else if (value && value.is(Kind::number) && value.real() != 0)
      change.replace(match.location(), Scalar::integer(0).value());
    else
      continue;
    ++cleared;
  }
  change.finish(call.spec.name);
  call.reply.integer(cleared);
  return {};
}

constexpr CommandSpec kTable[] = {
    json_command({.name = "json.clear",
                  .summary = "Empties the containers at a path, and sets the numbers to 0.",
                  .complexity = "O(V) for V values that the path visits.",
                  .since = "2.0.0",
                  .arity = at_least(2),
                  .flags = Flag::write,
                  .syntax = "key [path]",
                  .run = json_clear}),
    json_command(
        {.name = "json.del",
         .summary = "Deletes the values at a path, and the key if that empties the document.",
         .complexity = "O(V) for V values that the path visits.",
         .since = "1.0.0",
         .arity = at_least(2),
         .flags = Flag::write,
         .syntax = "key [path]",
         .run = json_del}),
    json_command({.name = "json.forget",
                  .summary = "Does the same as JSON.DEL.",
                  .complexity = "O(V) for V values that the path visits.",
                  .since = "1.0.0",
                  .arity = at_least(2),
                  .flags = Flag::write,
                  .syntax = "key [path]",
                  .run = json_del}),
    json_command({.name = "json.merge",
                  .summary = "Applies a merge patch (RFC 7396) to the values at a path.",
                  .complexity = "O(V+N) for V visited values and new data of size N.",
                  .since = "2.6.0",
                  .arity = at_least(4),
                  .flags = kAddsData,
                  .syntax = "key path value",
                  .run = json_merge}),
    json_command({.name = "json.mset",
                  .summary = "Sets values in several documents atomically.",
                  .complexity = "O(V+N) for V visited values and new data of size N.",
                  .since = "2.6.0",
                  .arity = at_least(4),
                  .flags = kAddsData,
                  .keys = {commands::keys_from(1, kKeyUpdate, 3)},
                  .syntax = "<triple: key path value> ...",
                  .run = json_mset}),
    json_command({.name = "json.set",
                  .summary = "Creates a document, or sets the values at a path.",
                  .complexity = "O(V+N) for V visited values and new data of size N.",
                  .since = "1.0.0",
                  .arity = at_least(4),
                  .flags = kAddsData,
                  .syntax = "key path value [condition: NX | XX] [FPHA precision]",
                  .run = json_set}),
};
static_assert(valid(kTable));

}  // namespace

commands::Family storing_commands() { return kTable; }

}  // namespace banyan::json_commands
