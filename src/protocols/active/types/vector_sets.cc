// Vector sets. Each element is a cell, and every write to it is logged as the whole element
// (data/vector_sets/exact_element.h), so that the later one wins. If sites have concurrently
// created a set with different dimensions or options, the elements with the greatest Form stay. A
// site that meets the others sets them aside, and logs their removal, since a site that gets the
// writes in another order may never hold both.
#include "data/values/opaque_body.h"
#include "data/vector_sets/exact_element.h"
#include "protocols/active/types/forms.h"

namespace banyan::active {
namespace {

// Requires: the command has succeeded.
Bytes element_named_in(const Call& call) {
  if (call.spec.name != "vadd") return call.arg(2);
  const std::size_t at = call.is(2, "REDUCE") ? 4 : 2;
  return call.arg(at + 2 + (call.is(at, "VALUES") ? *parse_unsigned(call.arg(at + 1)) : 0));
}

void log_element(Call& call) {
  const vector_sets::VectorSet& set = values::VectorSetBody::of(call.db.peek(call.key())->body());
  const vector_sets::Element& element = *set.find(element_named_in(call));
  const std::string packed = pack(set.form(), element.vector());
  const std::string width = std::to_string(vector_sets::kDefaultBuildWidth);
  Command words = exact_command(call.arg(1), packed, element);
  words.insert(words.end(), {"EF", width});
  call.effects().take_back();
  call.effects().instead(words);
}

void read_element(Edit& edit, Rest, const Write& write) {
  edit.cells[0] = {write.words[vector_sets::kNameWord], write.raw};
}

constexpr Rule kVectorSetCommands[] = {
    {"vadd", if_changed<log_element>, Action::put, 7, read_element},
    {"vrem", if_changed<log_emptying>, Action::remove, 3, read_names},
    {"vsetattr", if_changed<log_element>}};

}  // namespace

constexpr TypeRules kVectorSetRules{
    .type = Type::vector_set,
    .commands = kVectorSetCommands,
    .remove = "VREM name",
    .special_put = [](Bytes, Bytes value) { return Writes(value).first().words; }};

vector_sets::Form form_in(Bytes value) {
  const auto unpacked = vector_sets::unpack(Writes(value).first().words[vector_sets::kPackedWord]);
  return unpacked ? unpacked->form : vector_sets::Form();
}

std::string put_element(unsigned database, Bytes key, const Edit::Cell& cell, Block& out) {
  const Command words = put_command(Type::vector_set, key, cell);
  if (out.run(database, words)) return "";
  const store::Entry* const entry = out.data().find(database, key);
  if (entry == nullptr || entry->type() != values::Type::vector_set) return "";
  const vector_sets::VectorSet& set = values::VectorSetBody::of(entry->body());
  std::string removals;
  if (form_in(cell.value) < set.form()) {
    out.data().set_aside(database, cell.value);
    return resp::encode_command({"VREM", key, cell.name});
  }
  out.data().set_aside(database, whole_commands(key, entry));
  set.visit_from("", [&](const vector_sets::Element& each) {
    if (each.name() != cell.name) resp::append_command(removals, {"VREM", key, each.name()});
    return true;
  });
  out.run(database, {"DEL", key});
  out.run(database, words);
  return removals;
}

}  // namespace banyan::active
