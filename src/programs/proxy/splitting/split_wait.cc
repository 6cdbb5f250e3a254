#include "programs/proxy/splitting/split_wait.h"

#include <fmt/core.h>

#include <algorithm>
#include <utility>

#include "base/number.h"
#include "programs/proxy/core/reply_text.h"
#include "programs/proxy/splitting/split_call.h"

namespace banyan::proxy {
namespace {

// No server sees the client's timeout, so the proxy returns the errors that a server would.
Bytes find_timeout_error(const Request& request) {
  constexpr double kMillisecondsMax = 9.2e18;
  const Bytes text = request.words[find_timeout(*request.facts, request.words)];
  const bool is_in_ms = !request.facts->keyword.empty();
  if (is_in_ms && !parse_int(text)) return "ERR timeout is not an integer or out of range";
  const std::optional<double> length = parse_double(text);
  if (!length) return "ERR timeout is not a float or out of range";
  if (*length < 0) return "ERR timeout is negative";
  return *length * (is_in_ms ? 1 : 1000) > kMillisecondsMax ? "ERR timeout is out of range" : "";
}

}  // namespace

bool SplitWait::admit(Client& client, const Request& request, std::size_t key_count) {
  CHECK(client.replies().is_empty() && client.wait == nullptr);
  if (const Bytes error = find_timeout_error(request); !error.empty())
    client.replies().add(encode_error(error));
  else if (key_count > kKeysMax)
    client.replies().add(refuse_to_split(fmt::format("it waits for more than {} keys", kKeysMax)));
  else if (client.input().has_ended())
    client.connection().end_later();
  else
    return true;
  return false;
}

void SplitWait::begin(std::unique_ptr<SplitWait> wait, const Request& request) {
  SplitWait& started = *wait;
  started.held_bytes = 2 * request.raw.size() + request.words.size() * sizeof(std::string);
  started.client_.wait = std::move(wait);
  started.look(std::nullopt);
  CHECK(started.client_.replies().is_blocked());
}

SplitWait::SplitWait(Client& client, const Request& request)
    : client_(client),
      pending_(client.replies().begin()),
      loop_(client.worker().loop()),
      request_(request, loop_.now()),
      caching_(client.tracking().caching()) {
  follow_write(client, pending_, request.facts);
  client.replies().hold_up_later_requests();
}

client::Command SplitWait::make(Words words, Duration timeout) const {
  return make_command(router(), words,
                      {.timeout = timeout, .caching = caching_, .sender = client_.id()});
}

// The ticket stays with the reply after its command has ended, when cancelling it has no effect.
void SplitWait::note_sent(client::Router::Ticket ticket) {
  client_.replies().mark_as_blocked(pending_, ticket);
}

void SplitWait::recall() {
  is_recalled_ = true;
  if (is_taking()) return;
  router().cancel(pending_.ticket);
  put_back();
}

void SplitWait::wait(const std::vector<KeyWaits::Condition>& conditions, bool is_brief) {
  CHECK(entries_.empty() && timer_ == TimerId::none);
  const Instant now = loop_.now(), deadline = request_.deadline();
  if (now >= deadline) return reply(null_array(client_.login().protocol()));
  for (std::size_t i = 0; i < conditions.size(); ++i)
    entries_.push_back(waits().add(conditions[i], *this, i));
  const Instant end = is_brief ? std::min(deadline, now + kShortestSearch) : deadline;
  if (end == Instant::max()) return;
  timer_ = loop_.call_at(end, [this, is_over = end == deadline] {
    timer_ = TimerId::none;
    stop_waiting();
    is_over ? reply(null_array(client_.login().protocol())) : look(std::nullopt);
  });
}

void SplitWait::on_ready(std::size_t number) {
  stop_waiting();
  look(number);
}

void SplitWait::stop_waiting() {
  for (const KeyWaits::Entry& entry : std::exchange(entries_, {})) KeyWaits::remove(entry);
  loop_.cancel(std::exchange(timer_, TimerId::none));
}

void SplitWait::reply(Bytes encoded) {
  const auto self = std::move(client_.wait);
  pending_.on_reply(encoded);
}

void SplitWait::report(const Outcome& bad) {
  const auto self = std::move(client_.wait);
  bad.report_to(pending_);
}

void SplitWait::put_back() {
  const auto self = std::move(client_.wait);
  request_.put_back(client_, pending_);
}

}  // namespace banyan::proxy
