// Assessment: states in sentences whether clients are served, whether they would still be served
// after the next failure, and which problems exist.
//
// Invariants   The texts contain no numbers that change over time, so that a problem keeps the same
//              text for as long as it lasts.
// Threads      None; a pure function.
#pragma once

#include <span>
#include <string>
#include <vector>

#include "operations/survey.h"
#include "programs/dashboard/core/proxy_view.h"

namespace banyan::dashboard {

enum class Level : std::uint8_t { fine, warn, bad };

struct Problem {
  Level level;
  std::string text;
};

struct Assessment {
  Level level = Level::fine;
  std::string headline = {};
  std::vector<Problem> problems = {};  // the worst first
  bool is_searching = false;           // the dashboard does not know enough yet
};

Assessment assess(const Survey& survey, std::span<const ProxyView> proxies = {});

}  // namespace banyan::dashboard
