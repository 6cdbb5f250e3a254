#include "programs/relay/command_line.h"

#include <gtest/gtest.h>

namespace banyan::relay {
namespace {

CommandLine parsed(const std::vector<std::string>& arguments) {
  const auto told = parse_command_line(arguments);
  if (told) return *told;
  ADD_FAILURE() << told.error().describe();
  return {};
}

std::string refusal(const std::vector<std::string>& arguments) {
  const auto told = parse_command_line(arguments);
  return told ? "none" : std::string(told.error().text());
}

TEST(RelayCommandLine, a_file_has_its_position_beside_it) {
  EXPECT_EQ(parsed({"redis://a", "/x/f"}).position_file, "/x/f.position");
  EXPECT_EQ(parsed({"redis://a", "/x/f", "--position", "p"}).position_file, "p");
  EXPECT_EQ(parsed({"redis://a", "-"}).position_file, "");
}

TEST(RelayCommandLine, source_and_target_may_be_options) {
  const CommandLine told = parsed({"--target", "f", "--source", "redis://a"});
  EXPECT_EQ(told.source.origins[0].servers[0].host, "a");
  EXPECT_EQ(told.file, "f");
  EXPECT_EQ(parsed({"--source", "redis://a", "f"}).file, "f");
}

TEST(RelayCommandLine, kafka_has_brokers_and_a_topic) {
  const CommandLine told = parsed({"redis://a", "kafka://b1,b2:9093/t", "--position", "p"});
  EXPECT_EQ(told.kafka.brokers, "b1,b2:9093");
  EXPECT_EQ(told.kafka.topic, "t");
  EXPECT_EQ(refusal({"redis://a", "kafka://b1", "--position", "p"}),
            "kafka://b1 does not name a topic; expected kafka://BROKER/TOPIC");
  EXPECT_EQ(refusal({"redis://a", "kafka://b1/t"}), "a Kafka target requires --position FILE");
}

TEST(RelayCommandLine, another_redis_gets_commands) {
  EXPECT_TRUE(parsed({"redis://a", "f", "--values"}).gives_values);
  EXPECT_EQ(refusal({"redis://a", "redis://b", "--values"}),
            "--values can be used only if the target is a file, a pipe or Kafka");
}

TEST(RelayCommandLine, each_end_has_its_own_login_for_sentinels) {
  const CommandLine told =
      parsed({"rediss+sentinel://:data@a/g", "redis+sentinel://b/g", "--sentinel-password", "one",
              "--target-sentinel-user", "relay", "--target-sentinel-password", "two"});
  EXPECT_EQ(told.source.login.password, "data");
  EXPECT_EQ(told.source.sentinel_login.password, "one");
  EXPECT_TRUE(told.source.sentinel_login.is_encrypted);
  ASSERT_TRUE(told.target);
  EXPECT_EQ(told.target->sentinel_login.user, "relay");
  EXPECT_EQ(told.target->sentinel_login.password, "two");
  EXPECT_EQ(refusal({"redis+sentinel://a/g", "f", "--sentinel-user", "relay"}),
            "--sentinel-user needs --sentinel-password");
  EXPECT_EQ(refusal({"redis+sentinel://a/g", "f", "--target-sentinel-password", "two"}),
            "--target-sentinel-password needs a URL that names Sentinels");
}

TEST(RelayCommandLine, tls_options_that_need_another_are_refused_alone) {
  EXPECT_EQ(refusal({"rediss://a", "f", "--tls-key-file", "k"}),
            "--tls-cert-file and --tls-key-file must be given together");
  EXPECT_EQ(refusal({"rediss://a", "f", "--tls-skip-name-check"}),
            "--tls-skip-name-check needs --tls-ca-cert-file");
}

TEST(RelayCommandLine, wrong_words_are_named) {
  EXPECT_EQ(refusal({"redis://a"}), "expected a source, and a target for its changes");
  EXPECT_EQ(refusal({"redis://a", "f", "g"}), "unknown argument 'g'");
  EXPECT_EQ(refusal({"redis://a", "f", "--database", "x"}), "--database x: expected a number");
  EXPECT_EQ(refusal({"redis://a", "redis+cluster://b"}),
            "redis+cluster://b: a cluster can be a source, but not a target");
  EXPECT_EQ(refusal({"redis+cluster://a", "f", "--slots", "1024"}),
            "--slots is for sharded groups, not for a cluster");
  EXPECT_EQ(refusal({"redis://a", "f", "--verify"}), "--verify needs a server as its target");
}

}  // namespace
}  // namespace banyan::relay
