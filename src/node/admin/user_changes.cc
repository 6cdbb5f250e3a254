#include "node/admin/user_changes.h"

#include <fmt/core.h>

#include "base/text_file.h"
#include "config/acl_file_merge.h"
#include "node/clients/auth.h"
#include "node/clients/client_handlers.h"
#include "users/equivalents.h"

namespace banyan::node {

using users::Rights;
using users::User;
using users::Users;

namespace {

// Finds a user's line in the settings.
auto is_of(Bytes name) {
  return [name](const config::RawLine& line) { return line.words.front() == name; };
}

// Keeps the `user` line of this user in the settings. The default user has none until it is
// configured by more than requirepass.
void store_line(Node& node, Bytes name, bool is_new_line_wanted = true) {
  config::Security& security = node.config().edit().security;
  if (!security.acl_file.empty()) return;
  const auto line = std::ranges::find_if(security.users, is_of(name));
  const auto user = node.shared().users.find(name);
  if (user == nullptr) {
    if (line != security.users.end()) security.users.erase(line);
  } else if (line != security.users.end()) {
    line->words = users::words_of(name, user->rights());
  } else if (is_new_line_wanted) {
    security.users.push_back({.words = users::words_of(name, user->rights()), .file = {}});
  }
}

// Keeps the `role` line of this role in the settings.
void store_role_line(Node& node, Bytes name) {
  config::Security& security = node.config().edit().security;
  if (!security.acl_file.empty()) return;
  std::erase_if(security.roles, is_of(name));
  const users::RightsByName& roles = node.shared().users.roles();
  if (const auto role = roles.find(name); role != roles.end())
    security.roles.push_back({.words = users::words_of_role(name, role->second), .file = {}});
}

// If the default user no longer needs a password, clear requirepass. The next start would otherwise
// fail because the two contradict each other.
void on_default_user(Node& node) {
  if (node.shared().users.default_user()->rights().takes_any_password())
    node.config().edit().security.password.clear();
  refresh_unauthenticated(node);
}

// `acl_text` gets the text of the ACL file, if there is one.
Result<users::Definitions> read_users(Node& node, std::string& acl_text) {
  const config::Security& security = node.settings().security;
  const users::Grammar& grammar = node.shared().users.grammar();
  if (security.acl_file.empty()) return users::read_configured(security, grammar);
  if (!security.users.empty())
    return fail(
        "Users are defined both by 'user' lines in the configuration and by 'aclfile'. Remove "
        "either the 'user' lines or the setting 'aclfile'.");
  if (!security.roles.empty())
    return fail(
        "The configuration has both 'role' lines and 'aclfile'. Move the roles into the ACL file.");
  const auto text = read_acl_text(node.env().files(), security.acl_file);
  if (!text)
    return fail("The server cannot start with this ACL file: " + std::string(text.error().text()));
  acl_text = *text;
  auto read = users::read_acl_file(*text, security.acl_file, grammar);
  if (read) return read;
  return fail("The server cannot start with this ACL file: " + std::string(read.error().text()));
}

}  // namespace

Result<std::string> read_acl_text(Files& files, const std::string& path) {
  auto text = read_text_file(files, path);
  if (text) return text;
  const Bytes why = text.error().text();
  const std::size_t colon = why.rfind(": ");
  return fail(fmt::format("Error loading ACLs, opening file '{}': {}", path,
                          colon == Bytes::npos ? why : why.substr(colon + 2)));
}

// The version for which this user was written may have let it run them (users/equivalents.h).
static void note_barred_equivalents(Node& node, Bytes name, const Rights& rights) {
  const std::string rules = rights.describe() + ' ';
  const auto has_rule = [&rules](char sign, Bytes command) {
    return rules.contains(fmt::format(" {}{} ", sign, command)) ||
           rules.contains(fmt::format(" {}{} ", sign, command.substr(0, command.find('|'))));
  };
  std::string missing;
  for (const auto& [newer, older] : users::kEquivalents)
    if (const std::string rule = fmt::format(" +{}", newer);
        has_rule('-', older) && !has_rule('+', newer) && !missing.ends_with(rule))
      missing += rule;
  if (missing.empty() || !rules.contains("+@")) return;
  node.logger().notice(
      "The user '{}' cannot run the newer equivalents of the commands that its rules forbid. These "
      "rules would allow them:{}",
      name, missing);
}

Result<> load_users(Node& node) {
  const config::Security& security = node.settings().security;
  Users& users = node.shared().users;
  users.set_channels_default(security.pubsub_default == config::PubsubDefault::all_channels);
  Rights first = users.default_user()->rights();
  first.set_password(security.password);
  users.set(users::kDefaultName, std::move(first));
  std::string acl_text;
  TRY(users::Definitions read, read_users(node, acl_text));
  users.edit_roles() = std::move(read.roles);
  for (auto& [name, rights] : read.users) {
    if (!rights.is_on())
      node.logger().notice(
          "The user '{}' cannot log in, because its rules do not include 'on'. Add 'on' if that is "
          "not intended.",
          name);
    note_barred_equivalents(node, name, rights);
    users.set(name, std::move(rights));
  }
  *node.config().acl_file_edits() = config::ledger_of_acl_file(acl_text, users.lines());
  // If requirepass is set and the default user has `nopass`, Redis silently admits every client.
  // Redis's CONFIG REWRITE leaves such a user line in the files of servers without a password.
  if (security.password.empty() || !users.default_user()->rights().takes_any_password()) return {};
  const auto line = std::ranges::find_if(security.users, is_of(users::kDefaultName));
  return fail(
      fmt::format("{}: requirepass has no effect, since {} lets every client in without a password "
                  "('user default ... nopass'). Remove one of the two lines",
                  node.config().place_of("requirepass"),
                  line == security.users.end() ? security.acl_file : line->place()));
}

void follow_password(Node& node) {
  Rights rights = node.shared().users.default_user()->rights();
  rights.set_password(node.settings().security.password);
  node.shared().users.set(users::kDefaultName, std::move(rights));
  store_line(node, users::kDefaultName, false);
  refresh_unauthenticated(node);
}

void UserChanges::set(Bytes name, Rights rights) {
  if (const auto known = node_.shared().users.find(name);
      known != nullptr && known->rights().loses_channels(rights))
    close_subscribers(*known, rights);
  node_.shared().users.set(name, std::move(rights));
  store_line(node_, name);
  if (name == users::kDefaultName) on_default_user(node_);
}

bool UserChanges::remove(Bytes name) {
  const auto known = node_.shared().users.find(name);
  if (known == nullptr) return false;
  close_clients_of(*known);
  CHECK(node_.shared().users.remove(name));
  store_line(node_, name);
  return true;
}

void UserChanges::set_role(Bytes name, Rights role) {
  Users& users = node_.shared().users;
  users.edit_roles().insert_or_assign(std::string(name), std::move(role));
  store_role_line(node_, name);
  for (const std::string& holder : users.holders_of(name)) {
    Rights rights = users.find(holder)->rights();
    rights.follow_roles(users.grammar());
    set(holder, std::move(rights));
  }
}

bool UserChanges::remove_role(Bytes name) {
  Users& users = node_.shared().users;
  CHECK(users.holders_of(name).empty());
  if (users.edit_roles().erase(std::string(name)) == 0) return false;
  store_role_line(node_, name);
  return true;
}

void UserChanges::replace_all(users::Definitions read) {
  Users& users = node_.shared().users;
  users.edit_roles() = std::move(read.roles);
  users::RightsByName& all = read.users;
  // If the file does not mention the default user, that user keeps the password from requirepass.
  // Redis would leave it without a password.
  Rights first = Rights::unlimited(users.grammar());
  first.set_password(node_.settings().security.password);
  all.try_emplace(std::string(users::kDefaultName), std::move(first));
  const Users::ByName before = users.all();
  for (const auto& [name, user] : before) {
    const auto later = all.find(name);
    if (later == all.end()) {
      (void)remove(name);
    } else if (name != users::kDefaultName && !(later->second == user->rights())) {
      close_clients_of(*user);
    }
  }
  for (auto& [name, rights] : all) set(name, std::move(rights));
}

void UserChanges::close_clients_of(const User& user) {
  closes_client_ |= close_clients(node_, by_, client_, [&](const commands::Session& session) {
    return session.user.get() == &user;
  });
}

void UserChanges::close_subscribers(const User& user, const Rights& rights) {
  closes_client_ |= close_clients(node_, by_, client_, [&](const commands::Session& session) {
    const dispatch::ClientState* state = dispatch::find_state(session);
    if (session.user.get() != &user || state == nullptr) return false;
    for (const dispatch::Topic topic :
         {dispatch::Topic::channel, dispatch::Topic::pattern, dispatch::Topic::shard_channel})
      for (const auto& [channel, place] : state->subscriptions.of(topic))
        if (!rights.allows_channel(channel, topic == dispatch::Topic::pattern)) return true;
    return false;
  });
}

}  // namespace banyan::node
