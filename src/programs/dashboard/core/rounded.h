// Rounded: a measured figure as an item of JSON. It is written as null if it is unknown, with at
// most two decimals if it is below 100, and otherwise as an integer.
//
// Threads   None; it is a value.
#pragma once

#include <cmath>
#include <optional>

#include "json/writer.h"

namespace banyan::dashboard {

struct Rounded {
  std::optional<double> value;

  void operator()(json::Writer& out) const {
    if (!value || !(std::abs(*value) < 1e18)) return out.value(nullptr);
    const double shown =
        std::abs(*value) < 100 ? std::round(*value * 100) / 100 : std::round(*value);
    if (shown == std::round(shown)) return out.value(static_cast<std::int64_t>(shown));
    out.value(shown);
  }
};

inline Rounded rounded(std::optional<double> value) { return {value}; }

}  // namespace banyan::dashboard
