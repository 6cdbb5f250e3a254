#include "operations/report.h"

#include "resp/index_writes.h"

namespace banyan::operations {

std::vector<Watched> Watch::all() const {
  std::vector<Watched> entries = {primary};
  for (const auto* more : {&replicas, &sentinels})
    entries.insert(entries.end(), more->begin(), more->end());
  return entries;
}

void Report::take(const client::Words& question, const resp::Value& reply) {
  const std::string& command = question[0];
  if (command == "CONFIG") {
    settings.clear();
    for (std::size_t i = 0; i + 1 < reply.items.size(); i += 2)
      settings[reply.items[i].text] = reply.items[i + 1].text;
  } else if (command == "ACL") {
    users.clear();
    roles.clear();
    for (const resp::Value& line : reply.items) {
      Bytes rest = line.text;
      if (const Bytes kind = take_until(rest, ' '); kind == "user" || kind == "role")
        (kind == "user" ? users : roles).emplace(take_until(rest, ' '), line.text);
    }
  } else if (command == "FT._CATALOG") {  // FT._LIST would ask the other shards
    has_indexes = !reply.is_error() && reply.text.size() > Bytes(resp::kCatalogMark).size();
  } else if (command == "COMMAND") {
    lacking_commands.clear();
    for (std::size_t i = 0; i < reply.items.size() && i + 2 < question.size(); ++i)
      if (reply.items[i].items.empty()) lacking_commands.push_back(question[i + 2]);
  } else if (command == "SENTINEL" && question[1] == "CKQUORUM") {
    if (const auto watch = watches.find(question[2]); watch != watches.end())
      watch->second.quorum_error = reply.text.starts_with("NOQUORUM") ? reply.text : "";
  } else if (command != "SENTINEL" && question != client::Words{"CLUSTER", "NODES"}) {
    return;
  } else if (reply.is_error()) {
    refusal = reply.text;
  } else if (command == "CLUSTER") {
    known = read_cluster_nodes(reply.text);
  } else if (std::vector<Watched> entries = read_watched(reply); question[1] == "MASTER") {
    if (!entries.empty()) watches[question[2]] = {.primary = entries.front()};
  } else if (const auto watch = watches.find(question[2]); watch != watches.end()) {
    (question[1] == "REPLICAS" ? watch->second.replicas : watch->second.sentinels) =
        std::move(entries);
  }
}

Bytes Report::setting(Bytes name) const {
  const auto found = settings.find(name);
  return found == settings.end() ? Bytes() : Bytes(found->second);
}

std::vector<Inquiry> sentinel_inquiries(const std::set<std::string>& groups) {
  std::vector<Inquiry> inquiries(2);
  for (const std::string& group : groups) {
    for (const char* view : {"MASTER", "REPLICAS", "SENTINELS"})
      inquiries[0].questions.push_back({"SENTINEL", view, group});
    inquiries[1].questions.push_back({"SENTINEL", "CKQUORUM", group});
  }
  return inquiries;
}

std::vector<Inquiry> server_inquiries(bool asks_about_cluster, bool has_sentinels) {
  constexpr Duration kInterval = 5s;
  std::vector<Inquiry> inquiries = {
      {},
      {{{"CONFIG", "GET", "min-replicas-to-write", "primary-lease", "repl-voters", "appendonly",
         "appendfsync", "maxmemory-policy", "dir", "logfile", "maxmemory", "masteruser",
         "masterauth-file", "aclfile", "tls-ca-cert-file", "described-settings",
         "cluster-require-full-coverage", "cluster-replica-no-failover", "ts-*"}},
       kInterval},
      {{{"ACL", "LIST"}}, kInterval},
      {{}, 60s}};
  if (has_sentinels)
    inquiries.back().questions.push_back(
        {"COMMAND", "INFO", "slaveof", "multi", "exec", "config", "client"});
  if (asks_about_cluster) inquiries[0].questions.push_back({"CLUSTER", "NODES"});
  return inquiries;
}

}  // namespace banyan::operations
