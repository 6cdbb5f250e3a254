// Properties of what the dashboard reads from the programs that it runs. Whatever they print, the
// progress is at most 100 percent, and an operation is done only if its program has succeeded.
#include <cstdint>

#include "base/check.h"
#include "programs/dashboard/core/program_output.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace banyan::dashboard;
  const std::string text(reinterpret_cast<const char*>(data), size);
  for (const int exit_code : {0, 1}) {
    const ProgramReport report = {
        .output = text, .errors = text, .end = banyan::ProgramEnd{.exit_code = exit_code}};
    CHECK(restore_progress(report).percent <= 100);
    for (const char* program : {"restore", "apply"}) {
      const Progress progress = look_at_program({.program = program}, report, false);
      CHECK((progress.state == Progress::State::done) == (exit_code == 0));
    }
    const bool has_restore =
        plan_restore({{"banyan-restore"}, "here", "", true}, report).has_value();
    const bool has_rollout = plan_rollout({"banyan-deploy", "apply", "file"}, report).has_value();
    CHECK(exit_code == 0 || (!has_restore && !has_rollout));
  }
  return 0;
}
