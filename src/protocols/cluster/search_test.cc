#include "protocols/cluster/search.h"

#include "protocols/cluster/links.h"
#include "protocols/cluster/members.h"
#include "protocols/cluster/parts_for_test.h"

namespace banyan::cluster {
namespace {

// A stranger has answered at the address of b.
struct LostMember : PartsForTest {
  LostMember() : PartsForTest('a') {
    Step now_step = step();
    node('b').labels.hostname = "name-of-b";
    (void)on_introduced(node('b'), header('z', 1, {}), "b", now_step);
  }
  const Connect* search_after(Duration length) {
    now += length;
    out.clear();
    Step now_step = step();
    keep_searching(now_step);
    return find<Connect>();
  }
  void answer_as(char who) {
    const auto pong = std::make_shared<const Message>(Message{header(who, 1, {}), Gossip{}});
    Step now_step = step();
    EXPECT_TRUE(on_search_event(Received{{node('b').search_link}, "new", "a", pong}, now_step));
  }
};

TEST_F(LostMember, is_found_by_its_name_if_it_answers_with_its_id) {
  ASSERT_TRUE(search_after(1s));
  EXPECT_EQ(find<Connect>()->to.host, "name-of-b");
  answer_as('z');
  EXPECT_TRUE(node('b').has(kNoAddress));
  EXPECT_EQ(state.find(id('z')), nullptr);
  ASSERT_TRUE(search_after(1s));
  answer_as('b');
  EXPECT_FALSE(node('b').has(kNoAddress));
  EXPECT_EQ(node('b').address.host, "new");
}

TEST_F(LostMember, is_searched_for_once_at_a_time) {
  ASSERT_TRUE(search_after(1s));
  EXPECT_FALSE(search_after(2s));
  EXPECT_TRUE(search_after(3s));
  EXPECT_TRUE(find<Disconnect>());
}

TEST_F(LostMember, falls_silent_so_that_its_replica_can_take_over) {
  now += 2s;
  Step now_step = step();
  keep_links(now_step);
  keep_links(now_step);
  EXPECT_TRUE(node('b').has(kSilent));
  EXPECT_NE(std::ranges::find(state.gossip, id('b'), &GossipEntry::id), state.gossip.end());
}

}  // namespace
}  // namespace banyan::cluster
