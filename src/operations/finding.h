// Finding: one thing that the judge (judge.h) says about a deployment.
//
// Threads   None; a value.
#pragma once

#include <fmt/format.h>

#include <string>

#include "base/bytes.h"

namespace banyan::operations {

// `fine` marks a remark on a choice that the operator may have made on purpose, and `bad` an
// outage.
enum class Level : std::uint8_t { fine, unknown, warn, bad };

struct Finding {
  Level level;
  Bytes code;
  std::string subject;  // a node, a machine, a zone, a site or a group; empty: the whole deployment
  std::string text;     // a sentence
  std::string evidence = {};  // sentences
  std::string remedy = {};    // a line to type, or a sentence

  std::string sentences() const { return evidence.empty() ? text : text + " " + evidence; }
};

// The finding as text: one line, and an indented one with the remedy. It has no final line end.
inline std::string lines_of(const Finding& finding) {
  constexpr Bytes kMarks[] = {"Note: ", "Unknown: ", "", ""};
  return fmt::format("{}{} [{}]{}{}", kMarks[static_cast<std::size_t>(finding.level)],
                     finding.sentences(), finding.code, finding.remedy.empty() ? "" : "\n      ",
                     finding.remedy);
}

}  // namespace banyan::operations
