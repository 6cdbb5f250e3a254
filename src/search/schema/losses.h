// Finds the definitions that lose when a site merges the changes of another site.
//
// How it works  A part of an entry is lost if the merge does not keep it, and the author of the
//               other entry had not seen it (Catalog::Entry::replaced). A full copy does not say
//               what its authors had seen, so such losses are uncertain.
// Threads       None; a pure function.
#pragma once

#include "search/schema/catalog.h"

namespace banyan::search {

struct Loss {
  std::string name;   // of the index or alias
  std::string field;  // empty unless only a field is lost
  std::string text;
  bool is_certain = true;
};

std::vector<Loss> losses_in_merge(const Catalog& held, const Catalog& arriving);

}  // namespace banyan::search
