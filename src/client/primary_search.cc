#include "client/primary_search.h"

#include <algorithm>

#include "base/check.h"

namespace banyan::client {

Group& PrimarySearch::add_group(const Origin& origin) {
  CHECK(!origin.servers.empty());
  Group& group = groups_.add();
  if (!origin.sentinel_group.empty()) {
    watch_sentinels(group, origin);
  } else if (origin.servers.size() == 1) {
    group.primary = &servers_.data_server_at(origin.servers[0]);
    group.primary->group = &group;
    return group;
  } else {
    roles_.set_replicas(group, origin.servers);  // one of them will report that it is the primary
  }
  group.has_alternatives = group.is_in_doubt = true;
  return group;
}

void PrimarySearch::set_servers(Group& group, const std::vector<Address>& addresses) {
  CHECK(group.sentinels == nullptr);
  const std::vector<Server*> known = group.replicas;
  roles_.set_replicas(group, addresses);
  for (Server* const replica : group.replicas)
    if (std::ranges::count(known, replica) == 0) replica->is_unproven = true;
  group.has_alternatives = group.has_alternatives || addresses.size() > 1;
}

void PrimarySearch::poll(Group& group) {
  CHECK(!group.is_retired);
  const bool measures_lag = deployment_.lag_max > 0us;
  if (group.is_in_doubt || measures_lag) ask_roles(group);
  if (group.sentinels == nullptr) return;
  group.sentinels->set_primary_in_question(group.is_unsettled());
  group.sentinels->ask();
}

// ---- Sentinels.

void PrimarySearch::watch_sentinels(Group& group, const Origin& origin) {
  group.sentinels = std::make_unique<Sentinels>(
      owner_, servers_, origin, [this, &group](const auto& report) { on_report(group, report); });
  group.sentinels->listen(loop_, deployment_.sentinel_login);
  if (const auto* const known = deployment_.known.find(group.sentinels->identity()))
    for (const auto& sentinel : known->sentinels) group.sentinels->add_learned(sentinel);
}

void PrimarySearch::on_report(Group& group, const std::optional<Sentinels::Report>& report) {
  if (group.is_retired) return;
  if (!report) {
    // No Sentinel has answered, so the last known primary is asked whether it still has the role.
    if (!group.is_in_doubt) return;
    if (group.primary != nullptr) return confirm(group, *group.primary, group.epoch);
    const auto* const known = deployment_.known.find(group.sentinels->identity());
    if (known != nullptr && known->primary != Address() && known->epoch >= group.epoch)
      confirm(group, servers_.data_server_at(known->primary), known->epoch);
    return;
  }
  roles_.set_replicas(group, report->replicas);
  Server& named = servers_.data_server_at(report->primary);
  if (report->epoch < group.epoch) {
    if (report->is_of_majority) on_lower_epoch(group, named, report->epoch);
    return;
  }
  const auto replaced = group.replaced.find(&named);
  if (replaced != group.replaced.end() && replaced->second >= report->epoch) {
    if (!group.is_in_doubt) return;
    if_role_is_lost(group, [this, &group, &named, epoch = report->epoch] {
      if (epoch >= group.epoch) confirm(group, named, epoch);
    });
  } else if (&named == group.primary && !group.is_in_doubt) {
    group.epoch = report->epoch;
  } else {
    confirm(group, named, report->epoch);
  }
}

// A majority of the Sentinels names a primary in a lower epoch than the one we know. Either they
// were set up again and count from zero, or they have not yet heard of a failover. We therefore
// follow them only if they name our primary, or if our primary has lost its role.
void PrimarySearch::on_lower_epoch(Group& group, Server& named, std::uint64_t epoch) {
  const auto start_over = [this, &group, &named, epoch] {
    group.epoch = epoch;
    group.replaced.clear();
    confirm(group, named, epoch);
  };
  if (group.primary == nullptr || group.primary == &named) return start_over();
  if_role_is_lost(group, start_over);
}

// Called when the Sentinels name a server other than our primary, but not in a later epoch. Usually
// they are about to announce a switch. However, if our primary has become a replica or is gone, no
// higher epoch will follow, so `then` runs. A closed connection alone proves nothing, because a
// promotion closes connections.
void PrimarySearch::if_role_is_lost(Group& group, Task then) {
  Server& primary = *group.primary;
  if (std::exchange(primary.is_asked, true)) return;
  ask_role(primary, false, [&group, &primary, then = std::move(then)](const auto& answers) mutable {
    primary.is_asked = false;
    const bool is_lost =
        answers ? !answers->front().items.empty() && answers->front().items[0].text != "master"
                : answers.error().code() == Errc::timed_out || primary.is_backing_off();
    if (is_lost && group.primary == &primary) then();
  });
}

void PrimarySearch::confirm(Group& group, Server& server, std::uint64_t epoch) {
  CHECK(epoch >= group.epoch);
  ask_role(server, false,
           [this, &group, &server, epoch](const Result<std::vector<resp::Value>>& answers) {
             if (answers && answers->front().text.starts_with("NOAUTH") && group.primary == nullptr)
               return owner_.on_refused(server, answers->front().text);
             if (!answers || answers->front().items.empty() || epoch < group.epoch ||
                 group.is_retired || answers->front().items[0].text != "master")
               return;
             group.epoch = epoch;
             group.replaced.erase(&server);
             roles_.set_primary(group, server);
           });
}

// ---- ROLE.

// A server that is loading its files may report itself as a primary, but cannot serve; the reply to
// PING shows that. If ROLE is forbidden, HELLO is used, which every user may run. It reports the
// role too, but no offsets.
void PrimarySearch::ask_role(Server& server, bool pings, Asker::OnAnswers on_answers) {
  std::vector<Words> question = {{is_role_forbidden_ ? "HELLO" : "ROLE"}};
  if (pings) question.push_back({"PING"});
  owner_.ask(server, question, [this, on_answers = std::move(on_answers)](auto answers) mutable {
    if (answers) {
      resp::Value& reply = answers->front();
      is_role_forbidden_ |= reply.text.starts_with("NOPERM");
      if (const resp::Value* const role = find_field(reply, "role"))
        reply.items = {*role, resp::Value::of_integer(0)};
    }
    on_answers(std::move(answers));
  });
}

void PrimarySearch::ask_roles(Group& group) {
  std::vector<Server*> servers = group.replicas;
  if (group.primary != nullptr && (group.sentinels == nullptr || !group.is_in_doubt))
    servers.push_back(group.primary);
  for (Server* server : servers) ask_member(group, *server);
}

void PrimarySearch::check_replica(Group& group, Server& replica) {
  constexpr Duration kPause = 100ms;
  if (replica.checked_at + kPause > loop_.now()) return;
  replica.checked_at = loop_.now();
  ask_member(group, replica);
}

void PrimarySearch::ask_member(Group& group, Server& server) {
  if (server.is_backing_off() || std::exchange(server.is_asked, true)) return;
  ask_role(server, group.is_in_doubt,
           [this, &group, &server,
            asked = loop_.now()](const Result<std::vector<resp::Value>>& answers) {
             CHECK(server.is_asked);
             server.is_asked = false;
             if (answers && !answers->back().text.starts_with("LOADING"))
               on_role(group, server, asked, answers->front());
           });
}

void PrimarySearch::on_role(Group& group, Server& server, Instant asked, const resp::Value& role) {
  if (role.items.size() < 2 || group.is_retired) return;
  const bool is_primary = role.items[0].text == "master";
  if (!is_primary) {
    // Our primary reports that it is a replica. Without Sentinels or a cluster, this is the only
    // sign that it was replaced.
    if (&server == group.primary && group.sentinels == nullptr && !deployment_.is_cluster) {
      group.primary = nullptr;
      group.replicas.push_back(&server);
      roles_.doubt(group);
    }
    const bool is_connected = role.items.size() == 5 && role.items[3].text == "connected";
    if (is_connected) group.note_replica(server, role.items[4].integer);
    // HELLO does not report whether a replica is connected.
    if (is_connected || role.items.size() == 2) server.is_unproven = false;
    return;
  }
  server.is_unproven = true;
  if (&server == group.primary) {
    if (group.sentinels == nullptr) group.is_in_doubt = false;
    return group.note_primary(asked, role.items[1].integer);
  }
  const bool is_free = group.primary == nullptr || !group.primary->is_reachable();
  const bool may_return = group.sentinels == nullptr || !group.replaced.contains(&server);
  if (group.is_in_doubt && is_free && may_return) roles_.set_primary(group, server);
}

}  // namespace banyan::client
