#include "protocols/replication/safekeeping.h"

#include "protocols/replication/replica_link_for_test.h"

namespace banyan::replication::link {
namespace {

struct SafekeepingTest : ReplicaLinkTest {
  static std::string id_in(char group, char random) {
    return quorum::Lineage{std::string(12, group), 1}.mark(std::string(40, random));
  }
  const std::string own = id_in('a', '1');
  const quorum::Offer old_snapshot{id_in('a', '2'), 300, own, 300};
  const quorum::Offer stranger{id_in('b', '2'), 9000};
  Safekeeping& keeping = link.safekeeping();
  std::vector<LogLine> lines;

  SafekeepingTest() {
    keeping.start(false, now);
    keeping.set_last_write(500);
  }
  bool refuses(const quorum::Offer& offer) {
    return keeping.refuse(offer, own, now, lines).has_value();
  }
};

TEST_F(SafekeepingTest, the_link_claims_and_leaves_before_a_snapshot_with_less) {
  keeping.on_watched(now);
  follow(Position{own, 700});
  after(Connected{});
  after_line("+PONG");
  EXPECT_EQ(commands().back().back(), "keeps=500");
  after_line("+OK");
  after_line("+OK");
  after(ReplyLine{"+FULLRESYNC " + old_snapshot.replid + " 300 " + own + " 300"});
  EXPECT_TRUE(find<Disconnect>() && !find<HistoryRefused>());
  EXPECT_TRUE(said("lacks writes that this replica has"));
  EXPECT_EQ(link.position(), (Position{own, 700}));
  expect_retry_after_pause();
}

TEST_F(SafekeepingTest, a_plain_replica_waits_for_sentinels_only_just_after_its_start) {
  EXPECT_TRUE(refuses(stranger));
  EXPECT_EQ(keeping.claim(now), Claim{});
  Safekeeping in_step = keeping;
  in_step.on_in_step();
  EXPECT_FALSE(in_step.refuse(stranger, own, now, lines));
  now += Safekeeping::kFoundWithin;
  EXPECT_FALSE(refuses(stranger));
}

TEST_F(SafekeepingTest, it_refuses_as_long_as_sentinels_speak_and_says_so_once_a_minute) {
  keeping.on_watched(now);
  now += 1h;  // it was cut off from everything
  for (int second = 0; second < 150; ++second, now += 1s) {
    ASSERT_TRUE(refuses(stranger));
    keeping.on_watched(now);
  }
  EXPECT_EQ(lines.size(), 3U);
  EXPECT_EQ(keeping.refusal(), quorum::Shortfall::other_group);
  now += Safekeeping::kAbandonedAfter;
  EXPECT_FALSE(refuses(stranger));
  EXPECT_TRUE(lines.back().text.contains("gives its data up"));
}

TEST_F(SafekeepingTest, a_redis_is_copied_unless_it_has_shown_an_offset_below_our_last_write) {
  keeping.on_watched(now);
  const std::string promoted(40, '3'), restarted(40, '4');
  EXPECT_FALSE(refuses({promoted, 500}));
  EXPECT_TRUE(refuses({restarted, 499}));
  EXPECT_TRUE(refuses({restarted, 9000}));
  EXPECT_FALSE(refuses({promoted, 9000}));
}

TEST_F(SafekeepingTest, an_order_holds_until_the_replica_is_in_step) {
  keeping.on_watched(now);
  keeping.on_order(Order::person);
  EXPECT_FALSE(refuses(old_snapshot));
  EXPECT_EQ(keeping.claim(now), Claim{});
  keeping.on_order(Order::failover);
  EXPECT_FALSE(refuses(old_snapshot));
  EXPECT_EQ(keeping.claim(now), (Claim{500, true}));
  keeping.on_in_step();
  EXPECT_TRUE(refuses(old_snapshot));
  keeping.set_last_write(std::nullopt);
  EXPECT_FALSE(refuses(old_snapshot));
}

TEST_F(SafekeepingTest, a_failover_among_those_that_lack_the_writes_decides_nothing) {
  const std::string promoted = quorum::Lineage::of(own).promoted().mark(std::string(40, '3'));
  const quorum::Offer heir{promoted, 900, old_snapshot.replid, 800};
  keeping.on_watched(now);
  ASSERT_TRUE(refuses(old_snapshot));
  keeping.on_order(Order::failover);
  EXPECT_FALSE(Safekeeping(keeping).refuse({promoted, 900, own, 490}, own, now, lines))
      << "a replica of our own history was promoted";
  EXPECT_TRUE(refuses(heir));
  keeping.on_repeated_order(Order::failover);
  EXPECT_TRUE(refuses(heir));
  keeping.on_repeated_order(Order::person);
  EXPECT_FALSE(refuses(heir));
}

TEST_F(SafekeepingTest, a_failover_among_servers_that_have_started_afresh_decides_nothing) {
  quorum::Offer fresh{id_in('b', '3'), 100, id_in('b', '2'), 50};
  keeping.on_watched(now);
  keeping.on_order(Order::failover);
  EXPECT_FALSE(refuses(fresh)) << "it is a former primary, which may have returned empty itself";
  keeping.on_in_step();
  keeping.on_order(Order::failover);
  EXPECT_FALSE(refuses(stranger)) << "that history is the longer one";
  EXPECT_TRUE(refuses(fresh));
  fresh.end = 9000;
  keeping.on_repeated_order(Order::failover);
  EXPECT_TRUE(refuses(fresh));
  keeping.on_repeated_order(Order::person);
  EXPECT_FALSE(refuses(fresh));
}

TEST_F(SafekeepingTest, a_person_who_repeats_the_primary_decides_only_after_a_refusal) {
  keeping.on_watched(now);
  keeping.on_repeated_order(Order::person);
  EXPECT_TRUE(refuses(old_snapshot));
  keeping.on_repeated_order(Order::person);
  EXPECT_FALSE(refuses(old_snapshot));
}

TEST_F(SafekeepingTest, a_primary_that_has_stepped_down_goes_on_hearing_the_claim) {
  keeping.on_watched(now);
  follow(Position{own, 700});
  after(Connected{});
  after_line("-STALE A replica has newer data");
  EXPECT_EQ(commands().back().back(), "keeps=500");
}

TEST_F(SafekeepingTest, a_replica_that_cannot_lead_keeps_its_data_but_claims_nothing) {
  keeping.on_watched(now);
  keeping.set_may_lead(false);
  EXPECT_EQ(keeping.claim(now), Claim{});
  EXPECT_TRUE(refuses(old_snapshot));
}

TEST_F(SafekeepingTest, a_claim_outdoes_a_member_with_less_but_no_stranger) {
  const Claim claim{500};
  EXPECT_TRUE(claim.outdoes(old_snapshot, false, own));
  EXPECT_TRUE(claim.outdoes(stranger, true, own));
  EXPECT_FALSE(claim.outdoes(stranger, false, own));
  EXPECT_FALSE(claim.outdoes({id_in('a', '3'), 300}, true, own)) << "it has founded the group";
  EXPECT_FALSE((Claim{500, true}.outdoes(stranger, true, own))) << "it has written more since";
  for (const Claim each : {claim, Claim{0, true}, Claim{}})
    EXPECT_EQ(Claim::parse(each.text()), each);
  EXPECT_EQ(Claim::parse("keeps=-1"), Claim{});
  EXPECT_EQ(Claim::parse("eof"), std::nullopt);
}

}  // namespace
}  // namespace banyan::replication::link
