#include "sim/worlds/search/search_world.h"

#include <fmt/format.h>

#include <set>

#include "base/number.h"
#include "base/take_until.h"
#include "sim/worlds/search/search_servers.h"

namespace banyan::sim {
namespace {

using Mode = SearchServers::Mode;
using Words = SearchServers::Words;
using Fields = std::map<std::string, std::string>;  // empty if the key does not exist
using Scan = std::map<std::string, Fields>;         // without the keys that could not be read

constexpr unsigned kKeys = 24, kTags = 6;
// With values of this size, an index is not built within the command that loads it.
constexpr std::size_t kTextBytes = 8000;

std::string key_of(std::uint64_t number) {
  return fmt::format("d:{{{}}}{}", number % kTags, number);
}

Words words_of(Bytes text) {
  Words words;
  while (!text.empty()) words.emplace_back(take_until(text, ' '));
  return words;
}

Fields fields_of(const resp::Value& pairs) {
  Fields fields;
  for (std::size_t i = 0; i + 1 < pairs.items.size(); i += 2)
    fields[pairs.items[i].text] = pairs.items[i + 1].text;
  return fields;
}

struct Question {
  std::string text;
  std::function<bool(Fields)> holds;
};

Question draw_question(Rng& rng, int depth) {
  const std::int64_t pick = rng.between(0, 2), low = rng.between(0, 9);
  switch (rng.below(depth == 0 ? 4 : 8)) {
    case 0:
      return {fmt::format("@kind:{{k{}}}", pick),
              [=](Fields of) { return of["kind"] == fmt::format("k{}", pick); }};
    case 1:  // s1 is a synonym of w1
      return {fmt::format("@text:{}{}", low % 2 == 0 ? 'w' : 's', pick),
              [=](Fields of) { return of["text"].starts_with(fmt::format("w{}", pick)); }};
    case 2:
      return {fmt::format("@n:[{} inf]", low),
              [=](Fields of) { return parse_int(of["n"]).value_or(-1) >= low; }};
    case 3:
      return {fmt::format("@v:[VECTOR_RANGE {} $zero]", low * low), [=](Fields of) {
                return of.contains("v") && parse_int(of["v"]).value_or(-1) <= low;
              }};
    default:
      break;
  }
  const Question a = draw_question(rng, depth - 1), b = draw_question(rng, depth - 1);
  if (pick == 0) return {"(-" + a.text + ")", [=](const Fields& of) { return !a.holds(of); }};
  return {fmt::format("({} {} {})", a.text, pick == 1 ? "|" : "", b.text), [=](const Fields& of) {
            return pick == 1 ? a.holds(of) || b.holds(of) : a.holds(of) && b.holds(of);
          }};
}

// Returns the reply to FT.HYBRID in the form of that to FT.SEARCH.
resp::Value as_search(resp::Value reply) {
  if (reply.is_error() || reply.items.at(0).text != "total_results") return reply;
  std::vector<resp::Value> items{reply.items.at(1)};
  for (const resp::Value& row : reply.items.at(3).items) {
    items.emplace_back().text = fields_of(row)["__key"];
    items.push_back(row);
  }
  reply.items = std::move(items);
  return reply;
}

Words ask_for_suggestions(std::uint64_t tag) {
  return words_of(fmt::format("FT.SUGGET s:{{{}}} w MAX 100 WITHSCORES WITHPAYLOADS", tag));
}

class SearchScenario {
 public:
  SearchScenario(std::uint64_t seed, bool trace)
      : world_(seed, World::Options{.faults = {}, .trace = trace}),
        servers_(stage_, seed % 4 == 0   ? Mode::group
                         : seed % 4 == 1 ? Mode::sites
                                         : Mode::cluster) {}

  Result<SearchReport> run() {
    stage_.act([this] { search(); });
    stage_.play(600s);
    if (!stage_.failure().empty()) return fail(stage_.failure());
    report_.event_hash = world_.event_hash();
    report_.moved_slots = servers_.moved_slots();
    return report_;
  }

 private:
  void define();
  void search();
  void suggest(NodeId node);
  bool have_same_suggestions();
  void disturb();
  Words draw_write();
  void ask_in_transaction(NodeId node, const Words& query, const Question& question);
  void ask_between_scans(NodeId node, const Words& query, const Question& question);
  Scan scan_cluster();
  void judge(const resp::Value& answer, const Question& question, const Scan& data);
  bool is_empty_everywhere();
  bool is_in_vain(const resp::Value& reply);

  World world_;
  Stage stage_{world_};
  SearchServers servers_;
  SearchServers::Caller caller_{servers_};
  SearchReport report_;
  unsigned version_ = 0;
  bool is_calm_ = false;
};

void SearchScenario::define() {
  const Words create = words_of(
      "FT.CREATE i PREFIX 1 d: SCHEMA kind TAG text TEXT n NUMERIC v VECTOR HNSW 8 TYPE UINT8 DIM "
      "1 DISTANCE_METRIC L2 M 2");
  while (!stage_.is_over() && caller_.call(servers_.members()[0], create).is_error())
    stage_.pause(200ms);
  for (const Bytes group : {"g0 w0 s0", "g1 w1 s1", "g2 w2 s2"})
    while (!stage_.is_over() &&
           caller_.call(servers_.members()[0], words_of(fmt::format("FT.SYNUPDATE i {}", group)))
               .is_error())
      stage_.pause(200ms);
  for (const NodeId node : servers_.members())
    while (!stage_.is_over() && caller_.call(node, {"FT.SYNDUMP", "i"}).items.size() != 12)
      stage_.pause(200ms);
}

void SearchScenario::search() {
  Rng& rng = world_.rng();
  servers_.form(caller_);
  define();
  for (unsigned i = 0; i < 2 * kKeys; ++i) (void)caller_.route(servers_.members()[0], draw_write());
  stage_.act([this] { disturb(); });
  while (!is_calm_ && !stage_.is_over()) {
    const NodeId node = servers_.any_member();
    Question question = draw_question(rng, 2);
    Words query = words_of("FT.SEARCH i RETURN 1 version LIMIT 0 100 PARAMS 2 zero 0 DIALECT 2");
    // The nearest hundred are all the matches that have a vector.
    if (rng.chance(0.2))
      question = {
          question.text + "=>[KNN 100 @v $zero]",
          [holds = question.holds](const Fields& of) { return of.contains("v") && holds(of); }};
    query.insert(query.begin() + 2, question.text);
    if (!question.text.contains("@v") && rng.chance(0.3)) {
      query = words_of(
          "FT.HYBRID i SEARCH VSIM @v $zero KNN 2 K 100 FILTER @kind:{k0} COMBINE RRF 2 WINDOW 100 "
          "LOAD 2 @__key @version LIMIT 0 100 PARAMS 2 zero 0");
      query.insert(query.begin() + 3, question.text);
      question.holds = [holds = question.holds](Fields of) {
        return holds(of) || (of.contains("v") && of["kind"] == "k0");
      };
    }
    suggest(node);
    (void)caller_.route(node, draw_write());
    if (rng.chance(0.05) && !caller_.call(node, {"AUTH", "stranger", "any"}).is_error()) {
      if (!caller_.call(node, query).is_error()) stage_.fail("A stranger has got an answer.");
      (void)caller_.call(node, {"RESET"});
    }
    servers_.mode() == Mode::cluster ? ask_between_scans(node, query, question)
                                     : ask_in_transaction(node, query, question);
    stage_.pause(rng.between(0, 100) * 1ms);
  }
  for (int tries = 0; !stage_.is_over() && !have_same_suggestions(); ++tries) {
    if (tries == 30) stage_.fail("The servers have different suggestions.");
    stage_.pause(1s);
  }
  for (int tries = 0; !stage_.is_over() && !is_empty_everywhere(); ++tries) {
    if (tries == 30) stage_.fail("An index does not answer, or is not empty without keys.");
    stage_.pause(1s);
  }
}

// The payload of each suggestion repeats its score, which the length of three characters halves.
void SearchScenario::suggest(NodeId node) {
  Rng& rng = world_.rng();
  const Words ask = ask_for_suggestions(rng.below(kTags));
  const std::string text = fmt::format("w{:03}", rng.below(3));
  const std::uint64_t half = 1 + rng.below(1000);
  (void)caller_.route(node, rng.chance(0.4)
                                ? Words{"FT.SUGDEL", ask[1], text}
                                : Words{"FT.SUGADD", ask[1], text, std::to_string(2 * half),
                                        "PAYLOAD", std::to_string(half)});
  const std::vector<resp::Value> found = caller_.route(node, ask).items;
  for (std::size_t i = 0; i < found.size(); i += 3)
    if (found.at(i + 1).text != found.at(i + 2).text ||
        (i > 0 && parse_int(found[i - 1].text) < parse_int(found[i + 2].text)))
      stage_.fail(fmt::format("The suggestion {} has a wrong score or place.", found[i].text));
}

bool SearchScenario::have_same_suggestions() {
  for (unsigned tag = 0; tag < kTags; ++tag) {
    std::set<std::string> answers;
    for (const NodeId node : servers_.members()) {
      const resp::Value reply = caller_.route(node, ask_for_suggestions(tag));
      if (reply.is_error()) return false;
      std::string all;
      for (const resp::Value& item : reply.items) all += item.text + ' ';
      answers.insert(all);
    }
    if (answers.size() > 1) return false;
  }
  return true;
}

void SearchScenario::disturb() {
  SearchServers::Caller caller(servers_);
  for (int event = 0; event < 12 && !stage_.is_over(); ++event) {
    stage_.pause(world_.rng().between(10, 300) * 1ms);
    servers_.disturb(caller, key_of(world_.rng().below(kTags)));
  }
  if (servers_.mode() == Mode::group) servers_.choose_primary(caller);
  is_calm_ = true;
}

Words SearchScenario::draw_write() {
  Rng& rng = world_.rng();
  const std::uint64_t number = rng.below(kKeys);
  const std::string key = key_of(number), version = std::to_string(++version_);
  const std::string kind = fmt::format("k{}", rng.below(3)), n = std::to_string(rng.below(10));
  switch (rng.below(12)) {
    case 0:
      return {"DEL", key};
    case 1:
      return {"PEXPIRE", key, std::to_string(rng.between(1, 60))};
    case 2:
      return {"RENAME", key, key_of((number + kTags) % kKeys)};
    case 3:
      return {"HDEL", key, "kind"};
    case 4:
      return {"HSET", key, "version", version, "n", n, "v", std::to_string(rng.below(10))};
    default:
      return {
          "HSET", key,    "version", version, "n",
          n,      "kind", kind,      "text",  fmt::format("w{:.<{}}", rng.below(3), kTextBytes)};
  }
}

// The query comes before the scan, which would delete expired keys.
void SearchScenario::ask_in_transaction(NodeId node, const Words& query, const Question& question) {
  std::vector<Words> commands;
  if (world_.rng().chance(0.05)) commands.push_back({"DEBUG", "RELOAD"});
  commands.push_back({"MULTI"});
  if (world_.rng().chance(0.5)) commands.push_back(draw_write());
  commands.push_back(query);
  for (unsigned number = 0; number < kKeys; ++number)
    commands.push_back({"HGETALL", key_of(number)});
  commands.push_back({"EXEC"});
  const resp::Value replies = caller_.call_all(node, commands);
  if (is_in_vain(replies)) return;
  const std::span<const resp::Value> values = std::span(replies.items).last(kKeys + 1);
  Scan data;
  for (unsigned number = 0; number < kKeys; ++number)
    data[key_of(number)] = fields_of(values[number + 1]);
  judge(as_search(values[0]), question, data);
}

void SearchScenario::ask_between_scans(NodeId node, const Words& query, const Question& question) {
  const Scan before = scan_cluster();
  // A slot moves in less time than a scan takes, so one query would seldom meet it.
  std::vector<resp::Value> answers;
  for (int i = 0; i < 8; ++i) answers.push_back(caller_.call(node, query));
  Scan unchanged = scan_cluster();
  std::erase_if(unchanged, [&](const auto& each) {
    return !before.contains(each.first) || before.at(each.first) != each.second;
  });
  for (const resp::Value& answer : answers) judge(as_search(answer), question, unchanged);
}

Scan SearchScenario::scan_cluster() {
  Scan scan;
  const NodeId first = servers_.any_member();
  for (unsigned number = 0; number < kKeys; ++number)
    if (const resp::Value reply = caller_.route(first, {"HGETALL", key_of(number)});
        !reply.is_error())
      scan[key_of(number)] = fields_of(reply);
  return scan;
}

bool SearchScenario::is_in_vain(const resp::Value& reply) {
  if (!reply.is_error()) return false;
  ++report_.errors;
  if (reply.text.contains("no such index")) stage_.fail("A server has lost the definition.");
  return true;
}

void SearchScenario::judge(const resp::Value& answer, const Question& question, const Scan& data) {
  if (is_in_vain(answer)) return;
  const auto wrong = [&](Bytes key, Bytes what) {
    stage_.fail(fmt::format("For {}, {} {}.", question.text, key, what));
  };
  std::map<std::string, std::string> versions;
  for (std::size_t i = 1; i + 1 < answer.items.size(); i += 2)
    if (!versions.emplace(answer.items[i].text, fields_of(answer.items[i + 1])["version"]).second)
      wrong(answer.items[i].text, "is found twice");
  if (std::cmp_not_equal(answer.items.at(0).integer, versions.size()))
    wrong("the total", "differs from the number of hits");
  for (const auto& [key, fields] : data) {
    const bool matches = !fields.empty() && question.holds(fields);
    if (matches != versions.contains(key)) wrong(key, matches ? "is missing" : "is found wrongly");
    if (matches && versions[key] != fields.at("version")) wrong(key, "has another content");
  }
  ++report_.answers;
  report_.hits += versions.size();
}

bool SearchScenario::is_empty_everywhere() {
  for (const NodeId node : servers_.members())
    for (unsigned number = 0; number < kKeys; ++number)
      (void)caller_.route(node, {"DEL", key_of(number)});
  return std::ranges::all_of(servers_.members(), [&](NodeId node) {
    const std::vector<resp::Value> info = caller_.call(node, {"FT.INFO", "i"}).items;
    const auto is_zero = [&](Bytes name) {
      const auto found = std::ranges::find(info, name, &resp::Value::text);
      return found != info.end() && found[1].integer == 0 && found[1].text.empty();
    };
    return is_zero("num_docs") && is_zero("num_records") && is_zero("num_terms") &&
           is_zero("unlinked_vectors");
  });
}

}  // namespace

Result<SearchReport> run_indexes_world(std::uint64_t seed, bool trace) {
  return SearchScenario(seed, trace).run();
}

}  // namespace banyan::sim
