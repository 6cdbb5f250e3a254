#include "programs/banyan/doctor/surroundings.h"

#include <thread>

#include "operations/surveyor.h"
#include "os/waiting.h"
#include "programs/banyan/doctor/target.h"

namespace banyan::doctor {

operations::Survey survey_around(Loop& loop, const Access& access, const Fields& info) {
  constexpr Duration kPass = 20ms, kTimeMax = 30s;
  // The survey knows nodes by host and port, also one that is reached by its socket.
  Address given = access.address;
  if (!given.path.empty())
    given = {"127.0.0.1", static_cast<std::uint16_t>(number(info, "tcp_port")), ""};
  client::Deployment deployment{.origins = {{.servers = {given}}}};
  operations::SurveyorOptions options{.doors = {{given.to_string(), access.address}}};
  client::Login login;
  login.tool_name = "banyan-doctor";
  login.user = access.user;
  login.password = access.password;
  login.is_encrypted = access.is_encrypted;
  deployment.login = deployment.sentinel_login = login;
  for (const std::string& password : {password_from_environment(), std::string()}) {
    if (password == login.password) continue;
    login.user.clear();
    login.password = password;
    options.other_logins.push_back(login);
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

}  // namespace banyan::doctor
