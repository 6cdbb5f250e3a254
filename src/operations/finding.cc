#include "operations/finding.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/take_until.h"

namespace banyan::operations {
namespace {

std::string line_of(const Finding& finding) {
  constexpr Bytes kMarks[] = {"Note: ", "Unknown: ", "", ""};
  return fmt::format("{}{} [{}]", kMarks[static_cast<std::size_t>(finding.level)],
                     finding.sentences(), code_name(finding.code));
}

}  // namespace

std::string Remedy::text() const {
  if (lines.empty()) return advice;
  return fmt::format("{}{}", advice.empty() ? "" : "# " + advice + "\n", fmt::join(lines, "\n"));
}

std::string lines_of(const Finding& finding) {
  std::string text = line_of(finding);
  const std::string remedy = finding.remedy.text();
  for (Bytes rest = remedy; !rest.empty();)
    text += fmt::format("\n      {}", take_until(rest, '\n'));
  return text;
}

std::string lines_of(const Incident& incident, Bytes indent) {
  std::string text = lines_of(incident.cause());
  for (std::size_t i = 1; i < incident.findings.size(); ++i)
    text += fmt::format(
        "\n{}- {}", indent,
        incident.shows_remedy[i] ? lines_of(incident.findings[i]) : line_of(incident.findings[i]));
  return text;
}

}  // namespace banyan::operations
