#include "programs/proxy/core/blocked_request.h"

#include <fmt/core.h>

#include <algorithm>

#include "base/number.h"
#include "programs/proxy/core/forwarding.h"
#include "programs/proxy/core/reply_text.h"
#include "resp/request_writer.h"

namespace banyan::proxy {

BlockedRequest::BlockedRequest(const Request& request, Instant now)
    : facts_(*request.facts),
      words_(request.words.begin(), request.words.end()),
      timeout_at_(find_timeout(facts_, request.words)) {
  const double length = parse_double(words_[timeout_at_]).value_or(0);
  const double us = length * (reads_streams() ? 1e3 : 1e6);
  if (us > 0 && us < static_cast<double>(kForever.count()))
    deadline_ = now + Duration(static_cast<std::int64_t>(us));
}

void BlockedRequest::set_time_left(Instant now) {
  // A server may round a shorter timeout down to 0, which means no timeout.
  constexpr Duration kShortestWait = 10ms;
  if (deadline_ == Instant::max()) return;
  const std::int64_t ms = std::max(deadline_ - now, kShortestWait) / 1ms + 1;
  words_[timeout_at_] =
      reads_streams() ? std::to_string(ms) : fmt::format("{}.{:03}", ms / 1000, ms % 1000);
}

void BlockedRequest::put_back(Client& client, PendingReply& pending) {
  set_time_left(client.worker().loop().now());
  std::vector<Bytes> said = words();
  if (const KeyPrefix* const prefix = client.login().backend().prefix.get()) {
    std::vector<std::size_t> keys;
    find_keys(facts_, said, keys);
    for (const std::size_t key : keys) said[key].remove_prefix(prefix->text().size());
  }
  std::string request;
  resp::append_command(request, said);
  client.input().put_back(request);
  if (pending.is_silent && client.replies().mode() == ReplyMode::on)
    client.replies().set_mode(ReplyMode::skip);
  pending.is_silent = true;
  pending.on_reply(kOkReply);
}

}  // namespace banyan::proxy
