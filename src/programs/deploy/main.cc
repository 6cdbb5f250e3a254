// banyan-deploy: sets up and changes a deployment on plain machines from its description.
#include <fmt/core.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>

#include "base/text_file.h"
#include "deploy/configuration.h"
#include "options/passwords.h"
#include "options/render.h"
#include "programs/deploy/render.h"
#include "programs/deploy/rollout.h"

namespace banyan::deploy {
namespace {

Result<> prepare(const CommandLine& told) {
  os::KernelFiles files;
  TRY_DO(prepare_own_file(files, told.files[0], told.files[1]));
  if (told.run.empty()) return {};
  ::execlp(told.run.c_str(), told.run.c_str(), told.files[1].c_str(), nullptr);
  return fail(fmt::format("cannot run {}: {}", told.run, std::strerror(errno)));
}

Result<> carry_out(const CommandLine& told) {
  if (told.action == CommandLine::Action::prepare) return prepare(told);
  ::umask(S_IRWXG | S_IRWXO);  // all that it writes may contain passwords
  net::KernelEnv env;
  TRY(const Sources sources, read_sources(env, told));
  return told.action == CommandLine::Action::render ? render(env.files(), sources, told)
                                                    : roll_out(env, sources, told);
}

}  // namespace
}  // namespace banyan::deploy

int main(int argc, char** argv) {
  using namespace banyan;
  const std::vector<std::string> words(argv + std::min(argc, 1), argv + argc);
  const Result<deploy::CommandLine> told = deploy::parse_command_line(words);
  if (!told) {
    fmt::print(stderr, "{}", options::refusal("banyan-deploy", told.error(), words));
    return 2;
  }
  if (told->request != options::Request::run) {
    fmt::print("{}", options::answer(deploy::describe_program(), told->request));
    return 0;
  }
  const Result<> result = deploy::carry_out(*told);
  if (!result) fmt::print(stderr, "banyan-deploy: {}\n", result.error().describe());
  return result ? 0 : 1;
}
