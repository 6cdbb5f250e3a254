#include "protocols/replication/replica_link_for_test.h"

namespace banyan::replication {
namespace {

using namespace link;

TEST_F(ReplicaLinkTest, a_full_sync_goes_through_all_its_steps) {
  until_psync(Position{kIdB, 70});
  after(ReplyLine{"+FULLRESYNC " + kIdA + " 500"});
  EXPECT_TRUE(said("full synchronisation with replication id " + kIdA + " at offset 500."));
  EXPECT_STREQ(role_name(link.state()), "sync");
  after_line("");
  EXPECT_TRUE(actions.empty());
  after_line("$1000");
  EXPECT_TRUE(said("Receiving a snapshot of 1000 bytes from the primary, and storing it on disk."));
  EXPECT_EQ(find<BeginSnapshot>()->position, (Position{kIdA, 500}));
  EXPECT_EQ(find<BeginSnapshot>()->length, 1000);
  after(SnapshotProgress{400});
  EXPECT_EQ(link.snapshot_received(), 400);
  after(SnapshotReceived{1});
  EXPECT_EQ(find<LoadSnapshot>()->number, 1);
  EXPECT_EQ(link.position(), (Position{kIdB, 70})) << "the old data is still the data";
  after(SnapshotLoaded{1, ""});
  EXPECT_EQ(find<AdoptSnapshot>()->position, (Position{kIdA, 500}));
  EXPECT_EQ(find<ResumeStream>()->position, (Position{kIdA, 500}));
  EXPECT_EQ(find<SendAck>()->offset, 500);
  EXPECT_TRUE(said("Finished with success"));
  EXPECT_EQ(link.position(), (Position{kIdA, 500}));
}

TEST_F(ReplicaLinkTest, says_what_the_primary_has_of_our_history_before_it_is_replaced) {
  until_psync(Position{kIdB, 70});
  after(ReplyLine{"+FULLRESYNC " + kIdA + " 500 " + kIdB + " 60"});
  EXPECT_EQ(find<HistoryRefused>()->theirs, (std::vector<Position>{{kIdA, 500}, {kIdB, 60}}));
  link = ReplicaLink{{}};
  until_psync(Position{kIdB, 70});
  after(ReplyLine{"+FULLRESYNC " + kIdA + " 500"});
  EXPECT_EQ(find<HistoryRefused>()->theirs, (std::vector<Position>{{kIdA, 500}}));
  link = ReplicaLink{{}};
  until_psync();
  after(ReplyLine{"+FULLRESYNC " + kIdA + " 500"});
  EXPECT_FALSE(find<HistoryRefused>()) << "we have none";
}

TEST_F(ReplicaLinkTest, a_streamed_snapshot_is_announced_by_its_mark) {
  link.set_settings({.load_from_socket = true});
  until_psync();
  after(ReplyLine{"+FULLRESYNC " + kIdA + " 500"});
  after(ReplyLine{"$EOF:" + kIdB});
  EXPECT_TRUE(
      said("Receiving a streamed snapshot from the primary, and loading it as it arrives."));
  EXPECT_TRUE(said("Loading DB in memory"));
  EXPECT_EQ(find<BeginSnapshot>()->mark, kIdB);
  EXPECT_EQ(link.snapshot_length(), -1);
}

TEST_F(ReplicaLinkTest, nonsense_instead_of_a_snapshot_is_refused) {
  for (const std::string& line :
       {std::string("$"), std::string("$-1"), std::string("$12x"),
        std::string("$99999999999999999999"), std::string("$EOF:short"), "$EOF:" + kIdA + "x",
        std::string("+OK"), std::string("*1"), std::string("\x01\x02")}) {
    link = ReplicaLink{{}};
    until_psync(Position{kIdB, 70});
    after(ReplyLine{"+FULLRESYNC " + kIdA + " 500"});
    after(ReplyLine{line});
    EXPECT_TRUE(said(line[0] == '$' ? "sent an invalid snapshot length" : "Expected a snapshot"))
        << line;
    EXPECT_FALSE(find<BeginSnapshot>());
    EXPECT_EQ(link.position(), (Position{kIdB, 70}));
    expect_retry_after_pause();
  }
}

TEST_F(ReplicaLinkTest, log_lines_carry_no_control_characters) {
  follow();
  after(Connected{});
  after(ReplyLine{"-ERR \x1b[2J\r" + std::string(2000, 'x')});
  for (const Action& action : actions) {
    if (const LogLine* log = std::get_if<LogLine>(&action)) {
      EXPECT_LT(log->text.size(), 400U);
      EXPECT_TRUE(std::all_of(log->text.begin(), log->text.end(), [](char c) { return c >= ' '; }));
    }
  }
}

TEST_F(ReplicaLinkTest, data_and_position_survive_every_failure_of_a_full_sync) {
  const Event failures[] = {Closed{"reset by peer"}, SnapshotFailed{1, "no space left on device"}};
  for (const Event& failure : failures) {
    link = ReplicaLink{{}};
    until_receiving();
    after(failure);
    EXPECT_EQ(find<AbortSnapshot>()->number, 1);
    EXPECT_FALSE(find<AdoptSnapshot>());
    EXPECT_EQ(link.position(), (Position{kIdB, 70}));
    expect_retry_after_pause();
  }
  link = ReplicaLink{{}};
  until_loading();
  after(SnapshotLoaded{1, "bad checksum"});
  EXPECT_TRUE(
      said("Cannot load the snapshot of the primary 10.0.0.1:6379 from disk: bad checksum"));
  EXPECT_TRUE(find<AbortSnapshot>());
  EXPECT_EQ(link.position(), (Position{kIdB, 70}));
  expect_retry_after_pause();
}

TEST_F(ReplicaLinkTest, a_link_lost_while_loading_does_not_waste_the_snapshot) {
  until_loading();
  after(Closed{});
  EXPECT_TRUE(silent());
  now += 5s;
  after(SnapshotLoaded{1, ""});
  EXPECT_EQ(find<AdoptSnapshot>()->position, (Position{kIdA, 500}));
  EXPECT_FALSE(find<ResumeStream>());
  EXPECT_TRUE(find<Connect>());
  EXPECT_TRUE(link.trouble().account().ends_with("broke while its snapshot was being loaded."));
  EXPECT_EQ(link.position(), (Position{kIdA, 500}));
}

TEST_F(ReplicaLinkTest, tells_the_primary_that_it_lives_while_it_loads) {
  until_loading();
  after(1s);
  EXPECT_TRUE(find<SendNewline>());
  after(500ms);
  EXPECT_TRUE(actions.empty());
  after(500s);
  EXPECT_TRUE(find<SendNewline>()) << "loading takes as long as it takes";
  EXPECT_EQ(link.state(), State::loading_snapshot);
}

TEST_F(ReplicaLinkTest, a_snapshot_that_is_the_only_copy_is_not_given_up_for_another_primary) {
  until_loading();
  after(MakingRoom{1});
  after(TopologyChanged{Address{"10.0.0.2", 6379}, std::nullopt});
  EXPECT_TRUE(find<Disconnect>() && !find<AbortSnapshot>() && !find<Connect>() && link.is_torn());
  now += 1s;
  after(SnapshotLoaded{1, ""});
  ASSERT_TRUE(find<AdoptSnapshot>() && find<Connect>());
  EXPECT_EQ(find<Connect>()->primary.host, "10.0.0.2");
  EXPECT_TRUE(link.position() == (Position{kIdA, 500}) && !link.is_torn());
}

TEST_F(ReplicaLinkTest, a_replica_whose_only_copy_fails_to_load_counts_for_nothing) {
  until_loading();
  after(MakingRoom{1});
  after(SnapshotLoaded{1, "Input/output error"});
  EXPECT_TRUE(!link.position() && link.is_torn() && !link.fault().empty() && !link.is_replacing());
}

TEST_F(ReplicaLinkTest, old_data_that_had_to_go_is_never_claimed_again) {
  until_loading();
  after(OldDataDropped{});
  EXPECT_TRUE(said("Discarding the old data"));
  after(SnapshotLoaded{1, "bad checksum"});
  EXPECT_EQ(link.position(), std::nullopt);
  after(TopologyChanged{});
  EXPECT_EQ(find<BecomePrimary>()->position, std::nullopt);
}

TEST_F(ReplicaLinkTest, late_news_of_an_abandoned_snapshot_is_dropped) {
  until_loading();
  after(TopologyChanged{Address{"10.0.0.2", 6379}, {}});
  EXPECT_EQ(find<AbortSnapshot>()->number, 1);
  after(SnapshotLoaded{1, ""});
  EXPECT_TRUE(actions.empty());
  after(Connected{});
  after_line("+PONG");
  after_line("+OK");
  after_line("+OK");
  after(ReplyLine{"+FULLRESYNC " + kIdA + " 900"});
  after_line("$10");
  after(SnapshotFailed{1, "late"});
  after(SnapshotReceived{1});
  EXPECT_EQ(link.state(), State::receiving_snapshot);
  after(SnapshotReceived{2});
  after(SnapshotLoaded{1, ""});
  EXPECT_EQ(link.state(), State::loading_snapshot);
  EXPECT_EQ(link.position(), (Position{kIdB, 70}));
}

TEST_F(ReplicaLinkTest, gives_up_on_a_primary_that_falls_silent_in_any_state) {
  const auto expect_timeout = [&](const char* text) {
    after(60s);
    EXPECT_FALSE(find<Disconnect>()) << text;
    after(1ms);
    EXPECT_TRUE(find<Disconnect>()) << text;
    EXPECT_TRUE(said(text));
    EXPECT_TRUE(find<Connect>());
    link = ReplicaLink{{}};
  };
  follow();
  expect_timeout("did not complete the handshake within repl-timeout");
  follow();
  after(Connected{});
  expect_timeout("did not complete the handshake within repl-timeout");
  follow();
  after(Connected{});
  after_line("+PONG");
  expect_timeout("did not complete the handshake within repl-timeout");
  until_psync();
  expect_timeout("did not complete the handshake within repl-timeout");
  until_psync();
  after(ReplyLine{"+FULLRESYNC " + kIdA + " 500"});
  expect_timeout("has sent no part of its snapshot within repl-timeout");
  until_receiving();
  expect_timeout("has sent no part of its snapshot within repl-timeout");
  until_streaming();
  expect_timeout("has sent nothing within repl-timeout");
}

TEST_F(ReplicaLinkTest, signs_of_life_postpone_the_timeout) {
  until_psync();
  after(40s);
  after_line("");
  after(40s);
  EXPECT_EQ(link.state(), State::psync_sent);
  after(ReplyLine{"+FULLRESYNC " + kIdA + " 500"});
  after_line("$1000");
  after(40s);
  after(SnapshotProgress{1});
  after(40s);
  EXPECT_EQ(link.state(), State::receiving_snapshot);
  link = ReplicaLink{{}};
  until_streaming();
  after(40s);
  after(StreamBytes{});
  after(40s);
  EXPECT_EQ(link.state(), State::streaming);
}

TEST_F(ReplicaLinkTest, empty_lines_are_no_answer_to_ping) {
  follow();
  after(Connected{});
  for (int i = 0; i < 61; ++i) {
    after_line("");
    EXPECT_TRUE(actions.empty());
    now += 1s;
  }
  after(0s);
  EXPECT_TRUE(said("did not complete the handshake within repl-timeout"));
}

TEST_F(ReplicaLinkTest, says_at_which_step_the_primary_closed) {
  const auto expect_closed = [&](const char* text) {
    after(Closed{});
    EXPECT_TRUE(said(text)) << text;
    EXPECT_FALSE(find<Disconnect>());
    expect_retry_after_pause();
    link = ReplicaLink{{}};
  };
  follow();
  expect_closed("Cannot connect to the primary 10.0.0.1:6379: connection lost");
  follow();
  after(Connected{});
  expect_closed("broke during the handshake: connection lost");
  until_psync();
  expect_closed("broke before it replied to PSYNC: connection lost");
  until_psync();
  after(ReplyLine{"+FULLRESYNC " + kIdA + " 500"});
  expect_closed("broke before its snapshot began: connection lost");
  until_receiving();
  expect_closed("broke during the transfer of its snapshot: connection lost");
  until_streaming();
  expect_closed("The replication link to the primary 10.0.0.1:6379 is closed.");
}

TEST_F(ReplicaLinkTest, keeps_the_cause_until_the_primary_accepts_it) {
  follow();
  after(ConnectFailed{"Connection refused"});
  EXPECT_EQ(link.trouble().error().cause(), "Connection refused");
  const Instant first = now;
  const auto ask_again = [&] {
    after(1s);
    after(Connected{});
    for (const char* line : {"+PONG", "+OK", "+OK"}) after_line(line);
  };
  ask_again();
  after_line("-NOPERM no psync");
  after_line("-NOPERM no sync");
  EXPECT_EQ(link.trouble().error().cause(), "NOPERM no psync");
  EXPECT_EQ(link.trouble().error().since(), first);
  ask_again();
  after(ReplyLine{"+FULLRESYNC " + kIdA + " 500"});
  EXPECT_FALSE(link.trouble().error().is_set());
  after_line("$10");
  after(Closed{"reset"});
  ask_again();
  after(ReplyLine{"+FULLRESYNC " + kIdA + " 500"});
  after_line("$10");
  EXPECT_EQ(link.trouble().error().cause(), "reset") << "no snapshot has succeeded yet";
  after(SnapshotReceived{2});
  after(SnapshotLoaded{2, ""});
  EXPECT_FALSE(link.trouble().error().is_set());
}

TEST_F(ReplicaLinkTest, a_line_without_end_ends_the_link) {
  follow();
  after(Connected{});
  after(LineTooLong{});
  EXPECT_TRUE(find<Disconnect>());
  EXPECT_TRUE(said("sent a reply that is too long"));
  expect_retry_after_pause();
}

TEST_F(ReplicaLinkTest, a_refused_connection_is_tried_again_once_a_second) {
  follow();
  for (int i = 0; i < 5; ++i) {
    after(ConnectFailed{"connection refused"});
    EXPECT_TRUE(said("Cannot connect to the primary 10.0.0.1:6379: connection refused"));
    expect_retry_after_pause();
  }
}

TEST_F(ReplicaLinkTest, reconnects_at_once_when_a_good_link_breaks) {
  until_streaming();
  now += 10s;
  after(StreamApplied{800});
  after(Closed{});
  EXPECT_TRUE(said("has applied the replication stream up to offset"));
  EXPECT_TRUE(said("Reconnecting to the primary 10.0.0.1:6379"));
  EXPECT_TRUE(find<Connect>());
  EXPECT_EQ(link.down_since(), now);
  after(Closed{});
  EXPECT_FALSE(find<Connect>()) << "a hot loop";
}

TEST_F(ReplicaLinkTest, acknowledges_what_took_effect_and_nothing_more) {
  until_streaming();
  after(StreamBytes{});
  after(1s);
  EXPECT_EQ(find<SendAck>()->offset, 700);
  after(StreamApplied{750});
  EXPECT_TRUE(actions.empty());
  after(AckRequested{});
  EXPECT_EQ(find<SendAck>()->offset, 750);
  EXPECT_FALSE(find<SendAck>()->fsynced);
  after(StreamFsynced{720});
  after(StreamApplied{740});
  after(1s);
  EXPECT_EQ(find<SendAck>()->offset, 750) << "offsets never go back";
  EXPECT_EQ(find<SendAck>()->fsynced, 720);
  after(StreamFsynced{9999});
  after(1s);
  EXPECT_EQ(find<SendAck>()->fsynced, 750);
}

TEST_F(ReplicaLinkTest, an_effect_reported_late_is_not_asked_for_again) {
  until_streaming();
  after(Closed{});
  after(StreamApplied{760});
  after(1s);
  after(Connected{});
  after_line("+PONG");
  after_line("+OK");
  after_line("+OK");
  EXPECT_EQ(commands(), (std::vector<Words>{{"PSYNC", kIdA, "761"}}));
  after(StreamApplied{770});
  EXPECT_TRUE(find<Disconnect>()) << "the answer would repeat what took effect";
}

TEST_F(ReplicaLinkTest, keeps_its_position_when_it_is_sent_to_another_primary) {
  until_streaming();
  after(StreamApplied{800});
  after(TopologyChanged{Address{"10.0.0.2", 7000}, Position{kIdB, 1}});
  EXPECT_TRUE(find<Disconnect>());
  EXPECT_EQ(find<Connect>()->primary, (Address{"10.0.0.2", 7000}));
  EXPECT_EQ(link.position(), (Position{kIdA, 800}));
}

TEST_F(ReplicaLinkTest, being_sent_to_the_same_primary_changes_nothing) {
  until_streaming();
  follow();
  EXPECT_TRUE(silent());
  EXPECT_TRUE(said("REPLICAOF changes nothing"));
}

TEST_F(ReplicaLinkTest, after_a_failed_write_only_a_snapshot_brings_the_link_up) {
  until_streaming();
  after(WriteFailed{"the command 'LATER'"});
  EXPECT_TRUE(find<Disconnect>() && !find<SendAck>() && said("the command 'LATER'"));
  const auto ask_again = [&] {
    after(2s);
    after(Connected{});
    for (const char* line : {"+PONG", "+OK", "+OK"}) after_line(line);
    EXPECT_EQ(commands(), (std::vector<Words>{{"PSYNC", "?", "-1"}}));
  };
  ask_again();
  after(ReplyLine{"+CONTINUE " + kIdA});
  EXPECT_NE(link.state(), State::streaming);
  ask_again();
  after(ReplyLine{"+FULLRESYNC " + kIdA + " 900"});
  after_line("$1000");
  after(SnapshotProgress{1000});
  after(SnapshotReceived{1});
  EXPECT_EQ(link.fault(), "the command 'LATER'");
  after(SnapshotLoaded{1, ""});
  EXPECT_EQ(link.state(), State::streaming);
  EXPECT_EQ(link.fault(), "");
}

TEST_F(ReplicaLinkTest, data_with_half_a_transaction_continue_no_history) {
  until_streaming();
  after(WriteFailed{"the command 'LATER'", true});
  after(TopologyChanged{});
  ASSERT_TRUE(find<BecomePrimary>());
  EXPECT_FALSE(find<BecomePrimary>()->position);
}

TEST_F(ReplicaLinkTest, becomes_a_primary_at_its_position) {
  until_streaming();
  after(StreamApplied{800});
  after(TopologyChanged{});
  EXPECT_TRUE(find<Disconnect>());
  EXPECT_EQ(find<BecomePrimary>()->position, (Position{kIdA, 800}));
  EXPECT_EQ(link.state(), State::none);
  follow(Position{kIdB, 900});
  EXPECT_EQ(link.position(), (Position{kIdB, 900}));
}

struct HandOverTest : ReplicaLinkTest {
  void until_asked() {
    after(TopologyChanged{Address{"10.0.0.1", 6379}, Position{kIdA, 70}, true});
    until_asked_again();
  }
  void until_asked_again() {
    after(Connected{});
    after_line("+PONG");
    after_line("+OK");
    after_line("+OK");
    EXPECT_EQ(commands(), (std::vector<Words>{{"PSYNC", kIdA, "71", "FAILOVER"}}));
    EXPECT_EQ(find<HandOverMoved>()->to, HandOver::asked);
  }
};

TEST_F(HandOverTest, ends_when_the_other_side_leads) {
  until_asked();
  after(ReplyLine{"+CONTINUE " + kIdB});
  EXPECT_EQ(find<HandOverMoved>()->to, HandOver::accepted);
  EXPECT_EQ(link.state(), State::streaming);
  now += 2s;
  after(Closed{});
  after(Connected{});
  after_line("+PONG");
  after_line("+OK");
  after_line("+OK");
  EXPECT_EQ(commands(), (std::vector<Words>{{"PSYNC", kIdB, "71"}})) << "it is asked only once";
}

TEST_F(HandOverTest, ends_when_the_other_side_refuses) {
  until_asked();
  after_line("-ERR PSYNC FAILOVER can't be sent to a master.");
  EXPECT_EQ(find<HandOverMoved>()->to, HandOver::refused);
  EXPECT_TRUE(find<Disconnect>());
}

// A replica that does not know PSYNC ... FAILOVER takes us for a replica of a replica.
TEST_F(HandOverTest, is_refused_by_a_replica_that_stays_one) {
  for (const std::string& answer :
       {"+CONTINUE " + kIdA, "+FULLRESYNC " + kIdA + " 70", std::string("+CONTINUE")}) {
    until_asked();
    after(ReplyLine{answer});
    EXPECT_EQ(find<HandOverMoved>()->to, HandOver::refused) << answer;
    EXPECT_TRUE(find<Disconnect>());
    after(TopologyChanged{});
    now += 2s;
  }
}

TEST_F(HandOverTest, a_yes_that_was_lost_with_the_link_is_a_yes) {
  until_asked();
  now += 2s;
  after(Closed{});
  EXPECT_FALSE(find<HandOverMoved>()) << "it may lead, or not";
  until_asked_again();
  after_line("-ERR PSYNC FAILOVER can't be sent to a master.");
  EXPECT_EQ(find<HandOverMoved>()->to, HandOver::accepted);
  after(2s);
  after(Connected{});
  after_line("+PONG");
  after_line("+OK");
  after_line("+OK");
  EXPECT_EQ(commands(), (std::vector<Words>{{"PSYNC", kIdA, "71"}}));
}

}  // namespace
}  // namespace banyan::replication
