// Message: an alert in the forms that Slack and Alertmanager accept.
//
// Invariants   The URL of a receiver is a secret, so only its host is ever shown.
// Threads      None; these are pure functions.
// Failure      parse_receiver() says what is wrong with a URL, without repeating it.
#pragma once

#include <string>
#include <vector>

#include "base/http_client.h"
#include "programs/dashboard/alerts/condition.h"

namespace banyan::dashboard::alerts {

struct Receiver {
  enum class Kind : std::uint8_t { webhook, alertmanager };

  Kind kind = Kind::webhook;
  std::string url = {};            // without a user and a password
  std::string authorization = {};  // the header that is made from them
  std::string name = {};           // as in "webhook hooks.example"
};
Result<Receiver> parse_receiver(Receiver::Kind kind, Bytes url);

struct Message {
  std::string deployment;
  Condition condition;
  Severity previous = Severity::none;  // the severity of the last message to this receiver
  std::vector<std::string> problems = {};
  std::vector<Incident> incidents = {};
  UnixMs began = 0;  // when the incident began
  UnixMs time = 0;
};

// Alertmanager ends an alert that is not repeated, so it gets each one again after this time.
inline constexpr Duration kRepeatInterval = 60s;

HttpRequest make_request(const Receiver& receiver, const Message& message);

}  // namespace banyan::dashboard::alerts
