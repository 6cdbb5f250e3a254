#include "changes/sources/sentinel_check.h"

#include <fmt/core.h>

#include <optional>
#include <utility>

#include "resp/reply_parser.h"
#include "resp/request_writer.h"

namespace banyan::changes {

// The check of one Sentinel, and of the primary that it names.
class SentinelCheck::Probe final : private client::Link::Owner, private client::RawRequest {
 public:
  Probe(SentinelCheck& check, const client::Deployment& servers, Address sentinel,
        std::string group, std::string option)
      : check_(check),
        sentinel_(std::move(sentinel)),
        sentinel_login_(servers.sentinel_login),
        primary_login_(servers.login),
        group_(std::move(group)),
        option_(std::move(option)) {
    begin();
  }
  ~Probe() { check_.loop_.cancel(timer_); }

 private:
  static constexpr Duration kPause = 5s;

  void begin() {
    timer_ = TimerId::none;
    primary_.reset();
    connect(sentinel_, sentinel_login_, {"SENTINEL", "MASTER", group_});
  }

  // The link opens only if the server replies to the login and to `question` without an error.
  void connect(const Address& to, const client::Login& login, client::Words question) {
    link_ = std::make_unique<client::Link>(check_.loop_, to, login,
                                           static_cast<client::Link::Owner&>(*this),
                                           std::vector<client::Words>{std::move(question)});
  }

  void on_open(client::Link& link) override {
    if (!primary_) {
      link.send_raw(resp::encode_command({"SENTINEL", "GET-MASTER-ADDR-BY-NAME", group_}), 1,
                    *this);
      link.flush();
    } else if (!std::exchange(last_failure_, {}).empty()) {
      check_.log_(fmt::format("the Sentinel {} and the primary {} can be reached now",
                              sentinel_.to_string(), primary_->to_string()));
    }
  }

  void on_replies(Bytes reply) override {
    std::vector<resp::Value> values;
    // The connection has already validated the reply.
    (void)resp::ReplyParser().feed(reply, values);
    if (!values.empty() && values[0].items.size() == 2)
      primary_ = client::parse_endpoint(values[0].items[0].text + ":" + values[0].items[1].text,
                                        sentinel_);
    if (primary_) return connect(*primary_, primary_login_, {"PING"});
    report(values.empty() || !values[0].is_error() ? "the reply contains no address of a primary"
                                                   : values[0].text);
    begin_later();
  }

  void on_ended(client::Link& link, const Error& cause) override {
    if (!link.was_open()) report(cause.describe());
    begin_later();
  }

  void begin_later() {
    link_.reset();
    timer_ = check_.loop_.call_after(kPause, [this] { begin(); });
  }

  void report(const std::string& reason) {
    const std::string line = describe_step(reason) + ": " + reason;
    if (std::exchange(last_failure_, line) != line) check_.log_(line);
  }

  std::string describe_step(const std::string& reason) const {
    const std::string sentinel = sentinel_.to_string();
    if (primary_)
      return fmt::format("cannot connect to the primary {} that the Sentinel {} names",
                         primary_->to_string(), sentinel);
    if (reason.starts_with("AUTH") || reason.contains("NOAUTH"))
      return fmt::format("cannot log in to the Sentinel {} (see {})", sentinel, option_);
    return fmt::format("cannot ask the Sentinel {} for the primary of {}", sentinel, group_);
  }

  SentinelCheck& check_;
  const Address sentinel_;
  const client::Login sentinel_login_, primary_login_;
  const std::string group_, option_;
  std::optional<Address> primary_;  // set while link_ leads to the primary
  std::unique_ptr<client::Link> link_;
  TimerId timer_ = TimerId::none;
  std::string last_failure_;  // the log line of the last attempt, if it failed
};

SentinelCheck::SentinelCheck(Loop& loop, Log log) : loop_(loop), log_(std::move(log)) {}

SentinelCheck::~SentinelCheck() = default;

void SentinelCheck::watch(const client::Deployment& servers, const std::string& option) {
  for (const client::Origin& origin : servers.origins) {
    if (origin.sentinel_group.empty()) continue;
    for (const Address& address : origin.servers)
      probes_.push_back(
          std::make_unique<Probe>(*this, servers, address, origin.sentinel_group, option));
  }
}

}  // namespace banyan::changes
