#include "programs/backup/restoring/servers.h"

#include "programs/backup/store/blocking_http.h"
#include "resp/request_writer.h"
#include "topology/slot_map.h"

namespace banyan::backup {

Servers::~Servers() {
  on_loop(env_.main_loop(), [this] {
    lines_.clear();
    routers_.clear();
  });
}

std::future<Result<Servers::Answers>> Servers::start(std::vector<Request> requests) {
  std::promise<Result<Answers>> promise;
  std::future<Result<Answers>> answers = promise.get_future();
  env_.main_loop().post(
      [this, promise = std::move(promise), requests = std::move(requests)]() mutable {
        lines_.clear();
        promise_ = std::move(promise);
        answers_ = Answers(requests.size());
        awaited_ = 1;
        for (std::size_t index = 0; index < requests.size(); ++index) send(requests[index], index);
        for (auto& [database, router] : routers_) router.flush();
        count_answer();
      });
  return answers;
}

void Servers::send(Request& request, std::size_t index) {
  if (!routers_.contains(request.database)) {
    client::Deployment in_database = deployment_;
    in_database.login.database = request.database;
    routers_.try_emplace(request.database, env_.main_loop(), std::move(in_database),
                         random_seed(env_));
  }
  client::Router& router = routers_.at(request.database);
  const std::vector<client::Place> places =
      request.key ? std::vector{router.place_of(*request.key)} : router.all_places();
  if (places.empty()) answers_ = fail("the primaries of the deployment are not known");
  // A large value takes time to transfer and to load.
  const Duration timeout = request.timeout + std::chrono::microseconds(request.command.size());
  for (const client::Place place : places) {
    ++awaited_;
    lines_.emplace_back(router).ask(
        {.place = place, .is_readonly = request.may_repeat, .timeout = timeout},
        {places.size() == 1 ? std::move(request.command) : request.command, 1},
        [this, index](Result<changes::Replies> replies) {
          if (!replies && answers_) answers_ = std::unexpected(replies.error());
          if (replies && answers_) answers_->at(index).push_back(std::move(replies->front()));
          count_answer();
        });
  }
}

void Servers::count_answer() {
  if (--awaited_ == 0) promise_.set_value(std::move(answers_));
}

Result<resp::Value> Servers::ask(std::initializer_list<Bytes> words) {
  TRY(Answers answers,
      start(
          {{.key = "", .command = resp::encode_command(words), .may_repeat = true, .timeout = 3s}})
          .get());
  return std::move(answers.front().front());
}

Result<client::Deployment> find_shape(Env& env, client::Deployment deployment) {
  Servers servers(env, deployment);
  TRY(const resp::Value info, servers.ask({"INFO"}));
  if (info.is_error() && !changes::is_forbidden(info)) return fail(info.text);
  if (info.text.contains("_mode:sentinel"))
    return fail("it is a Sentinel; use a URL such as redis+sentinel://host/group");
  if (deployment.is_cluster) return deployment;
  deployment.is_cluster = info.text.contains("cluster_enabled:1");
  if (deployment.is_cluster) return deployment;
  // A proxy refuses access to this key. It then counts as one server, which represents all of its
  // groups.
  TRY(const resp::Value map, servers.ask({"HGET", topology::SlotMap::kKey, "map"}));
  if (map.is_error() || map.is_null()) return deployment;
  TRY_IN(const topology::SlotMap slots, topology::parse_slot_map(map.text),
         "read the target's slot map");
  deployment.slots = slots.slots();
  return deployment;
}

}  // namespace banyan::backup
