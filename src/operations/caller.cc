#include "operations/caller.h"

#include <algorithm>
#include <utility>

#include "operations/answers.h"

namespace banyan::operations {

using resp::Value;

struct Caller::Line {
  Line(Loop& on, Destination destination, client::Login login)
      : loop(on), to(std::move(destination)), server(on, std::move(login)) {}
  ~Line() { loop.cancel(idle_timer); }

  Loop& loop;
  const Destination to;
  client::ServerLine server;
  bool was_used = false;
  TimerId idle_timer = TimerId::none;
};

Caller::Caller(Loop& loop, const client::Deployment& deployment, IsSentinel is_sentinel,
               const CallerOptions& options)
    : loop_(loop),
      options_(options),
      login_(deployment.login),
      sentinel_login_(deployment.sentinel_login),
      is_sentinel_(std::move(is_sentinel)) {
  for (client::Login* login : {&login_, &sentinel_login_})
    login->reply_bound = {.bytes = options.reply_bytes_max,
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
    return each->to == to && !each->server.is_busy() &&
           (each->server.has_connection() || !each->was_used);
  });
  if (idle != lines_.end()) return ask(**idle, commands, std::move(on_replies));
  if (to.session != 0)
    return fail_soon("the connection to " + to.address + " is closed", std::move(on_replies));
  ask(add_line(to, is_sentinel_(to.address) ? sentinel_login_ : login_), commands,
      std::move(on_replies));
}

void Caller::call_sentinel(const std::string& address, const std::vector<client::Words>& commands,
                           OnReplies on_replies) {
  ask(add_line({.address = address}, sentinel_login_), commands, std::move(on_replies));
}

Destination Caller::open_session(Destination to, std::size_t reply_bytes_max) {
  to.session = ++last_session_;
  client::Login login = login_;
  login.reply_bound.bytes = reply_bytes_max;
  add_line(to, std::move(login));
  return to;
}

Caller::Line& Caller::add_line(const Destination& to, client::Login login) {
  login.database = to.database;
  Line& line = *lines_.emplace_back(std::make_unique<Line>(loop_, to, std::move(login)));
  close_when_idle(line);
  return line;
}

void Caller::close_when_idle(Line& line) {
  line.idle_timer = loop_.call_after(options_.idle_time, [this, &line] { close(line); });
}

void Caller::close_idle() {
  std::erase_if(lines_,
                [](const auto& each) { return !each->server.is_busy() && each->to.session == 0; });
}

void Caller::close(const Line& line) {
  std::erase_if(lines_, [&](const auto& each) { return each.get() == &line; });
}

void Caller::ask(Line& line, const std::vector<client::Words>& commands, OnReplies on_replies) {
  const std::optional<Address> address = parse_address(line.to.address);
  if (!address)
    return fail_soon(line.to.address + " is not a valid address", std::move(on_replies));
  client::Questions questions;
  for (const client::Words& words : commands) questions.add(words);
  line.was_used = true;
  loop_.cancel(line.idle_timer);
  line.server.ask_within(
      options_.reply_timeout, *address, std::move(questions),
      [this, &line, on_replies = std::move(on_replies)](Result<client::Replies> replies) mutable {
        replies ? close_when_idle(line) : close(line);
        on_replies(std::move(replies));
      });
}

void Caller::fail_soon(std::string why, OnReplies on_replies) {
  loop_.call_after(0us, [why = std::move(why), on_replies = std::move(on_replies)]() mutable {
    on_replies(fail(why));
  });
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

}  // namespace banyan::operations
