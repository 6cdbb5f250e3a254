// The part of RequestDispatcher that decides what becomes of a request after an error reply or a
// lost connection.
#include <fmt/core.h>

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "client/refusal.h"
#include "client/request_dispatcher.h"

namespace banyan::client {
namespace {

constexpr Duration kLongestPause = 200ms;
// A new primary answers CLUSTERDOWN until the others have heard of it, and then serves at once.
constexpr Duration kLongestClusterPause = 40ms;
constexpr unsigned kRedirectionsAtOnce = 5, kLossesMax = 4;
constexpr Duration kUnrelatedLoss = 2s;  // losses further apart than this are unrelated

bool may_run_twice(const Command& command, const Deployment& deployment) {
  return command.is_readonly || command.is_resumable || deployment.repeats_writes;
}

}  // namespace

// Returns false if the error is the request's reply. Otherwise the request has been sent again,
// parked or failed.
bool RequestDispatcher::on_error(Request& request, Server& from, Bytes reply) {
  if (request.only != nullptr) return false;
  const Bytes error =
      request.command.is_transaction ? reason_in(reply) : reply.substr(1, reply.size() - 3);
  if (retry(request, from, error)) return true;
  if (!std::as_const(request).delay().may_have_run || holds_for_all_attempts(error)) return false;
  const std::string text =
      fmt::format("{}: {}; an earlier attempt may have run", name_of(from), error);
  end(request, {Error(Errc::closed, text), true});
  return true;
}

// Returns true if the request has been sent again or parked.
bool RequestDispatcher::retry(Request& request, Server& from, Bytes error) {
  const Bytes code = error.substr(0, error.find(' '));
  // A script may have written other keys before it was refused.
  const bool has_other_home = discovery_.homes() != nullptr && error.starts_with("HOMESITE ") &&
                              discovery_.homes()->on_refused(request.command.bytes, error) &&
                              (!request.command.runs_script || deployment_.repeats_writes);
  // The event that has left an attempt in doubt often leaves the primary without its replicas too.
  const bool is_in_doubt =
      is_unconfirmed(error) ? may_run_twice(request.command, deployment_)
                            : code == "NOREPLICAS" && std::as_const(request).delay().may_have_run;
  const bool may_use_primary =
      request.command.from == ReadFrom::replica || request.command.from == ReadFrom::nearest;
  const bool is_replica = from.group != nullptr && from.group->primary != &from;
  const bool lacks_index = may_use_primary && is_replica && !request.command.runs_script &&
                           error.starts_with("TRYAGAIN The index is still being built");
  if (!has_other_home && !is_in_doubt && !lacks_index &&
      !is_refusal(error, deployment_.has_slots(), request.command.runs_script))
    return false;
  if (ClusterFollower* const cluster = discovery_.cluster();
      cluster != nullptr && (code == "CLUSTERDOWN" || code == "LOADING"))
    cluster->on_out_of_service(from);
  const bool lacks_data = code == "MASTERDOWN" || code == "LOADING" || lacks_index;
  if (lacks_data) from.failed_at = loop_.now();
  if (is_replica && (code == "LOADING" || lacks_index)) from.is_unproven = true;
  const bool is_from_replica = code == "READONLY" || code == "BEHIND";
  if (is_from_replica && from.group != nullptr && request.command.from == ReadFrom::primary)
    discovery_.on_not_primary(*from.group);
  if (request.command.session != SessionId::none) {  // a session must be restarted
    if (code == "MOVED") (void)redirect(request, from, error);
    return false;
  }
  if (code == "MOVED" || code == "ASK") {
    if (!redirect(request, from, error)) return false;
    if (++request.delay().redirections <= kRedirectionsAtOnce) {
      dispatch(request);
      servers_.flush();
      return true;
    }
  } else if (may_use_primary && (code == "BEHIND" || lacks_data)) {
    request.command.from = ReadFrom::primary;
    dispatch(request);
    servers_.flush();
    return true;
  } else if (is_from_replica) {
    if (from.group == nullptr || !from.group->has_alternatives) return false;
  }
  Request::Delay& delay = request.delay();
  delay.last_error = name_of(from) + ": " + std::string(error);
  delay.may_have_run |= is_unconfirmed(error) && !request.command.is_readonly;
  delay.pause = std::min(std::max(kFirstPause, delay.pause * 2),
                         code == "CLUSTERDOWN" ? kLongestClusterPause : kLongestPause);
  parked_.park(request, delay.pause / 2 + Duration(rng_.between(0, delay.pause.count() / 2)));
  return true;
}

// Returns false unless the error is a valid redirection of a cluster.
bool RequestDispatcher::redirect(Request& request, const Server& from, Bytes error) {
  ClusterFollower* const cluster = discovery_.cluster();
  return cluster != nullptr && cluster->redirect(request, from, error);
}

void RequestDispatcher::settle(Link::Lost lost, const Error& cause) {
  Request& request = *lost.request;
  DCHECK(request.number != 0 && request.link == nullptr && !request.is_parked);
  end_lease(request);
  if (request.answer == nullptr) return release(request);
  request.target = nullptr;
  request.delay().last_error = name_of(*request.server) + ": " + cause.describe();
  const bool is_bound = request.only != nullptr || request.command.session != SessionId::none;
  const bool may_repeat = !lost.was_sent || may_run_twice(request.command, deployment_);
  const Errc code = cause.code() == Errc::err ? Errc::closed : cause.code();  // see Failure
  if (code == Errc::custom || is_bound || !may_repeat)
    return end(request, {Error(code, request.delay().last_error), lost.was_sent});
  Request::Delay& delay = request.delay();
  if (!lost.was_sent || delay.lost_at + kUnrelatedLoss < loop_.now()) delay.losses = 0;
  delay.lost_at = loop_.now();
  delay.may_have_run |= lost.was_sent && !request.command.is_readonly;
  if (lost.was_sent && ++delay.losses == kLossesMax) {
    const std::string text = fmt::format(
        "{}, each of the {} times that the command was sent; the command or its reply may exceed a "
        "limit of the server",
        delay.last_error, kLossesMax);
    return end(request, {Error(code, text), true});
  }
  parked_.park(request, delay.losses > 1 ? delay.losses * kFirstPause : 0us);
}

}  // namespace banyan::client
