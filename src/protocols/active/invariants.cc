// The checks of the invariants that the headers of the cores state (base/after_step.h).
#include "base/check.h"
#include "protocols/active/site.h"

namespace banyan::active {

void Site::Invariants::check() const {
  CHECK(site_.trimmed_.has(site_.rested_));
  CHECK(site_.has_.has(site_.trimmed_));
  CHECK(site_.own_slots_.without(site_.has_).empty());
  CHECK(site_.clock_ >= clock_);
  if (site_.journal_.empty()) return;
  // The site has the writes of its journal, and all that their writers had seen.
  const Section last = site_.journal_.last();
  CHECK(site_.has_.has(last.needed()) && last.is_in(site_.has_));
}

}  // namespace banyan::active
