#include "programs/banyan/doctor/surroundings.h"

#include <thread>

#include "operations/surveyor.h"
#include "os/waiting.h"
#include "programs/banyan/doctor/target.h"

namespace banyan::doctor {

namespace {

operations::Survey take_survey(Loop& loop, client::Deployment deployment,
                               operations::SurveyorOptions options) {
  constexpr Duration kPass = 20ms, kTimeMax = 30s;
  deployment.login.tool_name = deployment.sentinel_login.tool_name = "banyan-doctor";
  for (const std::string& password : {password_from_environment(), std::string()}) {
    if (password == deployment.login.password && password == deployment.sentinel_login.password)
      continue;
    client::Login& login = options.other_logins.emplace_back(deployment.login);
    login.user.clear();
    login.password = password;
  }
  operations::Survey survey(deployment);
  auto surveyor = std::make_unique<operations::Surveyor>(loop, deployment, survey, options);
  const auto is_complete = [&] {
    survey.conclude(loop.unix_ms());
    surveyor->follow_survey();
    return surveyor->has_asked_all();
  };
  for (Duration waited = 0s; waited < kTimeMax && !os::on_loop(loop, is_complete); waited += kPass)
    std::this_thread::sleep_for(kPass);
  os::on_loop(loop, [&] {
    surveyor.reset();
    survey.give_up_waiting("it was not asked in time", loop.unix_ms());
  });
  return survey;
}

}  // namespace

operations::Survey survey_around(Loop& loop, const Access& access, const Fields& info) {
  // The survey knows nodes by host and port, also one that is reached by its socket.
  Address given = access.address;
  if (!given.path.empty())
    given = {"127.0.0.1", static_cast<std::uint16_t>(number(info, "tcp_port")), ""};
  client::Deployment deployment{.origins = {{.servers = {given}}}};
  deployment.login.user = access.user;
  deployment.login.password = access.password;
  deployment.login.is_encrypted = access.is_encrypted;
  deployment.sentinel_login = deployment.login;
  return take_survey(loop, std::move(deployment), {.doors = {{given.to_string(), access.address}}});
}

operations::Survey survey_of(Loop& loop, client::Deployment deployment) {
  operations::SurveyorOptions options;
  for (client::Origin& origin : deployment.origins)
    for (Address& server : origin.servers)
      if (!server.path.empty()) {
        const Address given = {"127.0.0.1", 0, ""};
        options.doors[given.to_string()] = std::exchange(server, given);
      }
  return take_survey(loop, std::move(deployment), std::move(options));
}

}  // namespace banyan::doctor
