#include "deploy/wire.h"

#include <fmt/format.h>

#include "base/gather.h"
#include "deploy/description.h"
#include "operations/plan.h"

namespace banyan::deploy {

void Wire::log_in(std::string password, bool is_encrypted, std::vector<std::string> earlier) {
  passwords_ = std::move(earlier);
  passwords_.insert(passwords_.begin(), std::move(password));
  is_encrypted_ = is_encrypted;
}

std::vector<Wire::Replies> Wire::call(const std::vector<Call>& calls) {
  std::vector<Replies> replies = call_with(passwords_.front(), calls);
  for (const std::string& password : std::span(passwords_).subspan(1))
    for (std::size_t i = 0; i < calls.size(); ++i)
      if (!replies[i] && is_wrong_password(replies[i].error().text()))
        replies[i] = std::move(call_with(password, {calls[i]}).front());
  return replies;
}

std::vector<Wire::Replies> Wire::call_with(const std::string& password,
                                           const std::vector<Call>& calls) {
  const client::Deployment access{.origins = {},
                                  .login = {.user = std::string(kInternalUser),
                                            .password = password,
                                            .client_name = "banyan-deploy",
                                            .is_encrypted = is_encrypted_}};
  std::vector<Replies> replies(calls.size(), fail(Errc::closed, "the request was not sent"));
  if (calls.empty()) return replies;
  std::optional<operations::Caller> caller;
  await_([&](Task done) {
    auto callbacks = gather<Replies>(calls.size(),
                                     [&, done = std::move(done)](std::vector<Replies> all) mutable {
                                       replies = std::move(all);
                                       caller.reset();  // its connections must end on the loop
                                       done();
                                     });
    caller.emplace(loop_, access, [](const auto&) { return false; });
    for (std::size_t i = 0; i < calls.size(); ++i)
      caller->call(calls[i].address, calls[i].commands, std::move(callbacks[i]));
  });
  return replies;
}

Result<> Wire::order(const std::vector<Call>& calls) {
  for (const Call& each : calls) {
    Replies replies = std::move(call({each}).front());
    if (!replies && each.commands.back()[0] == "SHUTDOWN") continue;  // it ends without a reply
    if (!replies) return std::unexpected(std::move(replies).error());
    for (std::size_t i = 0; i < replies->size(); ++i) {
      const client::Words& words = each.commands[i];
      if (operations::is_refusal({each.address, words}, (*replies)[i]))
        return fail(fmt::format("{} refuses {} {}: {}", each.address, words[0],
                                words.size() > 1 ? words[1] : "", (*replies)[i].text));
    }
  }
  return {};
}

Instant Wire::now() {
  Instant time;
  await_([&](Task done) {
    time = loop_.now();
    done();
  });
  return time;
}

void Wire::pause(Duration length) {
  await_([&](Task done) { loop_.call_after(length, std::move(done)); });
}

}  // namespace banyan::deploy
