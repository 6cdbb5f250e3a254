#include "node/replication/voter_links.h"

#include <algorithm>

#include "base/host_port.h"
#include "base/too_old.h"
#include "node/clients/login.h"
#include "node/clients/worker.h"
#include "protocols/replication/types.h"

namespace banyan::node {

namespace {

constexpr Duration kPromiseTimeMax = 5s;

// The user of masterauth may have rights only for the subcommands of the short form.
bool refuses_long_form(const resp::Value& answer) {
  return answer.is_error() && answer.text.starts_with("NOPERM");
}

}  // namespace

std::optional<replication::Address> VoterLinks::address_of(const std::string& voter) const {
  if (!quorum_mode::is_voter_name(voter)) return std::nullopt;
  if (quorum_mode::is_node_id(voter)) return find_node_ ? find_node_(voter) : std::nullopt;
  const HostPort parts = split_host_port(voter).value_or(HostPort());
  return replication::Address{std::string(parts.bare_host()), parts.port};
}

VoterLinks::Link::Link(VoterLinks& links, std::string name, const replication::Address& address)
    : owner(links),
      voter(std::move(name)),
      connection(links.node_.main_worker().loop(),
                 {address.host, static_cast<std::uint16_t>(address.port), {}}, *this,
                 {.connect = links.node_.connect_options(links.node_.settings().tls.replication),
                  .replies = {.depth_max = 2, .bulk_max = 64UL * 1024, .items_max = 32}}) {
  const std::vector<Bytes> login = login_words(links.node_.settings());
  if (login.empty()) return;
  connection.send(login, [this](const resp::Value& reply) {
    if (reply.is_error() && owner.errors_[voter].set(reply.text, opened_at))
      owner.node_.logger().warning("The voter {} rejected the login with masterauth: {}", voter,
                                   clean_cause(reply.text));
  });
}

void VoterLinks::Link::on_connected() {
  connection.stream()->set_no_delay(true);
  const Address peer = connection.stream()->peer();
  owner.resolved_[voter] = replication::format_address(peer.host, peer.port);
}

void VoterLinks::Link::on_failed(const Error& cause) {
  owner.note_failure(voter, cause.text());
  end();
}

// If a connection that has worked ends, the next attempt shows the cause.
void VoterLinks::Link::on_closed(const Error& cause) {
  if (cause.code() == Errc::corrupt) owner.note_failure(voter, cause.text());
  if (!connection.has_received()) owner.note_failure(voter, closed_before_reply(cause.text()));
  end();
}

void VoterLinks::note_failure(const std::string& voter, Bytes cause) {
  if (LinkError& error = errors_[voter]; error.set(cause, node_.main_worker().loop().now()))
    node_.logger().warning("The link to the voter {} fails: {}", voter, error.cause());
}

void VoterLinks::Link::end() {
  owner.promise_asked_.erase(voter);
  owner.links_.erase(std::string(voter));
}

void VoterLinks::Link::send(const VoterQuestion& question) {
  const std::vector<std::string> words = question.words(wants_short_form);
  const auto on_reply = [this, question, was_short = wants_short_form](const resp::Value& answer) {
    VoterLinks& links = owner;
    const Worker::Inside inside(links.node_.main_worker());
    asked_at = links.node_.main_worker().loop().now();
    if (!was_short && refuses_long_form(answer)) {
      wants_short_form = true;
      return send(question);
    }
    if (!answer.is_error()) links.errors_.erase(voter);
    if (answer.text.starts_with("ERR unknown subcommand")) links.note_failure(voter, too_old("it"));
    const auto owed = links.promise_asked_.extract(voter);
    if (owed && question.kind == VoterQuestion::Kind::promise && !answer.is_error() &&
        asked_at - owed.mapped() <= kPromiseTimeMax)
      links.promise_time_ = std::max(asked_at - owed.mapped(), links.promise_time_ * 9 / 10);
    links.on_answer_(std::string(voter), answer);  // which may end this link
  };
  connection.send(std::vector<Bytes>(words.begin(), words.end()), on_reply);
  connection.flush();
}

void VoterLinks::ask(const std::string& voter, const VoterQuestion& question) {
  if (is_silent_) return;
  const std::optional<replication::Address> address = address_of(voter);
  if (!address) return;
  const Instant now = node_.main_worker().loop().now();
  std::unique_ptr<Link>& link = links_[voter];
  if (link != nullptr && link->connection.awaited() > 0 &&
      now - link->asked_at >
          kReplyTimeout + (link->connection.is_open() ? 2 * promise_time_ : 0s)) {
    note_failure(voter, link->connection.is_open() ? kReplyTimedOut : kConnectTimedOut);
    link.reset();
  }
  if (link != nullptr && link->is_doubted && now - link->opened_at > kReplyTimeout) link.reset();
  if (link == nullptr) {
    link = std::make_unique<Link>(*this, voter, *address);
    link->opened_at = link->asked_at = now;  // it may await the reply to AUTH already
  }
  if (link->connection.awaited() == 0) link->asked_at = now;
  if (question.kind == VoterQuestion::Kind::promise && link->connection.is_open())
    promise_asked_.try_emplace(voter, now);
  link->send(question);
}

bool VoterLinks::awaits_answers() const {
  return std::ranges::any_of(
      links_, [](const auto& link) { return link.second->connection.awaited() > 0; });
}

void VoterLinks::doubt(const std::string& voter) {
  if (const auto found = links_.find(voter); found != links_.end())
    found->second->is_doubted = true;
}

bool VoterLinks::is_same(const std::string& voter, const std::string& replica) const {
  if (voter == replica) return true;
  const auto found = resolved_.find(voter);
  return found != resolved_.end() && found->second == replica;
}

}  // namespace banyan::node
