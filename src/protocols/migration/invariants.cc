// The checks of the invariants that the headers of the cores state (base/after_step.h).
#include "base/check.h"
#include "protocols/migration/key_migration.h"

namespace banyan::migration {

void KeyMigration::Invariants::check() const {
  CHECK(actions_.has<Over>() == (core_.is_over_ && !was_over_));
  CHECK(core_.answered_ <= core_.copies_.size() && core_.stored_.size() <= core_.answered_);
  // A key can be deleted only after Compare, so the target must have stored it in the right place.
  if (const auto* const compare = actions_.find<Compare>()) {
    const auto* const reply = std::get_if<Replied>(&event_);
    CHECK(reply != nullptr && reply->error.empty() && core_.greetings_ == 0);
    CHECK(!core_.is_misplaced_ && !core_.request_.keeps);
    CHECK(compare->key == core_.copies_[core_.stored_.front()].key);
    CHECK(!core_.secures_ || core_.answered_ == core_.copies_.size());
  }
}

}  // namespace banyan::migration
