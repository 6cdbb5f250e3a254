#include "programs/backup/restoring/servers.h"
#include "base/gather.h"
#include "os/waiting.h"

namespace banyan::backup {

std::string Servers::Answer::error() const {
  if (!replies) return replies.error().describe();
  for (const resp::Value& reply : *replies) {
    if (reply.is_error()) return reply.text;
    for (const resp::Value& item : reply.items)
      if (item.is_error()) return item.text;
  }
  return "";
}

Servers::~Servers() {
  os::on_loop(env_.main_loop(), [this] {
    lines_.clear();
    routers_.clear();
  });
}

std::future<Servers::Answers> Servers::start(std::vector<Request> requests) {
  return os::start_on_loop<Answers>(
      env_.main_loop(), [this, requests = std::move(requests)](auto done) mutable {
        CHECK(std::ranges::none_of(lines_, &client::RoutedLine::is_busy));
        lines_.clear();
        auto callbacks = gather<Answer>(requests.size(), std::move(done));
        for (std::size_t i = 0; i < requests.size(); ++i)
          route(requests[i], std::move(callbacks[i]));
        for (auto& [database, router] : routers_) router.flush();
      });
}

void Servers::route(Request& request, std::move_only_function<void(Answer)> done) {
  const std::int64_t database = request.key.database;
  if (!routers_.contains(database)) {
    client::Deployment in_database = deployment_;
    in_database.login.database = static_cast<unsigned>(database);
    routers_.try_emplace(database, env_.main_loop(), std::move(in_database), random_seed(env_));
  }
  client::Router& router = routers_.at(database);
  const client::Place place = request.place ? *request.place : router.place_of(request.key.key);
  // A large value takes time to transfer and to load.
  const Duration timeout =
      request.timeout + std::chrono::microseconds(request.commands.bytes.size());
  lines_.emplace_back(router).ask(
      {.place = place,
       .is_readonly = request.may_repeat,
       .is_transaction = request.is_transaction,
       .timeout = timeout},
      std::move(request.commands),
      [place, &router, done = std::move(done)](Result<changes::Replies> replies) mutable {
        done({std::move(replies), router.primary_at(place).value_or(Address{})});
      });
}

Servers::Answer Servers::send_one(Request request) {
  std::vector<Request> requests;
  requests.push_back(std::move(request));
  return std::move(send(std::move(requests)).front());
}

// The Router learns the primaries with its first command.
Result<Servers::Answers> Servers::send_to_each_primary(const Request& request) {
  const auto find_places = [this] {
    return routers_.contains(0) ? routers_.at(0).all_places() : std::vector<client::Place>();
  };
  std::vector<client::Place> places = os::on_loop(env_.main_loop(), find_places);
  if (places.empty()) {
    TRY_DO(ask({"PING"}));
    places = os::on_loop(env_.main_loop(), find_places);
  }
  if (places.empty()) return fail(Errc::timed_out, "the primaries of the deployment are not known");
  std::vector<Request> requests;
  for (const client::Place place : places) requests.emplace_back(request).place = place;
  return send(std::move(requests));
}

Result<resp::Value> Servers::ask(std::initializer_list<Bytes> words) {
  TRY(changes::Replies replies,
      send_one({.commands = one_command(words), .may_repeat = true, .timeout = kQuestionTimeout})
          .replies);
  return std::move(replies.front());
}

Result<Servers::Answers> Servers::ask_each_primary(std::initializer_list<Bytes> words) {
  return send_to_each_primary(
      {.commands = one_command(words), .may_repeat = true, .timeout = kQuestionTimeout});
}

}  // namespace banyan::backup
