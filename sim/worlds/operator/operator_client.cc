#include "sim/worlds/operator/operator_client.h"

#include <fmt/format.h>

#include "programs/operator/secrets.h"

namespace banyan::sim {

deploy::Wire OperatorClient::make_wire(const std::function<bool()>& may_send) {
  return {stage_.world().env(machine_).main_loop(), [this, may_send](auto work) {
            if (stage_.is_over() || !may_send()) return;
            const auto is_done = std::make_shared<bool>(false);
            work([is_done] { *is_done = true; });
            stage_.wait_until("replies", [is_done] { return *is_done; });
          }};
}

deploy::Wire::Replies OperatorClient::call(const std::string& address,
                                           std::vector<client::Words> commands) {
  deploy::Wire wire = make_wire([] { return true; });
  wire.log_in(password_in("shop-internal"), false);
  return wire.call({{address, std::move(commands)}}).front();
}

std::vector<std::string> OperatorClient::servers() {
  std::vector<std::string> names;
  for (const auto& [name, pod] : kubernetes_.all(kubernetes::kPod))
    if (!name.contains("-sentinel-")) names.push_back(name);
  return names;
}

std::string OperatorClient::address_of(const std::string& pod) const {
  return ip_of(*kubernetes_.volume_of(pod)) + ":6379";
}

std::string OperatorClient::password_in(const std::string& secret) {
  const kubernetes::Object* const found = kubernetes_.find(kubernetes::kSecret, secret);
  const std::string lines = found == nullptr ? "" : kubernetes::texts_in(*found)["password"];
  return lines.substr(0, lines.find('\n'));
}

// Tries one server, and follows its redirection. A replica's answer to a read does not count.
std::optional<resp::Value> OperatorClient::ask_primary(const client::Words& words) {
  const std::vector<std::string> names = servers();
  if (names.empty()) return std::nullopt;
  if (target_.empty()) target_ = address_of(names[stage_.world().rng().below(names.size())]);
  for (int tries = 0; tries < 2; ++tries) {
    const auto replies = call(target_, {words, {"ROLE"}});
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

void OperatorClient::write_key() {
  const std::string key = fmt::format("key{}", ++last_key_);
  if (is_writing && ask_primary({"SET", key, "1"})) acknowledged_.push_back(key);
}

void OperatorClient::check_writes(bool may_be_lost) {
  if (may_be_lost) {
    acknowledged_.clear();
    is_writing = true;
    stage_.wait_until("new writes", [this] { return acknowledged_.size() >= 5; });
  }
  is_writing = false;
  stage_.pause(3s);
  if (acknowledged_.size() < 5) stage_.fail("hardly any write was acknowledged");
  for (const std::string& key : acknowledged_) {
    std::optional<resp::Value> reply;
    for (int tries = 0; tries < 100 && !reply; ++tries) reply = ask_primary({"GET", key});
    if (!reply || reply->text != "1") return stage_.fail(key + " is lost");
  }
}

}  // namespace banyan::sim
