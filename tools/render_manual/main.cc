// banyan-render-manual: prints what is made from the programs' tables of options. These are their
// man pages and the completion script for bash.
#include <fmt/core.h>

#include <cstdio>
#include <string>
#include <vector>

#include "base/text_file.h"
#include "completion.h"
#include "config/server_options.h"
#include "options/render.h"
#include "os/kernel_files.h"
#include "programs/backup/command_line.h"
#include "programs/banyan/command_line.h"
#include "programs/check/arguments.h"
#include "programs/dashboard/command_line.h"
#include "programs/deploy/command_line.h"
#include "programs/operator/command_line.h"
#include "programs/proxy/command_line.h"
#include "programs/relay/command_line.h"

namespace {

using namespace banyan;

std::vector<options::Program> installed_programs() {
  return {front::describe_program(),     config::describe_program(),    check::describe_program(),
          proxy::describe_program(),     dashboard::describe_program(), relay::describe_program(),
          backup::describe_program(),    backup::describe_restore(),    deploy::describe_program(),
          kubernetes::describe_program()};
}

std::string completion() {
  std::vector<options::Program> programs = installed_programs();
  for (const options::Program& command : front::describe_commands()) programs.push_back(command);
  return manual::render_completion(programs);
}

// The file at `path` has the sections that follow the generated ones.
Result<std::string> man_page(Bytes name, const std::string& path) {
  os::KernelFiles files;
  TRY_IN(const std::string last_sections, read_text_file(files, path), path);
  std::vector<options::Program> commands;
  if (name == front::describe_program().name) commands = front::describe_commands();
  for (const options::Program& program : installed_programs())
    if (program.name == name) return options::render_man_page(program, commands) + last_sections;
  return fail(fmt::format("{} is not in the list of tools/render_manual/main.cc", name));
}

Result<std::string> render(options::Words words) {
  if (words.size() == 1 && words[0] == "completion") return completion();
  if (words.size() == 2) return man_page(words[0], words[1]);
  return fail("usage: banyan-render-manual completion | PROGRAM packaging/man/PROGRAM.1");
}

}  // namespace

int main(int argc, char** argv) {
  const Result<std::string> text = render(std::vector<std::string>(argv + 1, argv + argc));
  if (!text) {
    fmt::print(stderr, "{}\n", text.error().describe());
    return 1;
  }
  return std::fwrite(text->data(), 1, text->size(), stdout) == text->size() ? 0 : 1;
}
