// banyan-relay: parses its command line, and then passes changes on until a signal ends it.
#include <fmt/core.h>

#include <cstdio>

#include "base/text_file.h"
#include "changes/json_output.h"
#include "changes/redis_output.h"
#include "changes/sources/sentinel_check.h"
#include "client/url.h"
#include "net/kernel_env.h"
#include "options/options_file.h"
#include "options/passwords.h"
#include "options/render.h"
#include "os/daemon.h"
#include "os/kernel_files.h"
#include "programs/relay/command_line.h"
#include "programs/relay/file_writer.h"
#include "programs/relay/kafka_writer.h"
#include "programs/relay/pipe_writer.h"
#include "programs/relay/relay.h"
#include "programs/relay/status_pages.h"
#include "programs/relay/stop_limit.h"
#include "programs/relay/verification.h"

namespace {

using banyan::relay::CommandLine;

void say(const std::string& text) { fmt::print(stderr, "banyan-relay: {}\n", text); }

std::unique_ptr<banyan::changes::Output> make_output(const CommandLine& settings, banyan::Env& env,
                                                     banyan::changes::OutputOwner& owner) {
  using namespace banyan;
  using namespace banyan::relay;
  if (settings.target)
    return std::make_unique<changes::RedisOutput>(
        env, owner,
        changes::RedisOutput::Settings{*settings.target, settings.name, settings.empties_target});
  std::unique_ptr<changes::LineWriter> writer;
  if (!settings.kafka.topic.empty())
    writer = std::make_unique<KafkaWriter>(settings.kafka);
  else if (PipeWriter::is_for(settings.file))
    writer = std::make_unique<PipeWriter>(settings.file);
  else
    writer = std::make_unique<FileWriter>(env.files(), settings.file);
  return std::make_unique<changes::JsonOutput>(env, owner, std::move(writer),
                                               settings.position_file);
}

int verify(const CommandLine& settings, banyan::Env& env) {
  using namespace banyan;
  relay::Verification verification(
      env, {settings.source, *settings.target, settings.filter, settings.name},
      [](const std::string& line) { fmt::print("{}\n", line); },
      [&env](const Result<bool>& is_equal) {
        if (!is_equal) say(is_equal.error().describe());
        env.stop(!is_equal ? 2 : *is_equal ? 0 : 1);
      });
  for (const Signal signal : {Signal::terminate, Signal::interrupt})
    env.on_signal(signal, [&env] { env.stop(2); });
  return env.run();
}

// The consumers of a topic may rely on the keys of its messages, so a relay that continues from a
// position keeps their form. An empty file beside the position says that they are subjects.
banyan::Result<> keep_form_of_message_keys(banyan::Files& files, CommandLine& settings) {
  if (!settings.kafka.subjects) return {};
  const std::string mark = settings.position_file + ".subjects";
  if (files.exists(mark)) return {};
  if (!files.exists(settings.position_file)) return banyan::write_whole_file(files, mark, "");
  settings.kafka.subjects.reset();
  if (!settings.kafka.sends_tombstones) return {};
  return banyan::fail(fmt::format(
      "the messages so far do not suit compaction; to use --tombstones, remove {} and begin again",
      settings.position_file));
}

int copy(CommandLine settings, banyan::Env& env) {
  using namespace banyan;
  if (const Result<> kept = keep_form_of_message_keys(env.files(), settings); !kept) {
    say(kept.error().describe());
    return 1;
  }
  relay::Relay relay(
      env, settings, [&](changes::OutputOwner& owner) { return make_output(settings, env, owner); },
      say);
  relay::StatusPages pages(env.main_loop(), relay);
  if (const Result<> listens = settings.metrics ? pages.start(*settings.metrics) : Result<>();
      !listens) {
    say(listens.error().describe());
    return 1;
  }
  for (const Signal signal : {Signal::terminate, Signal::interrupt})
    env.on_signal(signal, [&relay] {
      relay::limit_time_to_stop();
      relay.stop();
    });
  relay.start();
  if (os::has_notify_socket()) (void)os::notify_supervisor("READY=1");
  return env.run();
}

}  // namespace

int main(int argc, char** argv) {
  using namespace banyan;
  os::KernelFiles files;
  const std::vector<std::string> arguments(argv + 1, argv + argc);
  const auto words = options::with_options_file(files, arguments);
  Result<CommandLine> settings =
      words ? relay::parse_command_line(*words) : std::unexpected(words.error());
  if (!settings) {
    fmt::print(stderr, "{}",
               options::refusal("banyan-relay", settings.error(), words.value_or(arguments)));
    return 2;
  }
  if (settings->request != options::Request::run) {
    fmt::print("{}", options::answer(relay::describe_program(), settings->request));
    return 0;
  }
  settings->source.login.tool_name = "banyan-relay";
  if (settings->target) settings->target->login.tool_name = "banyan-relay";
  Result<> read = client::read_password_files(files, settings->source);
  if (read && settings->target) read = client::read_password_files(files, *settings->target);
  if (!read) {
    say(read.error().describe());
    return 2;
  }
  net::KernelEnv env;
  if (settings->source.login.is_encrypted ||
      (settings->target && settings->target->login.is_encrypted)) {
    const Result<> set =
        env.set_client_tls(settings->tls, {.is_checked = settings->checks_tls_names});
    if (!set) {
      say(set.error().describe());
      return settings->verifies ? 2 : 1;
    }
  }
  changes::SentinelCheck sentinels(env.main_loop(), say);
  sentinels.watch(settings->source, "--sentinel-password");
  if (settings->target) sentinels.watch(*settings->target, "--target-sentinel-password");
  return settings->verifies ? verify(*settings, env) : copy(*settings, env);
}
