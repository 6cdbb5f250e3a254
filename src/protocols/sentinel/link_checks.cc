#include "protocols/sentinel/link_checks.h"

#include <fmt/format.h>

#include <algorithm>

namespace banyan::sentinel {
namespace {

constexpr const char* kNonsense = "CHECK-PERMISSION";

void note_silence(const Group& group, Peer& peer, const Step& step) {
  const CommandLink& link = peer.commands;
  const Duration patience = std::min<Duration>(group.settings.down_after, Link::kConnectMax);
  if (link.silence(step.now) <= patience) return;
  if (link.is_down()) {
    if (step.self.names.place_of(peer.address.host, 0).empty())
      peer.health.on_silence("the host name cannot be resolved");
  } else if (step.now - std::max(link.since(), link.answered_at()) > patience) {
    if (!link.is_up()) peer.health.on_silence(kConnectTimedOut);
    if (link.pending() > 0) peer.health.on_silence(kReplyTimedOut);
  } else if (peer.health.cause().empty()) {  // attempts are being replaced before they time out
    peer.health.on_silence(kReplyTimedOut);
  }
}

}  // namespace

void probe_rights_if_due(const Group& group, Peer& peer, bool has_user, Step& step) {
  LinkHealth& health = peer.health;
  const bool is_repeated = health.probed_at.has_value();
  if (is_repeated ? !health.has_refusals() || step.now - *health.probed_at < step.self.periods.info
                  : !has_user && !health.has_refusals())
    return;
  health.probed_at = step.now;
  const auto send = [&](std::vector<std::string> words) {
    words.front() = command_name(group, peer, words.front());
    peer.commands.send(CommandLink::Request::other, std::move(words), step.out);
  };
  if (is_repeated) send({"CLIENT", "SETNAME", step.self.client_name(LinkKind::commands)});
  if (!peer.is_data()) {
    if (is_repeated) send({"SENTINEL", "MYID"});
    return send({"SENTINEL", "is-master-down-by-addr", "0.0.0.0", "0", "0", "*"});
  }
  const auto is_refused = [&](const char* name) {
    return health.is_refused(command_name(group, peer, name));
  };
  if (is_refused("LEASE")) send({"LEASE", "PEER"});  // a former primary gets no other
  if (is_refused("FAILOVER") && peer.missing_rights.empty()) send({"FAILOVER", kNonsense});
  // A server checks permissions when it queues a command, and the unknown command makes EXEC
  // discard them all. If MULTI is refused, the arguments are invalid, and CONFIG REWRITE does no
  // harm.
  send({"MULTI"});
  send({"SLAVEOF", kNonsense, kNonsense});
  send({"CLIENT", "KILL", "TYPE", kNonsense});
  if (!is_refused("MULTI")) send({"CONFIG", "REWRITE"});
  send({kNonsense});
  send({"EXEC"});
}

void report_link(const Group& group, Peer& peer, Step& step) {
  note_silence(group, peer, step);
  LinkError& error = peer.health.error;
  const Bytes cause = peer.health.cause();
  if (!(cause.empty() ? error.clear() : error.set(cause, step.self.clock))) return;
  const char* const kind = !peer.is_data()                    ? "Sentinel"
                           : peer.kind == Peer::Kind::primary ? "primary"
                                                              : "replica";
  const std::string link = fmt::format("The link to the {} {}:{} of the group {}", kind,
                                       peer.address.host, peer.address.port, group.settings.name);
  step.out.push_back(error.is_set() ? LogLine{Level::warning, link + " fails: " + error.cause()}
                                    : LogLine{Level::notice, link + " works again."});
}

}  // namespace banyan::sentinel
