#include "operations/caller.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "operations/answers.h"
#include "resp/request_writer.h"

namespace banyan::dashboard {

using resp::Value;

class Caller::Line final : private client::Link::Owner, private client::RawRequest {
 public:
  Line(Caller& caller, std::string to, const Address& at, const client::Login& login,
       std::uint64_t of_session = 0)
      : address(std::move(to)),
        database(login.database),
        session(of_session),
        caller_(caller),
        link_(caller.loop_, at, login, static_cast<client::Link::Owner&>(*this)) {
    limit(kIdleTime);
  }
  ~Line() { caller_.loop_.cancel(timer_); }
  Line(const Line&) = delete;
  Line& operator=(const Line&) = delete;

  bool is_idle() const { return on_replies_ == nullptr; }
  void ask(const std::vector<client::Words>& commands, OnReplies on_replies) {
    DCHECK(is_idle() && unsent_.empty());
    on_replies_ = std::move(on_replies);
    count_ = commands.size();
    for (const client::Words& words : commands)
      resp::append_command(unsent_, std::vector<Bytes>(words.begin(), words.end()));
    if (link_.is_open()) send();
    limit(kReplyTimeout);
  }

  const std::string address;
  const std::int64_t database;
  const std::uint64_t session;

 private:
  void send() {
    link_.send_raw(std::exchange(unsent_, {}), count_, *this);
    link_.flush();
  }
  void limit(Duration time) {
    caller_.loop_.cancel(timer_);
    timer_ = caller_.loop_.call_after(
        time, [this] { end(Error(Errc::timed_out, address + " did not reply in time")); });
  }

  void on_open(client::Link&) override {
    if (!is_idle()) send();
  }
  void on_ended(client::Link&, const Error& cause) override { end(Error(cause).in(address)); }
  void on_replies(Bytes bytes) override {
    std::vector<Value> replies;
    if (!resp::ReplyParser().feed(bytes, replies) || replies.size() != count_)
      return end(Error(Errc::corrupt, address + ": cannot parse the reply"));
    limit(kIdleTime);
    std::exchange(on_replies_, nullptr)(std::move(replies));
  }
  void end(const Error& cause) {
    OnReplies on_replies = std::exchange(on_replies_, nullptr);
    std::erase_if(caller_.lines_, [this](const auto& each) { return each.get() == this; });
    if (on_replies) on_replies(std::unexpected(cause));
  }

  Caller& caller_;
  client::Link link_;
  OnReplies on_replies_;
  std::string unsent_;
  std::size_t count_ = 0;
  TimerId timer_ = TimerId::none;
};

Caller::Caller(Loop& loop, const client::Deployment& deployment, IsSentinel is_sentinel,
               std::size_t reply_bytes_max)
    : loop_(loop),
      login_(deployment.login),
      sentinel_login_(deployment.sentinel_login),
      is_sentinel_(std::move(is_sentinel)) {
  for (client::Login* login : {&login_, &sentinel_login_})
    login->reply_bound = {.bytes = reply_bytes_max,
                          .error = "-ERR the reply is too long to be shown\r\n"};
  login_.protocol = 2;  // RESP3 nests some replies differently
  if (login_.client_name.empty()) login_.client_name = "banyan-dashboard";
}

Caller::~Caller() = default;

void Caller::call(const std::string& address, const std::vector<client::Words>& commands,
                  OnReplies on_replies) {
  if (commands[0][0] == "MAP" && map_answerer) {
    loop_.call_after(
        0us, [this, address, words = commands[0], on_replies = std::move(on_replies)]() mutable {
          on_replies(std::vector{map_answerer(address, words)});
        });
    return;
  }
  const client::Login& login = is_sentinel_(address) ? sentinel_login_ : login_;
  call_at({.address = address, .database = login.database}, commands, std::move(on_replies));
}

void Caller::call_at(const Destination& to, const std::vector<client::Words>& commands,
                     OnReplies on_replies) {
  const auto idle = std::ranges::find_if(lines_, [&](const auto& each) {
    return each->is_idle() && each->address == to.address && each->database == to.database &&
           each->session == to.session;
  });
  if (idle != lines_.end()) return (*idle)->ask(commands, std::move(on_replies));
  if (to.session != 0)
    return fail_soon("the connection to " + to.address + " is closed", std::move(on_replies));
  client::Login login = is_sentinel_(to.address) ? sentinel_login_ : login_;
  login.database = to.database;
  open(to.address, login, commands, std::move(on_replies));
}

Destination Caller::open_session(Destination to, std::size_t reply_bytes_max) {
  to.session = ++last_session_;
  client::Login login = login_;
  login.database = to.database;
  login.reply_bound.bytes = reply_bytes_max;
  if (const std::optional<Address> at = parse_address(to.address))
    lines_.push_back(std::make_unique<Line>(*this, to.address, *at, login, to.session));
  return to;
}

void Caller::fail_soon(std::string why, OnReplies on_replies) {
  loop_.call_after(0us, [why = std::move(why), on_replies = std::move(on_replies)]() mutable {
    on_replies(fail(why));
  });
}

void Caller::call_sentinel(const std::string& address, const std::vector<client::Words>& commands,
                           OnReplies on_replies) {
  open(address, sentinel_login_, commands, std::move(on_replies));
}

void Caller::open(const std::string& address, const client::Login& login,
                  const std::vector<client::Words>& commands, OnReplies on_replies) {
  const std::optional<Address> to = parse_address(address);
  if (!to) return fail_soon(address + " is not a valid address", std::move(on_replies));
  lines_.push_back(std::make_unique<Line>(*this, address, *to, login));
  lines_.back()->ask(commands, std::move(on_replies));
}

void Caller::call_each(std::vector<Order> orders, bool stops_at_error,
                       std::move_only_function<void(std::vector<Value>)> on_replies) {
  struct Walk {
    Caller& caller;
    std::vector<Order> orders;
    bool stops_at_error;
    std::move_only_function<void(std::vector<Value>)> on_replies;
    std::vector<Value> replies;

    static void go_on(std::unique_ptr<Walk> walk) {
      const std::size_t at = walk->replies.size();
      const bool has_failed = at > 0 && walk->stops_at_error && walk->replies.back().is_error();
      if (at == walk->orders.size() || has_failed)
        return walk->on_replies(std::move(walk->replies));
      const Order& next = walk->orders[at];
      Caller& caller = walk->caller;
      caller.call(next.address, {next.words},
                  [walk = std::move(walk)](Result<std::vector<Value>> got) mutable {
                    walk->replies.push_back(
                        got ? std::move((*got)[0])
                            : Value::of_text(Value::Kind::error, got.error().describe()));
                    go_on(std::move(walk));
                  });
    }
  };
  Walk::go_on(std::make_unique<Walk>(*this, std::move(orders), stops_at_error,
                                     std::move(on_replies), std::vector<Value>()));
}

}  // namespace banyan::dashboard
