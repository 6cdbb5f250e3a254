// The memory limit of a server's pod, for a spec that gives `memory` and no `resources`.
//
// Vocabulary   A server that has a memory budget (docs/operation/memory.md) needs the *small*
//              limit. A version before 0.4 needs the *large* one, with room for two copies.
// Invariants   For a spec that names its image, the limit changes only if the pods have to be
//              replaced anyway, or if a server says that it is too small. So an upgrade of the
//              operator leaves such pods alone. For the same reason the formulas must not change.
// Threads      None; pure functions.
#pragma once

#include <cstdint>

namespace banyan::kubernetes {

// What is known of the image that a spec names, and of the present pods.
struct SizeEvidence {
  enum class Budget : std::uint8_t { unknown, present, absent };
  enum class Limit : std::uint8_t { other, small, large };

  Budget budget = Budget::unknown;
  Limit limit = Limit::other;  // that the pods get at present
  bool is_same_image = false;  // they get the image of the spec
  // All servers answer, and even with the large limit some would have to be replaced.
  bool is_updating = false;
  // If the image turned out to lack a budget, the small limit would cost no key before it is
  // raised.
  bool may_try = false;
};

bool needs_large_limit(const SizeEvidence& evidence);

struct Scene;
// Returns the limit for the servers of a scene whose members have been asked.
std::int64_t choose_limit(const Scene& scene);

}  // namespace banyan::kubernetes
