// From a spec to what is in effect, and to the pods.
#include <gtest/gtest.h>

#include <algorithm>

#include "programs/operator/held_changes.h"
#include "programs/operator/pod_size.h"
#include "programs/operator/pods.h"
#include "programs/operator/record.h"

namespace banyan::kubernetes {
namespace {

Result<Resource> read_spec(Bytes spec) {
  return read_resource({object_of(R"({"metadata":{"name":"shop","namespace":"space"}})")},
                       object_of(spec), {.image = "image"});
}

Resource resource_with(Bytes spec) { return read_spec(spec).value(); }

TEST(Spec, takes_quantities_as_kubernetes_and_redis_write_them) {
  for (const auto& [memory, bytes] : {std::pair<Bytes, std::int64_t>(R"("1.5Gi")", 3LL << 29),
                                      {R"("500M")", 500'000'000},
                                      {R"("512m")", 512'000'000},
                                      {R"("2 GB")", 2LL << 30},
                                      {R"("1Ti")", 1LL << 40},
                                      {R"("2e9")", 2'000'000'000},
                                      {"67108864", 1 << 26}})
    EXPECT_EQ(resource_with("{\"memory\":" + std::string(memory) + "}").description.memory, bytes);
  for (const std::string wrong : {"1.5", "Gi", "-1Gi", "1e999", "1.5Xi", "infGi"})
    EXPECT_FALSE(read_spec(R"({"memory":")" + wrong + "\"}")) << wrong;
}

TEST(Spec, takes_the_truth_value_that_an_unquoted_no_becomes) {
  const auto settings = resource_with(R"({"settings":{"appendfsync":false}})").description.settings;
  EXPECT_EQ(std::ranges::find(settings, "appendfsync", &deploy::Setting::name)->value, "no");
}

TEST(Spec, names_what_does_not_go_together) {
  for (const auto& [spec, words] :
       {std::pair<Bytes, Bytes>(R"({"durability":"quorum","storage":{"ephemeral":true}})",
                                "needs volumes"),
        {R"({"hibernate":true,"storage":{"ephemeral":true}})", "would lose their keys"},
        {R"({"mode":"cluster","services":{"read":{"type":"NodePort"}}})", "needs 'proxies'"},
        {R"({"copies":1,"settings":{"primary-lease":500}})", "has no lease"},
        {R"({"roles":{"proxys":{}}})", "Did you mean proxies?"}})
    EXPECT_TRUE(read_spec(spec).error().text().contains(words)) << read_spec(spec).error().text();
}

TEST(Spec, derives_the_volume_from_the_memory) {
  EXPECT_EQ(resource_with("{}").volume_size(), "1Gi");
  EXPECT_EQ(resource_with(R"({"memory":"1.3Gi"})").volume_size(), "6Gi");
  EXPECT_EQ(resource_with(R"({"memory":"1Gi","disk":"10Gi"})").volume_size(), "46Gi");
  EXPECT_EQ(resource_with(R"({"resources":{"limits":{"memory":"27Gi"}}})").volume_size(), "83Gi");
  EXPECT_EQ(resource_with(R"({"memory":"8Gi","storage":{"size":"9Gi"}})").volume_size(), "9Gi");
}

// Other values would make an upgrade of the operator restart the servers whose image is pinned.
TEST(PodSize, has_the_limits_of_earlier_versions) {
  EXPECT_EQ(small_limit(256 << 20), 396 << 20);
  EXPECT_EQ(large_limit(256 << 20), 755 << 20);
  EXPECT_EQ(resource_with(R"({"memory":"256Mi","image":"other"})").description.container_bytes,
            396 << 20);
}

TEST(Pods, take_the_keys_of_their_role_before_those_of_all) {
  const Resource resource = resource_with(R"({"proxies":1,"resources":{"requests":{"cpu":2}},
    "pods":{"priorityClassName":"all","serviceAccountName":"all","labels":{"a":"all","b":"all"}},
    "roles":{"proxies":{"resources":{"requests":{"cpu":1}},
                        "pods":{"priorityClassName":"own","labels":{"b":"own"}}}}})");
  const Object proxy = object_of(proxy_pod(resource).json.text()),
               sentinel = object_of(member_pod(resource, {.is_of_sentinels = true}).json.text());
  const auto cpu_of = [](const Object& pod) {
    return bytes_in(at(at(pod, "spec.containers").items.at(0), "resources.requests.cpu"));
  };
  EXPECT_EQ(at(proxy, "spec.priorityClassName").text + at(proxy, "spec.serviceAccountName").text,
            "ownall");
  EXPECT_EQ(at(proxy, "metadata.labels.a").text + at(proxy, "metadata.labels.b").text, "allown");
  EXPECT_EQ(at(sentinel, "spec.priorityClassName").text, "all");
  EXPECT_EQ(cpu_of(proxy), 1);
  EXPECT_EQ(cpu_of(sentinel), 0.01);
}

// These are the digests of the pods that version 0.3.0 makes. Another one would restart them.
TEST(Pods, stay_as_they_are_through_an_upgrade_of_the_operator) {
  for (const auto& [spec, digests] :
       {std::pair(R"({"proxies":1})", "af1da27e50dc7840b5f155b6cfd3f04601c03e4fbe7530f2"),
        {R"({"proxies":1,"memory":"1Gi"})", "ea80db588e1a8cfdb5f155b6cfd3f04601c03e4fbe7530f2"},
        {R"({"proxies":1,"resources":{"limits":{"memory":"1Gi"}}})",
         "388c984390019a0ae7d94550a432e75f921e7d5e03195382"}}) {
    const Resource resource = resource_with(spec);
    EXPECT_EQ(member_pod(resource, {}).digest +
                  member_pod(resource, {.is_of_sentinels = true}).digest +
                  proxy_pod(resource).digest,
              digests);
  }
}

TEST(Pods, meet_the_demands_of_their_cluster) {
  Resource resource = resource_with(R"({"proxies":1,"memory":"1Gi"})");
  resource.habitat = {
      .is_ipv6 = true, .assigns_ids = true, .demands = "limits.memory requests.memory "};
  const std::string text(proxy_pod(resource).json.text());
  EXPECT_TRUE(text.contains("[::]:6379") && text.contains("[::]:9121") &&
              !text.contains("0.0.0.0"));
  EXPECT_FALSE(text.contains("runAsUser") || text.contains("\"fsGroup\""));
  const Object proxy = object_of(text);
  const Object& resources = at(at(proxy, "spec.containers").items.at(0), "resources");
  EXPECT_EQ(at(resources, "limits.memory").text, "512Mi");
  EXPECT_TRUE(at(resources, "limits.cpu").is_null());
}

TEST(HeldChanges, are_only_those_that_can_cost_keys) {
  const Object accepted =
      object_of(R"({"memory":"1Gi","settings":{"maxmemory-policy":"noeviction"}})");
  const Object held =
      with_costly_keys_of(accepted, object_of(R"({"memory":"16Mi","copies":5,"resources":{},
    "settings":{"maxmemory-policy":"allkeys-lru","appendonly":"no","timeout":5},
    "roles":{"servers":{"resources":{},"pods":{}}}})"));
  EXPECT_EQ(fragment_of(held).text(),
            R"({"copies":5,"settings":{"timeout":5,"maxmemory-policy":"noeviction"},)"
            R"("roles":{"servers":{"pods":{}}},"memory":"1Gi"})");
}

TEST(HeldChanges, wait_for_a_server_that_can_tell_its_size) {
  const deploy::Description accepted = resource_with(R"({"memory":"1Gi"})").description;
  const auto is_held = [&](Bytes spec, bool is_loading) {
    deploy::View view = {resource_with(spec).description, {}, {deploy::Seen()}};
    view.members[0].facts.is_loading = is_loading;
    return refuse_costs(view, accepted).has_value();
  };
  EXPECT_TRUE(is_held(R"({"memory":"512Mi"})", true));
  EXPECT_TRUE(is_held(R"({"memory":"1Gi","resources":{"limits":{"memory":"1Gi"}}})", true));
  EXPECT_FALSE(is_held(R"({"memory":"512Mi"})", false));
  EXPECT_FALSE(is_held(R"({"memory":"2Gi"})", true));
  EXPECT_FALSE(is_held(R"({"memory":"512Mi","allowEviction":true})", true));
}

// Each pass reads the record from its Secret.
Resource begin_pass(Record& record, const Goal& goal, int servers = 3) {
  record = Record::read(record.texts());
  record.begin(goal, servers);
  return record.in_effect(goal, servers);
}

TEST(Record, lets_all_pods_trust_an_authority_before_one_gets_its_certificate) {
  const Goal first{resource_with(R"({"tls":{"secret":"first"}})"), "password", "A\n"};
  const Goal second{resource_with(R"({"tls":{"secret":"second"}})"), "password", "B\n"};
  Record record;
  const std::string before = begin_pass(record, first).start_only;
  const Resource trusting = begin_pass(record, second);
  EXPECT_EQ(trusting.description.tls->secret + record.authorities, "firstA\nB\n");
  EXPECT_NE(trusting.start_only, before);
  record.advance(second);
  EXPECT_EQ(begin_pass(record, second).description.tls->secret, "second");
  EXPECT_EQ(record.authorities, "A\nB\n");
  record.advance(second);
  EXPECT_EQ(begin_pass(record, second).start_only, trusting.start_only);
  EXPECT_EQ(record.authorities, "B\n");
}

TEST(Record, keeps_a_password_until_the_pods_are_at_rest) {
  Record record;
  begin_pass(record, {resource_with("{}"), "old"});
  const Goal goal{resource_with("{}"), "new"};
  begin_pass(record, goal);
  EXPECT_EQ(record.texts()["passwords"], "old\nnew");
  record.advance(goal);
  EXPECT_EQ(record.texts()["passwords"], "new");
}

TEST(Record, gives_a_single_server_its_sentinels_before_its_replicas) {
  const Goal single{resource_with(R"({"copies":1})"), "p"}, group{resource_with("{}"), "p"};
  Record record;
  EXPECT_EQ(begin_pass(record, single, 0).url(true),
            "redis://shop-server-0.shop-pods.space.svc.cluster.local:6379");
  const deploy::Description joining = begin_pass(record, group, 1).description;
  EXPECT_TRUE(joining.has_sentinels && joining.copies == 1);
  record.advance(group);
  EXPECT_EQ(begin_pass(record, group, 1).description.copies, 3);
  const auto has_lease = [&](int servers) {
    return std::ranges::count(begin_pass(record, single, servers).description.settings,
                              "primary-lease", &deploy::Setting::name);
  };
  EXPECT_TRUE(has_lease(2) && !has_lease(1));
  EXPECT_TRUE(begin_pass(record, single, 1).description.has_sentinels);
  record.advance(single);
  EXPECT_FALSE(begin_pass(record, single, 1).description.has_sentinels);
}

TEST(Record, restarts_nothing_when_the_request_is_removed) {
  Record record;
  const Goal plain{resource_with("{}"), "p"};
  const std::string before = begin_pass(record, plain).start_only;
  const std::string requested =
      begin_pass(record, {resource_with(R"({"requests":{"restart":"1"}})"), "p"}).start_only;
  EXPECT_NE(requested, before);
  EXPECT_EQ(begin_pass(record, plain).start_only, requested);
}

}  // namespace
}  // namespace banyan::kubernetes
