#include "protocols/cluster/feed.h"
#include "protocols/cluster/members.h"
#include "protocols/cluster/parts_for_test.h"

namespace banyan::cluster {
namespace {

struct ClaimsOfPrimary : PartsForTest {
  ClaimsOfPrimary() : PartsForTest('a') {}
};
struct ClaimsOfReplica : PartsForTest {
  ClaimsOfReplica() : PartsForTest('y') {}
};
struct ClaimsOfAnother : PartsForTest {
  ClaimsOfAnother() : PartsForTest('c') {}
};

TEST_F(ClaimsOfAnother, the_higher_epoch_owns_a_slot_and_the_lower_is_told) {
  claim('b', 9, set({50, 199}));
  EXPECT_EQ(state.owner(50), &node('b'));
  claim('a', 1, set(slots_of('a')));
  EXPECT_EQ(state.owner(50), &node('b'));
  const auto updates = sent(MessageType::update);
  ASSERT_EQ(updates.size(), 1U);
  EXPECT_EQ(std::get<Ownership>(updates[0].body), (Ownership{Epoch{9}, id('b'), set({50, 199})}));
}

TEST_F(ClaimsOfAnother, a_primary_that_restarts_without_slots_that_it_gained_is_reminded) {
  claim('a', 9, set({0, 149}));
  Header old = header('a', 1, set(slots_of('a')));
  Step now_step = step();
  on_claims(node('a'), old, false, now_step);
  EXPECT_TRUE(sent(MessageType::update).empty()) << "the message was only delayed";
  old.marks.has_restarted = true;
  on_claims(node('a'), old, false, now_step);
  const auto updates = sent(MessageType::update);
  ASSERT_EQ(updates.size(), 1U);
  EXPECT_NE(updates[0].header.message_flags & kForgotten, 0);
  EXPECT_EQ(std::get<Ownership>(updates[0].body), (Ownership{Epoch{9}, id('a'), set({0, 149})}));
}

TEST_F(ClaimsOfPrimary, a_reminder_brings_the_slots_of_its_epoch_and_no_others) {
  claim('c', 10, set({140, 299}));
  Step now_step = step();
  on_reminder({Epoch{9}, id('a'), set({50, 149})}, now_step);
  EXPECT_EQ(node('a').config_epoch, Epoch{9});
  EXPECT_EQ(node('a').slots, set({50, 139})) << "it has given away 0 to 49, and later 140 to 149";
  on_reminder({Epoch{8}, id('a'), set({0, 149})}, now_step);
  EXPECT_EQ(node('a').slots, set({50, 139}));
}

TEST_F(ClaimsOfPrimary, a_replaced_primary_names_its_successor_to_a_replica_of_redis) {
  node('y').is_ours = false;
  claim('x', 5, set(slots_of('a')));
  const auto updates = sent(MessageType::update);
  ASSERT_EQ(updates.size(), 1U);
  EXPECT_EQ(std::get<Ownership>(updates[0].body),
            (Ownership{Epoch{5}, id('x'), set(slots_of('a'))}));
}

TEST_F(ClaimsOfPrimary, a_reminder_takes_nothing_back_from_a_successor) {
  claim('x', 5, set({0, 49}));
  Step now_step = step();
  on_reminder({Epoch{9}, id('a'), set({0, 99})}, now_step);
  EXPECT_EQ(state.owner(0), &node('x'));
}

TEST_F(ClaimsOfAnother, a_message_that_was_overtaken_changes_nothing) {
  claim('x', 5, set(slots_of('a')));
  claim('a', 5, set(slots_of('a')), 'x');
  EXPECT_EQ(node('a').primary, id('x'));
  claim('x', 1, set(slots_of('a')), 'a');
  EXPECT_TRUE(node('x').is_primary());
  EXPECT_EQ(state.owner(0), &node('x'));
  // If it is the newest statement of 'x', it is true.
  claim('x', 2, set(slots_of('b')), 'b', true);
  EXPECT_EQ(node('x').primary, id('b'));
}

// Otherwise two nodes that took each other's place would follow each other for ever.
TEST_F(ClaimsOfAnother, a_primary_claim_in_the_epoch_of_a_replica_is_older) {
  claim('a', 5, set(slots_of('b')), 'b');
  EXPECT_EQ(node('a').primary, id('b'));
  claim('a', 5, set(slots_of('a')));
  EXPECT_EQ(node('a').primary, id('b'));
  claim('a', 5, set(slots_of('a')), 0, true);
  EXPECT_TRUE(node('a').is_primary());
  claim('a', 3, set(slots_of('b')), 'b', true);
  claim('a', 5, set(slots_of('a')));
  EXPECT_EQ(node('a').primary, id('b'));
}

// 'a' raised its own epoch before it became a replica; that message arrives later, on another link.
TEST_F(ClaimsOfAnother, statements_count_in_the_order_in_which_they_were_made) {
  Header leads = header('a', 8, set(slots_of('a')));
  Header follows = header('a', 3, set(slots_of('b')), 'b');
  leads.statement = 1;
  follows.statement = 2;
  Step now_step = step();
  on_claims(node('a'), follows, false, now_step);
  on_claims(node('a'), leads, false, now_step);
  EXPECT_EQ(node('a').primary, id('b'));
  // After a restart with another clock, an answer counts nevertheless.
  node('a').answered_at = now;
  on_claims(node('a'), leads, true, now_step);
  EXPECT_TRUE(node('a').is_primary());
}

// 'x' took the place of 'a', which became its replica and took the place back. This node has missed
// the middle.
TEST_F(ClaimsOfAnother, the_winner_of_the_latest_election_gets_the_slots) {
  claim('x', 5, set(slots_of('a')));
  ASSERT_TRUE(node('x').succeeds(id('a')));
  Header again = header('a', 7, set(slots_of('a')));
  Step now_step = step();
  on_claims(node('a'), again, false, now_step);
  EXPECT_EQ(state.owner(0), &node('x')) << "a person may have raised its epoch";
  again.won_epoch = Epoch{7};
  on_claims(node('a'), again, false, now_step);
  EXPECT_EQ(state.owner(0), &node('a'));
}

// 'x' won an election and was frozen. 'a' came back, lost its place to 'y', and took it back.
TEST_F(ClaimsOfAnother, the_winner_of_an_older_election_gets_no_slots) {
  Header leads = header('a', 7, set(slots_of('a')));
  leads.won_epoch = Epoch{7};
  Step now_step = step();
  on_claims(node('a'), leads, false, now_step);
  Header late = header('x', 5, set(slots_of('a')));
  late.won_epoch = Epoch{5};
  on_claims(node('x'), late, false, now_step);
  EXPECT_FALSE(node('x').succeeds(id('a')));
  EXPECT_EQ(state.owner(0), &node('a'));
}

TEST_F(ClaimsOfPrimary, of_a_raised_epoch_are_no_victory_after_a_restart) {
  state.self().set(kMyself, true);
  state.self().config_epoch = state.current_epoch = Epoch{18};
  State again(me, 2);
  restore(parse_nodes(write_nodes(write_down(state, {now, 0}, awake()))).value(), now, awake(),
          again);
  EXPECT_EQ(tell(again).config_epoch, Epoch{18});
  EXPECT_EQ(tell(again).won_epoch, Epoch{});
}

TEST_F(ClaimsOfAnother, slots_never_go_back_to_an_older_history) {
  claim('x', 5, set(slots_of('a')));
  claim('a', 8, set(slots_of('a')));
  EXPECT_EQ(state.owner(0), &node('x'));
  claim('a', 8, set(slots_of('a')), 'x');  // now it has the data of x
  claim('a', 9, set(slots_of('a')));
  EXPECT_EQ(state.owner(0), &node('a'));
}

// 'a' has just come back, and claims slots that are being granted from one node to another.
TEST_F(ClaimsOfAnother, released_slots_do_not_go_to_a_replaced_primary) {
  claim('x', 5, set(slots_of('a')));
  claim('b', 6, set({110, 199}));
  SlotSet old = set(slots_of('a'));
  old.add({100, 109});
  claim('a', 1, old, 0, true);
  EXPECT_EQ(state.owner(100), &node('b'));
}

// 'a' got a slot before any node knew that 'x' had replaced it, so 'x' does not know of that slot.
TEST_F(ClaimsOfAnother, what_the_heir_does_not_want_stays_with_its_predecessor) {
  SlotSet more = set(slots_of('a'));
  more.add({100, 100});
  claim('a', 4, more);
  claim('x', 5, set(slots_of('a')));
  ASSERT_EQ(state.owner(100), &node('x'));
  claim('a', 4, set({100, 100}));
  EXPECT_EQ(state.owner(100), &node('x')) << "it may be on its way";
  now += 3s;
  claim('a', 4, set({100, 100}));
  EXPECT_EQ(state.owner(100), &node('a'));
}

TEST_F(ClaimsOfAnother, slots_do_not_return_to_an_earlier_predecessor) {
  claim('x', 5, set(slots_of('a')));
  claim('y', 5, set(slots_of('a')), 'x');
  claim('y', 6, set(slots_of('a')));
  claim('a', 9, set(slots_of('a')));
  EXPECT_EQ(state.owner(0), &node('y'));
}

// 'b' gave a slot to 'a' and raised its epoch later. We hear of the new epoch first, from a third
// node.
TEST_F(ClaimsOfAnother, a_slot_does_not_return_to_a_giver_with_a_raised_epoch) {
  Step now_step = step();
  on_update({Epoch{11}, id('b'), set({101, 199})}, now_step);
  SlotSet more = set(slots_of('a'));
  more.add({100, 100});
  claim('a', 10, more);
  EXPECT_EQ(state.owner(100), &node('a'));
}

TEST_F(ClaimsOfAnother, an_unclaimed_slot_stays_with_its_owner_until_another_claims_it) {
  claim('a', 1, set({1, 99}));
  EXPECT_EQ(state.owner(0), &node('a'));
  SlotSet more = set(slots_of('b'));
  more.add(Slot{0});
  claim('b', 2, more);
  EXPECT_EQ(state.owner(0), &node('b'));
}

TEST_F(ClaimsOfPrimary, it_follows_the_replica_that_took_its_place) {
  claim('x', 5, set({0, 98}));
  claim('b', 6, set({99, 199}));  // b got the last slot from x
  ASSERT_TRUE(find<Follow>());
  EXPECT_EQ(find<Follow>()->primary, id('x'));
}

// Otherwise it would go on serving these slots alone, from old data.
TEST_F(ClaimsOfPrimary, its_replica_takes_over_what_it_grants_to_others_too) {
  claim('x', 5, set({1, 99}));
  EXPECT_TRUE(state.self().slots.empty());
  EXPECT_EQ(state.self().primary, id('x'));
  EXPECT_EQ(state.owner(0), &node('x'));
}

// A redis-server that had been a primary, and a replica since, counted its old votes again.
TEST_F(ClaimsOfPrimary, it_does_not_yield_to_its_replica_in_an_epoch_of_before) {
  state.self().config_epoch = node('x').shown_epoch = Epoch{6};
  claim('x', 5, set(slots_of('a')), 0, true);
  EXPECT_TRUE(state.self().is_primary());
  EXPECT_EQ(state.self().slots.count(), 100U);
  EXPECT_FALSE(sent(MessageType::update).empty()) << "it is told";
}

// It raised its epoch when it got slots, and died. Its replica won the same epoch.
TEST_F(ClaimsOfPrimary, it_yields_to_its_replica_that_won_the_epoch_it_had_taken) {
  state.self().config_epoch = node('x').shown_epoch = Epoch{5};
  Header won = header('x', 5, set(slots_of('a')));
  won.won_epoch = Epoch{5};
  node('x').answered_at = now;
  Step now_step = step();
  on_claims(node('x'), won, true, now_step);
  EXPECT_EQ(state.self().primary, id('x'));
}

// The last writes of a replaced primary were never replicated.
TEST_F(ClaimsOfPrimary, its_data_are_no_copy_unless_it_gave_its_place) {
  claim('x', 4, set(slots_of('a')));
  ASSERT_EQ(state.self().primary, id('x'));
  EXPECT_FALSE(state.inherits);
}

TEST_F(ClaimsOfPrimary, it_yields_to_its_replica_though_it_raised_its_own_epoch) {
  Step now_step = step();
  raise_epoch(now_step);
  raise_epoch(now_step);
  claim('x', 4, set(slots_of('a')));
  EXPECT_EQ(state.self().primary, id('x'));
}

// Each node had taken the other's place, and missed that the other became a replica: both served.
TEST_F(ClaimsOfPrimary, it_yields_to_its_predecessor_that_has_followed_it_since) {
  state.self().predecessors = {id('x')};
  node('x').flags = kPrimary;
  node('x').primary = {};
  state.self().won_epoch = Epoch{5};
  claim('x', 7, set(slots_of('a')));
  Step now_step = step();
  const auto hear = [&](unsigned epoch) {
    on_successor({Epoch{epoch}, id('x'), set(slots_of('a'))}, now_step);
  };
  hear(4);
  EXPECT_FALSE(find<Follow>());
  hear(6);
  ASSERT_TRUE(find<Follow>());
  EXPECT_EQ(find<Follow>()->primary, id('x'));
  claim('x', 5, set(slots_of('a')), 'a');  // it followed us when it said that
  EXPECT_TRUE(node('x').is_primary()) << "a circle";
}

TEST_F(ClaimsOfPrimary,
       of_two_in_one_epoch_the_smaller_id_takes_a_new_one_in_touch_with_a_majority) {
  state.lease_until = now;
  claim('b', 1, set(slots_of('b')), 0, true);
  EXPECT_EQ(state.self().config_epoch, Epoch{1});
  state.lease_until = now + 1s;
  claim('b', 1, set(slots_of('b')), 0, true);
  EXPECT_EQ(state.self().config_epoch, Epoch{4});
}

// A former replica reported that its primary still was one, and the new primary followed that.
TEST_F(ClaimsOfPrimary, after_a_restart_it_ignores_old_claims_of_its_replica) {
  state.self().set(kMyself, true);
  State again(me, 2);
  restore(parse_nodes(write_nodes(write_down(state, {now, 0}, awake()))).value(), now, awake(),
          again);
  Step now_step{awake(), now, 0, again, out};
  on_update({Epoch{1}, id('x'), set(slots_of('a'))}, now_step);
  EXPECT_TRUE(again.self().is_primary());
}

TEST_F(ClaimsOfReplica, it_follows_the_successor_of_its_primary) {
  claim('x', 5, set(slots_of('a')));
  ASSERT_TRUE(find<Follow>());
  EXPECT_EQ(find<Follow>()->primary, id('x'));
  EXPECT_FALSE(state.data.is_whole);
}

// Another node had just moved a slot to the old primary.
TEST_F(ClaimsOfReplica, it_gets_what_its_predecessor_had_taken_on) {
  Step now_step = step();
  node('a').set(kFailed, true);
  take_over(Epoch{5}, now_step);
  SlotSet more = set(slots_of('a'));
  more.add(Slot{300});
  claim('a', 6, more);
  claim('a', 6, more, 'y');
  EXPECT_TRUE(state.self().slots.has(300));
  EXPECT_EQ(state.self().slots.count(), 101U);
}

// 'x' had replaced this node, and was itself replaced later; we hear of that late.
TEST_F(ClaimsOfReplica, it_does_not_yield_to_an_earlier_successor) {
  node('x').flags = kPrimary;
  node('x').primary = {};
  node('x').predecessors = {me};
  Step now_step = step();
  take_over(Epoch{5}, now_step);
  claim('x', 4, set(slots_of('a')));
  EXPECT_TRUE(state.self().is_primary());
  EXPECT_EQ(state.self().slots.count(), 100U);
}

TEST_F(ClaimsOfReplica, it_keeps_what_it_has_when_its_primary_is_replaced) {
  claim('x', 5, set(slots_of('a')));
  EXPECT_TRUE(state.inherits);
  Step now_step = step();
  follow(node('b'), now_step);
  EXPECT_FALSE(state.inherits) << "that one never had these data";
}

TEST_F(ClaimsOfReplica, it_goes_on_leading_when_its_predecessor_comes_back_elsewhere) {
  Step now_step = step();
  keep_source(now_step);
  ASSERT_TRUE(find<Follow>());
  take_over(Epoch{5}, now_step);
  out.clear();
  Header back = header('a', 1, set(slots_of('a')));
  back.address = {.host = "elsewhere", .port = 1, .bus_port = 2};
  update_address(node('a'), back, "", now_step);
  EXPECT_EQ(node('a').address.host, "elsewhere");
  EXPECT_FALSE(find<Follow>());
}

TEST_F(ClaimsOfReplica, it_leaves_a_primary_that_became_a_replica) {
  node('a').flags = kReplica;
  node('a').slots = {};
  node('a').primary = id('b');
  Step now_step = step();
  leave_sub_replica(now_step);
  EXPECT_EQ(state.self().primary, id('b'));
}

}  // namespace
}  // namespace banyan::cluster
