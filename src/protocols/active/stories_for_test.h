// Short stories of what test sites do, and their outcomes.
#pragma once

#include <gtest/gtest.h>

#include <ranges>

#include "base/number.h"
#include "protocols/active/site_for_test.h"
#include "protocols/active/writes_for_test.h"

namespace banyan::active {

// The value of a key, without the times of its deadlines.
inline std::string value_of(TestSite& site, const std::string& key) {
  const std::map<std::string, std::string> content = site.content();
  const auto found = content.find(key);
  if (found == content.end()) return "";
  std::string text;
  const std::vector<TestWords> parts = commands_in(found->second);
  for (const std::string& part : parts.empty() ? TestWords() : parts[0])
    if (!part.contains("until:")) text += (text.empty() ? "" : " ") + part;
  return text;
}

// Steps are separated by |, and begin with the letter of a site. "a<b" passes the writes of b to a,
// "a!" deletes the expired data of a, and "+100" lets 100 ms pass.
inline void play(TestSites& sites, Bytes steps) {
  for (const auto range : std::views::split(steps, Bytes(" | "))) {
    const Bytes step(range);
    sites.advance(step[0] == '+' ? *parse_int(step.substr(1)) : 1);
    if (step[0] == '+') continue;
    TestSite& site = sites[static_cast<std::size_t>(step[0] - 'a')];
    if (step[1] == '<') (void)site.take(sites[static_cast<std::size_t>(step[2] - 'a')]);
    if (step[1] == '!') site.expire();
    if (step[1] != ' ') continue;
    for (const TestWords& words : commands_in(step.substr(2)))
      EXPECT_FALSE(site.call(words).starts_with('-')) << step;
  }
}

}  // namespace banyan::active
