// Editor: changes documents in place.
//
// How it works A change descends to its location and copies the shared pieces on the way. Within a
//              flat value it corrects the headers, and returns a patch for the block that holds
//              the value. A flat container that the change would take beyond its limits is made
//              large first.
// Invariants   Each location must exist and have the right kind, and the new values must not be
//              views of the same document. The caller checks the limits on depth and size.
//              The first edit that inserts pieces shares them with the caller's value. Later edits
//              duplicate theirs, because a command may put one value in many places (document.h).
// Threads      None.
// Failure      None, so a command that has checked its changes can make all of them.
#pragma once

#include "base/hash.h"
#include "data/documents/document.h"

namespace banyan::documents {

class Editor {
 public:
  explicit Editor(const HashSecret& secret) : secret_(secret) {}

  void replace(Document& document, Bytes location, Value by);
  // Replaces `erased` elements of an array by others, which are encoded one after the other.
  void splice(Document& document, Bytes array, std::size_t position, std::size_t erased,
              Bytes elements);
  // The object must not have a member of this name.
  void add_member(Document& document, Bytes object, Value name, Value value);
  // Adds or replaces members of a large object that is the whole document. Their names must differ.
  void set_members(Document& document, Bytes members);
  // As in Redis, the last member takes the place of the removed one.
  void remove_member(Document& document, Bytes object, Value name);

  Leftovers& leftovers() { return leftovers_; }

 private:
  struct Edit {
    enum class Action : std::uint8_t { replace, splice, add_member, remove_member };
    Action action;
    Bytes inserted = {};
    std::size_t position = 0, erased = 0;
    Value name = {};
  };
  // What an edit does to a flat value.
  struct FlatChange {
    Patch patch;
    std::size_t text = 0;  // the growth of the text, which wraps around if it shrinks
  };

  void apply(Document& document, Bytes location, Edit edit);
  Patch change(Value value, Bytes location, const Edit& edit);
  void change_large(Value value, Bytes location, const Edit& edit);
  void change_item(Piece*& rope, std::size_t position, Bytes location, const Edit& edit);
  void remove_from_large(Value object, Value name);
  std::optional<FlatChange> change_flat(Value container, Bytes location, const Edit& edit,
                                        std::size_t room);
  Patch patch_of(Value container, const Edit& edit);

  HashSecret secret_;
  Leftovers leftovers_;
  bool has_shared_ = false;
  // The patch that is being returned may point into these.
  Scalar scalar_;
  std::string reordered_;
};

}  // namespace banyan::documents
