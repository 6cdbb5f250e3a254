// ACL: the commands that change users, and the table of all its subcommands.
#include <fmt/core.h>

#include "config/acl_file_merge.h"
#include "dispatch/handlers.h"
#include "node/admin/acl_handlers.h"
#include "node/admin/user_changes.h"
#include "node/clients/deferred.h"
#include "node/families.h"
#include "node/stored_settings.h"

namespace banyan::node {

using namespace commands;

namespace {

UserChanges changes_by(Call& call) {
  return {node_of(call), dispatch::dispatcher_of(call), call.session.id};
}

// If the change disconnects the calling client, that client gets its reply first.
void finish(Call& call, const UserChanges& changes) {
  if (changes.closes_client()) call.session.close_after_reply = true;
}

Result<> set_user(Call& call) {
  const Bytes name = call.arg(2);
  if (!users::is_one_word(name)) return fail("Usernames can't contain spaces or null characters");
  const users::Users& users = node_of(call).shared().users;
  const auto known = users.find(name);
  users::Rights rights = known == nullptr ? users::Rights(users.grammar()) : known->rights();
  const std::vector<std::string> rules(call.words.begin() + 3, call.words.end());
  TRY_DO(rights.change(rules, users.grammar()));
  UserChanges changes = changes_by(call);
  changes.set(name, std::move(rights));
  finish(call, changes);
  call.reply.ok();
  return {};
}

Result<> delete_users(Call& call) {
  const std::span<const Bytes> names = call.words.subspan(2);
  if (std::ranges::find(names, users::kDefaultName) != names.end())
    return fail("The 'default' user cannot be removed");
  UserChanges changes = changes_by(call);
  std::int64_t deleted = 0;
  for (const Bytes name : names) deleted += changes.remove(name) ? 1 : 0;
  finish(call, changes);
  call.reply.integer(deleted);
  return {};
}

Result<> set_role(Call& call) {
  const Bytes name = call.arg(2);
  TRY_DO(users::Rights::check_role_name(name));
  const users::Users& users = node_of(call).shared().users;
  const auto known = users.roles().find(name);
  users::Rights role =
      known == users.roles().end() ? users::Rights(users.grammar()) : known->second;
  const std::vector<std::string> rules(call.words.begin() + 3, call.words.end());
  TRY_DO(role.change_role(rules, users.grammar()));
  UserChanges changes = changes_by(call);
  changes.set_role(name, std::move(role));
  finish(call, changes);
  call.reply.ok();
  return {};
}

Result<> delete_roles(Call& call) {
  const std::span<const Bytes> names = call.words.subspan(2);
  for (const Bytes name : names)
    if (!node_of(call).shared().users.holders_of(name).empty())
      return fail(fmt::format(
          "Role '{}' is assigned to one or more users. Remove it from them first.", name));
  UserChanges changes = changes_by(call);
  std::int64_t deleted = 0;
  for (const Bytes name : names) deleted += changes.remove_role(name) ? 1 : 0;
  call.reply.integer(deleted);
  return {};
}

Result<std::string> acl_file_of(const Node& node) {
  const std::string& path = node.settings().security.acl_file;
  if (!path.empty()) return path;
  return fail(
      "This Redis instance is not configured to use an ACL file. You may want to specify users via "
      "the ACL SETUSER command and then issue a CONFIG REWRITE (assuming you have a Redis "
      "configuration file set) in order to store users in the Redis configuration.");
}

// Runs on the main loop. Replaces all users, or none if the file has an error.
void take_users(Node& node, const DeferredReply& client, const Result<std::string>& text,
                const std::string& path) {
  const Worker::Inside inside(node.main_worker());
  dispatch::Dispatcher& dispatcher = node.main_worker().dispatcher();
  Result<> taken;
  bool closes = false;
  dispatcher.change_alone([&] {
    if (!is_there(client)) return;
    auto read = text ? users::read_acl_file(*text, path, node.shared().users.grammar())
                     : Result<users::Definitions>(std::unexpected(text.error()));
    if (!read) {
      taken = std::unexpected(std::move(read).error());
      return;
    }
    UserChanges changes(node, dispatcher, client.id);
    changes.replace_all(*std::move(read));
    closes = changes.closes_client();
    node.env().main_loop().offload(
        [edits = node.config().acl_file_edits(),
         loaded = config::ledger_of_acl_file(*text, node.shared().users.lines())]() mutable {
          *edits = std::move(loaded);
        },
        [] {});
  });
  if (!taken) node.logger().warning("ACL LOAD failed: {}", taken.error().text());
  answer(
      client,
      [taken](resp::ReplyWriter& reply) { taken ? reply.ok() : reply.error(taken.error()); },
      closes);
}

// The file is read in the background, so that a slow disk does not block other clients.
Result<> load_file(Call& call) {
  Node& node = node_of(call);
  TRY(const std::string path, acl_file_of(node));
  TRY(const DeferredReply client, defer_reply(call));
  node.env().main_loop().post([&node, client, path] {
    const auto text = std::make_shared<Result<std::string>>();
    node.env().main_loop().offload(
        [text, path, &files = node.env().files()] { *text = read_acl_text(files, path); },
        [&node, client, path, text] { take_users(node, client, *text, path); });
  });
  return {};
}

Result<> save_file(Call& call) {
  Node& node = node_of(call);
  TRY(const std::string path, acl_file_of(node));
  TRY(const DeferredReply client, defer_reply(call));
  node.env().main_loop().post([&node, client, path] {
    const Worker::Inside inside(node.main_worker());  // for the users
    const auto written = std::make_shared<Result<config::RewriteNotes>>();
    node.env().main_loop().offload(
        [written, path, lines = node.shared().users.lines(), edits = node.config().acl_file_edits(),
         &files = node.env().files()] {
          *written = config::merge_into_acl_file(files, path, lines, *edits);
        },
        [&node, client, written] {
          if (*written)
            log_edits(node, **written);
          else
            node.logger().warning("ACL SAVE cannot write the ACL file: {}",
                                  written->error().text());
          answer(client, [written](resp::ReplyWriter& reply) {
            if (*written) return reply.ok();
            reply.error(
                "ERR There was an error trying to save the ACLs. Please check the server logs for "
                "more information");
          });
        });
  });
  return {};
}

constexpr Flag kAnybody = Flag::no_script | Flag::loading | Flag::stale | Flag::sentinel;
constexpr Flag kAdmin = kAnybody | Flag::admin;
constexpr std::string_view kAskAllNodes = "request_policy:all_nodes,response_policy:all_succeeded";
constexpr std::string_view kPerUser = "O(N) in the users.";

constexpr CommandSpec subcommand(std::string_view name, std::string_view summary, Arity arity,
                                 Flag flags, Result<> (*run)(Call&), std::string_view syntax = {},
                                 std::string_view complexity = "O(1)") {
  return {.name = name,
          .summary = summary,
          .complexity = complexity,
          .since = name.find("role") != name.npos ? "9.2.0"
                   : name == "acl|dryrun"         ? "7.0.0"
                                                  : "6.0.0",
          .group = Group::server,
          .arity = arity,
          .flags = flags,
          .syntax = syntax,
          .run = run};
}
constexpr CommandSpec on_all_nodes(CommandSpec spec) {
  spec.tips = kAskAllNodes;
  return spec;
}

constexpr CommandSpec kSubcommands[] = {
    subcommand("acl|cat", "Lists the command categories, or the commands in a category.",
               at_least(2), kAnybody, acl_cat, "[category]"),
    on_all_nodes(subcommand("acl|delrole", "Deletes roles that no user has.", at_least(3),
                            kAdmin | Flag::exclusive, delete_roles, "rolename [rolename ...]",
                            kPerUser)),
    on_all_nodes(subcommand("acl|deluser", "Deletes users, and closes their connections.",
                            at_least(3), kAdmin | Flag::exclusive, delete_users,
                            "username [username ...]", "O(N) in the clients.")),
    subcommand("acl|dryrun", "Checks whether a user may run a command, without running it.",
               at_least(4), kAdmin, acl_dryrun, "username command [arg ...]"),
    subcommand("acl|genpass", "Generates a random password.", at_least(2), kAnybody, acl_genpass,
               "[bits:integer]"),
    subcommand("acl|getrole", "Returns the permissions of a role, and the users that have it.",
               exactly(3), kAdmin, acl_getrole, "rolename", kPerUser),
    subcommand("acl|getuser", "Returns the permissions of a user.", exactly(3), kAdmin, acl_getuser,
               "username", "O(N) in the rules of the user."),
    subcommand("acl|help", "Lists the subcommands.", exactly(2),
               Flag::loading | Flag::stale | Flag::sentinel, acl_help),
    subcommand("acl|list", "Lists the users in the format of an ACL file.", exactly(2), kAdmin,
               acl_list, "", kPerUser),
    subcommand("acl|load", "Reloads the users from the ACL file.", exactly(2),
               kAdmin | Flag::ends_batch, load_file, "", kPerUser),
    subcommand("acl|log", "Lists recently denied commands and logins.", at_least(2), kAdmin,
               acl_log, "[<operation: count:integer | RESET>]", "O(N) in the entries shown."),
    subcommand("acl|roles", "Lists the names of the roles.", exactly(2), kAdmin, acl_roles, "",
               "O(N) in the roles."),
    on_all_nodes(subcommand("acl|save", "Writes the users to the ACL file.", exactly(2),
                            kAdmin | Flag::ends_batch, save_file, "", kPerUser)),
    on_all_nodes(subcommand("acl|setrole", "Creates a role, or changes its permissions.",
                            at_least(3), kAdmin | Flag::exclusive, set_role,
                            "rolename [rule [rule ...]]", kPerUser)),
    on_all_nodes(subcommand("acl|setuser", "Creates a user, or changes its permissions.",
                            at_least(3), kAdmin | Flag::exclusive, set_user,
                            "username [rule [rule ...]]", "O(N) in the rules.")),
    subcommand("acl|users", "Lists the names of the users.", exactly(2), kAdmin, acl_users, "",
               kPerUser),
    subcommand("acl|whoami", "Returns the name of this connection's user.", exactly(2), kAnybody,
               acl_whoami),
};
static_assert(valid(kSubcommands));

constexpr CommandSpec kTable[] = {
    {.name = "acl",
     .summary = "Contains the commands that manage users and their permissions.",
     .complexity = "Depends on the subcommand.",
     .since = "6.0.0",
     .group = Group::server,
     .arity = at_least(2),
     .flags = Flag::sentinel,
     .subcommands = kSubcommands},
};
static_assert(valid(kTable));

}  // namespace

Family acl_commands() { return kTable; }

}  // namespace banyan::node
