#include "node/replication/voter_messages.h"

namespace banyan::node {

namespace {
constexpr std::size_t kShortAnswerItems = 8, kAnswerItems = 13;
}  // namespace

std::vector<std::string> VoterQuestion::words(bool is_short) const {
  const char* const name = kind == Kind::state   ? "STATE"
                           : kind == Kind::leads ? "LEADS"
                                                 : "PROMISE";
  const std::string epoch = std::to_string(number(claim.epoch));
  if (!is_short)
    return {"QUORUM",
            "GROUP",
            name,
            epoch,
            claim.candidate.empty() ? "-" : claim.candidate,
            std::to_string(end),
            to_text(roster)};
  if (kind == Kind::state) return {"QUORUM", name};
  if (kind == Kind::promise) return {"QUORUM", name, epoch, claim.candidate};
  return {"QUORUM", name, epoch, claim.candidate, std::to_string(end)};
}

void write_voter_answer(resp::ReplyWriter& reply, Bytes run_id, const quorum_mode::Answer& answer) {
  reply.array(answer.roster ? kAnswerItems : kShortAnswerItems);
  reply.bulk(run_id);
  reply.integer(static_cast<std::int64_t>(number(answer.promised.epoch)));
  reply.bulk(answer.promised.candidate);
  reply.integer(static_cast<std::int64_t>(number(answer.rank.epoch)));
  reply.integer(answer.rank.offset);
  reply.integer(answer.is_sure ? 1 : 0);
  reply.integer(answer.has_leader ? 1 : 0);
  reply.bulk(quorum_mode::to_text(answer.voters));
  if (!answer.roster) return;
  reply.bulk(to_text(*answer.roster));
  reply.bulk(answer.name);
  reply.integer(answer.is_ordered ? 1 : 0);
  reply.integer(answer.is_candidate ? 1 : 0);
  reply.integer(answer.has_slots ? 1 : 0);
}

std::optional<quorum_mode::Answer> parse_voter_answer(const resp::Value& value) {
  const auto& items = value.items;
  if (items.size() != kShortAnswerItems && items.size() < kAnswerItems) return std::nullopt;
  const auto is_epoch = [&](std::size_t i) {
    return items[i].integer >= 0 && quorum::Epoch(items[i].integer) <= quorum_mode::kLastEpoch;
  };
  auto voters = quorum_mode::parse_names(items[7].text);
  if (!is_epoch(1) || !is_epoch(3) || items[4].integer < 0 || !voters) return std::nullopt;
  quorum_mode::Answer answer{.promised = {quorum::Epoch(items[1].integer), items[2].text},
                             .rank = {quorum::Epoch(items[3].integer), items[4].integer},
                             .is_sure = items[5].integer == 1,
                             .has_leader = items[6].integer == 1,
                             .voters = *std::move(voters)};
  if (items.size() == kShortAnswerItems) return answer;
  answer.roster = quorum_mode::parse_roster(items[8].text);
  if (!answer.roster) return std::nullopt;
  answer.name = items[9].text;
  answer.is_ordered = items[10].integer == 1;
  answer.is_candidate = items[11].integer == 1;
  answer.has_slots = items[12].integer == 1;
  return answer;
}

}  // namespace banyan::node
