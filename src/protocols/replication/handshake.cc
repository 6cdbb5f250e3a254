#include "protocols/replication/handshake.h"

#include <fmt/core.h>

#include <algorithm>
#include <utility>

#include "base/link_error.h"
#include "base/number.h"
#include "protocols/quorum/lineage.h"
#include "protocols/replication/extensions.h"

namespace banyan::replication {

using namespace link;
using State = LinkState;

namespace {
// Parses " <id> <offset>", once or more; returns none if the format is different.
std::vector<Position> parse_positions(Bytes text) {
  std::vector<Position> all;
  while (!text.empty()) {
    const bool has_shape =
        text.size() > kReplidSize + 2 && text[0] == ' ' && text[kReplidSize + 1] == ' ';
    if (!has_shape) return {};
    const Bytes id = text.substr(1, kReplidSize);
    text.remove_prefix(kReplidSize + 2);
    const std::size_t end = std::min(text.find(' '), text.size());
    const auto offset = parse_offset(text.substr(0, end));
    if (!offset || !is_replid(id)) return {};
    all.push_back({std::string(id), *offset});
    text.remove_prefix(end);
  }
  return all;
}

State step_after(State step, const LinkSettings& settings) {
  switch (step) {
    case State::ping_sent:
      if (!settings.password.empty()) return State::auth_sent;
      [[fallthrough]];
    case State::auth_sent:
      return State::port_sent;
    case State::port_sent:
      if (!settings.announce_ip.empty()) return State::ip_sent;
      [[fallthrough]];
    case State::ip_sent:
      return State::capa_sent;
    case State::capa_sent:
      if (!settings.version.empty()) return State::version_sent;
      [[fallthrough]];
    case State::version_sent:
      if (settings.wants_compression) return State::compression_sent;
      [[fallthrough]];
    case State::compression_sent:
    case State::none:
    case State::connect:
    case State::connecting:
    case State::psync_sent:
    case State::awaiting_snapshot:
    case State::receiving_snapshot:
    case State::loading_snapshot:
    case State::streaming:
      break;
  }
  return State::psync_sent;
}

// A replica that has become a primary has a new replication id. A server that does not know PSYNC
// ... FAILOVER stays a replica, and offers us our own history, as it would to any replica of its
// own.
bool has_new_history(Bytes line, const std::optional<Position>& ours) {
  for (const Bytes answer : {Bytes("+CONTINUE "), Bytes("+FULLRESYNC ")}) {
    if (!line.starts_with(answer)) continue;
    const Bytes id = line.substr(answer.size(), kReplidSize);
    return is_replid(id) && (!ours || id != ours->replid);
  }
  return false;
}

bool is_outdated(Bytes replid, const Handshake::Context& node, Actions& out) {
  if (!node.settings.group.empty() && quorum::is_of_other_voters(replid, node.settings.group)) {
    say(Level::warning,
        fmt::format("The primary {} has the data of a different group than this voter, which "
                    "therefore does not follow it.",
                    host_and_port(node.primary)),
        out);
    return true;
  }
  const std::uint64_t epoch = quorum::epoch_of(replid);
  if (epoch >= node.settings.epoch_min) return false;
  say(Level::notice,
      fmt::format("The primary {} leads epoch {}, but this voter is already in epoch {} and does "
                  "not follow it.",
                  host_and_port(node.primary), epoch, node.settings.epoch_min),
      out);
  return true;
}

Handshake::Result read_continue(const std::string& line, const Handshake::Context& node,
                                Actions& out) {
  const Bytes rest = Bytes(line).substr(9);
  const Bytes replid = rest.empty() ? rest : rest.substr(1);
  // CONTINUE is not a valid reply to "? -1", and an invalid id must not get into our replicas and
  // files.
  if (!node.may_resume || (!rest.empty() && (rest[0] != ' ' || !is_replid(replid)))) {
    say(Level::warning,
        fmt::format("The primary {} sent an invalid reply to PSYNC: {}",
                    host_and_port(node.primary), clean_cause(line)),
        out);
    return Handshake::Failed{};
  }
  if (is_outdated(replid.empty() ? Bytes(node.position->replid) : replid, node, out))
    return Handshake::Failed{};
  return Handshake::Resume{std::string(replid)};
}

Handshake::Result read_full_resync(const std::string& line, const Handshake::Context& node,
                                   Actions& out) {
  constexpr Bytes kOrdered = " ordered";
  Bytes rest = Bytes(line).substr(11);
  const bool is_ordered = rest.ends_with(kOrdered);
  if (is_ordered) rest.remove_suffix(kOrdered.size());
  std::vector<Position> theirs = parse_positions(rest);
  if (theirs.empty()) {
    say(Level::warning,
        fmt::format("The primary {} sent a malformed +FULLRESYNC reply.",
                    host_and_port(node.primary)),
        out);
    return Handshake::Failed{};
  }
  if (is_outdated(theirs.front().replid, node, out)) return Handshake::Failed{};
  if (quorum::epoch_of(theirs.front().replid) == node.settings.epoch_min &&
      theirs.front().offset < node.settings.fetches_to) {
    say(Level::notice,
        fmt::format("The voter {} no longer has the data that it reported during the election.",
                    host_and_port(node.primary)),
        out);
    return Handshake::Failed{};
  }
  return Handshake::Copy{std::move(theirs), is_ordered};
}

}  // namespace

void Handshake::begin(Actions& out) {
  step_ = State::ping_sent;
  product_ = Product::unknown;
  out.emplace_back(SendCommand{{"PING"}});
}

void Handshake::on_unanswered() {
  if (hand_over_ == HandOver::wanted) hand_over_ = HandOver::asked;
}

// Redis lacks REPLCONF version, and each Valkey that can load valkey-json has it.
void Handshake::note_product(Bytes reply) {
  if (step_ == State::capa_sent && reply == kDocumentsConfirmed) product_ = Product::banyan;
  if (step_ != State::version_sent || product_ != Product::unknown) return;
  if (reply.starts_with('+')) product_ = Product::valkey;
  if (reply.starts_with("-ERR Unrecognized REPLCONF option")) product_ = Product::redis;
}

Handshake::Result Handshake::on_reply(const std::string& line, const Context& node, Actions& out) {
  if (step_ == State::ping_sent) return on_ping_reply(line, node, out);
  if (step_ == State::psync_sent) return on_psync_reply(line, node, out);
  note_product(line);
  if (line[0] == '-') {
    // Without a login PSYNC would fail too, if the primary did not close the connection first.
    if (step_ == State::auth_sent || line.starts_with("-NOAUTH")) {
      say(Level::warning,
          fmt::format("The primary {} rejected the login (check masteruser and masterauth): {}",
                      host_and_port(node.primary), clean_cause(line)),
          out);
      return Failed{line};
    }
    const char* what = step_ == State::port_sent      ? "listening-port"
                       : step_ == State::ip_sent      ? "ip-address"
                       : step_ == State::capa_sent    ? "capa"
                       : step_ == State::version_sent ? "version"
                                                      : "banyan-compression";
    say(Level::notice,
        fmt::format("The primary {} does not accept REPLCONF {}; continuing without it: {}",
                    host_and_port(node.primary), what, clean_cause(line)),
        out);
  }
  take_step(step_after(step_, session_), node, out);
  return GoesOn{};
}

Handshake::Result Handshake::on_ping_reply(const std::string& line, const Context& node,
                                           Actions& out) {
  // Errors that only ask for authentication mean that the primary is alive. A primary that has
  // stepped down (-STALE) must keep receiving our claim, or it would serve clients again.
  if (line[0] != '+' && !line.starts_with("-NOAUTH") && !line.starts_with("-NOPERM") &&
      !line.starts_with("-STALE") && !line.starts_with("-ERR operation not permitted")) {
    say(Level::warning,
        fmt::format("The primary {} replied to PING with an error: '{}'",
                    host_and_port(node.primary), clean_cause(line)),
        out);
    return Failed{line};
  }
  if (line.starts_with("-NOAUTH") && step_after(State::ping_sent, session_) != State::auth_sent)
    say(Level::warning,
        fmt::format("The primary {} requires a password, but masterauth is not set.",
                    host_and_port(node.primary)),
        out);
  say(Level::notice,
      fmt::format("The primary {} responds; continuing the handshake.",
                  host_and_port(node.primary)),
      out);
  // Send all commands at once, to save round trips: the replies arrive in order.
  const State first = step_after(State::ping_sent, session_);
  for (State step = first; step != State::psync_sent; step = step_after(step, session_))
    send_step(step, node, out);
  take_step(first, node, out);
  return GoesOn{};
}

void Handshake::send_step(State step, const Context& node, Actions& out) const {
  if (step == State::auth_sent) {
    SendCommand auth{{"AUTH"}};
    if (!session_.user.empty()) auth.words.push_back(session_.user);
    auth.words.push_back(session_.password);
    out.emplace_back(std::move(auth));
  } else if (step == State::port_sent) {
    out.emplace_back(
        SendCommand{{"REPLCONF", "listening-port", std::to_string(session_.listening_port)}});
  } else if (step == State::ip_sent) {
    out.emplace_back(SendCommand{{"REPLCONF", "ip-address", session_.announce_ip}});
  } else if (step == State::capa_sent) {
    SendCommand capa{{"REPLCONF", "capa", "psync2", "capa", "history"}};
    for (const Extension extension : all_extensions())
      capa.words.insert(capa.words.end(), {"capa", std::string(extension)});
    if (!session_.wants_file) capa.words.insert(capa.words.begin() + 1, {"capa", "eof"});
    if (session_.acks_at_once) capa.words.insert(capa.words.end(), {"capa", "quorum"});
    if (session_.fetches_to > 0) capa.words.insert(capa.words.end(), {"capa", "fetches"});
    if (const quorum::History& own = node.safekeeping.history(); !own.line.empty()) {
      const bool claims = node.position && node.safekeeping.claims(node.now);
      capa.words.insert(capa.words.end(),
                        {"capa", "has=" + own.text(), "capa",
                         "keeps=" + (claims ? std::to_string(own.last_write->offset) : "no")});
    }
    if (!session_.group.empty())
      capa.words.insert(capa.words.end(), {"capa", "group=" + session_.group});
    // The cluster names a voter only after its first attempt has begun, and the primary does not
    // count the confirmations of a replica without a name.
    if (!node.settings.voter.empty())
      capa.words.insert(capa.words.end(), {"capa", "voter=" + node.settings.voter});
    out.emplace_back(std::move(capa));
  } else if (step == State::version_sent) {
    out.emplace_back(SendCommand{{"REPLCONF", "version", session_.version}});
  } else if (step == State::compression_sent) {
    out.emplace_back(SendCommand{{"REPLCONF", "banyan-compression", "zstd"}});
  }
}

// Called when the replies to earlier steps have arrived; sends PSYNC after the last one.
void Handshake::take_step(State step, const Context& node, Actions& out) {
  step_ = step;
  if (step != State::psync_sent) return;
  if (!node.may_resume) {
    say(Level::notice,
        "Requesting a full synchronisation, because there is no position to resume from.", out);
    out.emplace_back(SendCommand{{"PSYNC", "?", "-1"}});
    return;
  }
  const std::string first_wanted = std::to_string(node.position->offset + 1);
  say(Level::notice,
      fmt::format("Asking the primary to resume the replication history {} at offset {}.",
                  node.position->replid, first_wanted),
      out);
  SendCommand psync{{"PSYNC", node.position->replid, first_wanted}};
  if (hand_over_ != HandOver::no) {
    psync.words.emplace_back("FAILOVER");
    out.emplace_back(HandOverMoved{HandOver::asked});
  }
  out.emplace_back(std::move(psync));
}

Handshake::Result Handshake::on_psync_reply(const std::string& line, const Context& node,
                                            Actions& out) {
  if (const HandOver before = std::exchange(hand_over_, HandOver::no); before != HandOver::no) {
    const bool leads = has_new_history(line, node.position);
    // The node is already a primary: an earlier request succeeded, and its answer was lost with the
    // link.
    const bool led_before = before == HandOver::asked &&
                            line.starts_with("-ERR PSYNC FAILOVER can't be sent to a master");
    if (leads || led_before) out.emplace_back(HandOverMoved{HandOver::accepted});
    if (!leads) return HandOverEnded{.is_refused = !led_before};
  }
  if (line.starts_with("+FULLRESYNC")) return read_full_resync(line, node, out);
  if (line.starts_with("+CONTINUE")) return read_continue(line, node, out);
  if (line.starts_with("-NOMASTERLINK") || line.starts_with("-LOADING")) {
    say(Level::notice,
        fmt::format("The primary {} is unable to PSYNC at present; retrying later: {}",
                    host_and_port(node.primary), clean_cause(line)),
        out);
    return Failed{line};
  }
  if (line.starts_with("-ERR") || line.starts_with("-NOPERM")) {
    say(Level::notice,
        fmt::format("The primary {} refused PSYNC: {}", host_and_port(node.primary),
                    clean_cause(line)),
        out);
  } else {
    say(Level::warning,
        fmt::format("The primary {} sent an invalid reply to PSYNC: {}",
                    host_and_port(node.primary), clean_cause(line)),
        out);
  }
  // A voter cannot fall back to SYNC, whose reply has neither the epoch nor the offset.
  if (node.settings.epoch_min > 0 || node.settings.fetches_to > 0) return Failed{line};
  return Copy{.theirs = {Position{}}, .refusal = line};
}

}  // namespace banyan::replication
