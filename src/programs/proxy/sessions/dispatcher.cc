#include "programs/proxy/sessions/dispatcher.h"

#include <fmt/core.h>

#include <utility>

#include "base/check.h"
#include "programs/proxy/commands/acl_commands.h"
#include "programs/proxy/commands/blocking_commands.h"
#include "programs/proxy/commands/call.h"
#include "programs/proxy/commands/own_commands.h"
#include "programs/proxy/commands/search_commands.h"
#include "programs/proxy/commands/transaction_commands.h"
#include "programs/proxy/splitting/split_commands.h"
#include "resp/request_writer.h"

namespace banyan::proxy {
namespace {

void refuse(const Call& call, Bytes error) {
  if (call.client.transaction().is_in_multi()) call.client.transaction().queued().refuse();
  call.reply_error(error);
}

// Checks the user's rights and the limits. Returns false after replying with the refusal.
bool admit(const Call& call) {
  Client& client = call.client;
  Guard* const guard = client.login().guard();
  if (guard == nullptr || !client.login().is_logged_in()) return true;
  const std::string refusal = guard->check(call.words(), call.request.facts,
                                           call.request.raw.size(), client.worker().loop().now());
  if (refusal.empty()) return true;
  refuse(call, refusal);
  return false;
}

// Returns the text of an error if the client's state forbids the command, or an empty text.
std::string find_state_error(const Call& call, const OwnCommand* own) {
  if (!call.client.login().is_logged_in() && (own == nullptr || !own->skips_auth))
    return "NOAUTH Authentication required.";
  if (call.client.is_in_subscriber_mode() && (own == nullptr || !own->is_for_subscribers))
    return fmt::format(
        "ERR Can't execute '{}': only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / QUIT / RESET are "
        "allowed in this context",
        call.request.facts == nullptr ? lower(call.words()[0]) : call.request.facts->name);
  return {};
}

// Returns true if a command of the proxy may be sent to a server as part of a transaction. The
// others would show or end the connections that all clients share, or reach an arbitrary server.
bool means_the_same_at_servers(Bytes name, const WorkerContext& worker) {
  return name.starts_with("eval") || name == "script" || name == "echo" || name == "ping" ||
         name == "info" || (name == "acl" && worker.users() == nullptr);
}

bool changes_access(Words words) {
  return words.size() > 1 && equals_ignoring_case(words[0], "client") &&
         (equals_ignoring_case(words[1], "tracking") ||
          equals_ignoring_case(words[1], "durability"));
}

// Returns false if the request is postponed.
bool dispatch_own(const Call& call, const OwnCommand& own) {
  const Words words = call.words();
  const bool is_alone = own.is_alone ||
                        (call.client.transaction().is_watching() && own.ends_transaction) ||
                        changes_access(words);
  if (is_alone && !call.client.replies().is_empty()) return false;
  if (words.size() < own.least || words.size() > own.most)
    call.reply_arity(words[0]);
  else
    run_if_permitted(own.run, call);
  return true;
}

// Handles any request that the Guard has admitted. Returns false if the request is postponed.
bool dispatch_admitted(const Call& call) {
  Client& client = call.client;
  const Request& request = call.request;
  const OwnCommand* const own = find_own_command(request.words[0]);
  if (const std::string obstacle = find_state_error(call, own); !obstacle.empty()) {
    call.reply_error(obstacle);
    return true;
  }
  const bool is_search = request.facts != nullptr && client::is_search(*request.facts);
  if (client.transaction().is_in_multi() && (own == nullptr || !own->ends_transaction)) {
    queue_command(call, own != nullptr ? means_the_same_at_servers(own->name, client.worker())
                                       : !is_search || !needs_coordinator(client));
    return true;
  }
  const std::size_t bytes = client.transaction().is_in_multi()
                                ? client.transaction().queued().bytes()
                                : request.raw.size();
  if (needs_own_connection(client, bytes) && !client.replies().is_empty()) return false;
  if (own != nullptr) return dispatch_own(call, *own);
  if (request.facts == nullptr ||
      (!is_search && !client::will_block(*request.facts, request.words))) {
    forward(client, request);
    if (client.login().router().deployment().slots != 0 && request.facts != nullptr &&
        client::may_take_two_rounds(*request.facts) && !client.replies().is_empty())
      client.replies().hold_up_later_requests();
    return true;
  }
  if (!client.replies().is_empty()) return false;
  is_search ? run_search_command(call) : forward_blocking(client, request);
  return true;
}

}  // namespace

bool Dispatcher::run_with_checks(Client& client, const Request& request) {
  const Call call{client, request};
  if (!std::exchange(is_postponed_, false) && !admit(call)) return true;
  KeyPrefix* const prefix = client.login().backend().prefix.get();
  if (prefix == nullptr || !client.login().is_logged_in()) return run_admitted(client, request);
  const Result<client::Words> renamed =
      prefix->add_to(request.words, request.facts, client.worker());
  if (!renamed) {
    refuse(call, renamed.error().reply_line());
    return true;
  }
  const std::vector<Bytes> words(renamed->begin(), renamed->end());
  std::string raw;
  resp::append_command(raw, words);
  return run_admitted(
      client, {.words = words, .raw = raw, .facts = request.facts, .is_last = request.is_last});
}

// Returns false if the request is postponed.
bool Dispatcher::start(Client& client, const Request& request) {
  const Splitting splitting =
      may_split(client, request) ? try_to_split(client, request) : Splitting::declined;
  if (splitting == Splitting::started || splitting == Splitting::postponed)
    return splitting == Splitting::started;
  if (splitting == Splitting::needless && request.raw.size() < kLargeRequest &&
      !client::will_block(*request.facts, request.words))
    forward_to_one_place(client, request);
  else if (may_forward(client, request))
    forward(client, request);
  else
    return dispatch_admitted({client, request});
  return true;
}

bool Dispatcher::run_admitted(Client& client, const Request& request) {
  if (client.login().is_logged_in() && touches_control_key(client, request)) {
    refuse({client, request}, client::kControlKeyRefusal);
  } else if (!start(client, request)) {
    DCHECK(!client.replies().is_empty());  // Only a reply wakes the input again.
    is_postponed_ = true;
    return false;
  }
  // CLIENT CACHING applies to one command or one transaction.
  if (client.tracking().caching() != client::Caching::as_usual &&
      !client.transaction().is_in_multi() && !equals_ignoring_case(request.words[0], "client"))
    client.tracking().set_caching(client::Caching::as_usual);
  return true;
}

}  // namespace banyan::proxy
