#include "sim/worlds/sentinel/sentinel_checker.h"

#include <fmt/format.h>

#include "protocols/sentinel/hello.h"

namespace banyan::sim {

using namespace sentinel;

void SentinelChecker::hear(const SentinelHost& host, const Action& action) {
  if (const auto* answer = std::get_if<Answer>(&action)) {
    if (!answer->vote.leader.empty()) on_vote(host, answer->vote);
    if (host.core().self().is_tilted && (answer->is_down || !answer->vote.leader.empty()))
      fail(fmt::format("{} answers in TILT", host.host()));
  }
  if (const auto* event = std::get_if<Announce>(&action)) on_announced(host, *event);
  const auto* sent = std::get_if<Send>(&action);
  if (!sent) return;
  const auto& words = sent->words;
  if (words[0] == "PUBLISH") on_hello(host, words[2]);
  if (words[0] == "SLAVEOF") on_role_command(host, words[1] == "NO");
  if (words[0] == "FAILOVER") on_role_command(host, true);
  if (words[0] == "SENTINEL" && words[1] != "MYID" && words[5] != "*")
    on_vote(host, {quorum::parse_epoch(words[4]).value(), words[5]});
}

bool SentinelChecker::has_bad_disk(const SentinelHost& host) {
  return host.core().self().promises.is_held_up(host.core().awake_now());
}

void SentinelChecker::on_vote(const SentinelHost& host, const quorum::Vote& vote) {
  const std::string& voter = host.core().self().run_id;
  const auto [known, is_new] = votes_.emplace(std::pair(voter, vote.epoch), vote.leader);
  if (known->second != vote.leader)
    fail(fmt::format("{} votes twice in epoch {}", host.host(), number(vote.epoch)));
  const bool is_kept = host.disk().groups.at(0).vote_epoch >= vote.epoch;
  const bool is_covered = host.disk().current_epoch >= vote.epoch;
  if (!is_kept && !(is_covered && has_bad_disk(host)))
    fail(fmt::format("{} tells a vote of epoch {} that is not on disk", host.host(),
                     number(vote.epoch)));
  if (is_new && vote.leader != voter) voted_at_[voter] = {scheduler_.now(), vote.leader};
}

void SentinelChecker::on_hello(const SentinelHost& host, const std::string& text) {
  const auto hello = parse_hello(text);
  if (!hello) return fail("an unreadable hello: " + text);
  auto& [current, config] = told_epochs_[hello->run_id];
  if (hello->current_epoch < current || hello->config_epoch < config)
    fail(fmt::format("{} goes back to older epochs: {}", host.host(), text));
  current = hello->current_epoch;
  config = hello->config_epoch;
  if (hello->config_epoch == Epoch{} || alone_.contains(hello->config_epoch)) return;
  const auto [known, is_new] = primaries_.emplace(hello->config_epoch, hello->primary);
  if (known->second != hello->primary)
    fail(fmt::format("epoch {} has two primaries, {} and {}", number(hello->config_epoch),
                     known->second.host, hello->primary.host));
}

void SentinelChecker::on_role_command(const SentinelHost& host, bool is_promotion) {
  ++role_commands_;
  if (host.core().self().is_tilted) fail(fmt::format("{} changes roles in TILT", host.host()));
  if (!is_promotion) return;
  ++promotions_;
  const std::string& leader = host.core().self().run_id;
  const Epoch epoch = host.group().failover.epoch;
  const Peer* const chosen = host.group().promoted();
  Epoch& last = promoted_in_[(chosen ? *chosen : host.group().primary).address.host];
  last = std::max(last, epoch);
  const auto votes = std::ranges::count_if(votes_, [&](const auto& vote) {
    return vote.first.second == epoch && vote.second == leader;
  });
  if (static_cast<std::size_t>(votes) >= quorum::majority(sentinels_)) return;
  if (!host.group().failover.order.is_forced)
    fail(fmt::format("{} promotes in epoch {} with {} votes", host.host(), number(epoch), votes));
  alone_.insert(epoch);
}

void SentinelChecker::on_announced(const SentinelHost& host, const Announce& event) {
  const Group& group = host.group();
  const std::string& self = host.core().self().run_id;
  // A Sentinel that finds no replica forgets the order in the moment in which it is elected.
  if (event.name == "+try-failover") is_forced_[self] = group.failover.order.is_forced;
  if (event.name == "+elected-leader" && !is_forced_[self]) {
    const auto [known, is_new] = leaders_.emplace(group.failover.epoch, self);
    if (known->second != self)
      fail(fmt::format("epoch {} has two leaders", number(group.failover.epoch)));
  }
  const bool is_repair = event.name == "+convert-to-slave" || event.name == "+fix-slave-config";
  if (!is_repair || group.ballot.last().epoch <= group.config_epoch) return;
  // "slave 10.0.0.2:6379 ...": a former primary that no leader has chosen since may be converted.
  const std::size_t from = event.text.find(' ') + 1;
  const std::string server = event.text.substr(from, event.text.find(':') - from);
  if (event.name == "+convert-to-slave" && promoted_in_[server] <= group.config_epoch) return;
  const auto voted = voted_at_.find(self);
  if (voted != voted_at_.end() &&
      scheduler_.now() - voted->second.first < group.settings.failover_timeout)
    fail(fmt::format("{} repairs for epoch {} after a vote in epoch {}", host.host(),
                     number(group.config_epoch), number(group.ballot.last().epoch)));
}

// A leader that has stored no result has forgotten its failover, so its voters owe it nothing more.
void SentinelChecker::on_restart(const SentinelHost& host) {
  const std::string& id = host.core().self().run_id;
  told_clients_.erase(host.host());
  told_epochs_[id].second = {};
  if (host.group().config_epoch < host.group().ballot.last().epoch)
    std::erase_if(voted_at_, [&](const auto& each) { return each.second.second == id; });
}

void SentinelChecker::look(const SentinelHost& host) {
  const Told now{host.group().config_epoch, host.group().current_primary()};
  const auto [known, is_new] = told_clients_.emplace(host.host(), now);
  if (is_new) return;
  const Told before = std::exchange(known->second, now);
  if (alone_.contains(now.epoch)) return;
  if (now.epoch < before.epoch || (now.epoch == before.epoch && now.primary != before.primary))
    fail(fmt::format("{} tells its clients {} of epoch {} after {} of epoch {}", host.host(),
                     now.primary.host, number(now.epoch), before.primary.host,
                     number(before.epoch)));
}

}  // namespace banyan::sim
