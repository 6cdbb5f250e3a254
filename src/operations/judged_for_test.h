// Deployments that the tests of the judge imagine.
//
// Threads   None.
#pragma once

#include <fmt/ranges.h>
#include <gtest/gtest.h>

#include "client/url.h"
#include "operations/imagined_for_test.h"
#include "operations/judge.h"

namespace banyan::operations {

inline constexpr const char* kAnyMachine = "Serving; any one machine may fail.";
inline constexpr const char* kNotTheFirst = "Serving, but 10.0.0.1 must not fail.";

inline std::string server_on(int machine) { return fmt::format("10.0.0.{}:6379", machine); }

class Judged : public Imagined {
 public:
  explicit Judged(const char* url) : survey_(*client::parse_url(url)) {}

  Survey& survey() override { return survey_; }
  std::string headline() {
    survey_.conclude(now_ += 1000);
    verdict = judge(survey_, {.proxies = proxies});
    return verdict.headline;
  }
  // The codes of the findings that are more than remarks. Those that are unknown end with "?".
  std::string codes() const {
    std::set<std::string> all;
    for (const Finding& each : verdict.findings)
      if (each.level != Level::fine)
        all.insert(
            fmt::format("{}{}", code_name(each.code), each.level == Level::unknown ? "?" : ""));
    return fmt::format("{}", fmt::join(all, " "));
  }
  bool has_problem(Bytes text) const {
    return std::ranges::any_of(
        verdict.findings, [&](const Finding& each) { return each.sentences().contains(text); });
  }

  std::vector<ProxyView> proxies;
  Verdict verdict;

 private:
  Survey survey_;
};

// A primary on 10.0.0.1, replicas on the next machines, and three Sentinels.
struct JudgeOfGroup : testing::Test {
  std::string headline() {
    std::vector<std::string> addresses;
    for (int i = 2; i <= 1 + replicas; ++i) addresses.push_back(server_on(i));
    all.watch(sentinels, server_on(1), addresses, change);
    all.primary(server_on(1), addresses);
    for (const std::string& address : addresses) all.replica(address, server_on(1));
    return all.headline();
  }
  void make_voters(int count) {
    std::string members = server_on(1);
    for (int i = 2; i <= count; ++i) members += " " + server_on(i);
    for (int i = 1; i <= 1 + replicas; ++i)
      all.set_fields(server_on(i), fmt::format("quorum_state:x\nquorum_self:{}\nquorum_members:{}\n"
                                               "quorum_complete:1\n",
                                               i <= count ? server_on(i) : "", members));
  }

  Judged all{"redis+sentinel://10.0.0.1/g"};
  std::vector<std::string> sentinels = {"10.0.0.1", "10.0.0.2", "10.0.0.3"};
  std::function<void(const std::string& host, Watch&)> change;
  int replicas = 1;
};

}  // namespace banyan::operations
