// banyan-operator: parses its command line, and then manages resources until a signal ends it.
#include <fmt/core.h>
#include <unistd.h>

#include "base/text_file.h"
#include "curl/client.h"
#include "options/passwords.h"
#include "options/render.h"
#include "programs/operator/running/manager.h"

namespace banyan::kubernetes {
namespace {

Result<> apply_definition(Env& env, ApiConnection& connection, const std::string& file) {
  TRY(std::string text, read_text_file(env.files(), file));
  const Api api([&](HttpRequest request) { return connection.send(std::move(request)); }, "");
  TRY_DO(api.apply(kDefinition, "banyans.banyan.example.org", std::move(text)));
  return {};
}

int run_operator(const CommandLine& told) {
  net::KernelEnv env;
  Result<std::unique_ptr<HttpClient>> client = curl::make_client(env.main_loop());
  if (!client) {
    print_line("banyan-operator", client.error().describe());
    return 1;
  }
  ApiConnection connection(env, *std::move(client), told);
  if (told.definition_file.empty()) {
    print_line("banyan-operator", Manager(env, connection, told).run().describe());
    return 1;
  }
  const std::jthread applying([&] {
    const Result<> applied = apply_definition(env, connection, told.definition_file);
    print_line("banyan-operator",
               applied ? "The definition has been applied." : applied.error().describe());
    env.stop(applied ? 0 : 1);
  });
  return env.run();
}

}  // namespace
}  // namespace banyan::kubernetes

int main(int argc, char** argv) {
  using namespace banyan;
  const std::vector<std::string> words(argv + std::min(argc, 1), argv + argc);
  const Result<kubernetes::CommandLine> told = kubernetes::parse_command_line(words);
  if (!told) {
    fmt::print(stderr, "{}", options::refusal("banyan-operator", told.error(), words));
    return 2;
  }
  if (told->request == options::Request::run) return kubernetes::run_operator(*told);
  fmt::print("{}", options::answer(kubernetes::describe_program(), told->request));
  return 0;
}
