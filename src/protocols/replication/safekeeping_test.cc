#include "protocols/replication/safekeeping.h"

#include "protocols/quorum/lineage.h"
#include "protocols/replication/replica_link_for_test.h"

namespace banyan::replication::link {
namespace {

using quorum::History;
using quorum::Tenure;

struct SafekeepingTest : ReplicaLinkTest {
  static std::string id_in(char group, char random, std::uint32_t term = 1) {
    return quorum::Lineage{std::string(12, group), term}.mark(std::string(40, random));
  }
  static History written(std::vector<Position> line) { return {line, line.back()}; }
  const std::string id = id_in('a', '1');
  const History own{{{id, 700}}, Position{id, 500}};
  const History old_snapshot = written({{id, 300}, {id_in('a', '2'), 300}});
  const History stranger = written({{id_in('b', '2'), 9000}});
  Safekeeping& keeping = link.safekeeping();
  std::vector<LogLine> lines;

  SafekeepingTest() {
    keeping.start(own, false, now);
    keeping.set_history(own);
  }
  bool refuses(const History& offer) { return keeping.refuses(offer, false, now, lines); }
  void answer_psync(const std::string& more) {
    keeping.on_watched(now);
    follow(Position{id, 700});
    after(Connected{});
    after_line("+PONG");
    EXPECT_EQ(commands().back().back(), "keeps=500");
    after_line("+OK");
    after_line("+OK");
    after(ReplyLine{"+FULLRESYNC " + id_in('a', '2') + " 300 " + id + " 300" + more});
  }
};

TEST_F(SafekeepingTest, the_link_claims_and_leaves_before_a_snapshot_with_less) {
  answer_psync("");
  EXPECT_TRUE(find<Disconnect>() && !find<HistoryRefused>());
  EXPECT_TRUE(said("lacks writes that this replica has"));
  EXPECT_EQ(link.position(), (Position{id, 700}));
  expect_retry_after_pause();
}

TEST_F(SafekeepingTest, it_takes_data_that_a_person_has_chosen_and_asks_for_a_file_first) {
  answer_psync(" ordered");
  EXPECT_TRUE(!find<Disconnect>() && find<HistoryRefused>());
}

TEST_F(SafekeepingTest, a_plain_replica_waits_for_sentinels_only_just_after_its_start) {
  EXPECT_TRUE(refuses(stranger));
  EXPECT_FALSE(keeping.claims(now));
  Safekeeping in_step = keeping;
  in_step.on_in_step();
  EXPECT_FALSE(in_step.refuses(stranger, false, now, lines));
  now += Safekeeping::kFoundWithin;
  EXPECT_FALSE(refuses(stranger));
}

TEST_F(SafekeepingTest, it_refuses_only_as_long_as_a_verdict_can_come) {
  keeping.on_watched(now);
  now += 1h;  // it was cut off from everything
  for (int second = 0; second < 150; ++second, now += 1s) {
    ASSERT_TRUE(refuses(stranger));
    keeping.on_order_pending(now);
  }
  EXPECT_EQ(lines.size(), 1U);
  EXPECT_TRUE(keeping.refusal()->is_of_other_group);
  now += Safekeeping::kFailoverTimeout;
  keeping.on_watched(now);  // by Sentinels that give no verdicts
  EXPECT_FALSE(refuses(stranger));
  EXPECT_FALSE(refuses(stranger)) << "a synchronisation that fails does not begin a new refusal";
}

TEST_F(SafekeepingTest, a_later_term_is_no_verdict) {
  keeping.on_watched(now);
  EXPECT_FALSE(refuses(written({{id, 500}, {id_in('a', '3', 2), 900}})));
  EXPECT_TRUE(refuses(written({{id, 499}, {id_in('a', '3', 2), 900}})));
}

TEST_F(SafekeepingTest, a_redis_is_copied_unless_it_has_shown_an_offset_below_our_last_write) {
  keeping.on_watched(now);
  const std::string promoted(40, '3'), restarted(40, '4');
  EXPECT_FALSE(refuses(written({{promoted, 500}})));
  EXPECT_TRUE(refuses(written({{restarted, 499}})));
  EXPECT_TRUE(refuses(written({{restarted, 9000}})));
}

TEST_F(SafekeepingTest, an_order_holds_until_the_replica_is_in_step) {
  keeping.on_watched(now);
  keeping.on_order(Order::person, false);
  EXPECT_FALSE(refuses(old_snapshot) || keeping.claims(now));
  keeping.on_order(Order::failover, false);
  EXPECT_FALSE(refuses(old_snapshot));
  EXPECT_TRUE(keeping.claims(now));
  keeping.on_in_step();
  EXPECT_TRUE(refuses(old_snapshot));
  keeping.set_history({own.line});
  EXPECT_FALSE(refuses(old_snapshot) || keeping.claims(now));
}

TEST_F(SafekeepingTest, to_repeat_the_primary_decides_only_after_a_refusal) {
  keeping.on_watched(now);
  for (const Order order : {Order::person, Order::failover}) {
    keeping.on_in_step();
    keeping.on_repeated_order(order);
    EXPECT_TRUE(refuses(old_snapshot));
    keeping.on_repeated_order(order);
    EXPECT_FALSE(refuses(old_snapshot));
  }
}

TEST_F(SafekeepingTest, a_primary_that_has_stepped_down_goes_on_hearing_the_claim) {
  keeping.on_watched(now);
  follow(Position{id, 700});
  after(Connected{});
  after_line("-STALE A replica has newer data");
  EXPECT_EQ(commands().back().back(), "keeps=500");
}

TEST_F(SafekeepingTest, a_replica_that_cannot_lead_waits_for_the_verdict_but_claims_nothing) {
  keeping.on_watched(now);
  keeping.set_may_lead(false);
  EXPECT_FALSE(keeping.claims(now));
  EXPECT_TRUE(refuses(old_snapshot));
}

TEST_F(SafekeepingTest, a_restarted_primary_is_settled_by_its_first_write_or_by_an_order) {
  keeping.start(own, true, now);
  EXPECT_EQ(keeping.tenure(own, now + 24h), Tenure::restarted);
  EXPECT_EQ(keeping.tenure(written({{id, 700}, {id_in('a', '2'), 800}}), now), Tenure::settled);
  keeping.on_order(Order::person, true);
  EXPECT_EQ(keeping.tenure(own, now), Tenure::ordered);
  keeping.on_order(Order::failover, true);
  EXPECT_EQ(keeping.tenure(own, now), Tenure::settled);
}

TEST_F(SafekeepingTest, a_primary_without_files_stays_blank_for_a_while_in_spite_of_writes) {
  keeping.start({}, true, now);
  EXPECT_EQ(keeping.tenure(stranger, now + quorum::kYoung - 1s), Tenure::blank);
  EXPECT_EQ(keeping.tenure(stranger, now + quorum::kYoung), Tenure::settled);
  keeping.on_given_way(now + 20s);
  EXPECT_EQ(keeping.tenure(stranger, now + quorum::kYoung), Tenure::blank);
}

}  // namespace
}  // namespace banyan::replication::link
