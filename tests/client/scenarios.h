// Scenarios of banyan-client-driver that need the C++ interface itself, and not only commands.
// tests/client/scenarios_test.py runs each against a new server. `other` is a second client, which
// observes and configures the server without advancing the work of `redis`.
//
// Threads   Each scenario runs on the main thread.
// Failure   A failed expectation throws an exception that names its line.
#pragma once

#include <banyan/client.h>
#include <sys/wait.h>
#include <unistd.h>

#include <atomic>
#include <cmath>
#include <csignal>
#include <ranges>
#include <stdexcept>
#include <thread>
#include <unordered_map>

namespace scenarios {

using namespace std::chrono_literals;
using banyan::Client;
using banyan::Code;
using banyan::Options;
using banyan::Transaction;
using std::chrono::hours;
using Action = std::function<void()>;
using Text = std::optional<std::string>;

inline void expect(bool holds, int line = __builtin_LINE()) {
  if (!holds) throw std::runtime_error("in line " + std::to_string(line) + " of scenarios.h");
}

inline void eventually(const std::function<bool()>& holds, int line = __builtin_LINE()) {
  const auto deadline = std::chrono::steady_clock::now() + 30s;
  while (!holds()) {
    expect(std::chrono::steady_clock::now() < deadline, line);
    std::this_thread::sleep_for(2ms);
  }
}

inline banyan::Error error_of(const Action& action, int line = __builtin_LINE()) {
  try {
    action();
  } catch (const banyan::Error& error) {
    return error;
  }
  throw std::runtime_error("no error in line " + std::to_string(line) + " of scenarios.h");
}

inline bool says(const banyan::Error& error, std::string_view text) {
  return std::string_view(error.what()).contains(text);
}

struct Scene {
  explicit Scene(const Options& with) : options(with), redis(with), other(with) {}

  void await_blocked(int clients, int line = __builtin_LINE()) {
    const std::string field = "\nblocked_clients:" + std::to_string(clients);
    eventually([&] { return other.info("clients").contains(field); }, line);
  }
  // Returns when `read` has been answered from the cache.
  void await_hit(const Action& read) {
    eventually([&] {
      other.call("CONFIG", "RESETSTAT");
      read();
      return !other.info("commandstats").contains("cmdstat_get:");
    });
  }
  // A client of a user with all rights, changed by `rules`.
  Client limited(std::vector<std::string> rules) {
    rules.insert(rules.begin(), {"ACL", "SETUSER", "app", "reset", "on", ">pw", "~*", "+@all"});
    other.command(rules);
    return Options(options).user("app", "pw");
  }

  const Options& options;
  Client redis, other;
};

// A forked process that runs `action`, and then lives as long as this object.
class Child {
 public:
  explicit Child(const Action& action) : id_(::fork()) {
    expect(id_ >= 0);
    if (id_ != 0) return;
    ::alarm(120);
    action();
    while (true) ::pause();
  }
  ~Child() {
    ::kill(id_, SIGKILL);
    ::waitpid(id_, nullptr, 0);
  }
  Child(const Child&) = delete;
  Child& operator=(const Child&) = delete;

 private:
  const pid_t id_;
};

inline void extreme_durations(Scene& scene) {
  const auto check = [&](banyan::v1::Interval longest) {
    Client patient(Options(scene.options).timeout(longest, longest).zone("", longest));
    expect(!patient.blpop("none", 20ms) && !scene.redis.within(longest).blpop("none", 20ms));
    const auto how = banyan::Load(longest).stale(longest).absent(longest).wait(longest);
    scene.other.set("{row}~load", "another loader", 30ms);
    expect(patient.get_or_load("row", how, [] { return Text("x"); }) == "x");
    expect(scene.other.ttl("row") > 1'000'000'000 && scene.other.del("row") == 1);
  };
  check(hours::max());
  check(std::chrono::milliseconds::max());
  check(std::chrono::nanoseconds::max());
  check(std::chrono::duration<double>::max());
  static_assert(banyan::v1::Interval(1ns).length() == 1ms);
  expect(scene.redis.within(hours::min()).incr("n") == 1 && scene.redis.within(0s).get("n") == "1");
  expect(!scene.redis.blpop("none", -1s));

  auto news = scene.redis.subscribe("news");
  expect(!news.next(hours::min()));
  const std::jthread publisher(
      [&] { eventually([&] { return scene.other.publish("news", "x") == 1; }); });
  expect(news.next(hours::max()).has_value());
}

inline void lifetimes(Scene& scene) {
  Client& redis = scene.redis;
  const auto lives = [&](hours time) {
    return std::chrono::round<hours>(redis.pttl("k") * 1ms) == time;
  };
  expect(redis.set("k", "v", 1h) && lives(1h) && !redis.set("k", "v", 9h, {"NX"}));
  expect(redis.setex("k", 7'200'000ms, "v") && lives(2h));
  expect(redis.psetex("k", 180min, "v") && lives(3h));
  expect(redis.expire("k", 4.0h) && lives(4h) && !redis.expire("k", 1h, {"GT"}));
  expect(redis.pexpire("k", 5h) && lives(5h));
  expect(redis.expireat("k", std::chrono::system_clock::now() + 6h) && lives(6h));
  expect(redis.getex("k", 7h) == "v" && lives(7h));
  expect(redis.restore("k", 8h, redis.dump("k").value(), {"REPLACE"}) && lives(8h));
  expect(redis.set("k", "v", {}) && redis.expire("k", 3600) && lives(1h));
  expect(redis.expire("k", hours::max()) && redis.ttl("k") > 1'000'000'000);
  expect(redis.expire("k", hours::min()) && !redis.get("k"));
  static_assert(!std::is_constructible_v<banyan::v1::Word, std::chrono::seconds>);
}

inline void pairs(Scene& scene) {
  Client& redis = scene.redis;
  const std::map<std::string, std::string> fields = {{"a", "1"}, {"b", "2"}};
  expect(redis.hset("map", fields) == 2 && redis.hgetall("map") == fields);
  expect(redis.hset("nested", {{"a", "1"}, {"b", "2"}}) == 2 && redis.hgetall("nested") == fields);
  expect(redis.hset("flat", {"a", "1", "b", 2}) == 2 && redis.hgetall("flat") == fields);
  expect(redis.mset(std::unordered_map<std::string, int>{{"a", 5}}) && redis.get("a") == "5");
  expect(!redis.msetnx(fields));
  expect(redis.xadd("log", "*", fields) && redis.xrange("log", "-", "+").at(0).fields.size() == 2);
  redis.zadd("board", std::map<std::string, int>{{"7", 1}});
  redis.zadd("board", std::vector<std::pair<double, int>>{{2.5, 8}, {9, 7}}, {"NX"});
  expect(redis.zscore("board", 7) == 1 && redis.zscore("board", 8) == 2.5);
  const std::string prefix(40, 'p');
  redis.mset(fields | std::views::transform([&](const auto& field) {
               return std::pair(prefix + field.first, field.second);
             }));
  expect(redis.get(prefix + "a") == "1" && redis.get(prefix + "b") == "2");
}

inline void unattended_futures(Scene& scene) {
  const std::string large(8 << 20, 'x');  // more than a socket takes at once
  auto stored = scene.redis.futures().set("large", large);
  eventually([&] { return scene.other.exists("large") == 1; });
  auto popped = scene.redis.futures().blpop("jobs", 0);
  scene.await_blocked(1);
  expect(scene.redis.rpush("jobs", "one") == 1 && popped.get()->second == "one" && stored.get());

  std::vector<std::jthread> threads;
  for (int thread = 0; thread < 4; ++thread)
    threads.emplace_back([&] {
      for (int i = 0; i < 100; ++i) {
        auto later = scene.redis.futures().incr("n");
        if (i % 2 == 0) scene.redis.ping();
        later.get();
      }
    });
  threads.clear();
  expect(scene.other.get("n") == "400");
}

inline void own_writes(Scene& scene) {
  Client& redis = scene.redis;
  const auto in_pipeline = [&](auto run) {
    banyan::Pipeline pipeline;
    pipeline.incr("k");
    (redis.*run)(pipeline);
  };
  const std::vector<Action> writes = {
      [&] { redis.transaction("k", [](Transaction& change) { change.then().incr("k"); }); },
      [&] { redis.transaction({}, [](Transaction& change) { change.incr("k"); }); },
      [&] { in_pipeline(&Client::run); },
      [&] { in_pipeline(&Client::run_atomic); },
      [&] { redis.eval("return redis.call('INCR', 'k')", {}, {}); },
      [&] { redis.futures().incr("k").get(); },
      [&] { redis.futures().incr("k").then([](auto) {}); },
      [&] { redis.futures().incr("k").cancel(); },
      [&] { redis.cached().incr("k"); },
      [&] { redis.forget("k"); },
      [&] { redis.get_or_load("k", 1h, [] { return Text("1"); }); },
      [&] { redis.futures().flushall().get(); }};
  for (int round = 0; round < 5; ++round) {
    for (const Action& write : writes) {
      scene.await_hit([&] { redis.cached().get("k"); });
      write();
      const Text cached = redis.cached().get("k");
      expect(cached == redis.get("k"));
    }
    expect(redis.cached().sunion({"first", "second"}).empty() && redis.sadd("second", "x") == 1);
    expect(redis.cached().sunion({"first", "second"}).size() == 1);
    expect(redis.rpush("jobs", "x") == 1 && redis.cached().llen("jobs") == 1);
    expect(redis.futures().blpop("jobs", 0).get() && redis.cached().llen("jobs") == 0);
  }
}

inline void refused_loads(Scene& scene) {
  // Without any time to wait, a lease that is imagined or left behind fails the call.
  const auto how = banyan::Load(1h).wait(0s).absent(0s);
  const auto loads_each_time = [&](Client client, const Text& row) {
    return client.get_or_load("k", how, [&] { return row; }) == row &&
           !client.get_or_load("k", how, [] { return Text(); });
  };
  expect(loads_each_time(scene.redis, std::nullopt));
  for (const char* rule : {"-set", "-eval", "-@write"})
    expect(loads_each_time(scene.limited({rule}), "row"));
  for (const char* setting : {"maxmemory", "min-replicas-to-write"}) {
    scene.other.call("CONFIG", "SET", setting, 1);
    expect(loads_each_time(scene.redis, "row"));
    scene.other.call("CONFIG", "SET", setting, 0);
  }
}

inline void refused_channels(Scene& scene) {
  Client app = scene.limited({"&allowed"});
  auto news = app.subscribe({"admin", "allowed"});
  eventually([&] { return scene.other.publish("allowed", "x") == 1; });
  const auto refusal = error_of([&] { news.next(30s); });
  expect(refusal.prefix() == "NOPERM" && says(refusal, "'admin'"));
  expect(news.next(30s).value().text == "x");
  for (const auto kind : {banyan::Channels::patterns, banyan::Channels::sharded}) {
    news.add("secret", kind);
    expect(says(error_of([&] { news.next(30s); }), "'secret'"));
  }

  std::atomic<int> messages = 0, errors = 0;
  auto handled = app.subscribe({"admin", "allowed"}, [&](const banyan::Message&) { ++messages; });
  eventually([&] { return scene.other.publish("allowed", "x") == 2; });
  handled.on_error([&](const banyan::Error&) { ++errors; });
  eventually([&] { return messages == 1 && errors == 1; });

  Client mistyped(Options(scene.options).user("app", "typo"));
  expect(error_of([&] { mistyped.subscribe("allowed").next(30s); }).code() == Code::refused);
}

inline void transaction_limits(Scene& scene) {
  int attempts = 0;
  const auto conflict = [&](Transaction& change) {
    ++attempts;
    scene.other.incr("k");
    change.then().set("done", 1);
  };
  Client hasty(Options(scene.options).transaction_attempts(12));
  const auto spent = error_of([&] { hasty.transaction("k", conflict); });
  expect(spent.code() == Code::timeout && !spent.may_have_run() && says(spent, "12 attempts"));

  Client app = scene.limited({"-watch"});
  expect(error_of([&] { app.transaction("k", conflict); }).prefix() == "NOPERM" && attempts == 12);
  const auto ignore_error = [](Transaction& change) {
    error_of([&] { change.call("WATCH", "k"); });
    change.then().set("done", 1);
  };
  expect(error_of([&] { app.transaction({}, ignore_error); }).prefix() == "NOPERM");
  expect(!scene.other.get("done"));

  scene.await_hit([&] { scene.redis.cached().get("k"); });
  scene.redis.transaction("k", [&](Transaction&) { scene.redis.cached().get("k"); });
  expect(scene.other.info("commandstats").contains("cmdstat_get:"));
}

inline void forks(Scene& scene) {
  auto popped = scene.redis.futures().blpop("jobs", 0);
  auto news = scene.redis.subscribe("news");
  scene.await_blocked(1);
  const Child child([&] {
    expect(popped.result().error().code() == Code::closed);
    popped.cancel();
    expect(news.next(30s).value().kind == banyan::Message::Kind::gap);
    scene.redis.set("child", "subscribed");
  });
  eventually([&] { return scene.other.get("child") && scene.other.publish("news", "x") == 2; });
  expect(news.next(30s).value().text == "x" && !popped.ready());
  popped.cancel();
  expect(popped.result().error().code() == Code::closed);
  scene.await_blocked(0);
}

inline void killed_parent(Scene& scene) {
  int ends[2];
  expect(::pipe(ends) == 0);
  {
    const Child parent([&] {
      ::close(ends[1]);
      scene.redis.blpop("jobs", 10ms);  // opens the connection that the next BLPOP uses
      if (char byte = 0; ::fork() == 0) ::_exit(static_cast<int>(::read(ends[0], &byte, 1)));
      scene.redis.set("forked", 1);
      scene.redis.blpop("jobs", 0);
    });
    eventually([&] { return scene.other.exists("forked") == 1; });
    scene.await_blocked(1);
  }
  scene.await_blocked(0);
  for (const int end : ends) ::close(end);  // ends the orphan
}

template <class T>
bool are(const std::vector<T>& found, const std::vector<T>& wanted) {
  return found == wanted;
}

inline void use_documents(Client redis) {
  constexpr auto kNone = std::nullopt;
  expect(redis.json_set("d", "$", R"({"n":2,"s":"a","b":true,"l":[1]})"));
  expect(!redis.json_set("d", "$.n", 0, {"NX"}));
  expect(are(redis.json_type("d", "$.*"), {"integer", "string", "boolean", "array"}));
  expect(are(redis.json_type("d"), {"object"}) && are(redis.json_type("d", ".s"), {"string"}));
  expect(redis.json_type("none").empty() && redis.json_type("d", "$.none").empty());
  expect(are(redis.json_numpowby("d", "$.*", 53), {0x1p53, kNone, kNone, kNone}));
  expect(are(redis.json_numincrby<std::int64_t>("d", ".n", 1), {9007199254740993}));
  expect(are(redis.json_nummultby("d", "$.l[0]", 1.5), {1.5}));
  expect(redis.json_numincrby("d", "$.none", 1).empty());
  expect(are(redis.json_toggle("d", ".b"), {false}) && are(redis.json_toggle("d", "$.b"), {true}));
  expect(are(redis.json_strappend("d", "$.s", R"("b")"), {2}));
  expect(are(redis.json_strlen("d", "$.*"), {kNone, 2, kNone, kNone}));
  expect(are(redis.json_arrappend("d", "$.l", {2, "[3]"}), {3}));
  expect(are(redis.json_arrinsert("d", ".l", 0, "null"), {4}));
  expect(are(redis.json_arrindex("d", "$.l", 2), {2}));
  expect(are(redis.json_arrpop("d", ".l"), {"[3]"}));
  expect(are(redis.json_arrpop("d", "$.l", 0), {"null"}));
  expect(are(redis.json_arrtrim("d", "$.l", 1, 1), {1}) && are(redis.json_arrlen("d", "$.l"), {1}));
  expect(redis.json_merge("d", "$", R"({"b":null})") && are(redis.json_objlen("d"), {3}));
  for (const char* root : {"$", "."})
    expect(are(redis.json_objkeys("d", root), {std::vector<std::string>{"n", "s", "l"}}));
  expect(redis.json_clear("d", "$.l") == 1 && redis.json_del("d", "$.s") == 1);
  expect(redis.json_get("d") == R"({"n":9007199254740993,"l":[]})" && !redis.json_get("none"));
  expect(redis.json_mset({"d", "$.n", 1, "e", "$", R"({"n":2})"}));
  expect(are(redis.json_mget({"d", "none", "e"}, "$.n"), {"[1]", kNone, "[2]"}));
  expect(redis.json_resp("e")[0][2].integer() == 2 && redis.json_debug_memory("e").at(0) > 0);
  const auto invalid = redis.results().json_set("d", "$", "{");
  expect(!invalid && invalid.error().code() == Code::server);
}

// Runs `use` on an empty database in RESP2, and then in RESP3.
template <void (*use)(Client)>
void in_both_protocols(Scene& scene) {
  for (const int version : {2, 3}) {
    scene.other.flushall();
    use(Options(scene.options).protocol(version));
  }
}

inline void use_series(Client redis) {
  expect(redis.ts_create("s", 1h) && !redis.ts_get("s") && redis.ts_range("s").empty());
  expect(redis.call("TS.INFO", "s")["retentionTime"].integer() == 3'600'000);
  expect(redis.ts_add("s", 1000, 0.5) == 1000);
  const auto added = redis.ts_madd({"s", 1500, 1e20, "s", 1000, 7, "s", 2000, -3});
  expect(added.size() == 3 && added[0].time == 1500 && added[2].time == 2000);
  expect(!added[1].time && added[1].error.contains("TSDB") && added[2].error.empty());
  expect(redis.ts_incrby("s", 5, {"TIMESTAMP", 2500}) == 2500);
  expect(redis.ts_decrby("s", 1, {"TIMESTAMP", 2500}) == 2500);
  expect(redis.ts_get("s") == banyan::TsSample{2500, 1});
  expect(are(redis.ts_range("s", "-", 2000), {{1000, 0.5}, {1500, 1e20}, {2000, -3}}));
  expect(are(redis.ts_revrange("s", "-", "+", {"COUNT", 2}), {{2500, 1}, {2000, -3}}));
  expect(are(redis.ts_range("s", "-", "+", "min", 1s), {{1000, 0.5}, {2000, -3}}));
  expect(are(redis.ts_revrange("s", "-", "+", "avg", 1s, {"COUNT", 1}), {{2000, -1}}));
  expect(error_of([&] { redis.ts_range("s", "-", "+", "min,max", 1s); }).code() == Code::shape);
  expect(redis.ts_del("s", 1500, 2000) == 2 && redis.ts_range("s").size() == 2);
  redis.ts_add("s", INT64_MAX, std::nan(""));
  expect(redis.ts_get("s").value().time == INT64_MAX && std::isnan(redis.ts_get("s")->value));

  expect(redis.ts_create("{r}raw") && redis.ts_create("{r}sum"));
  expect(redis.ts_createrule("{r}raw", "{r}sum", "sum", 1s));
  redis.ts_madd({"{r}raw", 1, 1e308, "{r}raw", 2, 1e308, "{r}raw", 1000, 1});
  expect(are(redis.ts_range("{r}sum"), {{0, HUGE_VAL}}));
  eventually([&] {  // two replies share their text once the cache works
    const banyan::Reply first = redis.cached().call("TYPE", "{r}sum");
    return first.text().data() == redis.cached().call("TYPE", "{r}sum").text().data();
  });
  // Each write changes the reply for a key that it does not name.
  for (int second = 2; second < 50; ++second) {
    redis.ts_add("{r}raw", second * 1000, second);
    expect(redis.cached().ts_get("{r}sum").value().time == (second - 1) * 1000);
    redis.cached().ts_get("{r}sum", "LATEST");
    redis.ts_add("{r}raw", second * 1000 + 1, 1);
    expect(redis.cached().ts_get("{r}sum", "LATEST").value().value == second + 1);
  }
  expect(redis.ts_deleterule("{r}raw", "{r}sum"));
  expect(redis.call("TS.INFO", "{r}sum")["sourceKey"].is_nil());
}

// The keys a, b and c20 cover all three shards of a cluster, and both of two sharded groups.
inline void use_labels(Client redis) {
  using banyan::TsLabels;
  const TsLabels upstairs = {{"kind", "heat"}, {"floor", "1"}};
  redis.ts_create("a", 0s, upstairs, {"DUPLICATE_POLICY", "LAST"});
  redis.ts_create("b", 0s, {{"kind", "heat"}});
  redis.ts_create("c20", {"LABELS", "kind", "heat", "floor", 1});
  redis.ts_madd({"a", 10, 9, "a", 10, 1, "a", 20, 2});
  redis.ts_add("c20", 10, 4);
  expect(are(redis.ts_queryindex({"kind=heat", "floor=1"}), {"a", "c20"}));
  auto found = redis.ts_mget("kind=heat");
  expect(found.size() == 3 && are(found.at("a").samples, {{20, 2}}));
  expect(found.at("b").samples.empty() && found.at("a").labels.empty());
  found = redis.ts_mget("kind=heat", {"SELECTED_LABELS", "floor"});
  expect(found.at("c20").labels == TsLabels{{"floor", "1"}} && found.at("b").labels.empty());
  found = redis.ts_mrange("kind=heat", "-", "+", "WITHLABELS");
  expect(found.at("a").labels == upstairs && are(found.at("a").samples, {{10, 1}, {20, 2}}));
  expect(found.at("b").samples.empty() && are(found.at("c20").samples, {{10, 4}}));
  expect(are(redis.ts_mrevrange("floor=1").at("a").samples, {{20, 2}, {10, 1}}));
  expect(are(redis.ts_mrevrange("floor=1", 0, 99, "max", 1s).at("a").samples, {{0, 2}}));
  found = redis.ts_mrange({"floor=1", "GROUPBY", "kind", "REDUCE", "sum"}, "-", "+", "sum", 1s,
                          "WITHLABELS");
  expect(found.size() == 1 && are(found.at("kind=heat").samples, {{0, 7}}));
  expect(found.at("kind=heat").labels == TsLabels{{"kind", "heat"}});
  expect(redis.ts_mrange("kind=none").empty());

  expect(redis.cached().ts_queryindex("kind=heat").size() == 3 && redis.del("b") == 1);
  expect(redis.cached().ts_queryindex("kind=heat").size() == 2);
  banyan::Pipeline pipeline;
  pipeline.ts_add("b", 1, 1, {"LABELS", "floor", 1});
  const auto newest = pipeline.ts_mget("floor=1");
  redis.run(pipeline);
  expect((*newest).size() == 3 && redis.futures().ts_mrange("floor=1").get().size() == 3);
}

inline void use_t_digests(Client redis) {
  expect(redis.tdigest_create("{t}a") && redis.tdigest_create("{t}b", {"COMPRESSION", 200}));
  expect(std::isnan(redis.cached().tdigest_min("{t}a")));
  expect(redis.tdigest_add("{t}a", {1.5, 2, 3}) && redis.tdigest_add("{t}b", 9.5));
  expect(redis.cached().tdigest_min("{t}a") == 1.5 && redis.cached().tdigest_max("{t}a") == 3);
  expect(redis.tdigest_merge("{t}a", "{t}b") && redis.cached().tdigest_max("{t}a") == 9.5);
  expect(are(redis.tdigest_quantile("{t}a", {0, 1}), {1.5, 9.5}));
  expect(are(redis.tdigest_cdf("{t}a", {0, 2.5, 10}), {0, 0.5, 1}));
  expect(redis.tdigest_trimmed_mean("{t}a", 0, 1) == 4);
  expect(redis.tdigest_reset("{t}a") && std::isnan(redis.tdigest_quantile("{t}a", 0.5).at(0)));
}

inline void use_arrays(Client redis) {
  constexpr auto kNone = std::nullopt;
  constexpr std::uint64_t kLast = UINT64_MAX - 1;
  expect(redis.arset("a", 10, {"ann", "bob"}) == 2 && redis.armset("a", {kLast, "z"}) == 1);
  expect(redis.arcount("a") == 3 && redis.arlen("a") == UINT64_MAX);
  expect(redis.cached().arget("a", 10) == "ann" && !redis.arget("a", 9));
  expect(are(redis.armget("a", {kLast, 0}), {"z", kNone}));
  expect(are(redis.argetrange("a", 9, 11), {kNone, "ann", "bob"}));
  expect(are(redis.arscan("a", kLast, 0, {"LIMIT", 2}), {{kLast, "z"}, {11, "bob"}}));
  expect(redis.ardel("a", {9, 10}) == 1 && !redis.cached().arget("a", 10));
  expect(redis.ardelrange("a", 0, kLast) == 2 && redis.arscan("a", 0, kLast).empty());
  expect(redis.arinsert("b", {"x", "y"}) == 1 && redis.arring("c", 3, {20, 21, 19, 25}) == 0);
  expect(are(redis.arlastitems("c", 2, "REV"), {"25", "19"}));
  expect(error_of([&] { redis.call<std::uint64_t>("TTL", "c"); }).code() == Code::shape);
}

inline void run(const std::string& name, const Options& options) {
  const std::map<std::string, void (*)(Scene&)> all = {
      {"extreme_durations", extreme_durations},
      {"lifetimes", lifetimes},
      {"pairs", pairs},
      {"documents", in_both_protocols<use_documents>},
      {"series", in_both_protocols<use_series>},
      {"labels", in_both_protocols<use_labels>},
      {"t_digests", in_both_protocols<use_t_digests>},
      {"arrays", in_both_protocols<use_arrays>},
      {"unattended_futures", unattended_futures},
      {"own_writes", own_writes},
      {"refused_loads", refused_loads},
      {"refused_channels", refused_channels},
      {"transaction_limits", transaction_limits},
      {"forks", forks},
      {"killed_parent", killed_parent}};
  Scene scene(options);
  all.at(name)(scene);
}

}  // namespace scenarios
