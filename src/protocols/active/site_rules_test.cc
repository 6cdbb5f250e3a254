// A new write command must be given a rule before sites may merge it.
#include "protocols/active/site_rules.h"

#include <gtest/gtest.h>

#include "protocols/active/type_rules.h"
#include "users/catalog/catalog.h"

namespace banyan::active {
namespace {

bool is_obeyed_by_name(Bytes name) {
  Write write;
  write.words = {name, "k", "1", "2"};
  return is_obeyed(write);
}

TEST(SiteRules, every_write_command_has_an_explicit_rule) {
  const commands::Registry all(users::catalog());
  for (std::uint32_t id = 0; id < all.id_count(); ++id) {
    const commands::CommandSpec& spec = all.by_id(id);
    if (!has(spec.flags, commands::Flag::write)) continue;
    EXPECT_NE(find_rule(spec.name).rule, nullptr) << spec.name;
    const bool is_logged = spec.group == commands::Group::filter && spec.name != "cms.merge";
    EXPECT_TRUE(!is_logged || is_obeyed_by_name(spec.name)) << spec.name;
  }
}

TEST(SiteRules, the_form_of_a_name_gives_no_rule) {
  for (const Bytes name : {"ft.other", "bf.other", "json.other", "xgroup|other"})
    EXPECT_FALSE(find_rule(name).rule != nullptr || is_obeyed_by_name(name)) << name;
}

}  // namespace
}  // namespace banyan::active
