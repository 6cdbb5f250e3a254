#include "sim/worlds/operator/operator_world.h"

#include <fmt/format.h>

#include "base/base64.h"
#include "deploy/view.h"
#include "programs/operator/pass.h"
#include "programs/operator/sets.h"
#include "sim/worlds/operator/meddler.h"
#include "sim/worlds/operator/operator_client.h"

namespace banyan::sim {
namespace {

using kubernetes::at;
using kubernetes::kBanyan;
using kubernetes::kPod;
using kubernetes::kSecret;
using kubernetes::kStatefulSet;

class OperatorWorld {
 public:
  OperatorWorld(std::uint64_t seed, bool trace)
      : world_(seed),
        trace_(trace),
        is_cluster_(seed % 2 == 1),
        has_quorum_(seed / 2 % 2 == 1),
        is_always_killed_(seed / 4 % 2 == 0),
        is_ephemeral_(!has_quorum_ && seed / 8 % 3 == 1),
        user_([this](const HttpRequest& request) { return kubernetes_.answer(request); }, "space"),
        outside_(world_.add_bystander("outside")) {
    kubernetes_.on_change = [this](Bytes plural, const std::string& name) {
      if (answers_) answers_->forget({std::string(plural), name});
    };
  }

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

  void play_kubernetes() {
    kubernetes_.work();
    stage_.pause(200ms);
  }

  // ---- The operator. Once it is killed, nothing that the rest of its pass does has an effect.

  void play_operator() {
    int effects_left = is_always_killed_ ? 1 : static_cast<int>(1 + world_.rng().below(6));
    const auto may_act = [&] {
      writes_ += effects_left > 0 ? 1 : 0;
      return effects_left-- > 0;
    };
    if (!answers_) answers_.emplace([this] { return world_.now(); }, [](Bytes) { return true; });
    const kubernetes::Api api(
        [&](const HttpRequest& request) -> Result<HttpResponse> {
          if (request.method == "GET" ? effects_left <= 0 : !may_act()) return fail("killed");
          ++requests_;
          if (request.method == "DELETE") check_deletion(request.url);
          return kubernetes_.answer(request);
        },
        "space", &*answers_);
    deploy::Wire wire = client_.make_wire([&] {
      if (!is_resting_ && world_.rng().below(16) == 0) effects_left = 0;
      return effects_left > 0;
    });
    const auto log = [&](const std::string& line) {
      if (line.starts_with("Sent the commands")) may_act();
      if (!line.contains("killed") && !line.contains("request was not sent")) note("  " + line);
    };
    const auto outcome = kubernetes::run_pass(
        {world_.env(outside_), api, wire, {.image = own_image_}, log, {}}, "shop");
    if (effects_left > 0) ++passes_;
    if (effects_left <= 0) answers_.reset();
    stage_.pause(effects_left <= 0 || !outcome ? 100ms : outcome->pause);
  }

  void check_deletion(Bytes url) {
    if (url.contains("/pods/")) check_others(url);
    if (!url.contains("/persistentvolumeclaims/data-") || url.contains("-sentinel-")) return;
    const Bytes member = url.substr(url.rfind("/data-") + 6);
    const auto* const set =
        kubernetes_.find(kStatefulSet, std::string(member.substr(0, member.rfind('-'))));
    if (set == nullptr || at(*set, "metadata.annotations", kubernetes::kMembersAnnotation).text !=
                              member.substr(member.rfind('-') + 1))
      stage_.fail(fmt::format("the operator deletes the claim of {}, a member", member));
  }

  void check_others(Bytes url) {
    if (world_.now() < killed_at_ + 1s) return;  // the operator may have looked just before
    const Bytes leaving = url.substr(url.rfind('/') + 1);
    const Bytes set = leaving.substr(0, leaving.rfind('-') + 1);
    for (const auto& [name, pod] : kubernetes_.all(kPod))
      if (name != leaving && name.starts_with(set) && !world_.is_up(*kubernetes_.volume_of(name)))
        stage_.fail(fmt::format("the operator deletes {} while {} is down", leaving, name));
  }

  void play_client() {
    client_.write_key();
    stage_.pause(250ms);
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

  // The sets first get the policy that versions before 0.3 gave them.
  void scale_to_zero_and_back() {
    client_.is_writing = false;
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

  std::vector<std::int64_t> generations() {
    std::vector<std::int64_t> all;
    for (const auto& [name, set] : kubernetes_.all(kubernetes::kStatefulSet))
      all.push_back(at(set, "metadata.generation").integer);
    return all;
  }

  // The operator leaves the image of the servers, or comes to it.
  void upgrade_operator() {
    const std::vector<std::int64_t> before = generations();
    change({{"image", image_}});
    own_image_ = own_image_ == image_ ? "next" : image_;
    wait_for_whole_pass();
    settle();
    if (generations() != before) stage_.fail("an upgrade of the operator changes pinned pods");
  }

  // A simulated server uses two mebibytes, so this limit would leave it no room.
  void mistype_memory() {
    const std::vector<std::int64_t> before = generations();
    change({{"memory", "1Mi"}});
    wait_for_reason("Blocked", "allowEviction");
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
    set_secret("shop-passwords", fmt::format("password{}", ++last_number_));
    change({{"passwords", json::object({{"grace", "0s"}})}});
  }

  void change_internal_password() {
    note("changing the internal password");
    const std::string old = client_.password_in("shop-internal");
    const std::string next = fmt::format("internal{}", ++last_number_);
    for (const std::string& lines : {old + "\n" + next, next + "\n" + old}) {
      set_secret("shop-internal", lines);
      settle();
    }
    set_secret("shop-internal", next);
  }

  // Without quorum mode, a sudden end of a primary may lose writes.
  void disturb() {
    stage_.pause(draw_up_to(world_.rng(), 8s));
    if (!has_quorum_) return;
    if (world_.rng().below(3) == 0) {
      may_have_spare_claims_ = true;
      return meddle();
    }
    const auto& pods = kubernetes_.all(kPod);
    const auto pod = std::next(pods.begin(), static_cast<int>(world_.rng().below(pods.size())));
    note("killing " + pod->first);
    world_.crash(*kubernetes_.volume_of(pod->first), CrashKind::kill);
    killed_at_ = world_.now();
  }

  std::string any_server() {
    const std::vector<std::string> names = client_.servers();
    return names.empty() ? "" : names[world_.rng().below(names.size())];
  }

  // A group may also become a single server.
  int other_copies() {
    if (copies_ != 3) return 3;
    return has_quorum_ ? 5 : is_cluster_ ? 2 : 1 + static_cast<int>(world_.rng().below(2));
  }

  // Returns whether the next operation may begin before this one has ended.
  bool operate(bool is_settled) {
    const std::string server = any_server();
    const std::uint64_t choice = world_.rng().below(is_settled ? 10 : 5);
    if (choice == 0) change({{"image", image_ = fmt::format("image{}", ++last_number_)}});
    if (choice == 1 || (choice == 2 && !is_cluster_))
      change({{"copies", copies_ = other_copies()}});
    if (choice == 2 && is_cluster_) change({{"shards", shards_ = shards_ == 3 ? 4 : 3}});
    if (choice == 3) change_password();
    if (choice == 4)
      change({{"settings", json::object({{"timeout", timeout_ = timeout_ ? std::nullopt
                                                                         : std::optional(900)}})}});
    if ((choice == 5 || choice == 6) && copies_ > 1 && !is_ephemeral_)
      kubernetes_.remove(kubernetes::kClaim.plural, kubernetes::claim_of(server));
    if (choice == 9)
      change_internal_password();
    else if (choice == 8 && has_quorum_)
      kill_all();
    else if (choice >= 5)
      delete_pod(server);
    return choice < 5;
  }

  const kubernetes::Object& resource() { return kubernetes_.all(kBanyan).at("shop"); }

  bool has_reason(Bytes reason, Bytes words = "") {
    const kubernetes::Object& ready = kubernetes::condition_in(resource(), "Ready");
    return kubernetes::is_observed(resource()) && at(ready, "reason").text == reason &&
           at(ready, "message").text.contains(words);
  }

  void wait_for_reason(Bytes reason, Bytes words = "") {
    stage_.wait_until(fmt::format("the status says {} {}", reason, words),
                      [=, this] { return has_reason(reason, words); });
  }

  // ---- What goes wrong beside the user's plans.

  void meddle() {
    for (std::uint64_t left = 1 + world_.rng().below(3); left > 0; --left) {
      note(meddler_.meddle());
      killed_at_ = world_.now();
      stage_.pause(draw_up_to(world_.rng(), world_.rng().below(2) == 0 ? 100ms : 5s));
    }
  }

  // The spec may be an older one, with fewer shards or copies than there are claims.
  void create_again() {
    using Dependents = kubernetes::Api::Dependents;
    const bool orphans = world_.rng().below(2) == 0;
    kubernetes::Object spec = at(resource(), "spec");
    if (copies_ > 3 || shards_ > 3)
      merge_into(spec, kubernetes::object_of(json::write_object(
                           {{"copies", copies_ = 3}, {"shards", shards_ = is_cluster_ ? 3 : 1}})));
    note(orphans ? "deleting the resource alone" : "deleting the resource");
    CHECK(user_.remove(kBanyan, kubernetes::Object(resource()),
                       orphans ? Dependents::orphaned : Dependents::deleted));
    stage_.pause(draw_up_to(world_.rng(), 10s));
    create(kubernetes::fragment_of(spec));
  }

  void fill_volumes() {
    note("filling the volumes");
    client_.is_writing = true;
    for (const std::string& server : client_.servers()) kubernetes_.fill_volume(server);
    wait_for_reason("Blocked", "cannot write to its volume");
    change({{"storage", json::object({{"size", fmt::format("{}Gi", 1 + ++last_number_)}})}});
  }

  void mistype_setting() {
    const auto set = [this](const json::Item& value) {
      change({{"settings", json::object({{"maxmemory-polcy", value}})}});
    };
    set("noeviction");
    wait_for_reason("Blocked", "Did you mean");
    meddle();
    set(nullptr);
  }

  // The pods keep running, so the operator can save the keys by replacing them one by one.
  void delete_claims() {
    if (copies_ == 1) return;
    for (const std::string& server : client_.servers())
      if (world_.rng().below(2) == 0) {
        note("deleting the claim of " + server);
        kubernetes_.remove(kubernetes::kClaim.plural, kubernetes::claim_of(server));
      }
  }

  void hibernate() {
    change({{"hibernate", true}});
    wait_for_reason("Hibernated");
    if (!kubernetes_.all(kPod).empty()) stage_.fail("a hibernating resource has pods");
    change({{"hibernate", nullptr}});
  }

  void switch_over() {
    const std::string target = any_server();
    change({{"requests", json::object({{"switchover", target}})}});
    stage_.wait_until("the switchover",
                      [&] { return at(resource(), "status.requests.switchover").text == target; });
    if (!at(resource(), "status.primary").text.contains(target))
      stage_.fail("the switchover is reported, but " + target + " is not a primary");
    change({{"requests", nullptr}});
  }

  // Without quorum mode, writes may be lost when all copies end at once, so the client waits.
  void suffer() {
    constexpr std::array kMishaps = {&OperatorWorld::meddle,          &OperatorWorld::meddle,
                                     &OperatorWorld::meddle,          &OperatorWorld::create_again,
                                     &OperatorWorld::mistype_setting, &OperatorWorld::switch_over,
                                     &OperatorWorld::fill_volumes,    &OperatorWorld::hibernate,
                                     &OperatorWorld::delete_claims};
    client_.is_writing = has_quorum_;
    stage_.pause(1s);
    (this->*kMishaps[world_.rng().below(kMishaps.size() - (is_ephemeral_ ? 3 : 0))])();
    settle();
    client_.is_writing = true;
  }

  void create(const json::Fragment& spec) {
    note(std::string(spec.text()));
    CHECK(user_.create(kBanyan, json::write_object({{"metadata", json::object({{"name", "shop"}})},
                                                    {"spec", spec}})));
  }

  // Three passes in a row must write nothing, so the status is not an old one.
  void settle() {
    const Instant limit = world_.now() + 400s;
    for (int calm = 0; calm < 3 && !stage_.is_over();) {
      const int writes = writes_, passes = passes_;
      stage_.wait_until("a pass", [&] { return passes_ > passes || world_.now() > limit; });
      calm = writes == writes_ && has_reason("AsDescribed") ? calm + 1 : 0;
      if (world_.now() > limit) return stage_.fail("the resource does not come to rest");
      if (meddler_.has_lost_password() && has_reason("Blocked", "delete all pods")) {
        for (const auto& [name, pod] : kubernetes_.all(kPod)) delete_pod(name);
        wait_for_reason("Working");
      }
    }
    check_shape();
  }

  void check_rest() {
    is_resting_ = true;
    wait_for_whole_pass();
    const int requests = requests_;
    wait_for_whole_pass();
    if (requests_ != requests) stage_.fail("a resource at rest causes requests");
  }

  void check_shape() {
    const auto pods = std::ssize(kubernetes_.all(kPod));
    if (pods != shards_ * copies_ + (is_cluster_ || copies_ == 1 ? 0 : deploy::kSentinels))
      return stage_.fail("the number of pods is wrong");
    const auto spare = std::ssize(kubernetes_.all(kubernetes::kClaim)) - (is_ephemeral_ ? 0 : pods);
    if (spare < 0 || (spare > 0 && !may_have_spare_claims_))
      return stage_.fail("the number of claims is wrong");
    for (const std::string& name : client_.servers()) {
      const auto replies =
          client_.call(client_.address_of(name), {{"AUTH", client_.password_in("shop-passwords")},
                                                  {"CONFIG", "GET", "timeout"},
                                                  {"INFO", "replication"}});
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
      if (facts.is_replica == at(resource(), "status.primary").text.contains(name))
        return stage_.fail("the status is wrong about the role of " + name);
    }
  }

  void play_user() {
    create(json::Fragment(json::object({{"mode", is_cluster_ ? "cluster" : "group"},
                                        {"durability", has_quorum_ ? "quorum" : "async"},
                                        {"memory", "32Mi"},
                                        {"storage", json::object({{"ephemeral", is_ephemeral_}})},
                                        {"proxies", world_.rng().below(2)}})));
    settle();
    bool is_settled = true;
    for (int left = 3; left > 0 && !stage_.is_over(); --left) {
      const bool is_open = operate(is_settled);
      if (is_open) disturb();
      is_settled = !is_open || left == 1 || world_.rng().below(3) != 0;
      if (is_settled) settle();
    }
    upgrade_operator();
    if (!is_ephemeral_) mistype_memory();
    for (int left = 3; left > 0 && !stage_.is_over(); --left) suffer();
    if (world_.rng().below(2) == 0) scale_to_zero_and_back();
    check_rest();
    client_.check_writes(is_ephemeral_);
    is_over_ = true;
  }

  World world_;
  Stage stage_{world_};
  FakeKubernetes kubernetes_{world_};
  const bool trace_, is_cluster_, has_quorum_, is_always_killed_, is_ephemeral_;
  const kubernetes::Api user_;
  const NodeId outside_;
  OperatorClient client_{stage_, kubernetes_, outside_};
  Meddler meddler_{kubernetes_, user_, world_.rng()};
  std::string story_;
  bool is_over_ = false, is_resting_ = false;
  bool may_have_spare_claims_ = false;  // of a leaving shard whose StatefulSet was deleted
  Instant killed_at_ = {};
  int last_number_ = 0;

  // Of the operator.
  std::string own_image_ = "first";
  std::optional<kubernetes::Answers> answers_;
  int writes_ = 0, requests_ = 0, passes_ = 0;  // the last are those in which it was not killed

  // What is described.
  int shards_ = is_cluster_ ? 3 : 1, copies_ = 3;
  std::string image_ = "first";
  std::optional<int> timeout_;
};

}  // namespace

Result<> run_operator_world(std::uint64_t seed, bool trace) {
  return OperatorWorld(seed, trace).run();
}

}  // namespace banyan::sim
