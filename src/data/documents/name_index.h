// Finds the members of an object by their names.
//
// How it works A flat object is searched. A large one has an index, which maps the keyed hashes of
//              its names to their positions. The index is a trie of pieces, so it never has to be
//              rebuilt, and is shared and copied like the rest of a document.
// Threads      None.
#pragma once

#include "base/hash.h"
#include "data/documents/piece_memory.h"

namespace banyan::documents {

// Makes a large array or object, whose top piece the caller then holds. It takes holds of its own
// on large values among the items. The names of an object must differ.
Scalar make_large(Kind kind, Bytes items, const HashSecret& secret);

// The value of the result refers to nothing if there is no such member.
Item find_member(Value object, Bytes spelling);

// The caller must own the top piece of the object, and reweigh it afterwards.
void index_name(Piece& object, Value name, std::size_t position, Leftovers& leftovers);
void unindex_name(Piece& object, Value name, std::size_t position, Leftovers& leftovers);

}  // namespace banyan::documents
