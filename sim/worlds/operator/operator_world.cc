#include "sim/worlds/operator/operator_world.h"

#include <fmt/format.h>

#include "base/base64.h"
#include "deploy/view.h"
#include "programs/operator/pass.h"
#include "programs/operator/secrets.h"
#include "sim/kernel/stage.h"
#include "sim/worlds/operator/fake_kubernetes.h"

namespace banyan::sim {
namespace {

using kubernetes::at;
using kubernetes::kBanyan;
using kubernetes::kPod;
using kubernetes::kSecret;

class OperatorWorld {
 public:
  OperatorWorld(std::uint64_t seed, bool trace)
      : world_(seed),
        trace_(trace),
        is_cluster_(seed % 2 == 1),
        has_quorum_(seed / 2 % 2 == 1),
        is_always_killed_(seed / 4 % 2 == 0),
        user_([this](const HttpRequest& request) { return kubernetes_.answer(request); }, "space"),
        outside_(world_.add_bystander("outside")) {}

  Result<> run() {
    stage_.act([this] { play_user(); });
    for (const auto part : {&OperatorWorld::play_kubernetes, &OperatorWorld::play_operator,
                            &OperatorWorld::play_client})
      stage_.act([this, part] {
        while (!is_over_ && !stage_.is_over()) (this->*part)();
      });
    stage_.play(3600s);
    if (stage_.failure().empty()) return {};
    return fail(fmt::format("{}\n{}{}", stage_.failure(), story_, trace_ ? world_.logs() : ""));
  }

 private:
  void note(const std::string& line) {
    const std::string stamped =
        fmt::format("{:8.1f} {}\n", (world_.now() - Instant()) / 1.0s, line);
    story_ += stamped;
    if (trace_) fmt::print("{}", stamped);
  }

  // A wire that sends nothing if `may_send` says no.
  deploy::Wire make_wire(const std::function<bool()>& may_send) {
    return {world_.env(outside_).main_loop(), [this, may_send](auto work) {
              if (stage_.is_over() || !may_send()) return;
              const auto is_done = std::make_shared<bool>(false);
              work([is_done] { *is_done = true; });
              stage_.wait_until("replies", [is_done] { return *is_done; });
            }};
  }

  void play_kubernetes() {
    kubernetes_.work();
    stage_.pause(200ms);
  }

  // ---- The operator. Once it is killed, nothing that the rest of its pass does has an effect.

  void play_operator() {
    int effects_left = is_always_killed_ ? 1 : static_cast<int>(1 + world_.rng().below(6));
    bool has_observed = false;
    const auto may_act = [&] {
      writes_ += effects_left > 0 ? 1 : 0;
      return effects_left-- > 0;
    };
    const kubernetes::Api api(
        [&](const HttpRequest& request) -> Result<HttpResponse> {
          if (request.method == "GET" ? effects_left <= 0 : !may_act()) return fail("killed");
          if (request.method == "DELETE" && request.url.contains("/pods/"))
            check_others(request.url);
          return kubernetes_.answer(request);
        },
        "space");
    deploy::Wire wire =
        make_wire([&] { return std::exchange(has_observed, true) ? may_act() : effects_left > 0; });
    const auto log = [&](const std::string& line) {
      if (!line.contains("killed") && !line.contains("request was not sent")) note("  " + line);
    };
    const std::optional<Duration> pause = kubernetes::run_pass(
        {world_.env(outside_), api, wire, {.image = "first"}, log, {}}, "shop");
    ++passes_;
    stage_.pause(effects_left <= 0 ? 100ms : pause.value_or(1s));
  }

  void check_others(Bytes url) {
    if (world_.now() < killed_at_ + 1s) return;  // the operator may have looked just before
    const Bytes leaving = url.substr(url.rfind('/') + 1);
    const Bytes set = leaving.substr(0, leaving.rfind('-') + 1);
    for (const auto& [name, pod] : kubernetes_.all(kPod))
      if (name != leaving && name.starts_with(set) && !world_.is_up(*kubernetes_.volume_of(name)))
        stage_.fail(fmt::format("the operator deletes {} while {} is down", leaving, name));
  }

  // ---- The client.

  std::vector<std::string> servers() {
    std::vector<std::string> names;
    for (const auto& [name, pod] : kubernetes_.all(kPod))
      if (!name.contains("-sentinel-")) names.push_back(name);
    return names;
  }

  std::string address_of(const std::string& pod) {
    return ip_of(*kubernetes_.volume_of(pod)) + ":6379";
  }

  std::string secret(const std::string& name) {
    const std::string lines = kubernetes::texts_in(*user_.get(kSecret, name))["password"];
    return lines.substr(0, lines.find('\n'));
  }

  // Tries one server, and follows its redirection. A replica's answer to a read does not count.
  std::optional<resp::Value> ask_primary(const client::Words& words) {
    deploy::Wire wire = make_wire([] { return true; });
    wire.log_in(secret("shop-internal"), false);
    const std::vector<std::string> names = servers();
    if (names.empty()) return std::nullopt;
    if (target_.empty()) target_ = address_of(names[world_.rng().below(names.size())]);
    for (int tries = 0; tries < 2; ++tries) {
      const auto replies = wire.call({{target_, {words, {"ROLE"}}}}).front();
      if (!replies) break;
      const resp::Value &reply = replies->front(), &role = replies->back();
      const bool is_primary = !role.items.empty() && role.items[0].text == "master";
      if (!reply.is_error() && (is_primary || words[0] == "SET")) return reply;
      if (!reply.text.starts_with("MOVED")) break;
      target_ = reply.text.substr(reply.text.rfind(' ') + 1);
    }
    target_.clear();
    return std::nullopt;
  }

  void play_client() {
    const std::string key = fmt::format("key{}", ++last_key_);
    if (is_writing_ && ask_primary({"SET", key, "1"})) acknowledged_.push_back(key);
    stage_.pause(250ms);
  }

  void check_writes() {
    is_writing_ = false;
    stage_.pause(3s);
    if (acknowledged_.size() < 5) stage_.fail("hardly any write was acknowledged");
    for (const std::string& key : acknowledged_) {
      std::optional<resp::Value> reply;
      for (int tries = 0; tries < 100 && !reply; ++tries) reply = ask_primary({"GET", key});
      if (!reply || reply->text != "1") return stage_.fail(key + " is lost");
    }
  }

  // ---- The user.

  void change(json::Members spec) {
    note(json::write_object(spec));
    CHECK(user_.patch(kBanyan, "shop", json::write_object({{"spec", json::object(spec)}})));
  }

  void delete_pod(const std::string& name) {
    note("deleting " + name);
    CHECK(user_.remove(kPod, kubernetes_.all(kPod).at(name)));
  }

  void kill_all() {
    note("killing all pods");
    for (const auto& [name, pod] : kubernetes_.all(kPod))
      world_.crash(*kubernetes_.volume_of(name),
                   world_.rng().below(2) == 0 ? CrashKind::kill : CrashKind::power_cut);
  }

  void patch_sets(const std::string& body) {
    for (const auto& [name, set] : kubernetes_.all(kubernetes::kStatefulSet))
      CHECK(user_.patch(kubernetes::kStatefulSet, name, body));
  }

  void wait_for_whole_pass() {
    stage_.wait_until("a whole pass", [this, passes = passes_] { return passes_ > passes + 1; });
  }

  // The sets first get the policy that earlier versions gave them.
  void scale_to_zero_and_back() {
    is_writing_ = false;
    change({{"paused", true}});
    wait_for_whole_pass();
    patch_sets(R"({"spec":{"persistentVolumeClaimRetentionPolicy":{"whenScaled":"Delete"}}})");
    for (int set = 0; set <= shards_; ++set) wait_for_whole_pass();
    note("scaling all sets to zero");
    patch_sets(R"({"spec":{"replicas":0}})");
    stage_.wait_until("no pod is left", [this] { return kubernetes_.all(kPod).empty(); });
    change({{"paused", false}});
    settle();
  }

  // A simulated server uses two mebibytes, so this limit would leave it no room.
  void mistype_memory() {
    const auto generations = [this] {
      std::vector<std::int64_t> all;
      for (const auto& [name, set] : kubernetes_.all(kubernetes::kStatefulSet))
        all.push_back(at(set, "metadata.generation").integer);
      return all;
    };
    const std::vector<std::int64_t> before = generations();
    change({{"memory", "1Mi"}});
    stage_.wait_until("the resource is blocked", [this] {
      return at(kubernetes_.all(kBanyan).at("shop"), "status.message")
          .text.contains("allowEviction");
    });
    wait_for_whole_pass();
    if (generations() != before) stage_.fail("the pods get less memory without consent");
    change({{"memory", "32Mi"}});
    settle();
  }

  void set_secret(const std::string& name, const std::string& lines) {
    const kubernetes::Texts data = {{"password", to_base64(lines)}};
    CHECK(
        user_.patch(kSecret, name, json::write_object({{"data", kubernetes::fragment_of(data)}})));
  }

  void change_password() {
    set_secret("shop-passwords", fmt::format("password{}", last_key_));
    change({{"passwords", json::object({{"grace", "0s"}})}});
  }

  void change_internal_password() {
    note("changing the internal password");
    const std::string old = secret("shop-internal"), next = fmt::format("internal{}", last_key_);
    for (const std::string& lines : {old + "\n" + next, next + "\n" + old}) {
      set_secret("shop-internal", lines);
      settle();
    }
    set_secret("shop-internal", next);
  }

  // Without quorum mode, a sudden end of a primary may lose writes.
  void disturb() {
    stage_.pause(draw_up_to(world_.rng(), 8s));
    const auto& pods = kubernetes_.all(kPod);
    const auto pod = std::next(pods.begin(), static_cast<int>(world_.rng().below(pods.size())));
    if (!has_quorum_) return;
    note("killing " + pod->first);
    world_.crash(*kubernetes_.volume_of(pod->first), CrashKind::kill);
    killed_at_ = world_.now();
  }

  // Returns whether the next operation may begin before this one has ended.
  bool operate(bool is_settled) {
    const std::string server = servers().at(world_.rng().below(servers().size()));
    const std::uint64_t choice = world_.rng().below(is_settled ? 10 : 5);
    if (choice == 0) change({{"image", image_ = fmt::format("image{}", last_key_)}});
    if (choice == 1 || (choice == 2 && !is_cluster_))
      change({{"copies", copies_ = copies_ != 3 ? 3 : has_quorum_ ? 5 : 2}});
    if (choice == 2 && is_cluster_) change({{"shards", shards_ = shards_ == 3 ? 4 : 3}});
    if (choice == 3) change_password();
    if (choice == 4)
      change({{"settings", json::object({{"timeout", timeout_ = timeout_ ? std::nullopt
                                                                         : std::optional(900)}})}});
    if (choice == 5 || choice == 6) kubernetes_.lose_volume(server);
    if (choice == 9)
      change_internal_password();
    else if (choice == 8 && has_quorum_)
      kill_all();
    else if (choice >= 5)
      delete_pod(server);
    return choice < 5;
  }

  bool is_ready() {
    const kubernetes::Object& resource = kubernetes_.all(kBanyan).at("shop");
    const auto& conditions = at(resource, "status.conditions").items;
    return at(resource, "status.observedGeneration") == at(resource, "metadata.generation") &&
           !conditions.empty() && at(conditions[0], "status").text == "True";
  }

  // Three passes in a row must write nothing, so the status is not an old one.
  void settle() {
    const Instant limit = world_.now() + 400s;
    for (int calm = 0; calm < 3 && !stage_.is_over();) {
      const int writes = writes_, passes = passes_;
      stage_.wait_until("a pass", [&] { return passes_ > passes; });
      calm = writes == writes_ && is_ready() ? calm + 1 : 0;
      if (world_.now() > limit) return stage_.fail("the resource does not come to rest");
    }
    check_shape();
  }

  void check_shape() {
    if (std::ssize(servers()) != shards_ * copies_)
      return stage_.fail("the number of pods is wrong");
    if (kubernetes_.all(kubernetes::kClaim).size() != kubernetes_.all(kPod).size())
      return stage_.fail("the number of claims is wrong");
    deploy::Wire wire = make_wire([] { return true; });
    wire.log_in(secret("shop-internal"), false);
    for (const std::string& name : servers()) {
      const auto replies = wire.call({{address_of(name),
                                       {{"AUTH", secret("shop-passwords")},
                                        {"CONFIG", "GET", "timeout"},
                                        {"INFO", "replication"}}}})
                               .front();
      const auto& pod = kubernetes_.all(kPod).at(name);
      if (!replies || replies->at(0).is_error() ||
          replies->at(1).items.at(1).text != std::to_string(timeout_.value_or(0)) ||
          at(at(pod, "spec.containers").items[0], "image").text != image_)
        return stage_.fail(name + " is not as described");
      const operations::Facts facts = operations::read_info(replies->at(2).text);
      if (!facts.is_replica &&
          (std::ssize(facts.replicas) != copies_ - 1 ||
           std::ssize(deploy::words_in(facts.voters)) != (has_quorum_ ? copies_ : 0)))
        return stage_.fail(name + " has other replicas or voters than described");
    }
  }

  void play_user() {
    const std::string body =
        json::write_object({{"metadata", json::object({{"name", "shop"}})},
                            {"spec", json::object({{"mode", is_cluster_ ? "cluster" : "group"},
                                                   {"durability", has_quorum_ ? "quorum" : "async"},
                                                   {"memory", "32Mi"},
                                                   {"proxies", 1}})}});
    note(body);
    CHECK(user_.create(kBanyan, body));
    settle();
    bool is_settled = true;
    for (int left = 4; left > 0 && !stage_.is_over(); --left) {
      const bool is_open = operate(is_settled);
      if (is_open) disturb();
      is_settled = !is_open || left == 1 || world_.rng().below(3) != 0;
      if (is_settled) settle();
    }
    mistype_memory();
    scale_to_zero_and_back();
    check_writes();
    is_over_ = true;
  }

  World world_;
  Stage stage_{world_};
  FakeKubernetes kubernetes_{world_};
  const bool trace_, is_cluster_, has_quorum_, is_always_killed_;
  const kubernetes::Api user_;
  const NodeId outside_;
  std::string story_;
  bool is_over_ = false, is_writing_ = true;
  Instant killed_at_ = {};
  int writes_ = 0, passes_ = 0;  // of the operator

  // What is described.
  int shards_ = is_cluster_ ? 3 : 1, copies_ = 3;
  std::string image_ = "first";
  std::optional<int> timeout_;

  std::string target_;  // of the client
  int last_key_ = 0;
  std::vector<std::string> acknowledged_;
};

}  // namespace

Result<> run_operator_world(std::uint64_t seed, bool trace) {
  return OperatorWorld(seed, trace).run();
}

}  // namespace banyan::sim
