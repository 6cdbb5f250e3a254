// The checks of the invariants that the headers of the cores state (base/after_step.h).
#include "base/check.h"
#include "protocols/storage/aof_plan.h"

namespace banyan::storage {

void AofPlan::Invariants::check() const {
  const Promise promise = plan_.promise();
  CHECK(!promise.is_recovering || plan_.state_ == State::incomplete);
  // Incomplete files are being replaced, and count as complete only when new ones are on the disk.
  CHECK(plan_.state_ != State::incomplete || plan_.is_scheduled_ ||
        plan_.rewrite_ != Rewrite::none);
  if (plan_.state_ == State::complete && state_ != State::complete)
    CHECK((is_one_of<aof::Opened, aof::Committed>(event_)));
  // No failure of the disk ends the promise, or adds to what counts as safe.
  if (promise_.is_on && !promise.is_on)
    CHECK((is_one_of<aof::Enabled, aof::Disabled, aof::DataReplaced>(event_)));
  if (promise_.is_recovering && promise.is_recovering)
    CHECK(promise.safe_before == promise_.safe_before);
}

}  // namespace banyan::storage
