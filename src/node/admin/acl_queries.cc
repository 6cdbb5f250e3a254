// ACL CAT, DRYRUN, GENPASS, GETROLE, GETUSER, HELP, LIST, LOG, ROLES, USERS, WHOAMI.
#include <fmt/core.h>

#include "commands/command_names.h"
#include "commands/help.h"
#include "node/admin/acl_handlers.h"
#include "node/clients/denials.h"

namespace banyan::node {

using namespace commands;

namespace {

// Clients of Redis do not know the field `databases`, so a user shows it only if it limits them.
void reply_selector(resp::ReplyWriter& reply, const users::Selector& selector, bool is_of_role) {
  reply.bulk("commands");
  reply.bulk(selector.describe_commands());
  reply.bulk("keys");
  reply.bulk(selector.describe_keys());
  reply.bulk("channels");
  reply.bulk(selector.describe_channels());
  if (!is_of_role && selector.has_all_databases()) return;
  reply.bulk("databases");
  reply.bulk(selector.describe_databases());
}

void reply_selectors(resp::ReplyWriter& reply, const users::Rights& rights, bool is_role) {
  const std::span<const users::Selector> selectors = rights.own_selectors();
  reply_selector(reply, selectors.front(), is_role);
  reply.bulk("selectors");
  reply.array(selectors.size() - 1);
  for (const users::Selector& selector : selectors.subspan(1)) {
    reply.map(!is_role && selector.has_all_databases() ? 3 : 4);
    reply_selector(reply, selector, is_role);
  }
}

void reply_texts(resp::ReplyWriter& reply, const std::vector<std::string>& texts) {
  reply.array(texts.size());
  for (const std::string& text : texts) reply.bulk(text);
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
  call.reply.map((rights.selectors().front().has_all_databases() ? 6U : 7U) +
                 (rights.roles().empty() ? 0U : 1U));
  call.reply.bulk("flags");
  call.reply.set(rights.flags().size());
  for (const std::string_view flag : rights.flags()) call.reply.bulk(flag);
  call.reply.bulk("passwords");
  call.reply.array(rights.password_hashes().size());
  for (const std::string& hash : rights.password_hashes()) call.reply.bulk(hash);
  reply_selectors(call.reply, rights, false);
  if (rights.roles().empty()) return {};  // clients of Redis do not know the field
  call.reply.bulk("roles");
  reply_texts(call.reply, rights.roles());
  return {};
}

Result<> acl_getrole(Call& call) {
  const users::Users& users = node_of(call).shared().users;
  const auto role = users.roles().find(call.arg(2));
  if (role == users.roles().end()) {
    call.reply.null();
    return {};
  }
  call.reply.map(6);
  reply_selectors(call.reply, role->second, true);
  call.reply.bulk("users");
  reply_texts(call.reply, users.holders_of(role->first));
  return {};
}

Result<> acl_roles(Call& call) {
  const users::RightsByName& roles = node_of(call).shared().users.roles();
  call.reply.array(roles.size());
  for (const auto& [name, role] : roles) call.reply.bulk(name);
  return {};
}

Result<> acl_help(Call& call) {
  static constexpr std::string_view kLines[] = {
      "CAT [<category>]",
      "    List the commands of a category, or all categories.",
      "DELROLE <rolename> [<rolename> ...]",
      "    Delete roles that no user has.",
      "DELUSER <username> [<username> ...]",
      "    Delete users, and close their connections.",
      "DRYRUN <username> <command> [<arg> ...]",
      "    Check whether a user may run a command, without running it.",
      "GENPASS [<bits>]",
      "    Generate a random password of 256 bits, or of the given number of bits.",
      "GETROLE <rolename>",
      "    Show the permissions of a role, and the users that have it.",
      "GETUSER <username>",
      "    Show the permissions of a user.",
      "LIST",
      "    List the users in the format of an ACL file.",
      "LOAD",
      "    Reload the users from the ACL file.",
      "LOG [<count> | RESET]",
      "    List recently denied commands and logins, or clear that list.",
      "ROLES",
      "    Show the roles' names.",
      "SAVE",
      "    Write the users to the ACL file.",
      "SETROLE <rolename> [<rule> ...]",
      "    Create a role, or change its permissions.",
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
  reply_texts(call.reply, node_of(call).shared().users.lines());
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
