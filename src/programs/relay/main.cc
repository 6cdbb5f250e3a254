// banyan-relay: reads what it is told, then passes changes on until a signal ends it.
#include <fmt/core.h>

#include <cstdio>

#include "changes/file_writer.h"
#include "changes/json_output.h"
#include "changes/redis_output.h"
#include "changes/value_output.h"
#include "net/kernel_env.h"
#include "options/options_file.h"
#include "options/passwords.h"
#include "options/render.h"
#include "os/daemon.h"
#include "os/kernel_files.h"
#include "programs/relay/command_line.h"
#include "programs/relay/relay.h"

namespace {

using banyan::relay::CommandLine;

void say(const std::string& text) { fmt::print(stderr, "banyan-relay: {}\n", text); }

std::unique_ptr<banyan::changes::Output> make_output(const CommandLine& told, banyan::Env& env,
                                                     banyan::changes::OutputOwner& owner) {
  using namespace banyan;
  using namespace banyan::relay;
  if (told.target)
    return std::make_unique<changes::RedisOutput>(
        env, owner, changes::RedisOutput::Settings{*told.target, told.name, told.empties_target});
  std::unique_ptr<changes::LineWriter> writer;
  if (told.kafka.topic.empty())
    writer = std::make_unique<changes::FileWriter>(env.files(),
                                                   told.file == "-" ? "/dev/stdout" : told.file);
  else
    writer = std::make_unique<KafkaWriter>(told.kafka);
  auto lines =
      std::make_unique<changes::JsonOutput>(env, owner, std::move(writer), told.position_file);
  if (!told.gives_values) return lines;
  return std::make_unique<changes::ValueOutput>(env.main_loop(), owner, told.source.login,
                                                told.filter, std::move(lines));
}

}  // namespace

int main(int argc, char** argv) {
  using namespace banyan;
  os::KernelFiles files;
  const std::vector<std::string> arguments(argv + 1, argv + argc);
  const auto words = options::with_options_file(files, arguments);
  const Result<CommandLine> told =
      words ? relay::parse_command_line(*words) : std::unexpected(words.error());
  if (!told) {
    fmt::print(stderr, "{}",
               options::refusal("banyan-relay", told.error(), words.value_or(arguments)));
    return 2;
  }
  if (told->request != options::Request::run) {
    fmt::print("{}", options::answer(relay::describe_program(), told->request));
    return 0;
  }
  net::KernelEnv env;
  if (told->source.login.is_encrypted || (told->target && told->target->login.is_encrypted)) {
    if (const Result<> set = env.set_tls(told->tls); !set) {
      say(set.error().describe());
      return 1;
    }
  }
  relay::Relay relay(
      env, told->source, told->filter,
      [&](Env& of, changes::OutputOwner& owner) { return make_output(*told, of, owner); }, say);
  for (const Signal signal : {Signal::terminate, Signal::interrupt})
    env.on_signal(signal, [&relay] { relay.stop(); });
  relay.start();
  if (os::has_notify_socket()) (void)os::notify_supervisor("READY=1");
  return env.run();
}
