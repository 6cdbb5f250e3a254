#include "data/documents/editor.h"

#include "base/check.h"
#include "data/documents/name_index.h"
#include "data/documents/rope.h"

namespace banyan::documents {

namespace {

// The editor sees only values in blocks that the document owns alone.
char* writable(Value value) { return const_cast<char*>(value.data()); }

}  // namespace

void Editor::replace(Document& document, Bytes location, Value by) {
  apply(document, location, {Edit::Action::replace, by.bytes()});
}

void Editor::splice(Document& document, Bytes array, std::size_t position, std::size_t erased,
                    Bytes elements) {
  apply(document, array, {Edit::Action::splice, elements, position, erased});
}

void Editor::add_member(Document& document, Bytes object, Value name, Value value) {
  const std::string member = std::string(name.bytes()).append(value.bytes());
  apply(document, object, {.action = Edit::Action::add_member, .inserted = member});
}

void Editor::set_members(Document& document, Bytes members) {
  CHECK(document.root().tag() == kLargeObject);
  std::string added;
  while (!members.empty()) {
    const Item member = Item::at(members.data(), true);
    members.remove_prefix(member.bytes().size());
    if (find_member(document.root(), member.name.spelling()).value)
      replace(document, member.name.bytes(), member.value);
    else
      added += member.bytes();
  }
  apply(document, {}, {.action = Edit::Action::add_member, .inserted = added});
}

void Editor::remove_member(Document& document, Bytes object, Value name) {
  apply(document, object, {.action = Edit::Action::remove_member, .name = name});
}

void Editor::apply(Document& document, Bytes location, Edit edit) {
  DCHECK(static_cast<bool>(value_at(document.root(), location)));
  bool has_pieces = false;
  for_each_large(edit.inserted, [&](Value) { has_pieces = true; });
  std::string duplicates;
  if (has_pieces && std::exchange(has_shared_, true)) {
    duplicate_all(duplicates.assign(edit.inserted));
    edit.inserted = duplicates;
  } else if (has_pieces) {
    hold_all(edit.inserted);
  }
  const std::size_t size = document.root().size();
  const Patch patch = change(document.root(), location, edit);
  document = Document::adopt(patch_block(document.take_block(), size, patch));
}

// Returns the patch for the root block or the leaf in which `value` lies.
Patch Editor::change(Value value, Bytes location, const Edit& edit) {
  if (location.empty() && edit.action == Edit::Action::replace) {
    if (value.is_large()) leftovers_.drop(value.piece());
    return {value.data(), value.size(), edit.inserted};
  }
  if (value.is_large()) {
    change_large(value, location, edit);
    return {value.data()};
  }
  if (const auto changed = change_flat(value, location, edit, kFlatBytesMax - value.size()))
    return changed->patch;
  Scalar large = make_large(value.kind(), value.flat_items(), secret_);
  change_large(large.value(), location, edit);
  scalar_ = large;
  return {value.data(), value.size(), scalar_.value().bytes()};
}

void Editor::change_large(Value value, Bytes location, const Edit& edit) {
  Piece* top = value.piece();
  leftovers_.own(top);
  store_to(writable(value) + 1, top);
  const bool is_object = value.is(Kind::object);
  Piece*& rope = is_object ? top->rope() : top;
  if (!location.empty()) {
    const Value step = take_step(location);
    const std::size_t position = is_object ? find_member(value, step.spelling()).position
                                           : static_cast<std::size_t>(step.int64());
    change_item(rope, position, location, edit);
  } else if (edit.action == Edit::Action::splice) {
    erase_items(rope, edit.position, edit.erased, leftovers_);
    insert_items(rope, edit.position, edit.inserted, leftovers_);
  } else if (edit.action == Edit::Action::add_member) {
    std::size_t position = rope->weight.count;
    for (const char* at = edit.inserted.data(); at != edit.inserted.end();
         at = skip_items(at, 1, true))
      index_name(*top, Value(at), position++, leftovers_);
    insert_items(rope, rope->weight.count, edit.inserted, leftovers_);
  } else {
    remove_from_large(value, edit.name);
  }
  if (is_object) reweigh(*top);
  store_to(writable(value) + 1, top);
}

void Editor::change_item(Piece*& rope, std::size_t position, Bytes location, const Edit& edit) {
  change_leaf(rope, position, leftovers_, [&](Piece*& leaf, std::size_t at) {
    const bool has_names = leaf->kind == PieceKind::members;
    const Value value = Item::at(skip_items(leaf->data(), at, has_names), has_names).value;
    const std::ptrdiff_t offset = value.data() - leaf->data();
    const Weight before = value.weight();
    patch_piece(leaf, change(value, location, edit));
    leaf->weight += Value(leaf->data() + offset).weight() - before;
  });
  rebalance_top(rope, leftovers_);
}

void Editor::remove_from_large(Value object, Value name) {
  Piece& top = *object.piece();
  const std::size_t position = find_member(object, name.spelling()).position;
  const std::size_t last = object.count() - 1;
  unindex_name(top, name, position, leftovers_);
  erase_items(top.rope(), position, 1, leftovers_);
  if (position == last) return;
  const std::string moved = take_last_item(top.rope(), leftovers_);
  insert_items(top.rope(), position, moved, leftovers_);
  unindex_name(top, Value(moved.data()), last, leftovers_);
  index_name(top, Value(moved.data()), position, leftovers_);
}

// Returns the patch for an edit of the container's own items.
Patch Editor::patch_of(Value container, const Edit& edit) {
  if (edit.action == Edit::Action::add_member) return {container.end(), 0, edit.inserted};
  if (edit.action == Edit::Action::splice) {
    const char* const at = items_from(container, edit.position).data();
    return {at, Bytes(at, skip_items(at, edit.erased, false)).size(), edit.inserted};
  }
  const Item removed = find_member(container, edit.name.spelling());
  const Item last = item_at(container, container.count() - 1);
  reordered_.clear();
  if (removed.position != last.position)
    reordered_.append(last.bytes()).append(Bytes(removed.value.end(), last.begin()));
  return {removed.begin(), Bytes(removed.begin(), container.end()).size(), reordered_};
}

// Returns nullopt, and has changed nothing, if the container cannot stay flat. `room` is the number
// of bytes by which the outermost flat value may grow.
std::optional<Editor::FlatChange> Editor::change_flat(Value container, Bytes location,
                                                      const Edit& edit, std::size_t room) {
  const Header before = container.header();
  const std::size_t text_before = container.text_size();
  const Value child =
      location.empty() ? Value() : follow_step(container, take_step(location)).value;
  std::size_t count = before.count;
  Tag tag = container.tag();
  FlatChange result;
  Patch& patch = result.patch;
  if (child && (!location.empty() || edit.action != Edit::Action::replace)) {
    const std::optional<FlatChange> inner = change_flat(child, location, edit, room);
    if (!inner) return std::nullopt;
    result = *inner;
  } else {
    patch = child ? Patch{child.data(), child.size(), edit.inserted} : patch_of(container, edit);
    const bool has_names = tag == kObject && !child;
    const Weight added = weigh_items(patch.inserted, has_names);
    const Weight growth = added - weigh_items({patch.at, patch.erased}, has_names);
    count += growth.count;
    result.text = growth.text;
    if (tag == kPackedArray) {
      const Value first(patch.inserted.data());
      const std::size_t width = Value(container.flat_items().data()).size();
      if (added.count == 1 && first.is(Kind::number) && first.size() <= width) {
        scalar_ = Scalar::widened(first, width);
        patch.inserted = scalar_.value().bytes();
      } else if (added.count > 0 || count == 0) {
        tag = kArray;
      }
    }
    if (added.memory != 0 || patch.inserted.size() > patch.erased + room ||
        !may_be_flat(tag, 0, count))
      return std::nullopt;
  }
  *writable(container) = static_cast<char>(tag);
  store_to(writable(container) + 1,
           Header{static_cast<std::uint16_t>(before.bytes + patch.inserted.size() - patch.erased),
                  static_cast<std::uint16_t>(count),
                  static_cast<std::uint16_t>(before.text + result.text)});
  result.text = container.text_size() - text_before;
  return result;
}

}  // namespace banyan::documents
