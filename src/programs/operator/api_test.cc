#include "programs/operator/api.h"

#include <gtest/gtest.h>

#include "programs/operator/election.h"

namespace banyan::kubernetes {
namespace {

bool covers_text(Bytes present, Bytes wanted) {
  return covers(object_of(present), object_of(wanted));
}

TEST(Covers, accepts_what_the_api_server_adds_or_leaves_out) {
  EXPECT_TRUE(covers_text(R"({"ports":[{"port":1,"protocol":"TCP"}],"type":"ClusterIP"})",
                          R"({"ports":[{"port":1}]})"));
  EXPECT_TRUE(covers_text("{}", R"({"env":[],"resources":{},"readOnly":false,"name":""})"));
  EXPECT_TRUE(covers_text(R"({"resources":{"limits":{"cpu":"500m","memory":"1Gi"}}})",
                          R"({"resources":{"limits":{"cpu":0.5,"memory":"1024Mi"}}})"));
}

TEST(Covers, finds_an_edit) {
  EXPECT_FALSE(covers_text(R"({"replicas":0})", R"({"replicas":3})"));
  EXPECT_FALSE(covers_text(R"({"replicas":3})", R"({"replicas":0})"));
  EXPECT_FALSE(covers_text(R"({"selector":{"a":"1","b":"2"}})", R"({"selector":{"a":"1"}})"));
  EXPECT_FALSE(covers_text(R"({"command":["a","b"]})", R"({"command":["a"]})"));
  EXPECT_FALSE(covers_text(R"({"labels":{"v":"1.0"}})", R"({"labels":{"v":"1"}})"));
}

class ApiTest : public testing::Test {
 protected:
  // Returns the number of requests that the work has sent.
  std::size_t count(const std::function<void()>& work) {
    urls.clear();
    work();
    return urls.size();
  }
  std::size_t list_pods() {
    return count([this] { (void)api.list(kPod); });
  }
  std::size_t patch_pod() {
    return count([this] { (void)api.patch(kPod, "a", "{}"); });
  }

  Instant now{};
  bool is_watched = true;
  std::function<HttpResponse()> respond = [] { return HttpResponse{200, {}, "{}"}; };
  std::vector<std::string> urls;
  Answers answers{[this] { return now; }, [this](Bytes) { return is_watched; }};
  const Api api{[this](const HttpRequest& request) {
                  urls.push_back(request.url);
                  return respond();
                },
                "space", &answers};
};

TEST_F(ApiTest, asks_again_only_after_a_change_of_the_subject) {
  const auto get_secret = [this] { (void)api.get(kSecret, "a"); };
  EXPECT_EQ(list_pods() + count(get_secret), 2);
  EXPECT_FALSE(answers.forget({"secrets", "b"}));
  EXPECT_EQ(list_pods() + count(get_secret), 0);
  EXPECT_TRUE(answers.forget({"pods", "any"}));
  EXPECT_EQ(list_pods(), 1);
  EXPECT_EQ(count(get_secret), 0);
  EXPECT_TRUE(answers.forget({"secrets"}));
  EXPECT_EQ(count(get_secret), 1);
}

TEST_F(ApiTest, keeps_no_answer_that_a_watch_would_not_correct) {
  const auto get_service = [this] { (void)api.get(kService, "unlabelled"); };
  EXPECT_EQ(count(get_service) + count(get_service), 2);
  is_watched = false;
  EXPECT_EQ(list_pods() + list_pods(), 2);
  is_watched = true;
  respond = [this] {
    answers.forget({"pods", "a"});
    return HttpResponse{200, {}, "{}"};
  };
  EXPECT_EQ(list_pods() + list_pods(), 2);
}

TEST_F(ApiTest, reads_its_own_write_before_the_watch_reports_it) {
  EXPECT_EQ(list_pods() + patch_pod(), 2);
  EXPECT_EQ(list_pods(), 1);
}

TEST_F(ApiTest, repeats_a_refused_write_after_a_while_and_a_conflict_at_once) {
  respond = [] { return HttpResponse{409, {}, R"({"message":"changed"})"}; };
  EXPECT_TRUE(is_passing(api.patch(kPod, "a", "{}").error()));
  respond = [] { return HttpResponse{403, {}, R"({"message":"exceeded quota"})"}; };
  EXPECT_EQ(patch_pod() + patch_pod(), 1);
  const Error refusal = api.patch(kPod, "a", "{}").error();
  EXPECT_TRUE(refusal.text().ends_with("exceeded quota") && !is_passing(refusal));
  now += 31s;
  EXPECT_EQ(patch_pod(), 1);
}

TEST_F(ApiTest, joins_the_pages_of_a_list) {
  respond = [this] {
    return HttpResponse{200,
                        {},
                        urls.size() == 1 ? R"({"metadata":{"continue":"more"},"items":[{},{}]})"
                                         : R"({"items":[{}]})"};
  };
  EXPECT_EQ(api.list(kPod, "a=b")->size(), 3);
  EXPECT_EQ(urls.back(), "/api/v1/namespaces/space/pods?limit=250&a=b&continue=more");
}

class ElectionTest : public testing::Test {
 protected:
  HttpResponse answer(const HttpRequest& request) {
    if (request.method == "GET") return {lease.empty() ? 404 : 200, {}, lease};
    const Object body = object_of(request.body);
    if (request.method == "POST"
            ? !lease.empty()
            : at(body, "metadata.resourceVersion").text != std::to_string(version))
      return {409, {}, "{}"};
    if (request.method == "PATCH" && lease.empty()) return {404, {}, "{}"};
    lease = json::write_object(
        {{"metadata", json::object({{"resourceVersion", std::to_string(++version)}})},
         {"spec", fragment_of(at(body, "spec"))}});
    return {200, {}, lease};
  }

  // Lets these operators campaign for a while, and checks that two never lead.
  void run(std::initializer_list<Election*> campaigning, Duration length) {
    for (const Instant end = now + length; now < end; now += 1s) {
      for (Election* each : campaigning) (void)each->campaign(now, (now - Instant()) / 1ms);
      ASSERT_FALSE(leads(one) && leads(other));
    }
  }
  bool leads(const Election& election) const { return now < election.leads_until(); }

  Instant now = Instant() + 1s;
  std::string lease;
  int version = 0;
  const Api api{[this](const HttpRequest& request) { return answer(request); }, "space"};
  Election one{api, "lease", "one"}, other{api, "lease", "other"};
};

TEST_F(ElectionTest, a_leader_is_replaced_only_after_its_lead_has_run_out) {
  run({&one, &other}, 60s);
  EXPECT_TRUE(leads(one));
  run({&other}, Election::kLeaseFor + 1s);
  EXPECT_TRUE(leads(other));
  run({&one, &other}, 60s);
  EXPECT_TRUE(leads(other));
}

TEST_F(ElectionTest, a_leader_that_resigns_is_replaced_at_once) {
  run({&one, &other}, 3s);
  ASSERT_TRUE(one.resign());
  run({&other}, 1s);
  EXPECT_TRUE(leads(other));
}

TEST_F(ElectionTest, deleting_the_lease_makes_no_second_leader) {
  run({&one, &other}, 3s);
  lease.clear();
  run({&other}, Election::kLeaseFor + 1s);
  EXPECT_TRUE(leads(other));
}

}  // namespace
}  // namespace banyan::kubernetes
