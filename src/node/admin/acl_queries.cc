// ACL CAT, DRYRUN, GENPASS, GETUSER, HELP, LIST, LOG, USERS, WHOAMI.
#include <fmt/core.h>

#include "commands/command_names.h"
#include "commands/help.h"
#include "node/admin/acl_handlers.h"
#include "node/clients/denials.h"

namespace banyan::node {

using namespace commands;

namespace {

void reply_selector(resp::ReplyWriter& reply, const users::Selector& selector) {
  reply.bulk("commands");
  reply.bulk(selector.describe_commands());
  reply.bulk("keys");
  reply.bulk(selector.describe_keys());
  reply.bulk("channels");
  reply.bulk(selector.describe_channels());
  if (selector.has_all_databases()) return;  // clients of Redis do not know the field
  reply.bulk("databases");
  reply.bulk(selector.describe_databases());
}

std::string_view denial_name(users::DenialReason reason) {
  switch (reason) {
    case users::DenialReason::authentication:
      return "auth";
    case users::DenialReason::command:
      return "command";
    case users::DenialReason::key:
      return "key";
    case users::DenialReason::channel:
      return "channel";
    case users::DenialReason::database:
      return "database";
  }
  return "unknown";
}

std::string_view denial_name(users::DenialContext context) {
  switch (context) {
    case users::DenialContext::top_level:
      return "toplevel";
    case users::DenialContext::transaction:
      return "multi";
    case users::DenialContext::script:
      return "lua";
  }
  return "unknown";
}

void reply_entry(resp::ReplyWriter& reply, const users::DenialEntry& entry, UnixMs now) {
  const auto number = [&](Bytes name, std::int64_t value) {
    reply.bulk(name);
    reply.integer(value);
  };
  const auto text = [&](Bytes name, Bytes value) {
    reply.bulk(name);
    reply.bulk(value);
  };
  reply.map(10);
  number("count", static_cast<std::int64_t>(entry.count));
  text("reason", denial_name(entry.reason));
  text("context", denial_name(entry.context));
  text("object", entry.object);
  text("username", entry.user);
  reply.bulk("age-seconds");
  reply.real(static_cast<double>(now - entry.updated) / 1000);
  text("client-info", entry.client);
  number("entry-id", static_cast<std::int64_t>(entry.id));
  number("timestamp-created", entry.created);
  number("timestamp-last-updated", entry.updated);
}

}  // namespace

std::unexpected<Error> too_many_for_acl(const Call& call) {
  return fail(fmt::format("unknown subcommand or wrong number of arguments for '{}'. Try ACL HELP.",
                          call.arg(1)));
}

Result<> acl_cat(Call& call) {
  if (call.size() > 3) return too_many_for_acl(call);
  Words names;
  if (call.size() == 2) {
    names = all_categories();
  } else if (!is_category(call.arg(2))) {
    return fail(fmt::format("Unknown category '{}'", call.arg(2).substr(0, 128)));
  } else {
    for (std::uint32_t id = 0; id < call.registry.id_count(); ++id)
      if (in_category(call.registry.by_id(id), call.arg(2)))
        names.push_back(call.registry.by_id(id).name);
  }
  call.reply.array(names.size());
  for (const std::string_view name : names) call.reply.bulk(name);
  return {};
}

Result<> acl_dryrun(Call& call) {
  const auto user = node_of(call).shared().users.find(call.arg(2));
  if (user == nullptr) return fail(fmt::format("User '{}' not found", call.arg(2)));
  const std::span<const Bytes> words = call.words.subspan(3);
  const Found found = call.registry.resolve(words);
  const bool lacks_subcommand =
      found.spec != nullptr && !found.spec->subcommands.empty() && words.size() > 1;
  if (found.spec == nullptr || lacks_subcommand)
    return fail(fmt::format("Command '{}' not found", words[0]));
  if (!found.spec->arity.accepts(words.size()))
    return fail(fmt::format("wrong number of arguments for '{}' command", found.spec->name));
  if (const users::Denial denial = user->check(found, words, call.session.database)) {
    call.reply.bulk(users::describe(denial, *user, *found.spec, words, true));
  } else {
    call.reply.ok();
  }
  return {};
}

Result<> acl_genpass(Call& call) {
  constexpr std::int64_t kBitsMax = 4096;
  if (call.size() > 3) return too_many_for_acl(call);
  std::int64_t bits = 256;
  if (call.size() == 3) {
    TRY(bits, call.int_arg(2));
  }
  if (bits <= 0 || bits > kBitsMax)
    return fail(
        "ACL GENPASS argument must be the number of bits for the output password, a positive "
        "number up to 4096");
  call.reply.bulk(random_hex(node_of(call).env(), static_cast<std::size_t>((bits + 3) / 4)));
  return {};
}

Result<> acl_getuser(Call& call) {
  const auto user = node_of(call).shared().users.find(call.arg(2));
  if (user == nullptr) {
    call.reply.null();
    return {};
  }
  const users::Rights& rights = user->rights();
  call.reply.map(rights.selectors().front().has_all_databases() ? 6 : 7);
  call.reply.bulk("flags");
  call.reply.set(rights.flags().size());
  for (const std::string_view flag : rights.flags()) call.reply.bulk(flag);
  call.reply.bulk("passwords");
  call.reply.array(rights.password_hashes().size());
  for (const std::string& hash : rights.password_hashes()) call.reply.bulk(hash);
  reply_selector(call.reply, rights.selectors().front());
  call.reply.bulk("selectors");
  call.reply.array(rights.selectors().size() - 1);
  for (const users::Selector& selector : rights.selectors().subspan(1)) {
    call.reply.map(selector.has_all_databases() ? 3 : 4);
    reply_selector(call.reply, selector);
  }
  return {};
}

Result<> acl_help(Call& call) {
  static constexpr std::string_view kLines[] = {
      "CAT [<category>]",
      "    List the commands of a category, or all categories.",
      "DELUSER <username> [<username> ...]",
      "    Delete users, and close their connections.",
      "DRYRUN <username> <command> [<arg> ...]",
      "    Check whether a user may run a command, without running it.",
      "GENPASS [<bits>]",
      "    Generate a random password of 256 bits, or of the given number of bits.",
      "GETUSER <username>",
      "    Show the permissions of a user.",
      "LIST",
      "    List the users in the format of an ACL file.",
      "LOAD",
      "    Reload the users from the ACL file.",
      "LOG [<count> | RESET]",
      "    List recently denied commands and logins, or clear that list.",
      "SAVE",
      "    Write the users to the ACL file.",
      "SETUSER <username> [<rule> ...]",
      "    Create a user, or change its permissions.",
      "USERS",
      "    Show the users' names.",
      "WHOAMI",
      "    Show the name of the user of this connection.",
  };
  reply_help(call, kLines);
  return {};
}

Result<> acl_list(Call& call) {
  const users::Users::ByName& all = node_of(call).shared().users.all();
  call.reply.array(all.size());
  for (const auto& [name, user] : all) call.reply.bulk(user->line());
  return {};
}

Result<> acl_log(Call& call) {
  if (call.size() > 3) return too_many_for_acl(call);
  Denials& denials = denials_of(node_of(call));
  if (call.size() == 3 && call.is(2, "reset")) {
    denials.with_log([](users::DenialLog& log) { log.clear(); });
    call.reply.ok();
    return {};
  }
  std::int64_t count = 10;
  if (call.size() == 3) {
    TRY(count, call.int_arg(2));
  }
  const UnixMs now = node_of(call).env().unix_ms();
  denials.with_log([&](const users::DenialLog& log) {
    const std::size_t shown = std::min<std::size_t>(
        static_cast<std::size_t>(std::max<std::int64_t>(count, 0)), log.entries().size());
    call.reply.array(shown);
    for (std::size_t i = 0; i < shown; ++i) reply_entry(call.reply, log.entries()[i], now);
  });
  return {};
}

Result<> acl_users(Call& call) {
  const users::Users::ByName& all = node_of(call).shared().users.all();
  call.reply.array(all.size());
  for (const auto& [name, user] : all) call.reply.bulk(name);
  return {};
}

Result<> acl_whoami(Call& call) {
  if (call.session.user == nullptr) {
    call.reply.null();
  } else {
    call.reply.bulk(call.session.user->name);
  }
  return {};
}

}  // namespace banyan::node
