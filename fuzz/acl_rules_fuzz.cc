// Property: any words are an error, and then change nothing, or rights; what ACL LIST tells of
// them, as an ACL file or a configuration has it, gives the same rights again; and a command may
// run if the quick check says so.
//
// Input: rules, one a line; the last line is a command.
#include <string>
#include <vector>

#include "base/check.h"
#include "users/registry_for_test.h"
#include "users/user_lines.h"
#include "users/users.h"

namespace banyan::users {
namespace {

std::vector<std::string> split(Bytes text, char separator) {
  std::vector<std::string> parts;
  for (std::size_t at = 0; at <= text.size(); at += parts.back().size() + 1)
    parts.emplace_back(text.substr(at, text.find(separator, at) - at));
  return parts;
}

void check_command(const User& user, const commands::Registry& registry, Bytes line) {
  const std::vector<std::string> texts = split(line, ' ');
  const std::vector<Bytes> words(texts.begin(), texts.end());
  const commands::Found found = registry.resolve(words);
  if (found.spec == nullptr || !found.spec->arity.accepts(words.size())) return;
  const Denial denial = user.check(found, words);
  CHECK(!denial || denial.word < words.size());
  CHECK(user.is_limited || !denial);
  if (found.only_key != 0 && user.rights().allows(found, words[found.only_key])) CHECK(!denial);
}

void run(Bytes input) {
  const commands::Registry& registry = registry_for_test();
  const Grammar grammar{.registry = registry, .all_channels = input.starts_with('\n')};
  std::vector<std::string> rules = split(input, '\n');
  const std::string command = rules.back();
  rules.pop_back();
  Rights rights(grammar);
  for (const std::string& rule : rules) {
    const Rights before = rights;
    if (!rights.change({&rule, 1}, grammar)) CHECK(rights == before);
  }
  const User user("bob", rights);
  const auto read = read_acl_file(user.line(), "users.acl", grammar);
  CHECK(read && read->users.at("bob") == rights);
  config::Security security;
  security.users.push_back({.words = words_of("bob", rights), .file = {}});
  const auto configured = read_configured(security, grammar);
  CHECK(configured && configured->users.at("bob") == rights);
  check_command(user, registry, command);

  Users users(registry);
  Rights& role = users.edit_roles().emplace("staff", Rights(grammar)).first->second;
  for (const std::string& rule : rules) (void)role.change_role({&rule, 1}, grammar);
  const auto with_role = read_acl_file(users.lines().front(), "users.acl", grammar);
  CHECK(with_role && with_role->roles.at("staff") == role);
}

}  // namespace
}  // namespace banyan::users

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  banyan::users::run({reinterpret_cast<const char*>(data), size});
  return 0;
}
