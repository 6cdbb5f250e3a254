// Checks whether a group with `repl-ack-mode quorum` can confirm writes and keep them safe.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <iterator>
#include <set>
#include <sstream>

#include "base/amounts.h"
#include "programs/banyan/doctor/advice.h"

namespace banyan::doctor {

namespace {

using Names = std::set<std::string>;

Names voters_named_by(const Voter& voter) {
  std::istringstream words(field(voter.settings, "repl-voters"));
  return {std::istream_iterator<std::string>(words), {}};
}

std::string joined(const Names& names) { return fmt::format("{}", fmt::join(names, " ")); }

std::string in_configuration_of(const std::string& name) {
  return "     # in the configuration of " + name + ", then restart it";
}

std::string cli(const Voter& voter) { return Node{.address = voter.address}.cli(); }

// A server on another port than the usual one is probably an instance of the service.
std::string restart_of(const Voter& voter) {
  const std::string port = voter.name.substr(voter.name.rfind(':') + 1);
  return "systemctl restart banyan     # on the machine of " + voter.name +
         (port == "6379" ? "" : "; the service may be named banyan@" + port);
}

// Returns the value of repl-voters that most voters have.
Names common_list(const std::vector<Voter>& voters) {
  Names found;
  std::ptrdiff_t most = 0;
  for (const Voter& voter : voters) {
    const Names names = voters_named_by(voter);
    const auto count = std::ranges::count(voters, names, voters_named_by);
    if (names.empty() || count <= most) continue;
    most = count;
    found = names;
  }
  return found;
}

void advise_on_unreachable(const std::vector<Voter>& voters, Advices& to) {
  const auto answering = static_cast<std::size_t>(
      std::ranges::count_if(voters, [](const Voter& voter) { return voter.failure.empty(); }));
  const std::size_t majority = voters.size() / 2 + 1;
  for (const Voter& voter : voters) {
    if (voter.failure.empty()) continue;
    const std::string effect =
        answering < majority ? "writes are refused"
        : answering == majority
            ? "writes will be refused if one more fails"
            : fmt::format("{} more may fail before writes are refused", answering - majority);
    const bool wants_login = voter.failure.find("NOAUTH") != std::string::npos ||
                             voter.failure.find("WRONGPASS") != std::string::npos;
    to.push_back({fmt::format("{}. {} of {} voters answer and {} are required, so {}.",
                              voter.failure, answering, voters.size(), majority, effect),
                  wants_login
                      ? "masterauth ...     # the password of " + voter.name + ", on all voters"
                      : restart_of(voter)});
  }
}

// Returns false if the server cannot act as a voter, in which case the other checks do not apply.
bool advise_on_role(const Voter& voter, const Names& all, Advices& to) {
  if (!voter.info.contains("banyan_version")) {
    to.push_back(
        {fmt::format("{} is in repl-voters, but it runs Redis and cannot confirm writes.",
                     voter.name),
         "banyan takeover ...     # with its redis.conf, on the machine of " + voter.name});
    return false;
  }
  if (field(voter.settings, "repl-ack-mode") != "quorum") {
    to.push_back({fmt::format("{} is in repl-voters, but does not confirm writes, because its "
                              "repl-ack-mode is not quorum.",
                              voter.name),
                  fmt::format("repl-ack-mode quorum, repl-voters {}{}", joined(all),
                              in_configuration_of(voter.name))});
    return false;
  }
  return true;
}

void advise_on_list(const Voter& voter, const Names& all, Advices& to) {
  const Names own = voters_named_by(voter);
  if (own == all) return;
  Names missing, more;
  std::ranges::set_difference(all, own, std::inserter(missing, missing.end()));
  std::ranges::set_difference(own, all, std::inserter(more, more.end()));
  std::string difference = missing.empty() ? "" : " lacks " + joined(missing);
  if (!more.empty()) difference += (missing.empty() ? " also has " : ", and has ") + joined(more);
  to.push_back({fmt::format("The voters do not agree on repl-voters: the list of {}{}. Two "
                            "majorities may then share no voter, and confirmed writes can be lost.",
                            voter.name, difference),
                "repl-voters " + joined(all) + in_configuration_of(voter.name)});
}

void advise_on_data(const Voter& voter, Advices& to) {
  if (field(voter.info, "quorum_complete") == "0")
    to.push_back({fmt::format("{} may have lost writes that it had confirmed before it restarted. "
                              "It does not count in elections until it has all data of the leader.",
                              voter.name),
                  cli(voter) + " INFO replication     # master_link_status must be up; if no voter "
                               "leads, start all of them"});
  if (field(voter.settings, "appendonly") != "yes" ||
      field(voter.settings, "appendfsync") != "always")
    to.push_back(
        {fmt::format(
             "{} confirms writes before they are on its disk. If all voters lose power at once, "
             "the last writes are lost, and writes resume only when all voters are back.",
             voter.name),
         cli(voter) + " CONFIG SET appendonly yes appendfsync always"});
}

std::string set_on_all(const Names& all, const std::string& more) {
  return fmt::format("CONFIG SET repl-voters \"{} {}\"     # on all voters, then CONFIG REWRITE",
                     joined(all), more);
}

}  // namespace

void advise_on_quorum(const Node& node, const std::vector<Voter>& voters, Advices& to) {
  if (voters.empty()) return;
  const bool is_named_by_cluster = field(node.settings, "repl-voters").empty();
  const Names all = common_list(voters);
  advise_on_unreachable(voters, to);
  for (const Voter& voter : voters) {
    if (!voter.failure.empty() || !advise_on_role(voter, all, to)) continue;
    advise_on_list(voter, all, to);
    advise_on_data(voter, to);
  }
  const std::string& own_id = field(node.info, "run_id");
  if (!is_named_by_cluster && std::ranges::none_of(voters, [&](const Voter& voter) {
        return !voter.failure.empty() || field(voter.info, "run_id") == own_id;
      }))
    to.push_back({"This server is not in its own repl-voters, so it does not confirm writes.",
                  set_on_all(all, node.address.to_string())});
  if (voters.size() < 3)
    to.push_back({fmt::format("There {} only {}, so writes are refused if one fails.",
                              voters.size() == 1 ? "is" : "are", counted(voters.size(), "voter")),
                  is_named_by_cluster
                      ? "CLUSTER REPLICATE ...     # on a new node, with the id of the primary"
                      : set_on_all(all, "NEW:PORT")});
}

}  // namespace banyan::doctor
