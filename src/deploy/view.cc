#include "deploy/view.h"

#include <algorithm>

#include "base/number.h"
#include "deploy/settings.h"
#include "resp/info_text.h"

namespace banyan::deploy {
namespace {

using resp::Value;

// The questions of the judge, between those that only the steps need.
std::vector<client::Words> questions_for(const Description& description, const Member& member) {
  std::vector<client::Words> questions = {{"INFO"},
                                          settings_question(description, member.is_sentinel)};
  for (const operations::Inquiry& inquiry :
       member.is_sentinel
           ? operations::sentinel_inquiries({description.group_name})
           : operations::server_inquiries(description.is_cluster, !description.is_cluster))
    for (const client::Words& words : inquiry.questions)
      if (words[0] == "CONFIG")
        questions[1].insert(questions[1].end(), words.begin() + 2, words.end());
      else
        questions.push_back(words);
  if (member.is_sentinel) questions.push_back({"ACL", "LIST"});
  if (description.is_cluster)
    questions.insert(questions.end(), {{"CLUSTER", "GETSLOTMIGRATIONS"}, {"CLIENT", "INFO"}});
  return questions;
}

std::vector<Export> read_exports(const Value& reply, Bytes info) {
  const std::int64_t now_s =
      parse_int(resp::info_field(info, "server_time_usec")).value_or(0) / 1'000'000;
  std::vector<Export> exports;
  for (const Value& entry : reply.items) {
    Export its;
    bool is_export = false;
    for (std::size_t i = 0; i + 1 < entry.items.size(); i += 2) {
      const auto& [name, value] = std::tie(entry.items[i].text, entry.items[i + 1]);
      if (name == "operation") is_export = value.text == "EXPORT";
      if (name == "state") its.state = value.text;
      if (name == "message") its.message = value.text;
      if (name == "keys") its.keys = value.integer;
      if (name == "keys_sent") its.keys_sent = value.integer;
      if (name == "last_update_time") its.age_s = now_s - value.integer;
    }
    if (is_export) exports.push_back(std::move(its));
  }
  std::ranges::stable_sort(exports, {}, &Export::age_s);
  return exports;
}

void read_cluster(Seen& seen, const std::vector<Value>& replies) {
  for (const operations::ClusterNode& node : seen.known)
    if (node.is_self) seen.self = node;
  seen.exports = read_exports(replies[replies.size() - 2], seen.info);
  if (const auto local =
          operations::parse_address(resp::info_item(replies.back().text, "laddr", ' ')))
    seen.ip = local->host;
}

Result<> read_replies(Seen& seen, const Description& description, Wire::Replies got) {
  TRY(std::vector<Value> replies, std::move(got));
  if (replies[0].is_error()) return fail(replies[0].text);
  seen.info = replies[0].text;
  seen.facts = operations::read_info(seen.info);
  const Bytes mode = seen.is_sentinel         ? "sentinel"
                     : description.is_cluster ? "cluster"
                                              : "standalone";
  if (seen.facts.mode != mode)
    return fail("it runs in the mode " + seen.facts.mode + ", which cannot be changed");
  const std::vector<client::Words> questions = questions_for(description, seen);
  for (std::size_t i = 0; i < questions.size(); ++i) {
    const Bytes text = replies[i].text;
    if (replies[i].is_error() && !text.starts_with("ERR No such master") &&
        !text.starts_with("NOQUORUM"))
      return fail(replies[i].text);
    seen.take(i == 1 ? client::Words{"CONFIG"} : questions[i], replies[i]);  // also of a Sentinel
  }
  for (const auto& [name, line] : seen.users) seen.hashes.merge(read_hashes(line));
  if (description.is_cluster) read_cluster(seen, replies);
  return {};
}

std::vector<Seen> ask_members(Wire& wire, const Description& description,
                              const std::vector<Member>& members) {
  std::vector<Wire::Call> calls;
  for (const Member& member : members)
    if (!member.reach.empty()) calls.push_back({member.reach, questions_for(description, member)});
  std::vector<Wire::Replies> replies = wire.call(calls);
  std::vector<Seen> all;
  auto next = replies.begin();
  for (const Member& member : members) {
    Seen& seen = all.emplace_back(Seen{member, {}});
    const Result<> read = member.reach.empty()
                              ? fail("it is not running")
                              : read_replies(seen, description, std::move(*next++));
    if (read) continue;
    Bytes why = read.error().text();
    if (why.starts_with(member.reach + ": ")) why.remove_prefix(member.reach.size() + 2);
    seen = Seen{member,
                {},
                member.trouble.empty() ? std::string(why) : member.trouble,
                read.error().code() == Errc::custom};
  }
  return all;
}

// The addresses that this member names, and for each whether it is that of a Sentinel.
void add_named(const View& view, const Seen& seen, std::map<std::string, bool>& named) {
  for (const operations::ClusterNode& node : seen.known)
    if (std::ranges::none_of(view.members, [&](const Seen& its) { return its.self.id == node.id; }))
      named[node.address] = false;
  if (view.description.is_cluster) return;
  named[seen.facts.primary] = false;
  for (const auto& replica : seen.facts.replicas) named[replica.address] = false;
  for (const std::string& voter : words_in(seen.facts.voters)) named[voter] = false;
  if (seen.watch() == nullptr) return;
  for (const operations::Watched& each : seen.watch()->all()) named[each.address] = false;
  for (const operations::Watched& each : seen.watch()->sentinels) named[each.address] = true;
}

}  // namespace

std::int64_t Seen::figure(Bytes field) const {
  return parse_int(resp::info_field(info, field)).value_or(0);
}

View observe(Wire& wire, const Description& description, const HashesByUser& hashes,
             const std::vector<Member>& members) {
  return {description, hashes, ask_members(wire, description, members)};
}

void find_leavers(Wire& wire, View& view, int last_sentinel_port) {
  std::set<std::string> asked;
  for (const Seen& seen : view.members) asked.insert(seen.address());
  // A leaver may name further ones, as a primary names its replicas.
  for (std::size_t read = 0; read < view.members.size();) {
    std::map<std::string, bool> named;
    if (last_sentinel_port != 0 && last_sentinel_port != view.description.sentinel_port)
      for (const Machine& machine : view.description.machines)
        named[operations::address_text(machine.host, std::to_string(last_sentinel_port))] = true;
    for (; read < view.members.size(); ++read) add_named(view, view.members[read], named);
    std::vector<Member> candidates;
    for (const auto& [address, is_sentinel] : named)
      if (const auto at = operations::parse_address(address); at && asked.insert(address).second)
        candidates.emplace_back(member_at(view.description, at->host, at->port, is_sentinel))
            .is_wanted = false;
    for (Seen& seen : ask_members(wire, view.description, candidates)) {
      const auto is_same = [&](const Seen& its) { return its.facts.run_id == seen.facts.run_id; };
      if (seen.is_up() && std::ranges::none_of(view.members, is_same))
        view.members.push_back(std::move(seen));
    }
  }
}

}  // namespace banyan::deploy
