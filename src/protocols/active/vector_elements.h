// How sites merge vector sets. Each element is a cell, and every write to it is logged as the whole
// element (data/vector_sets/exact_element.h), so that the later one wins.
//
// Invariants   If sites have concurrently created a set with different dimensions or options, the
//              elements with the greatest Form stay. A site that meets the others sets them aside,
//              and logs their removal, since a site that gets the writes in another order may never
//              hold both.
// Threads      See commands::Call and Data.
#pragma once

#include "commands/call.h"
#include "data/vector_sets/form.h"
#include "protocols/active/data.h"

namespace banyan::active {

// The rule for VADD and VSETATTR.
Result<> write_element(commands::Call& call);

// `value` is that of a cell.
vector_sets::Form form_in(Bytes value);
// Puts the cell into its key. Returns the removals of the elements that this has cost.
std::string put_element(unsigned database, Bytes key, const Edit::Cell& cell, Block& out);

}  // namespace banyan::active
