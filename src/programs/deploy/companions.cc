#include "programs/deploy/companions.h"

#include <fmt/format.h>

#include "base/too_old.h"
#include "deploy/cluster_view.h"
#include "deploy/settings.h"
#include "options/digest.h"
#include "resp/info_text.h"

namespace banyan::deploy {
namespace {

using State = Companion::State;

std::string name_of(const Service& service) {
  return fmt::format("{} on {}", service.unit(), service.host);
}

std::string rendered_digest(const Options& options) {
  std::vector<std::string> words;
  for (const std::vector<std::string>& option : options) {
    words.push_back("--" + option[0]);
    words.insert(words.end(), option.begin() + 1, option.end());
  }
  return options::digest_of(words);
}

Companion compare(const Service& service, Bytes digest, Bytes rendered) {
  if (digest.empty()) return {service, State::doubtful, too_old(name_of(service)) + "."};
  if (digest == rendered) return {service};
  return {service, State::outdated,
          fmt::format("Give {} the described options.", name_of(service))};
}

// A proxy passes the login on, so its answer also shows that it reaches the servers.
Companion look_at_proxy(Wire& wire, const Service& service, Bytes rendered) {
  const std::string address = operations::address_text(service.host, service.instance);
  const Wire::Replies replies = std::move(wire.call({{address, {{"INFO", "server"}}}}).front());
  if (!replies || replies->front().is_error())
    return {service, State::absent,
            fmt::format("{} does not serve clients: {}", name_of(service),
                        replies ? replies->front().text : replies.error().describe())};
  const Bytes info = replies->front().text;
  if (resp::info_field(info, "proxy_pool").empty())
    return {service, State::absent,
            fmt::format("{} does not run, and another program has its port.", name_of(service))};
  Companion proxy = compare(service, resp::info_field(info, "proxy_options_digest"), rendered);
  if (proxy.state == State::as_described && resp::info_field(info, "proxy_draining") == "1")
    return {service, State::doubtful, name_of(service) + " is draining."};
  return proxy;
}

// Returns the digest of a backup program among these clients; the rendered one if there are
// several.
Bytes backup_digest_in(Bytes clients, Bytes rendered) {
  Bytes digest;
  while (!clients.empty() && digest != rendered)
    if (Bytes name = resp::info_item(take_until(clients, '\n'), "name", ' ');
        take_until(name, ':') == "banyan-backup" && !name.empty())
      digest = name;
  return digest;
}

Companion look_at_backup_of(Wire& wire, const Seen& primary, const Service& service,
                            Bytes rendered) {
  const Wire::Replies replies = std::move(
      wire.call({{primary.reach, {{"CLIENT", "LIST", "USER", std::string(kInternalUser)}}}})
          .front());
  if (!replies || replies->front().is_error())
    return {service, State::doubtful,
            fmt::format("{} cannot be seen, because {} does not list its clients.",
                        name_of(service), primary.name)};
  const Bytes digest = backup_digest_in(replies->front().text, rendered);
  if (primary.facts.relays.empty() || (digest.empty() && !primary.facts.backup))
    return {service, State::absent,
            fmt::format(
                "{} does not record the writes of {}. See whether it runs, and what its log says.",
                name_of(service), primary.name)};
  return compare(service, digest, rendered);
}

Companion look_at_backup(Wire& wire, const View& view, const Service& service, Bytes rendered) {
  const std::vector<const Seen*> primaries = members_where(view, [&](const Seen& its) {
    return view.description.is_cluster ? owns_slots(its)
                                       : its.leads() && !its.facts.replicas.empty();
  });
  if (primaries.empty())
    return {service, State::absent,
            name_of(service) + " has no primary whose writes it could record."};
  Companion worst{service};
  for (const Seen* primary : primaries)
    if (Companion its = look_at_backup_of(wire, *primary, service, rendered);
        its.state > worst.state)
      worst = std::move(its);
  return worst;
}

}  // namespace

// Only render is told the folder of --local, but each server shows it in the paths of its files.
Layout layout_of(const View& view, const std::string& host) {
  const Seen* const server =
      first_where(view, [](const Seen& its) { return its.is_up() && !its.is_sentinel; });
  if (server == nullptr) return {};
  const Bytes path = value_in(server->settings, "aclfile");
  const std::size_t folder = path.rfind("/" + server->host + "/etc/");
  if (folder == Bytes::npos) return {};
  return {fmt::format("{}/{}", path.substr(0, folder), host)};
}

Companion look_at_companion(Wire& wire, const View& view, const Service& service) {
  const std::string rendered =
      rendered_digest(layout_of(view, service.host).options_of(view.description, service));
  return service.kind == Service::Kind::proxy ? look_at_proxy(wire, service, rendered)
                                              : look_at_backup(wire, view, service, rendered);
}

}  // namespace banyan::deploy
