// VADD, VREM and VSETATTR.
#include "commands/vector_sets/arguments.h"
#include "commands/vector_sets/families.h"
#include "data/vector_sets/exact_element.h"
#include "data/vector_sets/recipe.h"

namespace banyan::vector_commands {

using namespace commands;

namespace {

using values::VectorSetBody;
using vector_sets::Quantisation;

struct Addition {
  Form form = {};
  std::vector<float> input = {};  // empty if the vector is given as it is stored
  Bytes stored = {}, name = {};
  std::optional<Bytes> attributes = {};
  std::optional<unsigned> level = {};
  std::size_t width = vector_sets::kDefaultBuildWidth;  // 0 if the element is linked later
};

// Returns the number of the word after the vector.
Result<std::size_t> read_given_vector(const Call& call, Addition& addition) {
  if (call.is(2, vector_sets::kStoredWord)) {
    const auto unpacked = vector_sets::unpack(call.arg(vector_sets::kPackedWord));
    if (!unpacked) return fail("invalid vector specification");
    addition = {
        .form = unpacked->form, .stored = unpacked->vector, .level = unpacked->level, .width = 0};
    return vector_sets::kNameWord;
  }
  const bool is_reduced = call.is(2, "REDUCE");
  std::size_t at = is_reduced ? 4 : 2;
  TRY(addition.input, read_vector(call, at));
  const std::int64_t given = std::ssize(addition.input);
  const std::int64_t dimension = is_reduced ? parse_int(call.arg(3)).value_or(0) : given;
  if (dimension < 1 || dimension > given) return fail("invalid vector specification");
  // Every snapshot contains the matrix, and every addition multiplies by it.
  if (is_reduced && dimension * given > 1 << 26 && !call.is_replayed())
    return fail("REDUCE needs a matrix with more than 67108864 entries");
  addition.form.dimension = static_cast<std::uint32_t>(dimension);
  addition.form.input_dimension = is_reduced ? static_cast<std::uint32_t>(given) : 0;
  return at;
}

Result<Addition> read_addition(const Call& call) {
  Addition addition;
  TRY(std::size_t at, read_given_vector(call, addition));
  if (at == call.size()) return wrong_word_count(call);
  addition.name = call.arg(at);
  const bool has_form = addition.input.empty();
  while (++at < call.size()) {
    const bool has_value = at + 1 < call.size();
    if (call.is(at, "EF") && has_value) {
      TRY(addition.width, read_option(call, ++at, 1, kWidthMax));
    } else if (call.is(at, "SETATTR") && has_value) {
      addition.attributes = call.arg(++at);
    } else if (call.is(at, "M") && has_value && !has_form) {
      TRY(const std::size_t links,
          read_option(call, ++at, vector_sets::kLinksMin, vector_sets::kLinksMax));
      addition.form.links = static_cast<std::uint32_t>(links);
    } else if (call.is(at, "NOQUANT") && !has_form) {
      addition.form.quantisation = Quantisation::none;
    } else if (call.is(at, "Q8") && !has_form) {
      addition.form.quantisation = Quantisation::int8;
    } else if (call.is(at, "BIN") && !has_form) {
      addition.form.quantisation = Quantisation::bit;
    } else if (!call.is(at, "CAS")) {
      return fail("invalid option after element");
    }
  }
  return addition;
}

Result<> check_same_form(const Form& asked, const Form& form) {
  if (asked.quantisation != form.quantisation)
    return fail("asked quantization mismatch with existing vector set");
  if (asked.links != form.links) return fail("asked M value mismatch with existing vector set");
  const bool is_reduced = asked.input_dimension != 0;
  const std::size_t given = is_reduced ? asked.input_dimension : asked.dimension;
  if (form.input_dimension == 0 ? given != form.dimension
                                : !is_reduced || asked.dimension != form.dimension)
    return wrong_dimension(given, form);
  if (is_reduced && form.input_dimension == 0)
    return fail("cannot add projection to existing set without projection");
  if (asked != form) return wrong_input_dimension(given, form);
  return {};
}

// Unlike Redis, we also log a VADD that only changes an element.
Result<> vadd(Call& call) {
  TRY(Addition addition, read_addition(call));
  const Form& form = addition.form;
  TRY(const Database::Place place, call.db.place(call.key(), VectorSetBody::kType));
  if (place) TRY_DO(check_same_form(form, VectorSetBody::of(place.entry()->body()).form()));
  std::string stored(addition.stored);
  if (!addition.input.empty()) {
    if (form.input_dimension != 0) addition.input = form.project(addition.input);
    TRY(stored, store_checked(call, form, std::move(addition.input)));
  }
  TRY(store::Entry* const entry, call.db.open(call.key(), VectorSetBody::kType));
  VectorSet& set = VectorSetBody::of(entry->body());
  if (!place) set = VectorSet(form);
  const Element* const old = set.find(addition.name);
  call.reply.boolean(old == nullptr);
  set.put(addition.name, stored, addition.attributes.value_or(old ? old->attributes() : ""),
          addition.level);
  if (addition.width != 0) set.work(addition.width);
  call.db.changed(call.key(), EventKind::module, "vadd");
  return {};
}

// Calls `change` with the set and the element that the command names, if they exist.
template <class Change>
Result<> change_element(Call& call, const Change& change) {
  TRY(const Database::Place place, call.db.place(call.key(), VectorSetBody::kType));
  const Element* const element =
      place ? VectorSetBody::of(place.entry()->body()).find(call.arg(2)) : nullptr;
  call.reply.boolean(element != nullptr);
  if (element == nullptr) return {};
  VectorSet& set = VectorSetBody::of(call.db.writable(place)->body());
  change(set, *element);
  set.work();
  call.db.changed(call.key(), EventKind::module, call.spec.name);
  if (set.size() != 0) return {};
  call.db.erase(place);
  call.db.notify(call.key(), EventKind::generic, "del");
  return {};
}

Result<> vrem(Call& call) {
  return change_element(call, [](VectorSet& set, const Element& element) { set.remove(element); });
}

// Returns whether the command is a note with links (data/vector_sets/recipe.h), which it then
// takes.
Result<bool> take_links(Call& call) {
  if (call.session.is_client() || call.arg(2) != vector_sets::kNameOfNotes) return false;
  TRY(const Database::Place place, call.db.place(call.key(), VectorSetBody::kType));
  if (!place || VectorSetBody::of(place.entry()->body()).find(call.arg(2))) return false;
  take_note(VectorSetBody::of(call.db.writable(place)->body()), call.arg(3));
  call.db.changed_quietly(call.key());
  call.reply.boolean(false);
  return true;
}

Result<> vsetattr(Call& call) {
  TRY(const bool is_note, take_links(call));
  if (is_note) return {};
  return change_element(call, [&](VectorSet& set, const Element& element) {
    set.put(element.name(), element.vector(), call.arg(3));
  });
}

constexpr CommandSpec kChangingTable[] = {
    on_vector_set(
        {.name = "vadd",
         .summary = "Adds an element to a vector set, or replaces its vector.",
         .complexity = "O(log(N)) for a set of N elements.",
         .since = "8.0.0",
         .arity = at_least(5),
         .flags = Flag::write | Flag::deny_oom,
         .syntax = "key [REDUCE dim:integer] <format: FP32 blob | <values: VALUES count:integer "
                   "value:double...>> element [CAS] [quantisation: NOQUANT | Q8 | BIN] "
                   "[EF width:integer] [SETATTR attributes] [M links:integer]",
         .run = vadd}),
    on_vector_set({.name = "vrem",
                   .summary = "Removes an element from a vector set.",
                   .complexity = "O(log(N)) on average for a set of N elements.",
                   .since = "8.0.0",
                   .arity = exactly(3),
                   .flags = Flag::write,
                   .syntax = "key element",
                   .run = vrem}),
    on_vector_set({.name = "vsetattr",
                   .summary = "Sets or removes the JSON attributes of an element of a vector set.",
                   .complexity = "O(log(N)) for a set of N elements.",
                   .since = "8.0.0",
                   .arity = exactly(4),
                   .flags = Flag::write | Flag::deny_oom | Flag::fast,
                   .syntax = "key element attributes",
                   .run = vsetattr}),
};
static_assert(valid(kChangingTable));

}  // namespace

Family changing_commands() { return kChangingTable; }

}  // namespace banyan::vector_commands
