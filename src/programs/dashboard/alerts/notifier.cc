#include "programs/dashboard/alerts/notifier.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/crc.h"
#include "json/reader.h"

namespace banyan::dashboard::alerts {
namespace {

// Returns an empty text if the receiver has accepted the message. The body of a refusal is not
// shown, because servers repeat the secret path in it.
std::string error_of(const Result<HttpResponse>& response) {
  if (!response) return HttpClient::cause_of(response.error()).describe();
  if (response->status / 100 == 2) return "";
  return fmt::format("the receiver returned HTTP status {}", response->status);
}

}  // namespace

Notifier::Notifier(const Settings& settings, Store& store, HttpClient& http, OnTrouble on_trouble)
    : deployment_(settings.deployment),
      store_(store),
      http_(http),
      on_trouble_(std::move(on_trouble)) {
  for (const Receiver& receiver : settings.receivers)
    channels_.push_back(
        {.receiver = receiver,
         .record_name = fmt::format("alerts/{:08x}", crc64(0, receiver.url) >> 32U)});
}

void Notifier::look(const Survey& survey, const Verdict& verdict, Instant now, UnixMs time) {
  if (channels_.empty()) return;
  const bool lacks_leader =
      !store_.leads() && (store_.leader().empty() || !store_.trouble().empty());
  leaderless_ = lacks_leader ? std::optional(leaderless_.value_or(now)) : std::nullopt;
  const bool may_send = store_.leads() || (leaderless_ && now >= *leaderless_ + kLeaderlessDelay);
  for (Channel& channel : channels_) follow_record(channel);
  if (verdict.is_searching) return;
  for (const Channel& channel : channels_) tracker_.remember(channel.announced.lost_primaries);
  const Condition present = tracker_.look(survey, verdict);
  for (Channel& channel : channels_) {
    record(channel);
    const std::optional<Duration> delay = delay_of_news(channel.announced, present);
    channel.differs = delay ? std::optional(channel.differs.value_or(now)) : std::nullopt;
    const bool has_news = delay && channel.differs && now >= *channel.differs + *delay;
    const bool was_fine = channel.announced.severity == Severity::none;
    const bool must_repeat = channel.receiver.kind == Receiver::Kind::alertmanager && !was_fine &&
                             now >= channel.sent + kRepeatInterval;
    if (!may_send || channel.is_sending || now < channel.next_try || !(has_news || must_repeat))
      continue;
    Message message = {.deployment = deployment_,
                       .condition = has_news ? present : channel.announced,
                       .previous = channel.announced.severity,
                       .incidents = verdict.incidents,
                       .began = was_fine ? time : channel.began,
                       .time = time};
    for (const Finding& finding : verdict.findings)
      if (finding.level != Level::fine) message.problems.push_back(finding.sentences());
    send(channel, std::move(message), now);
  }
}

void Notifier::send(Channel& channel, Message message, Instant now) {
  channel.is_sending = true;
  HttpRequest request = make_request(channel.receiver, message);
  http_.send(std::move(request), [this, &channel, message = std::move(message),
                                  now](const Result<HttpResponse>& response) {
    channel.is_sending = false;
    note(channel, error_of(response));
    if (!channel.error.empty()) {
      channel.next_try =
          now + std::min<Duration>(1s * (1 << std::min(channel.failures++, 5U)), kPauseMax);
      return;
    }
    channel.failures = 0;
    channel.sent = now;
    if (channel.announced == message.condition) return;
    channel.announced = message.condition;
    channel.began = message.began;
    channel.number = std::max(channel.number + 1, message.time);
    channel.differs.reset();
    channel.is_unrecorded = true;
    record(channel);
  });
}

void Notifier::note(Channel& channel, const std::string& error) {
  if (std::exchange(channel.error, error) != error) on_trouble_(channel.receiver, error);
}

void Notifier::record(Channel& channel) {
  if (!channel.is_unrecorded || !store_.leads()) return;
  channel.is_unrecorded = false;
  const Condition& announced = channel.announced;
  const std::vector<std::string> lost(announced.lost_primaries.begin(),
                                      announced.lost_primaries.end());
  std::string text = json::write_object({{"severity", name_of(announced.severity)},
                                         {"headline", announced.headline},
                                         {"lost_primaries", lost},
                                         {"began", channel.began},
                                         {"number", channel.number}});
  store_.write({Store::Change{channel.record_name, std::move(text)}},
               [&channel](const Result<>& done) { channel.is_unrecorded |= !done; });
}

// The record is adopted unless this dashboard has itself delivered a later message.
void Notifier::follow_record(Channel& channel) {
  const auto found = store_.records().find(channel.record_name);
  if (found == store_.records().end()) return;
  const Result<resp::Value> record = json::read(found->second);
  if (!record || json::member(*record, "number").integer <= channel.number) return;
  Condition announced = {.headline = json::member(*record, "headline").text};
  for (const Severity severity : {Severity::warning, Severity::critical})
    if (json::member(*record, "severity").text == name_of(severity)) announced.severity = severity;
  for (const resp::Value& address : json::member(*record, "lost_primaries").items)
    announced.lost_primaries.insert(address.text);
  channel.announced = std::move(announced);
  channel.began = json::member(*record, "began").integer;
  channel.number = json::member(*record, "number").integer;
  channel.differs.reset();
  channel.is_unrecorded = false;
}

// Alertmanager ends the test by itself, because it is not repeated.
void Notifier::send_test(UnixMs time,
                         std::function<void(const std::vector<std::string>& errors)> on_done) {
  struct Test {
    std::size_t missing;
    std::function<void(const std::vector<std::string>&)> on_done;
    std::vector<std::string> errors = {};
  };
  if (channels_.empty()) return on_done({"no --alert-webhook or --alertmanager is set"});
  const auto test = std::make_shared<Test>(channels_.size(), std::move(on_done));
  const Message message = {
      .deployment = deployment_ + " (test)",
      .condition = {.severity = Severity::warning, .headline = "This is a test of the alerts."},
      .began = time,
      .time = time};
  for (Channel& channel : channels_)
    http_.send(make_request(channel.receiver, message),
               [this, &channel, test](const Result<HttpResponse>& response) {
                 note(channel, error_of(response));
                 if (!channel.error.empty())
                   test->errors.push_back(channel.receiver.name + ": " + channel.error);
                 if (--test->missing == 0) test->on_done(test->errors);
               });
}

void Notifier::write_receivers(json::Writer& out) const {
  out.value(json::list(channels_, [](json::Writer& to, const Channel& channel) {
    to.object({{"receiver", channel.receiver.name}, {"error", channel.error}});
  }));
}

}  // namespace banyan::dashboard::alerts
