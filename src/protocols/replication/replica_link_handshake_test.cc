#include "protocols/quorum/lineage.h"
#include "protocols/replication/replica_link_for_test.h"

namespace banyan::replication {
namespace {

using namespace link;

TEST_F(ReplicaLinkTest, a_primary_does_nothing) {
  after(100s);
  EXPECT_TRUE(actions.empty());
  for (const Event& event :
       {Event(Connected{}), Event(Closed{}), Event(ReplyLine{"+OK"}), Event(StreamApplied{5}),
        Event(SnapshotLoaded{}), Event(OldDataDropped{}), Event(AckRequested{}),
        Event(TopologyChanged{})}) {
    after(event);
    EXPECT_TRUE(actions.empty());
    EXPECT_EQ(link.state(), State::none);
  }
}

TEST_F(ReplicaLinkTest, connects_at_once_when_told_its_primary) {
  follow();
  ASSERT_TRUE(find<Connect>());
  EXPECT_EQ(find<Connect>()->primary, (Address{"10.0.0.1", 6379}));
  EXPECT_TRUE(said("Connecting to the primary 10.0.0.1:6379"));
  EXPECT_STREQ(role_name(link.state()), "connecting");
}

TEST_F(ReplicaLinkTest, a_refusal_from_before_the_primary_was_ready_causes_no_pause) {
  until_psync();
  after(PrimaryReady{});
  after_line("-NOMASTERLINK Can't SYNC while not connected with my master");
  EXPECT_TRUE(find<Connect>());
  after(ConnectFailed{"refused"});
  expect_retry_after_pause();
}

TEST_F(ReplicaLinkTest, sends_the_whole_handshake_in_the_order_of_redis) {
  link.set_settings({.listening_port = 6380,
                     .announce_ip = "1.2.3.4",
                     .user = "u",
                     .password = "p",
                     .version = "7.2.5"});
  follow();
  after(Connected{});
  EXPECT_EQ(commands(), (std::vector<Words>{{"PING"}}));
  after_line("-NOAUTH Authentication required.");
  EXPECT_EQ(commands(), (std::vector<Words>{{"AUTH", "u", "p"},
                                            {"REPLCONF", "listening-port", "6380"},
                                            {"REPLCONF", "ip-address", "1.2.3.4"},
                                            {"REPLCONF",
                                             "capa",
                                             "eof",
                                             "capa",
                                             "psync2",
                                             "capa",
                                             "history",
                                             "capa",
                                             "filters",
                                             "capa",
                                             "banyan-json",
                                             "capa",
                                             "banyan-vector-sets",
                                             "capa",
                                             "banyan-suggestions",
                                             "capa",
                                             "banyan-arrays",
                                             "capa",
                                             "banyan-t-digests",
                                             "capa",
                                             "banyan-time-series",
                                             "capa",
                                             "banyan-exact-vectors",
                                             "capa",
                                             "rdb-14",
                                             "capa",
                                             "banyan-indexes-2"},
                                            {"REPLCONF", "version", "7.2.5"}}));
  for (State state : {State::auth_sent, State::port_sent, State::ip_sent, State::capa_sent,
                      State::version_sent}) {
    EXPECT_EQ(link.state(), state);
    EXPECT_STREQ(role_name(link.state()), "handshake");
    after_line("+OK");
  }
  EXPECT_EQ(commands(), (std::vector<Words>{{"PSYNC", "?", "-1"}}));
}

TEST_F(ReplicaLinkTest, settings_changed_in_mid_handshake_wait_for_the_next_connection) {
  follow();
  after(Connected{});
  link.set_settings({.password = "new"});
  after_line("+PONG");
  EXPECT_EQ(link.state(), State::port_sent);
}

TEST_F(ReplicaLinkTest, every_error_reply_to_ping_but_those_about_rights_is_a_reason_to_retry) {
  for (const char* good :
       {"+PONG", "+whatever", "-NOAUTH x", "-NOPERM x", "-ERR operation not permitted"}) {
    link = ReplicaLink{{}};
    follow();
    after(Connected{});
    after_line(good);
    EXPECT_EQ(link.state(), State::port_sent) << good;
  }
  for (const char* bad : {"-LOADING x", "-ERR x", "HTTP/1.1 400 Bad Request", "$5", ":1", "*0"}) {
    link = ReplicaLink{{}};
    follow();
    after(Connected{});
    after_line(bad);
    EXPECT_TRUE(find<Disconnect>()) << bad;
    EXPECT_TRUE(said(std::string("replied to PING with an error: '") + bad));
    expect_retry_after_pause();
  }
}

TEST_F(ReplicaLinkTest, a_wrong_password_is_logged_and_tried_again) {
  link.set_settings({.password = "p"});
  follow();
  after(Connected{});
  after_line("+PONG");
  EXPECT_EQ(commands()[0], (Words{"AUTH", "p"}));
  after_line("-WRONGPASS invalid username-password pair");
  EXPECT_TRUE(said("rejected the login (check masteruser and masterauth): -WRONGPASS invalid"));
  expect_retry_after_pause();
}

TEST_F(ReplicaLinkTest, names_a_missing_password) {
  follow();
  after(Connected{});
  after_line("-NOAUTH Authentication required.");
  EXPECT_TRUE(said("requires a password, but masterauth is not set"));
  after_line("-NOAUTH Authentication required.");
  EXPECT_EQ(link.trouble().error().cause(), "NOAUTH Authentication required.");
  expect_retry_after_pause();
}

TEST_F(ReplicaLinkTest, a_primary_that_knows_no_replconf_is_still_a_primary) {
  link.set_settings({.announce_ip = "1.2.3.4", .version = "7.2.5"});
  follow();
  after(Connected{});
  after_line("+PONG");
  for (const char* what : {"listening-port", "ip-address", "capa", "version"}) {
    after_line("-ERR unknown command");
    EXPECT_TRUE(said(std::string("does not accept REPLCONF ") + what +
                     "; continuing without it: -ERR unknown command"));
  }
  EXPECT_EQ(link.state(), State::psync_sent);
}

TEST_F(ReplicaLinkTest, asks_for_the_byte_after_the_last_it_holds) {
  follow(Position{kIdA, 700});
  EXPECT_TRUE(said("This server keeps its replication position"));
  link = ReplicaLink{{}};
  until_psync(Position{kIdA, 700});
  EXPECT_EQ(commands(), (std::vector<Words>{{"PSYNC", kIdA, "701"}}));
  EXPECT_TRUE(said("resume the replication history " + kIdA + " at offset 701."));
}

TEST_F(ReplicaLinkTest, continues_and_acknowledges_at_once) {
  until_streaming();
  EXPECT_TRUE(said(
      "Successful partial resynchronization: the primary 10.0.0.1:6379 resumes after offset 700."));
  EXPECT_EQ(find<ResumeStream>()->position, (Position{kIdA, 700}));
  EXPECT_EQ(find<SendAck>()->offset, 700);
  EXPECT_FALSE(find<AdoptId>());
  EXPECT_STREQ(role_name(link.state()), "connected");
}

TEST_F(ReplicaLinkTest, takes_a_new_id_before_the_stream_resumes) {
  until_psync(Position{kIdA, 700});
  after(ReplyLine{"+CONTINUE " + kIdB});
  EXPECT_TRUE(said("The primary has a new replication id, " + kIdB));
  EXPECT_EQ(find<AdoptId>()->replid, kIdB);
  EXPECT_EQ(find<ResumeStream>()->position, (Position{kIdB, 700}));
  const auto index = [&](auto* found) {
    return std::find_if(actions.begin(), actions.end(), [&](const Action& a) {
      return std::holds_alternative<std::remove_cvref_t<decltype(*found)>>(a);
    });
  };
  EXPECT_LT(index(find<AdoptId>()), index(find<ResumeStream>()));
}

TEST_F(ReplicaLinkTest, a_bare_continue_keeps_the_id) {
  until_psync(Position{kIdA, 700});
  after_line("+CONTINUE");
  EXPECT_EQ(link.state(), State::streaming);
  EXPECT_EQ(link.position(), (Position{kIdA, 700}));
}

TEST_F(ReplicaLinkTest, nonsense_about_continuing_is_refused) {
  for (const std::string& line :
       {std::string("+CONTINUE "), "+CONTINUE" + kIdB, "+CONTINUE " + kIdB + "x",
        "+CONTINUE " + std::string(40, '\t'), std::string("+CONTINUED")}) {
    link = ReplicaLink{{}};
    until_psync(Position{kIdA, 700});
    after(ReplyLine{line});
    EXPECT_TRUE(said("sent an invalid reply to PSYNC: "));
    EXPECT_EQ(link.position(), (Position{kIdA, 700}));
    expect_retry_after_pause();
  }
}

TEST_F(ReplicaLinkTest, continue_is_refused_by_a_replica_without_data) {
  until_psync();
  after(ReplyLine{"+CONTINUE " + kIdA});
  EXPECT_FALSE(find<ResumeStream>());
  expect_retry_after_pause();
}

TEST_F(ReplicaLinkTest, nonsense_about_full_resync_is_refused) {
  for (const std::string& line :
       {std::string("+FULLRESYNC"), std::string("+FULLRESYNC "), "+FULLRESYNC " + kIdA,
        "+FULLRESYNC " + kIdA + " ", "+FULLRESYNC " + kIdA + " -1",
        "+FULLRESYNC " + kIdA + " 9223372036854775807", "+FULLRESYNC " + kIdA + " 1x",
        "+FULLRESYNC  " + kIdA + " 1", std::string("+FULLRESYNC abc 5"),
        "+FULLRESYNC" + kIdA + " 51", "+FULLRESYNC " + kIdA + " 5 " + kIdB}) {
    link = ReplicaLink{{}};
    until_psync(Position{kIdB, 70});
    after(ReplyLine{line});
    EXPECT_TRUE(said("sent a malformed +FULLRESYNC reply.")) << line;
    EXPECT_EQ(link.position(), (Position{kIdB, 70}));
    expect_retry_after_pause();
  }
}

TEST_F(ReplicaLinkTest, a_voter_that_fetches_takes_no_snapshot_with_less_than_it_was_told_of) {
  const auto takes = [&](const std::string& line) {
    link = ReplicaLink{{.epoch_min = 2, .fetches_to = 500}};
    until_psync(Position{kIdB, 70});
    after(ReplyLine{line});
    return link.state() == State::awaiting_snapshot;
  };
  EXPECT_FALSE(takes("+FULLRESYNC " + kIdA + " 0"));
  EXPECT_FALSE(takes("+FULLRESYNC " + quorum::with_epoch(kIdA, 1) + " 900"));
  EXPECT_FALSE(takes("+FULLRESYNC " + quorum::with_epoch(kIdA, 2) + " 499"));
  EXPECT_TRUE(takes("+FULLRESYNC " + quorum::with_epoch(kIdA, 2) + " 500"));
  EXPECT_TRUE(takes("+FULLRESYNC " + quorum::with_epoch(kIdA, 3) + " 400"));
}

TEST_F(ReplicaLinkTest, comes_back_later_to_a_primary_that_is_busy) {
  for (const char* line : {"-NOMASTERLINK Can't SYNC while not connected with my master",
                           "-LOADING Redis is loading the dataset in memory"}) {
    link = ReplicaLink{{}};
    until_psync();
    after_line(line);
    EXPECT_TRUE(said("is unable to PSYNC at present; retrying later: "));
    EXPECT_TRUE(commands().empty());
    expect_retry_after_pause();
  }
}

TEST_F(ReplicaLinkTest, falls_back_to_sync_and_then_knows_no_position) {
  until_psync(Position{kIdB, 70});
  after_line("-ERR unknown command 'PSYNC'");
  EXPECT_TRUE(said("refused PSYNC: -ERR unknown"));
  EXPECT_TRUE(said("Falling back to the older command SYNC."));
  EXPECT_EQ(commands(), (std::vector<Words>{{"SYNC"}}));
  after_line("$10");
  EXPECT_FALSE(find<BeginSnapshot>()->position);
  after(SnapshotProgress{10});
  after(SnapshotReceived{1});
  after(SnapshotLoaded{1, ""});
  EXPECT_FALSE(find<AdoptSnapshot>()->position);
  EXPECT_EQ(link.state(), State::streaming);
  EXPECT_FALSE(find<SendAck>());
  after(StreamApplied{99});
  after(5s);
  EXPECT_TRUE(actions.empty()) << "acknowledged to a primary that knows no offsets";
  after(Closed{});
  EXPECT_EQ(link.position(), std::nullopt);
}

TEST_F(ReplicaLinkTest, says_why_a_primary_that_wants_a_password_gets_nowhere) {
  until_psync();
  after_line("-NOAUTH Authentication required.");
  EXPECT_TRUE(said("sent an invalid reply to PSYNC: -NOAUTH"));
  after_line("-NOAUTH Authentication required.");
  EXPECT_TRUE(said("cancelled the full synchronisation: NOAUTH Authentication required."));
  expect_retry_after_pause();
}

}  // namespace
}  // namespace banyan::replication
