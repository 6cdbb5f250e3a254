// Which messages a receiver gets during incidents, with one dashboard and with several.
#include "programs/dashboard/alerts/notifier.h"

#include <gtest/gtest.h>

#include "json/reader.h"
#include "programs/dashboard/core/watching_for_test.h"

namespace banyan::dashboard::alerts {
namespace {

struct SharedStore final : Store {
  explicit SharedStore(Records& shared) : all(shared) {}
  bool leads() const override { return is_leader; }
  std::string leader() const override { return "elsewhere"; }
  std::string trouble() const override { return problem; }
  const Records& records() const override { return all; }
  void write(std::vector<Change> changes, OnDone) override {
    for (const Change& each : changes) all[each.name] = each.record.value_or("");
  }

  Records& all;
  bool is_leader = false;
  std::string problem;
};

struct Inbox final : HttpClient {
  HttpRequestId send(HttpRequest request, OnResponse on_response) override {
    pending.emplace_back(std::move(request), std::move(on_response));
    return HttpRequestId::none;
  }
  void cancel(HttpRequestId) override {}
  void answer() {
    for (auto& [request, on_response] : std::exchange(pending, {})) {
      ++attempts;
      if (status == 200) bodies.push_back(*json::read(request.body));
      on_response(HttpResponse{.status = status});
    }
  }

  std::vector<std::pair<HttpRequest, OnResponse>> pending;
  std::vector<resp::Value> bodies;
  int status = 200, attempts = 0;
};

// A primary with two replicas, so that any one machine may fail also after a failover.
struct DashboardAlerts : testing::Test {
  using Texts = std::vector<std::string>;
  static constexpr const char *kFirst = "10.0.0.1:6379", *kSecond = "10.0.0.2:6379",
                              *kThird = "10.0.0.3:6379";

  void SetUp() override {
    stores[0].is_leader = true;
    for (const int which : {0, 1}) start(which);
    lead("10.0.0.1");
    all.primary(kFirst, {kSecond, kThird});
    for (const char* replica : {kSecond, kThird}) all.replica(replica, kFirst);
    EXPECT_EQ(pass(30), Texts());
  }
  void start(int which, Receiver::Kind kind = Receiver::Kind::webhook) {
    const Settings settings = {"shop", {*parse_receiver(kind, "https://hooks.example/secret")}};
    notifiers.at(which) = std::make_unique<Notifier>(
        settings, stores.at(which), inbox,
        [this](const Receiver&, const std::string& error) { troubles.push_back(error); });
  }
  void lead(const std::string& host, bool is_down = false) {
    std::vector<std::string> replicas = {kFirst, kSecond, kThird};
    std::erase(replicas, host + ":6379");
    all.watch({"10.0.0.1", "10.0.0.5", "10.0.0.6"}, host + ":6379", replicas,
              [&](const std::string&, Watch& its) { its.primary.is_down = is_down; });
  }
  void fail_over() {
    all.silent(kFirst);
    lead("10.0.0.2");
    all.primary(kSecond, {kThird});
    all.replica(kThird, kSecond);
  }
  // Returns the first lines of the messages that arrive in these seconds.
  Texts pass(int seconds) {
    inbox.bodies.clear();
    for (int i = 0; i < seconds; ++i) {
      all.later();
      for (const auto& notifier : notifiers)
        notifier->look(all.survey(), all.board().verdict(), Instant() + all.now() * 1ms, all.now());
      inbox.answer();
    }
    Texts texts;
    for (const resp::Value& body : inbox.bodies) {
      const std::string& text = json::member(body, "text").text;
      texts.push_back(text.substr(0, text.find('\n')));
    }
    return texts;
  }

  Watching all{"redis+sentinel://10.0.0.1/g"};
  Records records;
  std::array<SharedStore, 2> stores = {SharedStore(records), SharedStore(records)};
  Inbox inbox;
  std::array<std::unique_ptr<Notifier>, 2> notifiers;
  Texts troubles;
};

constexpr const char* kReplaced =
    "[WARNING] shop: Serving, but 10.0.0.1:6379 does not answer; any one machine may fail.";
constexpr const char* kResolved = "[RESOLVED] shop: Serving; any one machine may fail.";

TEST_F(DashboardAlerts, a_lost_primary_is_told_at_once_and_a_lost_replica_later) {
  fail_over();
  EXPECT_EQ(pass(1), Texts{kReplaced});
  EXPECT_EQ(json::member(inbox.bodies.at(0), "lost_primaries").items.at(0).text, kFirst);
  EXPECT_EQ(pass(100), Texts());
  all.replica(kFirst, kSecond);
  EXPECT_EQ(pass(100), Texts{kResolved});
  all.silent(kFirst);
  EXPECT_EQ(pass(5), Texts()) << "it is only a replica now";
  EXPECT_EQ(pass(100), Texts{kReplaced});
  EXPECT_TRUE(json::member(inbox.bodies.at(0), "lost_primaries").items.empty());
}

TEST_F(DashboardAlerts, stopped_backups_are_told_although_the_primary_was_replaced) {
  all.set_fields(kFirst, "backup_age_seconds:9\nbackup_age_max_seconds:9000\n");
  all.primary(kFirst, {kSecond, kThird});
  EXPECT_EQ(pass(1), Texts());
  all.set_fields(kFirst, "");
  lead("10.0.0.2");
  all.primary(kSecond, {kFirst, kThird});
  for (const char* replica : {kFirst, kThird}) all.replica(replica, kSecond);
  EXPECT_EQ(pass(100), Texts());
  EXPECT_EQ(
      pass(100),
      Texts{"[WARNING] shop: Serving, but the backups are behind; any one machine may fail."});
  all.set_fields(kSecond, "backup_age_seconds:9\nbackup_age_max_seconds:9000\n");
  all.primary(kSecond, {kFirst, kThird});
  EXPECT_EQ(pass(20), Texts{kResolved});
  all.set_fields(kSecond, "");
  all.primary(kSecond, {kFirst, kThird});
  EXPECT_EQ(pass(300), Texts()) << "this primary was told that the backups have ended";
}

TEST_F(DashboardAlerts, the_phases_of_a_short_failover_are_not_told_one_by_one) {
  all.silent(kFirst);
  EXPECT_EQ(pass(2), Texts{"[CRITICAL] shop: g: 10.0.0.1:6379 cannot be reached from here."});
  lead("10.0.0.1", true);
  EXPECT_EQ(pass(2), Texts());
  fail_over();
  EXPECT_EQ(pass(100), Texts{kReplaced});
}

TEST_F(DashboardAlerts, a_planned_handover_is_no_incident) {
  all.replica(kFirst, kSecond);
  all.replica(kSecond, kFirst);  // it has not been promoted yet
  EXPECT_EQ(pass(2), Texts());
  EXPECT_EQ(all.board().verdict().level, Level::bad);
  lead("10.0.0.2");
  all.primary(kSecond, {kFirst, kThird});
  all.replica(kThird, kSecond);
  EXPECT_EQ(pass(100), Texts());
}

TEST_F(DashboardAlerts, refused_writes_are_critical) {
  all.set_fields(kFirst, "writes_refusal:OOM <!channel>\n");
  all.primary(kFirst);
  EXPECT_EQ(pass(3), Texts{"[CRITICAL] shop: g: 10.0.0.1:6379 refuses writes."});
  EXPECT_TRUE(json::member(inbox.bodies.at(0), "text").text.contains("&lt;!channel&gt;"));
}

TEST_F(DashboardAlerts, a_new_leader_and_a_restarted_one_repeat_nothing_and_tell_the_recovery) {
  fail_over();
  EXPECT_EQ(pass(5), Texts{kReplaced});
  std::swap(stores[0].is_leader, stores[1].is_leader);
  EXPECT_EQ(pass(30), Texts());
  start(1);
  EXPECT_EQ(pass(30), Texts());
  all.replica(kFirst, kSecond);
  EXPECT_EQ(pass(30), Texts{kResolved});
}

TEST_F(DashboardAlerts, without_a_store_each_dashboard_tells) {
  stores[0].is_leader = false;
  for (SharedStore& store : stores) store.problem = "no answer";
  fail_over();
  EXPECT_EQ(pass(30), (Texts{kReplaced, kReplaced}));
  stores[1].is_leader = true;
  for (SharedStore& store : stores) store.problem.clear();
  EXPECT_EQ(pass(30), Texts());
}

TEST_F(DashboardAlerts, a_refused_message_is_reported_and_sent_again) {
  inbox.status = 500;
  fail_over();
  EXPECT_EQ(pass(120), Texts());
  EXPECT_LT(inbox.attempts, 10);
  inbox.status = 200;
  EXPECT_EQ(pass(60), Texts{kReplaced});
  EXPECT_EQ(troubles, (Texts{"the receiver returned HTTP status 500", ""}));
}

TEST_F(DashboardAlerts, alertmanager_gets_an_alert_until_it_ends) {
  start(0, Receiver::Kind::alertmanager);
  EXPECT_EQ(pass(1), Texts());
  const auto end_of = [](const resp::Value& body) {
    EXPECT_EQ(body.items.size(), 1);
    return json::member(body.items.at(0), "endsAt").text;
  };
  fail_over();
  ASSERT_EQ(pass(130).size(), 3);
  const std::string expiry = end_of(inbox.bodies[2]);
  EXPECT_GT(expiry, end_of(inbox.bodies[1]));
  all.replica(kFirst, kSecond);
  ASSERT_EQ(pass(200).size(), 1);
  EXPECT_LT(end_of(inbox.bodies[0]), expiry);
}

TEST(DashboardAlertReceivers, the_name_shows_no_secret) {
  const Receiver hook = *parse_receiver(Receiver::Kind::webhook, "https://a:b%40@h.example/x?y=z");
  EXPECT_EQ(hook.name, "webhook h.example");
  EXPECT_EQ(hook.url, "https://h.example/x?y=z");
  EXPECT_EQ(hook.authorization, "Basic YTpiQA==");
  for (const char* url : {"http://h:9093", "http://h:9093/", "http://h:9093/api/v2/alerts"})
    EXPECT_EQ(parse_receiver(Receiver::Kind::alertmanager, url)->url,
              "http://h:9093/api/v2/alerts");
  for (const char* url : {"", "h.example", "file:///x", "http://", "http://a@/x", "http://h/a b"})
    EXPECT_FALSE(parse_receiver(Receiver::Kind::webhook, url)) << url;
}

}  // namespace
}  // namespace banyan::dashboard::alerts
