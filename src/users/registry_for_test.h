// Commands for tests of rights: the data commands, and a few of each other kind.
#pragma once

#include "commands/keys/families.h"
#include "commands/registry.h"
#include "users/rights.h"

namespace banyan::users {

inline Result<> run_nothing(commands::Call&) { return {}; }

inline constexpr commands::CommandSpec command_for_test(std::string_view name,
                                                        commands::Group group, commands::Flag flags,
                                                        commands::Channels channels) {
  return {.name = name,
          .summary = "A command of a test.",
          .complexity = "O(1)",
          .since = "1.0.0",
          .group = group,
          .arity = commands::at_least(1),
          .flags = flags,
          .channels = channels,
          .run = run_nothing};
}

inline constexpr commands::CommandSpec kConfigForTest[] = {
    command_for_test("config|get", commands::Group::server, commands::Flag::admin,
                     commands::Channels::none),
    command_for_test("config|set", commands::Group::server, commands::Flag::admin,
                     commands::Channels::none),
};

inline constexpr commands::CommandSpec container_for_test() {
  commands::CommandSpec spec = command_for_test("config", commands::Group::server,
                                                commands::Flag::none, commands::Channels::none);
  spec.subcommands = kConfigForTest;
  return spec;
}

inline constexpr commands::CommandSpec kOthersForTest[] = {
    command_for_test("auth", commands::Group::connection,
                     commands::Flag::no_auth | commands::Flag::fast, commands::Channels::none),
    container_for_test(),
    command_for_test("psubscribe", commands::Group::pubsub, commands::Flag::pubsub,
                     commands::Channels::patterns),
    command_for_test("publish", commands::Group::pubsub, commands::Flag::pubsub,
                     commands::Channels::first),
    command_for_test("select", commands::Group::connection, commands::Flag::fast,
                     commands::Channels::none),
    command_for_test("subscribe", commands::Group::pubsub, commands::Flag::pubsub,
                     commands::Channels::all),
};

inline const commands::Registry& registry_for_test() {
  static const commands::Registry registry = [] {
    std::vector<commands::Family> all{kOthersForTest};
    for (const commands::Family& family : keys::data_families()) all.push_back(family);
    return commands::Registry(all);
  }();
  return registry;
}

}  // namespace banyan::users
