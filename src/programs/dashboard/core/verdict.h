// Verdict: whether clients are served, whether they would be after the next failure, and what is
// wrong, in sentences.
//
// Invariants   The texts have no numbers that change by themselves, so that a problem is the same
//              one as long as it lasts.
// Threads      None; a pure function.
#pragma once

#include <string>
#include <vector>

#include "operations/survey.h"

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
};

Verdict judge(const Survey& survey);

}  // namespace banyan::dashboard
