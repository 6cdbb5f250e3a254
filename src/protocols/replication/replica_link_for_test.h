// A fixture that drives one ReplicaLink by hand: events in, and a look at its actions.
//
// Threads   None.
#pragma once

#include <gtest/gtest.h>

#include <algorithm>
#include <optional>
#include <string>
#include <vector>

#include "protocols/replication/replica_link.h"

namespace banyan::replication::link {

struct ReplicaLinkTest : testing::Test {
  using State = ReplicaLink::State;
  using Words = std::vector<std::string>;
  inline static const std::string kIdA = std::string(40, 'a');
  inline static const std::string kIdB = std::string(40, 'b');

  ReplicaLink link{{.listening_port = 6380}};
  Instant now{1000s};
  Actions actions;

  void after(const Event& event) {
    actions.clear();
    link.on(event, now, actions);
  }
  void after(Duration wait) {
    now += wait;
    actions.clear();
    link.tick(now, actions);
  }
  void after_line(const char* line) { after(ReplyLine{line}); }

  template <class T>
  const T* find() const {
    for (const Action& action : actions)
      if (const T* found = std::get_if<T>(&action)) return found;
    return nullptr;
  }
  bool said(Bytes text) const {
    return std::any_of(actions.begin(), actions.end(), [&](const Action& action) {
      const LogLine* log = std::get_if<LogLine>(&action);
      return log && log->text.find(text) != std::string::npos;
    });
  }
  bool silent() const {  // nothing but log lines
    return std::all_of(actions.begin(), actions.end(), [](const Action& action) {
      return std::holds_alternative<LogLine>(action);
    });
  }
  std::vector<Words> commands() const {
    std::vector<Words> result;
    for (const Action& action : actions)
      if (const auto* command = std::get_if<SendCommand>(&action)) result.push_back(command->words);
    return result;
  }

  void follow(const std::optional<Position>& own = std::nullopt) {
    after(TopologyChanged{Address{"10.0.0.1", 6379}, own});
  }
  void until_psync(const std::optional<Position>& own = std::nullopt) {
    follow(own);
    after(Connected{});
    after_line("+PONG");
    after_line("+OK");
    after_line("+OK");
    ASSERT_EQ(link.state(), State::psync_sent);
  }
  void until_receiving() {
    until_psync(Position{kIdB, 70});
    after(ReplyLine{"+FULLRESYNC " + kIdA + " 500"});
    after_line("$1000");
    ASSERT_EQ(link.state(), State::receiving_snapshot);
  }
  void until_loading() {
    until_receiving();
    after(SnapshotProgress{1000});
    after(SnapshotReceived{1});
    ASSERT_EQ(link.state(), State::loading_snapshot);
  }
  void until_streaming() {
    until_psync(Position{kIdA, 700});
    after(ReplyLine{"+CONTINUE " + kIdA});
    ASSERT_EQ(link.state(), State::streaming);
  }
  void expect_retry_after_pause() {
    EXPECT_EQ(link.state(), State::connect);
    after(999ms);
    EXPECT_FALSE(find<Connect>());
    after(1ms);
    EXPECT_TRUE(find<Connect>());
    EXPECT_TRUE(said("Connecting to the primary 10.0.0.1:6379"));
  }
};

}  // namespace banyan::replication::link
