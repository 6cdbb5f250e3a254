// Verdict: whether clients are served, whether they would be after the next failure, and what is
// wrong, in sentences.
//
// Invariants   The texts have no numbers that change by themselves, so that a problem is the same
//              one as long as it lasts.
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

struct Verdict {
  Level level = Level::fine;
  std::string headline = {};
  std::vector<Problem> problems = {};  // the worst first
  bool is_searching = false;           // the dashboard does not know enough for a verdict yet
};

Verdict judge(const Survey& survey, std::span<const ProxyView> proxies = {});

}  // namespace banyan::dashboard
