#include "node/admin/client_filter.h"

#include <algorithm>
#include <string>

#include <fmt/core.h>

#include "base/number.h"
#include "dispatch/client_state.h"
#include "node/clients/client_info.h"
#include "node/node.h"

namespace banyan::node {

using commands::Call;

namespace {

using PeerTest = std::function<bool(const ConnectedPeer&)>;

Result<ClientType> parse_type(Bytes word) {
  if (equals_ignoring_case(word, "normal")) return ClientType::normal;
  if (equals_ignoring_case(word, "slave")) return ClientType::replica;
  if (equals_ignoring_case(word, "replica")) return ClientType::replica;
  if (equals_ignoring_case(word, "master")) return ClientType::primary;
  if (equals_ignoring_case(word, "primary")) return ClientType::primary;
  if (equals_ignoring_case(word, "pubsub")) return ClientType::pubsub;
  return fail(fmt::format("Unknown client type '{}'", word));
}

// One or more from word `i` on, which moves to the last one. CLIENT LIST takes any number.
Result<std::vector<std::uint64_t>> parse_ids(const Call& call, std::size_t& i) {
  const bool lists = call.spec.name == "client|list";
  const char* const invalid = lists ? "Invalid client ID" : "client-id should be greater than 0";
  if (!parse_int(call.arg(i))) return fail(invalid);
  std::vector<std::uint64_t> ids;
  for (; i < call.size() && parse_int(call.arg(i)); ++i) {
    const std::int64_t id = parse_int(call.arg(i)).value();
    if (id < 1 && !lists) return fail(invalid);
    ids.push_back(static_cast<std::uint64_t>(id));
  }
  if (lists && i + 1 == call.size()) return fail(invalid);
  --i;
  return ids;
}

// The text of a peer that the filter `name` compares; the last one is "ip".
std::string text_of(Bytes name, const ConnectedPeer& peer) {
  const commands::Session& session = *peer.session;
  if (name == "addr") return session.peer;
  if (name == "laddr") return peer.local().to_string();
  if (name == "user") return std::string(user_name(session));
  if (name == "name") return session.name;
  if (name == "lib-name") return session.library_name;
  if (name == "lib-ver") return session.library_version;
  if (name == "db") return std::to_string(session.database);
  const Bytes host = Bytes(session.peer).substr(0, session.peer.rfind(':'));
  return std::string(host.starts_with('[') ? host.substr(1, host.size() - 2) : host);
}

Result<PeerTest> parse_age(const std::string& name, Bytes value, Instant now) {
  const auto seconds = parse_int(value);
  if (!seconds) return fail(name + " is not an integer or out of range");
  if (*seconds < 1) return fail(name + " should be greater than 0");
  return [since = name == "idle" ? &commands::Session::last_used : &commands::Session::created,
          seconds, now](const ConnectedPeer& peer) {
    return std::chrono::floor<std::chrono::seconds>(now - peer.session->*since).count() >= *seconds;
  };
}

// FLAGS and CAPA: the peer has all these letters.
Result<PeerTest> parse_letters(const std::string& name, Bytes letters) {
  if (letters.find_first_not_of(name == "capa" ? "r" : "OSMPxbtRBdcuAUreTIiEN") != Bytes::npos)
    return fail(fmt::format("Unknown {} found in the provided filter: {}", name, letters));
  return [is_capa = name == "capa", letters](const ConnectedPeer& peer) {
    const dispatch::ClientState* const state = dispatch::find_state(*peer.session);
    std::string has = peer.client != nullptr    ? flags_of(*peer.client)
                      : peer.replica != nullptr ? "S"
                                                : "M";
    if (is_capa) has = state != nullptr && state->follows_redirects ? "r" : "";
    return letters.find_first_not_of(has) == Bytes::npos;
  };
}

// `i` is the value of the filter `name`, and moves to its last word.
Result<PeerTest> parse_test(Call& call, const std::string& name, std::size_t& i) {
  const Bytes value = call.arg(i);
  if (name == "id") {
    TRY(const std::vector<std::uint64_t> ids, parse_ids(call, i));
    return
        [ids](const ConnectedPeer& peer) { return std::ranges::count(ids, peer.session->id) > 0; };
  }
  if (name == "type") {
    TRY(const ClientType type, parse_type(value));
    return [type](const ConnectedPeer& peer) { return peer.type == type; };
  }
  if (name == "flags" || name == "capa") return parse_letters(name, value);
  if (name == "user" && node_of(call).shared().users.find(value) == nullptr)
    return fail(fmt::format("No such user '{}'", value));
  const std::size_t databases = node_of(call).keyspace().database_count();
  if (name == "db" && parse_unsigned(value).value_or(databases) >= databases)
    return fail(fmt::format("DB number should be between 0 and {}", databases - 1));
  constexpr Bytes kTexts[] = {"addr", "laddr", "user", "name", "lib-name", "lib-ver", "db", "ip"};
  if (std::ranges::count(kTexts, name) == 0) return fail(Errc::syntax);
  return [name, value](const ConnectedPeer& peer) { return text_of(name, peer) == value; };
}

}  // namespace

Result<ClientFilter> ClientFilter::parse(Call& call, Instant now) {
  ClientFilter filter;
  for (std::size_t i = 2; i < call.size(); ++i) {
    const std::string name = lower(call.arg(i));
    if (++i == call.size()) return fail(Errc::syntax);
    if (name == "skipme" && (call.is(i, "yes") || call.is(i, "no"))) {
      filter.skips_self = call.is(i, "yes");
    } else if (name == "id") {
      TRY(const std::vector<std::uint64_t> ids, parse_ids(call, i));
      filter.ids.insert(filter.ids.end(), ids.begin(), ids.end());
    } else if (name == "maxage" || name == "idle") {
      TRY(filter.conditions.emplace_back(), parse_age(name, call.arg(i), now));
    } else {
      const bool is_negated = name.starts_with("not-");
      TRY(PeerTest test, parse_test(call, name.substr(is_negated ? 4 : 0), i));
      filter.conditions.emplace_back(
          [test = std::move(test), is_negated](const ConnectedPeer& peer) {
            return test(peer) != is_negated;
          });
    }
  }
  return filter;
}

bool ClientFilter::matches(const ConnectedPeer& peer) const {
  return std::ranges::all_of(conditions, [&](const auto& holds) { return holds(peer); });
}

}  // namespace banyan::node
